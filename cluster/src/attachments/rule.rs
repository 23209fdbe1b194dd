//! Which nodes must hold an attachment. Pure functions on sets.
//!
//! Invariant: the holders must be more than half of the voters of every active configuration. An empty list of holders
//! means that the attachment is in the bucket.

use std::collections::{BTreeMap, BTreeSet};

use tally::command::{Command, FormStep, Item};
use tally::ids::{AttachmentId, ContestId, NodeId};
use tally::region::StationCode;
use tally::station::Submission;

use crate::error::ProposeError;
use crate::quorum::is_majority;

/// For each attachment, the result of the caller's check in the bucket. If a check failed, every item that references
/// that attachment is refused with the check's error.
pub type BucketChecks = BTreeMap<AttachmentId, Result<(), ProposeError>>;

/// Every attachment that the items reference.
pub fn referenced_by(items: &[Item]) -> BTreeSet<AttachmentId> {
    items.iter().filter_map(attachment_refs).flat_map(|refs| refs.attachments.iter().copied()).collect()
}

/// The attachments that an item references, and their claimed holders.
pub(crate) struct AttachmentRefs<'a> {
    pub(crate) attachments: &'a [AttachmentId],
    holders: &'a [NodeId],
}

/// Returns the item's attachment references, if it has any.
pub(crate) fn attachment_refs(item: &Item) -> Option<AttachmentRefs<'_>> {
    let Command::OnForm { step, .. } = &item.command else { return None };
    match step {
        FormStep::Report { submission: Submission { attachments, holders, .. } }
        | FormStep::Correct { submission: Submission { attachments, holders, .. }, .. }
        | FormStep::Attach { attachments, holders, .. } => {
            (!attachments.is_empty()).then_some(AttachmentRefs { attachments, holders })
        }
        FormStep::Hold { .. }
        | FormStep::Release { .. }
        | FormStep::Review { .. }
        | FormStep::Certify { .. }
        | FormStep::Approve { .. }
        | FormStep::Complain { .. }
        | FormStep::AnswerComplaint { .. } => None,
    }
}

/// The form that an item reports or corrects.
pub(crate) fn form(item: &Item) -> Option<(ContestId, StationCode)> {
    let Command::OnForm { contest, station, step } = &item.command else { return None };
    step.submission().map(|_| (*contest, *station))
}

/// Records the holders of the item's attachments in the item.
pub(crate) fn set_holders(item: &mut Item, holders: &BTreeSet<u64>) {
    if let Command::OnForm { step, .. } = &mut item.command
        && let FormStep::Report { submission: Submission { holders: named, .. } }
        | FormStep::Correct { submission: Submission { holders: named, .. }, .. }
        | FormStep::Attach { holders: named, .. } = step
    {
        *named = holders.iter().copied().map(NodeId).collect();
    }
}

/// Whether an item may be proposed: it references no attachment, its holders are a majority, or its attachments are in
/// the bucket.
pub(crate) fn admits(configurations: &[BTreeSet<u64>], writes_to_bucket: bool, item: &Item) -> bool {
    attachment_refs(item).is_none_or(|refs| {
        let holders: BTreeSet<u64> = refs.holders.iter().map(|node| node.0).collect();
        is_majority(configurations, &holders) || (writes_to_bucket && holders.is_empty())
    })
}
