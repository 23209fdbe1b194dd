//! Failures during a rollout: other nodes stay untouched, usable nodes are resumed, and both retry and rollback work.

use api_contract::dto::roles::DiskState;
use tally::ids::NodeId;

use super::super::*;
use super::world::{NEW, OLD, Start, World, attempt, levels, to_new};

#[tokio::test(start_paused = true)]
async fn down_voter_halts_rollout_before_any_restart() {
    let mut world = World::new(3, 1);
    world.nodes.get_mut(&3).unwrap().up = false;
    let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
    assert!(matches!(&doubt, RolloutError::Unsound(NodeId(4), why)
        if why.iter().any(|concern| matches!(concern, Concern::Silent { node: NodeId(3), .. }))));
    assert!(world.restarted.is_empty());
    assert!(world.nodes.values().all(|node| !node.draining));
    world.nodes.get_mut(&3).unwrap().up = true;
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
}

#[tokio::test(start_paused = true)]
async fn drained_node_is_resumed_when_another_dies() {
    let mut world = World::new(3, 0);
    world.dies = Some(3);
    let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
    assert!(matches!(&doubt, RolloutError::Unsound(NodeId(2), why)
        if why.iter().any(|concern| matches!(concern, Concern::Silent { node: NodeId(3), .. }))));
    assert!(world.restarted.is_empty() && world.nodes.values().all(|node| !node.draining));
    // If the node cannot be resumed, the error says so.
    world.change(3, |node| node.up = true);
    world.deaf = true;
    let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
    assert!(matches!(doubt, RolloutError::OutOfUse(NodeId(2), _)), "{doubt:?}");
    world.change(3, |node| node.up = true);
    (world.dies, world.deaf) = (None, false);
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
}

#[tokio::test(start_paused = true)]
async fn aborted_rollout_leaves_no_node_drained() {
    for back in [false, true] {
        let mut given_up: u32 = 0;
        loop {
            let mut world = World::new(3, 1);
            if back {
                assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
                world.saved = Some(world.saved.clone().unwrap().back(1).unwrap());
            }
            if attempt(&mut world, Some(given_up)).await.is_some() {
                break;
            }
            let mut rollout = world.saved.clone().unwrap_or_else(to_new);
            let doubt = give_up(&mut world, &mut rollout).await;
            let starting = world.nodes.values().any(|node| !node.up);
            assert_eq!(
                matches!(doubt, RolloutError::OutOfUse(..)),
                starting,
                "after {given_up} calls: {doubt:?}"
            );
            assert!(world.nodes.values().all(|node| !node.up || !node.draining), "after {given_up} calls");
            given_up += 1;
        }
        assert!(given_up > 20, "{given_up} calls");
    }
}

#[tokio::test(start_paused = true)]
async fn failed_save_halts_rollout_before_the_step() {
    for saves in 0..=8 {
        let mut world = World::new(3, 0);
        world.saves_left = saves;
        let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
        assert_eq!(doubt, RolloutError::Save("no room".into()));
        // Three saves per turn: at its start, before the restart and at its end.
        let started = (saves + 1) / 3;
        assert_eq!(world.restarted.len(), usize::try_from(started).unwrap(), "{saves} saves");
        assert!(world.nodes.values().all(|node| node.up && !node.draining));
        world.saves_left = u32::MAX;
        assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
        assert_eq!(world.restarted, [2, 3, 1]);
    }
}

#[tokio::test(start_paused = true)]
async fn node_with_full_disk_is_not_restarted() {
    let mut world = World::new(3, 0);
    world.change(2, |node| node.room = DiskState::Scarce);
    let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
    assert_eq!(
        doubt,
        RolloutError::Unsound(NodeId(2), vec![Concern::Room { node: NodeId(2), room: DiskState::Scarce }])
    );
    assert!(world.restarted.is_empty());
    world.change(2, |node| node.room = DiskState::NoUploads);
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
}

#[tokio::test(start_paused = true)]
async fn release_below_active_level_halts_at_first_node() {
    let mut world = World::new(3, 0);
    world.level = 2;
    for node in world.nodes.values_mut() {
        node.release = NEW.to_owned();
    }
    world.saved = Some(Rollout::new("c".into(), Goal::Release(OLD.into())));
    let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
    assert!(matches!(doubt, RolloutError::NotBack(NodeId(2), _)), "{doubt:?}");
    assert_eq!(world.restarted, [2]);
    world.saved = Some(world.saved.clone().unwrap().back(2).unwrap());
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert!(world.nodes.values().all(|node| node.release == NEW && node.up));
}

#[tokio::test(start_paused = true)]
async fn rollback_works_after_any_failed_start() {
    for start in [Start::Crashes, Start::NeverReady, Start::HookFails, Start::SameRelease] {
        for at in 1..=3 {
            let mut world = World::new(3, 0);
            world.starts.insert(at, start);
            let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
            let expected = match start {
                Start::HookFails => {
                    matches!(doubt, RolloutError::Restart(NodeId(node), _, true) if node == at)
                }
                Start::SameRelease => matches!(doubt, RolloutError::Release(NodeId(node), _) if node == at),
                Start::Works | Start::Crashes | Start::NeverReady | Start::Late | Start::Unaware => {
                    matches!(doubt, RolloutError::NotBack(NodeId(node), _) if node == at)
                }
            };
            assert!(expected, "{start:?} at {at}: {doubt:?}");
            // After the fix, the rollout can continue or roll back.
            let saved = world.saved.clone().unwrap();
            world.starts.clear();
            world.saved = Some(saved.back(1).unwrap());
            assert_eq!(
                attempt(&mut world, None).await,
                Some(Ok(RolloutOutcome::Finished)),
                "{start:?} at {at}"
            );
            assert!(world.nodes.values().all(|node| node.release == OLD && node.ready && !node.draining));
            world.saved = Some(to_new());
            assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
        }
    }
}

#[test]
fn rollback_is_refused_after_level_raise() {
    let world = World::new(3, 0);
    let mut rollout = to_new();
    rollout.begin(NodeId(1), Some(&world.seen(1, world.nodes.get(&1).unwrap())));
    assert!(rollout.back(1).is_ok());
    assert_eq!(rollout.back(2), Err((2, OLD.to_owned())));
    // The same in the middle of a rollback: finished nodes stay finished.
    let mut back = rollout.back(1).unwrap();
    back.finish(NodeId(1));
    assert_eq!(back.back(1).as_ref(), Ok(&back));
    assert_eq!(back.back(2), Err((2, OLD.to_owned())));
    assert_eq!((rollout.levels_of(OLD), rollout.levels_of(NEW)), (Some(levels(OLD)), None));
}

#[tokio::test(start_paused = true)]
async fn expired_certificates_do_not_block_their_replacement() {
    let mut world = World::new(3, 0);
    for id in [1, 3] {
        world.change(id, |node| node.certificate_days = -1);
    }
    world.saved = Some(Rollout::new("c".into(), Goal::Settings));
    let doubt = attempt(&mut world, None).await.unwrap().unwrap_err();
    assert!(matches!(&doubt, RolloutError::Unsound(NodeId(1), why)
        if why.iter().any(|concern| matches!(concern, Concern::Certificate { node: NodeId(3), .. }))));
    world.saved = Some(Rollout::new("c".into(), Goal::Certificates));
    world.renews = true;
    assert_eq!(attempt(&mut world, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert!(world.nodes.values().all(|node| node.certificate == 2) && world.restarted.is_empty());
}
