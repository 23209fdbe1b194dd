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
        "Jumlah pesan satu pengirim dalam 10 menit; selebihnya menunggu",
        "Messages of one sender in 10 minutes; further ones wait",
    ),
];
