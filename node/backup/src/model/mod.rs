//! Runs the real engine through generated stories, and compares it with what each node has acknowledged.
//!
//! A story has writes, rehearsals, purges, full backups, a follower, prunes, clones, rollbacks, recoveries, restores and
//! damaged files. Every few steps, and at its end:
//!
//! 1. No step has removed a form that had reached the place, unless it named the history.
//! 2. A restore without a choice has every form that had reached the place, or says which history has more.
//! 3. `verify` and the follower's check never say more than a restore delivers.
//! 4. A damaged full backup stops no restore that an earlier one and the log can serve.
//!
//! `RAKIT_MODEL_SEEDS=5000` runs more stories, and `RAKIT_MODEL_SEED` repeats one.

mod node;
mod story;

use std::ops::Range;
use std::panic::catch_unwind;

use self::story::Story;
use crate::injected::{Bug, INJECTED};

const SEEDS: u64 = 150;

fn tell(seed: u64) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    runtime.unwrap().block_on(Box::pin(Story::new(seed).tell()));
}

fn seeds() -> Range<u64> {
    let number = |name| std::env::var(name).ok().map(|number| number.parse::<u64>().unwrap());
    let first = number("RAKIT_MODEL_SEED");
    first.unwrap_or(0)
        ..first.unwrap_or(0) + number("RAKIT_MODEL_SEEDS").unwrap_or(if first.is_some() { 1 } else { SEEDS })
}

#[test]
fn no_story_loses_a_form_or_overstates_a_backup() {
    let failed: Vec<u64> = seeds().filter(|seed| catch_unwind(|| tell(*seed)).is_err()).collect();
    assert!(failed.is_empty(), "repeat one of {failed:?} with RAKIT_MODEL_SEED");
}

#[test]
fn follower_of_a_clone_leaves_the_history_once_the_original_has_backed_up() {
    [219, 2_538].into_iter().for_each(tell);
}

#[test]
fn each_injected_bug_breaks_a_promise() {
    for (bug, promise) in [
        (Bug::GuessedAncestry, "promise"),
        (Bug::NewestWins, "promise 2"),
        (Bug::UncheckedFollower, "promise 3"),
        (Bug::UncountedPhotos, "promise 3"),
        (Bug::NoFallback, "promise 4"),
        (Bug::SilentFallback, "promise 2"),
    ] {
        INJECTED.set(Some(bug));
        let broken = (0..2_000).find_map(|seed| catch_unwind(|| tell(seed)).err()?.downcast::<String>().ok());
        assert!(broken.as_ref().is_some_and(|why| why.starts_with(promise)), "{bug:?}: {broken:?}");
    }
}
