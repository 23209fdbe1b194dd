//! Membership changes that overlap each other or are interrupted by the leader's death.
//!
//! Invariant: repeating the command eventually completes the change, but it may take any number of tries.

use std::time::Duration;

use futures_util::future::{Either, select, try_join};
use kit::node::Guest;
use tokio::time::{Instant, sleep};

use super::run::{MembersRun, Plan, remove, voter};
use crate::{RunError, say, violation};

/// Delays before the leader is killed. Each is a percentage of the time that a membership command takes. Most of that
/// time is process start-up.
const SHARES: [u32; 8] = [85, 60, 95, 70, 75, 90, 50, 80];

/// Typical duration of a membership command on an idle machine.
const USUAL: Duration = Duration::from_millis(25);

/// Runs two promotions concurrently, then two removals. Each command must succeed or be refused with a reason. A
/// refused command must succeed when repeated.
pub(super) async fn two_at_once(stage: &mut MembersRun<'_>) -> Result<(), RunError> {
    let (first, one) = stage.fleet.join_and_start(&Guest::default()).await?;
    let (second, two) = stage.fleet.join_and_start(&Guest::default()).await?;
    for verb in ["promote", "remove"] {
        let [one, two] = [one, two].map(|id| id.to_string());
        let (one, two) = (["node", verb, &one], ["node", verb, &two]);
        let both = try_join(stage.fleet.run_command(&one), stage.fleet.run_command(&two));
        let (first_ended, second_ended) = both.await?;
        for (args, ended) in [(&one, &first_ended), (&two, &second_ended)] {
            if !ended.done() {
                say(&format!("during another change, {}: {}", args.join(" "), ended.reason()));
                if ended.reason().is_empty() {
                    return Err(violation(format!("`rakit {}`: refused silently", args.join(" "))));
                }
                stage.retry(args).await?;
            }
        }
    }
    for place in [first, second] {
        stage.fleet.set_member(place, false);
        stage.fleet.kill(place);
    }
    let roster = stage.roster().await?;
    if roster.contains_key(&one) || roster.contains_key(&two) {
        return Err(violation(format!("nodes {one} and {two} were removed: {roster:?}")));
    }
    Ok(())
}

/// Kills the leader during membership changes. The first round has no kill and measures how long a change takes. With
/// `plan.short`, that round is skipped and the duration `USUAL` is assumed.
pub(super) async fn play(stage: &mut MembersRun<'_>, plan: &Plan) -> Result<(), RunError> {
    let mut took = [USUAL; 2];
    for number in u32::from(plan.short)..=plan.interruptions {
        // Each round adds a new node and removes it again. All rounds run on the same cluster, one after another.
        let comes = async |stage: &mut MembersRun<'_>| stage.fleet.join_and_start(&Guest::default()).await;
        let (place, id) = stage.measured("a node comes, to be interrupted", comes).await?;
        for (verb, took) in ["promote", "remove"].into_iter().zip(&mut took) {
            let Some(percent) = number.checked_sub(1).and_then(share) else {
                *took = stage.measured(verb, async |stage| change(stage, verb, place, id).await).await?;
                continue;
            };
            let delay = *took * percent / 100;
            let what = format!("{number}: {verb}, the leader killed after {} ms", delay.as_millis());
            stage.measured(&what, async |stage| interrupt(stage, verb, place, id, delay).await).await?;
        }
    }
    Ok(())
}

/// The delay before the leader is killed in `round`, as a percentage of the membership command's duration.
fn share(round: u32) -> Option<u32> {
    SHARES.get(round as usize % SHARES.len()).copied()
}

/// Promotes or removes the node, with no fault injected. Returns the command's duration.
async fn change(stage: &mut MembersRun<'_>, verb: &str, place: usize, id: u64) -> Result<Duration, RunError> {
    let began = Instant::now();
    stage.fleet.order(&["node", verb, &id.to_string()]).await?;
    let took = began.elapsed();
    settle(stage, verb, place, id).await?;
    Ok(took)
}

/// Checks the state after a completed change.
async fn settle(stage: &mut MembersRun<'_>, verb: &str, place: usize, id: u64) -> Result<(), RunError> {
    if verb == "promote" {
        return voter(stage, id).await;
    }
    remove(stage, place).await?;
    stage.fleet.kill(place);
    Ok(())
}

async fn interrupt(
    stage: &mut MembersRun<'_>,
    verb: &str,
    place: usize,
    id: u64,
    delay: Duration,
) -> Result<(), RunError> {
    let number = id.to_string();
    let args = ["node", verb, &number];
    let leader = stage.fleet.require_leader().await?;
    let given = {
        let order = stage.fleet.run_command(&args);
        match select(std::pin::pin!(order), std::pin::pin!(sleep(delay))).await {
            Either::Left((ended, _)) => ended?.done(),
            Either::Right(_) => false,
        }
        // Kill the operator's command too, if it is still running: it would retry by itself.
    };
    stage.fleet.kill(leader);
    stage.counts.interrupted += 1;
    if !given {
        stage.counts.repeated += 1;
    }
    stage.retry(&args).await?;
    if leader != place || verb == "promote" {
        stage.fleet.start(&[leader]).await?;
    }
    settle(stage, verb, place, id).await
}
