//! Help texts of the SMS gateway.

/// Indonesian and English.
pub(super) const PAIRS: &[(&str, &str)] = &[
    (
        "Meneruskan SMS petugas ke klaster dan menjawabnya",
        "Pass officers' SMS to the cluster, and answer them",
    ),
    (
        "Direktori jurnal gerbang; dibuat bila belum ada",
        "Directory of the gateway's journal; created if missing",
    ),
    ("Akun milik gerbang", "The gateway's own account"),
    ("Berkas berisi kata sandi akun gerbang", "File with the password of the gateway's account"),
    (
        "Direktori berisi inbox/ dan outbox/ milik gammu-smsd",
        "Directory with the inbox/ and outbox/ of gammu-smsd",
    ),
    (
        "Alamat untuk kiriman HTTP dari penyedia SMS, misalnya 127.0.0.1:8070",
        "Address for the HTTP posts of an SMS provider, such as 127.0.0.1:8070",
    ),
    ("Berkas berisi token yang wajib ada di tiap kiriman", "File with the token that each post must have"),
    (
        "URL penyedia untuk jawaban yang terlambat dan pengingat, dengan {to} dan {text}",
        "The provider's URL for late answers and reminders, with {to} and {text}",
    ),
    (
        "Kirim dengan POST berisi JSON atau formulir ini; {to} dan {text} boleh ada di sini",
        "Send by POST with this JSON or form; {to} and {text} may stand here",
    ),
    (
        "Header untuk penyedia, misalnya 'Authorization: Bearer TOKEN'",
        "A header for the provider, such as 'Authorization: Bearer TOKEN'",
    ),
    (
        "Anggap jawaban terkirim hanya bila respons penyedia memuat teks ini; spasi diabaikan",
        "Count an answer as sent only if the provider's response has this text; spaces are ignored",
    ),
    (
        "Jumlah pesan satu pengirim dalam 10 menit; selebihnya menunggu",
        "Messages of one sender in 10 minutes; further ones wait",
    ),
];
