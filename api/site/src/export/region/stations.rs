//! Iterates over a region's stations and forms, one village at a time.
//!
//! It uses one view throughout, so a file reflects one log index. Only one village and the traversal stack are in
//! memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use api_reads::closed::ContestView;
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use api_reads::regions::path_to;
use api_reads::walk::{count_kinds, with_forms};
use tally::contest::Contest;
use tally::region::{Level, RegionCode, StationCode};
use tally::station::{CountKind, Station, Tally};

/// Iterates over a region's villages, skipping those where the contest does not take place.
pub(super) struct Villages {
    view: Arc<dyn StateView>,
    contest: Arc<Contest>,
    /// Stack of regions still to visit. Each comes with its own name and the names of its ancestors.
    waiting: Vec<(RegionCode, Vec<String>)>,
}

pub(super) struct Village {
    /// Names from the nation down to the village.
    pub(super) names: Vec<String>,
    /// Its stations with their forms, by code.
    pub(super) stations: Vec<(Station, Option<Tally>)>,
    /// For each station that had an irregular count, such as a recount, the kind of its last one.
    pub(super) kinds: BTreeMap<StationCode, CountKind>,
}

impl Villages {
    /// Starts a walk over the villages in `region`. The contest must take place in that region.
    pub(super) fn below(
        view: Arc<dyn StateView>,
        contest: Arc<Contest>,
        region: RegionCode,
    ) -> Result<Self, ReadError> {
        let names =
            path_to(&*ContestView::of(&*view, &contest), region)?.into_iter().map(|step| step.name).collect();
        Ok(Self { view, contest, waiting: vec![(region, names)] })
    }

    pub(super) fn contest(&self) -> &Contest {
        &self.contest
    }

    pub(super) fn next(&mut self) -> Result<Option<Village>, ReadError> {
        while let Some((code, names)) = self.waiting.pop() {
            if code.level() == Level::Village {
                let stations = with_forms(&*self.view, &self.contest, code)?;
                let kinds = count_kinds(&*self.view, &self.contest, code)?;
                return Ok(Some(Village { names, stations, kinds }));
            }
            let view = &*ContestView::of(&*self.view, &self.contest);
            for region in view.regions_below(code)?.into_iter().rev() {
                if elections::held_in(&*self.view, &self.contest, region.code) {
                    let mut below = names.clone();
                    below.push(region.name);
                    self.waiting.push((region.code, below));
                }
            }
        }
        Ok(None)
    }
}
