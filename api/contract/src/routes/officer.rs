//! Routes that the `officer` listener serves and `public` does not. The `ops` listener also serves five of them.

use super::examples;
use super::route::{
    ATTACHMENT, Access, Body, Content, Listener, Listeners, body, json, page, routes, status,
};
use crate::credentials::operator::OperatorRole;
use crate::dto::accounts::{
    AccountEntry, AccountPatch, Accounts, CodeIssued, NewAccountBody, PasswordBody, SecondFactorBody,
    SecondFactorOffer, Sessions,
};
use crate::dto::amendments::AmendmentsBody;
use crate::dto::attachments::{Rescanned, Uploaded};
use crate::dto::audit::AuditPage;
use crate::dto::batch::{BatchBody, BatchResults};
use crate::dto::complaints::{ComplaintAnswerBody, ComplaintBody, ComplaintTaken, WaitingComplaints};
use crate::dto::contests::Contests;
use crate::dto::dry_run::DryRunBody;
use crate::dto::earlier::EarlierBody;
use crate::dto::forms::Forms;
use crate::dto::imports::{ImportedForms, UndoBody};
use crate::dto::joining::{JoinAnswer, JoinBody};
use crate::dto::master::{AccountsBody, Defined, RegionsBody};
use crate::dto::outcome::{Accepted, Moved};
use crate::dto::requests::RequestFound;
use crate::dto::seats::SeatsBody;
use crate::dto::session::{Account, OwnStations, SignInBody, SignedIn};
use crate::dto::sms::{GatewayReport, Gateways, OwnSms, SmsBody, SmsResult};
use crate::dto::steps::{PhotosBody, ReviewBody, Reviewed, StepBody};
use crate::dto::submission::TallyBody;
use crate::dto::upkeep::PagesReloaded;

const TOKEN: Listeners = &[(Listener::Officer, Access::Token)];
const ANONYMOUS: Listeners = &[(Listener::Officer, Access::Anonymous)];
const SIGN_IN: Listeners = &[(Listener::Officer, Access::SignIn)];
const INVITED: Listeners = &[(Listener::Officer, Access::Invitation)];
const TOKEN_OR_VIEWER: Listeners =
    &[(Listener::Officer, Access::Token), (Listener::Ops, Access::Operator(OperatorRole::Viewer))];
const TOKEN_OR_ADMIN: Listeners =
    &[(Listener::Officer, Access::Token), (Listener::Ops, Access::Operator(OperatorRole::Admin))];

const STEP: Body = body::<StepBody>(r#"{"reason": "Sudah dicocokkan dengan C.Hasil"}"#);

routes! {
    /// The operations that the `officer` listener serves and `public` does not.
    pub enum OfficerCall {
        SignIn: Post "/api/v1/session", SIGN_IN, [OPTIONAL_KEY],
            body::<SignInBody>(r#"{"username": "petugas-gambir", "password": "ganti kata sandi ini"}"#)
            => [json::<SignedIn>(201)],
            "Masuk", "Kirim password atau code, dan totp jika ada faktor kedua. Token berlaku di semua simpul.";
        SignOut: Delete "/api/v1/session", TOKEN, [KEY] => [status(204)],
            "Keluar", "Mencabut token ini di semua simpul.";
        GetOwnAccount: Get "/api/v1/me", TOKEN, [FRESHNESS] => [page::<Account>()],
            "Akun sendiri", "Nama, peran, dan lingkup pemilik token.";
        ListOwnStations: Get "/api/v1/me/stations", TOKEN, [FRESHNESS, OF_CONTEST, PAGING] => [page::<OwnStations>()],
            "TPS sendiri", "TPS dalam lingkup akun, dengan keadaan dan revisi formulirnya.";
        ChangePassword: Post "/api/v1/me/password", TOKEN, [KEY],
            body::<PasswordBody>(r#"{"current": "kata sandi yang lama", "password": "kata sandi yang baru"}"#)
            => [status(204)],
            "Ganti kata sandi", "Kirim current jika akun sudah punya kata sandi.";
        OfferSecondFactor: Post "/api/v1/me/totp", TOKEN, [] => [json::<SecondFactorOffer>(200)],
            "Minta rahasia faktor kedua", "Rahasia ini baru berlaku setelah dipasang dengan PUT.";
        EnableSecondFactor: Put "/api/v1/me/totp", TOKEN, [KEY],
            body::<SecondFactorBody>(r#"{"secret": "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", "totp": "287082"}"#)
            => [status(204)],
            "Pasang faktor kedua", "Kirim rahasia dari POST dan kode yang sedang berlaku.";
        DisableSecondFactor: Delete "/api/v1/me/totp", TOKEN, [KEY], body::<SecondFactorBody>(r#"{"totp": "287082"}"#)
            => [status(204)],
            "Cabut faktor kedua", "Kirim kode yang sedang berlaku dan belum dipakai.";

        ListTallies: Get "/api/v1/tallies/{contest}", TOKEN, [FRESHNESS, IN_REGION, FORM_FILTER, PAGING]
            => [page::<Forms>()],
            "Formulir menurut keadaan dan tanda", "Tanpa region: wilayah akun sendiri. Ikuti next sampai null.";
        PutTally: Put "/api/v1/tallies/{contest}/{station}", TOKEN, [KEY, PRECONDITION, RESEND],
            body::<TallyBody>(examples::FORM) => [json::<Accepted>(200), json::<Accepted>(201)],
            "Laporkan atau koreksi formulir",
            "Laporan pertama memakai If-None-Match, koreksi memakai If-Match. Tanda terima berarti mayoritas simpul \
             sudah menyimpannya.";
        SubmitBatch: Post "/api/v1/batches", TOKEN, [REPLAYS, OF_IMPORT], body::<BatchBody>(examples::BATCH)
            => [json::<BatchResults>(200)],
            "Banyak formulir sekaligus", "Bukan transaksi. Tiap butir punya key dan hasil sendiri; periksa semuanya.";
        AddAttachments: Post "/api/v1/tallies/{contest}/{station}/photos", TOKEN, [KEY, REVISION, RESEND],
            body::<PhotosBody>(examples::ATTACHMENTS) => [json::<Moved>(200)],
            "Susulkan foto", "Menambahkan lampiran yang sudah diunggah. Angka formulir tidak berubah.";
        HoldTally: Post "/api/v1/tallies/{contest}/{station}/holds", TOKEN, [KEY, REVISION], STEP
            => [json::<Moved>(200)],
            "Tahan", "Mengeluarkan formulir dari jumlah suara. Untuk pengesah.";
        ReleaseTally: Post "/api/v1/tallies/{contest}/{station}/releases", TOKEN, [KEY, REVISION, OF_IMPORT], STEP
            => [json::<Moved>(200)],
            "Lepas", "Mengembalikan formulir yang ditahan ke jumlah suara. Untuk pengesah.";
        CertifyTally: Post "/api/v1/tallies/{contest}/{station}/certifications", TOKEN, [KEY, REVISION], STEP
            => [json::<Moved>(200)],
            "Sahkan", "Tanpa level: disahkan pada tingkat lingkup akun. Untuk pengesah.";
        ApproveCorrection: Post "/api/v1/tallies/{contest}/{station}/approvals", TOKEN, [KEY, REVISION], STEP
            => [json::<Moved>(200)],
            "Setujui koreksi", "Menyetujui koreksi besar. Untuk pengesah.";
        ReviewTally: Post "/api/v1/tallies/{contest}/{station}/reviews", TOKEN, [KEY, REVISION],
            body::<ReviewBody>(examples::FORM) => [json::<Reviewed>(200)],
            "Pembacaan kedua", "Kirim angka yang dibaca dari foto. Simpul membandingkannya dengan formulir.";
        UploadAttachment: Post "/api/v1/attachments", TOKEN, [], Body { content: ATTACHMENT, example: "" }
            => [json::<Uploaded>(201)],
            "Unggah foto atau pindaian",
            "Kirim berkas apa adanya, dengan Content-Type yang sesuai atau application/octet-stream. \
             Sebut sha256 dari jawabannya di formulir.";
        GetRequest: Get "/api/v1/requests/{key}", TOKEN, [FRESHNESS, OF_ACCOUNT] => [page::<RequestFound>()],
            "Jawaban atas satu permintaan", "Hasil yang tersimpan untuk satu Idempotency-Key. 404 jika tidak dikenal.";
        ListImportedForms: Get "/api/v1/imports/{import}", TOKEN, [FRESHNESS, PAGING] => [page::<ImportedForms>()],
            "Formulir dari satu impor", "Menunjukkan apakah tiap formulir dapat dibatalkan. Untuk super admin.";
        UndoImport: Post "/api/v1/imports/{import}/undo", TOKEN, [PAGING],
            body::<UndoBody>(r#"{"reason": "Berkas yang dimuat keliru"}"#) => [json::<ImportedForms>(200)],
            "Batalkan satu halaman impor", "Aman diulang. Ikuti next sampai null. Untuk super admin.";

        FileComplaint: Post "/api/v1/stations/{station}/complaints", ANONYMOUS, [KEY],
            body::<ComplaintBody>(examples::COMPLAINT) => [json::<ComplaintTaken>(201)],
            "Laporkan kesalahan formulir, tanpa akun", "Laporan bersifat anonim. Jumlahnya dibatasi per alamat.";
        ListOpenComplaints: Get "/api/v1/complaints", TOKEN, [FRESHNESS, IN_REGION, PAGING]
            => [page::<WaitingComplaints>()],
            "Laporan yang menunggu jawaban", "Tanpa region: wilayah akun sendiri.";
        AnswerComplaint: Post "/api/v1/stations/{station}/complaints/{contest}/{number}/answer", TOKEN, [KEY],
            body::<ComplaintAnswerBody>(r#"{"verdict": "accepted", "text": "Formulir sudah dikoreksi."}"#)
            => [json::<ComplaintTaken>(200)],
            "Jawab laporan", "Tiap laporan dijawab satu kali. Jawabannya terbuka untuk umum.";

        GetOwnSmsKey: Get "/api/v1/me/sms", TOKEN, [] => [json::<OwnSms>(200)],
            "Nomor gerbang SMS dan kunci SMS akun ini", "Aplikasi entri memakainya untuk mengirim formulir lewat SMS.";
        SubmitSms: Post "/api/v1/sms", TOKEN, [SMS_ORIGIN], body::<SmsBody>(examples::SMS) => [json::<SmsResult>(200)],
            "Teruskan SMS seorang petugas",
            "Untuk akun gerbang SMS. Pesan yang ditolak juga mendapat 200; lihat outcome.";
        ReportGateway: Put "/api/v1/sms/gateway", TOKEN, [], body::<GatewayReport>(examples::GATEWAY_REPORT)
            => [status(204)],
            "Laporkan keadaan gerbang SMS", "Untuk akun gerbang SMS. Hanya simpul ini yang menyimpannya, di memori.";
        ListGateways: Get "/api/v1/sms/gateways", TOKEN, [] => [json::<Gateways>(200)],
            "Keadaan gerbang SMS dan pesan yang ditolak", "Laporan terakhir tiap gerbang. Untuk admin dan auditor.";

        ListAccounts: Get "/api/v1/accounts", TOKEN, [FRESHNESS, ACCOUNT_FILTER, PAGING] => [page::<Accounts>()],
            "Akun dalam lingkup", "Urut menurut nama. Untuk admin dan auditor.";
        CreateAccount: Post "/api/v1/accounts", TOKEN, [KEY],
            body::<NewAccountBody>(r#"{"username": "petugas-gambir", "role": "officer", "scope": "3171011001"}"#)
            => [json::<CodeIssued>(201)],
            "Buat akun dengan kode aktivasi", "Kode hanya muncul di jawaban pertama. Untuk admin.";
        ListSessions: Get "/api/v1/accounts/sessions", TOKEN, [FRESHNESS, PAGING] => [page::<Sessions>()],
            "Pengguna aktif", "Sesi yang masih berlaku dalam lingkup. Untuk admin dan auditor.";
        UpdateAccount: Patch "/api/v1/accounts/{name}", TOKEN, [KEY], body::<AccountPatch>(r#"{"active": false}"#)
            => [json::<AccountEntry>(200)],
            "Ubah akun", "Mengubah peran, lingkup, atau status aktif. Untuk admin.";
        ResetAccount: Post "/api/v1/accounts/{name}/reset", TOKEN, [KEY] => [json::<CodeIssued>(200)],
            "Atur ulang: kode aktivasi baru",
            "Mengganti kata sandi dengan kode, dan mengakhiri semua sesi. Untuk admin.";
        EndSessions: Delete "/api/v1/accounts/{name}/sessions", TOKEN, [KEY] => [status(204)],
            "Akhiri semua sesi akun", "Berlaku di semua simpul. Untuk admin.";
        ListAuditLog: Get "/api/v1/audit", TOKEN, [FRESHNESS, PAGING] => [page::<AuditPage>()],
            "Log audit", "Untuk auditor dan super admin berlingkup nasional.";

        DefineRegions: Post "/api/v1/master/regions", TOKEN_OR_ADMIN, [KEY], body::<RegionsBody>(examples::REGIONS)
            => [json::<Defined>(200)],
            "Daftarkan wilayah dan TPS", "Kirim wilayah induk lebih dahulu. Untuk super admin.";
        DefineContests: Post "/api/v1/master/contests", TOKEN_OR_ADMIN, [KEY], body::<Contests>(examples::CONTESTS)
            => [json::<Defined>(200)],
            "Daftarkan pemilihan", "Bentuknya sama dengan jawaban GET /api/v1/contests. Untuk super admin.";
        DefineAccounts: Post "/api/v1/master/accounts", TOKEN_OR_ADMIN, [KEY], body::<AccountsBody>(examples::ACCOUNTS)
            => [json::<Defined>(200)],
            "Daftarkan akun", "Tiap akun membawa password, password_hash, atau code_digest. Untuk super admin.";
        DefineSeats: Post "/api/v1/master/seats", TOKEN, [KEY], body::<SeatsBody>(examples::SEATS)
            => [json::<Defined>(200)],
            "Atur perkiraan kursi",
            "Jumlah kursi tiap dapil dan ambang batas. Muat dapilnya dahulu. Untuk super admin.";
        DefineEarlierResults: Post "/api/v1/master/earlier-results", TOKEN, [KEY],
            body::<EarlierBody>(examples::EARLIER_RESULTS) => [json::<Defined>(200)],
            "Muat hasil terdahulu", "Hasil pemilu sebelumnya per wilayah, sebagai pembanding. Untuk super admin.";
        AmendMasterData: Post "/api/v1/master/amendments", TOKEN, [KEY], body::<AmendmentsBody>(examples::AMENDMENTS)
            => [json::<Defined>(200)],
            "Ubah data induk, atau atur latihan", "Alasannya masuk ke riwayat yang terbuka. Untuk super admin.";
        DryRun: Post "/api/v1/dry-runs", TOKEN, [], body::<DryRunBody>(examples::DRY_RUN) => [status(200), status(204)],
            "Uji coba tanpa menyimpan",
            "Untuk POST data induk, batch, dan pelepasan. Jawabannya sama dengan jawaban atas permintaan pertama yang \
             ditolak, atau yang terakhir. Tanda terima di dalamnya tidak berlaku. 204 jika daftarnya kosong.";

        ReloadPages: Post "/api/v1/pages/reload", TOKEN, [] => [json::<PagesReloaded>(202)],
            "Bangun ulang halaman simpul ini", "Berjalan di latar belakang. Untuk admin.";
        GetRescan: Get "/api/v1/attachments/rescan", TOKEN_OR_VIEWER, [] => [json::<Rescanned>(200)],
            "Kemajuan pemeriksaan ulang lampiran", "Kemajuan dan temuan di simpul ini. Untuk admin.";
        StartRescan: Post "/api/v1/attachments/rescan", TOKEN_OR_ADMIN, [] => [json::<Rescanned>(202)],
            "Periksa ulang semua lampiran simpul ini", "Pemindaian virus berjalan di latar belakang. Untuk admin.";
        JoinCluster: Post "/api/v1/cluster/join", INVITED, [JOIN_STEP], body::<JoinBody>(examples::JOIN)
            => [json::<JoinAnswer>(200), status(202)],
            "Simpul baru meminta bergabung, dengan rahasia undangannya", "202 sampai operator menjawab.";
        SubmitCosignature: Post "/log/cosignatures", ANONYMOUS, [],
            Body { content: Content::Text, example: examples::COSIGNED_NOTE } => [status(200)],
            "Kirim tanda tangan saksi",
            "Isinya teks dari /log/totals, ditambah baris tanda tangan saksi yang terdaftar.";
    }
}
