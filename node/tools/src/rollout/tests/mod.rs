//! Tests rollouts on an in-memory fleet, and interrupts them at every possible point. At most one node may be
//! unavailable at a time, and an interrupted rollout must resume.

mod failures;
mod fleet;
mod retries;

use std::collections::BTreeMap;

use api_contract::conditions::{self, Condition, Kind};
use proptest::prelude::*;
use tally::ids::NodeId;

use self::fleet::{NEW, PACE, SimulatedFleet, attempt, to_new};
use super::*;
use crate::poller::{Survey, conditions_without, current_conditions};

#[tokio::test(start_paused = true)]
async fn rollout_upgrades_edges_first_and_leader_last() {
    let mut fleet = SimulatedFleet::new(5, 2);
    fleet.leader = 2;
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(fleet.restarted, [6, 7, 1, 3, 4, 5, 2]);
    assert!(fleet.nodes.values().all(|node| node.release == NEW && node.ready && !node.draining));
    // A second run has nothing to do.
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(fleet.restarted.len(), 7);
}

#[tokio::test(start_paused = true)]
async fn paused_rollout_resumes_with_remaining_nodes() {
    let mut fleet = SimulatedFleet::new(3, 0);
    let pace = RolloutTiming { pause_after: Some(1), ..PACE };
    let mut rollout = to_new();
    assert_eq!(run(&mut fleet, &mut rollout, &pace).await, Ok(RolloutOutcome::Paused));
    assert_eq!(fleet.restarted, [2]);
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(fleet.restarted, [2, 3, 1]);
}

#[tokio::test(start_paused = true)]
async fn rollout_restarts_nodes_for_settings_but_not_for_certificates() {
    let mut fleet = SimulatedFleet::new(3, 0);
    fleet.saved = Some(Rollout::new("c".into(), Goal::Settings));
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert_eq!(fleet.restarted, [2, 3, 1]);
    // The simulated hook installs no new certificates at first, so the rollout waits for them and then fails.
    fleet.saved = Some(Rollout::new("c".into(), Goal::Certificates));
    fleet.reported.clear();
    let error = attempt(&mut fleet, None).await.unwrap().unwrap_err();
    assert!(matches!(error, RolloutError::NotRecovered(..)), "{error:?}");
    // The hook installs new certificates, and the same rollout continues.
    fleet.renews = true;
    assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
    assert!(fleet.nodes.values().all(|node| node.certificate == 2 && node.up));
    assert!(!fleet.reported.iter().any(|event| event.starts_with("Draining")));
}

#[test]
fn safety_check_reports_the_risks_of_stopping_a_node() {
    let survey = |fleet: &mut SimulatedFleet| {
        let up = fleet.nodes.iter().filter(|(_, node)| node.up);
        let answers: Vec<_> = up.map(|(id, node)| fleet.status(*id, node)).collect();
        Survey::new(&answers, &BTreeMap::new(), "silent")
    };
    let mut fleet = SimulatedFleet::new(3, 1);
    assert!(conditions_without(&survey(&mut fleet), NodeId(1)).is_empty());
    fleet.nodes.get_mut(&4).unwrap().up = false;
    let found = conditions_without(&survey(&mut fleet), NodeId(1));
    assert!(matches!(found.as_slice(), [Condition { kind: Kind::Silent, node: Some(4), .. }]));
    assert!(!found.iter().any(Condition::stops));
    fleet.nodes.get_mut(&2).unwrap().ready = false;
    let found = conditions_without(&survey(&mut fleet), NodeId(3));
    assert!(found.contains(&conditions::no_majority(1, 2)), "{found:?}");
    // Stopping the unhealthy node (2) is allowed, because the other voters are healthy.
    assert!(!conditions_without(&survey(&mut fleet), NodeId(2)).iter().any(Condition::stops));
    fleet.change(2, |node| node.ready = true);
    for id in [2, 3] {
        fleet.change(id, |node| node.disk = api_contract::dto::roles::DiskState::NoUploads);
    }
    assert!(conditions_without(&survey(&mut fleet), NodeId(1)).contains(&conditions::no_successor()));
    fleet.leader = 0;
    assert!(current_conditions(&survey(&mut fleet)).contains(&conditions::no_leader()));
}

proptest! {
    /// A rollout that is interrupted repeatedly, after any number of calls, ends like an uninterrupted one.
    #[test]
    fn rollout_finishes_after_interruptions_at_any_point(
        voters in 3_u64..=5,
        edges in 0_u64..=2,
        leader in 1_u64..=3,
        cuts in proptest::collection::vec(0_u32..40, 0..8),
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.expect("a runtime").block_on(async {
            let mut fleet = SimulatedFleet::new(voters, edges);
            fleet.leader = leader;
            for cut in cuts {
                if let Some(ended) = attempt(&mut fleet, Some(cut)).await {
                    assert_eq!(ended, Ok(RolloutOutcome::Finished));
                }
            }
            assert_eq!(attempt(&mut fleet, None).await, Some(Ok(RolloutOutcome::Finished)));
            assert!(fleet.nodes.values().all(|node| node.release == NEW && node.up && node.ready && !node.draining));
        });
    }
}
