//! Why an operator's call fails or a node is not ready. Each text continues a sentence, so it starts in lower case.

catalog! {
    OPERATIONS:

    // Leadership
    no_leader(): "belum ada pemimpin; coba lagi", "there is no leader now; try again";
    no_leader_elected(): "tidak ada pemimpin yang terpilih pada waktunya", "no leader was elected in time";
    not_the_leader(): "simpul ini bukan pemimpin lagi; coba lagi", "this node does not lead any more; try again";
    leader_changed(): "pemimpin berganti; lihat status lalu coba lagi",
        "leadership changed meanwhile; check the status and try again";
    leader_unreachable(node, error): "pemimpin {node} tidak menjawab: {error}", "leader {node}: {error}";
    no_successor(): "tidak ada anggota penuh lain yang hidup, lengkap lognya, dan boleh memimpin",
        "no other voter is online, caught up and allowed to lead";
    successor_late(): "tidak ada penerus yang mengambil alih pada waktunya; pemilihan pemimpin menyusul",
        "no successor took over in time; an election follows";
    successor_not_a_voter(node): "simpul {node} bukan anggota penuh", "node {node} is not a voter";
    successor_silent(node): "simpul {node} tidak menjawab", "node {node} does not answer";
    successor_behind(node, entries): "simpul {node} tertinggal {entries} entri",
        "node {node} is {entries} entries behind";
    successor_clock_wrong(node): "simpul {node} tidak boleh memimpin: jamnya salah",
        "node {node} must not lead: its clock is wrong";
    successor_state_wrong(node): "simpul {node} tidak boleh memimpin: keadaannya salah",
        "node {node} must not lead: its state is wrong";
    successor_draining(node): "simpul {node} tidak boleh memimpin: sedang diistirahatkan",
        "node {node} must not lead: it is draining";
    successor_disk_full(node): "simpul {node} tidak boleh memimpin: diskanya hampir penuh",
        "node {node} must not lead: its disk is nearly full";
    successor_unwilling(node): "simpul {node} melaporkan bahwa ia tidak boleh memimpin",
        "node {node} reports that it must not lead";

    // Members
    change_late(): "perubahan tidak selesai pada waktunya; lihat status",
        "the change did not finish in time; check the status";
    change_in_progress(): "perubahan anggota lain lebih dahulu; ulangi setelah selesai",
        "another change of members came first; ask again when it is done";
    cluster_name_differs(name): "nama klaster ini \"{name}\"", "the name of this cluster is \"{name}\"";
    site_risk(): "setelah perubahan ini, penghitungan tidak bertahan bila satu lokasi hilang; tidak ada yang berubah, accept_site_risk=true meneruskannya",
        "after this change, the count would not survive the loss of a site; nothing was changed, accept_site_risk=true goes on";
    incarnation_wrong(): "incarnation: 32 angka heksadesimal", "incarnation: 32 hexadecimal digits";
    number_not_allocated(node): "nomor {node} tidak pernah diberikan; lihat status",
        "number {node} was never given out; check the status";
    member_unknown(node): "simpul {node} bukan anggota", "node {node} is not a member";
    member_not_added(node): "simpul {node} bukan anggota; tambahkan dahulu",
        "node {node} is not a member; add it first";
    member_exists(node):
        "simpul {node} sudah menjadi anggota, dengan alamat atau inkarnasi lain; nomor tidak pernah dipakai dua kali: ambil yang baru",
        "node {node} is a member already, with another address or incarnation; numbers are never used twice: allocate a new one";
    member_differs(node): "inkarnasi atau peran simpul {node} berbeda; hanya alamat yang dapat diubah",
        "node {node} has another incarnation or role; only addresses can be changed";
    member_is_edge(node):
        "simpul {node} memakai sertifikat simpul tepi, yang tidak dapat memberi suara: beri sertifikat anggota penuh (`rakit ca issue`), nyalakan lagi, lalu ulangi",
        "node {node} runs with the certificate of an edge, which cannot vote: give it one of a voter (`rakit ca issue`), start it again, and ask once more";
    too_many_edges(most): "sudah ada {most} simpul tepi", "there are {most} edge nodes already";
    learner_behind(node): "simpul {node} belum menyusul; naikkan nanti",
        "node {node} has not caught up yet; promote it later";
    learner_lacks_attachments(node, count): "simpul {node} belum mengambil {count} lampiran; naikkan nanti",
        "node {node} has not fetched {count} attachments yet; promote it later";
    replaced_by_itself(node): "simpul {node} tidak dapat diganti dirinya sendiri",
        "node {node} cannot be replaced by itself";
    replaced_not_a_voter(node): "simpul {node} tidak memberi suara; naikkan yang lain",
        "node {node} does not vote; promote the other";
    replacement_votes(new, old):
        "simpul {new} sudah memberi suara dan tidak dapat mengganti anggota penuh lain; untuk mengecilkan klaster, keluarkan simpul {old}",
        "node {new} votes already: it cannot replace another voter; to shrink the cluster, remove node {old}";
    last_voter(): "anggota penuh terakhir tidak dapat dikeluarkan", "the last voter cannot be removed";
    too_few_voters(node, voters):
        "tanpa simpul {node} hanya tersisa {voters} anggota penuh dan tidak satu pun boleh gagal: naikkan simpul lain dahulu, atau ganti simpul ini; paksa hanya bila harus",
        "without node {node} only {voters} voters are left and none may fail: let another node vote first, or replace this one; force it only when you must";
    no_live_majority(voters, alive, missing):
        "mayoritas baru tidak hidup: dari simpul {voters} hanya {alive} yang menjawab, perlu {missing} lagi; pulihkan dahulu",
        "the new voters have no live majority: of nodes {voters} only {alive} answer, {missing} more must; bring them back first";
    attachments_without_voter(count):
        "{count} lampiran tidak akan ada di anggota penuh mana pun; tunggu sampai simpul lain mengambilnya",
        "{count} attachments would be on no voter; wait until the others have fetched them";
    attachments_without_majority(count):
        "{count} lampiran akan ada di kurang dari mayoritas; tunggu sampai simpul lain mengambilnya",
        "{count} attachments would be on less than a majority; wait until the others have fetched them";
    attachments_unchecked(node): "simpul {node} masih memeriksa lampirannya; coba lagi nanti",
        "node {node} is still checking its attachments; try again later";
    voters_incomplete():
        "terlalu sedikit simpul lain yang melaporkan semua lampiran; tunggu sampai mereka mengambilnya, dan perbarui rilis lama",
        "too few of the other voters report all attachments; wait until they have fetched them, and upgrade old releases";
    attachments_still_moving(node):
        "simpul {node} mungkin masih memegang foto yang belum pindah; selesaikan dulu `rakit attachments move`",
        "node {node} may still hold photos that have not moved; finish `rakit attachments move` first";
    bucket_failing(cause): "bucket tidak dapat dipakai: {cause}", "the bucket cannot be used: {cause}";
    bucket_differs(url):
        "foto klaster ini ada di {url}; perbaiki bucket.url, atau pakai --take-over bila seluruh isinya sudah disalin",
        "this cluster's photos are in {url}; correct bucket.url, or add --take-over if you have copied all of it";
    bucket_has_other_owner(cluster, epoch):
        "bucket ini milik klaster {cluster}, epoch {epoch}; pilih awalan lain, atau pakai --take-over bila klaster itu sudah berakhir",
        "the bucket belongs to cluster {cluster}, epoch {epoch}; choose another prefix, or add --take-over if that cluster has ended";
    bucket_not_scrubbed(cluster, epoch):
        "bucket ini milik klaster {cluster}, epoch {epoch}, jadi tidak diperiksa. Dalam latihan, biarkan saja; setelah bencana, ikuti docs/operating/bucket.md",
        "the bucket belongs to cluster {cluster}, epoch {epoch}, so it is not scrubbed. In a drill, leave it so; after a disaster, follow docs/operating/bucket.md";
    bucket_not_own():
        "bucket ini bukan bucket klaster ini, atau sudah diambil alih; perbaiki bucket.endpoint, atau ikuti docs/operating/bucket.md",
        "the bucket is not this cluster's, or was taken over; correct bucket.endpoint, or follow docs/operating/bucket.md";
    bucket_shared_with_clone():
        "bucket ini dipakai klaster ini dan klonanya, jadi tidak diperiksa; hentikan klonanya, lalu ikuti docs/operating/bucket.md",
        "this cluster and a clone of it have both used the bucket, so it is not scrubbed; stop the clone, then follow docs/operating/bucket.md";
    bucket_owner_alive():
        "pemilik bucket ini masih berjalan; hentikan dahulu. Dengan --from-living-owner, foto barunya akan dihapus",
        "the bucket's owner is running; stop it first. With --from-living-owner, its newer photos will be deleted";
    bucket_lacks_photos(missing, checked):
        "{missing} dari {checked} foto yang diperiksa tidak ada atau rusak di bucket ini; selesaikan penyalinannya, atau pakai --accept-missing",
        "{missing} of {checked} sampled photos are missing or damaged in this bucket; finish the copy, or add --accept-missing";
    storage_out_of_order(state): "langkah ini tidak dapat mengikuti keadaan {state}; jalankan lagi `rakit attachments move`",
        "this step cannot follow the state {state}; run `rakit attachments move` again";
    attachments_not_reported(node):
        "simpul {node} hidup tetapi tidak melaporkan lampirannya; periksa diskanya, atau hentikan",
        "node {node} runs but does not report its attachments; check its disk, or stop it";

    // Sites
    site_without_voter(site): "tidak ada anggota penuh di lokasi {site}; lihat lokasinya dengan `rakit node list`",
        "no voter is at site {site}; see the sites with `rakit node list`";

    // Messages about feature levels
    member_too_old(node, release):
        "simpul {node} menjalankan rilis {release}; perbarui lewat 0.5.0, atau hentikan semua simpul dahulu",
        "node {node} runs release {release}; upgrade through 0.5.0, or stop all nodes first";
    level_below_floor(level, floor):
        "tingkat fitur klaster {level}, rilis ini melayani mulai {floor}; tingkatnya naik sendiri begitu semua simpul yang hidup menjalankan rilis ini",
        "the cluster is at feature level {level}, this release serves from {floor} on; the level rises by itself once all running nodes have this release";
    release_unsupported(node, oldest, newest, level):
        "rilis simpul {node} mengenal tingkat {oldest} sampai {newest}, klaster di tingkat {level}; jalankan dahulu rilis simpul lain di sana",
        "node {node} runs a release that supports levels {oldest} to {newest}, the cluster is at {level}; start the release of the others there first";
    release_too_old(node, newest): "simpul {node} hanya mengenal tingkat sampai {newest}; perbarui dahulu",
        "node {node} supports levels up to {newest}; upgrade it first";
    release_not_reported(node): "simpul {node} belum melaporkan tingkat yang dikenalnya; nyalakan lalu coba lagi",
        "node {node} has not reported which levels it supports; start it and try again";
    release_unknown(nodes):
        "simpul {nodes} tidak menjawab, jadi rilisnya tidak diketahui; nyalakan atau keluarkan dahulu",
        "no answer from node {nodes}: its release is unknown; start or remove it first";

    // Errors of writes that a node proposes itself
    write_no_leader(): "tidak ada pemimpin pada waktunya", "no leader within the deadline";
    write_overloaded(): "terlalu banyak penulisan sedang berjalan", "too many writes are in flight";
    write_disk_full(): "diska mayoritas anggota penuh hampir penuh", "a majority of the voters is low on disk space";
    write_unknown(): "hasilnya belum diketahui", "the outcome is not known";

    // Backups and diagnosis
    backup_unconfirmed(): "tidak ada pemimpin yang memastikan bahwa keadaan simpul ini mutakhir",
        "no leader confirms that this node's state is current";
    backup_quarantined(reason): "keadaan simpul ini dikarantina ({reason}): ambil cadangan dari simpul lain",
        "this node's state is quarantined ({reason}): take the backup from another node";
    backup_of_other_history(): "cadangan itu bukan dari klaster dan epoch ini",
        "that backup is not of this cluster and epoch";
    follower_name_wrong(most): "nama paling panjang {most} karakter: huruf, angka, dan . _ - : /",
        "a name has at most {most} characters: letters, digits, and . _ - : /";
    backups_busy(): "cadangan lain sedang diambil; coba lagi", "other backups are being fetched; try again";
    hash_not_remembered():
        "tidak ada hash yang diingat di indeks itu; GET /api/v1/state-hash/points mendaftar yang ada",
        "no hash is remembered at that index; GET /api/v1/state-hash/points lists those that are";
    profiler_busy(error):
        "profiler tidak berjalan ({error}); ia mengambil satu profil sekali waktu dan memerlukan TMPDIR",
        "the profiler did not start ({error}); it takes one profile at a time and needs TMPDIR";

    // Readiness
    node_stopping(): "simpul ini akan berhenti", "this node is about to stop";
    node_draining(): "operator sedang mengistirahatkan simpul ini; batalkan dengan `rakit node resume`",
        "an operator is draining this node; `rakit node resume` takes that back";
    node_removed(): "simpul ini sudah dikeluarkan, atau belum menyusul saat ia bergabung",
        "this node was removed, or has not caught up with its joining";
    node_without_state(): "simpul ini belum punya keadaan", "this node has no state yet";
    node_receiving_state(bytes): "simpul ini sedang menerima keadaan pertamanya, sudah {bytes} bita",
        "this node is receiving its first state, {bytes} bytes so far";
    node_quarantined(reason):
        "keadaan simpul ini dikarantina: {reason}; simpan datanya, lalu ikuti docs/operating/recover.md",
        "this node's state is quarantined: {reason}; keep its data, and follow docs/operating/recover.md";
    node_without_pages(): "halaman utama belum dibuat", "the top pages are not rendered yet";
    node_is_edge(): "simpul tepi ini hanya membaca; arahkan petugas ke anggota penuh",
        "this node is an edge and only reads; send officers to a voter";
    node_not_founded(): "simpul ini belum melihat pendirian klaster, yang memerlukan simpul 1 dan mayoritas",
        "this node has not seen the cluster's founding yet, which needs node 1 and a majority";
    node_not_recovered(): "simpul ini belum menyusul keadaannya sebelum berhenti",
        "this node has not caught up with what it may have answered before its last stop";
    node_time_behind(minutes): "waktu log tertinggal {minutes} menit; pemimpin menyusulnya setelah jamnya tersinkron, paling lama tiga menit lagi",
        "log time is {minutes} min behind; the leader catches up once its clock is synchronised, or within three minutes";
    node_never_heard_leader(): "pemimpin belum terdengar sejak simpul menyala", "no leader was heard since the start";
    node_lost_leader(age_ms): "pemimpin dengan mayoritas terakhir terdengar {age_ms} ms yang lalu",
        "a leader with a majority was last heard {age_ms} ms ago";
    node_disk_full(bytes): "diska tersisa {bytes} bita; kosongkan tempat", "{bytes} bytes are free; make room";
    node_frozen(): "putaran utama tidak menjawab; nyalakan ulang simpul ini",
        "the main loop does not respond; restart this node";
}
