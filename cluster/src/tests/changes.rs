//! Cuts the power before every durable step of a membership change, on the leader and on the joining or leaving node.
//! The cluster stays available, and a retry completes the change.

use std::time::Duration;

use store::MemoryDisk;
use store::engine::Disk as _;
use tally::ids::NodeId;
use tally::query::StateQueries as _;

use super::harness::{TIMEOUT, World, member, settings, until, write};
use super::steps::{StepDisk, StepEngine};
use crate::settings::Settings;
use crate::timers::Timers;
use crate::{Cluster, OperateError, Role, runtime};

type Disk = StepDisk<MemoryDisk>;
type Node = Cluster<StepEngine<MemoryDisk>>;

/// Each test round cuts the power at a later durable step of the membership change. At least this many steps are tried.
const STEPS_MIN: u64 = 5;
/// Maximum number of durable steps at which the power is cut. Later steps are not part of the membership change.
const STEPS_MAX: u64 = 16;
/// Delay before a refused operation is retried.
const PAUSE: Duration = Duration::from_millis(20);

/// The node that loses power.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Victim {
    Leader,
    Newcomer,
}

/// Whether the power failed, and if so, whether before or after the response.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum PowerLossTime {
    Before,
    After,
    Never,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Operation {
    Promote,
    Remove,
    Level(u32),
}

/// Settings with short election timeouts, because these tests cause many elections.
fn quick(id: u64) -> Settings {
    let timers = Timers { heartbeat_ms: 50, election_min_ms: 250, election_max_ms: 400 };
    Settings { timers, ..settings(id) }
}

fn level_of(node: &Node) -> u32 {
    node.view().ledger().unwrap().level
}

async fn execute(node: &Node, operation: Operation, id: u64) -> Result<(), OperateError> {
    match operation {
        Operation::Promote => node.promote(NodeId(id)).await,
        Operation::Remove => node.remove(NodeId(id), false).await,
        Operation::Level(level) => {
            let raised = node.raise_level(level).await.map(drop);
            // Ignore an error if an earlier attempt has already raised the level.
            if level_of(node) == level { Ok(()) } else { raised }
        }
    }
}

/// Finds the leader without waiting for all nodes to agree: a removed node may keep running and never learn who leads.
async fn find_leader(world: &World<Disk>, what: &str) -> Node {
    let mut leader = None;
    until(what, || {
        leader = world.all().into_iter().find(Cluster::is_leader);
        leader.is_some()
    })
    .await;
    leader.unwrap()
}

/// Retries an operation on live nodes until it succeeds. Only retryable errors are accepted.
async fn retry_until_done(world: &World<Disk>, operation: Operation, id: u64, what: &str) {
    let deadline = runtime::now() + TIMEOUT;
    loop {
        match execute(&find_leader(world, what).await, operation, id).await {
            Ok(()) => return,
            Err(OperateError::Unavailable(_)) if runtime::now() < deadline => runtime::sleep(PAUSE).await,
            // These refusals are temporary, so retry. They stop once the peers notice that the restarted node is back.
            Err(OperateError::Precondition(text))
                if ["majority", "no answer", "has not caught up"]
                    .iter()
                    .any(|why| text.english().contains(why))
                    && runtime::now() < deadline =>
            {
                runtime::sleep(PAUSE).await;
            }
            Err(error) => panic!("{what}: {error}"),
        }
    }
}

/// Starts an operation and waits until the disk loses power or all nodes are idle.
async fn run_until_power_loss(
    world: &World<Disk>,
    disk: &Disk,
    coordinator: &Node,
    operation: Operation,
    id: u64,
) -> PowerLossTime {
    let mut no_power = std::pin::pin!(async {
        while !disk.steps.over() {
            runtime::sleep(Duration::from_millis(1)).await;
        }
    });
    tokio::select! {
        _ = execute(coordinator, operation, id) => {}
        () = no_power.as_mut() => {}
    }
    if disk.steps.over() {
        return PowerLossTime::Before;
    }
    if operation == Operation::Remove {
        return PowerLossTime::Never;
    }
    // A majority can commit without the victim, so the victim may still lose power after the response.
    tokio::select! {
        () = world.all_applied() => PowerLossTime::Never,
        () = no_power => PowerLossTime::After,
    }
}

/// Starts an operation, cuts the victim's power after `step` durable steps, restores the power and retries. The result
/// says whether the power failed before the response, after it, or never.
async fn interrupt(
    world: &World<Disk>,
    operation: Operation,
    id: u64,
    victim: Victim,
    step: u64,
) -> PowerLossTime {
    let what = format!("{operation:?}, {victim:?} at step {step}");
    let leader = world.leader().await;
    let dies = if victim == Victim::Leader { leader } else { id };
    let disk = world.disk(dies);
    let coordinator = world.all().into_iter().find(|node| ![dies, leader].contains(&node.settings().node.0));
    let coordinator = coordinator.unwrap();
    disk.steps.arm(step);
    let loss = run_until_power_loss(world, &disk, &coordinator, operation, id).await;
    // The node may still have unflushed writes. Losing them is harmless: the last response did not depend on them.
    world.kill(dies).await;
    // Wait for the killed node's tasks to end, so that none of them writes after the power is back.
    until("the killed node unlocks its data", || disk.inner.lock().unwrap().is_some()).await;
    disk.inner.crash();
    disk.steps.arm(u64::MAX);
    let gone = operation == Operation::Remove && dies == id;
    if !gone {
        world.start(quick(dies)).await;
    }
    retry_until_done(world, operation, id, &what).await;
    let role = |node: &Node| {
        node.status().members.iter().find(|member| member.member.id.0 == id).map(|member| member.role)
    };
    let wanted = match operation {
        Operation::Promote => Some(Role::Voter),
        Operation::Remove => None,
        Operation::Level(_) => role(&coordinator),
    };
    if operation == Operation::Remove && !gone {
        world.kill(id).await;
    }
    until(&what, || world.all().iter().all(|node| role(node) == wanted)).await;
    if let Operation::Level(level) = operation {
        until(&what, || world.all().iter().all(|node| level_of(node) == level)).await;
    }
    let leader = world.leader().await;
    write(&world.node(leader), world.item()).await;
    world.agree().await;
    loss
}

/// Runs `ask` on the leader and retries on `Unavailable`, because restarted nodes may still trigger an election.
async fn unless_unavailable<T>(world: &World<Disk>, ask: impl AsyncFn(Node) -> Result<T, OperateError>) -> T {
    let deadline = runtime::now() + TIMEOUT;
    loop {
        match ask(find_leader(world, "a leader for a newcomer").await).await {
            Err(OperateError::Unavailable(_)) if runtime::now() < deadline => runtime::sleep(PAUSE).await,
            answer => return answer.unwrap(),
        }
    }
}

/// Adds and starts a learner.
async fn newcomer(world: &mut World<Disk>) -> u64 {
    let id = unless_unavailable(world, async |leader| leader.allocate_node().await).await.0;
    world.add_disk(id, Disk::new(MemoryDisk::new()));
    let joined = world.start(quick(id)).await;
    unless_unavailable(world, async |leader| leader.add_member(member(id)).await).await;
    until("it follows", || joined.leader().is_some()).await;
    id
}

async fn at_every_step(victim: Victim) {
    let mut world = World::with((1..=3).map(|id| (id, Disk::new(MemoryDisk::new()))).collect(), quick).await;
    let mut losses = 0_u64;
    let mut losses_after = 0_u64;
    for step in 0..STEPS_MAX {
        let id = newcomer(&mut world).await;
        let before = losses;
        let level = level_of(&world.node(world.leader().await)) + 1;
        for operation in [Operation::Promote, Operation::Level(level), Operation::Remove] {
            match interrupt(&world, operation, id, victim, step).await {
                PowerLossTime::Before => losses += 1,
                PowerLossTime::After => losses_after += 1,
                PowerLossTime::Never => {}
            }
        }
        if step >= STEPS_MIN && losses == before {
            break;
        }
    }
    // Count the power losses that interrupted the change. The leader flushes before it responds, so only losses before
    // the response count. A new node may flush later, so its losses after the response count too.
    let enough = match victim {
        Victim::Leader => losses,
        Victim::Newcomer => losses + losses_after,
    };
    assert!(enough >= 2, "the power went {losses} times before an answer, {losses_after} after");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn membership_change_survives_leader_power_loss_at_every_step() {
    at_every_step(Victim::Leader).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn membership_change_survives_new_member_power_loss_at_every_step() {
    at_every_step(Victim::Newcomer).await;
}
