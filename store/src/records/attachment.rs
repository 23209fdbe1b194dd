//! The stored metadata and totals of attachments.

use tally::ids::{AttachmentId, LogTime};

/// Maximum length of a virus scanner's name, in bytes. The limit ensures that an `AttachmentRecord` fits into its slot
/// in the file.
pub const ENGINE_BYTES_MAX: usize = 100;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum MediaType {
    Jpeg,
    Png,
    Webp,
    Pdf,
}

impl MediaType {
    const ALL: [Self; 4] = [Self::Jpeg, Self::Png, Self::Webp, Self::Pdf];

    /// The media type's number on disk and on the wire. The numbers must never change.
    pub const fn number(self) -> u8 {
        match self {
            Self::Jpeg => 1,
            Self::Png => 2,
            Self::Webp => 3,
            Self::Pdf => 4,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.number() == number)
    }

    /// The MIME type, such as `image/jpeg`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Jpeg => "image/jpeg",
            Self::Png => "image/png",
            Self::Webp => "image/webp",
            Self::Pdf => "application/pdf",
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ScanResult {
    Clean,
    Infected,
}

impl ScanResult {
    /// The scan result's number on disk and on the wire. The numbers must never change.
    pub const fn number(self) -> u8 {
        match self {
            Self::Clean => 1,
            Self::Infected => 2,
        }
    }

    pub const fn from_number(number: u8) -> Option<Self> {
        match number {
            1 => Some(Self::Clean),
            2 => Some(Self::Infected),
            _ => None,
        }
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Scan {
    pub at: LogTime,
    /// The version of the virus scan engine and of its signatures; at most [`ENGINE_BYTES_MAX`] bytes.
    pub engine: String,
    pub verdict: ScanResult,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AttachmentMetadata {
    pub media_type: MediaType,
    /// The last scan; `None` before the first.
    pub scan: Option<Scan>,
}

/// An attachment's metadata record. The attachment's file ends with two slots, and each slot holds one such record.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AttachmentRecord {
    /// Grows with each update, and so identifies the newer slot.
    pub generation: u64,
    /// SHA-256 of the bytes.
    pub id: AttachmentId,
    pub size: u64,
    /// When the attachment was stored on this node, or last marked as still needed. The time comes from the Raft log.
    pub stored_at: LogTime,
    pub about: AttachmentMetadata,
}

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Totals {
    pub count: u64,
    pub bytes: u64,
    /// Whether `count` and `bytes` are exact. If not, the attachments are being counted again.
    pub exact: bool,
}
