//! Signed notes (C2SP `signed-note`): a text, an empty line, and one line for each signature.
//!
//! Invariant: parsing verifies no signature. Trust the text only after [`crate::key::VerifierKey::verify`].

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// Maximum size of a note, in bytes. It allows for 16 post-quantum signatures, because a verifier must accept at least
/// 16.
pub const NOTE_BYTES_MAX: usize = 128 * 1024;
/// Maximum number of signatures in a note. It bounds the work of verification.
pub const SIGNATURES_MAX: usize = 100;
/// The start of a signature line: an em dash and a space.
const SIGNATURE_PREFIX: &str = "\u{2014} ";

#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub enum NoteError {
    /// It exceeds [`NOTE_BYTES_MAX`] or [`SIGNATURES_MAX`].
    #[error("the note is too large or has too many signatures")]
    TooLarge,
    /// The note contains a control character other than a line feed.
    #[error("the note has a control character; an editor may have changed its line ends")]
    ControlCharacter,
    /// The empty line, the signatures or the last line feed are missing.
    #[error("the note is incomplete: it must end with an empty line and whole signature lines")]
    Incomplete,
    /// A signature line is malformed.
    #[error("a signature line of the note is malformed")]
    Signature,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Signature {
    /// The key's name.
    pub name: String,
    /// Distinguishes keys that have the same name.
    pub key_id: [u8; 4],
    /// The bytes after the key ID.
    pub bytes: Vec<u8>,
}

/// Whether `name` is a valid key name: not empty, and without spaces, control characters or plus signs.
pub(crate) fn is_key_name(name: &str) -> bool {
    !name.is_empty() && !name.contains(|c: char| c.is_whitespace() || c.is_control() || c == '+')
}

impl Signature {
    /// Parses a line without its line feed.
    pub fn parse(line: &str) -> Option<Self> {
        let (name, encoded) = line.strip_prefix(SIGNATURE_PREFIX)?.split_once(' ')?;
        let decoded = STANDARD.decode(encoded).ok()?;
        let (key_id, bytes) = decoded.split_first_chunk()?;
        let signature = Self { name: name.into(), key_id: *key_id, bytes: bytes.into() };
        (is_key_name(name) && !bytes.is_empty()).then_some(signature)
    }
}

impl fmt::Display for Signature {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let encoded = STANDARD.encode([self.key_id.as_slice(), &self.bytes].concat());
        write!(formatter, "{SIGNATURE_PREFIX}{} {encoded}", self.name)
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Note {
    /// The signed text, with its last line feed.
    pub text: String,
    /// The signatures, in the order of their lines.
    pub signatures: Vec<Signature>,
}

impl Note {
    /// Parses a note with at least one signature.
    pub fn parse(note: &str) -> Result<Self, NoteError> {
        if note.len() > NOTE_BYTES_MAX {
            return Err(NoteError::TooLarge);
        }
        if note.bytes().any(|byte| byte < b' ' && byte != b'\n') {
            return Err(NoteError::ControlCharacter);
        }
        let parts = note.strip_suffix('\n').and_then(|note| note.rsplit_once("\n\n"));
        let (text, lines) = parts.ok_or(NoteError::Incomplete)?;
        if lines.split('\n').count() > SIGNATURES_MAX {
            return Err(NoteError::TooLarge);
        }
        let signatures: Option<_> = lines.split('\n').map(Signature::parse).collect();
        Ok(Self { text: [text, "\n"].concat(), signatures: signatures.ok_or(NoteError::Signature)? })
    }
}

impl fmt::Display for Note {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "{}", self.text)?;
        self.signatures.iter().try_for_each(|signature| writeln!(formatter, "{signature}"))
    }
}
