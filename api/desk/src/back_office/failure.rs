//! Errors of the back office, and the page that shows one.

use api_contract::client::ClientError;
use api_contract::error::Code;
use axum::response::{IntoResponse, Redirect, Response};
use http::StatusCode;

use super::blocks::{Block, Link, Section};
use super::frame::{Frame, page};

/// An error to show instead of a page.
#[derive(Debug)]
pub(super) struct Failure {
    status: StatusCode,
    title: String,
    detail: String,
    /// Error messages for individual fields.
    places: Vec<String>,
    /// The JSON pointers of those fields.
    pointers: Vec<String>,
    signed_out: bool,
    /// Whether the outcome is unknown: the submission may have been applied, or may still be.
    outcome_unknown: bool,
}

impl Failure {
    fn new(code: Code, detail: &str) -> Self {
        Self {
            status: code.status(),
            title: code.title().to_owned(),
            detail: detail.to_owned(),
            places: Vec::new(),
            pointers: Vec::new(),
            signed_out: false,
            outcome_unknown: code.retryable(),
        }
    }

    pub(super) fn signed_out() -> Self {
        Self { signed_out: true, ..Self::new(Code::Unauthenticated, "") }
    }

    /// The CSRF check failed.
    pub(super) fn forged() -> Self {
        Self::new(
            Code::Forbidden,
            "Formulir ini bukan dari halaman sesi ini. Buka halamannya lagi, lalu kirim ulang.",
        )
    }

    /// The submitted form is malformed.
    pub(super) fn unreadable() -> Self {
        Self::new(Code::BadRequest, "Isian tidak dapat dibaca. Buka halamannya lagi, lalu isi ulang.")
    }

    /// A field has an invalid value.
    pub(super) fn bad_request(detail: &str) -> Self {
        Self::new(Code::BadRequest, detail)
    }

    /// An uploaded file has invalid rows.
    pub(super) fn faulty_file(faults: Vec<String>) -> Self {
        Self {
            places: faults,
            ..Self::bad_request("Tidak ada yang diubah. Perbaiki berkasnya, lalu unggah lagi.")
        }
    }

    pub(super) fn forbidden() -> Self {
        Self::new(Code::Forbidden, Code::Forbidden.advice())
    }

    pub(super) fn not_found() -> Self {
        Self::new(Code::NotFound, "Halaman ini tidak ada di meja petugas.")
    }

    pub(super) fn internal(detail: &str) -> Self {
        Self::new(Code::Internal, detail)
    }

    /// A concurrency limit was reached.
    pub(super) fn overloaded() -> Self {
        Self::new(Code::Overloaded, Code::Overloaded.advice())
    }

    /// Converts an API error for a user who is not signed in.
    pub(super) fn from_api(error: ClientError) -> Self {
        match error {
            ClientError::Refused(problem) => {
                let places = problem.extra.errors.unwrap_or_default();
                let pointers = places.iter().map(|place| place.pointer.clone()).collect();
                let flags = problem.extra.flags.unwrap_or_default();
                let places = places.into_iter().map(|place| format!("{}: {}", place.pointer, place.detail));
                let flags = flags.into_iter().map(|flag| format!("{}: {}", flag.rule, flag.message));
                Self {
                    status: StatusCode::from_u16(problem.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR),
                    title: problem.title,
                    detail: problem.detail,
                    places: places.chain(flags).collect(),
                    pointers,
                    signed_out: false,
                    outcome_unknown: problem.retryable,
                }
            }
            ClientError::Unavailable { last, .. } => {
                tracing::warn!(last, "back office API call got no response");
                let detail = "Klaster belum menjawab. Kirim ulang isian yang sama: yang sudah tersimpan tidak diulang.";
                Self::new(Code::NoLeader, detail)
            }
            ClientError::Malformed(what) => {
                tracing::error!(what, "back office API call got an unexpected response");
                Self::new(
                    Code::Internal,
                    "Simpul ini menjawab dengan cara yang tidak dikenal. Coba simpul lain.",
                )
            }
        }
    }

    /// The message for the user, in one line.
    pub(super) fn text(&self) -> String {
        if self.places.is_empty() {
            self.detail.clone()
        } else {
            format!("{} {}", self.detail, self.places.join(" "))
        }
    }

    pub(super) fn pointers(&self) -> &[String] {
        &self.pointers
    }

    /// Whether the user must leave this page to sign in.
    pub(super) const fn needs_sign_in(&self) -> bool {
        self.signed_out
    }

    /// Whether the outcome is unknown, so that a retry must reuse the idempotency key.
    pub(super) const fn is_outcome_unknown(&self) -> bool {
        self.outcome_unknown
    }

    pub(super) const fn status(&self) -> StatusCode {
        self.status
    }
}

impl From<ClientError> for Failure {
    /// Converts an API error for a signed-in user. A 401 leads to the sign-in page.
    fn from(error: ClientError) -> Self {
        let is_expired = matches!(&error, ClientError::Refused(problem) if problem.status == 401);
        if is_expired { Self::signed_out() } else { Self::from_api(error) }
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        if self.signed_out {
            return Redirect::to("/meja/masuk").into_response();
        }
        let mut blocks = vec![Block::Warning(self.detail)];
        blocks.extend(self.places.into_iter().map(Block::Text));
        blocks.push(Block::Links(vec![Link::new("/meja/", "Ke ringkasan")]));
        let frame = Frame::signed_out(&self.title, String::new());
        (self.status, page(frame, &self.title, vec![Section::new("", blocks)])).into_response()
    }
}
