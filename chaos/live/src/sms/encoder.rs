//! Encodes the entry app's SMS and the officers' printed codes, as `docs/reference/sms.md` defines them.
//!
//! Invariant: the encoder shares no code with the product, so a run also checks that document.

use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};
use tally::units::to_u64;

use crate::{RunError, harness};

const ALPHABET: &str = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-*";
/// The table of the Damm algorithm, one row for each interim digit.
const DAMM: [&str; 10] = [
    "0317598642",
    "7092154863",
    "4206871359",
    "1750983426",
    "6123045978",
    "3674209581",
    "5869720134",
    "8945362017",
    "9438617205",
    "2581436790",
];

/// The SMS key that the entry app receives at sign-in.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AppKey {
    pub(crate) account: u64,
    pub(crate) expires_day: u32,
    pub(crate) secret: [u8; 32],
}

/// The entry app's request to write a whole form. The form is never a rehearsal form.
pub(crate) struct AppWrite<'a> {
    pub(crate) key: [u8; 16],
    pub(crate) station: u64,
    pub(crate) contest: &'a str,
    /// The revision of the form that this write replaces.
    pub(crate) replaces: u32,
    pub(crate) observed_at_ms: u64,
    /// The rules that the form breaks and that the officer has confirmed, by rule number.
    pub(crate) confirm: &'a [u32],
    /// All boxes except the votes, in the order in which they appear on the paper form.
    pub(crate) boxes: [u32; 25],
    /// Option identifiers with their votes, in any order.
    pub(crate) votes: Vec<(String, u32)>,
    pub(crate) reason: Option<&'a str>,
}

/// Formats `number` as `width` binary digits.
fn bits(number: impl Into<u64>, width: usize) -> String {
    if width == 0 { String::new() } else { format!("{:0width$b}", number.into()) }
}

fn bits_of(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| bits(*byte, 8)).collect()
}

fn golomb(number: impl Into<u64>, order: usize) -> String {
    let binary = format!("{:b}", number.into() + (1_u64 << order));
    format!("{}{binary}", "0".repeat(binary.len() - (order + 1)))
}

/// Encodes each six bits as one character. The last group is padded with zeros.
fn characters(bits: &str) -> impl Iterator<Item = char> {
    bits.as_bytes().chunks(6).filter_map(|six| {
        let value = (0..6).fold(0, |value, place| value << 1 | usize::from(six.get(place) == Some(&b'1')));
        ALPHABET.as_bytes().get(value).copied().map(char::from)
    })
}

fn first_characters(hash: &[u8], count: usize) -> String {
    characters(&bits_of(hash)).take(count).collect()
}

fn hmac(key: &[u8], text: &str) -> Result<[u8; 32], RunError> {
    Ok(Hmac::<Sha256>::new_from_slice(key)
        .map_err(harness)?
        .chain_update(text)
        .finalize()
        .into_bytes()
        .into())
}

fn with_checksum(text: &str) -> String {
    format!("{text}{}", first_characters(&Sha256::digest(text), 3))
}

/// Whether a text ends with the checksum of its other characters.
pub(crate) fn has_checksum(text: &str) -> bool {
    text.get(..text.len().saturating_sub(3)).is_some_and(|body| with_checksum(body) == text)
}

impl AppWrite<'_> {
    fn fields(&self, key: &AppKey) -> String {
        let letter = |letter| bits(to_u64(ALPHABET.find(letter).unwrap_or(0)), 6);
        let confirmed = (1..=32).map(|rule| if self.confirm.contains(&rule) { '1' } else { '0' });
        let largest = self.boxes.iter().max().copied().unwrap_or(0);
        let width = format!("{largest:b}").trim_start_matches('0').len();
        let votes = |order| self.votes.iter().map(|(_, votes)| golomb(*votes, order)).collect::<String>();
        // Try Golomb orders up to the bit width of the largest box value. A higher order would only make the message
        // longer.
        let order = (0..=width).min_by_key(|order| votes(*order).len()).unwrap_or(0);
        let fields = [
            golomb(key.account, 20),
            bits(key.expires_day, 16),
            bits_of(&self.key),
            bits(self.station, 44),
            bits(to_u64(self.contest.len()), 5),
            self.contest.chars().map(letter).collect(),
            golomb(self.replaces, 0),
            "0".to_owned(),
            format!("1{}", bits(self.observed_at_ms, 42)),
            if self.confirm.is_empty() {
                "0".to_owned()
            } else {
                std::iter::once('1').chain(confirmed).collect()
            },
            "1".repeat(7),
            bits(to_u64(width), 5),
            self.boxes.iter().map(|count| bits(*count, width)).collect(),
            golomb(to_u64(self.votes.len()), 2),
            bits(to_u64(order), 5),
            votes(order),
            golomb(self.reason.map_or(0, |reason| to_u64(reason.len()) + 1), 0),
            bits_of(self.reason.unwrap_or_default().as_bytes()),
        ];
        characters(&fields.concat()).collect()
    }

    /// Encodes the write as one to four messages.
    pub(crate) fn messages(mut self, key: &AppKey) -> Result<Vec<String>, RunError> {
        self.votes.sort_unstable();
        let fields = self.fields(key);
        let options: Vec<&str> = self.votes.iter().map(|(option, _)| option.as_str()).collect();
        let mac = hmac(&key.secret, &format!("RK1{fields}\n{}", options.join("\n")))?;
        let content = format!("{fields}{}", first_characters(&mac, 11));
        if content.len() <= 152 {
            return Ok(vec![with_checksum(&format!("RK111{content}"))]);
        }
        let (group, count) = (first_characters(&mac, 4), content.len().div_ceil(148));
        if count > 4 {
            return Err(harness("a form needs more than four messages"));
        }
        let message = |(number, piece)| {
            with_checksum(&format!("RK1{number}{count}{group}{}", String::from_utf8_lossy(piece)))
        };
        Ok((1..).zip(content.as_bytes().chunks(148)).map(message).collect())
    }
}

/// The digest under which the cluster stores a one-time code. Pass `code` without hyphens.
pub(crate) fn code_digest(username: &str, code: &str) -> [u8; 32] {
    Sha256::digest(format!("{username}\0{code}")).into()
}

/// Computes the 16-digit code that is printed on an officer's sheet.
pub(crate) fn printed_code(account: u64, code_digest: &[u8; 32]) -> Result<String, RunError> {
    let mac = hmac(code_digest, "rakit sms code 1")?;
    let secret = u64::from_be_bytes(mac.first_chunk().copied().unwrap_or_default()) % 100_000_000;
    let digits = format!("{account:07}{secret:08}");
    let position = |digit: char| usize::try_from(digit.to_digit(10)?).ok();
    let step = |interim, digit| DAMM.get(position(interim)?)?.chars().nth(position(digit)?);
    let check = digits.chars().try_fold('0', step).ok_or_else(|| harness("a code of other than digits"))?;
    Ok(format!("{digits}{check}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOXES: [u32; 25] = [
        138, 155, 293, 118, 130, 248, 0, 1, 1, 2, 2, 4, 120, 133, 253, 299, 253, 0, 46, 1, 2, 3, 247, 6, 253,
    ];

    fn golden() -> AppWrite<'static> {
        AppWrite {
            key: uuid::Uuid::parse_str("8e03978e-40d5-83e8-bc93-6894a57f9324").unwrap().into_bytes(),
            station: 3_175_091_001_087,
            contest: "ppwp",
            replaces: 0,
            observed_at_ms: 1_707_899_400_000,
            confirm: &[],
            boxes: BOXES,
            votes: vec![("100027".to_owned(), 7), ("100025".to_owned(), 202), ("100026".to_owned(), 38)],
            reason: None,
        }
    }

    #[test]
    fn encoder_output_matches_examples_in_sms_reference() {
        let package = std::env::var("CARGO_MANIFEST_DIR").unwrap();
        let reference = std::fs::read_to_string(format!("{package}/../../docs/reference/sms.md")).unwrap();
        let secret = std::array::from_fn(|place| u8::try_from(place).unwrap());
        let key = AppKey { account: 42, expires_day: 19_800, secret };
        let reason = Some("Suara paslon 2 salah ketik, sudah dicocokkan dengan C.Hasil");
        let correction = AppWrite { replaces: 1, confirm: &[31], reason, ..golden() };
        let messages = [golden().messages(&key).unwrap(), correction.messages(&key).unwrap()].concat();
        assert_eq!(messages, reference.lines().filter(|line| line.starts_with("RK1")).collect::<Vec<_>>());
        assert!(has_checksum(&messages[0]) && !has_checksum(&messages[0].replace("RK111", "RK112")));

        let code = printed_code(42, &code_digest("kpps", "ABCDEFGHJKMNPQRS")).unwrap();
        assert_eq!(code, "0000042527294880");
        assert!(reference.replace(' ', "").contains(&code));
    }
}
