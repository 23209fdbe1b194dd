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
use crate::dto::organiser::OrganiserPage;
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
        ListContests: Get "/api/v1/contests", READ + Open, [FRESHNESS] => [page::<Contests>()],
            "All contests | Pemilihan",
            "All contests with their options. This list is large; the catalog lists them by place.";
        GetContest: Get "/api/v1/contests/{contest}", READ + Open, [FRESHNESS] => [page::<ContestPage>()],
            "One contest with its options | Satu pemilihan dengan pilihannya",
            "Includes disqualified options and the limit on photos.";
        GetBallots: Get "/api/v1/ballots/{place}", READ + Open, [FRESHNESS] => [page::<BallotChoices>()],
            "Ballots of a region or station | Surat suara di satu wilayah atau TPS",
            "The contests that are held there, by kind.";
        ListCatalog: Get "/api/v1/catalog/{place}", READ + Open, [FRESHNESS, OF_KIND, RETIRED, PAGING]
            => [page::<CatalogPage>()],
            "Constituencies of a region or station | Daftar dapil di satu wilayah atau TPS", "Sorted by id, in pages.";
        GetSeats: Get "/api/v1/seats/{contest}/{region}", READ, [FRESHNESS] => [page::<SeatsPage>()],
            "Estimated seats of a council or the DPD | Perkiraan kursi satu dewan atau DPD",
            "Seats and their likely holders, from the votes so far. 404 if the seats of the DPR or a DPRD are not \
             defined.";
        GetTrend: Get "/api/v1/trend/{contest}/{region}", READ, [FRESHNESS] => [page::<Trend>()],
            "Results over time | Hasil dari waktu ke waktu",
            "How a region's results have developed. 503 while the node builds the series.";
        GetEarlierResults: Get "/api/v1/earlier-results/{contest}/{region}", READ, [FRESHNESS]
            => [page::<EarlierPage>()],
            "Results of an earlier election | Hasil pemilu terdahulu di satu wilayah dan di bawahnya",
            "For a region and its children. Empty if none were loaded.";
        ListContestAmendments: Get "/api/v1/amendments/contests/{contest}", READ, [FRESHNESS]
            => [page::<AmendmentHistory>()],
            "Amendments of a contest | Riwayat perubahan satu pemilihan",
            "Each change of master data, with its reason.";
        ListPlaceAmendments: Get "/api/v1/amendments/places/{place}", READ, [FRESHNESS]
            => [page::<AmendmentHistory>()],
            "Amendments of a region or station | Riwayat perubahan satu wilayah atau TPS",
            "Each change of master data, with its reason.";
        GetRegion: Get "/api/v1/regions/{region}", READ + Open, [FRESHNESS] => [page::<RegionPage>()],
            "A region and its children | Wilayah dan isinya",
            "The region with the regions or stations directly below it.";
        GetResults: Get "/api/v1/results/{contest}/{region}", READ, [FRESHNESS] => [page::<ResultsPage>()],
            "Results of a region | Hasil satu wilayah",
            "Names, votes and shares, with the totals of each child. Wait next_poll_ms before the next read.";
        GetStation: Get "/api/v1/stations/{station}", READ + OwnStation, [FRESHNESS] => [page::<StationPage>()],
            "A station | TPS", "The station with the state of its form in each contest.";
        GetTally: Get "/api/v1/stations/{station}/{contest}", READ + OwnStation, [FRESHNESS] => [page::<TallyPage>()],
            "A station's form | Formulir satu TPS", "Numbers, flags, photos and history of the form for one contest.";
        ListStationComplaints: Get "/api/v1/stations/{station}/complaints", READ, [FRESHNESS]
            => [page::<StationComplaints>()],
            "Complaints and their answers | Laporan kesalahan dan jawabannya",
            "All complaints about a station's forms.";
        ListAnomalies: Get "/api/v1/anomalies/{contest}/{region}", READ, [FRESHNESS, PAGING]
            => [page::<AnomaliesPage>()],
            "Flagged or held forms | Formulir yang ditandai atau ditahan",
            "Sorted by station code. Follow next until it is null.";
        Search: Get "/api/v1/search", READ, [FRESHNESS, SEARCH] => [page::<SearchPage>()],
            "Search regions, stations, parties and candidates | Cari wilayah, TPS, partai, atau calon",
            "The lists are empty if nothing matches.";
        ListChanges: Get "/api/v1/changes", READ, [FRESHNESS, FEED] => [page::<Changes>()],
            "The change feed | Umpan perubahan", "Each change of a form, in log order. Continue with next_after.";
        StreamResults: Get "/api/v1/events", READ, [STREAM, FRESHNESS] => [status(200)],
            "A region's results as server-sent events | Hasil satu wilayah sebagai aliran kejadian (SSE)",
            "Each event holds the whole result, so ids may skip.";
        ExportResults: Get "/api/v1/exports/{contest}/{file}", READ, [FRESHNESS] => [status(200)],
            "A region's results as a file | Hasil satu wilayah sebagai berkas",
            "Formats: csv, xlsx, pdf, json, cdf.json, people.csv, people.xlsx, stations.csv. 503 while a large file \
             is prepared; retry after Retry-After.";
        GetOrganiser: Get "/api/v1/organiser", READ + Open, [FRESHNESS] => [page::<OrganiserPage>()],
            "Who runs the count | Penyelenggara", "Name, contact, logo and the words for officers.";
        GetStatus: Get "/api/v1/status", READ + Open, [FRESHNESS] => [page::<Status>()],
            "State of the cluster | Keadaan klaster", "Nodes, feature level and a running rehearsal.";
        GetOpenApi: Get "/openapi.json", READ + Open, [] => [status(200)],
            "This document | Uraian ini", "The OpenAPI 3.1 document of this node's release.";
        DownloadAttachment: Get "/api/v1/attachments/{sha256}", READ + OwnStation, [FRESHNESS]
            => [reply(200, ATTACHMENT), status(302), status(404), status(410)],
            "Photo or scan of a form | Foto atau pindaian formulir",
            "Only attachments of accepted forms. 302 leads to a CDN; 410 if withdrawn.";
        GetReadiness: Get "/readyz", EVERY_LISTENER + Open, [] => [text(200), text(503)],
            "Readiness | Siap", "Whether this listener is ready. At ops: public and officer, with each check.";

        GetCheckpoint: Get "/log/checkpoint", OPEN + Open, [] => [text(200)],
            "Checkpoint of the transparency log | Checkpoint log transparansi",
            "The newest checkpoint that a majority has signed. 404 if there is none yet.";
        GetLogKeys: Get "/log/keys", OPEN + Open, [] => [text(200)],
            "Keys of the log | Daftar kunci log", "The nodes' keys and the quorum that the newest checkpoint names.";
        GetSignedTotals: Get "/log/totals", OPEN, [] => [text(200)],
            "Checkpoint with totals | Checkpoint dengan jumlah suara",
            "The newest checkpoint with a totals line, and the witnesses' signatures.";
        ListWitnesses: Get "/log/witnesses", OPEN, [] => [page::<Witnesses>()],
            "Witnesses of the log | Saksi log", "Each witness with its key and the last checkpoint that it signed.";
        GetTile: Get "/log/tile/{*path}", OPEN, [TILE] => [reply(200, OCTETS)],
            "Tile or entry bundle of the log | Tile atau bundel entri log",
            "Follows C2SP tlog-tiles. N.p/W requests a partial tile.";
        GetFormBundle: Get "/log/forms/{*path}", OPEN, [BUNDLE] => [reply(200, OCTETS)],
            "Forms of an entry bundle | Formulir satu bundel entri",
            "Not signed. Compare each form's digest with its entry.";
        GetLogOptions: Get "/log/contests/{contest}", OPEN, [] => [text(200)],
            "Option ids of a contest | Id pilihan satu pemilihan", "One id per line, in the order of a form's votes.";
        GetReceipt: Get "/log/receipts/{contest}/{station}/{revision}", OPEN + OwnStation, [] => [text(200)],
            "Proof of a form's revision | Bukti satu revisi formulir",
            "Follows C2SP tlog-proof. 503 until a checkpoint covers it.";
        GetCosignedReceipt: Get "/log/receipts/{contest}/{station}/{revision}/cosigned", OPEN, [] => [text(200)],
            "Proof with witnesses' signatures | Bukti dengan tanda tangan saksi",
            "404 without witnesses. 503 until they have signed.";
        GetWitnessReceipt: Get "/log/receipts/{contest}/{station}/{revision}/cosigned/{*witness}", OPEN, []
            => [text(200)],
            "Proof with one witness's signature | Bukti dengan tanda tangan satu saksi",
            "404 if the witness is unknown. 503 until it has signed.";
        GetTotalsProof: Get "/log/totals/{contest}/{station}", OPEN, [] => [text(200)],
            "Proof of the totals above a station | Bukti jumlah suara di atas satu TPS",
            "Shows that the station's form is in the sum of each level.";
    }
}
