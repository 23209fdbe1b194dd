//! The parameters of the operations in the table of routes.
//!
//! Invariant: a parameter's schema allows exactly the values that its parser accepts. If the valid values depend on
//! stored data, as contest ids do, the schema describes only their syntax.

use tally::account::Role;
use tally::complaint::COMPLAINTS_MAX;
use tally::station::TallyState;

use crate::dto::joining::JoinStep;
use crate::limits::{CHANGES_WAIT_MS_MAX, LIST_MAX, PROFILE_S_MAX, SEARCH_LETTERS_MAX};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Place {
    Path,
    Query,
    Header,
}

#[derive(Clone, Copy, Debug)]
pub enum Values {
    Text,
    /// Text of at most this many characters.
    Letters(usize),
    Pattern(&'static str),
    OneOf(fn() -> Vec<&'static str>),
    Uuid,
    Flag,
    /// A non-negative integer.
    Number,
    /// An integer within these bounds, both included.
    Range(u64, u64),
}

#[derive(Clone, Copy, Debug)]
pub struct Parameter {
    pub name: &'static str,
    pub place: Place,
    pub required: bool,
    /// Whether the example request includes this parameter. True for every required parameter.
    pub in_example: bool,
    pub values: Values,
    pub example: &'static str,
    pub description: &'static str,
}

/// A group of parameters. An operation accepts either all parameters of a group or none.
pub type Parameters = &'static [Parameter];

type Text = &'static str;

const fn query(name: Text, values: Values, example: Text, description: Text) -> Parameter {
    Parameter { name, place: Place::Query, required: false, in_example: false, values, example, description }
}

const fn header(name: Text, values: Values, example: Text, description: Text) -> Parameter {
    Parameter { place: Place::Header, ..query(name, values, example, description) }
}

const fn path(name: Text, values: Values, example: Text, description: Text) -> Parameter {
    Parameter { place: Place::Path, ..query(name, values, example, description).required() }
}

impl Parameter {
    const fn required(self) -> Self {
        Self { required: true, ..self.usual() }
    }

    const fn usual(self) -> Self {
        Self { in_example: true, ..self }
    }
}

const CONTEST_ID: Values = Values::Pattern("^[a-z0-9-]{1,24}$");
const REGION_CODE: Values = Values::Pattern("^(0|[0-9]{2}|[0-9]{4}|[0-9]{6}|[0-9]{10})$");
const PLACE_CODE: Values = Values::Pattern("^(0|[0-9]{2}|[0-9]{4}|[0-9]{6}|[0-9]{10}|[0-9]{13})$");
const FILE_NAME: Values = Values::Pattern(
    "^(0|[0-9]{2}|[0-9]{4}|[0-9]{6}|[0-9]{10})\\.(csv|xlsx|pdf|json|cdf\\.json|people\\.csv|people\\.xlsx|stations\\.csv)$",
);
const SEARCH_TEXT: Values = Values::Letters(SEARCH_LETTERS_MAX);
const IMPORT_ID: Values = Values::Pattern("^[0-9a-f]{16}$");
const UUID: &str = "8e03978e-40d5-43e8-bc93-6894a57f9324";
const SHA256: &str = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

/// The default definition of each path parameter.
#[rustfmt::skip]
pub(super) const PATH: Parameters = &[
    path("contest", CONTEST_ID, "ppwp", "Id pemilihan."),
    path("region", REGION_CODE, "31", "Kode wilayah; 0 untuk nasional."),
    path("station", Values::Pattern("^[0-9]{13}$"), "3171011001001", "Kode TPS."),
    path("place", PLACE_CODE, "3171011001", "Kode wilayah atau TPS."),
    path("file", FILE_NAME, "31.csv", "Kode wilayah dan akhiran format."),
    path("sha256", Values::Pattern("^[0-9a-f]{64}$"), SHA256, "SHA-256 isinya."),
    path("number", Values::Range(1, COMPLAINTS_MAX as u64), "1", "Nomor laporan pada formulir itu."),
    path("revision", Values::Pattern("^(latest|[0-9]+)$"), "latest", "Nomor revisi, atau latest."),
    path("witness", Values::Text, "pemantau", "Nama saksi log."),
    path("key", Values::Text, UUID, "Idempotency-Key permintaan itu."),
    path("import", IMPORT_ID, "5f0c2a9e41d7b368", "Pengenal impor."),
    path("name", Values::Text, "petugas-gambir", "Nama akun."),
];

const LIMIT: Parameter = query("limit", Values::Range(1, LIST_MAX as u64), "20", "Batas isi satu halaman.");
const NEXT: Parameter = query("next", Values::Text, "", "Nilai next dari halaman sebelumnya.");
const CONTEST: Parameter = query("contest", CONTEST_ID, "ppwp", "Id pemilihan.").required();
const REGION: Parameter = query("region", REGION_CODE, "31", "Kode wilayah; 0 untuk nasional.");
const IDEMPOTENCY_KEY: Parameter =
    header("Idempotency-Key", Values::Uuid, UUID, "UUID baru untuk tiap perubahan, sama saat mengulang.");
const IF_MATCH: Parameter =
    header("If-Match", Values::Pattern("^\"[1-9][0-9]{0,8}\"$"), "\"1\"", "Revisi formulir saat ini.");

/// Defines one constant for each named group of parameters.
macro_rules! groups {
    ($($name:ident: [$($parameter:expr),* $(,)?];)*) => {
        $(pub(super) const $name: Parameters = &[$($parameter),*];)*
    };
}

groups! {
    FRESHNESS: [
        query("consistency", Values::OneOf(|| vec!["local", "bounded", "linearizable"]), "local",
            "Kesegaran data. Bawaan: local di public, linearizable di officer."),
        query("max_age_ms", Values::Number, "5000", "Batas umur data. Wajib untuk bounded."),
        query("min_index", Values::Number, "1", "Tunggu sampai simpul mencapai indeks log ini."),
    ];
    PAGING: [LIMIT, NEXT];
    CURSOR: [NEXT];
    OF_CONTEST: [CONTEST];
    IN_REGION: [REGION];
    OF_KIND: [query("kind", Values::Text, "pdpr", "Hanya pemilihan jenis ini.")];
    OF_ACCOUNT: [query("account", Values::Text, "petugas-gambir", "Nama akun. Bawaan: akun sendiri.")];
    SEARCH: [query("q", SEARCH_TEXT, "gambir", "Nama atau kode yang dicari.").required(), LIMIT];
    FEED: [
        query("after", Values::Number, "0", "Nilai next_after dari jawaban sebelumnya."),
        LIMIT,
        query("wait_ms", Values::Range(0, CHANGES_WAIT_MS_MAX), "0", "Lama menunggu perubahan baru."),
        query("epoch", Values::Number, "1", "Epoch dari jawaban sebelumnya. Epoch lama mendapat 410."),
    ];
    STREAM: [
        CONTEST,
        REGION.required(),
        header("Last-Event-ID", Values::Number, "1", "Id kejadian terakhir yang diterima."),
    ];
    TILE: [path("path", Values::Text, "0/000", "L/N atau entries/N. Garis miring tidak boleh dikodekan.")];
    BUNDLE: [path("path", Values::Text, "000", "Nomor bundel N. Garis miring tidak boleh dikodekan.")];

    KEY: [IDEMPOTENCY_KEY.required()];
    OPTIONAL_KEY: [IDEMPOTENCY_KEY];
    REVISION: [IF_MATCH.usual()];
    PRECONDITION: [
        IF_MATCH,
        header("If-None-Match", Values::OneOf(|| vec!["*"]), "*", "Untuk laporan pertama.").usual(),
    ];
    REPLAYS: [header("Rakit-Check-Replays", Values::Text, "true", "Tandai ulangan yang sudah tergantikan.")];
    OF_IMPORT: [header("Rakit-Import", IMPORT_ID, "5f0c2a9e41d7b368", "Pengenal impor, agar dapat dibatalkan.")];
    RESEND: [header("Rakit-Resend", Values::Text, "true", "Kiriman ulang sesudah pemulihan.")];
    FORM_FILTER: [
        query("state", Values::OneOf(|| [&["absent"][..], &TallyState::ALL.map(TallyState::name)].concat()),
            "held", "Hanya formulir dalam keadaan ini."),
        query("rule", Values::Text, "R07", "Hanya formulir yang melanggar aturan ini."),
        query("flagged", Values::Flag, "true", "Hanya formulir yang ditandai."),
        query("approval_pending", Values::Flag, "true", "Hanya koreksi yang menunggu persetujuan."),
    ];
    ACCOUNT_FILTER: [
        query("q", SEARCH_TEXT, "petugas", "Awal nama akun."),
        query("role", Values::OneOf(|| Role::ALL.map(Role::name).into()), "officer", "Hanya peran ini."),
    ];
    SMS_ORIGIN: [
        header("Sms-Sender", Values::Text, "pengirim-1", "Penanda pengirim, untuk membatasi kode yang salah."),
        header("Sms-Waited-Ms", Values::Number, "1500", "Lama pesan menunggu di gerbang."),
    ];
    JOIN_STEP: [
        header("Rakit-Join", Values::OneOf(|| [JoinStep::Asking, JoinStep::Installed].map(JoinStep::name).into()),
            "asking", "Kemajuan simpul baru."),
    ];

    MEMBER: [path("id", Values::Text, "4", "Nomor simpul.")];
    INVITATION: [path("id", Values::Text, "0197f0c1d2e37a4b8c5d6e7f80910a1b", "Id undangan.")];
    BACKUP: [path("id", Values::Text, "cadangan-1", "Nilai header Rakit-Backup.")];
    WITNESS: [path("name", Values::Text, "pemantau", "Nama saksi log.")];
    FORCE: [query("force", Values::Text, "rakit", "Nama klaster, untuk memaksa walau pemilik suara kurang.")];
    AT_INDEX: [query("index", Values::Number, "1", "Indeks log yang diingat. Bawaan: keadaan terbaru.")];
    STALE: [query("stale", Values::OneOf(|| vec!["allow"]), "allow", "Terima keadaan tanpa kepastian pemimpin.")];
    LOG_AFTER: [query("after", Values::Number, "0", "Indeks entri terakhir yang sudah dimiliki.").required()];
    LOG_STORED: [
        query("cluster", Values::Pattern("^[0-9a-f]{32}$"), "0197f0c1d2e37a4b8c5d6e7f80910a1b", "Id klaster.")
            .required(),
        query("epoch", Values::Number, "1", "Epoch log itu.").required(),
        query("time_ms", Values::Number, "0", "Waktu log entri terakhir yang disimpan.").required(),
    ];
    RANGE: [header("Range", Values::Text, "bytes=0-", "Satu rentang bita.").required()];
    SECONDS: [query("seconds", Values::Range(1, PROFILE_S_MAX), "10", "Lama pengukuran.")];
}
