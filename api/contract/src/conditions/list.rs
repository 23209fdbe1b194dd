//! The one list of conditions. A row has the kind, code, severity, gate and alert, and then the text with its remedy.
//!
//! Invariant: no text advises starting a node without reading its log, or discarding a node's data.

use texts::text;

use super::{Condition, Declaration, Gate, Severity};

macro_rules! conditions {
    ($(
        $kind:ident: $code:literal, $severity:ident, $gate:ident, $alert:literal,
        $function:ident($($value:ident),*): $indonesian:literal, $english:literal;
    )*) => {
        /// A row of the list.
        #[derive(Clone, Copy, Debug, Eq, PartialEq)]
        pub enum Kind {
            $(#[doc = concat!("```text\n", $english, "\n```")] $kind),*
        }

        impl Kind {
            pub const ALL: &[Self] = &[$(Self::$kind),*];

            pub const fn declaration(self) -> Declaration {
                match self {
                    $(Self::$kind => Declaration {
                        code: $code,
                        severity: Severity::$severity,
                        gate: Gate::$gate,
                        alert: $alert,
                    }),*
                }
            }
        }

        $(pub fn $function($($value: impl std::fmt::Display),*) -> Condition {
            Condition::new(Kind::$kind, text!(both: $indonesian, $english))
        })*
    };
}

conditions! {
    // Only commands find these.
    Silent: "silent", Fault, Voter, "", silent(node):
        "simpul {node} tidak menjawab", "node {node} does not answer";
    NoMajority: "no-majority", Fault, Member, "", no_majority(sound, needed):
        "tersisa {sound} anggota penuh yang sehat, perlu {needed}; pulihkan yang lain dahulu",
        "{sound} sound voters would be left, {needed} are needed; repair the others first";
    NoSuccessor: "no-successor", Fault, Member, "", no_successor():
        "tidak ada simpul lain yang dapat memimpin; pulihkan yang lain dahulu",
        "no other node could lead; repair the others first";

    // The cluster
    NoLeader: "no-leader", Fault, Member, "NoLeader", no_leader():
        "tidak ada pemimpin yang dikenal mayoritas, jadi formulir tidak diterima; baca log simpulnya (docs/operating/recover.md). Bila alamatnya berubah: docs/operating/new-addresses.md. Bila berhenti setiap kali menyala: docs/operating/bad-entry.md",
        "no leader that a majority knows, so no forms are taken; read the nodes' logs (docs/operating/recover.md). If their addresses changed: docs/operating/new-addresses.md. If they stop at each start: docs/operating/bad-entry.md";
    LinkBroken: "link", Fault, Member, "ConditionWarning", link_broken(one, other):
        "sambungan antara simpul {one} dan {other} putus, walau keduanya berjalan, jadi hilangnya simpul lain dapat menghentikan penghitungan; periksa jaringan dan firewall di antara keduanya",
        "the link between nodes {one} and {other} is broken, although both run, so the loss of another node can stop the count; check the network and the firewalls between them";
    DisksFull: "disks-full", Fault, Open, "DiskFull", disks_full():
        "diska mayoritas simpul hampir penuh, jadi formulir ditolak; kosongkan tempat (docs/operating/full-disk.md)",
        "the disks of a majority are nearly full, so forms are refused; free disk space (docs/operating/full-disk.md)";
    StatesSplit: "states-split", Fault, Member, "StatesSplit", states_split(index):
        "data simpul berbeda pada indeks {index}, tanpa mayoritas; hentikan penulisan, simpan semua data, lalu ikuti docs/operating/recover.md",
        "the states differ at index {index}, and none has a majority; stop all writes, keep all data, and follow docs/operating/recover.md";
    BackupBehind: "backup-behind", Fault, Open, "BackupBehind", backup_behind(follower):
        "cadangan berkelanjutan{follower} tertinggal lebih dari satu menit; periksa `rakit backup follow` dan lognya. Bila sengaja diakhiri: `rakit backup unfollow{follower}`",
        "the continuous backup{follower} is over a minute behind; check `rakit backup follow` and its log. If it was ended on purpose: `rakit backup unfollow{follower}`";
    BackupFailing: "backup-failing", Fault, Open, "ConditionCritical", backup_failing(follower):
        "cadangan berkelanjutan{follower} gagal; periksa `rakit backup follow` dan lognya",
        "the continuous backup{follower} fails; check `rakit backup follow` and its log";
    BackupPhotos: "backup-photos", Warning, Open, "ConditionWarning", backup_photos(follower, minutes):
        "cadangan berkelanjutan{follower} kekurangan foto sejak {minutes} menit; periksa log `rakit backup follow`, diskanya, dan sambungannya",
        "the continuous backup{follower} has lacked photos for {minutes} min; check the log of `rakit backup follow`, its disk and its link";
    PhotosLost: "photos-lost", Warning, Open, "AttachmentsMissing", photos_lost(count):
        "{count} foto tidak punya salinan utuh; lihat dengan `rakit attachments lost`",
        "{count} photos have no intact copy; list them with `rakit attachments lost`";
    Unscanned: "unscanned", Warning, Open, "ConditionWarning", unscanned(count):
        "{count} foto di bucket tidak punya hasil pemeriksaan virus, tetapi tetap disajikan; jalankan `rakit attachments rescan`",
        "{count} photos in the bucket are served without a verdict of the virus scanner; run `rakit attachments rescan`";
    Releases: "releases", Warning, Open, "ReleasesMixed", releases(releases):
        "rilis berbeda-beda: {releases}; selesaikan `rakit rollout`",
        "releases differ: {releases}; finish the `rakit rollout`";
    RolloutHalted: "rollout-halted", Warning, Open, "ConditionWarning", rollout_halted():
        "pergantian berhenti; atasi sebabnya, lalu jalankan `rakit rollout` yang sama, atau kembali dengan `--back`",
        "the rollout has stopped; remove the cause, then run the same `rakit rollout`, or return with `--back`";
    Rehearsal: "rehearsal", Notice, Open, "", rehearsal():
        "latihan sedang berjalan, jadi formulir tidak dihitung sebagai hasil; latihan berakhir pada hari pemungutan suara, atau tanpa hari itu dengan `rakit rehearsal end`",
        "a rehearsal is running, so no form counts as a result; it ends on the poll day, or without one by `rakit rehearsal end`";

    // Sites. A cluster whose voters have none has none of these.
    SiteHasMajority: "site-loss", Warning, Open, "ConditionWarning", site_has_majority(site, there, voters):
        "penghitungan tidak bertahan bila lokasi {site} hilang: {there} dari {voters} anggota penuh ada di sana, jadi formulir dan foto yang sudah diakui dapat ikut hilang; sebarkan ke tiga lokasi (docs/operating/sites.md)",
        "the count does not survive the loss of site {site}: it has {there} of {voters} voters, so acknowledged forms and photos may be lost with it; spread the voters over three sites (docs/operating/sites.md)";
    SiteHasHalf: "site-loss", Warning, Open, "ConditionWarning", site_has_half(site):
        "penghitungan berhenti bila lokasi {site} hilang: separuh anggota penuh ada di sana; tambahkan anggota penuh di lokasi ketiga (docs/operating/sites.md)",
        "the count stops at the loss of site {site}: it has half of the voters; add a voter at a third site (docs/operating/sites.md)";
    SiteUnknown: "site-unknown", Warning, Open, "ConditionWarning", site_unknown(node):
        "tidak diketahui apakah penghitungan bertahan bila satu lokasi hilang: anggota penuh {node} belum punya lokasi; jalankan `rakit node site {node} NAMA`",
        "it is unknown whether the count survives the loss of a site: voter {node} has none; run `rakit node site {node} NAME`";
    // The outage that causes it has its own alert.
    SiteNeeded: "site-loss", Notice, Open, "", site_needed(site, left, needed):
        "saat ini penghitungan berhenti bila lokasi {site} hilang: tersisa {left} anggota penuh yang sehat, perlu {needed}",
        "for now, the count stops at the loss of site {site}: {left} sound voters would be left, {needed} are needed";
    LeaderElsewhere: "leader-elsewhere", Notice, Open, "", leader_elsewhere(node, site):
        "pemimpin, simpul {node}, tidak berada di lokasi pilihan {site}; kepemimpinan kembali setelah anggota penuh di sana sehat dan tidak ada simpul yang diistirahatkan atau diganti",
        "the leader, node {node}, is not at the preferred site {site}; leadership returns once a voter there is fit and no drain or rollout runs";

    // A member, as any node may see it
    VoterUnreachable: "silent", Fault, Voter, "NodeDown", voter_unreachable(node, address):
        "simpul {node} ({address}) tidak terjangkau; periksa mesinnya dan lognya, yang menyebutkan sebabnya bila ia menolak menyala. Bila hilang untuk selamanya: `rakit node invite`, `rakit join` di mesin baru, lalu `rakit node replace {node} BARU`",
        "node {node} ({address}) is unreachable; check its machine and its log, which says why if it refuses to run. If it is lost permanently: `rakit node invite`, `rakit join` on a new machine, then `rakit node replace {node} NEW`";
    MajorityUnreachable: "silent", Fault, Voter, "MajorityNotReady", majority_unreachable(node, address):
        "simpul {node} ({address}) tidak terjangkau; periksa mesinnya dan lognya, yang menyebutkan sebabnya bila ia menolak menyala. Bila mayoritas hilang untuk selamanya: `rakit recover plan`",
        "node {node} ({address}) is unreachable; check its machine and its log, which says why if it refuses to run. If a majority is lost permanently: `rakit recover plan`";
    ReaderUnreachable: "silent", Fault, Voter, "NodeDown", reader_unreachable(node, address):
        "simpul {node} ({address}) tidak terjangkau dan tidak memberi suara; periksa mesinnya dan lognya, atau `rakit node remove {node}`",
        "node {node} ({address}) is unreachable and does not vote; check its machine and its log, or `rakit node remove {node}`";
    Fenced: "fenced", Fault, Closed, "PeerFenced", fenced(node, index):
        "simpul {node} kehilangan entri {index} yang sudah diakuinya, jadi datanya tidak boleh dipakai lagi; ikuti docs/operating/rolled-back.md",
        "node {node} has lost entry {index}, which it had acknowledged, so it must not run on its data again; follow docs/operating/rolled-back.md";
    Ahead: "ahead", Fault, Closed, "ConditionCritical", ahead(node, index, last):
        "simpul {node} berada di indeks {index}, padahal log pemimpin berakhir di {last}, jadi mungkin hanya ia yang menyimpan sebagian formulir; simpan semua data, lalu ikuti docs/operating/rolled-back.md",
        "node {node} is at index {index}, but the leader's log ends at {last}, so it may have the only copy of some forms; keep all data, and follow docs/operating/rolled-back.md";
    StateDiffers: "state-differs", Fault, Voter, "StatesDiffer", state_differs(node):
        "data simpul {node} berbeda dari mayoritas; simpan datanya, bandingkan dengan `rakit state-hash --all`, lalu ikuti docs/operating/recover.md",
        "the state of node {node} differs from the majority; keep its data, compare with `rakit state-hash --all`, and follow docs/operating/recover.md";
    Behind: "behind", Fault, Voter, "ConditionWarning", behind(node, entries):
        "simpul {node} tertinggal {entries} entri; tunggu sampai menyusul",
        "node {node} is {entries} entries behind; wait until it has caught up";
    Drained: "drained", Warning, Open, "NodeDrainedLong", drained(node):
        "simpul {node} diistirahatkan; pakai lagi dengan `rakit node resume {node}`",
        "node {node} is drained; use it again with `rakit node resume {node}`";
    // A node with a full disk can stop safely, but it might fail to start again.
    DiskFull: "disk", Fault, Closed, "DiskFull", disk_full(node):
        "diska simpul {node} hampir penuh; kosongkan tempat (docs/operating/full-disk.md)",
        "the disk of node {node} is nearly full; free disk space (docs/operating/full-disk.md)";
    DiskLow: "disk", Warning, Open, "DiskNearlyFull", disk_low(node):
        "diska simpul {node} tidak lagi memuat foto baru; kosongkan tempat (docs/operating/full-disk.md)",
        "the disk of node {node} has no space for new photos; free disk space (docs/operating/full-disk.md)";
    Level: "level", Fault, Member, "ConditionCritical", level(node, oldest, newest, level):
        "rilis simpul {node} mengenal tingkat {oldest} sampai {newest}, yang berlaku {level}; pasang rilis simpul lain di sana",
        "the release of node {node} knows levels {oldest} to {newest}, {level} is in force; install the others' release there";

    // Only the node itself knows these.
    NotReady: "not-ready", Fault, Voter, "NodeNotReady", not_ready(node):
        "simpul {node} belum siap", "node {node} is not ready";
    CertificateExpired: "certificate", Fault, Member, "CertificateEnds", certificate_expired(node, name):
        "sertifikat `{name}` simpul {node} sudah berakhir; ganti dengan `rakit ca issue`",
        "certificate `{name}` of node {node} has ended; replace it with `rakit ca issue`";
    CertificateExpires: "certificate", Warning, Open, "CertificateEndsSoon", certificate_expires(node, name, days):
        "sertifikat `{name}` simpul {node} berakhir dalam {days} hari; ganti dengan `rakit ca issue`",
        "certificate `{name}` of node {node} ends in {days} days; replace it with `rakit ca issue`";
    NoCertificate: "no-certificate", Fault, Open, "ConditionCritical", no_certificate(node):
        "simpul {node} tidak punya sertifikat yang berlaku untuk nama publik, jadi peramban tidak dapat membuka situs di sana; periksa DNS, porta 80, dan `acme.directory` (docs/operating/public-name.md)",
        "node {node} has no valid certificate for the public name, so browsers cannot open the site there; check DNS, port 80 and `acme.directory` (docs/operating/public-name.md)";
    RenewalFails: "renewal", Warning, Open, "ConditionWarning", renewal_fails():
        "sertifikat nama publik gagal diperoleh atau diperpanjang; periksa DNS, porta 80, dan `acme.directory` (docs/operating/public-name.md)",
        "the certificate of the public name could not be issued or renewed; check DNS, port 80 and `acme.directory` (docs/operating/public-name.md)";
    LogKey: "log-key", Fault, Member, "ConditionWarning", log_key(node):
        "log.key simpul {node} rusak, jadi ia tidak dapat menandatangani; jalankan `rakit node replace-key {node}`",
        "log.key of node {node} is damaged, so it cannot sign; run `rakit node replace-key {node}`";
    Bucket: "bucket", Fault, Restarted, "BucketFailing", bucket(node):
        "bucket foto bermasalah di simpul {node}, jadi foto dapat tertahan di HP petugas; periksa kuncinya dan `[bucket]` (docs/operating/bucket.md)",
        "node {node} finds a fault in the bucket, so photos may wait on the phones; check its key and `[bucket]` (docs/operating/bucket.md)";
    Scanner: "scanner", Warning, Restarted, "ScannerFailing", scanner(node):
        "pemeriksa virus simpul {node} tidak menjawab, jadi foto dapat tertahan di HP petugas; periksa `clamd` dan `scanner.address`",
        "a virus scanner of node {node} does not answer, so photos may wait on the phones; check `clamd` and `scanner.address`";
    NoScanner: "no-scanner", Notice, Open, "", no_scanner(node):
        "simpul {node} tidak punya pemeriksa virus, jadi tidak menerima foto; jalankan `clamd` dan isi `scanner.address`",
        "node {node} has no virus scanner, so it takes no photos; run `clamd` and set `scanner.address`";
    // A restart accepts the new time, so a rollout must not do that unasked.
    ClockStep: "clock-step", Fault, Closed, "ConditionCritical", clock_step(node, seconds):
        "jam simpul {node} melompat {seconds} detik, dan simpul itu tidak mengikutinya; perbaiki sumber waktunya, dan nyalakan ulang simpul hanya bila waktu yang baru benar (docs/operating/recover.md)",
        "the clock of node {node} has stepped by {seconds} s, which the node does not follow; correct the time source, and restart nodes only if the new time is right (docs/operating/recover.md)";
    LogTimeAhead: "log-time-ahead", Fault, Open, "ConditionCritical", log_time_ahead(node, seconds):
        "waktu log {seconds} detik di depan jam simpul {node}, jadi waktu pada tanda terima dapat salah; periksa jam semua simpul (docs/operating/recover.md)",
        "log time is {seconds} s ahead of the clock of node {node}, so receipts may carry a wrong time; check the clocks of all nodes (docs/operating/recover.md)";
    ClockOff: "clock-off", Warning, Open, "ClockOff", clock_off(node, ms):
        "jam simpul {node} berselisih {ms} ms dari anggota penuh, jadi ia tidak dapat memimpin; perbaiki jamnya",
        "the clock of node {node} is {ms} ms from the voters', so it cannot lead; correct the clock";
    Snapshot: "snapshot", Fault, Open, "ConditionWarning", snapshot(node):
        "simpul {node} tidak dapat membuat snapshot, jadi log Raft-nya terus membesar; lognya menyebutkan sebabnya",
        "node {node} cannot build a snapshot, so its Raft log keeps growing; its log names the cause";
    Pages: "pages", Fault, Open, "ConditionCritical", pages(node, count):
        "simpul {node} gagal membuat {count} halaman publik; lognya menyebutkan halaman dan sebabnya",
        "node {node} fails to render {count} public pages; its log names them and the cause";
    Panics: "panics", Warning, Open, "ConditionWarning", panics(node, count):
        "simpul {node} mengalami {count} panic sejak menyala; laporkan dengan `rakit debug bundle`, lalu nyalakan ulang bila sempat",
        "node {node} has had {count} panics since its start; report them with `rakit debug bundle`, then restart it when convenient";
}
