//! Executes a plan: starts and ends each fault.
//!
//! Invariant: a fault is undone when it ends, unless its effect is meant to last.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use chaos_checkers::rng::Rng;
use tally::command::{Command, Item, Principal};
use tally::ids::NodeId;
use tally::outcome::Outcome;

use super::moment::{now_ms, sleep_ms, until_ms};
use super::nemesis::{Fault, FaultTarget, Plan, Step};
use super::node::{Site, member};
use super::operator::{OPERATOR_MS, asked, target};
use super::trace::Kind;
use super::workload::retry;
use super::world::World;
use super::{releases, rollback};

type Ways = BTreeSet<(u64, u64)>;

/// Number of injected faults, by kind.
pub(super) type FaultCounts = BTreeMap<&'static str, u64>;

/// After a pause, a node's tasks resume one by one. This is the chance, in percent, of a 1 ms delay before each.
const LATE_WAKE_PERCENT: u64 = 40;
/// Largest cluster size. More nodes would add no new case.
const NODES_MAX: usize = 6;

/// Injects the planned faults. Returns when the last one has ended.
pub(super) async fn inject_all(world: Arc<World>, plan: Plan) -> FaultCounts {
    let mut fault_counts = FaultCounts::new();
    let mut faults = Vec::new();
    let operator = Arc::new(tokio::sync::Mutex::new(()));
    for (number, Step { at_ms, fault }) in plan.steps.iter().copied().enumerate() {
        until_ms(at_ms).await;
        let seed = world.seed ^ number as u64;
        let rng = Rng::of(seed, 9_000);
        world.trace.add(Kind::Fault, &[3, at_ms]);
        *fault_counts.entry(fault.kind()).or_default() += 1;
        let (world, operator) = (Arc::clone(&world), Arc::clone(&operator));
        faults.push(tokio::spawn(async move { inject(&world, fault, rng, &operator).await }));
    }
    until_ms(plan.end_ms).await;
    for fault in faults {
        // Ignore the result. By now only the faults that act as an operator can still be running, and they have their
        // own timeouts.
        drop(tokio::time::timeout(Duration::from_millis(OPERATOR_MS * 2), fault).await);
    }
    fault_counts
}

async fn inject(world: &Arc<World>, fault: Fault, rng: Rng, operator: &tokio::sync::Mutex<()>) {
    match fault {
        Fault::Kill(who, down_ms) => down(world, who, down_ms, false).await,
        Fault::Power(who, down_ms) => down(world, who, down_ms, true).await,
        Fault::PowerAll(down_ms) => all_down(world, down_ms, rng).await,
        Fault::PowerDip(hang_ms, down_ms) => power_dip(world, hang_ms, down_ms).await,
        Fault::Pause(who, during_ms) => pause(world, who, during_ms, rng).await,
        Fault::Isolate(who, during_ms) => surround(world, who, true, true, during_ms).await,
        Fault::Mute(who, during_ms) => surround(world, who, true, false, during_ms).await,
        Fault::Deafen(who, during_ms) => surround(world, who, false, true, during_ms).await,
        Fault::Bridge(during_ms) => cut(world, bridge(world, rng), during_ms).await,
        Fault::Ring(during_ms) => cut(world, ring(world, rng), during_ms).await,
        Fault::Flap(who, during_ms) => flap(world, who, during_ms).await,
        Fault::Weather(latency_ms, loss_percent, during_ms) => {
            world.network.links.set_quality(latency_ms, loss_percent);
            sleep_ms(during_ms).await;
            world.network.links.set_quality(2, 0);
        }
        Fault::Reset => world.network.reset_all(),
        Fault::HandOver => hand_over(world, rng).await,
        Fault::Snapshot(who) => {
            if let Some(node) = target(world, who).and_then(|id| world.node(id)) {
                // Ignore a failure: another fault may kill the node meanwhile.
                asked(&node, |cluster| async move { cluster.snapshot().await.is_ok() }).await;
            }
        }
        Fault::Join => {
            let _turn = operator.lock().await;
            join(world).await;
        }
        Fault::Leave(who) => {
            let _turn = operator.lock().await;
            leave(world, who).await;
        }
        Fault::RaiseLevel => {
            // Try once to raise the feature level. The cluster must refuse while any node runs the old release.
            releases::raise_level(world, 0).await;
        }
        Fault::RollOut => {
            let _turn = operator.lock().await;
            releases::roll_out(world).await;
        }
        Fault::GoBack(who, during_ms) => releases::go_back(world, who, during_ms).await,
        Fault::RollBack(majority, age_ms, others_down_ms) => {
            rollback::inject(world, majority, age_ms, others_down_ms, rng).await;
        }
        Fault::SlowDisk(who, flush_ms, during_ms) => {
            let slow = |site: &Site| site.disk.set_flush_ms(flush_ms);
            machine(world, who, during_ms, slow, |site| site.disk.set_flush_ms(2)).await;
        }
        Fault::Hang(who, during_ms) => {
            let hang = |site: &Site| site.disk.set_hangs(true);
            machine(world, who, during_ms, hang, |site| site.disk.set_hangs(false)).await;
        }
        Fault::FailedFlush(who) => {
            let fail = |site: &Site| {
                world.excuse(site.id);
                site.disk.fail_next();
            };
            machine(world, who, 0, fail, |_| ()).await;
        }
        Fault::Full(who, percent, during_ms) => {
            let fill = |site: &Site| site.disk.set_free_percent(percent);
            machine(world, who, during_ms, fill, |site| site.disk.restore_space()).await;
        }
        Fault::Clock(who, by_ms, during_ms) => {
            let jump = |site: &Site| site.clock.jump_ms(by_ms);
            machine(world, who, during_ms, jump, |site| site.clock.set_right()).await;
        }
    }
}

/// Injects a disk or clock fault with `begin`, and undoes it with `end`.
async fn machine(
    world: &World,
    who: FaultTarget,
    during_ms: u64,
    begin: impl Fn(&Site),
    end: impl Fn(&Site),
) {
    let Some(site) = target(world, who).and_then(|id| world.site(id)) else { return };
    begin(&site);
    sleep_ms(during_ms).await;
    end(&site);
}

async fn down(world: &World, who: FaultTarget, down_ms: u64, silently: bool) {
    let Some(id) = target(world, who) else { return };
    world.keep_down(id, silently);
    sleep_ms(down_ms).await;
    world.release(id).await;
}

async fn power_dip(world: &World, hang_ms: u64, down_ms: u64) {
    let Some(site) = world.leader().and_then(|id| world.site(id)) else { return };
    site.disk.set_hangs(true);
    sleep_ms(hang_ms).await;
    world.keep_down(site.id, true);
    site.disk.set_hangs(false);
    sleep_ms(down_ms).await;
    world.release(site.id).await;
}

async fn all_down(world: &Arc<World>, down_ms: u64, mut rng: Rng) {
    let mut ids = world.ids();
    for id in &ids {
        world.keep_down(*id, true);
    }
    rng.shuffle(&mut ids);
    for id in ids {
        sleep_ms(rng.between(1, down_ms)).await;
        world.release(id).await;
    }
}

/// Pauses a node. Afterwards its tasks resume in random order and at slightly different times, as real threads do.
async fn pause(world: &World, who: FaultTarget, during_ms: u64, mut rng: Rng) {
    let Some(node) = target(world, who).and_then(|id| world.node(id)) else { return };
    node.process.pause();
    sleep_ms(during_ms).await;
    let mut parked = node.process.resume_parked();
    rng.shuffle(&mut parked);
    for task in parked {
        if rng.percent(LATE_WAKE_PERCENT) {
            sleep_ms(1).await;
        }
        task.wake();
    }
}

/// A node's outgoing links, incoming links, or both.
fn around(world: &World, id: u64, out: bool, into: bool) -> Ways {
    let others = world.ids().into_iter().filter(|other| *other != id);
    others
        .flat_map(|other| [(out, (id, other)), (into, (other, id))])
        .filter_map(|(wanted, way)| wanted.then_some(way))
        .collect()
}

async fn cut(world: &World, ways: Ways, during_ms: u64) {
    world.network.links.cut(&ways);
    sleep_ms(during_ms).await;
    world.network.heal(&ways);
}

/// Cuts a node's outgoing links, incoming links, or both.
async fn surround(world: &World, who: FaultTarget, out: bool, into: bool, during_ms: u64) {
    let ways = target(world, who).map(|id| around(world, id, out, into));
    cut(world, ways.unwrap_or_default(), during_ms).await;
}

/// Returns the links to cut for a bridge partition: two halves of the cluster cannot reach each other, but one node
/// still reaches both.
fn bridge(world: &World, mut rng: Rng) -> Ways {
    let mut ids = world.ids();
    rng.shuffle(&mut ids);
    let others: Vec<u64> = ids.into_iter().skip(1).collect();
    let (one, two) = others.split_at(others.len() / 2);
    one.iter().flat_map(|one| two.iter().flat_map(move |two| [(*one, *two), (*two, *one)])).collect()
}

/// The links to cut so that each node reaches only its ring neighbours.
fn ring(world: &World, mut rng: Rng) -> Ways {
    let mut ids = world.ids();
    rng.shuffle(&mut ids);
    let count = ids.len();
    let mut ways = Ways::new();
    for (place, one) in ids.iter().enumerate() {
        for (other_place, two) in ids.iter().enumerate() {
            let apart = place.abs_diff(other_place);
            if apart > 1 && apart + 1 < count {
                ways.insert((*one, *two));
            }
        }
    }
    if ways.is_empty() {
        // A ring of three nodes uses every link, so there is nothing to cut. Cut one link anyway.
        let mut pair = ids.iter().copied();
        ways.extend(pair.next().zip(pair.next()));
    }
    ways
}

async fn flap(world: &World, who: FaultTarget, during_ms: u64) {
    let Some(id) = target(world, who) else { return };
    let ways = around(world, id, true, true);
    let end_ms = now_ms() + during_ms;
    while now_ms() < end_ms {
        cut(world, ways.clone(), 200).await;
        sleep_ms(200).await;
    }
}

async fn hand_over(world: &World, mut rng: Rng) {
    let nodes = world.nodes();
    let Some((_, node)) = rng.pick(&nodes) else { return };
    // Transfer leadership to a random node, or let the leader choose the best voter. A refusal is acceptable.
    let to = if rng.coin() { None } else { rng.pick(&nodes).map(|(id, _)| NodeId(*id)) };
    asked(node, move |cluster| async move { cluster.transfer(to).await.is_ok() }).await;
}

async fn join(world: &World) {
    if world.ids().len() >= NODES_MAX {
        return;
    }
    let give_up_ms = now_ms() + OPERATOR_MS;
    let item = Item { request: None, command: Command::AllocateNode };
    let answer = retry(world, Principal::Operator, &item, give_up_ms).await;
    let Some(Outcome::NodeAllocated(id)) = answer.map(|answer| answer.outcome) else { return };
    world.add_site(id.0);
    world.start(id.0).await;
    while now_ms() < give_up_ms {
        sleep_ms(100).await;
        let Some(node) = world.leader_node() else { continue };
        let added =
            asked(&node, move |cluster| async move { cluster.add_member(member(id.0)).await.is_ok() });
        if added.await == Some(true) {
            let promoted = asked(&node, move |cluster| async move { cluster.promote(id).await.is_ok() });
            if promoted.await == Some(true) {
                return;
            }
        }
    }
}

async fn leave(world: &World, who: FaultTarget) {
    let Some(id) = target(world, who) else { return };
    if world.ids().len() <= 3 {
        return;
    }
    let give_up_ms = now_ms() + OPERATOR_MS;
    while now_ms() < give_up_ms {
        sleep_ms(100).await;
        let Some(node) = world.leader_node() else { continue };
        let removing =
            asked(&node, move |cluster| async move { cluster.remove(NodeId(id), false).await.is_ok() });
        if removing.await == Some(true) {
            // `remove` succeeded, so the node is removed, either by this attempt or by an earlier one.
            sleep_ms(500).await;
            world.remove_site(id);
            return;
        }
    }
}
