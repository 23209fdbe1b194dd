//! Iterates over a region's stations and forms, one district or village at a time.
//!
//! It uses one view throughout, so a file reflects one log index.

use std::collections::BTreeMap;
use std::sync::Arc;

use api_reads::closed::ContestView;
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use api_reads::regions::path_to;
use api_reads::walk::{count_kinds, with_forms};
use tally::contest::Contest;
use tally::region::{Level, Region, RegionCode, StationCode};
use tally::station::{CountKind, Station, Tally};
use tally::units;

/// The size of a batch, in cells. A district with more is read village by village.
const BATCH_CELLS: usize = 60_000;
/// About the number of cells in a station's row beside the votes.
const STATION_CELLS: usize = 30;

/// Iterates over a region's areas, skipping those where the contest does not take place.
pub(super) struct Areas {
    view: Arc<dyn StateView>,
    contest: Arc<Contest>,
    /// Stack of regions still to visit. Each comes with its own name and the names of its ancestors.
    waiting: Vec<(RegionCode, Vec<String>)>,
}

/// Villages that are read together. Beginning a scan costs as much as reading dozens of rows.
pub(super) struct Area {
    /// Each village, by code, with the names from the nation down to it.
    villages: Vec<(RegionCode, Vec<String>)>,
    /// The stations with their forms, by code.
    stations: Vec<(Station, Option<Tally>)>,
    /// For each station that had an irregular count, such as a recount, the kind of its last one.
    kinds: BTreeMap<StationCode, CountKind>,
}

/// What a file shows of one station.
#[derive(Clone, Copy)]
pub(super) struct Line<'a> {
    /// Names from the nation down to the village.
    pub(super) names: &'a [String],
    pub(super) station: &'a Station,
    pub(super) tally: Option<&'a Tally>,
    pub(super) kind: Option<CountKind>,
}

impl Area {
    /// The stations, by code.
    pub(super) fn lines(&self) -> impl Iterator<Item = Line<'_>> {
        self.stations.iter().filter_map(|(station, tally)| {
            let village = self.villages.binary_search_by_key(&station.code.village(), |(code, _)| *code);
            let (_, names) = self.villages.get(village.ok()?)?;
            Some(Line { names, station, tally: tally.as_ref(), kind: self.kinds.get(&station.code).copied() })
        })
    }
}

impl Areas {
    /// Starts a walk over `region`. The contest must take place in that region.
    pub(super) fn below(
        view: Arc<dyn StateView>,
        contest: Arc<Contest>,
        region: RegionCode,
    ) -> Result<Self, ReadError> {
        let names =
            path_to(&*ContestView::of(&*view, &contest), region)?.into_iter().map(|step| step.name).collect();
        Ok(Self { view, contest, waiting: vec![(region, names)] })
    }

    pub(super) const fn contest(&self) -> &Arc<Contest> {
        &self.contest
    }

    pub(super) const fn has_ended(&self) -> bool {
        self.waiting.is_empty()
    }

    /// The next areas, with fewer than [`BATCH_CELLS`] before the last one.
    pub(super) fn batch(&mut self) -> Result<Vec<Area>, ReadError> {
        let (mut areas, mut cells) = (Vec::new(), 0);
        while cells < BATCH_CELLS
            && let Some(area) = self.next()?
        {
            let votes = area.lines().map(|line| line.tally.map_or(0, |tally| tally.form.votes.len()));
            let row = STATION_CELLS + votes.fold(self.contest.options.len(), usize::max);
            cells += area.stations.len().max(1) * row;
            areas.push(area);
        }
        Ok(areas)
    }

    fn next(&mut self) -> Result<Option<Area>, ReadError> {
        while let Some((code, names)) = self.waiting.pop() {
            if code.level() == Level::Village {
                return self.read(code, vec![(code, names)]).map(Some);
            }
            let mut regions = ContestView::of(&*self.view, &self.contest).regions_below(code)?;
            let is_one_area = self.is_one_area(code, &regions);
            regions.retain(|region| elections::held_in(&*self.view, &self.contest, region.code));
            let named = |region: Region| (region.code, names.iter().cloned().chain([region.name]).collect());
            let below = regions.into_iter().map(named);
            if is_one_area {
                return self.read(code, below.collect()).map(Some);
            }
            self.waiting.extend(below.rev());
        }
        Ok(None)
    }

    fn is_one_area(&self, code: RegionCode, below: &[Region]) -> bool {
        let election = self.view.catalog().election(&self.contest.id);
        let contest = election.map_or(Some(&self.contest), |election| election.only_contest_in(code));
        contest.filter(|_| code.level() == Level::District).is_some_and(|contest| {
            let stations_max = BATCH_CELLS / (STATION_CELLS + contest.options.len());
            below.iter().map(|region| region.stations).sum::<u64>() <= units::to_u64(stations_max)
        })
    }

    fn read(&self, code: RegionCode, villages: Vec<(RegionCode, Vec<String>)>) -> Result<Area, ReadError> {
        let stations = with_forms(&*self.view, &self.contest, code)?;
        Ok(Area { villages, stations, kinds: count_kinds(&*self.view, &self.contest, code)? })
    }
}
