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

const LOG_BATCH: Reply = Reply {
    headers: &[("Rakit-Chain", "The hash of the log up to `after`, if the node knows it")],
    ..reply(200, OCTETS)
};

const MANIFEST: Reply = Reply {
    headers: &[
        ("Rakit-Backup", "The backup's id"),
        ("Rakit-Confirmed", "true if the leader confirmed that the state is current"),
        ("Rakit-Confirmed-Age-Ms", "Milliseconds since that confirmation was requested"),
    ],
    ..reply(200, OCTETS)
};

routes! {
    /// The operations that only the `ops` listener serves.
    pub enum OpsCall {
        GetLiveness: Get "/livez", VIEWER, [] => [text(200), text(503)],
            "Liveness | Hidup", "503 if Raft does not respond.";
        GetPublicReadiness: Get "/readyz/public", VIEWER, [] => [text(200), text(503)],
            "Readiness for readers | Siap bagi publik", "One line for each check.";
        GetOfficerReadiness: Get "/readyz/officer", VIEWER, [] => [text(200), text(503)],
            "Readiness for officers | Siap bagi petugas", "One line for each check.";
        GetMetrics: Get "/metrics", VIEWER, [] => [text(200)],
            "Metrics | Metrik", "In the text format of Prometheus.";
        GetLogSettings: Get "/api/v1/log", VIEWER, [] => [json::<LogSettings>(200)],
            "This node's log settings | Pengaturan log simpul ini", "The filter and format in effect.";
        SetLogSettings: Put "/api/v1/log", ADMIN, [], body::<LogSettings>(r#"{"filter": "debug"}"#)
            => [json::<LogSettings>(200)],
            "Change log settings until a restart | Ubah log sampai simpul dinyalakan ulang", "Omitted fields stay.";
        GetProfile: Get "/api/v1/profile", ADMIN, [SECONDS] => [text(200)],
            "CPU profile as folded stacks | Profil prosesor sebagai tumpukan terlipat",
            "The response comes after the measurement.";
        GetStateHash: Get "/api/v1/state-hash", VIEWER, [AT_INDEX] => [page::<StateHash>()],
            "State hash | Sidik keadaan", "All nodes must have the same hash at the same index.";
        ListStateHashes: Get "/api/v1/state-hash/points", VIEWER, [] => [page::<HashPoints>()],
            "Remembered state hashes | Sidik keadaan yang diingat", "For comparing nodes at different indexes.";

        GetCluster: Get "/api/v1/cluster", VIEWER, [] => [page::<Cluster>()],
            "The cluster, for operators | Klaster bagi operator",
            "Members, addresses, leader and log progress, as this node sees them.";
        ListEpochs: Get "/api/v1/cluster/epochs", VIEWER, [] => [json::<Epochs>(200)],
            "Origin of each epoch | Asal setiap epoch", "Each recovery begins an epoch.";
        InitializeCluster: Post "/api/v1/cluster/initialize", ADMIN, [] => [],
            "Always 409 on a running node | Selalu 409 di simpul yang berjalan", "rakit init founds a cluster.";
        AllocateNode: Post "/api/v1/cluster/node-numbers", ADMIN, [] => [json::<NodeNumber>(201)],
            "Allocate a node number | Ambil nomor simpul", "Numbers are never reused. A retry may skip one.";
        Invite: Post "/api/v1/cluster/invitations", ADMIN, [], body::<InvitationBody>(examples::INVITATION)
            => [json::<Invitation>(201)],
            "Invite a node | Undang satu simpul baru",
            "An invitation works once, and exists only in this node's memory.";
        GetInvitation: Get "/api/v1/cluster/invitations/{id}", ADMIN, [INVITATION] => [json::<Invitation>(200)],
            "An invitation | Lihat undangan", "Includes the new node's request, once sent.";
        WithdrawInvitation: Delete "/api/v1/cluster/invitations/{id}", ADMIN, [INVITATION] => [status(204)],
            "Withdraw an invitation | Tarik undangan", "Its secret stops working.";
        AnswerInvitation: Post "/api/v1/cluster/invitations/{id}/answer", ADMIN, [INVITATION],
            body::<JoinAnswer>(examples::JOIN_ANSWER) => [json::<Invitation>(200)],
            "Answer an invited node | Jawab permintaan simpul yang diundang",
            "Gives the new node its number and certificates.";
        AddMember: Post "/api/v1/cluster/members", ADMIN, [SITE_RISK], body::<MemberBody>(examples::MEMBER)
            => [status(204)],
            "Add or promote a member | Tambah atau naikkan anggota", "Adds a learner, or promotes it if role is voter.";
        RemoveMember: Delete "/api/v1/cluster/members/{id}", ADMIN, [MEMBER, FORCE, SITE_RISK] => [status(204)],
            "Remove a member | Keluarkan anggota", "Refused if too few voters would remain.";
        MoveMember: Put "/api/v1/cluster/members/{id}", ADMIN, [MEMBER], body::<MemberBody>(examples::MEMBER)
            => [status(204)],
            "Change a member's addresses | Ganti alamat anggota", "The ids in the path and the body must match.";
        ReplaceMember: Post "/api/v1/cluster/members/{id}/replace", ADMIN, [MEMBER, SITE_RISK],
            body::<ReplacementBody>(r#"{"by": 5}"#) => [status(204)],
            "Replace a voter with a learner | Gantikan anggota penuh dengan calon anggota",
            "The number of voters stays.";
        SetSite: Put "/api/v1/cluster/members/{id}/site", ADMIN, [MEMBER, SITE_RISK],
            body::<SiteBody>(r#"{"site": "batam"}"#) => [status(204)],
            "Set a member's site | Tetapkan lokasi anggota", "A site is a data centre.";
        PreferSites: Put "/api/v1/cluster/preferred-sites", ADMIN, [],
            body::<PreferredSitesBody>(r#"{"sites": ["jakarta"]}"#) => [status(204)],
            "Choose the leader's sites | Pilih lokasi pemimpin",
            "Leadership returns to the best healthy site. An empty list ends this.";

        Drain: Post "/api/v1/cluster/drain", ADMIN, [] => [json::<Leader>(200)],
            "Drain this node | Kosongkan simpul ini", "The node gives up leadership and reports that it is not ready.";
        Resume: Post "/api/v1/cluster/resume", ADMIN, [] => [status(204)],
            "Resume this node | Pakai lagi simpul ini", "Ends a drain.";
        ReportRollout: Put "/api/v1/cluster/rollout", ADMIN, [], body::<Rollout>(examples::ROLLOUT) => [status(204)],
            "Report a rollout's progress | Kabarkan kemajuan pergantian",
            "Shown in this node's status and console. A body of null ends it.";
        TransferLeadership: Post "/api/v1/cluster/transfer", ADMIN, [], body::<TransferBody>(r#"{"to": 2}"#)
            => [json::<Leader>(200)],
            "Transfer leadership | Serahkan kepemimpinan", "The response names the new leader.";
        TakeSnapshot: Post "/api/v1/cluster/snapshot", ADMIN, [] => [json::<Snapshot>(200)],
            "Take a snapshot | Buat potret data", "The response names its log index.";
        RaiseLevel: Post "/api/v1/cluster/level", ADMIN, [], body::<Level>(r#"{"level": 11}"#) => [json::<Level>(200)],
            "Raise the feature level | Naikkan tingkat fitur",
            "All nodes must support the level. It cannot be lowered.";

        OfferBackup: Get "/api/v1/backup", BACKUP_ROLE, [STALE] => [MANIFEST, status(202)],
            "Offer a backup | Tawarkan cadangan: daftar isinya, atau 202 selama disiapkan",
            "Returns its manifest, or 202 while it is prepared. A backup holds password hashes.";
        GetBackup: Get "/api/v1/backup/{id}", BACKUP_ROLE, [BACKUP] => [MANIFEST],
            "Manifest of an offered backup | Daftar isi cadangan yang masih ditawarkan",
            "404 after the offer has ended.";
        GetBackupObject: Get "/api/v1/backup/{id}/objects/{sha256}", BACKUP_ROLE, [BACKUP, RANGE]
            => [reply(206, OCTETS)],
            "Part of a backup | Sebagian isi cadangan",
            "The response may be shorter than requested. Continue by Content-Range.";
        ConfirmBackup: Put "/api/v1/backup/{id}/stored", BACKUP_ROLE, [BACKUP, DEVICE] => [status(204)],
            "Confirm a stored backup | Cadangan sudah disimpan", "Send it after the whole backup is stored.";
        GetBackupLog: Get "/api/v1/backup/log", BACKUP_ROLE, [LOG_AFTER] => [LOG_BATCH],
            "Log entries for a continuous backup | Entri log untuk cadangan berkelanjutan",
            "Only applied entries, up to about 1 MiB.";
        ConfirmBackupLog: Put "/api/v1/backup/log", BACKUP_ROLE, [LOG_STORED, DEVICE] => [status(204)],
            "Confirm stored log entries | Log sudah disimpan", "From then on the node reports a backup that lags.";
        EndBackupLog: Delete "/api/v1/backup/log", ADMIN, [FOLLOWER] => [status(204)],
            "End the continuous backup | Akhiri cadangan berkelanjutan",
            "The cluster stops reporting a backup that lags.";
        GetBackupSettings: Get "/api/v1/backup/settings", BACKUP_ROLE, [] => [reply(200, OCTETS)],
            "Settings for a backup | Pengaturan untuk cadangan",
            "With the certificate and the key of the public name.";
        ListBackupFiles: Get "/api/v1/backup/attachments", BACKUP_ROLE, [CURSOR] => [reply(200, OCTETS)],
            "Attachments that forms name | Lampiran yang disebut formulir",
            "32 bytes for each SHA-256. The last one, in hexadecimal, is next.";
        GetBackupFile: Get "/api/v1/backup/attachments/{sha256}", BACKUP_ROLE, [] => [reply(200, OCTETS)],
            "An attachment for a backup | Berkas lampiran untuk cadangan", "Its content, then 512 bytes of metadata.";

        ListLostAttachments: Get "/api/v1/attachments/lost", ADMIN, [CURSOR] => [json::<LostAttachments>(200)],
            "Lost attachments | Lampiran yang hilang", "Attachments that a form names but that cannot be found.";
        GetStorage: Get "/api/v1/attachments/storage", VIEWER, [] => [json::<StorageStatus>(200)],
            "Storage of attachments | Tempat penyimpanan lampiran",
            "On nodes or in a bucket, with this node's progress of a move.";
        SetStorage: Put "/api/v1/attachments/storage", ADMIN, [],
            body::<StorageBody>(r#"{"storage": "moving-to-bucket"}"#) => [json::<StorageStatus>(200)],
            "Begin or end a move of attachments | Mulai atau akhiri pemindahan lampiran",
            "Applies to the whole cluster.";
        CheckBucket: Post "/api/v1/attachments/storage/check", ADMIN, [] => [status(204)],
            "Check the bucket from this node | Coba bucket dari simpul ini",
            "204 if this node can use the bucket in its settings.";

        ReplaceLogKey: Post "/api/v1/log-key", ADMIN, [] => [status(204)],
            "Replace this node's log key | Ganti kunci log transparansi simpul ini", "Only for voters.";
        SetWitness: Put "/api/v1/witnesses/{name}", ADMIN, [WITNESS], body::<WitnessBody>(examples::WITNESS)
            => [status(204)],
            "Register a witness | Daftarkan saksi log", "If the name exists, its key is replaced.";
        RemoveWitness: Delete "/api/v1/witnesses/{name}", ADMIN, [WITNESS] => [status(204)],
            "Remove a witness | Hapus saksi log", "Its signatures are refused afterwards.";
    }
}
