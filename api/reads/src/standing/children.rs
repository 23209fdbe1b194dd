//! Reads the count of a region, and those of the regions or stations directly below it.

use std::collections::BTreeMap;

use api_contract::dto::results::{self as wire, Totals};
use api_contract::dto::text::station_name;
use tally::aggregate::Aggregate;
use tally::contest::Contest;
use tally::election::Coverage;
use tally::region::{Level, Region, RegionCode, StationCode};
use tally::shares::Shares;
use tally::station::{CountKind, Tally, TallyState};
use tally::units;

use super::count::Count;
use super::outlet::Parts;
use super::progress::Progress;
use crate::elections;
use crate::ports::{ReadError, StateView};
use crate::walk::count_kinds;

/// A region, or a station of a village.
#[derive(Clone, Debug)]
pub struct Child {
    pub name: String,
    pub place: Place,
    pub count: Count,
}

#[derive(Clone, Copy, Debug)]
pub enum Place {
    Region {
        code: RegionCode,
        /// The number of changes to the region's results.
        version: u64,
    },
    Station {
        code: StationCode,
        /// `None` if the station has no form.
        state: Option<TallyState>,
        revision: u32,
        /// The number of rules that the form breaks.
        flags: u64,
        /// The kind of the last irregular count, such as a repeated vote.
        count_kind: Option<CountKind>,
    },
}

impl Place {
    pub fn code(&self) -> String {
        match self {
            Self::Region { code, .. } => code.to_string(),
            Self::Station { code, .. } => code.to_string(),
        }
    }

    /// The kind of a station's last irregular count. `None` for a region.
    pub const fn count_kind(&self) -> Option<CountKind> {
        match self {
            Self::Region { .. } => None,
            Self::Station { count_kind, .. } => *count_kind,
        }
    }
}

/// The count of a region whose sums are `sums`.
pub(super) fn count(
    view: &dyn StateView,
    parts: Parts,
    contest: &Contest,
    region: &Region,
    sums: Option<&Aggregate>,
) -> Result<Count, ReadError> {
    let shares = match sums {
        _ if !parts.figures => None,
        Some(_) => Some(elections::shares(view, &contest.id, region.code)?),
        None => Some(Shares::default()),
    };
    Ok(Count {
        progress: Progress(wire::Progress::of(&elections::coverage(view, contest, region)?, sums)),
        totals: Some(elections::totals(view, contest, region.code, sums)?),
        shares,
    })
}

/// The direct children, by code. Those without forms are included.
pub(super) fn read(
    view: &dyn StateView,
    parts: Parts,
    contest: &Contest,
    above: RegionCode,
) -> Result<Vec<Child>, ReadError> {
    if above.level() == Level::Village {
        return stations(view, contest, above);
    }
    let is_election = view.catalog().election(&contest.id).is_some();
    let mut stored: BTreeMap<RegionCode, Aggregate> =
        view.aggregates_below(&contest.id, above)?.into_iter().collect();
    let mut children = Vec::new();
    for region in view.regions_below(above)? {
        let code = region.code;
        if !elections::held_in(view, contest, code) {
            continue;
        }
        let sums =
            if is_election { elections::aggregate(view, &contest.id, code)? } else { stored.remove(&code) };
        children.push(Child {
            place: Place::Region { code, version: sums.as_ref().map_or(0, |sums| sums.version) },
            count: count(view, parts, contest, &region, sums.as_ref())?,
            name: region.name,
        });
    }
    Ok(children)
}

fn stations(view: &dyn StateView, contest: &Contest, village: RegionCode) -> Result<Vec<Child>, ReadError> {
    let tallies: BTreeMap<StationCode, Tally> =
        elections::tallies_of(view, &contest.id, village)?.into_iter().collect();
    let kinds = count_kinds(view, contest, village)?;
    let part = elections::with_disqualified(view, contest, village).pop();
    let mut children = Vec::new();
    let ballot = elections::narrowed(view, contest, village);
    for station in view.stations_of(village)?.iter().filter(|station| ballot.held_at(station.code)) {
        let tally = tallies.get(&station.code);
        let counted = tally.filter(|tally| tally.state.counted());
        let mut totals = counted.map(|tally| Totals::of_form(&tally.form, contest));
        if let Some((totals, part)) = totals.as_mut().zip(part)
            && let Some(own) = view.tally(&part.contest.id, station.code)?
        {
            let votes: Vec<u64> = own.form.votes.into_iter().map(u64::from).collect();
            elections::subtract_void_votes(totals, part, &votes)?;
        }
        let forms = Aggregate {
            reported: tally.is_some().into(),
            held: (tally.is_some() && counted.is_none()).into(),
            ..Aggregate::default()
        };
        let progress = wire::Progress::of(&Coverage { stations: 1, ..Coverage::default() }, Some(&forms));
        children.push(Child {
            name: station_name(station),
            place: Place::Station {
                code: station.code,
                state: tally.map(|tally| tally.state),
                revision: tally.map_or(0, |tally| tally.revision),
                flags: tally.map_or(0, |tally| units::to_u64(tally.findings().count())),
                count_kind: kinds.get(&station.code).copied(),
            },
            count: Count {
                progress: Progress(progress),
                totals,
                shares: counted.map(|tally| Shares::of(&tally.form)),
            },
        });
    }
    Ok(children)
}
