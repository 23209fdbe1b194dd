//! Fuzz targets for uploads; see `api::fuzzing`.
//!
//! A re-encoded image must itself pass the checks. An accepted PDF must have no active content.
#![allow(clippy::missing_panics_doc, reason = "fuzz targets panic when a property fails")]

use api_contract::media::MediaType;
use bytes::Bytes;

use super::content::{clean, measure, sniff};

/// Fuzzes type detection, size checks and re-encoding of images.
pub fn photos(data: &[u8]) {
    let sniffed = sniff(data);
    let refused = measure(sniffed, data).is_err();
    let Some(kind) = sniffed.filter(|kind| *kind != MediaType::Pdf) else { return };
    let Ok((kept, bytes)) = clean(kind, Bytes::copy_from_slice(data)) else { return };
    assert!(!refused, "a stored image passes the header check");
    assert_eq!(sniff(&bytes), Some(kept), "the content matches its media type");
    assert!(kept != MediaType::Webp, "only what this node writes is stored");
    let again = clean(kept, bytes.clone());
    // PNG is lossless, so re-encoding it must give the same bytes. A JPEG changes with each encoding, so it only has to
    // stay readable.
    match again {
        Ok((_, again)) => assert!(kept == MediaType::Jpeg || again == bytes, "pixels stay as they are"),
        Err(_) => unreachable!("a re-encoded image is unreadable"),
    }
}

pub fn documents(data: &[u8]) {
    let sniffed = sniff(data);
    drop(measure(sniffed, data));
    if sniffed == Some(MediaType::Pdf)
        && let Ok((kind, bytes)) = clean(MediaType::Pdf, Bytes::copy_from_slice(data))
    {
        assert_eq!((kind, sniff(&bytes)), (MediaType::Pdf, sniffed), "a document stays one");
        let data = bytes.as_ref();
        // An accepted document never contains these names unescaped.
        for name in [&b"/JavaScript"[..], b"/Launch", b"/EmbeddedFile", b"/OpenAction", b"/Encrypt"] {
            let ends = |rest: &[u8]| rest.get(name.len()).is_none_or(|byte| !byte.is_ascii_alphanumeric());
            let plain = data
                .windows(name.len())
                .enumerate()
                .find(|(place, window)| *window == name && data.get(*place..).is_some_and(ends));
            assert!(plain.is_none_or(|(place, _)| data.get(place.wrapping_add(name.len())).is_some_and(
                |next| {
                    // A match is allowed if it is only the prefix of a longer PDF name.
                    !next.is_ascii_whitespace() && !b"/<>[]()%{}".contains(next)
                }
            )));
        }
    }
}

#[cfg(test)]
#[path = "../../../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
mod tests {
    use super::replay::replay;
    use super::*;

    #[test]
    fn photo_fuzz_corpus_replays_without_panic() {
        replay("api_photos", photos);
    }

    #[test]
    fn document_fuzz_corpus_replays_without_panic() {
        replay("api_documents", documents);
    }
}
