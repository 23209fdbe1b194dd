//! Compares each node's log and state with all earlier observations.
//!
//! Invariant: observing changes nothing. It reads a node's memory and disk from outside its process.

use std::collections::{BTreeMap, BTreeSet};

use chaos_checkers::Violation;
use chaos_checkers::acknowledged::{WriteId, WriteRecord};
use chaos_checkers::agreement::{Agreement, EntryDigest};
use chaos_checkers::equality::States;
use chaos_checkers::level::Levels;
use chaos_checkers::sums::{self, Count};
use store::{LogEntry, MemoryEngine, Payload, View};
use tally::query::StateQueries as _;
use tally::region::StationCode;

use super::country;
use super::node::Node;
use super::trace::number_of;

/// The checkers, and what has been observed on the nodes up to this point of the run.
#[derive(Debug, Default)]
pub(super) struct Watch {
    agreement: Agreement,
    states: States,
    levels: Levels,
    /// For each node, the log index up to which its entries have been checked against earlier observations.
    compared: BTreeMap<u64, u64>,
    led: BTreeSet<(u64, u64)>,
    applied: BTreeMap<u64, u64>,
    pub(super) installs: u64,
}

pub(super) type CheckResult = Result<(), (&'static str, Violation)>;

/// Turns a violation into an error that names its checker.
pub(super) fn checked(checker: &'static str, violation: Option<Violation>) -> CheckResult {
    violation.map_or(Ok(()), |violation| Err((checker, violation)))
}

fn seen(entry: &LogEntry) -> EntryDigest {
    let hash = match &entry.payload {
        Payload::Blank => 0,
        Payload::Membership(bytes) | Payload::Proposal(bytes) => number_of(bytes),
    };
    EntryDigest { term: entry.id.term, hash }
}

impl Watch {
    /// Records a restart, so that the node's whole log is compared again.
    pub(super) fn restarted(&mut self, id: u64) {
        self.compared.remove(&id);
        self.applied.remove(&id);
    }

    /// Returns three counts: terms with a leader, committed entries, and compared states.
    pub(super) fn seen(&self) -> (usize, usize, usize) {
        let (terms, entries) = self.agreement.seen();
        (terms, entries, self.states.index_count())
    }

    pub(super) fn check(&mut self, id: u64, node: &Node) -> CheckResult {
        let (log, machine) = (node.cluster.log(), node.cluster.machine());
        let applied = machine.state_hash();
        checked("equality", self.states.saw(id, applied.index, applied.hash))?;
        if let Some(why) = machine.quarantine() {
            return Err(("equality", format!("node {id} has quarantined its state: {why}")));
        }
        let ends = log.state();
        let purged = ends.purged.map_or(0, |purged| purged.index);
        let last = ends.last.map_or(0, |last| last.index);
        if self.applied.insert(id, applied.index).is_some_and(|before| before < purged) {
            self.installs += 1;
        }
        let compared = self.compared.get(&id).copied().unwrap_or_default().max(purged);
        let entries = log.read(compared + 1, last + 1, usize::MAX);
        let entries = entries.map_err(|error| ("agreement", format!("the log of node {id}: {error}")))?;
        for entry in &entries {
            let index = entry.id.index;
            checked("agreement", self.agreement.entry(id, index, seen(entry)))?;
            if index <= applied.index {
                checked("agreement", self.agreement.committed(id, index, seen(entry)))?;
            }
        }
        self.check_vote(id, node, &entries, compared)?;
        self.compared.insert(id, applied.index.min(last).max(purged));
        Ok(())
    }

    fn check_vote(&mut self, id: u64, node: &Node, entries: &[LogEntry], compared: u64) -> CheckResult {
        let Ok(Some(vote)) = node.cluster.log().vote() else { return Ok(()) };
        if !vote.committed {
            return Ok(());
        }
        checked("agreement", self.agreement.elected(id, vote.term, vote.node))?;
        if vote.node == id && self.led.insert((id, vote.term)) {
            let known = self.agreement.last_committed().map(|(_, seen)| seen.term);
            let has = |index: u64| {
                let found = entries.iter().find(|entry| entry.id.index == index);
                // `entries` starts after `compared`. Earlier entries have already been checked against the committed
                // entries, so use the committed term for them.
                found.map(|entry| entry.id.term).or_else(|| known.filter(|_| index <= compared))
            };
            checked("agreement", self.agreement.leads(id, vote.term, has))?;
        }
        Ok(())
    }

    pub(super) fn check_slow(&mut self, id: u64, node: &Node) -> CheckResult {
        let view = node.cluster.view();
        let ledger = view.ledger().map_err(|error| ("level", error.to_string()))?;
        checked("level", self.levels.saw(id, view.index(), ledger.level, ledger.log_time.0))?;
        let newest = node.cluster.machine().levels().newest;
        let beyond = || format!("node {id} is at level {}, its release knows {newest}", ledger.level);
        checked("level", (ledger.level > newest).then(beyond))?;
        checked("sums", check_sums(id, &view))?;
        for point in node.cluster.machine().hash_points().iter() {
            let point = point.hash_point();
            checked("equality", self.states.saw(id, point.index, point.hash))?;
        }
        Ok(())
    }
}

pub(super) type Writes = Vec<(WriteId, WriteRecord)>;

/// The writes in a node's state, each with its value, ordered by station and revision.
pub(super) fn held(view: &View<MemoryEngine>) -> Result<Writes, String> {
    let contest = country::contest().ok_or("no contest")?;
    let mut found = Vec::new();
    for at in 0..country::STATIONS {
        let station = country::station(at).ok_or("no station")?;
        for event in view.events(&contest, station).map_err(|error| error.to_string())? {
            let Some(form) = &event.form else { continue };
            let written = WriteRecord { value: country::number_of(form), index: event.index };
            found.push(((at, event.revision), written));
        }
    }
    Ok(found)
}

/// Checks that the stored sums of each region equal the sums of its stations' forms.
fn check_sums(id: u64, view: &View<MemoryEngine>) -> Option<Violation> {
    let contest = country::contest()?;
    let mut kept = BTreeMap::new();
    for region in country::regions() {
        match view.aggregate(&contest, region) {
            Ok(found) => {
                let found = found.filter(|found| found.reported > 0);
                kept.extend(
                    found.map(|sums| (region, Count { reported: sums.reported, totals: sums.totals })),
                );
            }
            Err(error) => return Some(format!("the sums of {region} on node {id}: {error}")),
        }
    }
    let mut stations: BTreeMap<StationCode, Count> = BTreeMap::new();
    for code in (0..country::ALL_STATIONS).filter_map(country::station) {
        match view.tally(&contest, code) {
            Ok(Some(tally)) => {
                let counted = tally.state.counted();
                let form = if counted { tally.form.clone() } else { tally::form::Form::default() };
                let mut totals = tally::aggregate::Totals::of(&form);
                totals.votes.resize(tally.form.votes.len(), 0);
                stations.insert(code, Count { reported: 1, totals });
            }
            Ok(None) => {}
            Err(error) => return Some(format!("the form of {code} on node {id}: {error}")),
        }
    }
    sums::check(id, view.index(), &kept, &stations)
}
