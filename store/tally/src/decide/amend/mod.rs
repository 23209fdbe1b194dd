//! `Amend`: changes master data that is stored already.
//!
//! Invariant: one decision writes the change, its history entry, its audit record and its effect on forms.

mod contests;
mod coverage;
pub(super) mod edit;
pub(super) mod forms;
mod privacy;
mod regions;
mod rehearsal;
mod removed;
mod stations;

use crate::amendment::Amendment;

use super::draft::Draft;
use super::error::CommandResult;
use super::tallying::check_reason_text;

use edit::Edit;
pub(super) use regions::open_region;

pub(super) fn decide(edit: Edit<'_>, draft: &mut Draft, amendment: &Amendment) -> CommandResult {
    if *amendment != Amendment::EndRehearsal || !rehearsal::is_due(edit) {
        edit.caller.master_data(|_| true)?;
    }
    check_reason_text(edit.reason.unwrap_or_default())?;
    match amendment {
        Amendment::CorrectContest(contest) => contests::correct(edit, draft, contest),
        Amendment::RetireContest { contest, successor } => {
            contests::retire(edit, draft, *contest, successor.as_ref())
        }
        Amendment::RestoreContest(contest) => contests::restore(edit, draft, *contest),
        Amendment::SetDisqualified { contest, option, disqualified } => {
            contests::set_disqualified(edit, draft, *contest, option, *disqualified)
        }
        Amendment::SetCoverage { contest, coverage } => coverage::set(edit, draft, *contest, *coverage),
        Amendment::SetLeftOut { contest, station, left_out } => {
            coverage::set_left_out(edit, draft, *contest, *station, *left_out)
        }
        Amendment::SetShortForm { contest, short_form } => {
            contests::set_short_form(edit, draft, *contest, *short_form)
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
        Amendment::KeepPrivate(key) => privacy::set(edit, draft, Some(*key)),
        Amendment::OpenCount => privacy::set(edit, draft, None),
        Amendment::BeginRehearsal => rehearsal::begin(edit, draft),
        Amendment::EndRehearsal => rehearsal::end(edit, draft),
    }
}
