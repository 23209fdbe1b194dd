//! Why the API refuses a whole request.

catalog! {
    REFUSALS:

    // Resources that do not exist
    station_unknown(): "TPS ini tidak ada di daftar.", "This station is not registered.";
    region_unknown(): "Wilayah ini tidak ada di daftar.", "This region is not registered.";
    contest_unknown(): "Pemilihan ini tidak ada.", "This contest does not exist.";
    contest_not_at_station(): "Pemilihan ini tidak diadakan di TPS itu.", "This contest is not held at that station.";
    contest_not_in_region(): "Pemilihan ini tidak diadakan di wilayah itu.", "This contest is not held in that region.";
    seats_not_enabled(): "Perkiraan kursi tidak diaktifkan untuk dewan ini.",
        "The seat estimate is off for this council.";
    request_unknown(): "Tidak ada permintaan dengan kunci ini dari akun itu. Kunci disimpan paling sedikit 48 jam.",
        "That account sent no request with this key. Keys are kept for at least 48 hours.";
    import_unknown(): "Tidak ada formulir dari impor ini. Periksa pengenalnya; mungkin juga impor itu tidak menyimpan apa pun.",
        "No form is from this import. Check the identifier; the import may also have stored nothing.";
    history_replaced(epoch): "Riwayat sekarang bernomor {epoch}; mulailah dari 0.",
        "The history now has the number {epoch}; start from 0.";

    // Refusals by the HTTP layer, not by a route
    content_changed(): "Isinya tidak cocok dengan If-Match.", "The content does not match If-Match.";
    host_wrong(): "Kepala Host harus sah dan ada tepat satu kali.", "The header Host must be valid and appear once.";
    request_late(): "Permintaan tidak selesai pada waktunya. Ulangi dengan kunci yang sama.",
        "The request did not finish in time. Retry with the same key.";

    // Refusals that concern accounts and limits
    account_unknown(): "Akun ini tidak ada.", "This account does not exist.";
    username_taken(): "Nama akun ini sudah dipakai. Pakai nama lain, atau atur ulang akun itu.",
        "This user name is taken. Use another, or reset that account.";
    sign_in_failed(): "Nama akun, kata sandi, atau kode tidak cocok. Periksa lalu coba lagi.",
        "The user name, password or code is wrong. Check them and try again.";
    code_expired(days): "Kode ini tidak dipakai dalam {days} hari, jadi tidak berlaku lagi. Minta kartu baru kepada admin.",
        "This code was not used within {days} days, so it has expired. Ask an admin for a new card.";
    code_for_desk(): "Kode ini untuk meja petugas, bukan aplikasi entri. Kode belum terpakai.",
        "This code is for the back office, not the entry app. It is still unused.";
    code_for_entry_app(): "Kode ini untuk aplikasi entri, bukan meja petugas. Kode belum terpakai.",
        "This code is for the entry app, not the back office. It is still unused.";
    password_wrong(): "Kata sandi yang sekarang tidak cocok.", "The current password is wrong.";
    second_factor_exists(): "Faktor kedua sudah ada; cabut dahulu.",
        "There is a second factor already; remove it first.";
    second_factor_missing(): "Belum ada faktor kedua.", "There is no second factor.";
    second_factor_wrong(): "Kode autentikator tidak cocok. Periksa jam telepon.",
        "The six-digit code is wrong. Check the phone's clock.";
    account_rate_exceeded(): "Akun ini mengirim terlalu banyak dalam 10 menit (R30).",
        "This account has sent too much in 10 minutes (R30).";
    address_busy(): "Terlalu banyak permintaan sekaligus dari alamat ini.",
        "Too many requests at once from this address.";
    sms_rate_exceeded(): "Terlalu banyak SMS untuk akun ini dalam 10 menit.",
        "Too many SMS for this account in 10 minutes.";
    sms_not_enabled(): "SMS belum diaktifkan di simpul ini. Isi sms.numbers di pengaturannya.",
        "SMS is off on this node. Set sms.numbers in its settings.";

    // Forms
    same_person(): "Langkah ini harus diambil akun lain daripada yang mengisi atau membaca formulir.",
        "This step needs an account that has neither entered nor read the form.";
    confirmation_needs_both(): "Konfirmasi perlu alasan dan foto formulir.",
        "A confirmation needs a reason and a photo of the form.";
    confirmation_needs_reason(): "Konfirmasi perlu alasan.", "A confirmation needs a reason.";
    confirmation_needs_photo(): "Konfirmasi perlu foto formulir.", "A confirmation needs a photo of the form.";
    correction_needs_reason(): "Koreksi ini perlu alasan. Tulis alasannya, lalu kirim lagi dengan kunci baru.",
        "This correction needs a reason. Give one, and send it again with a new key.";
    outcome_unknown(): "Hasilnya belum diketahui: mungkin sudah tersimpan. Ulangi dengan kunci yang sama.",
        "The outcome is unknown: it may be stored. Retry with the same key.";

    // Amendments and rehearsals
    station_withdrawn(): "TPS ini ditarik: tidak ada pemungutan suara di sini.",
        "This station is withdrawn: no vote is held here.";
    station_merged(station): "TPS ini digabung ke TPS {station}.", "This station was merged into station {station}.";
    station_moved(station): "TPS ini sekarang berkode {station}.", "This station now has the code {station}.";
    region_missing(region):
        "Wilayah {region} tidak ada atau sudah dibubarkan. Periksa kodenya, atau pulihkan wilayah itu.",
        "Region {region} does not exist or is dissolved. Check the code, or restore that region.";
    region_has_forms(region):
        "Wilayah {region} sudah mempunyai formulir pemilihan ini. Biarkan wilayah itu dalam daftar.",
        "Region {region} has forms of this contest. Keep it in the list.";
    region_has_stations(): "Wilayah ini masih mempunyai TPS. Pindahkan atau tarik TPS itu lebih dahulu.",
        "This region still has stations. Move or withdraw them first.";
    contest_not_at_target(contest):
        "TPS ini mempunyai formulir {contest}, yang tidak diadakan di tempat baru. Tambahkan wilayah baru itu ke {contest} lebih dahulu.",
        "This station has a form of {contest}, which is not held at the new place. Add the new region to {contest} first.";
    contest_retired(): "Pemilihan ini sudah ditutup, jadi tidak menerima formulir atau perubahan.",
        "This contest is retired and takes no forms or changes.";
    options_have_forms():
        "Sudah ada formulir, jadi pilihan tidak dapat ditambah atau dihapus. Ganti pemilihannya dengan `rakit contests replace`.",
        "There are forms, so options cannot be added or removed. Replace the contest with `rakit contests replace`.";
    target_unfit(): "Tujuannya harus TPS atau wilayah lain yang aktif dan sejenis. Periksa kodenya.",
        "The target must be another active station or region of the same kind. Check the code.";
    code_taken(): "Kode baru itu sudah dipakai. Pilih kode lain.", "The new code is taken. Choose another.";
    rehearsal_after_forms():
        "Latihan hanya dapat dimulai selama pemilihan yang terbuka belum mempunyai formulir. Tutup yang sudah selesai dengan `rakit contests retire`.",
        "A rehearsal can begin only before the first form of the open contests. Close finished ones with `rakit contests retire`.";
    rehearsal_on_poll_day():
        "Hari pemungutan suara sudah tiba, jadi setiap formulir adalah hasil sebenarnya. Jika harinya keliru, perbaiki lebih dahulu.",
        "The poll day has begun, so every form is real. If that day is wrong, correct it first.";
    before_poll_day():
        "Hari pemungutan suara belum tiba, dan tidak ada latihan, karena pemilihan lain masih terbuka. Formulir ini tidak disimpan.",
        "The poll day has not come, and no rehearsal runs, because another contest is still open. This form was not stored.";
    count_opening(): "Formulir latihan sedang dihapus untuk hari pemungutan suara. Kirim lagi sebentar lagi.",
        "The practice forms are being removed for the poll day. Send it again in a moment.";
    new_vote():
        "Sudah ada formulir, jadi hari pemungutan yang akan datang berarti pemungutan baru. Buka dengan `rakit setup` atau `rakit contests replace`.",
        "There are forms, so a poll day in the future is a new vote. Open it with `rakit setup` or `rakit contests replace`.";
    closed_for_good():
        "Pemilihan ini tidak dapat dibuka lagi: TPS-nya sudah berubah, atau latihan pemilihan berikutnya sedang berjalan.",
        "This contest cannot open again: its stations have changed, or the next election's rehearsal runs.";
    count_public(): "Hitungan ini tidak dapat dirahasiakan lagi: formulir sungguhannya sudah terbuka untuk umum.",
        "This count cannot become private: its real forms are public already.";
    count_private(): "Hitungan ini belum dibuka untuk umum. Hasilnya hanya dapat dibaca dengan akun meja petugas.",
        "This count is private. Only an account of the back office reads its results.";
    station_has_form(): "TPS ini sudah mempunyai formulir pemilihan ini. Minta pengesah menahan formulir itu.",
        "This station has a form of this contest. Have a certifier hold that form.";
    rehearsal_ending(): "Formulir latihan sedang dihapus. Kirim lagi setelah `rakit rehearsal end` selesai.",
        "The rehearsal's forms are being deleted. Send it again when `rakit rehearsal end` is done.";
    option_not_on_ballot(): "Pemilihan ini tidak punya pilihan dengan id itu.", "This contest has no option with that id.";
    entry_full(): "Bagian ini tidak muat dalam satu entri log dan tidak disimpan. Kirim lagi.",
        "This part did not fit into one log entry, and was not stored. Send it again.";
    too_much_work():
        "Perubahan ini menulis ulang terlalu banyak formulir atau riwayat sekaligus. Kirim lebih sedikit TPS per permintaan. Jika satu TPS tidak dapat dipindahkan, tarik TPS itu, buat TPS baru, lalu isi lagi formulirnya.",
        "This change rewrites too many forms or too much history at once. Send fewer stations in one request. If a single station cannot be moved, withdraw it, define the new one, and enter its forms again.";
    rehearsal_over():
        "Kiriman ini berasal dari latihan yang sudah selesai dan tidak dihitung. Jika ini hasil sebenarnya, periksa jam perangkat, lalu isi lagi.",
        "This was made during a rehearsal that has ended, and does not count. If it is a real result, check the device's clock and enter it again.";

    // Attachments
    attachment_not_found(): "Lampiran ini tidak ada, atau belum ada formulir yang menyebutnya.",
        "This attachment does not exist, or no form names it yet.";
    attachment_not_uploaded(): "Lampiran ini belum diunggah atau sudah dihapus; unggah lagi, lalu kirim.",
        "This attachment was not uploaded or is deleted; upload it again, then send the form.";
    attachment_withdrawn():
        "Lampiran ini ditarik: pemindai menemukan isi berbahaya di dalamnya. Formulirnya tetap berlaku.",
        "This attachment is withdrawn: the scanner found malware in it. The form still counts.";
    attachment_taken_down(): "Lampiran ini ditarik oleh penyelenggara. Formulirnya tetap berlaku.",
        "The organiser has withdrawn this attachment. The form still counts.";
    upload_taken_down(): "Foto ini sudah ditarik oleh penyelenggara; kirim foto lain dari formulirnya.",
        "The organiser has withdrawn this photo; send another photo of the form.";
    attachment_lost(): "Lampiran ini hilang: tidak ada simpul yang memilikinya. Formulirnya tetap berlaku.",
        "This attachment is lost: no node has it. The form still counts.";
    attachment_not_held(): "Lampiran belum tersimpan di cukup banyak server. Ulangi dengan kunci yang sama.",
        "The attachment is not on enough nodes yet. Retry with the same key.";
    attachment_too_large(): "Lampiran paling besar 10 MiB; kecilkan fotonya.",
        "An attachment has at most 10 MiB; make the photo smaller.";
    upload_not_replicated(): "Lampiran belum tersimpan di cukup banyak server. Unggah lagi berkas yang sama.",
        "The attachment is not on enough nodes yet. Upload the same file again.";
    upload_disk_full(): "Ruang untuk lampiran habis di simpul ini; unggah di simpul lain dan hubungi operator.",
        "This node has no space for attachments; upload at another node, and notify the operator.";
    bucket_unavailable(): "Penyimpanan foto sedang tidak tersedia; coba lagi sebentar lagi. Angka tetap dapat dikirim.",
        "The photo storage is unavailable; try again shortly. Numbers can still be sent.";
    upload_late(): "Berkas tidak tiba pada waktunya; coba lagi di jaringan yang lebih baik.",
        "The file did not arrive in time; try again on a better network.";
    upload_cut(): "Berkas terputus di tengah jalan; unggah lagi.", "The file was cut off; upload it again.";
    upload_type_wrong():
        "Kirim foto sebagai image/jpeg, image/png, atau image/webp, atau pindaian sebagai application/pdf.",
        "Send a photo as image/jpeg, image/png or image/webp, or a scan as application/pdf.";
    upload_unreadable(): "Berkas ini tidak dapat dibaca; foto ulang formulirnya, lalu unggah lagi.",
        "This file cannot be read; photograph the form again, and upload that.";
    photo_damaged(): "Gambar ini rusak atau tidak lengkap; foto ulang formulirnya, lalu unggah lagi.",
        "This picture is damaged or incomplete; photograph the form again, and upload that.";
    photo_too_many_pixels(): "Gambar paling besar 40 megapiksel; kecilkan ukurannya, lalu unggah lagi.",
        "A picture has at most 40 megapixels; make it smaller, and upload it again.";
    pdf_damaged(): "PDF ini rusak atau tidak lengkap; pindai ulang, atau kirim foto JPEG.",
        "This PDF is damaged or incomplete; scan again, or send a JPEG photo.";
    pdf_locked(): "PDF ini terkunci atau tersandi; simpan tanpa kata sandi, atau kirim foto JPEG.",
        "This PDF is locked or encrypted; save it without a password, or send a JPEG photo.";
    pdf_active(part): "PDF ini berisi bagian aktif ({part}); cetak ulang menjadi PDF biasa, atau kirim foto JPEG.",
        "This PDF has an active part ({part}); print it to a plain PDF, or send a JPEG photo.";
    pdf_metadata(): "Data lokasi dan pemilik tidak dapat dihapus dari gambar dalam PDF ini; kirim foto JPEG.",
        "Location and owner cannot be removed from an image in this PDF; send a JPEG photo.";
    pdf_too_complex(pages_max):
        "PDF ini terlalu rumit: paling banyak {pages_max} halaman hasil pindai; bagi berkasnya, atau kirim foto JPEG.",
        "This PDF is too complex: at most {pages_max} scanned pages; split it, or send a JPEG photo.";

    // Complaints
    complaint_unknown(): "Laporan dengan nomor ini tidak ada.", "No complaint has this number.";
    complaint_answered(): "Laporan ini sudah dijawab.", "This complaint is answered already.";
    complaint_without_text(): "Laporan ini tidak mempunyai keterangan, atau keterangannya sudah ditarik.",
        "This complaint has no text, or its text is withdrawn.";
    complaint_rate_exceeded(count, minutes):
        "Dari alamat ini sudah {count} laporan dalam 10 menit. Coba lagi dalam {minutes} menit.",
        "This address has sent {count} complaints in 10 minutes. Try again in {minutes} minutes.";
    complaint_kind_missing(): "Pilih jenis kesalahannya.", "Choose the kind of error.";
    complaint_number_unnamed(): "Pilih kotak yang angkanya salah, atau tulis keterangannya.",
        "Choose the box with the wrong number, or describe the error.";
    complaint_too_long(excess): "Keterangan terlalu panjang. Hapus sedikitnya {excess} huruf atau emoji dari bagian akhirnya.",
        "The text is too long. Delete at least {excess} letters or emoji from its end.";
    complaint_form_changed():
        "Formulir ini baru saja berubah. Periksa angka terbarunya di bawah; kalau masih salah, kirim laporan sekali lagi.",
        "This form has just changed. Check its new numbers below; if it is still wrong, send the complaint again.";
    complaint_cross_site(): "Permintaan ini dikirim halaman situs lain. Buka halaman laporannya di sini.",
        "A page of another site sent this request. Open the complaint page here.";
    complaint_unreadable(): "Isian tidak dapat dibaca. Isi sekali lagi.",
        "The entries cannot be read. Fill them in again.";
    complaint_page_expired(): "Halaman ini sudah lama terbuka. Periksa isiannya, lalu kirim sekali lagi.",
        "This page was open for too long. Check the entries, and send them again.";

    // Exports
    export_unknown(): "Berkas ini tidak ada. Contoh: /api/v1/exports/ppwp/3175.csv",
        "This file does not exist. Example: /api/v1/exports/ppwp/3175.csv";
    workbook_too_large(stations_max):
        "Buku kerja memuat paling banyak {stations_max} TPS. Ambil .csv, atau wilayah yang lebih kecil.",
        "A workbook holds at most {stations_max} stations. Take .csv, or a smaller region.";
    exports_busy(): "Terlalu banyak berkas sedang dibuat. Coba lagi sebentar.",
        "Too many files are being made. Try again shortly.";
    exports_unread(): "Terlalu banyak berkas masih diambil orang lain. Coba lagi sebentar.",
        "Too many files are still being downloaded. Try again shortly.";
    export_pending(): "Berkas ini sedang dibuat. Coba lagi sebentar; ia akan sudah siap.",
        "This file is being made. Try again shortly.";
    export_pending_at(index):
        "Berkas ini sedang dibuat. Ambil sebentar lagi dengan ?consistency=local&min_index={index}.",
        "This file is being made. Fetch it shortly with ?consistency=local&min_index={index}.";

    // The transparency log
    log_unsigned(): "Log ini belum punya checkpoint yang ditandatangani.",
        "The log has no signed checkpoint yet.";
    form_not_in_log(): "Formulir ini tidak ada di log.", "This form is not in the log.";
    form_awaits_checkpoint(): "Formulir ini menunggu checkpoint berikutnya.",
        "This form waits for the next checkpoint.";
    log_key_missing(): "Simpul ini tidak punya kunci log: hanya anggota penuh.",
        "This node has no log key: only voters have one.";
    log_key_unannounced(): "Kunci baru sudah disimpan, dan akan diumumkan begitu ada pemimpin.",
        "The new key is stored. It is announced once there is a leader.";
    too_many_witnesses(most): "Sudah ada {most} saksi. Hapus satu dahulu.",
        "There are {most} witnesses already. Remove one first.";
    witness_key_taken(witness): "Kunci ini milik saksi {witness}.", "This key belongs to the witness {witness}.";
    witness_unknown(): "Saksi ini tidak terdaftar.", "This witness is not registered.";
    witnesses_unknown(): "Tidak ada saksi terdaftar yang dimaksud.", "No registered witness matches.";
    checkpoint_of_other_log(): "Checkpoint ini dari log lain.", "This checkpoint is of another log.";
    checkpoint_not_cosigned(): "Tidak ada tanda tangan sah dari saksi terdaftar.",
        "There is no valid signature of a registered witness.";
    checkpoint_ahead(): "Simpul ini belum sampai ke checkpoint itu.", "This node has not reached that checkpoint.";
    checkpoint_foreign(): "Checkpoint ini bukan bagian dari log ini.", "This checkpoint is not part of this log.";

    // Nodes and feature levels
    state_quarantined():
        "Data di simpul ini terbukti berbeda dari simpul lain dan tidak ditampilkan. Pakai simpul lain.",
        "This node's data differs from the others and is not served. Use another node.";
    edge_behind(url): "Simpul tepi ini belum sampai ke indeks itu. Tanyakan ke {url}.",
        "This edge has not reached that index. Ask {url}.";
    already_founded(): "Klaster ini sudah didirikan.", "This cluster is founded already.";
    already_in_cluster():
        "Simpul ini sudah milik sebuah klaster; klaster baru didirikan dengan rakit init di direktori kosong.",
        "This node belongs to a cluster already; rakit init makes a new one in an empty directory.";
    level_too_low(level): "Perlu tingkat fitur yang lebih tinggi daripada {level}. Naikkan dengan `rakit level raise`.",
        "This needs a feature level above {level}. Raise it with `rakit level raise`.";
    level_out_of_order(level): "Tingkat fitur sekarang {level}; hanya dapat dinaikkan satu.",
        "The feature level is {level}; it can only be raised by one.";
    host_not_local(): "Listener ini hanya menjawab di localhost atau alamat IP, mis. http://127.0.0.1:8083.",
        "This listener answers only at localhost or an IP address, such as http://127.0.0.1:8083.";
    certificate_role_too_low(needed, role): "Perlu peran {needed}; sertifikat ini berperan {role}.",
        "This needs the role {needed}; the certificate has the role {role}.";
    too_many_invitations(): "Terlalu banyak undangan yang terbuka; tunggu sampai ada yang selesai atau kedaluwarsa.",
        "Too many invitations are open; wait until one ends or expires.";
    invitation_not_requested(): "Belum ada permintaan untuk undangan ini, atau sudah dijawab.",
        "This invitation has no request yet, or it is answered.";
    invitation_unknown(): "Undangan tidak dikenal simpul ini atau kedaluwarsa; mintalah yang baru kepada operator.",
        "The invitation is unknown to this node or has expired; ask the operator for a new one.";
    invitation_used(): "Undangan ini sudah dipakai; mintalah yang baru kepada operator.",
        "This invitation is used; ask the operator for a new one.";
    backup_not_offered(): "Cadangan ini tidak ditawarkan lagi; mintalah yang baru di /api/v1/backup.",
        "This backup is not offered any more; ask for a new one at /api/v1/backup.";
}
