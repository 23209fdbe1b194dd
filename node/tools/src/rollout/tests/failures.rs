//! Failures during a rollout: other nodes stay untouched, usable nodes are resumed, and both retry and rollback work.

use api_contract::conditions::{self, Kind};
use api_contract::dto::roles::{DiskState, NodeRole};
use tally::ids::NodeId;

use super::super::*;
use super::fleet::{Key, NEW, OLD, SimulatedFleet, Start, attempt, levels, to_new};
use crate::poller::NodeReport;

#[tokio::test(start_paused = true)]
async fn rollout_restarts_no_node_while_a_voter_is_down() {
    let mut fleet = SimulatedFleet::new(3, 1);
    fleet.nodes.get_mut(&3).unwrap().up = false;
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert!(matches!(&error, RolloutError::Unhealthy(NodeId(4), why)
        if why.iter().any(|one| (one.kind, one.node) == (Kind::Silent, Some(3)))));
    assert!(fleet.restarted.is_empty());
    assert!(fleet.nodes.values().all(|node| !node.draining));
    fleet.nodes.get_mut(&3).unwrap().up = true;
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
}

#[tokio::test(start_paused = true)]
async fn rollout_undrains_node_when_another_node_crashes() {
    let mut fleet = SimulatedFleet::new(3, 0);
    fleet.dies = Some(3);
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert!(matches!(&error, RolloutError::Unhealthy(NodeId(2), why)
        if why.iter().any(|one| (one.kind, one.node) == (Kind::Silent, Some(3)))));
    assert!(fleet.restarted.is_empty() && fleet.nodes.values().all(|node| !node.draining));
    // If the rollout cannot end the node's drain, the error reports that the node is still drained.
    fleet.change(3, |node| node.up = true);
    fleet.resume_fails = true;
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert!(matches!(error, RolloutError::StillDrained(NodeId(2), _)), "{error:?}");
    fleet.change(3, |node| node.up = true);
    (fleet.dies, fleet.resume_fails) = (None, false);
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
}

#[tokio::test(start_paused = true)]
async fn aborted_rollout_leaves_no_node_drained() {
    for back in [false, true] {
        let mut calls: u32 = 0;
        loop {
            let mut fleet = SimulatedFleet::new(3, 1);
            if back {
                assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
                fleet.saved = Some(fleet.saved.clone().unwrap().back(1).unwrap());
            }
            if attempt(&mut fleet, Some(calls)).await.is_some() {
                break;
            }
            let mut rollout = fleet.saved.clone().unwrap_or_else(to_new);
            let error = abort(&mut fleet, &mut rollout).await;
            let starting = fleet.nodes.values().any(|node| !node.up);
            assert_eq!(
                matches!(error, RolloutError::StillDrained(..)),
                starting,
                "after {calls} calls: {error:?}"
            );
            assert!(fleet.nodes.values().all(|node| !node.up || !node.draining), "after {calls} calls");
            calls += 1;
        }
        assert!(calls > 20, "{calls} calls");
    }
}

#[tokio::test(start_paused = true)]
async fn rollout_halts_if_its_progress_cannot_be_saved() {
    for saves in 0..=8 {
        let mut fleet = SimulatedFleet::new(3, 0);
        fleet.saves_left = saves;
        let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
        assert_eq!(error, RolloutError::Save("no room".into()));
        // The rollout saves three times per node: when it begins with the node, before the restart, and when the node
        // is done.
        let started = (saves + 1) / 3;
        assert_eq!(fleet.restarted.len(), usize::try_from(started).unwrap(), "{saves} saves");
        assert!(fleet.nodes.values().all(|node| node.up && !node.draining));
        fleet.saves_left = u32::MAX;
        assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
        assert_eq!(fleet.restarted, [2, 3, 1]);
    }
}

#[tokio::test(start_paused = true)]
async fn node_with_full_disk_is_not_restarted() {
    let mut fleet = SimulatedFleet::new(3, 0);
    fleet.change(2, |node| node.disk = DiskState::Scarce);
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert_eq!(
        error,
        RolloutError::Unhealthy(NodeId(2), vec![conditions::disk_full(2).on(2, NodeRole::Voter)])
    );
    assert!(fleet.restarted.is_empty());
    fleet.change(2, |node| node.disk = DiskState::NoUploads);
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
}

#[tokio::test(start_paused = true)]
async fn rollout_of_incompatible_release_halts_at_first_node() {
    let mut fleet = SimulatedFleet::new(3, 0);
    fleet.level = 2;
    for node in fleet.nodes.values_mut() {
        node.release = NEW.to_owned();
    }
    fleet.saved = Some(Rollout::new("c".into(), Goal::Release(OLD.into())));
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert!(matches!(error, RolloutError::NotRecovered(NodeId(2), _)), "{error:?}");
    assert_eq!(fleet.restarted, [2]);
    fleet.saved = Some(fleet.saved.clone().unwrap().back(2).unwrap());
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert!(fleet.nodes.values().all(|node| node.release == NEW && node.up));
}

#[tokio::test(start_paused = true)]
async fn rollback_works_after_any_failed_start() {
    for start in [Start::Crashes, Start::NeverReady, Start::HookFails, Start::SameRelease] {
        for at in 1..=3 {
            let mut fleet = SimulatedFleet::new(3, 0);
            fleet.starts.insert(at, start);
            let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
            let expected = match start {
                Start::HookFails => {
                    matches!(error, RolloutError::Restart(NodeId(node), _, true) if node == at)
                }
                Start::SameRelease => matches!(error, RolloutError::Release(NodeId(node), _) if node == at),
                Start::Works | Start::Crashes | Start::NeverReady | Start::Late | Start::Unaware => {
                    matches!(error, RolloutError::NotRecovered(NodeId(node), _) if node == at)
                }
            };
            assert!(expected, "{start:?} at {at}: {error:?}");
            // After the fix, the rollout can continue or roll back.
            let saved = fleet.saved.clone().unwrap();
            fleet.starts.clear();
            fleet.saved = Some(saved.back(1).unwrap());
            assert_eq!(
                attempt(&mut fleet, None).await,
                Some(Ok(RolloutOutcome::Finished)),
                "{start:?} at {at}"
            );
            assert!(fleet.nodes.values().all(|node| node.release == OLD && node.ready && !node.draining));
            fleet.saved = Some(to_new());
            assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
        }
    }
}

#[test]
fn rollback_is_refused_after_feature_level_is_raised() {
    let fleet = SimulatedFleet::new(3, 0);
    let mut rollout = to_new();
    rollout.begin(NodeId(1), Some(&NodeReport::of(&fleet.status(1, &fleet.nodes[&1]))));
    assert!(rollout.back(1).is_ok());
    assert_eq!(rollout.back(2), Err((2, OLD.to_owned())));
    // Asking for a rollback during a rollback continues it: finished nodes stay finished.
    let mut back = rollout.back(1).unwrap();
    back.finish(NodeId(1));
    assert_eq!(back.back(1).as_ref(), Ok(&back));
    assert_eq!(back.back(2), Err((2, OLD.to_owned())));
    assert_eq!((rollout.levels_of(OLD), rollout.levels_of(NEW)), (Some(levels(OLD)), None));
}

#[tokio::test(start_paused = true)]
async fn certificate_rollout_succeeds_despite_expired_certificates() {
    let mut fleet = SimulatedFleet::new(3, 0);
    for id in [1, 3] {
        fleet.change(id, |node| node.certificate_days = -1);
    }
    fleet.saved = Some(Rollout::new("c".into(), Goal::Settings));
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert!(matches!(&error, RolloutError::Unhealthy(NodeId(1), why)
        if why.iter().any(|one| (one.kind, one.node) == (Kind::CertificateExpired, Some(3)))));
    fleet.saved = Some(Rollout::new("c".into(), Goal::Certificates));
    fleet.renews = true;
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert!(fleet.nodes.values().all(|node| node.certificate == 2) && fleet.restarted.is_empty());
}

#[tokio::test(start_paused = true)]
async fn rollout_halts_at_first_node_whose_bucket_fails_and_restarts_it_after_the_fix() {
    for key in [Key::Wrong, Key::ReadOnly] {
        let mut fleet = SimulatedFleet::new(3, 0);
        fleet.saved = Some(Rollout::new("c".into(), Goal::Settings));
        fleet.new_key = Some(key);
        let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
        assert!(
            matches!(&error, RolloutError::Faulty(NodeId(2), why) if why.kind == Kind::Bucket),
            "{error:?}"
        );
        assert_eq!(fleet.restarted, [2]);
        fleet.new_key = Some(Key::Right);
        assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
        assert_eq!(fleet.restarted, [2, 2, 3, 1]);
    }
}

#[tokio::test(start_paused = true)]
async fn release_rollout_stays_halted_until_the_operator_restarts_the_faulty_node() {
    let mut fleet = SimulatedFleet::new(3, 0);
    for key in [Key::Wrong, Key::Right] {
        fleet.new_key = Some(key);
        let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
        assert!(matches!(error, RolloutError::Faulty(NodeId(2), _)), "{error:?}");
    }
    fleet.change(2, |node| {
        node.runs += 1;
        node.bucket = Key::Right;
    });
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(fleet.restarted, [2, 3, 1]);
}

#[tokio::test(start_paused = true)]
async fn rollout_does_not_start_a_fenced_node() {
    let mut fleet = SimulatedFleet::new(3, 0);
    fleet.starts.insert(2, Start::Crashes);
    attempt(&mut fleet, None).await.unwrap().unwrap_err();
    fleet.fenced = Some(2);
    let fenced = RolloutError::Unhealthy(NodeId(2), vec![conditions::fenced(2, 10).on(2, NodeRole::Voter)]);
    // Neither the interrupted rollout nor a new one.
    for saved in [fleet.saved.clone(), None] {
        fleet.saved = saved;
        assert_eq!(attempt(&mut fleet, None).await, Some(Err(fenced.clone())));
    }
    assert_eq!(fleet.restarted, [2]);
}
