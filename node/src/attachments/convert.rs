//! Converts attachment metadata and errors between the store's types and the types of `api_reads::ports`.

use api_contract::media::MediaType;
use api_reads::ports::{AttachmentError, AttachmentInfo, AttachmentScan};
use bucket::BucketError;
use cluster::AttachmentFailure;
use store::{AttachmentMetadata, Scan, ScanResult};
use tally::ids::AttachmentId;

pub(super) fn about(media_type: MediaType, scan: Option<AttachmentScan>) -> AttachmentMetadata {
    let scan = scan.map(|AttachmentScan { at, engine, clean }| {
        let verdict = if clean { ScanResult::Clean } else { ScanResult::Infected };
        Scan { at, engine, verdict }
    });
    AttachmentMetadata { media_type, scan }
}

pub(super) fn info(id: AttachmentId, size: u64, about: &AttachmentMetadata) -> AttachmentInfo {
    let scan = about.scan.as_ref().map(|scan| AttachmentScan {
        at: scan.at,
        engine: scan.engine.clone(),
        clean: scan.verdict == ScanResult::Clean,
    });
    AttachmentInfo { id, size, media_type: about.media_type, scan }
}

pub(super) fn from_nodes(error: AttachmentFailure) -> AttachmentError {
    let text = error.to_string();
    match error {
        AttachmentFailure::Unknown => AttachmentError::Unknown,
        AttachmentFailure::Refused(reason) => AttachmentError::Refused(reason),
        AttachmentFailure::NotHeld(_) | AttachmentFailure::Unavailable(_) => {
            AttachmentError::Unavailable(text)
        }
        AttachmentFailure::Storage(_) => AttachmentError::Store(text),
    }
}

pub(super) fn from_bucket(error: BucketError) -> AttachmentError {
    match error {
        BucketError::Unavailable(cause) => AttachmentError::Bucket(cause),
        BucketError::Damaged(_) => AttachmentError::Damaged,
    }
}
