//! Detects an upload's media type, and passes the file to the checks of that type.

use api_contract::error::Problem;
use api_contract::media::MediaType;
use api_reads::problems::too_large;
use bytes::Bytes;

use super::{document, photo};

/// Why a file is refused for a reason other than malware.
#[derive(Debug)]
pub(super) enum Fault {
    Photo(photo::PhotoFault),
    Document(document::DocumentFault),
}

impl Fault {
    pub(super) fn problem(&self) -> Problem {
        match self {
            Self::Photo(photo::PhotoFault::Large) => too_large(),
            Self::Photo(fault) => Problem::invalid_form("", fault.message()),
            Self::Document(fault) => Problem::invalid_form("", fault.message()),
        }
    }
}

/// Runs the checks that precede the virus scan. Refuses oversized images, and PDFs with active content. The scanner
/// would flag such PDFs too, but with unhelpful messages. For an image, returns the bytes of memory needed to re-encode
/// it. For other files, returns 0.
pub(super) fn measure(found: Option<MediaType>, bytes: &[u8]) -> Result<u64, Fault> {
    match found {
        Some(kind @ (MediaType::Jpeg | MediaType::Png | MediaType::Webp)) => {
            photo::measure(kind, bytes).map_err(Fault::Photo)
        }
        Some(MediaType::Pdf) => match document::inspect(bytes) {
            Ok(()) | Err(document::DocumentFault::Unreadable) => Ok(0),
            Err(fault) => Err(Fault::Document(fault)),
        },
        None => Ok(0),
    }
}

/// Returns the sanitised bytes to store and their media type.
pub(super) fn clean(media_type: MediaType, bytes: Bytes) -> Result<(MediaType, Bytes), Fault> {
    match media_type {
        MediaType::Jpeg | MediaType::Png | MediaType::Webp => {
            photo::rewrite(media_type, &bytes).map_err(Fault::Photo)
        }
        MediaType::Pdf => Ok((media_type, document::clean(bytes).map_err(Fault::Document)?)),
    }
}

/// Number of leading bytes that [`sniff`] needs.
pub(super) const SNIFFED_BYTES: usize = 12;

pub(super) fn sniff(first: &[u8]) -> Option<MediaType> {
    MediaType::detect(first)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn media_type_is_detected_from_magic_bytes() {
        let cases: [(&[u8], Option<MediaType>); 6] = [
            (b"\xff\xd8\xff\xe0....", Some(MediaType::Jpeg)),
            (b"\x89PNG\r\n\x1a\n....", Some(MediaType::Png)),
            (b"RIFF\x01\x02\x03\x04WEBPVP8 ", Some(MediaType::Webp)),
            (b"%PDF-1.7", Some(MediaType::Pdf)),
            (b"PK\x03\x04", None),
            (b"", None),
        ];
        for (first, expected) in cases {
            assert_eq!(sniff(first), expected, "{first:?}");
        }
    }
}
