//! `Amend`: changes master data that is stored already.
//!
//! Invariant: the change, its history, its audit line and its effect on forms are one decision.

mod contests;
pub(super) mod forms;
mod regions;
mod rehearsal;
mod stations;

use alloc::string::String;
use alloc::vec::Vec;

use crate::amendment::{AMENDMENTS_LEVEL, Amendment, AmendmentRecord, Obstacle, Subject, ValueChange};
use crate::audit::AuditEvent;
use crate::outcome::{Outcome, Refusal};
use crate::row::{Row, RowKey};

use super::draft::{Case, Draft};
use super::rights::Caller;
use super::tallying::check_reason_text;
use super::{CommandResult, Stop};

pub(super) use regions::open_region;

const CHANGED: Outcome = Outcome::Defined { created: 0, changed: 1, unchanged: 0 };
const UNCHANGED: Outcome = Outcome::Defined { created: 0, changed: 0, unchanged: 1 };

/// One command that changes master data, with its caller and reason.
#[derive(Clone, Copy)]
pub(super) struct Edit<'a> {
    pub(super) case: &'a Case<'a>,
    pub(super) caller: &'a Caller<'a>,
    pub(super) reason: Option<&'a str>,
}

impl From<Obstacle> for Stop {
    fn from(obstacle: Obstacle) -> Self {
        Self::Refused(Refusal::Obstructed(obstacle))
    }
}

pub(super) fn decide(edit: Edit<'_>, draft: &mut Draft, amendment: &Amendment) -> CommandResult {
    edit.caller.master_data(|_| true)?;
    check_reason_text(edit.reason.unwrap_or_default())?;
    match amendment {
        Amendment::CorrectContest(contest) => contests::correct(edit, draft, contest),
        Amendment::RetireContest { contest, successor } => {
            contests::retire(edit, draft, *contest, successor.as_ref())
        }
        Amendment::RestoreContest(contest) => contests::restore(edit, draft, *contest),
        Amendment::SetDisqualified { contest, option, disqualified } => {
            contests::set_disqualified(edit, draft, (*contest, option), *disqualified)
        }
        Amendment::WithdrawStation { station, merged_into } => {
            stations::withdraw(edit, draft, *station, *merged_into)
        }
        Amendment::RestoreStation(station) => stations::restore(edit, draft, *station),
        Amendment::MoveStation { station, to } => stations::relocate(edit, draft, *station, *to),
        Amendment::DissolveRegion { region, successor } => {
            regions::dissolve(edit, draft, *region, *successor)
        }
        Amendment::RestoreRegion(region) => regions::restore(edit, draft, *region),
        Amendment::BeginRehearsal => rehearsal::begin(edit, draft),
        Amendment::EndRehearsal => rehearsal::end(edit, draft),
    }
}

impl Edit<'_> {
    /// Writes changed values to the subject's history and, where a reason is given, to the audit log.
    pub(super) fn record(self, draft: &mut Draft, subject: Subject, changes: Vec<ValueChange>) {
        if draft.ledger.level < AMENDMENTS_LEVEL || changes.is_empty() {
            return;
        }
        let reason = self.reason.map(String::from);
        // A loaded file may change every station. The audit log has one line with the count for that.
        if let Some(reason) = reason.clone() {
            draft.note(AuditEvent::Amended { subject, reason, changes: changes.clone() });
        }
        let key = RowKey::Amendment(subject, self.case.place.index, self.case.place.item);
        draft.put(key, Row::Amendment(AmendmentRecord { at: self.case.now, reason, changes }));
    }
}

/// The change of `status` and `successor`.
fn status_changes(before: (&str, Option<String>), after: (&str, Option<String>)) -> Vec<ValueChange> {
    let status = ValueChange::of("status", Some(before.0.into()), Some(after.0.into()));
    status.into_iter().chain(ValueChange::of("successor", before.1, after.1)).collect()
}
