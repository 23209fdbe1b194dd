//! An attachment's name and metadata. They are the same on a node's disk and in a bucket.

use alloc::string::String;

use crate::ids::{AttachmentId, LogTime, parse_hex};

/// From this feature level on, an attachment can be withdrawn.
pub const WITHDRAWAL_LEVEL: u32 = 11;
/// The `Cache-Control` header of an attachment, wherever it is served. Its bytes never change, but it can be withdrawn.
pub const CACHE_CONTROL: &str = "public, max-age=3600";
/// Age in milliseconds (48 hours) at which an unreferenced attachment is removed. The current time is taken from the
/// leader's timestamps in the log.
pub const ATTACHMENT_UNNAMED_MS: u64 = 48 * 60 * 60 * 1000;
/// Maximum length of a virus scanner's name, in bytes. The limit ensures that the metadata fits into the trailer of
/// an attachment's file.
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

    /// The type that a file's first twelve bytes show.
    pub const fn detect(first: &[u8]) -> Option<Self> {
        match first {
            [0xff, 0xd8, 0xff, ..] => Some(Self::Jpeg),
            [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => Some(Self::Png),
            [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => Some(Self::Webp),
            [b'%', b'P', b'D', b'F', b'-', ..] => Some(Self::Pdf),
            _ => None,
        }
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

impl Scan {
    pub fn is_clean(&self) -> bool {
        self.verdict == ScanResult::Clean
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AttachmentMetadata {
    pub media_type: MediaType,
    /// The last scan; `None` before the first.
    pub scan: Option<Scan>,
}

/// Parses an attachment's id from its file name, or from the last part of its key in a bucket.
pub fn parse_name(name: &str) -> Option<AttachmentId> {
    parse_hex(name).map(AttachmentId)
}
