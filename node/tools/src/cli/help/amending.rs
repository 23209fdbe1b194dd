//! Help texts of amendments and the rehearsal.

/// Indonesian and English.
pub(super) const PAIRS: &[(&str, &str)] = &[
    ("Menutup, membuka lagi, atau mengganti kontes", "Retire, restore or replace a contest"),
    ("Menarik, memulihkan, atau memindahkan TPS", "Withdraw, restore or move a station"),
    ("Menggabungkan wilayah, atau memberinya kode lain", "Merge regions, or give one another code"),
    (
        "Berlatih dengan data induk sungguhan, tanpa bekas dalam hitungan",
        "Rehearse with the real master data, without a trace in the count",
    ),
    (
        "Alasannya; disimpan dalam catatan audit dan ditampilkan kepada publik",
        "The reason; it is kept in the audit log and shown to the public",
    ),
    (
        "Mengoreksi kontes tersimpan yang berbeda dari berkas",
        "Correct stored contests that differ from the file",
    ),
    ("Menutup kontes; tetap dapat dibaca di alamatnya", "Close a contest; it stays readable at its address"),
    ("Membuka lagi kontes yang sudah ditutup", "Open a retired contest again"),
    (
        "Menutup kontes dan membuat yang baru dengan pilihan lain",
        "Retire a contest and define a new one with other options",
    ),
    (
        "Berkas berisi kontes baru, dengan id baru (JSON)",
        "File with the new contest, under a new identifier (JSON)",
    ),
    (
        "Formulir tetap pada kontes yang ditutup, dan kontes baru mulai tanpa formulir",
        "The forms stay with the retired contest, and the new one begins without any",
    ),
    (
        "Membatalkan partai atau calon; formulir tidak berubah",
        "Disqualify a party or candidate; forms stay as they are",
    ),
    ("Mencabut pembatalan", "Take a disqualification back"),
    ("Kontes, atau pemilihan seperti pdpr", "A contest, or an election such as pdpr"),
    (
        "Nomor urut: 2, atau 2.1 untuk calon pertama partai 2",
        "The ballot number: 2, or 2.1 for the first candidate of party 2",
    ),
    ("Id pilihannya, sebagai ganti nomor urut", "The option's identifier, in place of its number"),
    (
        "Untuk pemilihan: wilayah yang dapilnya terkena; 0 berarti seluruh negeri",
        "For an election: the region in whose constituencies it applies; 0 is the whole country",
    ),
    ("Id kontes yang tersimpan", "Identifier of the stored contest"),
    (
        "Mengeluarkan TPS dari hitungan; formulirnya disisihkan",
        "Take a station out of the count; its forms are set aside",
    ),
    ("TPS tujuan para pemilihnya", "The station that its voters went to"),
    ("Memulihkan TPS yang ditarik beserta formulirnya", "Bring a withdrawn station and its forms back"),
    (
        "Memberi TPS kode lain; formulir, riwayat, dan akun ikut",
        "Give a station another code; forms, history and accounts follow",
    ),
    ("Kode yang baru", "The new code"),
    ("Kode TPS", "Code of the station"),
    (
        "Menggabungkan wilayah ke wilayah lain; TPS, formulir, dan akun ikut",
        "Merge a region into another; stations, forms and accounts follow",
    ),
    ("Wilayah yang menerimanya", "The region to merge into"),
    (
        "Memberi wilayah kode lain, misalnya saat wilayah di atasnya dimekarkan",
        "Give a region another code, as when the one above it is split",
    ),
    ("Namanya yang baru; bawaan: nama lama", "Its new name; default: the old one"),
    ("Kode wilayah", "Code of the region"),
    (
        "Memulai latihan, di klaster yang belum mempunyai formulir",
        "Begin a rehearsal, in a cluster that has no form yet",
    ),
    ("Mengakhiri latihan dan menghapus formulirnya", "End the rehearsal and remove its forms"),
];
