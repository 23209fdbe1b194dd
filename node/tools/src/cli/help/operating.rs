//! Help texts of health, logs, backups and operators' certificates.

/// Indonesian and English.
pub(super) const PAIRS: &[(&str, &str)] = &[
    (
        "Meneruskan pergantian pengaturan atau sertifikat yang ditinggalkan lebih dari satu jam",
        "Continue a rollout of settings or certificates that was left more than an hour ago",
    ),
    (
        "Mengulang pergantian pengaturan atau sertifikat yang belum selesai, dengan semua simpul",
        "Begin an unfinished rollout of settings or certificates again, with every node",
    ),
    (
        "Berkas context.json atau cluster.json; tanpa ini dicari sendiri",
        "A context.json or cluster.json; default: found automatically",
    ),
    (
        "Lama menunggu saat menyala; bawaannya sehari untuk jam atau alamat, semenit untuk porta atau diska",
        "Longest wait at the start; by default a day for the clock or an address, a minute for a port or a disk",
    ),
    (
        "Memeriksa berkas pengaturan, sertifikatnya, dan direktori datanya",
        "Check a settings file, its certificates and its data directory",
    ),
    (
        "Mengakhirinya meski ada simpul yang masih memakai sertifikat otoritas lama",
        "Finish even if a node still has a certificate of the old authority",
    ),
    (
        "Host atau domain yang boleh ditandatangani otoritas; boleh diulang",
        "Host or domain that the authority may sign; may be repeated",
    ),
    (
        "Menambah host atau domain ke batasan nama otoritas",
        "Add hosts or domains to the authority's name constraints",
    ),
    (
        "Menerbitkan sertifikat operator, untuk listener operator di jaringan",
        "Issue an operator's certificate, for an ops listener on a network",
    ),
    ("Nama operator, untuk log", "Name of the operator, for the log"),
    (
        "viewer membaca status dan metrik, backup juga mengambil cadangan, admin boleh semuanya",
        "viewer reads status and metrics, backup also takes backups, admin does everything",
    ),
    ("Masa berlaku sertifikat, dalam hari", "Days the certificate lasts"),
    (
        "Menamai direktori dan simpul mulai node-0, seperti rilis sebelum 0.3.0",
        "Name directories and nodes from node-0, as releases before 0.3.0 did",
    ),
    (
        "Mengakhiri semua sesi dan rahasia SMS, setelah pembobolan; petugas lalu perlu kode baru",
        "End every session and SMS secret, after a break-in; officers then need new codes",
    ),
    (
        "Menampilkan lampiran formulir yang tidak ada di simpul mana pun",
        "List the attachments of accepted forms that no node has",
    ),
    (
        "Memindahkan lampiran dari simpul ke bucket, atau sebaliknya",
        "Move the attachments from the nodes to the bucket, or back",
    ),
    (
        "Menampilkan tempat penyimpanan lampiran dan keadaan bucket",
        "Show where the attachments are stored, and the state of the bucket",
    ),
    ("Tujuan lampiran: bucket atau nodes", "Where the attachments go: bucket or nodes"),
    (
        "Mengambil alih bucket klaster yang sudah berakhir, atau salinan bucket klaster ini",
        "Claim the bucket of a cluster that has ended, or a copy of this cluster's bucket",
    ),
    (
        "Kembali ke simpul tanpa lampiran yang hanya ada di bucket",
        "Return to the nodes without what is only in the bucket",
    ),
    ("Menampilkan anggota beserta alamatnya", "List the members with their addresses"),
    (
        "Menampilkan, mengundang, menaikkan, dan mengeluarkan simpul; menyerahkan kepemimpinan",
        "List, invite, promote and remove nodes; transfer leadership",
    ),
    (
        "Mengatakan apakah setiap simpul sehat, dan apa yang harus dilakukan bila tidak",
        "Say whether each node is healthy, and what to do if not",
    ),
    (
        "Menampilkan atau mengubah tingkat dan format log simpul yang berjalan",
        "Show or change the log level and format of running nodes",
    ),
    ("Nomor simpul; tanpa ini semuanya", "Number of the node; default: all nodes"),
    (
        "Peristiwa mana, misalnya debug atau info,cluster=debug",
        "Which events, such as debug or info,cluster=debug",
    ),
    ("Format baris", "Format of the lines"),
    (
        "Mengambil sampel pemakaian prosesor simpul yang berjalan",
        "Sample where a running node spends its processor time",
    ),
    ("Lama pengambilan sampel, dalam detik", "Seconds to sample"),
    ("Berkas untuk tumpukan terlipat", "File for the folded stacks"),
    (
        "Mengambil cadangan klaster yang berjalan; menampilkan, memeriksa, atau memangkas cadangan",
        "Take a backup of a running cluster; list, verify or prune backups",
    ),
    (
        "Direktori data simpul di mesin ini; fotonya ikut disalin",
        "Data directory of the node on this machine; its photos are copied too",
    ),
    (
        "Menampilkan cadangan di sebuah direktori, mulai dari yang tertua",
        "List the backups of a directory, oldest first",
    ),
    (
        "Menghapus semua cadangan kecuali yang terbaru; foto tetap ada",
        "Remove all backups but the newest ones; photos stay",
    ),
    ("Banyaknya cadangan yang disimpan", "Number of backups to keep"),
    ("Mengatakan apa yang akan dihapus, tanpa menghapus", "Say what would be removed, and remove nothing"),
];
