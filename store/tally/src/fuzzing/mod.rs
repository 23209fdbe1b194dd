//! Fuzz targets for the tally logic. `tests/fuzz` drives them, and the tests below replay the saved corpus.
//!
//! Invariant: a target panics only if a guarantee is violated, so no input may cause a panic. Nodes never call this
//! module.
#![allow(clippy::missing_panics_doc, reason = "fuzz targets panic when a property fails")]

mod history;
mod phases;
mod script;
mod steps;
mod world;

use alloc::vec::Vec;

use crate::account::{Role, Scope};
use crate::command::{Item, RequestIdentity};
use crate::digest::form_digest;
use crate::flag::RuleId;
use crate::ids::{ContestId, Fingerprint};
use crate::outcome::{Outcome, Refusal};
use crate::principal::Principal;
use crate::region::{RegionCode, StationCode};
use crate::repair::repairs;
use crate::rules::check;
use crate::sample::{self, World};

pub use history::history;
use script::Script;

const UNAUTHENTICATED: Outcome = Outcome::Refused(Refusal::Unauthenticated);
/// Maximum steps per history: enough to reach every state, few enough for many runs a second.
const STEPS_MAX: usize = 60;
/// Number of steps between two checks of all invariants.
const STEPS_UNCHECKED: usize = 8;

/// Runs a history of commands in the sample country and checks the model's invariants, including a recount of the sums.
/// Retries must return the same answer and leave the state unchanged.
pub fn commands(data: &[u8]) {
    let mut world = World::founded(&world::country());
    let mut script = Script::of(data);
    for number in 0..STEPS_MAX {
        let Some(step) = steps::next(&mut script, &world) else { break };
        let mut items = Vec::from([Item { request: step.request, command: step.command }]);
        if step.twice {
            items.extend(items.first().cloned());
        }
        world.now += step.wait_ms;
        let answers = world.entry(step.principal, items.clone());
        // Check the invariants only every few steps, because a full recount takes longer than a step.
        if number % STEPS_UNCHECKED == 0 {
            assert_eq!(world.model.violations(), [], "after step {number}: {items:?}");
        }
        if let [first, second] = answers.as_slice()
            && step.request.is_some()
            && second.outcome != UNAUTHENTICATED
        {
            assert_eq!(first.outcome, second.outcome, "one key, one outcome: {items:?}");
        }
        if let Some(first) = answers.first().filter(|_| step.retried) {
            check_retry(&mut world, step.principal, &items, &first.outcome);
        }
    }
    assert_eq!(world.model.violations(), [], "at the end");
}

/// Checks that a retry returns the first outcome and changes no row except the ledger. Also checks that a different
/// request with the same idempotency key is refused.
fn check_retry(world: &mut World, principal: Principal, items: &[Item], first: &Outcome) {
    let Some(item) = items.first() else { return };
    // The two refusals below are not stored under the idempotency key, so a retry after either may succeed.
    let is_stored =
        !matches!(first, Outcome::Refused(Refusal::Unauthenticated | Refusal::LevelTooLow { .. }));
    let Some(request) = item.request.filter(|_| is_stored) else { return };
    let before = world.rows_but_ledger();
    let again = world.entry(principal, Vec::from([item.clone()]));
    // If the caller's session has ended, a retry gets `Unauthenticated` instead of the stored outcome.
    let same = |outcome: &Outcome, expected: &Outcome| outcome == expected || *outcome == UNAUTHENTICATED;
    assert!(again.iter().all(|answer| same(&answer.outcome, first)), "{item:?}: {first:?}, then {again:?}");
    // Send the same idempotency key with a different request fingerprint. This must be refused as a mismatch.
    let other = RequestIdentity { fingerprint: Fingerprint(*b"another request!"), ..request };
    let other = world.entry(principal, Vec::from([Item { request: Some(other), ..item.clone() }]));
    let mismatch = Outcome::Refused(Refusal::IdempotencyMismatch);
    assert!(other.iter().all(|answer| same(&answer.outcome, &mismatch)), "{item:?}: {other:?}");
    assert!(world.rows_but_ledger() == before, "a retry has no effect: {item:?}");
}

/// Computes the flags, repairs and digest of an arbitrary form. Flags must be sorted and refer to existing boxes. Each
/// repair must list at least one box and one rule.
pub fn forms(data: &[u8]) {
    let mut script = Script::of(data);
    let contest = sample::contest();
    let station = world::station_of(&mut script);
    let mut form = script.wild_form();
    sample::to_lone_totals(&mut form, script.byte().unwrap_or(0).into());
    let flags = check(&form, &contest, &station);
    assert!(flags.is_sorted_by(|left, right| left.rule < right.rule), "{flags:?}");
    for flag in &flags {
        assert!(!flag.fields.is_empty(), "{flag:?}");
        let known = |field| form.boxes().any(|(known, _)| known == field);
        assert!(flag.fields.iter().all(|field| known(*field)), "{flag:?} of {form:?}");
    }
    for repair in repairs(&form, &contest, &station) {
        assert!(!repair.boxes.is_empty() && !repair.rules.is_empty(), "{repair:?}");
    }
    assert_eq!(form_digest(&form, &contest), form_digest(&form.clone(), &contest));
}

/// Parses codes and names. Anything that parses must print as the original text.
pub fn names(data: &[u8]) {
    let Ok(text) = core::str::from_utf8(data) else { return };
    let same = |written: Option<alloc::string::String>| {
        assert!(written.is_none_or(|written| written == text), "{text:?} is read and written otherwise");
    };
    let written = |value: &dyn core::fmt::Display| alloc::format!("{value}");
    same(RegionCode::parse(text).map(|code| written(&code)));
    same(StationCode::parse(text).map(|code| written(&code)));
    same(ContestId::parse(text).map(|id| written(&id)));
    same(Scope::parse(text).map(|scope| written(&scope)));
    same(Role::parse(text).map(|role| role.name().into()));
    same(RuleId::parse(text).map(|rule| written(&rule)));
    if let Some(id) = ContestId::parse(text) {
        assert_eq!(ContestId::from_bytes(*id.bytes()), Some(id));
    }
    if let Some(region) = RegionCode::parse(text) {
        assert_eq!(region.ancestry().last(), Some(RegionCode::NATION));
        assert!(region.ancestry().all(|above| above.contains(region)));
    }
}

#[cfg(test)]
#[path = "../../../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
mod tests {
    use super::replay::replay;

    #[test]
    fn commands_fuzz_corpus_replays_cleanly() {
        replay("tally_commands", super::commands);
    }

    #[test]
    fn forms_fuzz_corpus_replays_cleanly() {
        replay("tally_forms", super::forms);
    }

    #[test]
    fn names_fuzz_corpus_replays_cleanly() {
        replay("tally_names", super::names);
    }
}
