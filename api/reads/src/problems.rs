//! Converts the errors of the traits in `ports` to HTTP problem responses.

use api_contract::error::{Code, Problem};

use crate::ports::{AttachmentError, OperationError, ReadError, SubmitError};

impl From<ReadError> for Problem {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Stale => Self::new(Code::Stale),
            ReadError::Quarantined => Self::with_detail(Code::Stale, texts::state_quarantined()),
            ReadError::NoLeader => Self::new(Code::NoLeader),
            ReadError::Overloaded => Self::new(Code::Overloaded),
            ReadError::Store(reason) => {
                tracing::error!(%reason, "the store could not be read");
                Self::new(Code::Internal)
            }
        }
    }
}

impl From<SubmitError> for Problem {
    fn from(error: SubmitError) -> Self {
        match error {
            SubmitError::NoLeader => Self::new(Code::NoLeader),
            SubmitError::Overloaded { retry_after_s } => {
                Self { retry_after_s: Some(retry_after_s.max(1)), ..Self::new(Code::Overloaded) }
            }
            SubmitError::DiskFull => Self::new(Code::DiskFull),
            SubmitError::TooLarge => Self::new(Code::TooLarge),
            SubmitError::AttachmentUnknown => {
                Self::invalid_form("/attachments", texts::attachment_not_uploaded())
            }
            SubmitError::AttachmentNotHeld => Self::with_detail(Code::NoLeader, texts::attachment_not_held()),
            SubmitError::Unknown => Self::with_detail(Code::NoLeader, texts::outcome_unknown()),
        }
    }
}

impl From<OperationError> for Problem {
    fn from(error: OperationError) -> Self {
        // These errors go to operators, so the detail is in English.
        let detail = Some(error.to_string());
        let problem = match error {
            OperationError::Precondition(message) => Self::with_detail(Code::InvalidState, message),
            OperationError::Unavailable(message) => Self::with_detail(Code::NoLeader, message),
            OperationError::Failed(_) => Self::new(Code::Internal),
        };
        Self { detail, ..problem }
    }
}

impl From<AttachmentError> for Problem {
    fn from(error: AttachmentError) -> Self {
        match error {
            AttachmentError::Unknown => Self::with_detail(Code::NotFound, texts::attachment_lost()),
            AttachmentError::Refused(reason) => {
                tracing::info!(reason, "the store refused an attachment");
                too_large()
            }
            AttachmentError::Unavailable(reason) => {
                tracing::warn!(reason, "cannot replicate an attachment to a majority");
                Self::with_detail(Code::NoLeader, texts::upload_not_replicated())
            }
            // Do not log here for every request: the bucket client already logs the cause once.
            AttachmentError::Bucket(_) | AttachmentError::Damaged => Self {
                retry_after_s: Some(10),
                ..Self::with_detail(Code::Overloaded, texts::bucket_unavailable())
            },
            AttachmentError::DiskFull => Self::with_detail(Code::DiskFull, texts::upload_disk_full()),
            AttachmentError::Store(reason) => {
                tracing::error!(reason, "the attachment store failed");
                Self::new(Code::Internal)
            }
        }
    }
}

/// The refusal of an attachment above the size limit.
pub fn too_large() -> Problem {
    Problem::with_detail(Code::TooLarge, texts::attachment_too_large())
}
