//! Help texts of the commands around the transparency log.

/// Indonesian and English.
pub(super) const PAIRS: &[(&str, &str)] = &[
    (
        "Memeriksa bukti tanda terima, atau menghitung ulang seluruh hasil",
        "Check a receipt's proof, or recount all results",
    ),
    (
        "Memeriksa bukti tanda terima atau total sebuah TPS, tanpa jaringan",
        "Check the proof of a receipt or of a station's totals, offline",
    ),
    (
        "Menghitung ulang semua formulir dalam log dan membandingkan total yang diumumkan",
        "Count all forms of the log again and compare the published totals",
    ),
    ("Berkas bukti yang disimpan", "The saved proof"),
    (
        "Kunci saksi yang harus ikut menandatangani bukti; boleh diulang",
        "Key of a witness that must have cosigned the proof; repeatable",
    ),
    (
        "Daftar kunci tepercaya; tanpa ini tanda tangan tidak diperiksa",
        "Trusted key list; without it the signatures are not checked",
    ),
    (
        "Direktori hasil rakit publish, atau URL situs hasil",
        "A directory of rakit publish, or the URL of the result site",
    ),
    (
        "Daftar kunci tepercaya; tanpa ini daftar situs itu sendiri",
        "Trusted key list; default: the site's own",
    ),
    (
        "Sertifikat otoritas yang dipercaya (PEM); tanpa ini otoritas sistem",
        "Certificates of the authorities to trust (PEM); default: those of the system",
    ),
    (
        "Halaman terdalam yang dibandingkan, beserta total tingkat di bawahnya; tanpa ini yang terdalam di situs",
        "Deepest pages to compare, each with the totals of the level below; default: the deepest that the site has",
    ),
    (
        "Keluar dengan 0 hanya bila buktinya sah menurut --keys",
        "Exit with 0 only if the proof holds under --keys",
    ),
    (
        "Keluar dengan 0 hanya bila hasilnya terbukti menurut --keys",
        "Exit with 0 only if the results are verified under --keys",
    ),
    (
        "Kontes yang memang ditutup atau tidak dijumlahkan dalam pemilunya; boleh diulang",
        "A contest that is rightly retired or left out of its election's sums; may be repeated",
    ),
    (
        "Detik menunggu jawaban, atau checkpoint yang mencakup total yang diumumkan",
        "Seconds to wait for an answer, or for a checkpoint that covers the published totals",
    ),
    (
        "Menjadi saksi luar: memeriksa log dan total, lalu ikut menandatanganinya",
        "Be an outside witness: check the log and the totals, and cosign them",
    ),
    (
        "URL situs hasil; ulangi untuk membandingkan beberapa simpul, edge, atau salinan",
        "URL of the result site; repeat it to compare several nodes, edges or copies",
    ),
    (
        "Berkas berisi kunci saksi dan checkpoint terakhirnya; dibuat bila belum ada",
        "File with the witness's key and its last checkpoint; created if missing",
    ),
    ("Nama saksi, misalnya domainnya", "Name of the witness, such as its domain"),
    (
        "URL petugas yang menerima tanda tangan saksi; tanpa ini saksi hanya memeriksa",
        "Officer URL that receives the cosignatures; without it the witness only checks",
    ),
    (
        "Daftar kunci yang dipegang; tanpa ini daftar pertama yang disajikan situs",
        "Key list to pin; default: the one that the site serves first",
    ),
    ("Menjalankan satu putaran lalu berhenti", "Run one round and exit"),
    ("Detik antara dua putaran", "Seconds between rounds"),
    (
        "Mengikuti log baru setelah pemulihan atau gladi",
        "Follow a new log after a restore, a recovery or a rehearsal",
    ),
    ("Menampilkan kunci publik saksi lalu berhenti", "Print the witness's public key and exit"),
    ("Menampilkan, mendaftarkan, dan menghapus saksi luar", "List, register and remove outside witnesses"),
    (
        "Menampilkan para saksi dan apa yang sudah mereka tanda tangani",
        "List the witnesses and what each has cosigned",
    ),
    ("Mendaftarkan saksi, atau mengganti kuncinya", "Register a witness, or replace its key"),
    ("Baris yang ditampilkan rakit witness --print-key", "The line that rakit witness --print-key prints"),
    ("Menghapus saksi beserta tanda tangannya", "Remove a witness and its cosignature"),
    (
        "Mengganti kunci yang dipakai simpul untuk menandatangani log",
        "Replace the key with which a node signs the log",
    ),
];
