//! `ReleaseText` and `WithdrawText`: an official publishes a complaint's text, or erases it.
//!
//! Invariant: a withdrawn text is in no row, and cannot be released. A repeated step changes nothing. Both steps also work
//! in a closed contest and at a withdrawn station, whose pages stay public.

use alloc::string::String;

use sha2::{Digest as _, Sha256};

use crate::account::Role;
use crate::audit::AuditEvent;
use crate::complaint::{Complaint, TextState};
use crate::outcome::{Outcome, Refusal};
use crate::row::{Row, RowKey};

use super::draft::{Case, Draft};
use super::error::{CommandResult, Stop};
use super::rights::Caller;
use super::tallying::{Target, check_reason_text};

pub(super) fn release(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    target: Target,
    number: u32,
) -> CommandResult {
    let Target { contest, station } = target;
    let complaint = find(case, caller, target, number)?;
    match complaint.state_of_text() {
        None | Some(TextState::Withdrawn) => return Err(Refusal::ComplaintWithoutText.into()),
        Some(TextState::Released) => return Ok(Outcome::Done),
        Some(TextState::Unreleased) => {}
    }
    let released = Complaint { text_state: TextState::Released, ..complaint.clone() };
    draft.put(RowKey::Complaint(contest, station, number), Row::Complaint(released));
    draft.note(AuditEvent::TextReleased { contest, station, number });
    Ok(Outcome::Done)
}

pub(super) fn withdraw(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    target: Target,
    number: u32,
    reason: &str,
) -> CommandResult {
    let Target { contest, station } = target;
    let complaint = find(case, caller, target, number)?;
    check_reason_text(reason)?;
    match complaint.state_of_text() {
        None => return Err(Refusal::ComplaintWithoutText.into()),
        Some(TextState::Withdrawn) => return Ok(Outcome::Done),
        Some(TextState::Released) => draft.outdate_published_pages(case),
        Some(TextState::Unreleased) => {}
    }
    let erased = Complaint { text: String::new(), text_state: TextState::Withdrawn, ..complaint.clone() };
    draft.put(RowKey::Complaint(contest, station, number), Row::Complaint(erased));
    let sha256 = Sha256::digest(&complaint.text).into();
    draft.note(AuditEvent::TextWithdrawn { contest, station, number, sha256, reason: reason.into() });
    Ok(Outcome::Done)
}

fn find<'a>(
    case: &Case<'a>,
    caller: &Caller<'_>,
    target: Target,
    number: u32,
) -> Result<&'a Complaint, Stop> {
    caller.station_step(Role::answers, target.station)?;
    Ok(case.rows.complaint(target.contest, target.station, number)?.ok_or(Refusal::ComplaintUnknown)?)
}
