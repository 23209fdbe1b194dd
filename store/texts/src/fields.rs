//! What is wrong with one field, parameter or header of a request.

catalog! {
    FIELDS:

    // JSON types, ranges and lengths
    json_invalid(error): "Bukan JSON yang sah: {error}", "Not valid JSON: {error}";
    key_unknown(): "Kunci ini tidak dikenal.", "This key is unknown.";
    key_missing(): "Kunci ini harus ada.", "This key is required.";
    value_missing(): "Harus ada.", "Required.";
    not_an_object(): "Harus berupa objek.", "Must be an object.";
    not_a_flag(): "Harus true atau false.", "Must be true or false.";
    not_a_text(): "Harus berupa teks.", "Must be a text.";
    not_a_list(): "Harus berupa daftar.", "Must be a list.";
    not_positive(): "Harus bilangan bulat di atas 0.", "Must be an integer above 0.";
    not_in_range(least, most): "Harus bilangan bulat dari {least} sampai {most}.",
        "Must be an integer from {least} to {most}.";
    not_one_of(names): "Harus salah satu dari: {names}.", "Must be one of: {names}.";
    not_one_line(bytes_max): "Harus satu baris teks, paling panjang {bytes_max} bita.",
        "Must be one line of at most {bytes_max} bytes.";
    length_wrong(bytes_max): "Harus 1 sampai {bytes_max} bita.", "Must be 1 to {bytes_max} bytes.";
    too_many_bytes(bytes_max): "Paling panjang {bytes_max} bita.", "At most {bytes_max} bytes.";
    too_many_letters(letters_max): "Paling panjang {letters_max} huruf.", "At most {letters_max} letters.";
    too_long(): "Terlalu panjang.", "Too long.";

    // Codes and times
    not_a_uuid(): "Harus berupa UUID.", "Must be a UUID.";
    item_key_wrong(): "Harus ada dan berupa UUID.", "Required, and must be a UUID.";
    not_a_time(): "Harus berupa waktu RFC 3339.", "Must be a time as in RFC 3339.";
    not_a_day(): "Harus tanggal seperti 2024-02-14.", "Must be a date like 2024-02-14.";
    not_hexadecimal(digits): "Harus {digits} angka heksadesimal.", "Must be {digits} hexadecimal digits.";
    not_a_sha256(): "Harus SHA-256 dalam 64 angka heksadesimal kecil.",
        "Must be a SHA-256 in 64 lower-case hexadecimal digits.";
    not_a_rule(example): "Harus nomor aturan seperti {example}.", "Must be a rule such as {example}.";
    not_a_node(): "Harus nomor simpul.", "Must be the number of a node.";
    not_a_region(): "Harus kode wilayah.", "Must be the code of a region.";
    not_a_station(): "Harus 13 angka.", "Must be 13 digits.";
    not_a_scope(): "Harus kode wilayah atau TPS.", "Must be the code of a region or station.";
    not_a_contest(): "Harus kode pemilihan.", "Must be the id of a contest.";

    // Accounts
    username_wrong(): "Harus 1 sampai 64 dari a-z, 0-9, titik, - dan _.", "Must be 1 to 64 of a-z, 0-9, dot, - and _.";
    role_unknown(): "Peran ini tidak dikenal.", "This role is unknown.";
    account_change_empty(): "Sertakan role, scope, active, holder, atau phone.",
        "Give role, scope, active, holder or phone.";
    not_an_index(): "Harus nomor indeks log.", "Must be a log index.";
    holder_too_common(): "Terlalu banyak nama yang cocok. Tambahkan satu kata.", "Too many names match. Add a word.";
    phone_wrong(): "Harus satu nomor telepon, seperti 0812 3456 7890.", "Must be one phone number, such as 0812 3456 7890.";
    password_length_wrong(): "Kata sandi paling sedikit 12 huruf, paling banyak 1.024 bita.",
        "A password has at least 12 letters and at most 1,024 bytes.";
    too_many_passwords(most): "Paling banyak {most} kata sandi sekali kirim.", "At most {most} passwords in one call.";
    accounts_empty(): "Harus ada paling sedikit satu akun.", "Give at least one account.";
    password_hash_wrong(): "Harus argon2id dalam bentuk PHC.", "Must be argon2id in the PHC format.";
    account_secret_wrong(): "Sertakan password, password_hash, atau code_digest, salah satu.",
        "Give exactly one of password, password_hash and code_digest.";
    credential_wrong(): "Sertakan password atau code, salah satu; totp boleh menyertai.",
        "Give either password or code; totp may come with it.";
    secret_not_issued(): "Harus rahasia yang baru saja diberikan.", "Must be the secret that was just issued.";
    last_super_admin(): "Super admin terakhir yang aktif tidak dapat dicabut.",
        "The last active super admin cannot be revoked.";

    // Master data
    master_data_empty(): "Harus ada regions atau stations.", "Give regions or stations.";
    region_code_wrong(): "Harus 0, atau 2, 4, 6, atau 10 angka.", "Must be 0, or 2, 4, 6 or 10 digits.";
    station_kind_unknown(): "Harus home, special, tpsln, ksk, atau pos.", "Must be home, special, tpsln, ksk or pos.";
    parent_unknown(): "Wilayah di atasnya belum ada; daftarkan lebih dahulu.",
        "The region above it does not exist; register that first.";
    region_not_defined(): "Wilayah ini belum ada.", "This region does not exist yet.";
    region_repeated(): "Wilayah ini muncul dua kali.", "This region appears twice.";
    definition_malformed(): "Isian ini tidak sah.", "This entry is not valid.";
    list_length_wrong(): "Daftar kosong atau terlalu panjang.", "The list is empty or too long.";
    contests_empty(): "Harus ada paling sedikit satu pemilihan.", "Give at least one contest.";
    contest_id_wrong(): "Harus 1 sampai 24 huruf kecil, angka, atau tanda hubung.",
        "Must be 1 to 24 lower-case letters, digits or hyphens.";
    contest_differs():
        "Pemilihan dengan kode ini sudah ada dengan isi lain. Ubah dengan `rakit import contests --corrections --reason`.",
        "A different contest has this id. Change it with `rakit import contests --corrections --reason`.";
    contest_not_loaded(): "Pemilihan ini belum dimuat.", "This contest is not loaded.";
    name_broken(): "Nama ini berisi karakter rusak atau huruf dari aksara lain; ketik ulang.",
        "This name has a broken character or a letter of another script; type it again.";
    party_repeated(): "Partai ini muncul dua kali; hapus salah satunya.", "This party appears twice; remove one of them.";
    disqualified_not_loaded(): "Pembatalan tidak dimuat bersama pemilihan; hapus kunci ini, lalu pakai `rakit contests disqualify`.",
        "Disqualifications are not loaded with contests; remove this key, then use `rakit contests disqualify`.";
    option_repeated(): "Pilihan ini muncul dua kali.", "This option appears twice.";
    term_wrong(most): "Paling banyak {most} huruf A-Z, angka, spasi, titik, garis miring, atau tanda hubung.",
        "At most {most} letters A-Z, digits, spaces, dots, slashes or hyphens.";
    short_name_repeated(): "Nama singkat ini sudah dipakai peserta lain.", "Another contestant has this short name.";
    portraits_incomplete(): "Beri foto untuk semua peserta, atau tidak sama sekali.",
        "Give a portrait for all contestants, or for none.";
    profiles_with_parties(): "Pemilihan dengan daftar partai tidak dapat diberi nama singkat atau foto.",
        "A contest with party lists takes no short names or portraits.";
    image_not_uploaded(): "Unggah dahulu gambar JPEG, PNG, atau WebP ini ke /api/v1/attachments.",
        "First upload this JPEG, PNG or WebP image to /api/v1/attachments.";
    region_count_wrong(most): "Harus 1 sampai {most} wilayah.", "Must be 1 to {most} regions.";
    too_many_contestants(most): "Paling banyak {most} peserta.", "At most {most} contestants.";
    council_unknown(): "Harus pdpr, pdprdp, atau pdprdk yang dapilnya sudah dimuat.",
        "Must be pdpr, pdprdp or pdprdk, with its constituencies loaded.";
    constituency_foreign(): "Dapil ini bukan bagian dari pemilihan itu.",
        "This constituency is not part of that election.";
    seats_zero(): "Paling sedikit satu kursi.", "At least one seat.";
    amendment_reason_wrong(): "Tulis alasannya, 1 sampai 2.000 bita.", "Give the reason, in 1 to 2,000 bytes.";
    station_moved_too_often(most):
        "Satu permintaan boleh memindahkan satu TPS paling banyak {most} kali, karena riwayatnya disalin setiap kali. Pindahkan langsung ke kode terakhirnya.",
        "One request may move a station at most {most} time(s), because each move copies its history. Move it straight to its last code.";
    amendment_count_wrong(): "Harus 1 sampai 1.000 perubahan.", "Must be 1 to 1,000 amendments.";

    // Forms
    batch_size_wrong(most): "Harus ada 1 sampai {most} isian.", "Must be 1 to {most} items.";
    option_unknown(): "Pilihan ini tidak ada di surat suara.", "This option is not on the ballot.";
    options_differ(): "Harus ada tepat satu angka untuk setiap pilihan.", "Give exactly one number for each option.";
    count_too_large(most): "Kotak ini paling besar {most} (R03).", "This box holds at most {most} (R03).";
    total_beside_part(part): "Hanya boleh ada jika {part} null.", "Allowed only if {part} is null.";
    part_missing(): "Bagian ini harus diisi.", "This part must be filled in.";
    count_kind_unknown(): "Jenis penghitungan ini tidak dikenal.", "This kind of count is unknown.";
    reason_too_long(): "Alasan paling panjang 2.000 bita.", "A reason has at most 2,000 bytes.";
    reason_wrong(): "Alasan harus diisi, paling panjang 2.000 bita.", "Give a reason of at most 2,000 bytes.";
    too_many_attachments(): "Lampiran paling banyak 40.",
        "At most 40 attachments.";
    storage_unknown(): "Harus nodes, moving-to-bucket, bucket, atau moving-to-nodes.",
        "Must be nodes, moving-to-bucket, bucket or moving-to-nodes.";
    photo_count_wrong(most): "Harus 1 sampai {most} foto.", "Must be 1 to {most} photos.";
    certification_level_unknown(): "Harus district, regency, province, atau nation.",
        "Must be district, regency, province or nation.";
    state_unknown(): "Keadaan ini tidak dikenal.", "This state is unknown.";
    sms_empty(): "Sertakan paling sedikit satu teks dalam parts.", "Give at least one text in parts.";
    gateway_report_wrong(): "Bukan laporan gerbang SMS.", "Not the report of an SMS gateway.";
    gateway_report_too_large(): "Terlalu banyak atau terlalu panjang.", "Too many or too long.";

    // Errors in the fields of a complaint.
    complaint_kind_unknown(): "Harus wrong_number, unreadable_photo, wrong_station, atau other.",
        "Must be wrong_number, unreadable_photo, wrong_station or other.";
    complaint_revision_wrong(): "Harus revisi formulir yang dilihat, mulai 1.",
        "Must be the revision that was seen, from 1 on.";
    complaint_box_missing(): "Sebutkan kotak yang angkanya dibaca.", "Name the box whose number was read.";
    complaint_box_unknown(): "Formulir ini tidak mempunyai kotak itu.", "This form has no such box.";
    complaint_count_wrong(): "Sebutkan kotaknya; angkanya paling besar yang dapat ditulis di kotak TPS itu.",
        "Name the box, and give a number that fits into it.";
    complaint_text_wrong(): "Satu baris, paling panjang 500 bita, tanpa karakter kendali.",
        "One line of at most 500 bytes, without control characters.";
    complaint_text_missing(): "Tulis apa yang salah.", "Say what is wrong.";
    complaint_text_refused(): "Tulis dengan kalimat biasa dalam satu baris, tidak kosong dan tidak terlalu panjang.",
        "Write plain sentences in one line that is neither empty nor too long.";
    verdict_unknown(): "Harus accepted, declined, atau duplicate.", "Must be accepted, declined or duplicate.";
    verdict_text_wrong(): "Harus diisi: satu baris, paling panjang 1.000 bita, tanpa karakter kendali.",
        "Give one line of at most 1,000 bytes, without control characters.";

    // Operators' calls
    node_role_unknown(): "Harus voter, learner, atau edge.", "Must be voter, learner or edge.";
    node_differs_from_path(): "Harus sama dengan nomor di alamat.", "Must equal the number in the path.";
    too_many_nodes(): "Harus paling banyak 64 nomor simpul.", "Must be at most 64 numbers of nodes.";
    host_count_wrong(most): "Harus 1 sampai {most} nama.", "Must be 1 to {most} names.";
    log_settings_malformed(): "Harus objek dengan teks filter dan format.",
        "Must be an object with the texts filter and format.";
    log_settings_wrong(): "Format harus text atau json, dan filter seperti info,cluster=debug.",
        "The format must be text or json, and the filter like info,cluster=debug.";
    witness_malformed(): "Harus objek dengan teks key.", "Must be an object with the text key.";
    witness_key_wrong(): "Harus kunci saksi seperti yang dicetak rakit witness --print-key.",
        "Must be a witness key, as rakit witness --print-key prints it.";
    not_a_checkpoint(): "Harus checkpoint dari /log/totals.", "Must be a checkpoint from /log/totals.";
    stale_not_allow(): "Harus allow.", "Must be allow.";

    // Errors in a request's parameters, headers or body
    query_unreadable(): "Parameter tidak dapat dibaca.", "The parameters cannot be read.";
    parameter_missing(): "Parameter ini harus ada.", "This parameter is required.";
    parameter_repeated(): "Parameter ini hanya boleh sekali.", "This parameter may appear only once.";
    search_empty(): "Tulis yang dicari.", "Say what to search for.";
    cursor_wrong(): "Penanda ini tidak sah.", "This cursor is not valid.";
    consistency_unknown(): "Harus local, bounded, atau linearizable.", "Must be local, bounded or linearizable.";
    max_age_missing(): "Harus ada bersama bounded.", "Required with bounded.";
    header_repeated(): "Kepala ini hanya boleh sekali.", "This header may appear only once.";
    idempotency_key_wrong(): "Kepala ini harus ada satu kali dan berupa UUID.",
        "This header must appear once and be a UUID.";
    if_none_match_wrong(): "Hanya * yang diterima.", "Only * is accepted.";
    if_match_wrong(): "Harus satu revisi dalam tanda petik, mulai \"1\".",
        "Must be one revision in quotes, from \"1\" on.";
    if_match_missing(): "Langkah ini perlu If-Match dengan revisi.", "This step needs If-Match with a revision.";
    preconditions_conflict(): "If-Match dan If-None-Match tidak boleh bersama.",
        "If-Match and If-None-Match exclude each other.";
    site_name_wrong(most): "Harus 1 sampai {most} huruf kecil, angka, titik, - atau _.",
        "Must be 1 to {most} lower-case letters, digits, dots, - or _.";
    too_many_sites(most): "Paling banyak {most} lokasi.", "At most {most} sites.";
    event_id_wrong(): "Harus nomor kejadian yang terakhir dilihat.", "Must be the id of the last event seen.";
    range_wrong(): "Harus bytes=AWAL- atau bytes=AWAL-AKHIR, satu bagian saja.",
        "Must be one range: bytes=FIRST- or bytes=FIRST-LAST.";
    range_beyond_end(size): "Isinya hanya {size} bita.", "The content has only {size} bytes.";
    body_late(): "Isi tidak tiba pada waktunya.", "The body did not arrive in time.";
    body_cut(): "Isi terputus.", "The body was cut off.";
}
