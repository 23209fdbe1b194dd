//! Recounts the votes in a node's transparency log. Compares the result with the totals in the signed checkpoint and on
//! the result pages.
//!
//! Invariant: the recount uses only the log's files. Call only after writes have stopped.

use api_contract::dto::results::ResultsPage;
use chaos_checkers::Violation;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tlog::tile::{self, TileKind};
use tokio::time::{Instant, sleep};
use transparency::checkpoint::Statement;
use transparency::forms::{self, Options};
use transparency::recount::{CheckedEntry, Recount};

use super::country;
use super::log_files::{CHECKPOINT, PACE, TOTALS, covering, entries_of, file, tiles};
use super::record::Record;
use super::visitor::Visitor;

/// Recounts the first `size` log entries. `totals` is a signed checkpoint with a root hash of the vote totals. When the
/// recount reaches the checkpoint's tree size, it must produce the same hash.
async fn count(
    node: &Visitor,
    contest: ContestId,
    totals: &Statement,
    size: u64,
) -> Result<Recount, Violation> {
    let options = file(node, &format!("/log/contests/{}", country::CONTEST)).await?;
    let options = Options::parse(contest, &String::from_utf8_lossy(&options)).ok_or("malformed options")?;
    let mut recount = Recount::default();
    for tile in tiles(TileKind::Entries, size) {
        let bundle = file(node, &format!("/log/{}", forms::path(tile))).await?;
        let forms = tile::entries(&bundle, tile.width).ok_or("a malformed bundle of forms")?;
        for (entry, form) in entries_of(node, tile).await?.into_iter().zip(forms) {
            let counted = CheckedEntry::new(entry, form, &options).and_then(|checked| recount.push(checked));
            counted.map_err(|error| format!("{entry:?}: {error}"))?;
            if recount.size() == totals.head.size && Some(recount.totals().root()) != totals.totals {
                return Err(format!("the signed totals of {} entries are not their sums", totals.head.size));
            }
        }
    }
    Ok(recount)
}

/// Compares the recount with the served results of every region.
async fn compare(node: &Visitor, contest: ContestId, recount: &mut Recount) -> Result<(), Violation> {
    for code in country::region_codes() {
        let page = file(node, &format!("/api/v1/results/{}/{code}", country::CONTEST)).await?;
        let page: ResultsPage = serde_json::from_slice(&page).map_err(|error| error.to_string())?;
        let sums =
            RegionCode::parse(&code).and_then(|region| recount.sums(contest, region)).unwrap_or_default();
        let votes = |place: usize| sums.totals.votes.get(place).copied().unwrap_or_default();
        let counted = (sums.reported, sums.held, sums.totals.total, [0, 1, 2].map(votes));
        let votes = country::OPTIONS.map(|option| page.totals.votes.of(option).unwrap_or_default());
        let served = (page.progress.reported, page.progress.held, page.totals.total, votes);
        if counted != served {
            return Err(format!("node {}: region {code} has {served:?}, its log {counted:?}", node.id));
        }
    }
    Ok(())
}

/// Compares a recount with the signed totals and with the result pages. Retries if the result pages differ, because
/// pages and checkpoints are both updated with a delay.
pub(super) async fn check(node: &Visitor, record: &Record) -> Result<(), Violation> {
    let (contest, began) = (ContestId::parse(country::CONTEST).ok_or("no contest")?, Instant::now());
    loop {
        let totals = covering(node, TOTALS, record, 0).await?.statement;
        let size = covering(node, CHECKPOINT, record, 0).await?.statement.head.size.max(totals.head.size);
        let compared = compare(node, contest, &mut count(node, contest, &totals, size).await?).await;
        if compared.is_ok() || began.elapsed() > kit::wait::PATIENCE {
            return compared;
        }
        sleep(PACE).await;
    }
}
