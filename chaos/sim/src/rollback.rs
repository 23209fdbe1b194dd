//! Runs in which nodes are put back to an older copy of their disks.
//!
//! Such a fault is outside the promises: acknowledged writes may be gone from a majority. Two things must still hold.
//! Every other node keeps the writes that it had committed. Nodes that serve as healthy hold the same writes.

use std::collections::BTreeMap;
use std::sync::Arc;

use chaos_checkers::rng::Rng;
use store::{LogId, open_on};

use super::moment::sleep_ms;
use super::node::{Node, Site};
use super::watch::{Writes, held};
use super::world::{ROLLBACK_CHECKER, World};

/// Time for the nodes to elect, to catch up, and to compare their states after the next hash point.
const SETTLE_MS: u64 = 20_000;
/// A node serves as healthy if a leader has confirmed its state within this time.
const CONFIRMED_MS_MAX: i64 = 2_000;

/// Copies the disks of one node or of a majority, and puts the copies back after `age_ms`. The other nodes are then down
/// for `others_down_ms`.
pub(super) async fn inject(world: &World, majority: bool, age_ms: u64, others_down_ms: u64, mut rng: Rng) {
    let mut sites = world.sites();
    rng.shuffle(&mut sites);
    let (chosen, others) = sites.split_at(if majority { sites.len() / 2 + 1 } else { 1 });
    let copies: Vec<_> = chosen.iter().map(|site| site.disk.content().copy()).collect();
    sleep_ms(age_ms).await;
    for site in others {
        match committed_writes(site) {
            Ok(writes) => drop(world.kept_writes.lock().insert(site.id, writes)),
            Err(error) => world.report_violation(ROLLBACK_CHECKER, &format!("node {}: {error}", site.id)),
        }
    }
    let others = if others_down_ms > 0 { others } else { &[] };
    chosen.iter().chain(others).for_each(|site| world.keep_down(site.id, true));
    for (site, copy) in chosen.iter().zip(copies) {
        site.disk.replace(copy);
    }
    for site in chosen {
        world.release(site.id).await;
    }
    sleep_ms(others_down_ms).await;
    for site in others {
        world.release(site.id).await;
    }
}

/// The writes that the node's disk would show as committed after a power loss.
fn committed_writes(site: &Site) -> Result<Writes, String> {
    let read = || {
        let options = site.disk.options(&Arc::default(), || ());
        let (log, machine) = open_on(&site.disk.content().after_power_loss(), None, options)?;
        let first = machine.applied().id.map_or(0, LogId::next_index);
        let end = log.committed()?.map_or(0, LogId::next_index);
        if first < end {
            machine.apply(log.read(first, end, usize::MAX)?)?;
        }
        Ok(machine.view())
    };
    held(&read().map_err(|error: store::StoreError| error.to_string())?)
}

fn is_healthy(node: &Node) -> bool {
    let cluster = &node.cluster;
    let equality = cluster.equality();
    node.failure().is_none()
        && equality.quarantine.is_none()
        && equality.split.is_none()
        && (0..=CONFIRMED_MS_MAX).contains(&cluster.leader_age_ms())
}

/// Ends the faults and the clients, and runs the final checks. Returns figures about the run's end.
pub(super) async fn finish(world: &World) -> BTreeMap<&'static str, u64> {
    world.heal().await;
    sleep_ms(SETTLE_MS / 4).await;
    world.finish();
    sleep_ms(SETTLE_MS).await;

    let healthy: Vec<_> = world.nodes().into_iter().filter(|(_, node)| is_healthy(node)).collect();
    let served: Vec<_> = healthy.iter().map(|(id, node)| (*id, held(&node.cluster.view()))).collect();
    for ((one, its_writes), (other, others_writes)) in served.iter().zip(served.iter().skip(1)) {
        if its_writes != others_writes {
            let what = format!("nodes {one} and {other} serve as healthy, with different writes");
            world.report_violation(ROLLBACK_CHECKER, &what);
        }
    }

    let kept = world.kept_writes.lock().clone();
    for site in world.sites() {
        let Some(before) = kept.get(&site.id) else { continue };
        let lost = committed_writes(&site).map(|now| before.iter().filter(|old| !now.contains(old)).count());
        if lost != Ok(0) {
            let what = format!("node {} was not put back, and lost committed writes: {lost:?}", site.id);
            world.report_violation(ROLLBACK_CHECKER, &what);
        }
    }

    let is_fenced =
        |site: &&Site| store::engine::Disk::exists(&site.disk.content(), "FENCED").unwrap_or(false);
    let sites = world.sites();
    let (intact, put_back): (Vec<&Site>, Vec<&Site>) =
        sites.iter().filter(is_fenced).partition(|site| kept.contains_key(&site.id));
    let quarantined = world.nodes().iter().filter(|(_, node)| node.cluster.quarantine().is_some()).count();
    let counts = [
        ("healthy", healthy.len()),
        ("fenced-intact", intact.len()),
        ("fenced-put-back", put_back.len()),
        ("quarantined", quarantined),
        ("kept-writes", kept.values().map(Vec::len).sum()),
    ];
    counts.into_iter().map(|(name, count)| (name, count as u64)).collect()
}
