//! The routes of the `public` listener. The `officer` listener has them too.
//!
//! Invariant: none of them changes state.

use super::route::{ATTACHMENT, Access, Listener, Listeners, OCTETS, page, reply, routes, status, text};
use crate::credentials::operator::OperatorRole;
use crate::dto::amendments::AmendmentHistory;
use crate::dto::anomalies::AnomaliesPage;
use crate::dto::catalog::{BallotChoices, CatalogPage, ContestPage};
use crate::dto::changes::Changes;
use crate::dto::complaints::StationComplaints;
use crate::dto::contests::Contests;
use crate::dto::earlier::EarlierPage;
use crate::dto::regions::RegionPage;
use crate::dto::results::ResultsPage;
use crate::dto::search::SearchPage;
use crate::dto::seats::SeatsPage;
use crate::dto::stations::{StationPage, TallyPage};
use crate::dto::status::Status;
use crate::dto::trend::Trend;
use crate::dto::witnesses::Witnesses;

const READ: Listeners = &[(Listener::Public, Access::Anonymous), (Listener::Officer, Access::Token)];
const OPEN: Listeners = &[(Listener::Public, Access::Anonymous), (Listener::Officer, Access::Anonymous)];
const EVERY_LISTENER: Listeners = &[
    (Listener::Public, Access::Anonymous),
    (Listener::Officer, Access::Anonymous),
    (Listener::Ops, Access::Operator(OperatorRole::Viewer)),
];

routes! {
    pub enum PublicCall {
        ListContests: Get "/api/v1/contests", READ, [FRESHNESS] => [page::<Contests>()],
            "Pemilihan", "Semua pemilihan dengan pilihannya. Daftar ini besar; katalog memuatnya per wilayah.";
        GetContest: Get "/api/v1/contests/{contest}", READ, [FRESHNESS] => [page::<ContestPage>()],
            "Satu pemilihan dengan pilihannya", "Memuat juga pilihan yang dibatalkan dan batas jumlah foto.";
        GetBallots: Get "/api/v1/ballots/{place}", READ, [FRESHNESS] => [page::<BallotChoices>()],
            "Surat suara di satu wilayah atau TPS", "Pemilihan yang berlangsung di tempat itu, menurut jenisnya.";
        ListCatalog: Get "/api/v1/catalog/{place}", READ, [FRESHNESS, OF_KIND, PAGING] => [page::<CatalogPage>()],
            "Daftar dapil di satu wilayah atau TPS", "Urut menurut id, per halaman.";
        GetSeats: Get "/api/v1/seats/{contest}/{region}", READ, [FRESHNESS] => [page::<SeatsPage>()],
            "Perkiraan kursi satu dewan atau DPD",
            "Kursi dan calon yang mengisinya, dari suara yang sudah masuk. 404 jika kursi DPR atau DPRD belum diatur.";
        GetTrend: Get "/api/v1/trend/{contest}/{region}", READ, [FRESHNESS] => [page::<Trend>()],
            "Hasil dari waktu ke waktu", "Perkembangan hasil satu wilayah. 503 selama simpul menyusunnya.";
        GetEarlierResults: Get "/api/v1/earlier-results/{contest}/{region}", READ, [FRESHNESS]
            => [page::<EarlierPage>()],
            "Hasil pemilu terdahulu di satu wilayah dan di bawahnya", "Kosong jika hasil itu belum dimuat.";
        ListContestAmendments: Get "/api/v1/amendments/contests/{contest}", READ, [FRESHNESS]
            => [page::<AmendmentHistory>()],
            "Riwayat perubahan satu pemilihan", "Setiap perubahan data induk, dengan alasannya.";
        ListPlaceAmendments: Get "/api/v1/amendments/places/{place}", READ, [FRESHNESS]
            => [page::<AmendmentHistory>()],
            "Riwayat perubahan satu wilayah atau TPS", "Setiap perubahan data induk, dengan alasannya.";
        GetRegion: Get "/api/v1/regions/{region}", READ, [FRESHNESS] => [page::<RegionPage>()],
            "Wilayah dan isinya", "Satu wilayah dengan wilayah atau TPS yang langsung di bawahnya.";
        GetResults: Get "/api/v1/results/{contest}/{region}", READ, [FRESHNESS] => [page::<ResultsPage>()],
            "Hasil satu wilayah", "Jumlah suara wilayah itu dan bagiannya. Tunggu next_poll_ms sebelum membaca lagi.";
        GetStation: Get "/api/v1/stations/{station}", READ, [FRESHNESS] => [page::<StationPage>()],
            "TPS", "Satu TPS dengan keadaan formulirnya di tiap pemilihan.";
        GetTally: Get "/api/v1/stations/{station}/{contest}", READ, [FRESHNESS] => [page::<TallyPage>()],
            "Formulir satu TPS", "Angka, tanda, foto, dan riwayat formulir untuk satu pemilihan.";
        ListStationComplaints: Get "/api/v1/stations/{station}/complaints", READ, [FRESHNESS]
            => [page::<StationComplaints>()],
            "Laporan kesalahan dan jawabannya", "Semua laporan tentang formulir satu TPS.";
        ListAnomalies: Get "/api/v1/anomalies/{contest}/{region}", READ, [FRESHNESS, PAGING]
            => [page::<AnomaliesPage>()],
            "Formulir yang ditandai atau ditahan", "Urut menurut kode TPS. Ikuti next sampai null.";
        Search: Get "/api/v1/search", READ, [FRESHNESS, SEARCH] => [page::<SearchPage>()],
            "Cari wilayah, TPS, partai, atau calon", "Daftarnya kosong jika tidak ada yang cocok.";
        ListChanges: Get "/api/v1/changes", READ, [FRESHNESS, FEED] => [page::<Changes>()],
            "Umpan perubahan", "Setiap perubahan formulir menurut urutan log. Lanjutkan dengan next_after.";
        StreamResults: Get "/api/v1/events", READ, [STREAM, FRESHNESS] => [status(200)],
            "Hasil satu wilayah sebagai aliran kejadian (SSE)",
            "Tiap kejadian memuat seluruh hasil, jadi id bisa melompat.";
        ExportResults: Get "/api/v1/exports/{contest}/{file}", READ, [FRESHNESS] => [status(200)],
            "Hasil satu wilayah sebagai berkas: csv, xlsx, pdf, json, cdf.json, people.csv, people.xlsx, stations.csv",
            "503 selama berkas besar disiapkan. Ulangi setelah Retry-After.";
        GetStatus: Get "/api/v1/status", READ, [FRESHNESS] => [page::<Status>()],
            "Keadaan klaster", "Simpul, tingkat fitur, dan latihan yang sedang berjalan.";
        GetOpenApi: Get "/openapi.json", READ, [] => [status(200)],
            "Uraian ini", "Dokumen OpenAPI 3.1 untuk rilis simpul ini.";
        DownloadAttachment: Get "/api/v1/attachments/{sha256}", READ, [FRESHNESS]
            => [reply(200, ATTACHMENT), status(302), status(404), status(410)],
            "Foto atau pindaian formulir", "Hanya lampiran formulir yang diterima. 302 menuju CDN; 410 jika ditarik.";
        GetReadiness: Get "/readyz", EVERY_LISTENER, [] => [text(200), text(503)],
            "Siap", "Kesiapan alamat ini. Di ops: kesiapan public dan officer, dengan tiap pemeriksaannya.";

        GetCheckpoint: Get "/log/checkpoint", OPEN, [] => [text(200)],
            "Checkpoint log transparansi", "Checkpoint terbaru yang ditandatangani mayoritas. 404 jika belum ada.";
        GetLogKeys: Get "/log/keys", OPEN, [] => [text(200)],
            "Daftar kunci log", "Kunci simpul dan kuorum yang disebut checkpoint terbaru.";
        GetSignedTotals: Get "/log/totals", OPEN, [] => [text(200)],
            "Checkpoint dengan jumlah suara", "Checkpoint terbaru yang memuat baris totals, dengan tanda tangan saksi.";
        ListWitnesses: Get "/log/witnesses", OPEN, [] => [page::<Witnesses>()],
            "Saksi log", "Tiap saksi dengan kuncinya dan checkpoint terakhir yang ditandatanganinya.";
        GetTile: Get "/log/tile/{*path}", OPEN, [TILE] => [reply(200, OCTETS)],
            "Tile atau bundel entri log", "Mengikuti C2SP tlog-tiles. N.p/W meminta tile yang belum penuh.";
        GetFormBundle: Get "/log/forms/{*path}", OPEN, [BUNDLE] => [reply(200, OCTETS)],
            "Formulir satu bundel entri", "Tidak ditandatangani. Cocokkan sidik tiap formulir dengan entrinya.";
        GetLogOptions: Get "/log/contests/{contest}", OPEN, [] => [text(200)],
            "Id pilihan satu pemilihan", "Satu id per baris, menurut urutan suara di formulir.";
        GetReceipt: Get "/log/receipts/{contest}/{station}/{revision}", OPEN, [] => [text(200)],
            "Bukti satu revisi formulir", "Mengikuti C2SP tlog-proof. 503 sampai ada checkpoint yang mencakupnya.";
        GetCosignedReceipt: Get "/log/receipts/{contest}/{station}/{revision}/cosigned", OPEN, [] => [text(200)],
            "Bukti dengan tanda tangan saksi", "404 jika tidak ada saksi. 503 sampai saksi menandatanganinya.";
        GetWitnessReceipt: Get "/log/receipts/{contest}/{station}/{revision}/cosigned/{*witness}", OPEN, []
            => [text(200)],
            "Bukti dengan tanda tangan satu saksi", "404 jika saksi tidak dikenal. 503 sampai ia menandatanganinya.";
        GetTotalsProof: Get "/log/totals/{contest}/{station}", OPEN, [] => [text(200)],
            "Bukti jumlah suara di atas satu TPS", "Menunjukkan bahwa formulir TPS itu masuk ke jumlah tiap tingkat.";
    }
}
