//! Indonesian labels for the events, actors and details of the audit log. An unknown name is shown untranslated.

/// The API name of each audit event, with its Indonesian label.
pub(super) const EVENTS: [(&str, &str); 37] = [
    ("signed_in", "Masuk"),
    ("signed_out", "Keluar"),
    ("sign_in_failed", "Gagal masuk"),
    ("sign_in_blocked", "Masuk diblokir sementara"),
    ("denied", "Permintaan ditolak"),
    ("too_many", "Terlalu banyak kiriman"),
    ("password_changed", "Kata sandi diganti"),
    ("second_factor", "Kode autentikator diatur"),
    ("sessions_ended", "Semua sesi diakhiri"),
    ("account_created", "Akun dibuat"),
    ("account_changed", "Akun diubah"),
    ("contact_changed", "Nama atau telepon pemegang akun diubah"),
    ("complained", "Laporan warga masuk"),
    ("complaint_answered", "Laporan warga dijawab"),
    ("text_released", "Keterangan pelapor ditampilkan"),
    ("text_withdrawn", "Keterangan pelapor ditarik"),
    ("attachment_withdrawn", "Foto ditarik"),
    ("regions_defined", "Wilayah dimuat"),
    ("stations_defined", "TPS dimuat"),
    ("contest_defined", "Pemilihan dimuat"),
    ("seats_defined", "Jumlah kursi dimuat"),
    ("earlier_results_defined", "Hasil terdahulu dimuat"),
    ("organiser_defined", "Penyelenggara diatur"),
    ("profiles_defined", "Nama singkat atau foto calon diatur"),
    ("region_amended", "Wilayah diubah"),
    ("station_amended", "TPS diubah"),
    ("contest_amended", "Pemilihan diubah"),
    ("rehearsal_began", "Latihan dimulai"),
    ("rehearsal_ended", "Latihan diakhiri"),
    ("founded", "Klaster didirikan"),
    ("level_raised", "Tingkat fitur dinaikkan"),
    ("node_allocated", "Nomor simpul diberikan"),
    ("node_started", "Simpul berganti rilis"),
    ("witness_changed", "Saksi log didaftarkan"),
    ("witness_removed", "Saksi log dihapus"),
    ("log_key_changed", "Kunci log diganti"),
    ("storage_changed", "Penyimpanan foto diubah"),
];

const DETAILS: [(&str, &str); 33] = [
    ("active", "aktif"),
    ("address", "alamat"),
    ("after", "sesudah"),
    ("before", "sebelum"),
    ("by", "dengan"),
    ("changed", "diubah"),
    ("code", "kode"),
    ("contest", "pemilihan"),
    ("count", "jumlah"),
    ("created", "baru"),
    ("credential", "sandi atau kode baru"),
    ("enabled", "dipasang"),
    ("false", "tidak"),
    ("import", "impor"),
    ("key", "kunci"),
    ("kind", "jenis"),
    ("level", "tingkat"),
    ("name", "nama"),
    ("number", "nomor"),
    ("password", "kata sandi"),
    ("public", "warga"),
    ("request", "permintaan"),
    ("reason", "alasan"),
    ("registered", "DPT"),
    ("release", "rilis"),
    ("revision", "revisi"),
    ("role", "peran"),
    ("scope", "lingkup"),
    ("seats", "kursi"),
    ("sha256", "sidik data"),
    ("system", "sistem"),
    ("threshold_basis_points", "ambang batas (0,01 %)"),
    ("true", "ya"),
];

fn translated<'a>(table: &[(&str, &'static str)], name: &'a str) -> &'a str {
    table.iter().find(|(known, _)| *known == name).map_or(name, |(_, label)| label)
}

pub(super) fn event(name: &str) -> &str {
    match name.strip_prefix("form_") {
        Some(step) => api_site::web::event_words(step),
        None => translated(&EVENTS, name),
    }
}

pub(super) fn actor(name: &str) -> &str {
    if matches!(name, "system" | "public") { translated(&DETAILS, name) } else { name }
}

/// Formats a detail of an audit line as `name: value` in Indonesian. Free text is not translated.
pub(super) fn detail(name: &str, value: &str) -> String {
    let label = match name {
        "role" => api_contract::words::role_label(value),
        "level" => api_site::web::level_words(value),
        "kind" => api_site::web::complaint_label(value),
        "verdict" => return format!("jawaban: {}", api_site::web::verdict_label(value)),
        "active" | "by" | "credential" | "enabled" => translated(&DETAILS, value),
        _ => value,
    };
    let name: Vec<&str> = name.split('.').map(|part| translated(&DETAILS, part)).collect();
    format!("{}: {label}", name.join(" "))
}
