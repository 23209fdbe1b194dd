//! One-time codes, which an officer receives on paper and types or scans once.
//!
//! Invariant: a code has 80 random bits, too many for brute force, so a plain hash is enough. The stored hash covers
//! both the account name and the code, so two accounts with the same code have different hashes.

use sha2::{Digest as _, Sha256};
use tally::units;

use crate::error::{Code as ErrorCode, Problem};

/// Crockford's base 32: omits I, L and O, which look like digits, and U, which forms unwanted words.
const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
/// Number of random bytes in a code. They are printed as 16 characters of 5 bits each.
const CODE_BYTES: usize = 10;
// A derived code takes all its bytes from one SHA-256 hash.
const _: () = assert!(CODE_BYTES <= 32);
/// Characters between two hyphens.
const GROUP: usize = 4;
const TEXT_BYTES_MAX: usize = 64;

/// A new code, as printed: four groups of four characters with hyphens between.
pub fn new() -> Result<String, Problem> {
    let mut bytes = [0; CODE_BYTES];
    getrandom::fill(&mut bytes).map_err(|error| {
        tracing::error!(%error, "could not generate a random one-time code");
        Problem::new(ErrorCode::Internal)
    })?;
    Ok(printed(bytes))
}

/// Derives an account's code from a request, so that a retry yields the same code. For an attacker who lacks `secret`,
/// the code is as hard to guess as a random one.
pub fn derived(secret: &str, request: &[u8], username: &str) -> String {
    let mut hash = Sha256::new();
    for part in [b"rakit code".as_slice(), secret.as_bytes(), request, username.as_bytes()] {
        hash.update(units::to_u64(part.len()).to_be_bytes());
        hash.update(part);
    }
    printed(hash.finalize().first_chunk().copied().unwrap_or_default())
}

fn printed(bytes: [u8; CODE_BYTES]) -> String {
    let mut text = String::with_capacity(19);
    let (mut pending, mut bits, mut written) = (0_u32, 0_u32, 0_usize);
    for byte in bytes {
        pending = (pending << 8) | u32::from(byte);
        bits += 8;
        while bits >= 5 {
            bits -= 5;
            let digit = usize::try_from((pending >> bits) & 31).unwrap_or_default();
            if written > 0 && written.is_multiple_of(GROUP) {
                text.push('-');
            }
            text.push(ALPHABET.get(digit).copied().map_or('0', char::from));
            written += 1;
        }
    }
    text
}

/// The stored digest of a code. Ignores case, spaces and hyphens, and reads O as 0, I and L as 1. `None` if the text is
/// not a code.
pub fn digest(username: &str, text: &str) -> Option<[u8; 32]> {
    if text.len() > TEXT_BYTES_MAX {
        return None;
    }
    let mut canonical = String::with_capacity(16);
    for character in text.chars().filter(|character| !matches!(character, '-' | ' ' | '\u{a0}')) {
        let character = match character.to_ascii_uppercase() {
            'O' => '0',
            'I' | 'L' => '1',
            other => other,
        };
        let known = u8::try_from(character).is_ok_and(|byte| ALPHABET.contains(&byte));
        if !known {
            return None;
        }
        canonical.push(character);
    }
    let mut hash = Sha256::new();
    hash.update(username.as_bytes());
    hash.update([0]);
    hash.update(canonical.as_bytes());
    (canonical.len() == 16).then(|| hash.finalize().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn code_digest_ignores_case_spaces_and_lookalikes() {
        let code = new().expect("a code");
        assert_eq!(code.len(), 19);
        let whole = digest("kpps", &code).expect("a digest");
        assert_eq!(digest("kpps", &code.to_lowercase().replace('-', " ")), Some(whole));
        assert_eq!(digest("kpps", &code.replace('0', "o").replace('1', "l")), Some(whole));
        assert_ne!(digest("lain", &code), Some(whole));
        assert_ne!(new().expect("another"), code);
    }

    #[test]
    fn derived_code_changes_with_each_input() {
        let code = derived("rahasia", &[1; 16], "kpps");
        assert_eq!(derived("rahasia", &[1; 16], "kpps"), code);
        assert!(code.len() == 19 && digest("kpps", &code).is_some(), "{code}");
        for other in [
            derived("lain", &[1; 16], "kpps"),
            derived("rahasia", &[2; 16], "kpps"),
            derived("rahasia", &[1; 16], "kpps2"),
        ] {
            assert_ne!(other, code);
        }
    }

    #[test]
    fn malformed_code_has_no_digest() {
        let long = "A".repeat(17);
        for wrong in
            ["", "123456", "ABCD-EFGH-JKMN-PQR", "ABCD-EFGH-JKMN-PQRU", "\u{c4}BCDEFGHJKMNPQRS", &long]
        {
            assert_eq!(digest("kpps", wrong), None, "{wrong}");
        }
        assert_eq!(printed([0xff; CODE_BYTES]), "ZZZZ-ZZZZ-ZZZZ-ZZZZ");
        assert_eq!(printed([0; CODE_BYTES]), "0000-0000-0000-0000");
    }
}
