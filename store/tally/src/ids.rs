//! Identifiers. Each has its own type, so they cannot be mixed up.

use alloc::string::String;
use alloc::vec::Vec;
use core::cmp::Ordering;
use core::fmt;

/// An account's number. It is assigned through the Raft log and never reused. Zero stands for the system itself.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct AccountId(pub u64);

impl AccountId {
    pub const SYSTEM: Self = Self(0);
    /// The account number of the anonymous public. No real account gets it, so public request keys never collide with
    /// an account's keys.
    pub const PUBLIC: Self = Self(u64::MAX);
}

/// Number of a node, given out by the log and never used twice.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct NodeId(pub u64);

/// A session: the first 16 bytes of the SHA-256 of its bearer token, so that no row holds a token.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct SessionId(pub [u8; 16]);

/// The bytes of the UUID in `Idempotency-Key`.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct RequestKey(pub [u8; 16]);

/// One run of an import of forms. The importer chooses it at random.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct ImportId(pub [u8; 8]);

impl ImportId {
    /// The length of its text, in lower-case hexadecimal digits.
    pub const DIGITS: usize = 16;

    pub fn parse(text: &str) -> Option<Self> {
        parse_hex(text).map(Self)
    }
}

impl fmt::Display for ImportId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&hex(&self.0))
    }
}

/// The first 16 bytes of a SHA-256 over a request's content. A retry has the same fingerprint.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Fingerprint(pub [u8; 16]);

/// SHA-256 of a form's canonical JSON, see [`crate::digest`].
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct FormDigest(pub [u8; 32]);

/// SHA-256 of an attachment's bytes.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct AttachmentId(pub [u8; 32]);

/// Milliseconds since 1970-01-01T00:00:00Z, stamped by the leader. Never decreases along the log.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct LogTime(pub u64);

impl LogTime {
    /// The time `ms` later. Saturates, because times and durations come from log entries and can have any value.
    pub(crate) const fn plus_ms(self, ms: u64) -> Self {
        Self(self.0.saturating_add(ms))
    }

    /// The milliseconds that have passed since `earlier`; 0 if that time is still ahead.
    pub const fn ms_since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}

/// An IP address: IPv6, or IPv4 mapped into IPv6.
pub type Address = [u8; 16];

pub const CONTEST_ID_BYTES_MAX: usize = 24;

/// Identifier of a contest such as `ppwp` or `pdpr-3101`: 1 to 24 characters from `a-z`, `0-9` and `-`, padded with
/// zero bytes.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub struct ContestId([u8; CONTEST_ID_BYTES_MAX]);

/// Orders by bytes. Equality is tested first, because that needs no `memcmp` call and is the usual case when two row
/// keys are compared.
impl Ord for ContestId {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        if self.0 == other.0 { Ordering::Equal } else { self.0.cmp(&other.0) }
    }
}

impl PartialOrd for ContestId {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl ContestId {
    /// The smallest identifier, for range scans.
    pub const FIRST: Self = {
        let mut bytes = [0; CONTEST_ID_BYTES_MAX];
        bytes[0] = b'-';
        Self(bytes)
    };
    /// The largest identifier, for range scans.
    pub const LAST: Self = Self([b'z'; CONTEST_ID_BYTES_MAX]);

    /// Parses an identifier; `None` if it is empty, too long, or has a character other than `a-z`, `0-9` and `-`.
    pub fn parse(text: &str) -> Option<Self> {
        let allowed = |byte: &u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || *byte == b'-';
        if text.is_empty() || !text.as_bytes().iter().all(allowed) {
            return None;
        }
        let mut bytes = [0; CONTEST_ID_BYTES_MAX];
        bytes.get_mut(..text.len())?.copy_from_slice(text.as_bytes());
        Some(Self(bytes))
    }

    /// The padded bytes, as used in keys.
    pub const fn bytes(&self) -> &[u8; CONTEST_ID_BYTES_MAX] {
        &self.0
    }

    /// The inverse of [`Self::bytes`]; `None` for any other bytes.
    pub fn from_bytes(bytes: [u8; CONTEST_ID_BYTES_MAX]) -> Option<Self> {
        let length = bytes.iter().position(|byte| *byte == 0).unwrap_or(CONTEST_ID_BYTES_MAX);
        let text = core::str::from_utf8(&bytes[..length]).ok()?;
        Self::parse(text).filter(|id| id.0 == bytes)
    }

    pub fn as_str(&self) -> &str {
        let length = self.0.iter().position(|byte| *byte == 0).unwrap_or(CONTEST_ID_BYTES_MAX);
        core::str::from_utf8(&self.0[..length]).unwrap_or_else(|_| unreachable!("an identifier is ASCII"))
    }
}

impl fmt::Display for ContestId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.as_str())
    }
}

impl fmt::Debug for ContestId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "ContestId({})", self.as_str())
    }
}

/// Lower-case hexadecimal of some bytes.
pub fn hex(bytes: &[u8]) -> String {
    const DIGITS: [char; 16] =
        ['0', '1', '2', '3', '4', '5', '6', '7', '8', '9', 'a', 'b', 'c', 'd', 'e', 'f'];
    let digit = |nibble: u8| DIGITS[usize::from(nibble)];
    bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 0x0f)]).collect()
}

/// Reads hexadecimal digits of either case. `None` for an odd number of digits, or for any other character.
pub fn unhex(digits: &[u8]) -> Option<Vec<u8>> {
    let (pairs, []) = digits.as_chunks::<2>() else { return None };
    let nibble = |digit: u8| char::from(digit).to_digit(16);
    pairs.iter().map(|&[high, low]| u8::try_from((nibble(high)? << 4) | nibble(low)?).ok()).collect()
}

/// Reads what [`hex`] writes for `N` bytes: lower case only, so that an identifier has one spelling.
pub fn parse_hex<const N: usize>(text: &str) -> Option<[u8; N]> {
    let fits = text.len() == N.checked_mul(2)? && !text.bytes().any(|digit| digit.is_ascii_uppercase());
    fits.then(|| unhex(text.as_bytes())?.try_into().ok())?
}
