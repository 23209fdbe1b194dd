//! The summed results of a region and of each of its children.

use std::collections::BTreeMap;

use api_contract::dto::results::{
    AsOf, Progress, ResultChild, ResultRegion, ResultRegionLine, ResultStationLine, ResultsPage, Totals,
};
use api_contract::dto::text::station_name;
use api_contract::limits::NEXT_POLL_MS;
use tally::aggregate::Aggregate;
use tally::contest::Contest;
use tally::region::{Level, RegionCode, StationCode};
use tally::station::Tally;
use tally::units;

use super::regions::path_above;
use super::stations::count_kinds;
use crate::elections;
use crate::ports::{ReadError, StateView};

/// Reads the results of a region; `None` when there is no such region or the contest is not held there.
pub fn read(
    view: &dyn StateView,
    contest: &Contest,
    code: RegionCode,
) -> Result<Option<ResultsPage>, ReadError> {
    let Some(page) = read_sums(view, contest, code)? else { return Ok(None) };
    let children = if code.level() == Level::Village {
        station_lines(view, contest, code)?
    } else {
        region_lines(view, contest, code)?
    };
    Ok(Some(ResultsPage { children, ..page }))
}

/// Like `read`, but without the children, for callers that show only the region.
pub fn read_sums(
    view: &dyn StateView,
    contest: &Contest,
    code: RegionCode,
) -> Result<Option<ResultsPage>, ReadError> {
    if !elections::held_in(view, contest, code) {
        return Ok(None);
    }
    let Some(region) = view.region(code)? else { return Ok(None) };
    let aggregate = elections::aggregate(view, &contest.id, code)?;
    let progress = Progress::of(&elections::coverage(view, contest, &region)?, aggregate.as_ref());
    let ledger = view.ledger()?;
    let as_of = AsOf {
        index: aggregate.as_ref().map_or(0, |aggregate| aggregate.index),
        at: progress.updated_at.clone(),
        version: aggregate.as_ref().map_or(0, |aggregate| aggregate.version),
        rehearsal: ledger.master_data.rehearsal.is_some(),
        demo: api_contract::demo::notice(&ledger),
    };
    Ok(Some(ResultsPage {
        contest: contest.id.to_string(),
        region: ResultRegion {
            code: code.to_string(),
            name: region.name,
            level: code.level().name().to_owned(),
            path: path_above(view, code)?,
        },
        as_of,
        progress,
        totals: elections::totals(view, contest, code, aggregate.as_ref())?,
        children: Vec::new(),
        next_poll_ms: NEXT_POLL_MS,
    }))
}

fn region_lines(
    view: &dyn StateView,
    contest: &Contest,
    above: RegionCode,
) -> Result<Vec<ResultChild>, ReadError> {
    let election = view.catalog().election(&contest.id).is_some();
    let mut aggregates: BTreeMap<RegionCode, Aggregate> =
        view.aggregates_below(&contest.id, above)?.into_iter().collect();
    let mut lines = Vec::new();
    for region in
        view.regions_below(above)?.into_iter().filter(|region| elections::held_in(view, contest, region.code))
    {
        let aggregate = if election {
            elections::aggregate(view, &contest.id, region.code)?
        } else {
            aggregates.remove(&region.code)
        };
        let aggregate = aggregate.as_ref();
        let totals = elections::totals(view, contest, region.code, aggregate)?;
        lines.push(ResultChild::Region(ResultRegionLine {
            code: region.code.to_string(),
            version: aggregate.map_or(0, |aggregate| aggregate.version),
            progress: Progress::of(&elections::coverage(view, contest, &region)?, aggregate),
            totals,
            name: region.name,
        }));
    }
    Ok(lines)
}

fn station_lines(
    view: &dyn StateView,
    contest: &Contest,
    village: RegionCode,
) -> Result<Vec<ResultChild>, ReadError> {
    let tallies: BTreeMap<StationCode, Tally> =
        elections::tallies_of(view, &contest.id, village)?.into_iter().collect();
    let kinds = count_kinds(view, contest, village)?;
    let part = elections::with_disqualified(view, contest, village).pop();
    let mut lines = Vec::new();
    for station in view.stations_of(village)?.iter().filter(|station| contest.held_at(station.code)) {
        let tally = tallies.get(&station.code);
        let counted = tally.filter(|tally| tally.state.counted());
        let mut totals = counted.map(|tally| Totals::of_form(&tally.form, contest));
        if let Some((totals, part)) = totals.as_mut().zip(part)
            && let Some(own) = view.tally(&part.contest.id, station.code)?
        {
            elections::subtract_void_votes(
                totals,
                part,
                &own.form.votes.into_iter().map(u64::from).collect::<Vec<_>>(),
            )?;
        }
        lines.push(ResultChild::Station(ResultStationLine {
            code: station.code.to_string(),
            name: station_name(station),
            state: tally.map_or("absent", |tally| tally.state.name()).to_owned(),
            revision: tally.map_or(0, |tally| tally.revision),
            flags: tally.map_or(0, |tally| units::to_u64(tally.findings().count())),
            totals,
            count_kind: kinds.get(&station.code).map(|kind| kind.name().to_owned()),
        }));
    }
    Ok(lines)
}
