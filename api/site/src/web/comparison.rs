//! Compares a region's result with that of an earlier election.

use api_contract::dto::text::grouped;
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use tally::contest::Contest;
use tally::earlier::{Contestant, EarlierResult};
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::row::{Row, RowKey};

use super::number::{Share, percent, points_between};
use super::options::OptionLine;

/// How many levels below its region an earlier result is checked for gaps. Each level multiplies the rows to read.
const LEVELS_CHECKED: u8 = 2;

pub(super) struct Comparison {
    pub(super) name: String,
    pub(super) lines: Vec<ComparisonLine>,
}

/// A contestant of the earlier election.
pub(super) struct ComparisonLine {
    pub(super) name: String,
    pub(super) votes: String,
    pub(super) share: String,
    /// The contestant's ballot number and share in the current election, and the change in percentage points.
    pub(super) now: Option<(String, String, String)>,
}

/// Compares a region's results with those of an earlier election. Looks for the earlier result under the contest's ID
/// first, then under the ID of the contest's election.
pub(super) fn read(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
    options: &[OptionLine],
) -> Result<Option<Comparison>, ReadError> {
    let election = elections::related(view, &contest.id).map(|election| election.summary().id);
    for id in [contest.id].into_iter().chain(election) {
        let Some(earlier) = stored(view, id, (region, region))?.pop() else { continue };
        if is_partial(view, id, &earlier, LEVELS_CHECKED)? {
            let name = format!("{} (hanya sebagian wilayah)", earlier.name);
            return Ok(Some(Comparison { name, lines: lines(earlier.contestants, &[]) }));
        }
        return Ok(Some(Comparison { name: earlier.name, lines: lines(earlier.contestants, options) }));
    }
    Ok(None)
}

/// The earlier results from one region to another, both included.
fn stored(
    view: &dyn StateView,
    id: ContestId,
    (first, last): (RegionCode, RegionCode),
) -> Result<Vec<EarlierResult>, ReadError> {
    let rows = view.range(&RowKey::EarlierResult(id, first), &RowKey::EarlierResult(id, last), usize::MAX)?;
    Ok(rows
        .into_iter()
        .filter_map(|(_, row)| if let Row::EarlierResult(one) = row { Some(one) } else { None })
        .collect())
}

/// Whether a result is only the sum of the regions below it, and one of these is missing. Looks `levels` down.
fn is_partial(
    view: &dyn StateView,
    id: ContestId,
    result: &EarlierResult,
    levels: u8,
) -> Result<bool, ReadError> {
    let Some(children) = result.region.children().filter(|_| levels > 0) else { return Ok(false) };
    let votes = |one: &EarlierResult| one.contestants.iter().map(|one| u64::from(one.votes)).sum::<u64>();
    let below = stored(view, id, children)?;
    if below.is_empty() || below.iter().map(votes).sum::<u64>() != votes(result) {
        return Ok(false);
    }
    for region in view.regions_below(result.region)? {
        match below.iter().find(|one| one.region == region.code) {
            Some(child) if !is_partial(view, id, child, levels - 1)? => {}
            Some(_) | None => return Ok(true),
        }
    }
    Ok(false)
}

fn lines(contestants: Vec<Contestant>, options: &[OptionLine]) -> Vec<ComparisonLine> {
    let all_then = contestants.iter().map(|one| u64::from(one.votes)).sum::<u64>();
    let line = |Contestant { name, votes, number_now }| {
        let votes = u64::from(votes);
        let successor = options.iter().find(|option| {
            number_now.map_or_else(
                || option.name.eq_ignore_ascii_case(&name),
                |number| option.number == number.to_string(),
            )
        });
        let now = successor.and_then(|option| {
            let (then, now) = (Share::of(votes, all_then)?, option.share?);
            let change = points_between(now.basis_points() - then.basis_points());
            Some((option.number.clone(), now.text(), change))
        });
        ComparisonLine { name, votes: grouped(votes), share: percent(votes, all_then), now }
    };
    contestants.into_iter().map(line).collect()
}
