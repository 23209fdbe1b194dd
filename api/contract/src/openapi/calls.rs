//! The table of calls.
//!
//! Invariant: every route of the three listeners is in it, and nothing else.

use utoipa::openapi::HttpMethod;

/// One call of the contract.
pub(super) struct Call {
    pub(super) method: HttpMethod,
    pub(super) path: &'static str,
    pub(super) listeners: &'static [&'static str],
    pub(super) summary: &'static str,
    /// Query parameters; required ones end in `!`.
    pub(super) query: &'static [&'static str],
    pub(super) headers: &'static [&'static str],
    pub(super) body: Option<&'static str>,
    pub(super) answers: &'static [(&'static str, Option<&'static str>)],
    /// Headers of a successful response, each with its meaning.
    pub(super) answer_headers: &'static [(&'static str, &'static str)],
    /// Media types of a non-JSON body.
    pub(super) bodies: &'static [&'static str],
}

pub(super) const EVERYBODY: &[&str] = &["public", "officer"];
pub(super) const OFFICER: &[&str] = &["officer"];
/// Summaries of the calls on `officer` that need no token.
pub(super) const OPEN: &[&str] = &["Masuk", COMPLAIN];
const COMPLAIN: &str = "Laporkan kesalahan formulir, tanpa akun";
const OFFICER_AND_OPS: &[&str] = &["officer", "ops"];
pub(super) const OPS: &[&str] = &["ops"];
const READ: &[&str] = &["consistency", "max_age_ms", "min_index"];
const KEY: &[&str] = &["Idempotency-Key"];
const KEY_AND_CONDITION: &[&str] = &["Idempotency-Key", "If-Match", "If-None-Match"];
const KEY_AND_REVISION: &[&str] = &["Idempotency-Key", "If-Match"];

pub(super) const fn read(
    path: &'static str,
    summary: &'static str,
    answer: &'static [(&'static str, Option<&'static str>)],
) -> Call {
    Call {
        method: HttpMethod::Get,
        path,
        listeners: EVERYBODY,
        summary,
        query: READ,
        headers: &[],
        body: None,
        answers: answer,
        answer_headers: &[],
        bodies: &[],
    }
}

pub(super) const fn write(
    path: &'static str,
    summary: &'static str,
    body: Option<&'static str>,
    answers: &'static [(&'static str, Option<&'static str>)],
) -> Call {
    Call {
        method: HttpMethod::Post,
        path,
        listeners: OFFICER,
        summary,
        query: &[],
        headers: &[],
        body,
        answers,
        answer_headers: &[],
        bodies: &[],
    }
}

pub(super) fn writes() -> Vec<Call> {
    const TALLY: &str = "/api/v1/tallies/{contest}/{station}";
    let moved: &'static [(&str, Option<&str>)] = &[("200", Some("Moved"))];
    vec![
        write("/api/v1/session", "Masuk", Some("SignInBody"), &[("201", Some("SignedIn"))]),
        Call {
            method: HttpMethod::Delete,
            headers: KEY,
            ..write("/api/v1/session", "Keluar", None, &[("204", None)])
        },
        write(
            "/api/v1/cluster/join",
            "Simpul baru meminta bergabung, dengan rahasia undangannya",
            Some("JoinBody"),
            &[("200", Some("JoinAnswer")), ("202", None)],
        ),
        Call {
            method: HttpMethod::Put,
            headers: KEY_AND_CONDITION,
            ..write(
                TALLY,
                "Laporkan atau koreksi formulir",
                Some("TallyBody"),
                &[("200", Some("Accepted")), ("201", Some("Accepted"))],
            )
        },
        Call {
            headers: KEY_AND_REVISION,
            ..write("/api/v1/tallies/{contest}/{station}/photos", "Susulkan foto", Some("PhotosBody"), moved)
        },
        Call {
            headers: KEY_AND_REVISION,
            ..write("/api/v1/tallies/{contest}/{station}/holds", "Tahan", Some("StepBody"), moved)
        },
        Call {
            headers: KEY_AND_REVISION,
            ..write("/api/v1/tallies/{contest}/{station}/releases", "Lepas", Some("StepBody"), moved)
        },
        Call {
            headers: KEY_AND_REVISION,
            ..write("/api/v1/tallies/{contest}/{station}/certifications", "Sahkan", Some("StepBody"), moved)
        },
        Call {
            headers: KEY_AND_REVISION,
            ..write(
                "/api/v1/tallies/{contest}/{station}/approvals",
                "Setujui koreksi",
                Some("StepBody"),
                moved,
            )
        },
        Call {
            headers: KEY_AND_REVISION,
            ..write(
                "/api/v1/tallies/{contest}/{station}/reviews",
                "Pembacaan kedua",
                Some("ReviewBody"),
                &[("200", Some("Reviewed"))],
            )
        },
        Call {
            headers: &["Rakit-Check-Replays"],
            ..write(
                "/api/v1/batches",
                "Banyak formulir sekaligus",
                Some("BatchBody"),
                &[("200", Some("BatchResults"))],
            )
        },
    ]
}

pub(super) fn complaints() -> Vec<Call> {
    const OF_STATION: &str = "/api/v1/stations/{station}/complaints";
    vec![
        read(OF_STATION, "Laporan kesalahan dan jawabannya", &[("200", Some("StationComplaints"))]),
        Call {
            headers: KEY,
            ..write(OF_STATION, COMPLAIN, Some("ComplaintBody"), &[("201", Some("ComplaintTaken"))])
        },
        Call {
            listeners: OFFICER,
            query: &["consistency", "max_age_ms", "min_index", "region", "limit", "next"],
            ..read(
                "/api/v1/complaints",
                "Laporan yang menunggu jawaban",
                &[("200", Some("WaitingComplaints"))],
            )
        },
        Call {
            headers: KEY,
            ..write(
                "/api/v1/stations/{station}/complaints/{contest}/{number}/answer",
                "Jawab laporan",
                Some("ComplaintAnswerBody"),
                &[("200", Some("ComplaintTaken"))],
            )
        },
    ]
}

pub(super) fn administration() -> Vec<Call> {
    let nothing: &'static [(&str, Option<&str>)] = &[("204", None)];
    let change = |method, path, summary, body, answers| Call {
        method,
        headers: KEY,
        ..write(path, summary, body, answers)
    };
    vec![
        change(HttpMethod::Post, "/api/v1/me/password", "Ganti kata sandi", Some("PasswordBody"), nothing),
        write("/api/v1/me/totp", "Minta rahasia faktor kedua", None, &[("200", Some("SecondFactorOffer"))]),
        change(HttpMethod::Put, "/api/v1/me/totp", "Pasang faktor kedua", Some("SecondFactorBody"), nothing),
        change(
            HttpMethod::Delete,
            "/api/v1/me/totp",
            "Cabut faktor kedua",
            Some("SecondFactorBody"),
            nothing,
        ),
        change(
            HttpMethod::Post,
            "/api/v1/accounts",
            "Buat akun dengan kode aktivasi",
            Some("NewAccountBody"),
            &[("201", Some("CodeIssued"))],
        ),
        change(
            HttpMethod::Patch,
            "/api/v1/accounts/{name}",
            "Ubah akun",
            Some("AccountPatch"),
            &[("200", Some("AccountEntry"))],
        ),
        change(
            HttpMethod::Post,
            "/api/v1/accounts/{name}/reset",
            "Atur ulang: kode aktivasi baru",
            None,
            &[("200", Some("CodeIssued"))],
        ),
        change(
            HttpMethod::Delete,
            "/api/v1/accounts/{name}/sessions",
            "Akhiri semua sesi akun",
            None,
            nothing,
        ),
    ]
}

pub(super) fn master_data() -> Vec<Call> {
    let defined: &'static [(&str, Option<&str>)] = &[("200", Some("Defined"))];
    vec![
        Call {
            listeners: OFFICER_AND_OPS,
            headers: KEY,
            ..write("/api/v1/master/regions", "Daftarkan wilayah dan TPS", Some("RegionsBody"), defined)
        },
        Call {
            listeners: OFFICER_AND_OPS,
            headers: KEY,
            ..write("/api/v1/master/contests", "Daftarkan pemilihan", Some("Contests"), defined)
        },
        Call {
            listeners: OFFICER,
            headers: KEY,
            ..write("/api/v1/master/seats", "Atur perkiraan kursi", Some("SeatsBody"), defined)
        },
        Call {
            listeners: OFFICER,
            headers: KEY,
            ..write("/api/v1/master/earlier-results", "Muat hasil terdahulu", Some("EarlierBody"), defined)
        },
        Call {
            headers: KEY,
            ..write(
                "/api/v1/master/amendments",
                "Ubah data induk, atau atur latihan",
                Some("AmendmentsBody"),
                defined,
            )
        },
        Call {
            listeners: OFFICER_AND_OPS,
            headers: KEY,
            ..write("/api/v1/master/accounts", "Daftarkan akun", Some("AccountsBody"), defined)
        },
    ]
}

pub(super) fn photos() -> Vec<Call> {
    const RESCAN: &str = "/api/v1/attachments/rescan";
    const STORAGE: &str = "/api/v1/attachments/storage";
    let answers: &'static [(&str, Option<&str>)] =
        &[("200", None), ("302", None), ("404", None), ("410", None)];
    let storage: &'static [(&str, Option<&str>)] = &[("200", Some("StorageStatus"))];
    vec![
        read("/api/v1/attachments/{sha256}", "Foto atau pindaian formulir", answers),
        Call {
            bodies: &["image/jpeg", "image/png", "image/webp", "application/pdf"],
            ..write("/api/v1/attachments", "Unggah foto atau pindaian", None, &[("201", Some("Uploaded"))])
        },
        Call {
            listeners: OFFICER_AND_OPS,
            query: &[],
            ..read(RESCAN, "Kemajuan pemeriksaan ulang lampiran", &[("200", Some("Rescanned"))])
        },
        Call {
            listeners: OPS,
            query: &["next"],
            ..read("/api/v1/attachments/lost", "Lampiran yang hilang", &[("200", Some("LostAttachments"))])
        },
        Call {
            listeners: OFFICER_AND_OPS,
            ..write(RESCAN, "Periksa ulang semua lampiran simpul ini", None, &[("202", Some("Rescanned"))])
        },
        Call { listeners: OPS, query: &[], ..read(STORAGE, "Tempat penyimpanan lampiran", storage) },
        Call {
            method: HttpMethod::Put,
            listeners: OPS,
            ..write(STORAGE, "Mulai atau akhiri pemindahan lampiran", Some("StorageBody"), storage)
        },
        Call {
            listeners: OPS,
            ..write(
                "/api/v1/attachments/storage/check",
                "Coba bucket dari simpul ini",
                None,
                &[("204", None)],
            )
        },
        write(
            "/api/v1/pages/reload",
            "Bangun ulang halaman simpul ini",
            None,
            &[("202", Some("PagesReloaded"))],
        ),
    ]
}
