//! Errors of the back office, and the page that shows one.

use api_contract::client::ClientError;
use api_contract::error::Code;
use axum::response::{IntoResponse, Redirect, Response};
use http::StatusCode;

use super::blocks::{Block, Section};
use super::frame::Frame;
use super::urls::escaped;
use super::visitor::Visitor;
use crate::bodies::BodyError;

/// The labels of the pages' fields, by the name of the API's field.
const FIELD_LABELS: [(&str, &str); 15] = [
    ("contact", "Kontak"),
    ("current", "Kata sandi sekarang"),
    ("helpdesk", "Yang dihubungi petugas"),
    ("holder", "Nama pemegang"),
    ("level", "Tingkat"),
    ("merged_into", "Digabung ke"),
    ("officer_term", "Sebutan petugas"),
    ("password", "Kata sandi"),
    ("phone", "Telepon"),
    ("reason", "Alasan"),
    ("scope", "Lingkup"),
    ("text", "Alasan"),
    ("totp", "Kode autentikator"),
    ("username", "Nama akun"),
    ("verdict", "Keputusan"),
];

/// An error of the API's field at `pointer`, in the words of the pages.
fn field_fault(pointer: &str, detail: &str) -> String {
    let label = FIELD_LABELS.iter().find(|(name, _)| pointer.rsplit('/').next() == Some(name));
    // Only a file's fields are named by their pointers.
    let label =
        label.map_or(if pointer.starts_with("/amendments") { "" } else { pointer }, |(_, label)| label);
    let note =
        if detail.contains(" bita") { " Huruf beraksen dan emoji dihitung lebih dari satu." } else { "" };
    format!("{label}{}{}{note}", if label.is_empty() { "" } else { ": " }, detail.replace(" bita", " huruf"))
}

/// An error to show instead of a page.
#[derive(Clone, Debug)]
pub(super) struct Failure {
    pub(super) status: StatusCode,
    title: String,
    detail: String,
    /// Error messages for individual fields.
    places: Vec<String>,
    /// The JSON pointers of the fields that have errors.
    pub(super) pointers: Vec<String>,
    pub(super) needs_sign_in: bool,
    /// The page to open after that sign-in.
    pub(super) wanted: Option<Box<str>>,
    /// Whether the submission may have been applied, or may still be. A retry must then reuse the idempotency key.
    pub(super) is_outcome_unknown: bool,
}

impl From<BodyError> for Failure {
    fn from(error: BodyError) -> Self {
        match error {
            BodyError::TooLarge | BodyError::Unreadable => Self::unreadable(),
            BodyError::Late => Self::bad_request("Isian tidak tiba pada waktunya. Kirim ulang."),
            BodyError::Overloaded => Self::overloaded(),
        }
    }
}

impl Failure {
    fn new(code: Code, detail: &str) -> Self {
        Self {
            status: code.status(),
            title: code.title().to_owned(),
            detail: detail.to_owned(),
            places: Vec::new(),
            pointers: Vec::new(),
            needs_sign_in: false,
            wanted: None,
            is_outcome_unknown: code.retryable(),
        }
    }

    pub(super) fn signed_out() -> Self {
        Self { needs_sign_in: true, ..Self::new(Code::Unauthenticated, "") }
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

    /// A form has changed since its page was read.
    pub(super) fn changed() -> Self {
        Self::new(
            Code::InvalidState,
            "Formulir ini berubah sesudah halamannya dibuka, jadi tidak ada yang disimpan. Lihat keadaannya sekarang, lalu ulangi.",
        )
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

    pub(super) fn with_line(mut self, line: &str) -> Self {
        self.places.push(line.to_owned());
        self
    }

    /// A command has refused its work, for these reasons.
    pub(super) fn refused(reasons: Vec<String>) -> Self {
        let mut reasons = reasons.into_iter();
        let first = Self::bad_request(&reasons.next().unwrap_or_default());
        Self { title: "Tidak dikerjakan".to_owned(), places: reasons.collect(), ..first }
    }

    pub(super) fn forbidden() -> Self {
        Self::new(Code::Forbidden, &Code::Forbidden.advice(texts::Language::Indonesian))
    }

    pub(super) fn not_found() -> Self {
        Self::new(Code::NotFound, "Halaman ini tidak ada di meja petugas.")
    }

    pub(super) fn internal(detail: &str) -> Self {
        Self::new(Code::Internal, detail)
    }

    pub(super) fn overloaded() -> Self {
        Self::new(Code::Overloaded, &Code::Overloaded.advice(texts::Language::Indonesian))
    }

    /// Converts an API error for a user who is not signed in.
    pub(super) fn from_api(error: ClientError) -> Self {
        match error {
            // The API's advice is for the officer who has a correction to send.
            ClientError::Refused(_) if error.code() == Some("stale-revision") => Self::changed(),
            ClientError::Refused(problem) => {
                let places = problem.extra.errors.unwrap_or_default();
                let pointers = places.iter().map(|place| place.pointer.clone()).collect();
                let flags = problem.extra.flags.unwrap_or_default();
                let places = places.into_iter().map(|place| field_fault(&place.pointer, &place.detail));
                let flags = flags.into_iter().map(|flag| format!("{}: {}", flag.rule, flag.message));
                Self {
                    status: StatusCode::from_u16(problem.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR),
                    title: problem.title,
                    detail: problem.detail,
                    places: places.chain(flags).collect(),
                    pointers,
                    needs_sign_in: false,
                    wanted: None,
                    is_outcome_unknown: problem.retryable,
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

    pub(super) fn blocks(self) -> Vec<Block> {
        [Block::Warning(self.detail)].into_iter().chain(self.places.into_iter().map(Block::Text)).collect()
    }

    pub(super) fn page(self, visitor: Option<&Visitor>) -> Response {
        let signed_out = || Frame::signed_out(&self.title, String::new());
        let frame = visitor.map_or_else(signed_out, |visitor| Frame::signed_in(&self.title, visitor));
        let (status, mut blocks) = (self.status, self.blocks());
        blocks.push(Block::link("/meja/", "Ke ringkasan"));
        (status, Frame { notice: None, ..frame }.page(vec![Section::new("", blocks)])).into_response()
    }

    /// The message for the user, in one line.
    pub(super) fn text(&self) -> String {
        if self.places.is_empty() {
            self.detail.clone()
        } else {
            format!("{} {}", self.detail, self.places.join(" "))
        }
    }
}

/// Turns the API's "not found" into `None`.
pub(super) fn optional<T>(answer: Result<T, ClientError>) -> Result<Option<T>, Failure> {
    match answer {
        Ok(answer) => Ok(Some(answer)),
        Err(error) if error.code() == Some("not-found") => Ok(None),
        Err(error) => Err(error.into()),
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
        if self.needs_sign_in {
            let wanted = self.wanted.map(|path| format!("?ke={}", escaped(&path))).unwrap_or_default();
            return Redirect::to(&format!("/meja/masuk{wanted}")).into_response();
        }
        let mut response = self.clone().page(None);
        response.extensions_mut().insert(self);
        response
    }
}
