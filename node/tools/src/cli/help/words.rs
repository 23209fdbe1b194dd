//! Help texts of the commands that create, load and inspect a cluster.

/// Indonesian and English.
pub(super) const PAIRS: &[(&str, &str)] = &[
    (
        "Rekapitulasi suara pemilu yang direplikasi: simpul, alat, dan demo",
        "Election tallies, replicated: a node, its tools and a demo",
    ),
    ("Menjawab dengan JSON di keluaran standar", "Print the result as JSON on standard output"),
    ("Menjalankan simpul sampai dihentikan", "Run a node until it receives a stop signal"),
    (
        "Membuat data simpul-simpul pertama klaster baru dan administrator pertamanya",
        "Create a new cluster's first nodes and its first administrator",
    ),
    (
        "Membuat data satu simpul tambahan untuk klaster yang sedang berjalan",
        "Create the data of a new node for a running cluster",
    ),
    (
        "Menampilkan simpul, pemimpin, dan kemajuan masing-masing",
        "Show the nodes, the leader and each node's progress",
    ),
    ("Membandingkan keadaan semua simpul di satu indeks", "Compare the states of all nodes at one index"),
    (
        "Menanyai semua simpul dan membandingkan; tanpa ini satu saja",
        "Query all nodes and compare; default: one node",
    ),
    (
        "Memeriksa seluruh data simpul yang tidak berjalan tanpa mengubahnya",
        "Check the data of a stopped node without changing it",
    ),
    ("Direktori data simpul", "Data directory of the node"),
    ("Memuat wilayah, kontes, akun, dan suara", "Load regions, contests, accounts and tallies"),
    ("Mengurus foto dan pindaian formulir", "Maintain photos and scans of forms"),
    (
        "Memindai ulang semua lampiran tersimpan dengan pemindai virus",
        "Scan all stored attachments for viruses again",
    ),
    ("Membuat data klaster baru dari cadangan", "Create the data of a new cluster from a backup"),
    ("Memulihkan klaster setelah mayoritas hilang", "Recover after the loss of a majority"),
    (
        "Direktori cadangan, dibuat bila belum ada; atau alamat S3",
        "Directory of backups, created if missing; or an S3 address",
    ),
    ("Direktori cadangan, atau alamat S3", "Directory of backups, or an S3 address"),
    ("Memeriksa setiap bita dan baris sebuah cadangan", "Check every byte and row of a backup"),
    ("Nama cadangan; tanpa ini yang terbaru", "Name of the backup; default: the newest"),
    ("Nama klaster baru; tanpa ini nama klaster lama", "Name of the new cluster; default: the old name"),
    (
        "Melihat data semua simpul yang selamat, mengusulkan yang terbaik, menyebut apa yang mungkin hilang",
        "Compare the data of all survivors, propose the best, and show what may be lost",
    ),
    (
        "Membuat klaster baru dengan satu simpul dari data yang terbaik",
        "Create a single-node cluster from the best survivor",
    ),
    (
        "Direktori data simpul yang selamat dan sudah dihentikan; boleh berulang",
        "Data directory of a survivor that is stopped; may be repeated",
    ),
    ("Direktori data sumber pemulihan; hanya dibaca", "Data directory to recover from; it is only read"),
    (
        "Direktori data simpul lain yang selamat; boleh berulang",
        "Data directory of another survivor; may be repeated",
    ),
    (
        "Nomor pemilih yang dilepas untuk selamanya; semua harus disebut",
        "Number of a permanently lost voter; name all of them",
    ),
    ("Nama klaster, diketik sebagai konfirmasi", "Name of the cluster, typed to confirm"),
    (
        "Pengaturan simpul itu; direktori datanya harus kosong",
        "Settings of the node; its data directory must be empty",
    ),
    ("Membuat otoritas sertifikat dan sertifikat", "Create a certificate authority and certificates"),
    ("Memeriksa atau menampilkan pengaturan", "Check or show settings"),
    (
        "Menyalakan klaster di mesin ini dan memainkan penghitungan 2024",
        "Start a cluster on this machine and play the count of 2024 into it",
    ),
    ("Membuat otoritas sertifikat untuk klaster baru", "Create the certificate authority of a new cluster"),
    (
        "Mengganti otoritas selagi klaster berjalan: membuat yang baru dan berkas berisi keduanya",
        "Rotate the authority while the cluster runs: creates a new one and a bundle of both",
    ),
    (
        "Mengakhirinya: mengeluarkan otoritas lama dari berkas itu",
        "Finish the rotation: remove the old authority from the bundle",
    ),
    (
        "Mencabut sertifikat dan menulis daftar pencabutan",
        "Revoke a certificate and write the revocation list",
    ),
    ("Sertifikat yang dicabut (PEM)", "The certificate to revoke (PEM)"),
    (
        "Berkas daftar; setiap simpul menyebutnya sebagai tls.crl",
        "File for the revocation list; set it as tls.crl on every node",
    ),
    ("Menerbitkan sertifikat satu simpul", "Issue the certificates of one node"),
    ("Direktori otoritas sertifikat", "Directory of the certificate authority"),
    ("Nama klaster", "Name of the cluster"),
    ("Nomor simpul", "Number of the node"),
    ("Simpul tepi: hanya membaca", "An edge node: reads only"),
    (
        "Nama host atau alamat IP tempat simpul dijangkau; boleh berulang",
        "Host name or IP address under which the node is reached; may be repeated",
    ),
    ("Direktori hasil", "Directory for the result"),
    (
        "Menampilkan pengaturan yang berlaku: berkas, lingkungan, lalu --set",
        "Show the settings in force: file, environment, then --set",
    ),
    ("Berkas pengaturan (TOML)", "Settings file (TOML)"),
    ("Mengganti satu pengaturan; boleh berulang", "Override one setting; may be repeated"),
    (
        "Direktori untuk seluruh klaster: otoritas dan satu direktori per simpul",
        "Directory for the whole cluster: the authority and one directory per node",
    ),
    ("Banyaknya simpul", "Number of nodes"),
    (
        "Porta pertama: simpul i memakai P+10i (publik), +1 (petugas), +2 (antarsimpul), +3 (operator)",
        "First port: node i takes P+10i (public), +1 (officer), +2 (peer), +3 (ops)",
    ),
    (
        "Alamat simpul, berulang sesuai urutan; satu alamat berarti semua di mesin itu",
        "Address of a node, repeated in node order; a single address puts all nodes on that machine",
    ),
    (
        "Tingkat fitur awal; dengan tingkat lebih rendah, rilis lama tetap dapat dipakai",
        "Feature level to start at; a lower one keeps older releases usable",
    ),
    ("Nama administrator pertama", "User name of the first administrator"),
    (
        "Berkas kata sandi administrator; tanpa ini dibaca dari masukan standar",
        "File with the administrator's password; default: standard input",
    ),
    (
        "Pengaturan simpul pertama, untuk klaster satu simpul",
        "Settings of the first node, for a cluster of one",
    ),
    (
        "Sertifikat yang ditunjukkan kepada listener ops, dari otoritas klaster ini (PEM)",
        "Client certificate for the ops listener, issued by this cluster's authority (PEM)",
    ),
    ("Kunci sertifikat itu (PEM)", "Key of that certificate (PEM)"),
    (
        "Mengundang satu simpul baru dan menunggu sampai ia bergabung",
        "Invite one new node and wait until it has joined",
    ),
    (
        "Memberi hak suara kepada simpul belajar yang sudah menyusul",
        "Let a learner vote once it has caught up",
    ),
    (
        "Melakukannya walau tersisa kurang dari tiga pemilik suara; perlu --name",
        "Remove it even if fewer than three voters remain; needs --name",
    ),
    (
        "Memberi hak suara kepada simpul belajar di tempat simpul lain, mati atau hidup",
        "Replace a node, dead or alive, with a learner that has caught up",
    ),
    ("Nomor simpul yang diganti", "Number of the node to replace"),
    ("Nomor simpul belajar", "Number of the learner"),
    ("Mengubah alamat simpul di klaster", "Change a node's addresses in the cluster"),
    (
        "Mengosongkan simpul: menyerahkan kepemimpinan dan menyatakan diri tidak siap",
        "Drain a node: it transfers leadership and reports not ready",
    ),
    ("Memakai lagi simpul yang diistirahatkan", "Use a drained node again"),
    ("Alamat bagi simpul lain (HOST:PORT)", "Where its peers reach it (HOST:PORT)"),
    ("Alamat bagi petugas", "Where officers reach it"),
    ("Alamat bagi publik", "Where the public reaches it"),
    ("Mengeluarkan simpul dari klaster untuk selamanya", "Remove a node from the cluster permanently"),
    (
        "Menyerahkan kepemimpinan kepada satu simpul, atau yang terbaik",
        "Transfer leadership to a given node, or to the best one",
    ),
    (
        "Berkas undangan; bawa ke simpul baru dan jalankan `rakit join` di sana",
        "File for the invitation; take it to the new node and run `rakit join` there",
    ),
    ("Menit berlakunya undangan", "Minutes the invitation lasts"),
    ("Undangan dari `rakit node invite`", "Invitation made by `rakit node invite`"),
    (
        "Menyisihkan data dan sertifikat yang ada dan kembali sebagai simpul baru",
        "Move existing data and certificates aside and join as a new node",
    ),
    ("Pengaturan simpul baru", "Settings of the new node"),
    ("URL petugas sebuah simpul; boleh berulang", "URL of a node's officer listener; may be repeated"),
    ("URL ops sebuah simpul; boleh berulang", "URL of a node's ops listener; may be repeated"),
    ("Sertifikat otoritas yang dipercaya (PEM)", "Certificate of the authority to trust (PEM)"),
    ("Akun untuk listener petugas", "Account for the officer listener"),
    (
        "Berkas kata sandi; tanpa ini dari RAKIT_PASSWORD, lalu masukan standar",
        "File with the password; default: RAKIT_PASSWORD, then standard input",
    ),
    ("Memuat pohon wilayah dan TPS (CSV)", "Load the tree of regions and stations (CSV)"),
    ("Memuat kontes (JSON)", "Load contests (JSON)"),
    ("Memuat kontes dari daftar calon (CSV)", "Load contests from the candidate list (CSV)"),
    (
        "Mengaktifkan perkiraan kursi, dari tabel dapil (CSV)",
        "Turn seat estimates on, from the table of constituencies (CSV)",
    ),
    (
        "Memuat hasil pemilihan terdahulu, untuk perbandingan (CSV)",
        "Load the totals of an earlier election, for comparison (CSV)",
    ),
    ("Kontes atau pemilihan yang sekarang", "Today's contest or election"),
    ("Nama pemilihan terdahulu, seperti dilihat pembaca", "Name of the earlier election, as readers see it"),
    (
        "Menghapus perbandingan dari wilayah dalam berkas",
        "Remove the comparison from the regions of the file",
    ),
    ("Tabel dapil (CSV)", "Table of constituencies (CSV)"),
    ("Tabel partai (CSV)", "Table of parties (CSV)"),
    ("Hari pemungutan suara", "Day of the poll"),
    ("Konfirmasi atas aturan yang dilanggar perlu foto", "Confirming a broken rule needs a photo"),
    ("Setiap koreksi perlu alasan", "Every correction needs a reason"),
    ("Ambang batas nasional untuk DPR", "National threshold for the DPR"),
    (
        "Mematikan perkiraan untuk pemilihan dalam berkas itu",
        "Turn the estimates off for the elections in the file",
    ),
    ("Memuat suara per TPS (CSV)", "Load tallies by station (CSV)"),
    (
        "Memuat akun (CSV: username,password,role,scope; tanpa kata sandi diberi kode sekali pakai)",
        "Load accounts (CSV: username,password,role,scope; without a password they get a one-time code)",
    ),
    (
        "Direktori untuk kode dan lembar yang dicetak; dibaca lagi bila impor dijalankan lagi",
        "Directory for the codes and the sheets to print; read again when the import is run again",
    ),
    (
        "Alamat aplikasi entri pada lembar; bila tidak, nama bersama atau alamat simpul",
        "Address of the entry app on the sheets; default: the common name, else the node's address",
    ),
    (
        "Memberi kode baru juga kepada akun yang sudah ada: sesinya berakhir",
        "Also give existing accounts a new code, which signs them out",
    ),
    (
        "Berkas yang dimuat; boleh .gz, dan tabel boleh .xlsx atau .ods",
        "File to load; may be .gz, and a table may be .xlsx or .ods",
    ),
    ("Memuat nama dan jumlah pemilih TPS (CSV)", "Load names and registered voters of stations (CSV)"),
    ("Menampilkan yang akan berubah, tanpa menyimpan", "Show what would change, and store nothing"),
    (
        "Memuat baris yang benar dari berkas yang punya baris salah",
        "Load the valid rows even if the file has invalid ones",
    ),
    (
        "Berkas untuk baris yang ditolak; bawaan: di samping FILE, berakhiran .rejects.csv",
        "File for the refused rows; default: next to FILE, ending in .rejects.csv",
    ),
    ("Nama kolom dalam berkas itu (TOML)", "Names of the file's columns (TOML)"),
    (
        "Mengoreksi formulir tersimpan yang berbeda dari berkas",
        "Correct the stored forms that differ from the file",
    ),
    ("Alasan koreksi ini; terbaca oleh publik", "The reason for these corrections; the public can read it"),
    ("Kontes", "The contest"),
    (
        "Mengonfirmasi dan mengirim ulang formulir yang perlu konfirmasi",
        "Confirm and resend the forms that need confirmation",
    ),
    (
        "Arti N di kolom `suara_pN`, bila keduanya berbeda: number (nomor urut) atau position (posisi dalam pemilihan)",
        "What N in a column `suara_pN` means, where the two differ: number (on the ballot) or position (in the contest)",
    ),
    (
        "Memuat ekspor meskipun dari pemilihan lain atau dari latihan: other-contest, rehearsal",
        "Load an export although it is of another contest or of a rehearsal: other-contest, rehearsal",
    ),
    (
        "Menambahkan TPS yang belum terdaftar: abroad (luar negeri)",
        "Add stations that are not registered: abroad",
    ),
    (
        "Daftar TPS luar negeri (CSV) untuk nama dan jenisnya",
        "Register of stations abroad (CSV), for their names and kinds",
    ),
    ("Batch yang dikirim sekaligus", "Number of concurrent batches"),
    (
        "Menulis situs publik sebagai berkas, untuk server web atau CDN apa pun",
        "Write the public site as files, for any web server or CDN",
    ),
    (
        "Direktori situs; akar server web adalah DIR/current",
        "Directory of the site; a web server's root is DIR/current",
    ),
    ("Unggah juga setiap versi ke alamat S3 ini", "Also upload each version to this S3 address"),
    ("URL publik sebuah simpul; boleh berulang", "URL of a node's public listener; may be repeated"),
    (
        "Halaman terbawah; halaman kecamatan memuat semua kelurahannya, di bawahnya berkas sepuluh kali lebih banyak",
        "Deepest level to publish; a district's page lists its villages, and the next level has ten times as many files",
    ),
    ("Bersama berkas berbentuk Sirekap", "Include the files in Sirekap's format"),
    (
        "Bersama foto formulir; hanya dengan --depth station",
        "Include the photos of forms; needs --depth station",
    ),
    (
        "Bersama berkas unduhan (CSV, Excel, JSON, PDF, NIST CDF) wilayah sampai tingkat ini",
        "Include the downloads (CSV, Excel, JSON, PDF, NIST CDF) of regions down to this level",
    ),
    ("Versi yang disimpan, termasuk yang tampil", "Number of versions to keep, including the current one"),
    (
        "Berjalan terus sampai dihentikan, sekian detik dari putaran ke putaran",
        "Keep publishing until stopped, with this interval in seconds",
    ),
    (
        "Bersama --interval: detik sampai setiap halaman ditanyakan lagi, demi nama dan rilis baru",
        "With --interval: seconds after which every page is fetched again, to pick up new names and releases",
    ),
    ("Halaman yang diminta sekaligus", "Number of concurrent page requests"),
    (
        "Detik tanpa satu pun jawaban sebelum putaran menyerah",
        "Seconds without any answer before the round gives up",
    ),
    (
        "Detik tanpa satu pun jawaban sebelum impor menyerah",
        "Seconds without any answer before the import gives up",
    ),
];
