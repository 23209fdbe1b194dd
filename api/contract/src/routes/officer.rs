//! Routes that the `officer` listener serves and `public` does not. The `ops` listener also serves six of them.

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
use crate::dto::imports::{ConfirmedForms, DigestsBody, ImportedForms, UndoBody};
use crate::dto::joining::{JoinAnswer, JoinBody};
use crate::dto::master::{AccountsBody, Defined, RegionsBody};
use crate::dto::organiser::{OrganiserBody, ProfilesBody};
use crate::dto::outcome::{Accepted, Moved};
use crate::dto::readiness::{NodesReadiness, Readiness};
use crate::dto::requests::RequestFound;
use crate::dto::seats::SeatsBody;
use crate::dto::session::{Account, OwnStations, SignInBody, SignedIn};
use crate::dto::sms::{GatewayReport, Gateways, OwnSms, SmsBody, SmsResult};
use crate::dto::steps::{PhotosBody, ReviewBody, Reviewed, StepBody, WithdrawalBody};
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
        SignIn: Post "/api/v1/session", SIGN_IN + Open, [OPTIONAL_KEY, APP],
            body::<SignInBody>(r#"{"username": "petugas-gambir", "password": "ganti kata sandi ini"}"#)
            => [json::<SignedIn>(201)],
            "Sign in | Masuk",
            "Send password or code, and totp if the account has a second factor. The token is valid on every node.";
        SignOut: Delete "/api/v1/session", TOKEN + Open, [KEY] => [status(204)],
            "Sign out | Keluar", "Revokes this token on every node.";
        GetOwnAccount: Get "/api/v1/me", TOKEN + Open, [FRESHNESS] => [page::<Account>()],
            "Own account | Akun sendiri", "Name, role and scope of the token's owner.";
        ListOwnStations: Get "/api/v1/me/stations", TOKEN + Open, [FRESHNESS, OF_CONTEST, PAGING] => [page::<OwnStations>()],
            "Own stations | TPS sendiri", "The stations in the account's scope, with each form's state and revision.";
        ChangePassword: Post "/api/v1/me/password", TOKEN + Open, [KEY],
            body::<PasswordBody>(r#"{"current": "kata sandi yang lama", "password": "kata sandi yang baru"}"#)
            => [status(204)],
            "Change the password | Ganti kata sandi", "Send current if the account has a password.";
        OfferSecondFactor: Post "/api/v1/me/totp", TOKEN + Open, [] => [json::<SecondFactorOffer>(200)],
            "Get a secret for a second factor | Minta rahasia faktor kedua",
            "The secret takes effect only after the PUT.";
        EnableSecondFactor: Put "/api/v1/me/totp", TOKEN + Open, [KEY],
            body::<SecondFactorBody>(r#"{"secret": "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", "totp": "287082"}"#)
            => [status(204)],
            "Enable the second factor | Pasang faktor kedua", "Send the secret from the POST and a current code.";
        DisableSecondFactor: Delete "/api/v1/me/totp", TOKEN + Open, [KEY], body::<SecondFactorBody>(r#"{"totp": "287082"}"#)
            => [status(204)],
            "Disable the second factor | Cabut faktor kedua", "Send a current, unused code.";

        ListTallies: Get "/api/v1/tallies/{contest}", TOKEN, [FRESHNESS, IN_REGION, FORM_FILTER, PAGING]
            => [page::<Forms>()],
            "Forms by state and flag | Formulir menurut keadaan dan tanda",
            "Without region: the account's scope. Follow next until it is null.";
        PutTally: Put "/api/v1/tallies/{contest}/{station}", TOKEN + Open, [KEY, PRECONDITION, SHOWN, RESEND],
            body::<TallyBody>(examples::FORM) => [json::<Accepted>(200), json::<Accepted>(201)],
            "Report or correct a form | Laporkan atau koreksi formulir",
            "A first report sends If-None-Match, a correction If-Match. A receipt means that a majority of nodes has \
             stored the form.";
        SubmitBatch: Post "/api/v1/batches", TOKEN + Open, [REPLAYS, MINIMAL, OF_IMPORT], body::<BatchBody>(examples::BATCH)
            => [json::<BatchResults>(200)],
            "Report many forms | Banyak formulir sekaligus",
            "Not a transaction. Each item has its own key and result; check them all.";
        AddAttachments: Post "/api/v1/tallies/{contest}/{station}/photos", TOKEN + Open, [KEY, REVISION, RESEND],
            body::<PhotosBody>(examples::ATTACHMENTS) => [json::<Moved>(200)],
            "Add photos | Susulkan foto", "Adds uploaded attachments. The form's numbers stay.";
        HoldTally: Post "/api/v1/tallies/{contest}/{station}/holds", TOKEN, [KEY, REVISION, SHOWN], STEP
            => [json::<Moved>(200)],
            "Hold a form | Tahan", "Takes the form out of the sums. For certifiers.";
        ReleaseTally: Post "/api/v1/tallies/{contest}/{station}/releases", TOKEN, [KEY, REVISION, SHOWN, OF_IMPORT], STEP
            => [json::<Moved>(200)],
            "Release a form | Lepas", "Returns a held form to the sums. For certifiers.";
        CertifyTally: Post "/api/v1/tallies/{contest}/{station}/certifications", TOKEN, [KEY, REVISION, SHOWN], STEP
            => [json::<Moved>(200)],
            "Certify a form | Sahkan", "Without level: at the level of the account's scope. For certifiers.";
        ApproveCorrection: Post "/api/v1/tallies/{contest}/{station}/approvals", TOKEN, [KEY, REVISION, SHOWN], STEP
            => [json::<Moved>(200)],
            "Approve a correction | Setujui koreksi", "Approves a large correction. For certifiers.";
        ReviewTally: Post "/api/v1/tallies/{contest}/{station}/reviews", TOKEN, [KEY, REVISION, SHOWN],
            body::<ReviewBody>(examples::FORM) => [json::<Reviewed>(200)],
            "Second reading | Pembacaan kedua",
            "Send the numbers as read from the photo. The node compares them with the form.";
        UploadAttachment: Post "/api/v1/attachments", TOKEN + Open, [], Body { content: ATTACHMENT, example: "" }
            => [json::<Uploaded>(201)],
            "Upload a photo or scan | Unggah foto atau pindaian",
            "Send the file as it is, with its Content-Type or application/octet-stream. Name the returned sha256 in \
             the form.";
        WithdrawAttachment: Post "/api/v1/attachments/{sha256}/withdrawal", TOKEN, [KEY],
            body::<WithdrawalBody>(examples::WITHDRAWAL) => [status(204)],
            "Withdraw a photo or scan | Tarik foto atau pindaian",
            "Deletes the file permanently. Its hash stays in the form's history. For admins.";
        GetRequest: Get "/api/v1/requests/{key}", TOKEN + Open, [FRESHNESS, OF_ACCOUNT] => [page::<RequestFound>()],
            "Outcome of a request | Jawaban atas satu permintaan",
            "The stored outcome for an Idempotency-Key. 404 if the key is unknown.";
        ListImportedForms: Get "/api/v1/imports/{import}", TOKEN + Open, [FRESHNESS, PAGING] => [page::<ImportedForms>()],
            "Forms of an import | Formulir dari satu impor", "Shows whether each form can be undone. For super admins.";
        ConfirmForms: Post "/api/v1/imports/{import}/confirmations", TOKEN + Open, [], body::<DigestsBody>(examples::DIGESTS)
            => [json::<ConfirmedForms>(200)],
            "Confirm unchanged forms | Konfirmasi formulir yang tidak berubah",
            "Records that the import has these forms too, and stores no form. Safe to repeat. For super admins.";
        UndoImport: Post "/api/v1/imports/{import}/undo", TOKEN + Open, [PAGING],
            body::<UndoBody>(r#"{"reason": "Berkas yang dimuat keliru"}"#) => [json::<ImportedForms>(200)],
            "Undo one page of an import | Batalkan satu halaman impor",
            "Safe to repeat. Follow next until it is null. For super admins.";

        FileComplaint: Post "/api/v1/stations/{station}/complaints", ANONYMOUS, [KEY],
            body::<ComplaintBody>(examples::COMPLAINT) => [json::<ComplaintTaken>(201)],
            "Report a wrong form, without an account | Laporkan kesalahan formulir, tanpa akun",
            "Complaints are anonymous, and limited for each address.";
        ListOpenComplaints: Get "/api/v1/complaints", TOKEN, [FRESHNESS, IN_REGION, PAGING]
            => [page::<WaitingComplaints>()],
            "Unanswered complaints | Laporan yang menunggu jawaban", "Without region: the account's scope.";
        AnswerComplaint: Post "/api/v1/stations/{station}/complaints/{contest}/{number}/answer", TOKEN, [KEY],
            body::<ComplaintAnswerBody>(r#"{"verdict": "accepted", "text": "Formulir sudah dikoreksi."}"#)
            => [json::<ComplaintTaken>(200)],
            "Answer a complaint | Jawab laporan", "Each complaint gets one answer, which is public.";
        ReleaseComplaintText: Post "/api/v1/stations/{station}/complaints/{contest}/{number}/release", TOKEN, [KEY]
            => [status(204)],
            "Release a complaint's text | Tampilkan keterangan pelapor", "The text is public only after this step.";
        WithdrawComplaintText: Post "/api/v1/stations/{station}/complaints/{contest}/{number}/withdrawal", TOKEN, [KEY],
            body::<WithdrawalBody>(examples::WITHDRAWAL) => [status(204)],
            "Withdraw a complaint's text | Tarik keterangan pelapor",
            "Erases the text permanently. The audit log keeps its hash.";

        GetOwnSmsKey: Get "/api/v1/me/sms", TOKEN + Open, [] => [json::<OwnSms>(200)],
            "SMS gateway number and own SMS key | Nomor gerbang SMS dan kunci SMS akun ini",
            "The entry app uses them to send forms by SMS.";
        SubmitSms: Post "/api/v1/sms", TOKEN + Open, [SMS_ORIGIN], body::<SmsBody>(examples::SMS) => [json::<SmsResult>(200)],
            "Pass on an officer's SMS | Teruskan SMS seorang petugas",
            "For SMS gateways. A rejected message also gets 200; see outcome.";
        ReportGateway: Put "/api/v1/sms/gateway", TOKEN + Open, [], body::<GatewayReport>(examples::GATEWAY_REPORT)
            => [status(204)],
            "Report an SMS gateway's state | Laporkan keadaan gerbang SMS",
            "For SMS gateways. Only this node keeps the report, in memory.";
        ListGateways: Get "/api/v1/sms/gateways", TOKEN + Open, [] => [json::<Gateways>(200)],
            "SMS gateways and rejected messages | Keadaan gerbang SMS dan pesan yang ditolak",
            "The last report of each gateway. For admins and auditors.";

        ListAccounts: Get "/api/v1/accounts", TOKEN, [FRESHNESS, ACCOUNT_FILTER, PAGING] => [page::<Accounts>()],
            "Accounts in scope | Akun dalam lingkup", "Sorted by name. For admins and auditors.";
        CreateAccount: Post "/api/v1/accounts", TOKEN, [KEY, SAME_CODE],
            body::<NewAccountBody>(r#"{"username": "petugas-gambir", "role": "officer", "scope": "3171011001"}"#)
            => [json::<CodeIssued>(201)],
            "Create an account with an activation code | Buat akun dengan kode aktivasi",
            "Only the first response has the code. For admins.";
        ListSessions: Get "/api/v1/accounts/sessions", TOKEN, [FRESHNESS, PAGING] => [page::<Sessions>()],
            "Active sessions | Pengguna aktif", "Valid sessions in the scope. For admins and auditors.";
        UpdateAccount: Patch "/api/v1/accounts/{name}", TOKEN, [KEY], body::<AccountPatch>(r#"{"active": false}"#)
            => [json::<AccountEntry>(200)],
            "Change an account | Ubah akun", "Changes role, scope, holder or whether it is active. For admins.";
        ResetAccount: Post "/api/v1/accounts/{name}/reset", TOKEN, [KEY, SAME_CODE] => [json::<CodeIssued>(200)],
            "Reset an account | Atur ulang: kode aktivasi baru",
            "Replaces the password with a new activation code, and ends all sessions. For admins.";
        EndSessions: Delete "/api/v1/accounts/{name}/sessions", TOKEN, [KEY] => [status(204)],
            "End an account's sessions | Akhiri semua sesi akun", "Applies on every node. For admins.";
        ListAuditLog: Get "/api/v1/audit", TOKEN, [FRESHNESS, AUDIT_FILTER, PAGING] => [page::<AuditPage>()],
            "Audit log | Log audit", "For auditors and super admins with national scope.";

        DefineRegions: Post "/api/v1/master/regions", TOKEN_OR_ADMIN, [KEY], body::<RegionsBody>(examples::REGIONS)
            => [json::<Defined>(200)],
            "Define regions and stations | Daftarkan wilayah dan TPS", "Send parents first. For super admins.";
        DefineContests: Post "/api/v1/master/contests", TOKEN_OR_ADMIN, [KEY], body::<Contests>(examples::CONTESTS)
            => [json::<Defined>(200)],
            "Define contests | Daftarkan pemilihan",
            "The body has the shape of GET /api/v1/contests. For super admins.";
        DefineAccounts: Post "/api/v1/master/accounts", TOKEN_OR_ADMIN, [KEY], body::<AccountsBody>(examples::ACCOUNTS)
            => [json::<Defined>(200)],
            "Define accounts | Daftarkan akun",
            "Each account has password, password_hash or code_digest. For super admins.";
        DefineSeats: Post "/api/v1/master/seats", TOKEN, [KEY], body::<SeatsBody>(examples::SEATS)
            => [json::<Defined>(200)],
            "Define seats | Atur perkiraan kursi",
            "Seats of each constituency, and the threshold. Load the constituencies first. For super admins.";
        DefineEarlierResults: Post "/api/v1/master/earlier-results", TOKEN, [KEY],
            body::<EarlierBody>(examples::EARLIER_RESULTS) => [json::<Defined>(200)],
            "Load earlier results | Muat hasil terdahulu",
            "An earlier election's results by region, for comparison. For super admins.";
        DefineOrganiser: Post "/api/v1/master/organiser", TOKEN, [KEY],
            body::<OrganiserBody>(examples::ORGANISER) => [json::<Defined>(200)],
            "Set the organiser | Atur penyelenggara", "Upload the logo first. For super admins.";
        DefineProfiles: Post "/api/v1/master/profiles", TOKEN, [KEY],
            body::<ProfilesBody>(examples::PROFILES) => [json::<Defined>(200)],
            "Set short names and portraits | Atur nama singkat dan foto calon",
            "Upload the portraits first. For super admins.";
        AmendMasterData: Post "/api/v1/master/amendments", TOKEN, [KEY], body::<AmendmentsBody>(examples::AMENDMENTS)
            => [json::<Defined>(200)],
            "Amend master data, or begin or end a rehearsal | Ubah data induk, atau atur latihan",
            "The reason enters the public history. For super admins.";
        DryRun: Post "/api/v1/dry-runs", TOKEN + Open, [], body::<DryRunBody>(examples::DRY_RUN) => [status(200), status(204)],
            "Try requests without storing | Uji coba tanpa menyimpan",
            "For master data, batches and releases. The response is that of the first refused request, or of the \
             last. Its receipts are void. 204 if the list is empty.";

        GetElectionReadiness: Get "/api/v1/readiness", TOKEN_OR_VIEWER, [] => [json::<Readiness>(200)],
            "Facts for the readiness check | Data untuk pemeriksaan kesiapan",
            "What `rakit ready` judges. The node runs a trial scan. For a national super admin.";
        ListNodesReadiness: Get "/api/v1/readiness/nodes", TOKEN, [] => [json::<NodesReadiness>(200)],
            "Facts of all nodes for the readiness check | Data semua simpul untuk pemeriksaan kesiapan",
            "The node asks its peers, and waits up to four seconds. For a national super admin.";
        ReloadPages: Post "/api/v1/pages/reload", TOKEN, [] => [json::<PagesReloaded>(202)],
            "Rebuild this node's pages | Bangun ulang halaman simpul ini", "Runs in the background. For admins.";
        GetRescan: Get "/api/v1/attachments/rescan", TOKEN_OR_VIEWER, [] => [json::<Rescanned>(200)],
            "Progress of the attachments' rescan | Kemajuan pemeriksaan ulang lampiran",
            "Progress and findings on this node. For admins.";
        StartRescan: Post "/api/v1/attachments/rescan", TOKEN_OR_ADMIN, [] => [json::<Rescanned>(202)],
            "Rescan this node's attachments | Periksa ulang semua lampiran simpul ini",
            "The virus scan runs in the background. For admins.";
        JoinCluster: Post "/api/v1/cluster/join", INVITED + Open, [JOIN_STEP], body::<JoinBody>(examples::JOIN)
            => [json::<JoinAnswer>(200), status(202)],
            "Ask to join, as an invited node | Simpul baru meminta bergabung, dengan rahasia undangannya",
            "202 until the operator answers.";
        SubmitCosignature: Post "/log/cosignatures", ANONYMOUS, [],
            Body { content: Content::Text, example: examples::COSIGNED_NOTE } => [status(200)],
            "Submit a witness's signature | Kirim tanda tangan saksi",
            "The body is the text of /log/totals, plus the signature line of a registered witness.";
    }
}
