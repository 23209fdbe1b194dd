//! The flagged forms of a region.

use api_contract::dto::anomalies::{AnomaliesPage, Anomaly};
use api_contract::dto::flags::{Flag, Subject};
use api_contract::dto::text::station_name;
use tally::aggregate::Aggregate;
use tally::contest::Contest;
use tally::region::{RegionCode, StationCode};
use tally::station::{Station, Tally, TallyState};

use crate::closed::ContestView;
use crate::elections;
use crate::ports::{ReadError, StateView};
use crate::walk::{StationVisitor, walk};

/// Reads a page of a region's anomalies, starting after the given station. `None` if the region is unknown or the
/// contest is not held in it.
pub fn read(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
    after: Option<StationCode>,
    limit: usize,
) -> Result<Option<AnomaliesPage>, ReadError> {
    let view = &*ContestView::of(view, contest);
    if !elections::held_in(view, contest, region) || view.region(region)?.is_none() {
        return Ok(None);
    }
    let mut collector = AnomalyCollector { view, contest, limit, items: Vec::new() };
    let next = walk(view, contest, region, after, &mut collector)?;
    Ok(Some(AnomaliesPage { items: collector.items, next: next.map(|next| next.to_string()) }))
}

struct AnomalyCollector<'a> {
    view: &'a dyn StateView,
    contest: &'a Contest,
    limit: usize,
    items: Vec<Anomaly>,
}

impl StationVisitor for AnomalyCollector<'_> {
    fn possible_in(&self, sums: Option<&Aggregate>, _: u64) -> bool {
        sums.is_some_and(|sums| sums.flagged > 0 || sums.held > 0)
    }

    fn visit(&mut self, station: &Station, village: &str, tally: Option<&Tally>) -> bool {
        if let Some(tally) = tally.filter(|tally| tally.flagged() || tally.state == TallyState::Held) {
            if self.items.len() >= self.limit {
                return false;
            }
            let contest = elections::narrowed(self.view, self.contest, station.code.village());
            let subject = Subject { form: &tally.form, contest, station };
            self.items.push(Anomaly {
                station: station.code.to_string(),
                state: tally.state.name().to_owned(),
                flags: Flag::all(&tally.flags, subject),
                name: station_name(station),
                village: village.to_owned(),
            });
        }
        true
    }
}
