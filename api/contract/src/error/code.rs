//! Stable error codes with their HTTP status, text and retry advice.
//!
//! Invariant: each property of a code is defined by an exhaustive `match`, so a new code does not compile until all its
//! properties are defined.

use http::StatusCode;
use texts::{Language, text};

use crate::dto::sets::closed_sets;

closed_sets! {
    /// The stable code of a problem.
    ProblemCode = Code::ALL.map(Code::name);
}

/// The stable error codes of `docs/using/api.md`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Code {
    BadRequest,
    Unauthenticated,
    Forbidden,
    NotFound,
    MethodNotAllowed,
    InvalidState,
    Gone,
    StaleRevision,
    TooLarge,
    UnsupportedMediaType,
    IdempotencyMismatch,
    ConfirmationRequired,
    InvalidForm,
    Infected,
    PreconditionRequired,
    TooManyRequests,
    Overloaded,
    NoLeader,
    Stale,
    ScannerUnavailable,
    DiskFull,
    Internal,
    ComplaintsFull,
}

impl Code {
    pub const ALL: [Self; 23] = [
        Self::BadRequest,
        Self::Unauthenticated,
        Self::Forbidden,
        Self::NotFound,
        Self::MethodNotAllowed,
        Self::InvalidState,
        Self::Gone,
        Self::StaleRevision,
        Self::TooLarge,
        Self::UnsupportedMediaType,
        Self::IdempotencyMismatch,
        Self::ConfirmationRequired,
        Self::InvalidForm,
        Self::Infected,
        Self::PreconditionRequired,
        Self::TooManyRequests,
        Self::Overloaded,
        Self::NoLeader,
        Self::Stale,
        Self::ScannerUnavailable,
        Self::DiskFull,
        Self::Internal,
        Self::ComplaintsFull,
    ];

    pub const fn status(self) -> StatusCode {
        match self {
            Self::BadRequest => StatusCode::BAD_REQUEST,
            Self::Unauthenticated => StatusCode::UNAUTHORIZED,
            Self::Forbidden => StatusCode::FORBIDDEN,
            Self::NotFound => StatusCode::NOT_FOUND,
            Self::MethodNotAllowed => StatusCode::METHOD_NOT_ALLOWED,
            Self::InvalidState | Self::ComplaintsFull => StatusCode::CONFLICT,
            Self::Gone => StatusCode::GONE,
            Self::StaleRevision => StatusCode::PRECONDITION_FAILED,
            Self::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Self::UnsupportedMediaType => StatusCode::UNSUPPORTED_MEDIA_TYPE,
            Self::IdempotencyMismatch | Self::ConfirmationRequired | Self::InvalidForm | Self::Infected => {
                StatusCode::UNPROCESSABLE_ENTITY
            }
            Self::PreconditionRequired => StatusCode::PRECONDITION_REQUIRED,
            Self::TooManyRequests => StatusCode::TOO_MANY_REQUESTS,
            Self::Overloaded | Self::NoLeader | Self::Stale | Self::ScannerUnavailable => {
                StatusCode::SERVICE_UNAVAILABLE
            }
            Self::DiskFull => StatusCode::INSUFFICIENT_STORAGE,
            Self::Internal => StatusCode::INTERNAL_SERVER_ERROR,
        }
    }

    /// The code on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::BadRequest => "bad-request",
            Self::Unauthenticated => "unauthenticated",
            Self::Forbidden => "forbidden",
            Self::NotFound => "not-found",
            Self::MethodNotAllowed => "method-not-allowed",
            Self::InvalidState => "invalid-state",
            Self::Gone => "gone",
            Self::StaleRevision => "stale-revision",
            Self::TooLarge => "too-large",
            Self::UnsupportedMediaType => "unsupported-media-type",
            Self::IdempotencyMismatch => "idempotency-mismatch",
            Self::ConfirmationRequired => "confirmation-required",
            Self::InvalidForm => "invalid-form",
            Self::Infected => "infected",
            Self::PreconditionRequired => "precondition-required",
            Self::TooManyRequests => "too-many-requests",
            Self::Overloaded => "overloaded",
            Self::NoLeader => "no-leader",
            Self::Stale => "stale",
            Self::ScannerUnavailable => "scanner-unavailable",
            Self::DiskFull => "disk-full",
            Self::Internal => "internal",
            Self::ComplaintsFull => "complaints-full",
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|code| code.name() == name)
    }

    /// Whether the same request may succeed later without being changed.
    pub const fn retryable(self) -> bool {
        match self {
            Self::TooManyRequests
            | Self::Overloaded
            | Self::NoLeader
            | Self::Stale
            | Self::ScannerUnavailable
            | Self::DiskFull
            | Self::Internal => true,
            Self::BadRequest
            | Self::Unauthenticated
            | Self::Forbidden
            | Self::NotFound
            | Self::MethodNotAllowed
            | Self::InvalidState
            | Self::Gone
            | Self::StaleRevision
            | Self::TooLarge
            | Self::UnsupportedMediaType
            | Self::IdempotencyMismatch
            | Self::ConfirmationRequired
            | Self::InvalidForm
            | Self::Infected
            | Self::PreconditionRequired
            | Self::ComplaintsFull => false,
        }
    }

    pub const fn title(self) -> &'static str {
        match self {
            Self::BadRequest => "Permintaan tidak sah",
            Self::Unauthenticated => "Belum masuk",
            Self::Forbidden => "Tidak berwenang",
            Self::NotFound => "Tidak ditemukan",
            Self::MethodNotAllowed => "Metode tidak diizinkan",
            Self::InvalidState => "Keadaan tidak mengizinkan",
            Self::Gone => "Tidak tersedia lagi",
            Self::StaleRevision => "Formulir sudah berubah",
            Self::TooLarge => "Terlalu besar",
            Self::UnsupportedMediaType => "Jenis isi tidak didukung",
            Self::IdempotencyMismatch => "Kunci sudah dipakai",
            Self::ConfirmationRequired => "Perlu konfirmasi",
            Self::InvalidForm => "Formulir tidak sah",
            Self::Infected => "Berkas berbahaya",
            Self::PreconditionRequired => "Prasyarat diperlukan",
            Self::TooManyRequests => "Terlalu sering",
            Self::Overloaded => "Sedang sibuk",
            Self::NoLeader => "Belum ada pemimpin",
            Self::Stale => "Data belum cukup baru",
            Self::ScannerUnavailable => "Pemindai tidak tersedia",
            Self::DiskFull => "Ruang penyimpanan penuh",
            Self::Internal => "Kesalahan di simpul ini",
            Self::ComplaintsFull => "Laporan sudah penuh",
        }
    }

    /// What to do next. Nodes send the Indonesian text. The English one is for operators, who read it in a command.
    pub fn advice(self, language: Language) -> String {
        match self {
            Self::BadRequest => text!(
                language,
                "Perbaiki permintaan menurut daftar kesalahan, lalu kirim lagi.",
                "The request is not valid."
            ),
            Self::Unauthenticated => text!(
                language,
                "Masuk lebih dahulu, lalu ulangi dengan token yang berlaku.",
                "Sign in first."
            ),
            Self::Forbidden => text!(
                language,
                "Akun ini tidak berwenang di sini; mintalah akun dengan peran atau wilayah yang sesuai.",
                "This account may not do that; use one with the right role and region."
            ),
            Self::NotFound => text!(
                language,
                "Periksa alamat dan kodenya.",
                "Check the name or code, and that the node's release has this call."
            ),
            Self::MethodNotAllowed => text!(
                language,
                "Pakailah metode yang disebut di kepala Allow.",
                "Check the name or code, and that the node's release has this call."
            ),
            Self::InvalidState => text!(
                language,
                "Muat ulang keadaan terakhir sebelum melanjutkan.",
                "The state does not allow it; check it and ask again."
            ),
            Self::Gone => text!(
                language,
                "Mulailah membaca dari awal riwayat yang baru.",
                "The history was replaced; read it from the start."
            ),
            Self::StaleRevision => text!(
                language,
                "Muat ulang formulir, bandingkan, lalu kirim koreksi dengan revisi terakhir.",
                "The form has changed meanwhile; run it again."
            ),
            Self::TooLarge => {
                text!(language, "Kecilkan atau bagi isi permintaan.", "Split the request into smaller ones.")
            }
            Self::UnsupportedMediaType => text!(
                language,
                "Kirim isi sebagai application/json.",
                "Check the name or code, and that the node's release has this call."
            ),
            Self::IdempotencyMismatch => text!(
                language,
                "Pakailah Idempotency-Key baru untuk permintaan yang berbeda.",
                "The key of this request was used for another one."
            ),
            Self::ConfirmationRequired => text!(
                language,
                "Cocokkan dengan formulir kertas: perbaiki angkanya, atau konfirmasi aturan yang disebut beserta alasannya.",
                "Compare it with the paper; correct it, or confirm the rules that it breaks."
            ),
            Self::InvalidForm => text!(
                language,
                "Perbaiki isian yang disebut, lalu kirim lagi dengan kunci baru.",
                "The request is not valid."
            ),
            Self::Infected => text!(
                language,
                "Berkas ini tidak disimpan. Foto ulang formulirnya dengan perangkat lain, lalu unggah lagi.",
                "The scanner found malware; the file is not stored."
            ),
            Self::PreconditionRequired => text!(
                language,
                "Sertakan If-None-Match: * untuk laporan pertama atau If-Match: \"REVISI\" untuk koreksi.",
                "Check the name or code, and that the node's release has this call."
            ),
            Self::TooManyRequests => text!(
                language,
                "Tunggu selama Retry-After, lalu coba lagi.",
                "Too many requests; wait a few minutes."
            ),
            Self::Overloaded => text!(
                language,
                "Tunggu selama Retry-After, lalu ulangi dengan kunci yang sama.",
                "The node is busy; run it again."
            ),
            Self::NoLeader => text!(
                language,
                "Ulangi dengan kunci yang sama, di sini atau di simpul lain.",
                "There is no leader; `rakit health` shows which nodes are missing."
            ),
            Self::Stale => text!(
                language,
                "Ulangi sebentar lagi atau tanyakan simpul lain.",
                "The node is behind; run it again, or ask another one."
            ),
            Self::ScannerUnavailable => text!(
                language,
                "Berkas belum dapat diperiksa dan tidak disimpan. Unggah lagi sebentar lagi, di sini atau di simpul lain.",
                "The node's virus scanner does not answer; check it, or ask another node."
            ),
            Self::DiskFull => text!(
                language,
                "Hubungi operator; ulangi dengan kunci yang sama setelah ruang tersedia.",
                "The disks are nearly full."
            ),
            Self::Internal => text!(
                language,
                "Ulangi dengan kunci yang sama di simpul lain; beri tahu operator nomor permintaannya.",
                "The node failed; see its log, and ask another one."
            ),
            Self::ComplaintsFull => text!(
                language,
                "Laporan tentang formulir ini sudah sebanyak yang dapat disimpan. Bacalah laporan yang ada dan jawabannya di halaman TPS.",
                "This form has as many complaints as can be stored."
            ),
        }
    }

    pub const fn retry_after_s(self) -> Option<u32> {
        match self {
            Self::TooManyRequests => Some(60),
            Self::Overloaded | Self::NoLeader | Self::Stale => Some(1),
            Self::ScannerUnavailable => Some(10),
            Self::BadRequest
            | Self::Unauthenticated
            | Self::Forbidden
            | Self::NotFound
            | Self::MethodNotAllowed
            | Self::InvalidState
            | Self::Gone
            | Self::StaleRevision
            | Self::TooLarge
            | Self::UnsupportedMediaType
            | Self::IdempotencyMismatch
            | Self::ConfirmationRequired
            | Self::InvalidForm
            | Self::Infected
            | Self::PreconditionRequired
            | Self::DiskFull
            | Self::Internal
            | Self::ComplaintsFull => None,
        }
    }
}
