//! Encodes and parses forms that are sent by SMS, and composes the replies. `docs/reference/sms.md` describes the
//! formats.
//!
//! Invariant: the meaning of a version 1 message or a printed code never changes, because phones and printed sheets
//! outlive a release. This crate uses no clock, no network and no state.

pub mod answer;
mod bits;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
pub mod packed;
pub mod part;
pub mod secret;
#[cfg(test)]
mod tests;
pub mod typed;

/// Maximum number of characters in one SMS, in the GSM default alphabet.
pub const MESSAGE_CHARACTERS_MAX: usize = 160;
/// Longest text that is read, in bytes. A phone may join ten SMS into one message.
pub const TEXT_BYTES_MAX: usize = 1_600;

/// Makes a message safe to log or show to operators: masks the secret of a printed code, and truncates to one SMS.
pub fn masked(text: &str) -> String {
    let shown = match part::Part::parse(text) {
        Err(part::PartError::OtherText) => typed::masked(text),
        Ok(_) | Err(part::PartError::Damaged) => text.to_owned(),
    };
    let printable = |character: char| if character.is_control() { ' ' } else { character };
    shown.chars().map(printable).take(MESSAGE_CHARACTERS_MAX).collect()
}
