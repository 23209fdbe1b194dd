//! Report, correction, hold and release, and their effect on the sums.

use crate::command::Command;
use crate::ids::NodeId;
use crate::outcome::Outcome;
use crate::principal::Principal;
use crate::region::RegionCode;
use crate::row::{Change, Row, RowKey};
use crate::station::{CountKind, EventKind, Submission, TallyState};

use super::world::{
    ADMIN, CERTIFIER, HERE, OFFICER, World, correction_of, hold_of, item, ppwp, release_of, report_of,
    station, whole,
};

/// A consistent form with `votes` for the first option.
fn form(votes: u32) -> Submission {
    let mut submission = whole();
    let form = &mut submission.form;
    form.votes[0] = votes;
    form.valid = Some(votes + 45);
    form.total = Some(votes + 51);
    form.ballots.as_mut().unwrap().used = votes + 51;
    form.ballots.as_mut().unwrap().unused = 248 - votes;
    let turnout = form.turnout.as_mut().unwrap();
    turnout.dpk = crate::form::People::default();
    turnout.dptb = crate::form::People::default();
    turnout.dpt.female = votes + 51 - turnout.dpt.male;
    turnout.dpt.total = votes + 51;
    turnout.total = turnout.dpt;
    submission
}

/// A form that rule R07 puts on hold, with `votes` for the first option.
fn held(votes: u32) -> Submission {
    let mut submission = whole();
    submission.form.votes[0] = votes;
    submission
}

#[test]
fn reported_votes_are_added_to_all_ancestor_regions() {
    let mut world = World::new();
    let outcome = world.accept(OFFICER, report_of(HERE, form(150)));
    let Outcome::Tallied { receipt, state, flags, first, .. } = outcome else { panic!("no receipt") };
    assert!(first && flags.is_empty() && state == TallyState::Reported);
    assert_eq!((receipt.revision, receipt.leaf_index, receipt.term), (1, 0, 3));
    assert_eq!((receipt.index, receipt.at.0, receipt.node), (world.index, world.now, NodeId(1)));
    assert_eq!(receipt.digest, world.tally(HERE).digest);
    world.accept(ADMIN, report_of("1101012002001", form(160)));
    world.accept(ADMIN, report_of("1201012001001", form(170)));
    for (code, votes) in [
        ("1101012001", 150),
        ("1101012002", 160),
        ("110101", 310),
        ("1101", 310),
        ("11", 310),
        ("12", 170),
        ("0", 480),
        ("99", 0),
    ] {
        assert_eq!(world.votes(code), votes, "{code}");
    }
    let nation = world.model.aggregate(ppwp(), RegionCode::NATION).unwrap();
    assert_eq!((nation.reported, nation.version, nation.index), (3, 3, world.index));
    assert_eq!(nation.totals.votes, [480, 3 * 38, 3 * 7]);
    assert_eq!(nation.totals.valid, 480 + 3 * 45);
    assert_eq!(nation.totals.invalid, 18);
    assert_eq!(nation.totals.total, 480 + 3 * 51);
    assert_eq!(nation.totals.registered, 3 * 293);
    assert_eq!(nation.totals.turnout, 480 + 3 * 51);
}

#[test]
fn correction_replaces_sums_and_keeps_history() {
    let mut world = World::new();
    world.accept(OFFICER, report_of(HERE, form(150)));
    let submission = Submission { count_kind: CountKind::Recount, ..form(160) };
    let outcome = world.accept(OFFICER, correction_of(HERE, 1, submission));
    let Outcome::Tallied { receipt, first, .. } = outcome else { panic!("no receipt") };
    assert_eq!((receipt.revision, receipt.leaf_index, first), (2, 1, false));
    assert_eq!((world.votes("0"), world.votes("1101012001")), (160, 160));
    let first = world.event(HERE, 1);
    assert_eq!((first.kind, first.form.as_ref().unwrap().votes[0]), (EventKind::Report, 150));
    let second = world.event(HERE, 2);
    assert_eq!((second.kind, second.form.as_ref().unwrap().votes[0]), (EventKind::Correction, 160));
    assert_eq!(second.count_kind, CountKind::Recount);
    let change = world.model.rows().get(&RowKey::Change(world.index, 0));
    let event = Change { contest: ppwp(), station: station(HERE), event: 2 };
    assert_eq!(change, Some(&Row::Change(event)));
}

#[test]
fn correction_can_lift_or_cause_an_automatic_hold() {
    let mut world = World::new();
    world.accept(OFFICER, report_of(HERE, held(100)));
    assert_eq!((world.tally(HERE).state, world.votes("0")), (TallyState::Held, 0));
    let sums = world.model.aggregate(ppwp(), RegionCode::NATION).unwrap();
    assert_eq!((sums.reported, sums.held, sums.flagged), (1, 1, 1));
    world.accept(OFFICER, correction_of(HERE, 1, form(150)));
    assert_eq!((world.tally(HERE).state, world.votes("0")), (TallyState::Reported, 150));
    world.accept(OFFICER, correction_of(HERE, 2, held(100)));
    assert_eq!((world.tally(HERE).state, world.votes("0")), (TallyState::Held, 0));
}

#[test]
fn manual_hold_lasts_until_release() {
    let mut world = World::new();
    world.accept(OFFICER, report_of(HERE, form(150)));
    let digest = world.tally(HERE).digest;
    let outcome = world.accept(CERTIFIER, hold_of(HERE, 1));
    let Outcome::Tallied { receipt, state, first, .. } = outcome else { panic!("no receipt") };
    assert_eq!((receipt.revision, receipt.leaf_index, receipt.digest), (1, 0, digest));
    assert_eq!((state, first, world.votes("0")), (TallyState::Held, false, 0));
    world.accept(OFFICER, correction_of(HERE, 1, form(160)));
    assert!(world.tally(HERE).held_by_hand);
    assert_eq!((world.tally(HERE).state, world.votes("0")), (TallyState::Held, 0));
    let outcome = world.accept(CERTIFIER, release_of(HERE, 2));
    let Outcome::Tallied { receipt, .. } = outcome else { panic!("no receipt") };
    assert_eq!((receipt.revision, receipt.leaf_index), (2, 1));
    assert!(!world.tally(HERE).held_by_hand);
    assert_eq!((world.tally(HERE).state, world.votes("0")), (TallyState::Reported, 160));
    let sums = world.model.aggregate(ppwp(), RegionCode::NATION).unwrap();
    assert_eq!((sums.version, sums.held, sums.updated_at.0), (4, 0, world.now));
    let last = world.event(HERE, 4);
    assert_eq!((last.kind, last.reason.as_deref()), (EventKind::Release, Some("foto benar")));
    assert!(last.form.is_none());
}

#[test]
fn form_stays_flagged_after_release_from_automatic_hold() {
    let mut world = World::new();
    world.accept(OFFICER, report_of(HERE, held(100)));
    world.accept(CERTIFIER, release_of(HERE, 1));
    assert_eq!((world.tally(HERE).state, world.votes("0")), (TallyState::Reported, 100));
    let sums = world.model.aggregate(ppwp(), RegionCode::NATION).unwrap();
    assert_eq!((sums.held, sums.flagged), (0, 1));
}

#[test]
fn command_sees_effects_of_earlier_commands_in_the_same_log_entry() {
    let mut world = World::new();
    let commands = [
        report_of(HERE, form(150)),
        report_of(HERE, form(151)),
        correction_of(HERE, 1, form(152)),
        report_of("1101012001001", form(153)),
    ];
    let answers = world.entry(ADMIN, commands.map(item).into());
    let kept = answers.iter().map(|answer| matches!(answer.outcome, Outcome::Tallied { .. }));
    assert!(kept.eq([true, false, true, true]));
    assert_eq!(world.votes("1101012001"), 152 + 153);
    assert_eq!((world.event(HERE, 2).item, world.event("1101012001001", 1).item), (2, 3));
    assert_eq!(world.model.violations(), []);
}

#[test]
fn apply_fails_if_a_corrupt_aggregate_underflows() {
    let mut world = World::new();
    world.accept(OFFICER, report_of(HERE, form(150)));
    let key = RowKey::Aggregate(ppwp(), RegionCode::NATION);
    let mut damaged = world.model.aggregate(ppwp(), RegionCode::NATION).unwrap().clone();
    damaged.totals.votes[0] -= 1;
    world.model.put(key, Row::Aggregate(damaged));
    assert!(!world.model.violations().is_empty());
    let header = crate::command::Header {
        principal: CERTIFIER,
        node: NodeId(1),
        proposed_at: crate::ids::LogTime(world.now),
    };
    let items = [item(hold_of(HERE, 1))].into();
    let error = world.model.apply(&crate::command::Proposal { header, items }, world.index + 1, 3);
    assert_eq!(error, Err(crate::decide::Contradiction::Underflow.into()));
}

#[test]
fn node_ids_are_allocated_sequentially() {
    let mut world = World::new();
    let next = world.accept(Principal::Operator, Command::AllocateNode);
    assert_eq!(next, Outcome::NodeAllocated(NodeId(4)));
    let next = world.accept(Principal::System, Command::AllocateNode);
    assert_eq!(next, Outcome::NodeAllocated(NodeId(5)));
}
