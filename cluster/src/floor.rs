//! Brings a cluster to [`LEVEL_FLOOR`], the lowest feature level at which this release serves.
//!
//! Invariant: the leader raises the level in one entry, and only while every member that answers runs this release or
//! a later one. A silent member does not block the raise: if its program lacks the level, it exits when it returns. A
//! node never runs beside a member that cannot reach the floor.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use store::{Engine, Identity};
use tally::LEVEL_FLOOR;
use tally::command::{Command, Item, Principal};
use tally::ids::NodeId;
use texts::Message;

use crate::attachments::BucketChecks;
use crate::dial::{Dial, Purpose};
use crate::latency::Latency;
use crate::local::LocalNode;
use crate::member::Member;
use crate::propose::Proposals;
use crate::recovery::KnownMembers;
use crate::rpc::clones::Runs;
use crate::rpc::hello;
use crate::rpc::identity::LocalIdentity;
use crate::rpc::peers::Peers;
use crate::rpc::wire::query::Hello;
use crate::runtime;
use crate::settings::Settings;

/// Interval between two checks while the cluster is below the floor.
const PAUSE: Duration = Duration::from_millis(200);

/// The items that raise the feature level from `active` to `wanted` within one entry.
pub fn raises(active: u32, wanted: u32) -> Vec<Item> {
    (active + 1..=wanted)
        .map(|level| Item { request: None, command: Command::RaiseLevel { level } })
        .collect()
}

/// Asks the members in [`store::members_below_floor`] for their releases, before this node opens its data. Fails if one
/// of them cannot reach the floor.
pub async fn check_members(
    identity: Identity,
    membership: &Bytes,
    dial: Arc<dyn Dial>,
) -> Result<(), Message> {
    let Identity { cluster, epoch, node, incarnation, edge } = identity;
    let myself = LocalIdentity { cluster, epoch, node: NodeId(node), incarnation, edge };
    let latency = Latency::new(&Settings::new(myself.node, cluster, incarnation));
    let peers = Peers::new(myself, dial, Runs::default(), latency);
    let members = KnownMembers::read(membership).map_err(texts::verbatim)?.members;
    refuse_old(&greet(&peers, members.into_values()).await)
}

/// Starts the task that runs until this node has applied the raise to the floor.
pub(crate) fn spawn<E: Engine>(node: Arc<LocalNode<E>>, proposals: Arc<Proposals<E>>) {
    runtime::supervise("floor", (node, proposals), |(node, proposals)| async move {
        while node.pause(PAUSE).await && !node.has_reached_floor() {
            // Level 0 is a cluster before its founding, or a new member before its first entries.
            if node.level() > 0 {
                step(&node, &proposals).await;
            }
        }
    });
}

async fn step<E: Engine>(node: &LocalNode<E>, proposals: &Proposals<E>) {
    let answers = greet(node.peers(), node.members()).await;
    let is_current = |hello: &Hello| hello.levels.newest > LEVEL_FLOOR;
    // Such a leader decides, because this node may only be replaying old entries of a cluster that is above the floor.
    if answers.iter().any(|(id, hello)| node.leader() == Some(*id) && is_current(hello)) {
        return;
    }
    if node.apply_lag() > 0 || node.has_reached_floor() {
        return;
    }
    if let Err(refusal) = refuse_old(&answers) {
        node.fail(refusal.english());
    } else if node.is_leader() && answers.iter().all(|(_, hello)| is_current(hello)) {
        let level = node.level();
        tracing::info!(level, floor = LEVEL_FLOOR, "raising the feature level");
        // After a failure, the level is still below the floor, and the next step repeats this.
        proposals.propose(Principal::System, raises(level, LEVEL_FLOOR), &BucketChecks::new()).await;
    }
}

/// The greetings of the other members that answer now.
async fn greet(peers: &Peers, members: impl IntoIterator<Item = Member>) -> Vec<(NodeId, Hello)> {
    let others = members.into_iter().filter(|member| member.id != peers.myself().node);
    let greetings = others.map(|member| async move {
        Some((member.id, hello::request(&peers.link(&member, Purpose::Control)).await.ok()?))
    });
    join_all(greetings).await.into_iter().flatten().collect()
}

fn refuse_old(answers: &[(NodeId, Hello)]) -> Result<(), Message> {
    let old = answers.iter().find(|(_, hello)| hello.levels.newest < LEVEL_FLOOR);
    old.map_or(Ok(()), |(id, hello)| Err(texts::member_too_old(id.0, &hello.release)))
}
