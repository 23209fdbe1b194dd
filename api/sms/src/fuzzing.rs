//! Reads arbitrary bytes as a message, for the fuzzer.

use crate::answer::{Rejection, is_one_message};
use crate::packed::SealedWrite;
use crate::part::{self, Part};
use crate::typed::TypedMessage;

/// Parses the bytes with every SMS message parser.
///
/// # Panics
/// If a parser panics, or if a reply does not fit one SMS.
pub fn texts(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let joined = Part::parse(&text).ok().and_then(|part| part::join(vec![part]));
    // Random input rarely has a valid checksum. So if it does not parse, decode it directly as message content.
    let sealed = SealedWrite::decode(joined.as_deref().unwrap_or(&text));
    assert!(sealed.and_then(|sealed| sealed.open(&[0; 32], &["1", "2", "3"])).is_none(), "a MAC was guessed");
    let rejection = match TypedMessage::parse(&text) {
        Ok((_, message)) => Rejection::Word(message.wrong_word.unwrap_or_default()),
        Err(rejection) => rejection,
    };
    assert!(is_one_message(&rejection.text()), "an answer is one SMS");
    assert!(crate::masked(&text).chars().count() <= crate::MESSAGE_CHARACTERS_MAX, "a shown text is bounded");
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
mod tests {
    use super::replay::replay;
    use super::texts;

    #[test]
    fn saved_fuzz_inputs_cause_no_panic_even_if_truncated() {
        replay("sms_texts", |data| (0..=data.len()).for_each(|end| texts(&data[..end])));
    }
}
