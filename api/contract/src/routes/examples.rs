//! Example request bodies that are too long for the table of routes. The contract tests send each of them.

/// Concatenates `$before`, the JSON of a form that breaks no rule, and `$after`.
macro_rules! with_form {
    ($before:literal, $after:literal) => {
        concat!(
            $before,
            r#"{"registered": {"male": 125, "female": 125, "total": 250},
            "turnout": {
                "dpt": {"male": 100, "female": 105, "total": 205}, "dptb": {"male": 0, "female": 0, "total": 0},
                "dpk": {"male": 0, "female": 0, "total": 0}, "total": {"male": 100, "female": 105, "total": 205}},
            "ballots": {"received": 255, "used": 205, "returned": 0, "unused": 50},
            "disabled": {"male": 0, "female": 0, "total": 0},
            "votes": {"100025": 100, "100026": 60, "100027": 40}, "valid": 200, "invalid": 5, "total": 205}"#,
            $after
        )
    };
}

pub(super) const FORM: &str = with_form!(r#"{"form": "#, "}");
pub(super) const BATCH: &str = with_form!(
    r#"{"items": [{"key": "0b0e8d52-6f0c-4f0b-9d55-3c1a7e4b0001", "contest": "ppwp", "station": "3171011001002",
    "if_revision": 0, "form": "#,
    "}]}"
);
pub(super) const ATTACHMENTS: &str =
    r#"{"attachments": ["9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"]}"#;
pub(super) const COMPLAINT: &str = r#"{"contest": "ppwp", "revision": 1, "kind": "wrong_number",
    "field": "/votes/100025", "read": 10, "text": "Di foto tertulis 10."}"#;
pub(super) const WITHDRAWAL: &str = r#"{"reason": "Memuat NIK"}"#;
pub(super) const SMS: &str = r#"{"parts": ["0000 0425 2729 4880 202 38 7 6 253"]}"#;
pub(super) const GATEWAY_REPORT: &str = r#"{"received": 12, "accepted": 11, "rejected": 0, "unknown": 1, "dropped": 0,
    "answered": 11, "waiting": 0, "waiting_s": 0, "incomplete": 0, "answers_waiting": 0, "answers_waiting_s": 0,
    "rejections": []}"#;
/// A placeholder that only shows the format of a cosigned note. A real note would need the signing keys of a cluster
/// and a witness.
pub(super) const COSIGNED_NOTE: &str =
    "rakit/ID\nSIZE\nROOT\nindex N\ntime N\nkeys HASH\ntotals HASH\n\n\u{2014} WITNESS SIGNATURE\n";

pub(super) const REGIONS: &str = r#"{"regions": [
    {"code": "31", "name": "DKI JAKARTA"}, {"code": "3171", "name": "JAKARTA PUSAT"},
    {"code": "317101", "name": "GAMBIR"}, {"code": "3171011001", "name": "GAMBIR"}],
    "stations": [{"code": "3171011001001", "kind": "home"}, {"code": "3171011001002", "kind": "home"}]}"#;
pub(super) const CONTESTS: &str = r#"{"contests": [{"id": "ppwp", "name": "Presiden dan Wakil Presiden", "kind": "ppwp",
    "region": "0", "regions": ["0"], "partial_forms": true, "photo_required": false, "options": [
    {"id": "100025", "name": "Paslon 1", "order": 1, "color": null, "party": null},
    {"id": "100026", "name": "Paslon 2", "order": 2, "color": null, "party": null},
    {"id": "100027", "name": "Paslon 3", "order": 3, "color": null, "party": null}]}]}"#;
pub(super) const ACCOUNTS: &str = r#"{"accounts": [
    {"username": "petugas-gambir", "password": "ganti kata sandi ini", "role": "officer", "scope": "3171011001"}]}"#;
pub(super) const SEATS: &str =
    r#"{"election": "pdpr", "threshold_basis_points": 400, "seats": {"pdpr-3101": 6}}"#;
pub(super) const EARLIER_RESULTS: &str = r#"{"contest": "ppwp", "name": "Pemilu terdahulu", "regions": [
    {"code": "31", "contestants": [{"name": "Paslon A", "votes": 1200}, {"name": "Paslon B", "votes": 1100}]}]}"#;
pub(super) const ORGANISER: &str = r#"{"name": "KPU Kota Padang Panjang", "contact": "0752 123456"}"#;
pub(super) const PROFILES: &str =
    r#"{"contest": "ppwp", "profiles": [{"option": "100025", "short_name": "AMIN"}]}"#;
pub(super) const AMENDMENTS: &str = r#"{"reason": "TPS ditutup karena banjir",
    "amendments": [{"action": "withdraw_station", "station": "3171011001002"}]}"#;

pub(super) const DRY_RUN: &str = r#"{"requests": [{"path": "/api/v1/master/regions",
    "body": {"regions": [{"code": "33", "name": "JAWA TENGAH"}]}}]}"#;

pub(super) const INVITATION: &str = r#"{"secret_sha256": "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
    "valid_s": 3600}"#;
pub(super) const JOIN: &str = r#"{"peer_request": "PEM", "server_request": "PEM", "hosts": ["simpul4.example"],
    "incarnation": "0197f0c1d2e37a4b8c5d6e7f80910a1b", "peer_address": "simpul4.example:8082",
    "officer_url": "https://simpul4.example:8081", "public_url": "http://simpul4.example:8080"}"#;
pub(super) const JOIN_ANSWER: &str = r#"{"id": 4, "edge": false, "epoch": 1,
    "peer_certificate": "PEM", "server_certificate": "PEM", "authority": "PEM"}"#;
pub(super) const MEMBER: &str = r#"{"id": 4, "role": "voter",
    "incarnation": "0197f0c1d2e37a4b8c5d6e7f80910a1b", "peer_address": "simpul4.example:8082",
    "officer_url": "https://simpul4.example:8081", "public_url": "http://simpul4.example:8080"}"#;
pub(super) const ROLLOUT: &str =
    r#"{"goal": "settings", "done": [1], "current": 2, "step": "drain", "waiting": [3], "halted": null}"#;
pub(super) const WITNESS: &str =
    r#"{"key": "saksi.example+5000a023+BNdamAGCsQq31Uv+08lkBzoO4XLz2qYjJa8CGmj3B1Ea"}"#;

pub(super) const DIGESTS: &str = r#"{"contest": "ppwp", "digests":
    {"3175091001087": "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"}}"#;
