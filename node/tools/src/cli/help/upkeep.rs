//! Help texts of the maintenance commands.

/// Indonesian and English.
pub(super) const PAIRS: &[(&str, &str)] = &[
    (
        "rakit.toml sebuah simpul lama, yang pengaturannya dipakai simpul baru; bawaan: pengaturan bawaan",
        "The rakit.toml of an old node, whose settings the new nodes take over; default: the defaults",
    ),
    ("Administrator untuk context.json yang baru", "Administrator for the new context.json"),
    (
        "Menerima keadaan yang tidak dipastikan pemimpin, sesudah mayoritas hilang",
        "Accept a state that no leader confirms, after the loss of a majority",
    ),
    ("Memeriksa apakah klaster tahan kehilangan satu simpul", "Check whether the cluster can lose a node"),
    (
        "Mengatakan apa yang rusak bila sebuah simpul pergi sekarang",
        "Show what would break if a node were lost now",
    ),
    (
        "Nomor simpul itu; tanpa ini setiap simpul bergiliran",
        "Number of that node; default: each node in turn",
    ),
    ("Menampilkan atau menaikkan tingkat fitur", "Show or raise the feature level"),
    (
        "Menaikkan tingkat fitur satu langkah, bila rilis semua anggota mengenal yang berikutnya",
        "Raise the feature level by one, when every member's release knows the next",
    ),
    (
        "Terus sampai tingkat tertinggi yang dikenal rilis semua anggota",
        "Go on to the highest level that every member's release knows",
    ),
    ("Tidak meminta konfirmasi", "Do not ask for confirmation"),
    (
        "Mengganti semua simpul satu per satu: rilis, pengaturan, atau sertifikat",
        "Change all nodes one by one: release, settings or certificates",
    ),
    (
        "Menampilkan giliran setiap simpul dan apa yang menghalangi; tidak mengubah apa pun",
        "Show the order of the nodes and any obstacles; changes nothing",
    ),
    ("Menjalankannya, atau meneruskannya", "Start or resume the rollout"),
    (
        "Mengembalikan simpul yang sudah diganti ke rilis sebelumnya",
        "Return the nodes that were changed to the release they had before",
    ),
    ("Jenis perubahan yang diterapkan", "The kind of change to roll out"),
    (
        "Rilis yang harus dijalankan setiap simpul; tanpa ini rilis perintah ini sendiri",
        "The target release; default: this command's own",
    ),
    (
        "Perintah bagi sh -c yang menyalakan ulang satu simpul; diberi RAKIT_NODE, RAKIT_HOST, RAKIT_OPS, dan RAKIT_RELEASE",
        "Command for sh -c that restarts a node; it gets RAKIT_NODE, RAKIT_HOST, RAKIT_OPS and RAKIT_RELEASE",
    ),
    ("Berkas yang menyimpan kemajuannya", "File that stores the rollout's progress"),
    (
        "Berhenti setelah sekian simpul, untuk melihat sendiri",
        "Pause after this number of nodes, for a manual check",
    ),
    (
        "Detik antara mengistirahatkan dan menyalakan ulang simpul, agar penyeimbang beban memperhatikan",
        "Seconds between draining a node and restarting it, for load balancers to notice",
    ),
    (
        "Detik menunggu simpul kembali, atau yang lain sehat",
        "Seconds to wait for a node to come back, or for the others to be healthy",
    ),
    ("Menampilkannya lagi setiap dua detik sampai Ctrl-C", "Show it again every two seconds until Ctrl-C"),
    ("Mengumpulkan data diagnosis", "Collect diagnostics"),
    (
        "Mengumpulkan data diagnosis dalam satu berkas, tanpa rahasia",
        "Collect diagnostics for support in one file, without secrets",
    ),
    ("Berkas hasil (tar, gzip)", "File for the bundle (tar, gzip)"),
    (
        "Berkas pengaturan simpul di mesin ini, disertakan seperti yang berlaku; boleh berulang",
        "Settings file of a local node, whose effective settings are included; may be repeated",
    ),
    (
        "Unit systemd yang menjalankan simpul di mesin ini; baris terakhir catatannya disertakan",
        "The systemd unit of the local node; the last lines of its log are included",
    ),
    (
        "Menulis pelengkapan untuk sebuah shell ke keluaran standar",
        "Write completions for a shell to standard output",
    ),
    ("Jenis shell", "The shell"),
    ("Menulis halaman manual", "Write manual pages"),
    ("Direktori untuk halaman; dibuat bila belum ada", "Directory for the pages; created if missing"),
];
