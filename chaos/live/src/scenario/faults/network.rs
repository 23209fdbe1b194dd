//! Network faults between nodes.
//!
//! Invariant: all links are healed after a fault.

use std::time::Duration;

use kit::links::{LinkCondition, Pair};
use tokio::time::sleep;

use super::super::watch::Silence;
use super::kind::PlannedFault;
use crate::fleet::Fleet;
use crate::hosts::Drops;
use crate::{RunError, harness};

/// Length of one phase of a flapping link.
const BEAT: Duration = Duration::from_millis(200);

/// Both directions of every link between two groups.
fn between(one: &[usize], other: &[usize]) -> Vec<Pair> {
    let pairs = one.iter().flat_map(|left| other.iter().map(move |right| (*left, *right)));
    pairs.flat_map(|(left, right)| [(left, right), (right, left)]).collect()
}

/// Every link between two nodes that are not neighbours in the ring.
fn across(count: usize) -> Vec<Pair> {
    let far = |left: usize, right: usize| {
        let apart = left.abs_diff(right);
        apart > 1 && (count == 3 || apart + 1 != count)
    };
    (0..count)
        .flat_map(|left| (0..count).map(move |right| (left, right)))
        .filter(|(left, right)| far(*left, *right))
        .collect()
}

fn others(fleet: &Fleet, nodes: &[usize]) -> Vec<usize> {
    fleet.members().into_iter().filter(|node| !nodes.contains(node)).collect()
}

const CUT: LinkCondition = LinkCondition { cut: true, delay: Duration::ZERO, bytes_per_second: None };

fn cut(fleet: &Fleet, pairs: &[Pair]) -> Result<(), RunError> {
    if let Some(hosts) = fleet.hosts() {
        return hosts.set(pairs, Drops::All).map_err(harness);
    }
    fleet.links()?.set(pairs.iter().copied(), CUT);
    Ok(())
}

/// A slow link. The delay applies in each direction.
const SLOW: LinkCondition =
    LinkCondition { cut: false, delay: Duration::from_millis(30), bytes_per_second: None };

/// Slows a node's links until [`heal`].
pub(in crate::scenario) fn slow_down(fleet: &Fleet, node: usize) -> Result<(), RunError> {
    fleet.links()?.set(between(&[node], &others(fleet, &[node])), SLOW);
    Ok(())
}

pub(in crate::scenario) fn heal(fleet: &Fleet) -> Result<(), RunError> {
    if let Some(hosts) = fleet.hosts() {
        return hosts.heal().map_err(harness);
    }
    fleet.links()?.heal();
    Ok(())
}

/// Repeatedly cuts and heals a node's links.
pub(super) async fn flap(fault: &PlannedFault, fleet: &Fleet) -> Result<(), RunError> {
    let pairs = between(&fault.nodes, &others(fleet, &fault.nodes));
    for _ in 0..fault.hold.as_millis().div_ceil(BEAT.as_millis()) {
        cut(fleet, &pairs)?;
        sleep(BEAT).await;
        heal(fleet)?;
        sleep(BEAT).await;
    }
    Ok(())
}

pub(super) fn reset(fault: &PlannedFault, fleet: &Fleet) -> Result<(), RunError> {
    let links = fleet.links()?;
    for pair in between(&fault.nodes, &others(fleet, &fault.nodes)) {
        links.reset(pair);
    }
    Ok(())
}

#[derive(Clone, Copy, Debug)]
pub(super) enum LinkFault {
    /// The targets are partitioned from the other nodes.
    Cut,
    /// The targets' outgoing traffic is dropped.
    Mute,
    /// The targets' incoming traffic is dropped.
    Deafen,
    /// The other nodes are split into two halves. Only the targets reach both halves.
    Bridge,
    /// Each node reaches only its neighbours in a ring.
    Ring,
    /// Added latency.
    Slow,
    /// Limited bandwidth.
    Thin,
    /// Packet loss in both directions.
    Lose,
}

/// Applies the fault, waits, and heals it. During the wait, the targets are marked as unreachable in `silence`.
pub(super) async fn inject(
    fault: &PlannedFault,
    fleet: &Fleet,
    how: LinkFault,
    silence: Option<&Silence>,
) -> Result<(), RunError> {
    let others = others(fleet, &fault.nodes);
    let both = between(&fault.nodes, &others);
    let hit = |node: &usize| fault.nodes.contains(node);
    match how {
        LinkFault::Cut => cut(fleet, &both)?,
        LinkFault::Mute => {
            cut(fleet, &both.into_iter().filter(|(from, _)| hit(from)).collect::<Vec<_>>())?;
        }
        LinkFault::Deafen => {
            cut(fleet, &both.into_iter().filter(|(_, to)| hit(to)).collect::<Vec<_>>())?;
        }
        LinkFault::Bridge => {
            let (left, right) = others.split_at(others.len() / 2);
            cut(fleet, &between(left, right))?;
        }
        LinkFault::Ring => cut(fleet, &across(fault.nodes.len()))?,
        LinkFault::Slow => fleet.links()?.set(both, SLOW),
        LinkFault::Thin => fleet
            .links()?
            .set(both, LinkCondition { bytes_per_second: Some(200_000), ..LinkCondition::default() }),
        LinkFault::Lose => {
            let hosts = fleet.hosts().ok_or_else(|| harness("packets are lost between hosts only"))?;
            hosts.set(&both, Drops::Some).map_err(harness)?;
        }
    }
    if let Some(silence) = silence {
        fault.nodes.iter().for_each(|node| silence.begins(*node));
    }
    sleep(fault.hold).await;
    // Clear the list of unreachable nodes before healing the network, so that it never names a reachable node.
    if let Some(silence) = silence {
        silence.ends();
    }
    heal(fleet)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ring_partition_keeps_only_neighbour_links() {
        assert_eq!(across(3), [(0, 2), (2, 0)]);
        let five = across(5);
        assert!(!five.contains(&(0, 1)) && !five.contains(&(0, 4)) && five.contains(&(0, 2)));
        assert_eq!(five.len(), 10);
    }

    #[test]
    fn partition_between_groups_cuts_both_directions() {
        assert_eq!(between(&[0], &[1, 2]), [(0, 1), (1, 0), (0, 2), (2, 0)]);
    }
}
