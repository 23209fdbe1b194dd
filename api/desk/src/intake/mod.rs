//! The upload pipeline for photos and scanned forms. Its stages are: receive, check, scan for viruses, sanitise, store.
//!
//! It fails closed: a file is stored only after the virus scanner has read all of it and found it clean. An image is
//! always re-encoded from its pixels before it is stored. Temporary data is removed no matter how an upload ends.

mod arrival;
mod content;
mod decoder;
mod document;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod photo;
pub mod rescan;
mod slots;
mod thumbnail;
mod virus_scan;

use std::sync::Arc;
use std::time::Duration;

use api_contract::error::{Code, Problem};
use api_contract::limits::{DOWNLOAD_PART_BYTES, UPLOAD_BYTES_MAX, UPLOADS_PROCESSED_MAX};
use api_contract::media::MediaType;
use api_http::limits::UPLOAD_TURN_MS_MAX;
use api_reads::ports::{AttachmentError, AttachmentInfo, Content, Ports};
use api_reads::problems::too_large;
use axum::body::Body;
use axum::http::HeaderMap;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use bytes::Bytes;
use content::{Fault, SNIFFED_BYTES, clean, measure, sniff};
use decoder::Decoders;
use sha2::{Digest as _, Sha256};
use slots::UploadSlots;
use tally::ids::{AccountId, AttachmentId};
use tally::organiser::Image;
use tally::units;
pub use thumbnail::Thumbnail;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Chunk size for reading an upload's temporary file.
const PART_BYTES: usize = 256 * 1024;
/// Memory reserved for checking a non-JPEG file. The amount is fixed, because the file's header does not give the
/// decompressed size.
const UNPACKED_BYTES: u64 = 256 * 1024 * 1024;

/// State shared by all uploads on a node.
pub struct Intake {
    upload_slots: Arc<UploadSlots>,
    /// Limits how many uploads are checked or stored at once. An upload takes a permit only after its whole body has
    /// arrived.
    processing: Semaphore,
    decoders: Decoders,
}

impl Intake {
    /// `uploads_max` limits concurrent uploads. A value below `UPLOADS_PROCESSED_MAX` is raised to that constant.
    pub fn new(uploads_max: usize) -> Self {
        Self {
            upload_slots: UploadSlots::new(uploads_max.max(UPLOADS_PROCESSED_MAX)),
            processing: Semaphore::new(UPLOADS_PROCESSED_MAX),
            decoders: Decoders::default(),
        }
    }
}

pub struct UploadHeaders {
    /// The declared media type. `None` for `application/octet-stream`, which generated API clients send. The type is
    /// then detected from the bytes.
    media_type: Option<MediaType>,
}

impl UploadHeaders {
    /// Parses the headers. Fails with 415 if the media type is unsupported, or else with 413 if the declared length is
    /// too large.
    pub fn read(headers: &HeaderMap) -> Result<Self, Problem> {
        let kind = headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
        let kind = kind.split(';').next().unwrap_or_default().trim();
        let media_type = MediaType::parse(&kind.to_ascii_lowercase());
        if media_type.is_none() && !kind.eq_ignore_ascii_case("application/octet-stream") {
            return Err(wrong_type());
        }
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
    let found = sniff(&file.read(0, SNIFFED_BYTES).await?);
    // Check the size limits before the virus scan, because the scanner also decodes images and documents and must not
    // receive oversized ones.
    let unpacked = if found == Some(MediaType::Jpeg) { 0 } else { UNPACKED_BYTES };
    let measured =
        check_whole_file(intake, file.as_ref(), size, unpacked, move |bytes| measure(found, &bytes));
    let memory = measured.await?.0.map_err(|fault| fault.problem())?.max(unpacked);
    // Scan for viruses before checking the media type, so that malware is logged even if the declared type is wrong.
    let scan = virus_scan::scan(ports, file.as_ref()).await?;
    let matches = |found: &MediaType| announced.media_type.is_none_or(|announced| announced == *found);
    let media_type = found.filter(matches).ok_or_else(wrong_type)?;
    let cleaned = check_whole_file(intake, file.as_ref(), size, memory, move |bytes| {
        let (media_type, bytes) = clean(media_type, bytes)?;
        Ok::<_, Fault>((media_type, AttachmentId(Sha256::digest(&bytes).into()), bytes))
    });
    let (cleaned, mut reserved) = cleaned.await?;
    let (media_type, id, bytes) = cleaned.map_err(|fault| fault.problem())?;
    if ports.queries.local()?.is_withdrawn(id)? {
        return Err(Problem::invalid_form("", texts::upload_taken_down()));
    }
    // The file stays within the decoders' memory while it waits for a slow disk or store.
    let _kept = reserved.split(bytes.len().min(reserved.num_permits()));
    drop((reserved, file));
    Ok(ports.attachments.store(bytes, media_type, scan).await?)
}

/// Reduces a stored upload to at most `bytes_max` bytes. `None` unless the upload is an image that a scan found clean.
pub async fn reduce(
    intake: &Intake,
    ports: &Ports,
    upload: AttachmentId,
    kind: Thumbnail,
    bytes_max: usize,
) -> Result<Option<Image>, Problem> {
    let file = match ports.attachments.open(upload).await {
        Err(AttachmentError::Unknown) => return Ok(None),
        opened => opened?,
    };
    let AttachmentInfo { size, media_type, scan, .. } = file.info;
    if media_type == MediaType::Pdf || scan.is_none_or(|scan| !scan.is_clean()) {
        return Ok(None);
    }
    let measured =
        check_whole_file(intake, &*file.content, size, 0, move |bytes| measure(Some(media_type), &bytes));
    let memory = measured.await?.0.map_err(|fault| fault.problem())?;
    let reduced =
        check_whole_file(intake, &*file.content, size, memory, move |bytes| kind.of(&bytes, bytes_max));
    reduced.await?.0.map(Some).map_err(|fault| Fault::Photo(fault).problem())
}

/// Runs a check of the whole file on a decoder thread. It loads the file only after reserving memory for both the file
/// (`size`) and the check (`memory`).
async fn check_whole_file<T: Send + 'static>(
    intake: &Intake,
    file: &dyn Content,
    size: u64,
    memory: u64,
    work: impl FnOnce(Bytes) -> T + Send + 'static,
) -> Result<(T, OwnedSemaphorePermit), Problem> {
    let permit = intake.decoders.reserve(size + memory).await?;
    let bytes = read_whole(file, size).await?;
    permit.run(move || work(bytes)).await
}

async fn read_whole(content: &dyn Content, size: u64) -> Result<Bytes, Problem> {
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

const _: () = assert!(DOWNLOAD_PART_BYTES <= PART_BYTES);
