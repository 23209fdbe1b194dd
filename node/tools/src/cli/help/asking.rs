//! Help texts of the commands that query or benchmark a running cluster.

/// Indonesian and English.
pub(super) const PAIRS: &[(&str, &str)] = &[
    (
        "Mengambil hasil sebuah wilayah sebagai berkas: CSV, buku kerja, PDF, JSON, format NIST",
        "Download a region's results as CSV, workbook, PDF, JSON or NIST CDF",
    ),
    ("Kode wilayah; 0 berarti seluruh Indonesia", "Code of the region; 0 is the nation"),
    ("Jenis berkas; cdf ialah NIST SP 1500-100", "Kind of file; cdf is NIST SP 1500-100"),
    (
        "Berkas hasil, \"-\" untuk keluaran standar; tanpa ini ID-REGION dengan akhiran jenisnya",
        "File to write, \"-\" for standard output; default: ID-REGION with the format's extension",
    ),
    (
        "Detik menunggu berkas itu sebelum menyerah",
        "Seconds to wait for the file before the command gives up",
    ),
    (
        "Mendaftar, menambah, mengubah, dan mengatur ulang akun, serta melihat siapa yang masuk",
        "List, add, change and reset accounts, and see who is signed in",
    ),
    ("Mendaftar akun", "List accounts"),
    ("Hanya nama yang berawalan ini", "Only names with this prefix"),
    ("Hanya peran ini", "Only this role"),
    ("Membuat akun dan menampilkan kode sekali pakainya", "Create an account and show its one-time code"),
    (
        "Yang boleh dilakukannya: officer, reviewer, certifier, auditor, admin, super_admin, sms_gateway",
        "What it may do: officer, reviewer, certifier, auditor, admin, super_admin, sms_gateway",
    ),
    (
        "Cakupan: kode wilayah atau TPS; 0 berarti di mana saja",
        "Scope: code of a region or a station; 0 is everywhere",
    ),
    (
        "Mengubah peran atau cakupan akun, atau apakah ia boleh masuk",
        "Change an account's role or scope, or whether it may sign in",
    ),
    ("Apakah ia boleh masuk", "Whether it may sign in"),
    (
        "Memberi akun kode sekali pakai baru sebagai ganti kata sandi dan faktor kedua, dan mengeluarkannya",
        "Give an account a new one-time code in place of its password and second factor, and sign it out",
    ),
    ("Mendaftar siapa yang sedang masuk", "List who is signed in"),
    ("Mengakhiri semua sesi sebuah akun di semua simpul", "End all sessions of an account, on every node"),
    ("Nama akun itu", "Name of the account"),
    (
        "Mengukur diska, atau klaster yang berjalan tanpa menyentuh hitungannya",
        "Measure a disk, or a running cluster without touching its count",
    ),
    (
        "Mengukur lama diska menulis sampai tuntas, dan profil waktu yang cocok",
        "Measure how long a disk takes to flush, and which timer profile goes with it",
    ),
    (
        "Direktori di diska itu; di sana ditulis berkas tanpa nama",
        "A directory on that disk; a file without a name is written there",
    ),
    ("Lama mengukur dalam detik", "Seconds to measure"),
    (
        "Mengukur tulisan dan bacaan linearizable lewat semua simpul; setiap tulisan akhirnya ditolak, jadi tidak ada yang dihitung",
        "Measure writes and linearizable reads through all nodes; every write is refused in the end, so nothing is counted",
    ),
    (
        "Lama mengukur tulisan dalam detik, dan sama lama untuk bacaan",
        "Seconds to measure writes, and as many for reads",
    ),
    ("Jumlah klien sekaligus, terbagi ke semua simpul", "Clients at once, spread over the nodes"),
];
