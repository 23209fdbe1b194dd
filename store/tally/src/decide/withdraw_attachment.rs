//! `WithdrawAttachment`: an admin takes a photo off the site permanently.
//!
//! Invariant: the attachment's row becomes a `Withdrawn` row, so no node, bucket or backup must hold the file. The events
//! that name it do not change, so their proofs stay valid. A form may name it again, but that does not bring it back.

use crate::account::Role;
use crate::audit::AuditEvent;
use crate::ids::AttachmentId;
use crate::outcome::{Outcome, Refusal};
use crate::row::{Change, Row, RowKey};

use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;
use super::tallying::check_reason_text;

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    attachment: AttachmentId,
    reason: &str,
) -> CommandResult {
    let named = case.rows.attachment(attachment)?;
    let first = *named.or(case.rows.withdrawn(attachment)?).ok_or(Refusal::AttachmentUnknown)?;
    // The first form decides. Otherwise a form in the caller's region could name any photo of the country to have it deleted.
    let Change { contest, station, .. } = first;
    caller.station_step(Role::withdraws_attachments, station)?;
    check_reason_text(reason)?;
    if named.is_some() {
        draft.delete(RowKey::Attachment(attachment));
        draft.put(RowKey::Withdrawn(attachment), Row::Withdrawn(first));
        draft.outdate_published_pages(case);
        draft.note(AuditEvent::AttachmentWithdrawn { contest, station, attachment, reason: reason.into() });
    }
    Ok(Outcome::Done)
}
