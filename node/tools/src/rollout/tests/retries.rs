//! A retried rollout checks the nodes' current state, because an earlier attempt or the operator may have changed it.

use tally::ids::NodeId;

use super::super::*;
use super::fleet::{NEW, OLD, PACE, SimulatedFleet, Start, attempt, to_new};

fn settings() -> Rollout {
    Rollout::new("c".into(), Goal::Settings)
}

/// Returns a fleet whose rollout was killed at the first point where the condition `once` was true.
async fn killed(rollout: &Rollout, once: impl Fn(&SimulatedFleet) -> bool) -> SimulatedFleet {
    for calls in 0..50 {
        let mut fleet = SimulatedFleet::new(3, 0);
        fleet.saved = Some(rollout.clone());
        assert_eq!(attempt(&mut fleet, Some(calls)).await, None);
        if once(&fleet) {
            return fleet;
        }
    }
    panic!("it never is so");
}

fn is_drained(fleet: &SimulatedFleet) -> bool {
    fleet.nodes.values().any(|node| node.draining)
}

fn is_started(fleet: &SimulatedFleet) -> bool {
    !fleet.restarted.is_empty()
}

#[tokio::test(start_paused = true)]
async fn resumed_rollout_leaves_no_node_drained_on_failure() {
    let mut fleet = killed(&to_new(), is_drained).await;
    fleet.dies = Some(3);
    fleet.change(3, |node| node.up = false);
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert!(matches!(error, RolloutError::Unhealthy(NodeId(2), _)), "{error:?}");
    assert!(!is_drained(&fleet));

    let mut fleet = killed(&to_new(), is_drained).await;
    fleet.saves_left = 0;
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert_eq!(error, RolloutError::Save("no room".into()));
    assert!(!is_drained(&fleet));
}

#[tokio::test(start_paused = true)]
async fn failed_rollback_hook_leaves_no_node_drained() {
    let mut fleet = SimulatedFleet::new(3, 0);
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    fleet.saved = Some(fleet.saved.clone().unwrap().back(1).unwrap());
    fleet.starts.extend((1..=3).map(|id| (id, Start::HookFails)));
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert!(matches!(error, RolloutError::Restart(_, _, true)), "{error:?}");
    assert!(!is_drained(&fleet));
}

#[tokio::test(start_paused = true)]
async fn lingering_old_process_is_not_mistaken_for_new() {
    let mut fleet = SimulatedFleet::new(3, 0);
    fleet.starts.insert(2, Start::SameRelease);
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert!(matches!(error, RolloutError::Release(NodeId(2), _)), "{error:?}");
    fleet.starts.insert(2, Start::Late);
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert!(fleet.nodes.values().all(|node| node.release == NEW));
}

#[tokio::test(start_paused = true)]
async fn rollout_waits_for_node_to_report_its_release() {
    let mut fleet = SimulatedFleet::new(3, 0);
    fleet.starts.extend((1..=3).map(|id| (id, Start::Unaware)));
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
}

#[tokio::test(start_paused = true)]
async fn settings_rollout_runs_hook_once_despite_manual_restart() {
    let by_hand = |fleet: &mut SimulatedFleet| {
        fleet.change(2, |node| {
            node.runs += 1;
            node.draining = false;
        });
    };
    // The operator restarts the node by hand: in `early` before the hook starts, in `failed` after the hook fails.
    let mut early = killed(&settings(), is_drained).await;
    by_hand(&mut early);
    let mut failed = SimulatedFleet::new(3, 0);
    failed.saved = Some(settings());
    failed.starts.insert(2, Start::HookFails);
    let error = attempt(&mut failed, None).await.unwrap().unwrap_err();
    assert!(matches!(error, RolloutError::Restart(NodeId(2), _, true)), "{error:?}");
    failed.starts.clear();
    by_hand(&mut failed);
    // The restart hook succeeded, but the rollout was killed before it could record the success.
    let done = killed(&settings(), is_started).await;
    for mut fleet in [early, failed, done] {
        assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
        assert_eq!(fleet.restarted, [2, 3, 1]);
    }
}

#[tokio::test(start_paused = true)]
async fn rollout_tolerates_one_lost_reply() {
    let mut fleet = killed(&to_new(), is_drained).await;
    fleet.reported.clear();
    fleet.lost_reply = Some(2);
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert!(fleet.reported.iter().any(|event| event == "Draining(NodeId(2))"), "{:?}", fleet.reported);

    let mut fleet = killed(&settings(), is_started).await;
    fleet.lost_reply = Some(2);
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(fleet.restarted, [2, 3, 1]);
}

#[tokio::test(start_paused = true)]
async fn rollback_restarts_crashed_nodes_first() {
    for (voters, upgraded, crashed, order) in [
        (5, 3, vec![3, 4], vec![3, 4, 2]),
        (5, 3, vec![2, 3, 4], vec![2, 3, 4]),
        (3, 2, vec![2, 3], vec![2, 3]),
    ] {
        let (mut fleet, mut rollout) = (SimulatedFleet::new(voters, 0), to_new());
        let pace = RolloutTiming { pause_after: Some(upgraded), ..PACE };
        assert_eq!(run(&mut fleet, &mut rollout, &pace).await, Ok(RolloutOutcome::Paused));
        for id in &crashed {
            fleet.change(*id, |node| node.up = false);
        }
        (fleet.crashed, fleet.restarted, fleet.saved) = (crashed, Vec::new(), rollout.back(1).ok());
        assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
        assert_eq!(fleet.restarted, order);
        assert!(fleet.nodes.values().all(|node| node.up && node.release == OLD));
    }
}

#[tokio::test(start_paused = true)]
async fn rollback_restarts_unready_node_first() {
    let (mut fleet, mut rollout) = (SimulatedFleet::new(3, 0), to_new());
    let pace = RolloutTiming { pause_after: Some(2), ..PACE };
    assert_eq!(run(&mut fleet, &mut rollout, &pace).await, Ok(RolloutOutcome::Paused));
    fleet.change(3, |node| node.ready = false);
    (fleet.restarted, fleet.saved) = (Vec::new(), rollout.back(1).ok());
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(fleet.restarted, [3, 2]);
}

#[tokio::test(start_paused = true)]
async fn resumed_rollout_upgrades_a_reverted_node_again() {
    let (mut fleet, pace) = (SimulatedFleet::new(3, 0), RolloutTiming { pause_after: Some(1), ..PACE });
    assert_eq!(run(&mut fleet, &mut to_new(), &pace).await, Ok(RolloutOutcome::Paused));
    fleet.change(2, |node| node.release = OLD.to_owned());
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(fleet.restarted, [2, 2, 3, 1]);
}
