//! The HTTP problem for each error of a port.

use api_contract::error::Code;
use api_contract::error::{FieldError, Problem};

use crate::ports::{AttachmentError, OperationError, ReadError, SubmitError};

impl From<ReadError> for Problem {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Stale => Self::new(Code::Stale),
            ReadError::Quarantined => Self::with_detail(
                Code::Stale,
                "Data di simpul ini terbukti berbeda dari simpul lain dan tidak ditampilkan. Pakai simpul lain.",
            ),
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
                let detail =
                    "Lampiran ini belum diunggah atau sudah dihapus; unggah lagi, lalu kirim.".to_owned();
                let mut problem = Self::with_detail(Code::InvalidForm, detail.clone());
                problem.extra.errors = Some(vec![FieldError { pointer: "/attachments".to_owned(), detail }]);
                problem
            }
            SubmitError::AttachmentNotHeld => Self::with_detail(
                Code::NoLeader,
                "Lampiran belum tersimpan di cukup banyak server. Ulangi dengan kunci yang sama.",
            ),
            SubmitError::Unknown => Self::with_detail(
                Code::NoLeader,
                "Hasilnya belum diketahui: mungkin sudah tersimpan. Ulangi dengan kunci yang sama.",
            ),
        }
    }
}

impl From<OperationError> for Problem {
    fn from(error: OperationError) -> Self {
        let text = error.to_string();
        match error {
            OperationError::Precondition(_) => Self::with_detail(Code::InvalidState, text),
            OperationError::Unavailable(_) => Self::with_detail(Code::NoLeader, text),
            OperationError::Failed(_) => Self::with_detail(Code::Internal, text),
        }
    }
}

impl From<AttachmentError> for Problem {
    fn from(error: AttachmentError) -> Self {
        match error {
            AttachmentError::Unknown => Self::with_detail(
                Code::NotFound,
                "Lampiran ini hilang: tidak ada simpul yang memilikinya. Formulirnya tetap berlaku.",
            ),
            AttachmentError::Refused(reason) => {
                tracing::info!(reason, "the store refused an attachment");
                too_large()
            }
            AttachmentError::Unavailable(reason) => {
                tracing::warn!(reason, "cannot replicate an attachment to a majority");
                Self::with_detail(
                    Code::NoLeader,
                    "Lampiran belum tersimpan di cukup banyak server. Unggah lagi berkas yang sama.",
                )
            }
            AttachmentError::DiskFull => Self::with_detail(
                Code::DiskFull,
                "Ruang untuk lampiran habis di simpul ini; unggah di simpul lain dan hubungi operator.",
            ),
            AttachmentError::Store(reason) => {
                tracing::error!(reason, "the attachment store failed");
                Self::new(Code::Internal)
            }
        }
    }
}

/// The refusal of an attachment above the size limit.
#[must_use]
pub fn too_large() -> Problem {
    Problem::with_detail(Code::TooLarge, "Lampiran paling besar 10 MiB; kecilkan fotonya.")
}
