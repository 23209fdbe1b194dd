//! A region's turnout and its share of invalid votes. Each ratio uses only the forms that give both the numerator and
//! the denominator.
//!
//! Invariant: the result depends only on the state view. If all of the region's forms are complete, the ratios come
//! from the stored sums. Otherwise they are computed from the forms and cached in memory. They are never stored, so
//! they need no feature level. The first read may take seconds, so call `read` only on a blocking thread.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use tally::aggregate::Aggregate;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};
use tally::row::{Row, RowKey};
use tally::shares::Shares;

use crate::elections;
use crate::ports::{ReadError, StateView};

/// The turnout and the share of invalid votes of a region, in a contest or election.
pub fn read(view: &dyn StateView, id: &ContestId, region: RegionCode) -> Result<Shares, ReadError> {
    let Some(sums) = elections::aggregate(view, id, region)? else { return Ok(Shares::default()) };
    let Some(election) = view.catalog().election(id).filter(|_| sums.partial > 0) else {
        return of_region(view, id, region, &sums);
    };
    let mut shares = Shares::default();
    for part in election.constituencies_in(region) {
        shares.add(read(view, &part.contest.id, region)?);
    }
    Ok(shares)
}

fn stored_or_cached(
    view: &dyn StateView,
    contest: &ContestId,
    region: RegionCode,
    sums: &Aggregate,
) -> Option<Shares> {
    Shares::of_whole_forms(sums)
        .or_else(|| view.share_cache().get(contest, region, (sums.index, sums.version)))
}

/// Recursion is bounded by the depth of the region tree.
fn of_region(
    view: &dyn StateView,
    contest: &ContestId,
    region: RegionCode,
    sums: &Aggregate,
) -> Result<Shares, ReadError> {
    if let Some(shares) = stored_or_cached(view, contest, region, sums) {
        return Ok(shares);
    }
    if region.level() == Level::Village {
        return of_villages(view, contest, &[(region, sums.clone())]);
    }
    let (mut shares, mut villages) = (Shares::default(), Vec::new());
    for (child, sums) in view.aggregates_below(contest, region)? {
        if child.level() == Level::Village && stored_or_cached(view, contest, child, &sums).is_none() {
            villages.push((child, sums));
        } else {
            shares.add(of_region(view, contest, child, &sums)?);
        }
    }
    shares.add(of_villages(view, contest, &villages)?);
    view.share_cache().put(contest, region, ((sums.index, sums.version), shares));
    Ok(shares)
}

/// Adds up the forms of some villages of one district. Uses a single scan, because a seek costs more than reading a
/// village's forms.
fn of_villages(
    view: &dyn StateView,
    contest: &ContestId,
    villages: &[(RegionCode, Aggregate)],
) -> Result<Shares, ReadError> {
    let (mut by_village, mut all) = (BTreeMap::<RegionCode, Shares>::new(), Shares::default());
    let ends = [villages.first(), villages.last()].map(|end| end?.0.stations());
    let [Some((first, _)), Some((_, last))] = ends else { return Ok(all) };
    view.rows(&RowKey::Tally(*contest, first), &RowKey::Tally(*contest, last), &mut |key, row| {
        if let (RowKey::Tally(_, station), Row::Tally(tally)) = (key, row)
            && tally.state.counted()
        {
            by_village.entry(station.village()).or_default().add(Shares::of(&tally.form));
        }
        ControlFlow::Continue(())
    })?;
    for (village, sums) in villages {
        let shares = by_village.get(village).copied().unwrap_or_default();
        view.share_cache().put(contest, *village, ((sums.index, sums.version), shares));
        all.add(shares);
    }
    Ok(all)
}
