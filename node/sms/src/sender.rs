//! The sender of a message.
//!
//! Invariant: answers go only to phone numbers. So a sender that appears in a file name or URL contains only a plus
//! sign and digits.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

/// Length of a phone number with its country code. The minimum excludes short codes; the maximum is that of E.164.
const NUMBER_DIGITS: RangeInclusive<usize> = 9..=15;
/// Maximum length of a sender's name. SMS allows 11 characters, but a provider may add a prefix.
const NAME_CHARACTERS_MAX: usize = 32;

/// A phone number such as `+6281234567890`. For a name or a short code, only its letters and digits are kept.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub(super) struct Sender(String);

impl Sender {
    /// Normalises a sender's phone number or name. A single leading 0 is replaced by Indonesia's prefix, +62.
    pub(super) fn parse(text: &str) -> Self {
        let compact = text.replace([' ', '-', '(', ')'], "");
        let international = compact.strip_prefix('+').or_else(|| compact.strip_prefix("00"));
        let digits = match (international, compact.strip_prefix('0')) {
            (Some(digits), _) => digits.to_owned(),
            (None, Some(national)) => format!("62{national}"),
            (None, None) => compact.clone(),
        };
        if NUMBER_DIGITS.contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return Self(format!("+{digits}"));
        }
        Self(text.chars().filter(char::is_ascii_alphanumeric).take(NAME_CHARACTERS_MAX).collect())
    }

    /// Whether the sender is a phone number, and so may get answers. Names and short codes belong to machines, which
    /// could reply automatically.
    pub(super) fn is_phone(&self) -> bool {
        self.0.starts_with('+')
    }

    pub(super) fn as_str(&self) -> &str {
        &self.0
    }
}
