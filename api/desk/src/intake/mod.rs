//! The upload pipeline for photos and scans: receive, check, virus scan, sanitise, store.
//!
//! It fails closed: a file is stored only after the virus scanner has read all of it and found it clean. Images are
//! stored only re-encoded from their pixels. No temporary data remains, however an upload ends.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

mod arrival;
mod decoder;
mod document;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod photo;
pub mod rescan;
mod slots;

use std::sync::Arc;
use std::time::Duration;

use api_contract::error::{Code, Problem};
use api_contract::limits::{DOWNLOAD_PART_BYTES, UPLOAD_BYTES_MAX, UPLOADS_PROCESSED_MAX};
use api_contract::media::MediaType;
use api_http::limits::UPLOAD_TURN_MS_MAX;
use api_reads::ports::{
    AttachmentError, AttachmentInfo, AttachmentScan, Content, Finding, Ports, Scanner, ScratchFile,
};
use api_reads::problems::too_large;
use axum::body::Body;
use axum::http::HeaderMap;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use bytes::Bytes;
use decoder::Decoders;
use slots::UploadSlots;
use tally::ids::{AccountId, LogTime};
use tally::units;
use tokio::sync::Semaphore;

/// Maximum stored length of the scanner's name and signature version, in bytes.
const ENGINE_BYTES_MAX: usize = 100;
/// Chunk size for reads from quarantine.
const PART_BYTES: usize = 256 * 1024;
/// Memory for a file of any type but JPEG. Its header does not show how far its compressed parts expand.
const UNPACKED_BYTES: u64 = 256 * 1024 * 1024;

/// State shared by all uploads on a node.
pub struct Intake {
    upload_slots: Arc<UploadSlots>,
    /// Taken only after the whole body has arrived, so a slow phone holds none.
    processing: Semaphore,
    decoders: Decoders,
}

impl Intake {
    /// An intake for `uploads_max` concurrent uploads, or as many as it processes at once if that is more.
    pub fn new(uploads_max: usize) -> Self {
        Self {
            upload_slots: UploadSlots::new(uploads_max.max(UPLOADS_PROCESSED_MAX)),
            processing: Semaphore::new(UPLOADS_PROCESSED_MAX),
            decoders: Decoders::default(),
        }
    }
}

/// The request headers that describe an upload.
pub struct UploadHeaders {
    media_type: MediaType,
}

impl UploadHeaders {
    /// Checks the media type (415), then the length (413).
    pub fn read(headers: &HeaderMap) -> Result<Self, Problem> {
        let kind = headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
        let kind = kind.split(';').next().unwrap_or_default().trim();
        let media_type = MediaType::parse(kind).ok_or_else(wrong_type)?;
        let length = headers.get(CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse::<u64>().ok());
        if length.is_some_and(|length| length > UPLOAD_BYTES_MAX) {
            return Err(too_large());
        }
        Ok(Self { media_type })
    }
}

fn wrong_type() -> Problem {
    Problem::with_detail(Code::UnsupportedMediaType, texts::upload_type_wrong())
}

/// Runs the whole pipeline. Returns once the attachment is stored durably.
pub async fn receive(
    intake: &Intake,
    ports: &Ports,
    account: AccountId,
    announced: UploadHeaders,
    body: Body,
) -> Result<AttachmentInfo, Problem> {
    let mut slot = intake.upload_slots.take(account)?;
    ports.attachments.admit()?;
    let mut file = ports.scratch.begin().await?;
    let size = arrival::receive(body, &mut slot, file.as_mut()).await?;
    let turn = tokio::time::timeout(Duration::from_millis(UPLOAD_TURN_MS_MAX), intake.processing.acquire());
    let _turn = turn.await.ok().and_then(Result::ok).ok_or_else(|| Problem::new(Code::Overloaded))?;
    let media_type = announced.media_type;
    let found = sniff(&file.read(0, SNIFFED_BYTES).await?);
    // Check limits first: the virus scanner also decodes images and documents, and must not get oversized ones.
    let unpacked = if found == Some(MediaType::Jpeg) { 0 } else { UNPACKED_BYTES };
    let measured =
        check_whole_file(intake, file.as_ref(), size, unpacked, move |bytes| measure(found, &bytes));
    let memory = measured.await?.map_err(|fault| fault.problem())?.max(unpacked);
    // Scan before checking the type, so that malware is logged whatever type it claims.
    let finding = scan(ports.scanner.as_ref(), file.as_ref()).await?;
    let scan = clean_scan(finding, ports.queries.now())?;
    if found != Some(media_type) {
        return Err(wrong_type());
    }
    let cleaned =
        check_whole_file(intake, file.as_ref(), size, memory, move |bytes| clean(media_type, bytes));
    let (media_type, bytes) = cleaned.await?.map_err(|fault| fault.problem())?;
    drop(file);
    Ok(ports.attachments.store(bytes, media_type, scan).await?)
}

/// Runs a check of the whole file on a decoder thread. The file is loaded only once its `size` and the `memory` of the
/// check are reserved.
async fn check_whole_file<T: Send + 'static>(
    intake: &Intake,
    file: &dyn ScratchFile,
    size: u64,
    memory: u64,
    work: impl FnOnce(Bytes) -> T + Send + 'static,
) -> Result<T, Problem> {
    let permit = intake.decoders.reserve(size.saturating_add(memory)).await?;
    let bytes = read_whole(file, size).await?;
    permit.run(move || work(bytes)).await
}

/// Runs the virus scanner. If it gives no result, the upload is refused.
async fn scan(scanner: &dyn Scanner, content: &dyn Content) -> Result<Finding, Problem> {
    scanner.scan(content).await.map_err(|error| {
        tracing::error!(%error, "virus scan failed; uploads are refused until the scanner works");
        Problem::new(Code::ScannerUnavailable)
    })
}

fn clean_scan(finding: Finding, at: LogTime) -> Result<AttachmentScan, Problem> {
    if let Some(found) = &finding.found {
        tracing::warn!(found, engine = finding.engine, "upload refused: the virus scanner found malware");
        return Err(Problem::new(Code::Infected));
    }
    Ok(scan_of(finding, at))
}

/// The stored record of a virus scan.
fn scan_of(finding: Finding, at: LogTime) -> AttachmentScan {
    let mut engine = finding.engine;
    while engine.len() > ENGINE_BYTES_MAX {
        engine.pop();
    }
    AttachmentScan { at, engine, clean: finding.found.is_none() }
}

async fn read_whole(content: &dyn ScratchFile, size: u64) -> Result<Bytes, Problem> {
    let capacity = usize::try_from(size).map_err(|_| too_large())?;
    let mut bytes = bytes::BytesMut::with_capacity(capacity);
    while bytes.len() < capacity {
        let offset = units::to_u64(bytes.len());
        let part = content.read(offset, PART_BYTES).await?;
        if part.is_empty() {
            return Err(AttachmentError::Store("the quarantined file ends early".to_owned()).into());
        }
        bytes.extend_from_slice(&part);
    }
    Ok(bytes.freeze())
}

/// Why a file is refused for a reason other than malware.
#[derive(Debug)]
enum Fault {
    Photo(photo::PhotoFault),
    Document(document::DocumentFault),
}

impl Fault {
    fn problem(&self) -> Problem {
        match self {
            Self::Photo(photo::PhotoFault::Large) => too_large(),
            Self::Photo(fault) => Problem::invalid_form("", fault.message()),
            Self::Document(fault) => Problem::invalid_form("", fault.message()),
        }
    }
}

/// Early checks: refuses oversized images and PDFs with active content. The virus scanner flags such PDFs too, but with
/// unhelpful messages. All other checks come later. Returns the bytes that rewriting an image needs.
fn measure(found: Option<MediaType>, bytes: &[u8]) -> Result<u64, Fault> {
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
fn clean(media_type: MediaType, bytes: Bytes) -> Result<(MediaType, Bytes), Fault> {
    match media_type {
        MediaType::Jpeg | MediaType::Png | MediaType::Webp => {
            photo::rewrite(media_type, &bytes).map_err(Fault::Photo)
        }
        MediaType::Pdf => {
            document::inspect(&bytes).map_err(Fault::Document)?;
            Ok((media_type, bytes))
        }
    }
}

/// Number of leading bytes that [`sniff`] needs.
const SNIFFED_BYTES: usize = 12;

/// Detects the media type from the magic bytes.
fn sniff(first: &[u8]) -> Option<MediaType> {
    match first {
        [0xff, 0xd8, 0xff, ..] => Some(MediaType::Jpeg),
        [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => Some(MediaType::Png),
        [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => Some(MediaType::Webp),
        [b'%', b'P', b'D', b'F', b'-', ..] => Some(MediaType::Pdf),
        _ => None,
    }
}

const _: () = assert!(DOWNLOAD_PART_BYTES <= PART_BYTES);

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

    #[test]
    fn long_engine_name_is_truncated_at_a_char_boundary() {
        let finding = Finding { engine: "\u{e9}".repeat(80), found: None };
        let scan = scan_of(finding, LogTime(1));
        assert!(scan.clean && scan.engine.len() <= ENGINE_BYTES_MAX, "{}", scan.engine.len());
    }
}
