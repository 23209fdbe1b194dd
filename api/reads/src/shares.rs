//! A region's [`Shares`]: the number of forms behind each figure, the turnout and the share of invalid votes.
//!
//! Invariant: the result depends only on the state view. It is computed from the forms, because the stored sums show
//! neither a missing part nor a voter list of 0. It is cached in memory and never stored, so it needs no feature level.
//! The first read may take seconds, so call `read` only on a blocking thread.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use tally::aggregate::Aggregate;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};
use tally::row::{Row, RowKey};
use tally::shares::Shares;

use crate::ports::{ReadError, StateView};

/// The shares of a region in a contest or election. `sums` are the region's sums in the same view.
pub(crate) fn read(
    view: &dyn StateView,
    id: &ContestId,
    region: RegionCode,
    sums: &Aggregate,
) -> Result<Shares, ReadError> {
    let Some(election) = view.catalog().election(id) else { return of_region(view, id, region, sums) };
    let parts = election.constituencies_in(region);
    // An amendment can exchange constituencies without a new form, so its index is part of the stamp.
    let index = parts.iter().map(|part| part.contest.status.index).fold(sums.index, u64::max);
    let stamp = (index, sums.version);
    if let Some(shares) = view.share_cache().get(id, region, stamp) {
        return Ok(shares);
    }
    let mut shares = Shares::default();
    for part in parts {
        if let Some(sums) = view.aggregate(&part.contest.id, region)? {
            shares.add(of_region(view, &part.contest.id, region, &sums)?);
        }
    }
    if parts.len() > 1 {
        view.share_cache().put(id, region, (stamp, shares));
    }
    Ok(shares)
}

fn cached(view: &dyn StateView, contest: &ContestId, region: RegionCode, sums: &Aggregate) -> Option<Shares> {
    view.share_cache().get(contest, region, (sums.index, sums.version))
}

/// Recursion is bounded by the depth of the region tree.
fn of_region(
    view: &dyn StateView,
    contest: &ContestId,
    region: RegionCode,
    sums: &Aggregate,
) -> Result<Shares, ReadError> {
    if let Some(shares) = cached(view, contest, region, sums) {
        return Ok(shares);
    }
    let turn = (region.level() == Level::Regency).then(|| view.share_cache().turn(region));
    if let Some(shares) = turn.as_ref().and_then(|_| cached(view, contest, region, sums)) {
        return Ok(shares);
    }
    if region.level() == Level::Village {
        return of_villages(view, contest, &[(region, sums.clone())]);
    }
    let (mut shares, mut villages) = (Shares::default(), Vec::new());
    for (child, sums) in view.aggregates_below(contest, region)? {
        if child.level() == Level::Village && cached(view, contest, child, &sums).is_none() {
            villages.push((child, sums));
        } else {
            shares.add(of_region(view, contest, child, &sums)?);
        }
    }
    shares.add(of_villages(view, contest, &villages)?);
    view.share_cache().put(contest, region, ((sums.index, sums.version), shares));
    Ok(shares)
}

/// Adds up the forms of some villages of one district. Uses a single scan, because a seek costs more than reading
/// a village's forms.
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
