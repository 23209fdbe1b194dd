//! The context and helpers that all public clients (visitors) share.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

use chaos_checkers::rng::Rng;

use crate::country;
use crate::record::Record;
use crate::scenario::bugs::BugSet;
use crate::scenario::flagged::{FLAGGED, FlaggedStations};
use crate::scenario::watch::Silence;
use crate::visitor::Visitor;

/// How long a visitor waits for an answer.
pub(super) const PATIENCE: Duration = Duration::from_secs(3);

#[derive(Clone, Copy)]
pub(in crate::scenario) struct VisitorContext<'r> {
    pub(in crate::scenario) visitors: &'r [Visitor],
    pub(in crate::scenario) record: &'r Record,
    pub(in crate::scenario) stop: &'r Cell<bool>,
    pub(in crate::scenario) injected: BugSet<'r>,
    pub(in crate::scenario) silence: &'r Silence,
    pub(in crate::scenario) flagged: &'r FlaggedStations,
}

pub(super) fn some_region(regions: &[String], rng: &mut Rng) -> String {
    rng.pick(regions).cloned().unwrap_or_else(|| "0".to_owned())
}

pub(super) fn stations() -> BTreeSet<String> {
    (0..country::STATIONS + FLAGGED).map(country::station).collect()
}
