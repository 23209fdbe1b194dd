//! The routes that only the `ops` listener has.

use serde::Serialize;
use utoipa::ToSchema;

use super::examples;
use super::route::{
    Access, Listener, Listeners, OCTETS, Reply, body, json, page, reply, routes, status, text,
};
use crate::credentials::operator::OperatorRole;
use crate::dto::attachments::LostAttachments;
use crate::dto::cluster::{
    Cluster, HashPoints, Leader, Level, MemberBody, NodeNumber, ReplacementBody, Snapshot, StateHash,
};
use crate::dto::epochs::Epochs;
use crate::dto::joining::{Invitation, InvitationBody, JoinAnswer};
use crate::dto::log::LogSettings;
use crate::dto::rollout::Rollout;
use crate::dto::sites::{PreferredSitesBody, SiteBody};
use crate::dto::storage::{StorageBody, StorageStatus};
use crate::dto::witnesses::WitnessBody;

/// Body of `POST /cluster/transfer`.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub struct TransferBody {
    /// The voter that should become leader; null lets the leader choose the best one.
    pub to: Option<u64>,
}

const VIEWER: Listeners = &[(Listener::Ops, Access::Operator(OperatorRole::Viewer))];
const BACKUP_ROLE: Listeners = &[(Listener::Ops, Access::Operator(OperatorRole::Backup))];
const ADMIN: Listeners = &[(Listener::Ops, Access::Operator(OperatorRole::Admin))];

const MANIFEST: Reply = Reply {
    headers: &[
        ("Rakit-Backup", "Id cadangan"),
        ("Rakit-Confirmed", "true jika pemimpin memastikan bahwa keadaannya mutakhir"),
        ("Rakit-Confirmed-Age-Ms", "Milidetik sejak kepastian itu diminta"),
    ],
    ..reply(200, OCTETS)
};

routes! {
    /// The operations that only the `ops` listener serves.
    pub enum OpsCall {
        GetLiveness: Get "/livez", VIEWER, [] => [text(200), text(503)],
            "Hidup", "503 jika Raft tidak menjawab.";
        GetPublicReadiness: Get "/readyz/public", VIEWER, [] => [text(200), text(503)],
            "Siap bagi publik", "Satu baris untuk tiap pemeriksaan.";
        GetOfficerReadiness: Get "/readyz/officer", VIEWER, [] => [text(200), text(503)],
            "Siap bagi petugas", "Satu baris untuk tiap pemeriksaan.";
        GetMetrics: Get "/metrics", VIEWER, [] => [text(200)],
            "Metrik", "Dalam format teks Prometheus.";
        GetLogSettings: Get "/api/v1/log", VIEWER, [] => [json::<LogSettings>(200)],
            "Pengaturan log simpul ini", "Saringan dan format yang sedang berlaku.";
        SetLogSettings: Put "/api/v1/log", ADMIN, [], body::<LogSettings>(r#"{"filter": "debug"}"#)
            => [json::<LogSettings>(200)],
            "Ubah log sampai simpul dinyalakan ulang", "Kolom yang tidak dikirim tidak berubah.";
        GetProfile: Get "/api/v1/profile", ADMIN, [SECONDS] => [text(200)],
            "Profil prosesor sebagai tumpukan terlipat", "Jawaban datang setelah pengukuran selesai.";
        GetStateHash: Get "/api/v1/state-hash", VIEWER, [AT_INDEX] => [page::<StateHash>()],
            "Sidik keadaan", "Pada indeks yang sama, semua simpul harus punya sidik yang sama.";
        ListStateHashes: Get "/api/v1/state-hash/points", VIEWER, [] => [page::<HashPoints>()],
            "Sidik keadaan yang diingat", "Untuk membandingkan simpul yang indeksnya berbeda.";

        GetCluster: Get "/api/v1/cluster", VIEWER, [] => [page::<Cluster>()],
            "Klaster bagi operator", "Anggota, alamat, pemimpin, dan kemajuan log menurut simpul ini.";
        ListEpochs: Get "/api/v1/cluster/epochs", VIEWER, [] => [json::<Epochs>(200)],
            "Asal setiap epoch", "Tiap pemulihan memulai epoch baru.";
        InitializeCluster: Post "/api/v1/cluster/initialize", ADMIN, [] => [],
            "Selalu 409 di simpul yang berjalan", "Klaster didirikan dengan rakit init.";
        AllocateNode: Post "/api/v1/cluster/node-numbers", ADMIN, [] => [json::<NodeNumber>(201)],
            "Ambil nomor simpul", "Nomor tidak pernah dipakai ulang. Pengulangan bisa melewatkan satu nomor.";
        Invite: Post "/api/v1/cluster/invitations", ADMIN, [], body::<InvitationBody>(examples::INVITATION)
            => [json::<Invitation>(201)],
            "Undang satu simpul baru", "Undangan berlaku sekali, dan hanya ada di memori simpul ini.";
        GetInvitation: Get "/api/v1/cluster/invitations/{id}", ADMIN, [INVITATION] => [json::<Invitation>(200)],
            "Lihat undangan", "Memuat permintaan simpul baru, jika sudah dikirim.";
        WithdrawInvitation: Delete "/api/v1/cluster/invitations/{id}", ADMIN, [INVITATION] => [status(204)],
            "Tarik undangan", "Rahasianya tidak berlaku lagi.";
        AnswerInvitation: Post "/api/v1/cluster/invitations/{id}/answer", ADMIN, [INVITATION],
            body::<JoinAnswer>(examples::JOIN_ANSWER) => [json::<Invitation>(200)],
            "Jawab permintaan simpul yang diundang", "Memberi simpul baru nomor dan sertifikatnya.";
        AddMember: Post "/api/v1/cluster/members", ADMIN, [], body::<MemberBody>(examples::MEMBER) => [status(204)],
            "Tambah atau naikkan anggota", "Menambah simpul belajar, atau menaikkannya jika role berisi voter.";
        RemoveMember: Delete "/api/v1/cluster/members/{id}", ADMIN, [MEMBER, FORCE] => [status(204)],
            "Keluarkan anggota", "Ditolak jika pemilik suara yang tersisa terlalu sedikit.";
        MoveMember: Put "/api/v1/cluster/members/{id}", ADMIN, [MEMBER], body::<MemberBody>(examples::MEMBER)
            => [status(204)],
            "Ganti alamat anggota", "Nomor di jalur dan di isi harus sama.";
        ReplaceMember: Post "/api/v1/cluster/members/{id}/replace", ADMIN, [MEMBER],
            body::<ReplacementBody>(r#"{"by": 5}"#) => [status(204)],
            "Gantikan pemilik suara dengan simpul belajar", "Jumlah pemilik suara tidak berubah.";
        SetSite: Put "/api/v1/cluster/members/{id}/site", ADMIN, [MEMBER], body::<SiteBody>(r#"{"site": "batam"}"#)
            => [status(204)],
            "Tetapkan lokasi anggota", "Lokasi adalah pusat data. Perlu tingkat fitur 10.";
        PreferSites: Put "/api/v1/cluster/preferred-sites", ADMIN, [],
            body::<PreferredSitesBody>(r#"{"sites": ["jakarta"]}"#) => [status(204)],
            "Pilih lokasi pemimpin", "Kepemimpinan kembali ke lokasi terbaik yang sehat. Daftar kosong membatalkannya.";

        Drain: Post "/api/v1/cluster/drain", ADMIN, [] => [json::<Leader>(200)],
            "Kosongkan simpul ini", "Simpul melepas kepemimpinan dan melaporkan dirinya tidak siap.";
        Resume: Post "/api/v1/cluster/resume", ADMIN, [] => [status(204)],
            "Pakai lagi simpul ini", "Membatalkan pengosongan.";
        ReportRollout: Put "/api/v1/cluster/rollout", ADMIN, [], body::<Rollout>(examples::ROLLOUT) => [status(204)],
            "Kabarkan kemajuan pergantian", "Tampil di status dan konsol simpul ini. Isi null berarti selesai.";
        TransferLeadership: Post "/api/v1/cluster/transfer", ADMIN, [], body::<TransferBody>(r#"{"to": 2}"#)
            => [json::<Leader>(200)],
            "Serahkan kepemimpinan", "Jawabannya menyebut pemimpin baru.";
        TakeSnapshot: Post "/api/v1/cluster/snapshot", ADMIN, [] => [json::<Snapshot>(200)],
            "Buat potret data", "Jawabannya menyebut indeks log potret itu.";
        RaiseLevel: Post "/api/v1/cluster/level", ADMIN, [], body::<Level>(r#"{"level": 2}"#) => [json::<Level>(200)],
            "Naikkan tingkat fitur", "Semua simpul harus mendukung tingkat itu. Tingkat tidak bisa diturunkan.";

        OfferBackup: Get "/api/v1/backup", BACKUP_ROLE, [STALE] => [MANIFEST, status(202)],
            "Tawarkan cadangan: daftar isinya, atau 202 selama disiapkan", "Cadangan memuat hash kata sandi.";
        GetBackup: Get "/api/v1/backup/{id}", BACKUP_ROLE, [BACKUP] => [MANIFEST],
            "Daftar isi cadangan yang masih ditawarkan", "404 jika tawarannya sudah berakhir.";
        GetBackupObject: Get "/api/v1/backup/{id}/objects/{sha256}", BACKUP_ROLE, [BACKUP, RANGE]
            => [reply(206, OCTETS)],
            "Sebagian isi cadangan", "Jawaban bisa lebih pendek dari yang diminta. Lanjutkan menurut Content-Range.";
        ConfirmBackup: Put "/api/v1/backup/{id}/stored", BACKUP_ROLE, [BACKUP] => [status(204)],
            "Cadangan sudah disimpan", "Kirim setelah seluruh isinya tersimpan.";
        GetBackupLog: Get "/api/v1/backup/log", BACKUP_ROLE, [LOG_AFTER] => [reply(200, OCTETS)],
            "Entri log untuk cadangan berkelanjutan", "Hanya entri yang sudah diterapkan, sampai sekitar 1 MiB.";
        ConfirmBackupLog: Put "/api/v1/backup/log", BACKUP_ROLE, [LOG_STORED] => [status(204)],
            "Log sudah disimpan", "Sejak ini simpul melaporkan cadangan yang tertinggal.";
        EndBackupLog: Delete "/api/v1/backup/log", ADMIN, [] => [status(204)],
            "Akhiri cadangan berkelanjutan", "Simpul ini tidak lagi melaporkan cadangan yang tertinggal.";
        ListBackupFiles: Get "/api/v1/backup/attachments", BACKUP_ROLE, [CURSOR] => [reply(200, OCTETS)],
            "Lampiran di diska simpul ini", "32 bita untuk tiap SHA-256. Yang terakhir, dalam heksadesimal, menjadi next.";
        GetBackupFile: Get "/api/v1/backup/attachments/{sha256}", BACKUP_ROLE, [] => [reply(200, OCTETS)],
            "Berkas lampiran untuk cadangan", "Isinya diikuti 512 bita metadata.";

        ListLostAttachments: Get "/api/v1/attachments/lost", ADMIN, [CURSOR] => [json::<LostAttachments>(200)],
            "Lampiran yang hilang", "Lampiran yang disebut formulir tetapi tidak ditemukan.";
        GetStorage: Get "/api/v1/attachments/storage", VIEWER, [] => [json::<StorageStatus>(200)],
            "Tempat penyimpanan lampiran", "Di simpul atau di bucket, dengan kemajuan pemindahan di simpul ini.";
        SetStorage: Put "/api/v1/attachments/storage", ADMIN, [],
            body::<StorageBody>(r#"{"storage": "moving-to-bucket"}"#) => [json::<StorageStatus>(200)],
            "Mulai atau akhiri pemindahan lampiran", "Berlaku untuk seluruh klaster.";
        CheckBucket: Post "/api/v1/attachments/storage/check", ADMIN, [] => [status(204)],
            "Coba bucket dari simpul ini", "204 jika simpul ini bisa memakai bucket dalam pengaturannya.";

        ReplaceLogKey: Post "/api/v1/log-key", ADMIN, [] => [status(204)],
            "Ganti kunci log transparansi simpul ini", "Hanya untuk pemilik suara.";
        SetWitness: Put "/api/v1/witnesses/{name}", ADMIN, [WITNESS], body::<WitnessBody>(examples::WITNESS)
            => [status(204)],
            "Daftarkan saksi log", "Jika nama itu sudah ada, kuncinya diganti.";
        RemoveWitness: Delete "/api/v1/witnesses/{name}", ADMIN, [WITNESS] => [status(204)],
            "Hapus saksi log", "Tanda tangannya tidak diterima lagi.";
    }
}
