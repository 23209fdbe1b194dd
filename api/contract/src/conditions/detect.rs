//! Finds the conditions in one node's status.
//!
//! Invariant: the status is the only input, so a node and a command come to the same result.

use std::collections::BTreeSet;

use super::{Condition, list, sites};
use crate::dto::cluster::{Cluster, Follower, Member, Signals};
use crate::dto::roles::{DiskState, NodeRole};

/// A member that lags by more log entries cannot take over leadership.
pub const LAG_ENTRIES_MAX: u64 = 1_000;
/// A certificate needs attention once it expires in fewer than this many days.
const CERTIFICATE_DAYS_MIN: i64 = 14;
/// A node whose clock is further from the voters' median does not lead.
const CLOCK_DEVIATION_MS_MAX: u64 = 1_000;
/// An idle leader writes an entry every ten seconds, so a working backup stays far below this lag.
pub const BACKUP_LAG_MS_MAX: u64 = 60_000;
const LOG_TIME_AHEAD_MS_MAX: u64 = 10 * 60 * 1_000;

/// All conditions that the answering node knows of, the most severe first.
pub fn of(cluster: &Cluster) -> Vec<Condition> {
    let mut found = of_cluster(cluster);
    found.extend(broken_links(cluster));
    found.extend(cluster.signals.iter().flat_map(Signals::all_followers).flat_map(|one| of_follower(&one)));
    for member in &cluster.nodes {
        found.extend(of_member(member, cluster).into_iter().map(|one| one.on(member.id, member.role)));
    }
    let role = cluster.own().map_or(NodeRole::Learner, |own| own.role);
    found.extend(of_own_node(cluster).into_iter().map(|one| one.on(cluster.node, role)));
    found.sort_by_key(Condition::severity);
    found
}

/// The conditions that the first node knows of, and those that only another one reports.
pub fn of_nodes<'a>(mut nodes: impl Iterator<Item = &'a Cluster>) -> Vec<Condition> {
    let mut found = nodes.next().map(of).unwrap_or_default();
    for cluster in nodes {
        // The first node's view of the leader and of other members counts.
        let is_own = |one: &Condition| {
            one.kind != list::Kind::NoLeader && one.node.is_none_or(|node| node == cluster.node)
        };
        for one in of(cluster).into_iter().filter(is_own) {
            if !found.iter().any(|known| (known.kind, known.node) == (one.kind, one.node)) {
                found.push(one);
            }
        }
    }
    found.sort_by_key(Condition::severity);
    found
}

fn voters(cluster: &Cluster) -> impl Iterator<Item = &Member> {
    cluster.nodes.iter().filter(|member| member.role == NodeRole::Voter)
}

fn is_majority(cluster: &Cluster, holds: impl Fn(&Member) -> bool) -> bool {
    voters(cluster).filter(|member| holds(member)).count() > voters(cluster).count() / 2
}

/// Whether the answering node reaches a majority of the voters. `cluster.leader` does not show that, because a leader
/// that has lost its majority still reports itself as leader.
pub fn has_majority(cluster: &Cluster) -> bool {
    is_majority(cluster, |member| member.reachable)
}

/// Whether a majority is reachable, but too few of the voters have disk space for forms.
pub fn disks_refuse_forms(cluster: &Cluster) -> bool {
    let has_space = is_majority(cluster, |member| member.disk < DiskState::Scarce)
        && is_majority(cluster, |member| member.reachable && member.disk < DiskState::Critical);
    has_majority(cluster) && !has_space
}

/// Returns how many log entries a reachable member is behind. Another member's index is compared with the index that
/// the leader reported, because a follower receives these two together, every two seconds. Comparing with this node's
/// own index would overstate the lag, because that index is more recent.
pub fn lag(member: &Member, cluster: &Cluster) -> Option<u64> {
    if member.id == cluster.node {
        return Some(cluster.committed.saturating_sub(cluster.index));
    }
    let leader = cluster.nodes.iter().find(|one| Some(one.id) == cluster.leader && one.reachable)?;
    Some(leader.index?.saturating_sub(member.index.filter(|_| member.reachable)?))
}

/// The condition of a member that the answering node cannot reach.
pub fn unreachable(member: &Member, cluster: &Cluster) -> Condition {
    let (id, address) = (member.id, &member.peer_address);
    match (member.lost_index, member.role) {
        (Some(index), _) => list::fenced(id, index),
        (None, NodeRole::Voter) if has_majority(cluster) => list::voter_unreachable(id, address),
        (None, NodeRole::Voter) => list::majority_unreachable(id, address),
        (None, NodeRole::Learner | NodeRole::Edge) => list::reader_unreachable(id, address),
    }
}

fn of_cluster(cluster: &Cluster) -> Vec<Condition> {
    let signals = cluster.signals.clone().unwrap_or_default();
    let reachable = cluster.nodes.iter().filter(|member| member.reachable);
    // A node reports an empty release until its first contact with the cluster.
    let releases = reachable.filter_map(|member| member.release.as_deref()).filter(|name| !name.is_empty());
    let releases = Vec::from_iter(releases.collect::<BTreeSet<_>>());
    let halted = cluster.rollout.as_ref().and_then(|rollout| rollout.halted.as_ref());
    let found = [
        (cluster.leader.is_none() || !has_majority(cluster)).then(list::no_leader),
        disks_refuse_forms(cluster).then(list::disks_full),
        cluster.equality.split.map(list::states_split),
        (signals.attachments_lost > 0).then(|| list::photos_lost(signals.attachments_lost)),
        (signals.attachments_unscanned > 0).then(|| list::unscanned(signals.attachments_unscanned)),
        (releases.len() > 1).then(|| list::releases(releases.join(", "))),
        halted.map(|reason| list::rollout_halted().because(reason)),
        signals.renewal_failure.map(|cause| list::renewal_fails().because(&cause)),
        signals.rehearsal.then(list::rehearsal),
        // A node without a majority cannot tell which voters are down.
        sites::Survival::of(cluster).risk().filter(|_| has_majority(cluster)),
        sites::leader_elsewhere(cluster),
    ];
    found.into_iter().flatten().collect()
}

fn broken_links(cluster: &Cluster) -> impl Iterator<Item = Condition> {
    let pairs = voters(cluster).flat_map(|one| voters(cluster).map(move |other| (one, other)));
    let broken = pairs.filter(|(one, other)| one.id < other.id && !sites::is_linked(one, other));
    broken.map(|(one, other)| list::link_broken(one.id, other.id))
}

fn of_follower(follower: &Follower) -> Vec<Condition> {
    let name = if follower.name.is_empty() { String::new() } else { format!(" {}", follower.name) };
    let found = [
        follower.failure.as_ref().map(|cause| list::backup_failing(&name).because(cause)),
        (follower.lag_ms > BACKUP_LAG_MS_MAX).then(|| list::backup_behind(&name)),
        (follower.photos_lag_ms > BACKUP_LAG_MS_MAX)
            .then(|| list::backup_photos(&name, follower.photos_lag_ms / 60_000)),
    ];
    found.into_iter().flatten().collect()
}

fn of_member(member: &Member, cluster: &Cluster) -> Vec<Condition> {
    let id = member.id;
    let differs = cluster.equality.differing.contains(&id).then(|| list::state_differs(id));
    if !member.reachable || member.lost_index.is_some() {
        return std::iter::once(unreachable(member, cluster)).chain(differs).collect();
    }
    // Only the leader can compare indexes: its own is newer than any that it has heard of.
    let is_comparable = cluster.leader == Some(cluster.node) && id != cluster.node && has_majority(cluster);
    let ahead = member.index.filter(|index| is_comparable && *index > cluster.last_index);
    // The level is 0 until the node has seen the founding of the cluster.
    let unfit = member.levels.filter(|levels| !(levels.oldest..=levels.newest).contains(&cluster.level));
    let unfit = unfit.filter(|_| cluster.level > 0);
    let found = [
        differs,
        ahead.map(|index| list::ahead(id, index, cluster.last_index)),
        match member.disk {
            DiskState::Plenty => None,
            DiskState::NoUploads => Some(list::disk_low(id)),
            DiskState::Scarce | DiskState::Critical => Some(list::disk_full(id)),
        },
        // A node reports its own drain as a failed readiness check.
        (member.draining && id != cluster.node).then(|| list::drained(id)),
        lag(member, cluster)
            .filter(|entries| *entries > LAG_ENTRIES_MAX)
            .map(|entries| list::behind(id, entries)),
        unfit.map(|levels| list::level(id, levels.oldest, levels.newest, cluster.level)),
    ];
    found.into_iter().flatten().collect()
}

fn of_own_node(cluster: &Cluster) -> Vec<Condition> {
    let id = cluster.node;
    let not_ready = cluster.not_ready.iter().enumerate().map(|(position, line)| Condition {
        translated_cause: cluster.not_ready_causes.get(position).and_then(|cause| cause.as_ref()?.message()),
        ..list::not_ready(id).because(line)
    });
    let certificates = cluster.certificates.iter().filter_map(|life| match life.days {
        ..0 => Some(list::certificate_expired(id, &life.name)),
        0..CERTIFICATE_DAYS_MIN => Some(list::certificate_expires(id, &life.name, life.days)),
        _ => None,
    });
    let signals = cluster.signals.clone().unwrap_or_default();
    let (step_ms, ahead_ms) = (signals.clock_step_ms, signals.log_time_ahead_ms);
    let deviation_ms = signals.clock_deviation_ms.map_or(0, |ms| ms.saturating_sub(step_ms));
    let others = [
        signals.certificate_missing.then(|| list::no_certificate(id)),
        cluster.log_key_damaged.then(|| list::log_key(id)),
        signals.bucket_failure.map(|cause| list::bucket(id).because(&cause)),
        signals.scanner_failure.map(|cause| list::scanner(id).because(&cause)),
        signals.scanner_missing.then(|| list::no_scanner(id)),
        (step_ms != 0).then(|| list::clock_step(id, step_ms / 1_000)),
        (ahead_ms > LOG_TIME_AHEAD_MS_MAX).then(|| list::log_time_ahead(id, ahead_ms / 1_000)),
        (deviation_ms.unsigned_abs() > CLOCK_DEVIATION_MS_MAX).then(|| list::clock_off(id, deviation_ms)),
        signals.snapshot_failing.then(|| list::snapshot(id)),
        (signals.pages_failing > 0).then(|| list::pages(id, signals.pages_failing)),
        (signals.panics > 0).then(|| list::panics(id, signals.panics)),
    ];
    not_ready.chain(certificates).chain(others.into_iter().flatten()).collect()
}
