//! The context and the choices that all visitors share.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

use crate::chance::Chance;
use crate::live::country;
use crate::live::record::Record;
use crate::live::storm::flagged::{FLAGGED, FlaggedStations};
use crate::live::storm::plant::PlantSet;
use crate::live::storm::watch::Silence;
use crate::live::visitor::Visitor;

/// How long a visitor waits for an answer.
pub(super) const PATIENCE: Duration = Duration::from_secs(3);

#[derive(Clone, Copy)]
pub(in crate::live::storm) struct VisitorContext<'r> {
    pub(in crate::live::storm) visitors: &'r [Visitor],
    pub(in crate::live::storm) record: &'r Record,
    pub(in crate::live::storm) stop: &'r Cell<bool>,
    pub(in crate::live::storm) planted: PlantSet<'r>,
    pub(in crate::live::storm) silence: &'r Silence,
    pub(in crate::live::storm) flagged: &'r FlaggedStations,
}

impl<'r> VisitorContext<'r> {
    pub(super) fn pick(&self, chance: &mut Chance) -> Option<&'r Visitor> {
        self.visitors.get(chance.place(self.visitors.len()))
    }
}

pub(super) fn some_region(regions: &[String], chance: &mut Chance) -> String {
    regions.get(chance.place(regions.len())).cloned().unwrap_or_else(|| "0".to_owned())
}

pub(super) fn stations() -> BTreeSet<String> {
    (0..country::STATIONS + FLAGGED).map(country::station).collect()
}
