//! Runs one plan on a simulated cluster and checks the result.
//!
//! Invariant: one thread, only virtual time, only seeded randomness. The same seed and plan give the same trace in any
//! process and on any machine, if the build has the cfg `tokio_unstable`.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use chaos_checkers::acknowledged;
use chaos_checkers::linearizability::{Linearizability, check};
use chaos_checkers::{exactly_once, liveness};
use tally::command::{Command, Item, Principal};
use tokio::runtime::Builder;

use super::bugs::InjectedBug;
use super::calm;
use super::country;
use super::history::Counts;
use super::inject::inject_all;
use super::log;
use super::moment::{self, now_ms, sleep_ms};
use super::nemesis::Plan;
use super::node::{LEVEL_OLD, Node, member};
use super::observe::{self, inspect_all};
use super::readings;
use super::releases::raise_level;
use super::rollback;
use super::violations::Violations;
use super::watch::held;
use super::workload::{self, retry};
use super::world::World;

/// Maximum number of search steps that the linearizability checker may take per station.
const STEPS_MAX: u64 = 5_000_000;
/// A run needs at least these numbers of acknowledged writes and linearizable reads. Otherwise it is inconclusive.
const ACKNOWLEDGED_MIN: u64 = 100;
const READS_MIN: u64 = 50;
/// A run with fewer review and certification steps than this proves nothing.
const STEPS_MIN: u64 = 20;

#[derive(Clone, Debug, Default)]
pub struct Summary {
    /// The violations found, each with the name of its checker.
    pub violations: Vec<(&'static str, String)>,
    /// The reasons why the run is inconclusive, if any.
    pub too_little: Vec<String>,
    /// The harness failure that prevented the run, if any.
    pub harness: Option<String>,
    /// Hash of all events.
    pub trace: u64,
    /// Number of events that `trace` covers.
    pub events: u64,
    pub virtual_ms: u64,
    /// Two recovery times: from the end of the last fault until a write succeeded, and from that write until all nodes
    /// had caught up.
    pub healed_ms: (Option<u64>, Option<u64>),
    /// Number of faults, by kind.
    pub fault_counts: BTreeMap<&'static str, u64>,
    /// Other figures, by name.
    pub numbers: BTreeMap<&'static str, u64>,
}

/// Runs a plan with an optional injected bug. Violations are added to `violations` as soon as they are seen. A panic in
/// any task is a violation.
pub(super) fn run(plan: &Plan, bug: Option<InjectedBug>, violations: &Violations) -> Summary {
    violations.record_panics();
    let mut builder = Builder::new_current_thread();
    builder.enable_time().start_paused(true);
    #[cfg(tokio_unstable)]
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&plan.seed.to_be_bytes()));
    let runtime = match builder.build() {
        Ok(runtime) => runtime,
        Err(error) => return Summary { harness: Some(error.to_string()), ..Summary::default() },
    };
    // tokio catches the panics of spawned tasks, but not that of the main one.
    let played =
        catch_unwind(AssertUnwindSafe(|| runtime.block_on(play(plan.clone(), bug, violations.clone()))));
    // The remaining tasks can panic when they are dropped, so the violations are listed afterwards.
    drop(runtime);
    Summary { violations: violations.list(), ..played.unwrap_or_default() }
}

/// Returns the summary without its violations.
async fn play(plan: Plan, bug: Option<InjectedBug>, violations: Violations) -> Summary {
    moment::begin();
    let world = World::new(&plan, bug, violations);
    let links = &world.network.links;
    links.set_layout(plan.layout);
    links.set_quality(plan.latency_ms, if plan.layout.is_some() { 0 } else { plan.loss_percent });
    if let Err(error) = found(&world, &plan).await {
        return Summary { harness: Some(error), ..Summary::default() };
    }
    let rolls_back = plan.rolls_back();
    if !rolls_back {
        drop(tokio::spawn(observe::observe(Arc::clone(&world))));
    }
    drop(tokio::spawn(Arc::clone(&world).restart_exited()));
    drop(tokio::spawn(log::backfill(Arc::clone(&world))));
    let start_clients = || {
        let staff = readings::start(&world);
        workload::start(&world).into_iter().chain(staff)
    };
    let clients =
        if plan.layout.is_some() { calm::check(&world, start_clients).await } else { start_clients() };
    links.set_quality(plan.latency_ms, plan.loss_percent);
    let fault_counts = inject_all(Arc::clone(&world), plan).await;
    if rolls_back {
        let numbers = rollback::finish(&world).await;
        let (trace, events) = world.trace.sum();
        return Summary { trace, events, virtual_ms: now_ms(), fault_counts, numbers, ..Summary::default() };
    }
    let healed_ms = heal(&world).await;
    world.finish();
    for client in clients {
        // Ignore the result: every client ends within a shorter deadline of its own.
        drop(tokio::time::timeout(Duration::from_secs(30), client).await);
    }
    // A final power loss drops all state that is only in memory.
    let ids = world.ids();
    for id in &ids {
        world.keep_down(*id, true);
    }
    sleep_ms(100).await;
    for id in ids {
        world.release(id).await;
    }
    if caught_up(&world, 30_000).await.is_none() {
        world.report_violation("liveness", "not all nodes came back from the last loss of power");
    }
    // All nodes run the new release, so raising the feature level must succeed.
    if !raise_level(&world, now_ms() + liveness::CATCH_UP_MS_MAX).await {
        world.report_violation("level", "all run the new release, and its level is not raised");
    }
    log::completed(&world, now_ms() + liveness::CATCH_UP_MS_MAX).await;
    caught_up(&world, liveness::CATCH_UP_MS_MAX).await;
    inspect_all(&world, true);
    let open = check_final_state(&world);
    summary(&world, fault_counts, healed_ms, open)
}

/// Starts the nodes, founds the cluster at the old release's level, and loads the master data.
async fn found(world: &Arc<World>, plan: &Plan) -> Result<(), String> {
    for id in 1..=plan.nodes {
        world.add_site(id);
        if let Some(site) = world.site(id).filter(|_| plan.outdated.contains(&id)) {
            site.install(LEVEL_OLD);
        }
        world.start(id).await;
    }
    let first = world.node(1).ok_or("node 1 does not start")?;
    let members = (1..=plan.nodes).map(member).collect();
    let raises = cluster::floor::raises(1, LEVEL_OLD);
    let made = first.call(|cluster| async move { cluster.initialize(members, "Uji".into(), raises).await });
    made.await.ok_or("node 1 ended")?.map_err(|error| error.to_string())?;
    for (number, (principal, command)) in country::founding().into_iter().enumerate() {
        let key = u64::MAX - number as u64;
        let answer = retry(world, principal, &country::keyed(key, command), now_ms() + 10_000).await;
        let outcome = answer.ok_or("the country was not made")?.outcome;
        if let tally::outcome::Outcome::Refused(refusal) = outcome {
            return Err(format!("the country was refused: {refusal:?}"));
        }
    }
    Ok(())
}

/// Ends all faults. Returns how long it took until a write succeeded, and how much longer until all nodes had caught
/// up.
async fn heal(world: &Arc<World>) -> (Option<u64>, Option<u64>) {
    world.heal().await;
    let begun_ms = now_ms();
    let give_up_ms = begun_ms + liveness::CATCH_UP_MS_MAX;
    let item = Item { request: None, command: Command::AllocateNode };
    let written = retry(world, Principal::Operator, &item, give_up_ms).await;
    let written_ms = written.map(|_| now_ms() - begun_ms);
    let caught_up_ms = caught_up(world, liveness::CATCH_UP_MS_MAX).await;
    if let Some(violation) = liveness::check(written_ms, caught_up_ms) {
        world.report_violation("liveness", &violation);
    }
    (written_ms, caught_up_ms)
}

/// The cluster's members, according to the leader.
fn members(world: &World) -> Option<Vec<(u64, Node)>> {
    let leader = world.leader_node()?;
    let known = leader.cluster.status().members;
    known.iter().map(|status| status.member.id.0).map(|id| Some((id, world.node(id)?))).collect()
}

/// Waits until all members have applied the entries that the leader had when the wait began. Returns the duration of
/// the wait.
async fn caught_up(world: &World, patience_ms: u64) -> Option<u64> {
    let begun_ms = now_ms();
    let mut wanted = None;
    while now_ms() < begun_ms + patience_ms {
        sleep_ms(20).await;
        let leader = world.leader_node();
        wanted = wanted.or_else(|| leader.map(|leader| leader.cluster.status().last_index));
        let reached = |node: &Node| Some(node.cluster.applied_index()) >= wanted;
        let all = members(world).is_some_and(|members| members.iter().all(|(_, node)| reached(node)));
        if all && wanted.is_some() {
            return Some(now_ms() - begun_ms);
        }
    }
    None
}

/// Runs the final checks. Returns the number of stations whose linearizability could not be decided.
fn check_final_state(world: &World) -> usize {
    let history = world.history.lock();
    let asked = members(world);
    if asked.is_none() {
        world.report_violation(
            "acknowledged",
            "no node was checked: at the end there is no leader, or a member is down",
        );
    }
    for (id, node) in asked.unwrap_or_default() {
        match held(&node.cluster.view()) {
            Ok(writes) => {
                let effects: Vec<_> = writes.iter().map(|(place, written)| (*place, written.value)).collect();
                let places = writes.into_iter().collect();
                if let Some(lost) = acknowledged::check(id, &history.acknowledged, &places) {
                    world.report_violation("acknowledged", &lost);
                }
                if let Some(twice) = exactly_once::check(&history.sent, &effects) {
                    world.report_violation("exactly-once", &format!("node {id}: {twice}"));
                }
            }
            Err(error) => {
                world.report_violation("acknowledged", &format!("node {id} cannot be read: {error}"));
            }
        }
        if let Some(violation) = readings::check_node(id, &node.cluster.view(), &history.steps) {
            world.report_violation("readings", &violation);
        }
        if let Err(violation) = log::check(&node.cluster.view()) {
            world.report_violation("log", &format!("node {id}: {violation}"));
        }
        match node.cluster.machine().recompute_hash() {
            Ok(found) if found == node.cluster.machine().state_hash() => {}
            found => world.report_violation(
                "equality",
                &format!("the rows of node {id} do not sum up to its hash: {found:?}"),
            ),
        }
    }
    let mut open = 0_usize;
    for (station, operations) in &history.operations {
        match check(operations, STEPS_MAX) {
            Linearizability::Linearizable => {}
            Linearizability::Open => open += 1,
            Linearizability::Violated(place) => {
                let (at, count) = (operations.get(place), operations.len());
                let said = format!("station {station}: {count} operations have no order; stuck at {at:?}");
                world.report_violation("linearizability", &said);
            }
        }
    }
    open
}

fn summary(
    world: &World,
    fault_counts: BTreeMap<&'static str, u64>,
    healed_ms: (Option<u64>, Option<u64>),
    open: usize,
) -> Summary {
    let history = world.history.lock();
    let Counts { acknowledged, stale, unknown, retried, reads, session_reads, failed_reads, steps } =
        history.counts;
    let mut too_little = Vec::new();
    if acknowledged < ACKNOWLEDGED_MIN {
        too_little.push(format!("{acknowledged} acknowledged writes, {ACKNOWLEDGED_MIN} are needed"));
    }
    if reads < READS_MIN {
        too_little.push(format!("{reads} linearizable reads, {READS_MIN} are needed"));
    }
    if steps < STEPS_MIN {
        too_little.push(format!("{steps} steps on forms, {STEPS_MIN} are needed"));
    }
    if open > 0 {
        too_little.push(format!("{open} stations are undecided after {STEPS_MAX} steps"));
    }
    let watch = world.watch.lock();
    let (terms, entries, states) = watch.seen();

    let numbers = BTreeMap::from([
        ("acknowledged", acknowledged),
        ("stale", stale),
        ("unknown", unknown),
        ("retried", retried),
        ("linearizable-reads", reads),
        ("session-reads", session_reads),
        ("failed-reads", failed_reads),
        ("steps", steps),
        ("terms", terms as u64),
        ("entries", entries as u64),
        ("states", states as u64),
        ("installs", watch.installs),
    ]);
    let (trace, events) = world.trace.sum();
    let virtual_ms = now_ms();
    Summary { too_little, trace, events, virtual_ms, healed_ms, fault_counts, numbers, ..Summary::default() }
}
