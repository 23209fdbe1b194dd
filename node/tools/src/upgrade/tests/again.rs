//! Later attempts observe the effects of earlier attempts and of manual changes instead of assuming them.

use tally::ids::NodeId;

use super::super::*;
use super::world::{NEW, OLD, PACE, Start, World, attempt, to_new};

fn settings() -> Rollout {
    Rollout::new("c".into(), Goal::Settings)
}

/// Returns a fleet whose rollout was killed as soon as `once` held.
async fn killed(rollout: &Rollout, once: impl Fn(&World) -> bool) -> World {
    for calls in 0..50 {
        let mut world = World::new(3, 0);
        world.saved = Some(rollout.clone());
        assert_eq!(attempt(&mut world, Some(calls)).await, None);
        if once(&world) {
            return world;
        }
    }
    panic!("it never is so");
}

fn is_drained(world: &World) -> bool {
    world.nodes.values().any(|node| node.draining)
}

fn is_started(world: &World) -> bool {
    !world.restarted.is_empty()
}

#[tokio::test(start_paused = true)]
async fn failed_retry_resumes_node_drained_by_killed_run() {
    let mut world = killed(&to_new(), is_drained).await;
    world.dies = Some(3);
    world.change(3, |node| node.up = false);
    let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
    assert!(matches!(doubt, RolloutError::Unsound(NodeId(2), _)), "{doubt:?}");
    assert!(!is_drained(&world));

    let mut world = killed(&to_new(), is_drained).await;
    world.saves_left = 0;
    let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
    assert_eq!(doubt, RolloutError::Save("no room".into()));
    assert!(!is_drained(&world));
}

#[tokio::test(start_paused = true)]
async fn failed_rollback_hook_leaves_no_node_drained() {
    let mut world = World::new(3, 0);
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
    world.saved = Some(world.saved.clone().unwrap().back(1).unwrap());
    world.starts.extend((1..=3).map(|id| (id, Start::HookFails)));
    let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
    assert!(matches!(doubt, RolloutError::Restart(_, _, true)), "{doubt:?}");
    assert!(!is_drained(&world));
}

#[tokio::test(start_paused = true)]
async fn lingering_old_process_is_not_mistaken_for_new() {
    let mut world = World::new(3, 0);
    world.starts.insert(2, Start::SameRelease);
    let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
    assert!(matches!(doubt, RolloutError::Release(NodeId(2), _)), "{doubt:?}");
    world.starts.insert(2, Start::Late);
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert!(world.nodes.values().all(|node| node.release == NEW));
}

#[tokio::test(start_paused = true)]
async fn rollout_waits_for_node_to_report_its_release() {
    let mut world = World::new(3, 0);
    world.starts.extend((1..=3).map(|id| (id, Start::Unaware)));
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
}

#[tokio::test(start_paused = true)]
async fn settings_rollout_runs_hook_once_despite_manual_restart() {
    let by_hand = |world: &mut World| {
        world.change(2, |node| {
            node.runs += 1;
            node.draining = false;
        });
    };
    // The operator restarts the node by hand, before the hook starts or after it has failed.
    let mut early = killed(&settings(), is_drained).await;
    by_hand(&mut early);
    let mut failed = World::new(3, 0);
    failed.saved = Some(settings());
    failed.starts.insert(2, Start::HookFails);
    let doubt = attempt(&mut failed, None).await.unwrap().unwrap_err();
    assert!(matches!(doubt, RolloutError::Restart(NodeId(2), _, true)), "{doubt:?}");
    failed.starts.clear();
    by_hand(&mut failed);
    // The hook succeeded, but the run was killed before it saved that.
    let done = killed(&settings(), is_started).await;
    for mut world in [early, failed, done] {
        assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
        assert_eq!(world.restarted, [2, 3, 1]);
    }
}

#[tokio::test(start_paused = true)]
async fn rollout_tolerates_one_lost_reply() {
    let mut world = killed(&to_new(), is_drained).await;
    world.reported.clear();
    world.unheard = Some(2);
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert!(world.reported.iter().any(|event| event == "Draining(NodeId(2))"), "{:?}", world.reported);

    let mut world = killed(&settings(), is_started).await;
    world.unheard = Some(2);
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(world.restarted, [2, 3, 1]);
}

#[tokio::test(start_paused = true)]
async fn rollback_starts_with_crashed_nodes() {
    for (voters, upgraded, crashed, order) in [
        (5, 3, vec![3, 4], vec![3, 4, 2]),
        (5, 3, vec![2, 3, 4], vec![2, 3, 4]),
        (3, 2, vec![2, 3], vec![2, 3]),
    ] {
        let (mut world, mut rollout) = (World::new(voters, 0), to_new());
        let pace = RolloutTiming { pause_after: Some(upgraded), ..PACE };
        assert_eq!(run(&mut world, &mut rollout, &pace).await, Ok(RolloutOutcome::Paused));
        for id in &crashed {
            world.change(*id, |node| node.up = false);
        }
        (world.crashed, world.restarted, world.saved) = (crashed, Vec::new(), rollout.back(1).ok());
        assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
        assert_eq!(world.restarted, order);
        assert!(world.nodes.values().all(|node| node.up && node.release == OLD));
    }
}

#[tokio::test(start_paused = true)]
async fn rollback_starts_with_unready_node() {
    let (mut world, mut rollout) = (World::new(3, 0), to_new());
    let pace = RolloutTiming { pause_after: Some(2), ..PACE };
    assert_eq!(run(&mut world, &mut rollout, &pace).await, Ok(RolloutOutcome::Paused));
    world.change(3, |node| node.ready = false);
    (world.restarted, world.saved) = (Vec::new(), rollout.back(1).ok());
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(world.restarted, [3, 2]);
}

#[tokio::test(start_paused = true)]
async fn finished_node_with_old_release_is_upgraded_again() {
    let (mut world, pace) = (World::new(3, 0), RolloutTiming { pause_after: Some(1), ..PACE });
    assert_eq!(run(&mut world, &mut to_new(), &pace).await, Ok(RolloutOutcome::Paused));
    world.change(2, |node| node.release = OLD.to_owned());
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(world.restarted, [2, 2, 3, 1]);
}
