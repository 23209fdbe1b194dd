//! Applies a change of master data to stored forms.
//!
//! Invariant: each change to a form is an event in its history and in the change feed, so the sums can be recomputed
//! from the feed.

use alloc::string::String;
use alloc::vec::Vec;

use crate::account::Role;
use crate::amendment::Obstacle;
use crate::contest::Contest;
use crate::decide::draft::Draft;
use crate::decide::error::{Contradiction, Stop};
use crate::decide::rights::Caller;
use crate::decide::sums::SumsChange;
use crate::decide::tallying::{Target, undone_report};
use crate::flag::{Flag, RuleSet, Severity, VOTER_LIST_DIFFERS, VOTES_MISS_REGISTER};
use crate::ids::AccountId;
use crate::neighbourhood::NeighbourForm;
use crate::region::StationCode;
use crate::row::{Change, Row, RowKey};
use crate::rules::{self, Circumstances};
use crate::station::{CountKind, Event, EventKind, ImportMark, Station, Tally, TallyState};

use super::edit::Edit;

/// Checks the form again against the rules that read the register (R16, R29), using the data in `station`. Returns the
/// updated form.
pub(in crate::decide) fn reevaluated(
    draft: &Draft,
    contest: &Contest,
    station: &Station,
    before: &Tally,
) -> Tally {
    let circumstances = Circumstances { level: draft.ledger.level, ..Circumstances::default() };
    let found = rules::check_in(&before.form, contest, station, circumstances);
    let reads_register = |flag: &Flag| [VOTER_LIST_DIFFERS, VOTES_MISS_REGISTER].contains(&flag.rule);
    let mut flags: Vec<Flag> = before.flags.iter().filter(|flag| !reads_register(flag)).cloned().collect();
    flags.extend(found.into_iter().filter(reads_register));
    flags.sort_by_key(|flag| flag.rule);
    let holds = |flag: &Flag| flag.severity == Severity::Hold;
    let register_holds = |flags: &[Flag]| flags.iter().any(|flag| reads_register(flag) && holds(flag));
    // These rules do not put a form on hold if an official has certified the form, or has already released it from
    // their hold.
    let newly_held = register_holds(&flags) && !register_holds(&before.flags) && before.certified.is_none();
    let held_by_rule = newly_held || (before.held_by_rule && flags.iter().any(holds));
    Tally { held_by_rule, flags, ..before.clone() }.settled()
}

/// Adds an event to the history of a form and to the change feed. Returns the updated form.
fn append(
    edit: Edit<'_>,
    draft: &mut Draft,
    target: Target,
    kind: EventKind,
    tally: Tally,
    import: Option<ImportMark>,
) -> Result<Tally, Stop> {
    let Target { contest, station } = target;
    let place = edit.case.place;
    draft.check_work()?;
    let last = draft.rows(edit.case).event(contest, station, tally.events)?;
    let leaf_index = last.ok_or(Contradiction::LastEvent)?.leaf_index;
    let (account, role) = match edit.caller {
        Caller::Account { account, .. } => (account.id, account.role),
        Caller::System | Caller::Operator | Caller::Public => (AccountId::SYSTEM, Role::SuperAdmin),
    };
    let item = draft.further_item(place)?;
    let event = Event {
        kind,
        revision: tally.revision,
        // Record a withdrawal with the state `held`, because consumers of the change feed already exclude held forms
        // from the sums.
        state: if kind == EventKind::Withdrawal { TallyState::Held } else { tally.state },
        account,
        role,
        at: edit.case.now,
        index: place.index,
        term: place.term,
        item,
        node: edit.case.header.node,
        leaf_index,
        digest: tally.digest,
        form: None,
        flags: tally.flags.clone(),
        confirm: RuleSet::default(),
        reason: edit.reason.map(String::from),
        attachments: Vec::new(),
        observed_at: None,
        count_kind: CountKind::Regular,
        reading: None,
        differences: Vec::new(),
        level: None,
        import,
        salt: draft.salt(place.index, item),
    };
    let events = tally.events.checked_add(1).ok_or(Contradiction::Overflow)?;
    draft.put(
        RowKey::Change(place.index, event.item),
        Row::Change(Change { contest, station, event: events }),
    );
    draft.put(RowKey::Event(contest, station, events), Row::Event(event));
    Ok(Tally { events, index: place.index, at: edit.case.now, ..tally })
}

/// Evaluates R16 and R29 again for a station's form after the station's number of registered voters has changed.
pub(in crate::decide) fn reevaluate(
    edit: Edit<'_>,
    draft: &mut Draft,
    contest: &Contest,
    station: &Station,
) -> Result<(), Stop> {
    let Some(before) = edit.case.rows.tally(contest.id, station.code)? else { return Ok(()) };
    let after = reevaluated(draft, contest, station, before);
    if after == *before {
        return Ok(());
    }
    let target = Target { contest: contest.id, station: station.code };
    let after = append(edit, draft, target, EventKind::Reevaluation, after, None)?;
    draft.change_sums(SumsChange::replace(target, Some(before), Some(&after), 1));
    draft.put(RowKey::Tally(contest.id, station.code), Row::Tally(after));
    Ok(())
}

/// Takes a station's form out of the count and returns the form. `None` if the station has no form.
pub(super) fn set_aside(
    edit: Edit<'_>,
    draft: &mut Draft,
    contest: &Contest,
    station: StationCode,
) -> Result<Option<Tally>, Stop> {
    let Some(before) = edit.case.rows.tally(contest.id, station)? else { return Ok(None) };
    withdraw(edit, draft, Target { contest: contest.id, station }, before, None).map(Some)
}

fn withdraw(
    edit: Edit<'_>,
    draft: &mut Draft,
    target: Target,
    before: &Tally,
    undo: Option<ImportMark>,
) -> Result<Tally, Stop> {
    let Target { contest, station } = target;
    let after = append(edit, draft, target, EventKind::Withdrawal, before.clone(), undo)?;
    draft.change_sums(SumsChange::replace(target, Some(before), None, 1));
    draft.change_sums(SumsChange::Neighbour(target, None));
    draft.delete(RowKey::Tally(contest, station));
    draft.put(RowKey::SetAside(contest, station), Row::SetAside(after.clone()));
    Ok(after)
}

/// Includes a station's form in the totals. The form's earlier events must already be stored under that station.
fn add_to_count(
    edit: Edit<'_>,
    draft: &mut Draft,
    contest: &Contest,
    station: &Station,
    kind: EventKind,
    tally: &Tally,
) -> Result<Tally, Stop> {
    let target = Target { contest: contest.id, station: station.code };
    let known_events = edit.case.rows.set_aside(contest.id, station.code)?.map_or(0, |tally| tally.events);
    let after = append(edit, draft, target, kind, reevaluated(draft, contest, station, tally), None)?;
    let new_events = after.events.checked_sub(known_events).ok_or(Contradiction::Underflow)?;
    draft.change_sums(SumsChange::replace(target, None, Some(&after), new_events));
    draft.change_sums(SumsChange::Neighbour(
        target,
        Some(NeighbourForm::of(station.code, &after.form, &after.digest)),
    ));
    draft.delete(RowKey::SetAside(contest.id, station.code));
    draft.put(RowKey::Tally(contest.id, station.code), Row::Tally(after.clone()));
    Ok(after)
}

/// If the withdrawn station has a form that was not undone, adds that form back to the count.
pub(super) fn restore(
    edit: Edit<'_>,
    draft: &mut Draft,
    contest: &Contest,
    station: &Station,
) -> Result<(), Stop> {
    let Some(tally) = edit.case.rows.set_aside(contest.id, station.code)? else { return Ok(()) };
    if undone_report(edit.case, Target { contest: contest.id, station: station.code })?.is_none() {
        add_to_count(edit, draft, contest, station, EventKind::Restoration, tally)?;
    }
    Ok(())
}

/// Moves a form to the station's new code, with a copy of its history. An undone form moves too, and is withdrawn
/// again: a second history under the new code would overwrite the first one if the station moved back.
pub(super) fn relocate(
    edit: Edit<'_>,
    draft: &mut Draft,
    contest: &Contest,
    from: StationCode,
    to: &Station,
) -> Result<(), Stop> {
    let undone = undone_report(edit.case, Target { contest: contest.id, station: from })?;
    let tally = set_aside(edit, draft, contest, from)?.or_else(|| undone.map(|(tally, _)| tally.clone()));
    let Some(tally) = tally else { return Ok(()) };
    if !contest.held_at(to.code) {
        return Err(Obstacle::ContestNotAtTarget(contest.id).into());
    }
    for sequence in 1..=tally.events {
        draft.check_work()?;
        let event =
            draft.rows(edit.case).event(contest.id, from, sequence)?.ok_or(Contradiction::LastEvent)?.clone();
        // Reassign the photos to the new station code. Otherwise rule R26 would flag the station's own photos as
        // belonging to another station.
        for id in &event.attachments {
            let first = draft.rows(edit.case).attachment(*id)?.copied();
            if let Some(first) = first.filter(|first| (first.contest, first.station) == (contest.id, from)) {
                draft.put(RowKey::Attachment(*id), Row::Attachment(Change { station: to.code, ..first }));
            }
        }
        draft.put(RowKey::Event(contest.id, to.code, sequence), Row::Event(event));
    }
    let moved = add_to_count(edit, draft, contest, to, EventKind::Move, &tally)?;
    if let Some((_, undo)) = undone {
        withdraw(edit, draft, Target { contest: contest.id, station: to.code }, &moved, undo.import.clone())?;
    }
    Ok(())
}
