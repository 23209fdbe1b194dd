//! Strings of bits, written as characters of six bits each.

/// Characters that need no escape in GSM, in an `sms:` link or in a form post.
const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-*";
const CHARACTER_BITS: usize = 6;

pub(crate) fn value_of(character: u8) -> Option<u64> {
    (0..).zip(ALPHABET).find(|(_, known)| **known == character).map(|(value, _)| value)
}

/// Encodes a 6-bit value as one character. Returns `None` if `value` is 64 or more.
pub(crate) fn character_of(value: u64) -> Option<char> {
    ALPHABET.get(usize::try_from(value).ok()?).copied().map(char::from)
}

/// Encodes a hash as text and truncates it to the length `characters`.
pub(crate) fn prefix(hash: &[u8], characters: usize) -> String {
    let mut writer = Writer::default();
    writer.bytes(hash);
    writer.into_text().chars().take(characters).collect()
}

/// The number of bits needed to write `number`. Returns 0 for 0.
pub(crate) const fn width_of(number: u64) -> u32 {
    u64::BITS - number.leading_zeros()
}

fn number_of(bits: &[bool]) -> u64 {
    bits.iter().fold(0, |number, bit| number << 1 | u64::from(*bit))
}

#[derive(Default)]
pub(crate) struct Writer(Vec<bool>);

impl Writer {
    pub(crate) const fn len(&self) -> usize {
        self.0.len()
    }

    /// Writes the lowest `width` bits of a number.
    pub(crate) fn number(&mut self, number: u64, width: u32) {
        self.0.extend((0..width).rev().map(|bit| number.checked_shr(bit).unwrap_or(0) & 1 == 1));
    }

    pub(crate) fn flag(&mut self, flag: bool) {
        self.0.push(flag);
    }

    /// Writes a presence flag, then the number if there is one.
    pub(crate) fn optional(&mut self, number: Option<u64>, width: u32) {
        self.flag(number.is_some());
        if let Some(number) = number {
            self.number(number, width);
        }
    }

    pub(crate) fn bytes(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.number((*byte).into(), 8);
        }
    }

    /// Writes a number in the exponential Golomb code. `order` must be below 32.
    pub(crate) fn golomb(&mut self, number: u64, order: u32) {
        let shifted = number.saturating_add(1 << order);
        let width = width_of(shifted);
        self.number(0, width - order - 1);
        self.number(shifted, width);
    }

    pub(crate) fn into_text(mut self) -> String {
        self.0.resize(self.0.len().next_multiple_of(CHARACTER_BITS), false);
        self.0.chunks(CHARACTER_BITS).filter_map(|bits| character_of(number_of(bits))).collect()
    }
}

/// A reader over a sequence of bits. A read returns `None` if the bits run out.
pub(crate) struct Reader(std::vec::IntoIter<bool>);

#[warn(clippy::arithmetic_side_effects, clippy::as_conversions)]
impl Reader {
    /// `None` if a character is not in the alphabet.
    pub(crate) fn new(text: &str) -> Option<Self> {
        let mut writer = Writer::default();
        for character in text.bytes() {
            writer.number(value_of(character)?, 6);
        }
        Some(Self(writer.0.into_iter()))
    }

    pub(crate) fn flag(&mut self) -> Option<bool> {
        self.0.next()
    }

    pub(crate) fn number(&mut self, width: u32) -> Option<u64> {
        (0..width).try_fold(0, |number, _| Some(number << 1 | u64::from(self.flag()?)))
    }

    pub(crate) fn small(&mut self, width: u32) -> Option<u32> {
        self.number(width)?.try_into().ok()
    }

    pub(crate) fn bytes(&mut self, count: u64) -> Option<Vec<u8>> {
        (0..count).map(|_| u8::try_from(self.number(8)?).ok()).collect()
    }

    /// The inverse of [`Writer::golomb`], for numbers below 2^63.
    pub(crate) fn golomb(&mut self, order: u32) -> Option<u64> {
        let zeros = u32::try_from(self.0.position(|bit| bit)?).ok()?;
        let rest = zeros.checked_add(order).filter(|rest| *rest < 63)?;
        (1 << rest | self.number(rest)?).checked_sub(1 << order)
    }

    /// Whether only the padding is left.
    pub(crate) fn is_finished(&self) -> bool {
        self.0.len() < CHARACTER_BITS && number_of(self.0.as_slice()) == 0
    }
}
