//! Converts attachment metadata and errors between the store's types and the types of `api_reads::ports`.

use api_reads::ports::{AttachmentError, AttachmentInfo};
use bucket::BucketError;
use cluster::AttachmentFailure;
use store::AttachmentMetadata;
use tally::ids::AttachmentId;

pub(super) fn info(id: AttachmentId, size: u64, about: &AttachmentMetadata) -> AttachmentInfo {
    AttachmentInfo { id, size, media_type: about.media_type, scan: about.scan.clone() }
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
