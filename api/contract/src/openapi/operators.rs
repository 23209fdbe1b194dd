//! The calls of the `ops` listener.

use utoipa::openapi::HttpMethod;

use super::calls::{Call, OPS, read, write};

const CONFIRMED: &[(&str, &str)] = &[
    ("Rakit-Confirmed", "true jika pemimpin memastikan bahwa keadaannya mutakhir"),
    ("Rakit-Confirmed-Age-Ms", "Milidetik sejak kepastian itu diminta"),
];

pub(super) fn operations() -> Vec<Call> {
    let get = |path, summary, answers| Call { listeners: OPS, query: &[], ..read(path, summary, answers) };
    let post = |path, summary, body, answers| Call { listeners: OPS, ..write(path, summary, body, answers) };
    let nothing: &'static [(&str, Option<&str>)] = &[("204", None)];
    vec![
        get("/livez", "Hidup", &[("200", None), ("503", None)]),
        get("/readyz", "Siap", &[("200", None), ("503", None)]),
        get("/readyz/public", "Siap bagi publik", &[("200", None), ("503", None)]),
        get("/readyz/officer", "Siap bagi petugas", &[("200", None), ("503", None)]),
        get("/metrics", "Metrik", &[("200", None)]),
        get("/api/v1/cluster", "Klaster bagi operator", &[("200", Some("Cluster"))]),
        Call {
            query: &["index"],
            ..get("/api/v1/state-hash", "Sidik keadaan", &[("200", Some("StateHash"))])
        },
        get("/api/v1/state-hash/points", "Sidik keadaan yang diingat", &[("200", Some("HashPoints"))]),
        get("/api/v1/cluster/epochs", "Asal setiap epoch", &[("200", Some("Epochs"))]),
        Call {
            query: &["stale"],
            answer_headers: CONFIRMED,
            ..get(
                "/api/v1/backup",
                "Tawarkan cadangan: daftar isinya, atau 202 selama disiapkan",
                &[("200", None), ("202", None)],
            )
        },
        Call {
            method: HttpMethod::Put,
            ..post("/api/v1/backup/{id}/stored", "Cadangan sudah disimpan", None, nothing)
        },
        get("/api/v1/backup/{id}", "Daftar isi cadangan yang masih ditawarkan", &[("200", None)]),
        Call {
            headers: &["Range"],
            ..get("/api/v1/backup/{id}/objects/{sha256}", "Sebagian isi cadangan", &[("206", None)])
        },
        post("/api/v1/cluster/initialize", "Selalu 409 di simpul yang berjalan", None, &[]),
        post("/api/v1/cluster/node-numbers", "Ambil nomor simpul", None, &[("201", Some("NodeNumber"))]),
        post(
            "/api/v1/cluster/invitations",
            "Undang satu simpul baru",
            Some("InvitationBody"),
            &[("201", Some("Invitation"))],
        ),
        get("/api/v1/cluster/invitations/{id}", "Lihat undangan", &[("200", Some("Invitation"))]),
        Call {
            method: HttpMethod::Delete,
            ..post("/api/v1/cluster/invitations/{id}", "Tarik undangan", None, nothing)
        },
        post(
            "/api/v1/cluster/invitations/{id}/answer",
            "Jawab permintaan simpul yang diundang",
            Some("JoinAnswer"),
            &[("200", Some("Invitation"))],
        ),
        post("/api/v1/cluster/members", "Tambah atau naikkan anggota", Some("MemberBody"), nothing),
        Call {
            method: HttpMethod::Delete,
            query: &["force"],
            ..post("/api/v1/cluster/members/{id}", "Keluarkan anggota", None, nothing)
        },
        Call {
            method: HttpMethod::Put,
            ..post("/api/v1/cluster/members/{id}", "Ganti alamat anggota", Some("MemberBody"), nothing)
        },
        post(
            "/api/v1/cluster/members/{id}/replace",
            "Gantikan pemilik suara dengan simpul belajar",
            Some("ReplacementBody"),
            nothing,
        ),
    ]
}

/// Cluster maintenance calls.
pub(super) fn maintenance() -> Vec<Call> {
    let post = |path, summary, body, answers| Call { listeners: OPS, ..write(path, summary, body, answers) };
    let nothing: &'static [(&str, Option<&str>)] = &[("204", None)];
    let log: &'static [(&str, Option<&str>)] = &[("200", Some("LogSettings"))];
    vec![
        post("/api/v1/cluster/drain", "Kosongkan simpul ini", None, &[("200", Some("Leader"))]),
        post("/api/v1/cluster/resume", "Pakai lagi simpul ini", None, nothing),
        Call {
            method: HttpMethod::Put,
            ..post("/api/v1/cluster/rollout", "Kabarkan kemajuan pergantian", Some("Rollout"), nothing)
        },
        post("/api/v1/cluster/transfer", "Serahkan kepemimpinan", None, &[("200", Some("Leader"))]),
        post("/api/v1/cluster/snapshot", "Buat potret data", None, &[("200", Some("Snapshot"))]),
        post("/api/v1/cluster/level", "Naikkan tingkat fitur", Some("Level"), &[("200", Some("Level"))]),
        post("/api/v1/log-key", "Ganti kunci log transparansi simpul ini", None, nothing),
        Call {
            method: HttpMethod::Put,
            ..post("/api/v1/witnesses/{name}", "Daftarkan saksi log", Some("WitnessBody"), nothing)
        },
        Call {
            method: HttpMethod::Delete,
            ..post("/api/v1/witnesses/{name}", "Hapus saksi log", None, nothing)
        },
        Call { listeners: OPS, query: &[], ..read("/api/v1/log", "Pengaturan log simpul ini", log) },
        Call {
            method: HttpMethod::Put,
            ..post("/api/v1/log", "Ubah log sampai simpul dinyalakan ulang", Some("LogSettings"), log)
        },
        Call {
            listeners: OPS,
            query: &["seconds"],
            ..read("/api/v1/profile", "Profil prosesor sebagai tumpukan terlipat", &[("200", None)])
        },
    ]
}
