//! A paginated scan over a region's stations, in code order.
//!
//! Each call visits a bounded number of villages, and skips a region if its sums show that no station can match. A call
//! that stops before the end returns a cursor: the station to continue after.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use tally::aggregate::Aggregate;
use tally::contest::Contest;
use tally::region::{Level, RegionCode, StationCode};
use tally::row::{Row, RowKey};
use tally::station::{CountKind, Station, Tally};

use crate::closed::ContestView;
use crate::elections;
use crate::ports::{ReadError, StateView};

/// Maximum villages visited per page.
const VILLAGES_MAX: usize = 2_000;

/// Filters and collects the stations that a scan visits.
pub trait StationVisitor {
    /// Whether a region with these sums and this number of stations can contain a match.
    fn possible_in(&self, sums: Option<&Aggregate>, stations: u64) -> bool;
    /// Visits a station in the named village. Returns false if the station matches the filter but the page is full.
    fn visit(&mut self, station: &Station, village: &str, tally: Option<&Tally>) -> bool;
}

/// Scans until the page is full, the village limit is reached or the region ends. Returns the cursor for the next page,
/// or `None` at the end.
pub fn walk(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
    after: Option<StationCode>,
    visitor: &mut dyn StationVisitor,
) -> Result<Option<StationCode>, ReadError> {
    let view = &*ContestView::of(view, contest);
    let mut walk = Walk { view, contest, after, visitor, villages: VILLAGES_MAX, last: after, next: None };
    walk.region(region)?;
    Ok(walk.next)
}

/// Whether a cursor lies beyond all stations of a region.
pub fn passed(after: Option<StationCode>, region: RegionCode) -> bool {
    let Some(after) = after else { return false };
    let above = after.village().ancestry().find(|above| above.level() == region.level());
    above.is_some_and(|above| region.number() < above.number())
}

/// A region's stations that take part in a contest, each with its form, in code order. For an election, the region must
/// lie in one constituency.
pub fn with_forms(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
) -> Result<Vec<(Station, Option<Tally>)>, ReadError> {
    let view = &*ContestView::of(view, contest);
    let ballot = elections::narrowed(view, contest, region);
    let mut tallies = elections::tallies_of(view, &contest.id, region)?.into_iter().peekable();
    let registered = view.stations_of(region)?;
    let mut stations = Vec::with_capacity(registered.len());
    for station in registered {
        while tallies.next_if(|(other, _)| *other < station.code).is_some() {}
        let tally = tallies.next_if(|(other, _)| *other == station.code).map(|(_, tally)| tally);
        if ballot.held_at(station.code) {
            stations.push((station, tally));
        }
    }
    Ok(stations)
}

/// The stations of a region that had an irregular count, such as a recount. Each station comes with the kind of its
/// last such count. For an election, the region must lie in one constituency.
pub fn count_kinds(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
) -> Result<BTreeMap<StationCode, CountKind>, ReadError> {
    let (id, mut kinds) = (elections::narrowed(view, contest, region).id, BTreeMap::new());
    let Some((first, last)) = region.station_range() else { return Ok(kinds) };
    view.rows(&RowKey::Event(id, first, 0), &RowKey::Event(id, last, u32::MAX), &mut |key, row| {
        if let (RowKey::Event(_, station, _), Row::Event(event)) = (key, row) {
            let mark = event.count_kind.mark_after(kinds.remove(&station));
            kinds.extend(mark.map(|kind| (station, kind)));
        }
        ControlFlow::Continue(())
    })?;
    Ok(kinds)
}

struct Walk<'a> {
    view: &'a dyn StateView,
    contest: &'a Contest,
    after: Option<StationCode>,
    visitor: &'a mut dyn StationVisitor,
    villages: usize,
    /// The last station that the visitor accepted.
    last: Option<StationCode>,
    /// The cursor for the next page, set once this page is full.
    next: Option<StationCode>,
}

impl Walk<'_> {
    /// Recursion is bounded by the depth of the region tree.
    fn region(&mut self, code: RegionCode) -> Result<(), ReadError> {
        if self.next.is_some() || passed(self.after, code) {
            return Ok(());
        }
        let Some(region) = self.view.region(code)? else { return Ok(()) };
        if !elections::held_in(self.view, self.contest, code) {
            return Ok(());
        }
        let sums = elections::aggregate(self.view, &self.contest.id, code)?;
        // `region.stations` is too high if the contest covers only part of the region. At worst, this causes a needless
        // scan of the region.
        if !self.visitor.possible_in(sums.as_ref(), region.stations) {
            return Ok(());
        }
        if code.level() == Level::Village {
            return self.village(code, &region.name);
        }
        for below in self.view.regions_below(code)?.into_iter().filter(|below| below.stations > 0) {
            self.region(below.code)?;
        }
        Ok(())
    }

    fn village(&mut self, code: RegionCode, name: &str) -> Result<(), ReadError> {
        // Read the constituency's original forms, not their sums by party, because each validation flag refers to a
        // field of the submitted form.
        let contest = elections::narrowed(self.view, self.contest, code);
        for (station, tally) in with_forms(self.view, contest, code)? {
            if self.after.is_some_and(|after| station.code <= after) {
                continue;
            }
            if !self.visitor.visit(&station, name, tally.as_ref()) {
                self.next = self.last;
                return Ok(());
            }
            self.last = Some(station.code);
        }
        self.villages -= 1;
        if self.villages == 0 {
            self.next = code.stations().map(|(_, last)| last);
        }
        Ok(())
    }
}
