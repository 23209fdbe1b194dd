//! Polls the nodes during a run for their role, the data age that they report, their state hash and their memory use.
//!
//! Invariant: polling changes nothing. A node that does not answer quickly counts as silent for that poll.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use api_contract::client::Call;
use api_contract::dto::cluster::HashPoints;
use api_contract::dto::status::Status;
use chaos_checkers::age;
use http::Method;
use tally::units::millis;
use tokio::time::{Instant, sleep};

use super::bugs::{BugSet, ScenarioBug};
use crate::fleet::NodeProbe;
use crate::record::Record;
use crate::report::{Role, Stretch};

/// Polling interval.
const PACE: Duration = Duration::from_millis(50);
/// Number of polls between two samples of a node's state hash and memory use.
const POLLS_PER_HASH: u32 = 10;
/// Allowance for messages in flight when a link is cut.
const IN_FLIGHT_MS: u64 = 50;

/// The nodes that no peer can reach, and since when.
#[derive(Default)]
pub(super) struct Silence {
    silent: RefCell<BTreeMap<usize, Instant>>,
    alone: Cell<Option<LoneNode>>,
    /// Number of completed rounds of checks on the last surviving node.
    visits: Cell<u64>,
}

/// The only running node: its position in the fleet, and when it became the only one.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct LoneNode {
    pub(super) place: usize,
    pub(super) since: Instant,
}

impl Silence {
    pub(super) fn begins(&self, node: usize) {
        self.silent.borrow_mut().insert(node, Instant::now());
    }

    pub(super) fn set_survivor(&self, place: usize) {
        self.begins(place);
        self.alone.set(self.since(place).map(|since| LoneNode { place, since }));
    }

    /// The only running node, if all other nodes are dead.
    pub(super) fn alone(&self) -> Option<LoneNode> {
        self.alone.get()
    }

    /// Counts one completed round of checks on the survivor. All other nodes must have been dead for the whole round.
    pub(super) fn visited(&self) {
        self.visits.set(self.visits.get() + 1);
    }

    /// The number of completed rounds of checks on the surviving node.
    pub(super) fn visits(&self) -> u64 {
        self.visits.get()
    }

    pub(super) fn ends(&self) {
        self.silent.borrow_mut().clear();
        self.alone.set(None);
    }

    fn since(&self, node: usize) -> Option<Instant> {
        self.silent.borrow().get(&node).copied()
    }
}

impl NodeProbe {
    /// The node's resident memory in KiB; `None` while it is down.
    fn resident_kib(&self) -> Option<u64> {
        let process = self.process.load(Ordering::Relaxed);
        resident_kib(&std::fs::read_to_string(format!("/proc/{process}/status")).ok()?)
    }
}

/// Parses resident memory from `/proc/PID/status`, if the process is a node.
fn resident_kib(status: &str) -> Option<u64> {
    let value = |name: &str| status.lines().find_map(|line| line.strip_prefix(name)).map(str::trim);
    // Check the name, because the process runs the launcher, not `rakit`, until it calls `exec`.
    value("Name:").filter(|name| *name == "rakit")?;
    value("VmRSS:")?.strip_suffix("kB")?.trim().parse().ok()
}

/// A node's current state hash, and its hash at each hash point. A hash point is a log index at which every node
/// records its hash.
async fn hashes(node: &NodeProbe) -> Option<Vec<(u64, u128)>> {
    let hashes = node.ops.read::<HashPoints>("/api/v1/state-hash/points").await.ok()?.value;
    let all = hashes.points.iter().chain([&hashes.now]);
    all.map(|point| Some((point.index, u128::from_str_radix(&point.hash, 16).ok()?))).collect()
}

/// Polls one node until stopped. Returns its roles over time.
pub(super) async fn watch(
    place: usize,
    node: &NodeProbe,
    record: &Record,
    injected: BugSet<'_>,
    silence: &Silence,
    stop: &Cell<bool>,
) -> Vec<Stretch> {
    let mut stretches: Vec<Stretch> = Vec::new();
    let mut polls: u32 = 0;
    while !stop.get() {
        let role = poll(place, node, record, silence).await;
        let now_us = record.now_us();
        match stretches.last_mut() {
            Some(last) if last.role == role => last.to_us = now_us,
            Some(last) => {
                let from_us = last.to_us;
                stretches.push(Stretch { node: place, role, from_us, to_us: now_us });
            }
            None => stretches.push(Stretch { node: place, role, from_us: 0, to_us: now_us }),
        }
        polls = polls.wrapping_add(1);
        if polls.is_multiple_of(POLLS_PER_HASH)
            && let Some(resident_kib) = node.resident_kib()
        {
            record.memory(node.id, resident_kib);
        }
        if role != Role::Silent
            && polls.is_multiple_of(POLLS_PER_HASH)
            && let Some(mut hashes) = hashes(node).await
        {
            if injected.has(ScenarioBug::OtherState) && place == 0 {
                for (_, hash) in &mut hashes {
                    *hash ^= 1;
                }
            }
            record.states(node.id, &hashes);
        }
        sleep(PACE).await;
    }
    stretches
}

/// Polls the node once, checks its reported data age and returns its role. If the node was cut off from its peers
/// throughout the request, the age is also compared with the time since the cut.
async fn poll(place: usize, node: &NodeProbe, record: &Record, silence: &Silence) -> Role {
    let since = silence.since(place);
    let (silent, asked_us) = (since.map(|since| since.elapsed()), record.now_us());
    let Ok((response, _)) = node.public.send(&Call::new(Method::GET, "/api/v1/status")).await else {
        return Role::Silent;
    };
    let header = |name: &str| response.headers().get(name)?.to_str().ok()?.parse::<i64>().ok();
    let age = header("rakit-leader-age-ms");
    if let (Some(age_ms), Some(index)) =
        (age, header("rakit-index").and_then(|index| u64::try_from(index).ok()))
    {
        record.age(node.id, index, age_ms, asked_us);
    }
    if let (Some(age_ms), Some(silent)) = (age, silent)
        && silence.since(place) == since
    {
        let silent_ms = millis(silent).saturating_sub(IN_FLIGHT_MS);
        record.checked("age", age::check(node.id, age_ms, silent_ms));
    }
    match serde_json::from_slice::<Status>(response.body()) {
        Ok(status) if status.leader == Some(node.id) => Role::Leader,
        Ok(_) => Role::Follower,
        Err(_) => Role::Silent,
    }
}

#[cfg(test)]
mod tests {
    use super::resident_kib;

    #[test]
    fn memory_probe_ignores_processes_other_than_rakit() {
        let status = |name: &str| format!("Name:\t{name}\nVmHWM:\t  90 kB\nVmRSS:\t    70 kB\nThreads:\t1\n");
        assert_eq!(resident_kib(&status("rakit")), Some(70));
        assert_eq!(resident_kib(&status("setpriv")), None);
        assert_eq!(resident_kib("Name:\trakit\n"), None);
    }
}
