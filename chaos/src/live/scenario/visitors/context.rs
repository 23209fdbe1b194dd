//! The context and helpers that all public clients (visitors) share.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

use crate::live::country;
use crate::live::record::Record;
use crate::live::scenario::bugs::BugSet;
use crate::live::scenario::flagged::{FLAGGED, FlaggedStations};
use crate::live::scenario::watch::Silence;
use crate::live::visitor::Visitor;
use crate::rng::Rng;

/// How long a visitor waits for an answer.
pub(super) const PATIENCE: Duration = Duration::from_secs(3);

#[derive(Clone, Copy)]
pub(in crate::live::scenario) struct VisitorContext<'r> {
    pub(in crate::live::scenario) visitors: &'r [Visitor],
    pub(in crate::live::scenario) record: &'r Record,
    pub(in crate::live::scenario) stop: &'r Cell<bool>,
    pub(in crate::live::scenario) injected: BugSet<'r>,
    pub(in crate::live::scenario) silence: &'r Silence,
    pub(in crate::live::scenario) flagged: &'r FlaggedStations,
}

pub(super) fn some_region(regions: &[String], rng: &mut Rng) -> String {
    rng.pick(regions).cloned().unwrap_or_else(|| "0".to_owned())
}

pub(super) fn stations() -> BTreeSet<String> {
    (0..country::STATIONS + FLAGGED).map(country::station).collect()
}
