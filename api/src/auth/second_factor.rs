//! Second factors: six-digit TOTP codes that change every 30 s (RFC 6238, with HMAC-SHA-1, which all apps support).
//!
//! Invariant: codes are compared in constant time. The command carries the matched time step, and the state machine
//! accepts each step only once.

use api_contract::error::Problem;
use api_reads::ports::Queries;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha1::Sha1;
use subtle::ConstantTimeEq as _;
use tally::ids::LogTime;

const STEP_S: u64 = 30;
/// Time steps accepted before and after the current one, to allow for clock skew on phones.
const STEPS_AROUND: u64 = 1;
/// Length of a new secret in bytes. RFC 4226, section 4, requires at least 16 and recommends 20.
const SECRET_BYTES: usize = 20;
/// RFC 4648 base 32, which authenticator apps read.
const ALPHABET: &[u8; 32] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

pub fn new() -> Result<Vec<u8>, Problem> {
    super::token::random::<SECRET_BYTES>().map(Vec::from)
}

/// [`step_of`] by either of the node's clocks. After a suspension, only the wall clock agrees with the holder's phone.
pub fn step_now(secret: &[u8], text: &str, queries: &dyn Queries) -> Option<u64> {
    step_of(secret, text, queries.now()).or_else(|| step_of(secret, text, queries.wall_time()))
}

/// Returns the time step whose TOTP code equals `text`. Only the steps that are accepted at `now` are tried.
pub fn step_of(secret: &[u8], text: &str, now: LogTime) -> Option<u64> {
    let current = now.0 / 1_000 / STEP_S;
    let first = current.saturating_sub(STEPS_AROUND);
    let last = current + STEPS_AROUND;
    // Authenticator apps show a code as two groups.
    let text: String = text.split_whitespace().collect();
    let mut matched = None;
    for step in first..=last {
        let code = code_at(secret, step)?;
        if bool::from(code.as_bytes().ct_eq(text.as_bytes())) {
            matched = Some(step);
        }
    }
    matched
}

/// The code for a time step, computed by dynamic truncation (RFC 4226, section 5.3).
fn code_at(secret: &[u8], step: u64) -> Option<String> {
    let mut mac = Hmac::<Sha1>::new_from_slice(secret).ok()?;
    mac.update(&step.to_be_bytes());
    let digest = mac.finalize().into_bytes();
    let offset = usize::from(digest.last()? & 0x0f);
    let word = digest.get(offset..offset + 4)?.first_chunk::<4>()?;
    let number = u32::from_be_bytes(*word) & 0x7fff_ffff;
    Some(format!("{:06}", number % 1_000_000))
}

/// Encodes a secret as unpadded Base32, the format that authenticator apps read.
pub fn base32(secret: &[u8]) -> String {
    let mut text = String::with_capacity(32);
    let (mut pending, mut bits) = (0_u32, 0_u32);
    for byte in secret {
        pending = (pending << 8) | u32::from(*byte);
        bits += 8;
        while bits >= 5 {
            bits -= 5;
            push(&mut text, pending >> bits);
        }
    }
    if bits > 0 {
        push(&mut text, pending << (5 - bits));
    }
    text
}

fn push(text: &mut String, digit: u32) {
    let digit = (digit & 31) as usize;
    text.push(ALPHABET.get(digit).copied().map_or('A', char::from));
}

pub fn from_base32(text: &str) -> Option<Vec<u8>> {
    let mut secret = Vec::with_capacity(SECRET_BYTES);
    let (mut pending, mut bits) = (0_u32, 0_u32);
    for character in text.trim().trim_end_matches('=').bytes() {
        let digit = ALPHABET.iter().position(|known| *known == character.to_ascii_uppercase())?;
        pending = (pending << 5) | u32::try_from(digit).ok()?;
        bits += 5;
        if bits >= 8 {
            bits -= 8;
            secret.push(u8::try_from((pending >> bits) & 0xff).ok()?);
        }
    }
    Some(secret)
}

/// The `otpauth` URI that an authenticator app scans.
pub fn address(secret: &[u8], cluster: &str, username: &str) -> String {
    let label = |text: &str| {
        percent_encoding::utf8_percent_encode(text, percent_encoding::NON_ALPHANUMERIC).to_string()
    };
    let (issuer, secret) = (label(cluster), base32(secret));
    format!("otpauth://totp/{issuer}:{}?secret={secret}&issuer={issuer}", label(username))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn totp_codes_match_rfc_6238_vectors() {
        // Test vectors from RFC 6238, appendix B. Only the last six of their eight digits are used.
        let secret = b"12345678901234567890";
        for (second, code) in [
            (59, "287082"),
            (1_111_111_109, "081804"),
            (1_111_111_111, "050471"),
            (1_234_567_890, "005924"),
            (2_000_000_000, "279037"),
        ] {
            assert_eq!(code_at(secret, second / STEP_S).as_deref(), Some(code));
            assert_eq!(step_of(secret, code, LogTime(second * 1_000)), Some(second / STEP_S));
            assert_eq!(step_of(secret, code, LogTime((second + 61) * 1_000)), None);
        }
        assert_eq!(step_of(secret, "287 082", LogTime(59_000)), Some(1));
        assert_eq!(step_of(secret, "28708", LogTime(59_000)), None);
    }

    #[test]
    fn base32_matches_rfc_4648_vectors() {
        // Test vectors from RFC 4648, section 10.
        assert_eq!((base32(b"fooba"), base32(b"foobar")), ("MZXW6YTB".to_owned(), "MZXW6YTBOI".to_owned()));
        let secret = new().expect("a secret");
        assert_eq!(from_base32(&base32(&secret)), Some(secret));
        assert_eq!(from_base32("!"), None);
    }
}
