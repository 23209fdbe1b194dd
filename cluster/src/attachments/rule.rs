//! The rule for which nodes must store an attachment, as pure functions on sets of nodes.
//!
//! Invariant: the nodes that store an attachment (its holders) must be a majority of the voters in every active Raft
//! configuration. An empty list of holders means that the attachment is in the bucket.

use std::collections::{BTreeMap, BTreeSet};

use tally::command::{Command, FormStep, Item};
use tally::ids::{AttachmentId, ContestId, NodeId};
use tally::region::StationCode;
use tally::station::Submission;

use crate::error::ProposeError;
use crate::quorum::is_majority;

/// The caller checks each attachment in the bucket and passes the results in this map. If a check failed, every item
/// that references that attachment is refused with the check's error.
pub type BucketChecks = BTreeMap<AttachmentId, Result<(), ProposeError>>;

pub fn referenced_by(items: &[Item]) -> BTreeSet<AttachmentId> {
    items.iter().filter_map(attachment_refs).flat_map(|refs| refs.attachments.iter().copied()).collect()
}

/// The attachments that an item references, and the nodes that store them according to the item.
pub(crate) struct AttachmentRefs<'a> {
    pub(crate) attachments: &'a [AttachmentId],
    holders: &'a [NodeId],
}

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
        | FormStep::Undo { .. }
        | FormStep::Confirm { .. }
        | FormStep::ReleaseText { .. }
        | FormStep::WithdrawText { .. }
        | FormStep::AnswerComplaint { .. } => None,
    }
}

/// If the item submits or corrects a form, returns that form's contest and station.
pub(crate) fn form(item: &Item) -> Option<(ContestId, StationCode)> {
    let Command::OnForm { contest, station, step } = &item.command else { return None };
    step.submission().map(|_| (*contest, *station))
}

pub(crate) fn set_holders(item: &mut Item, holders: &BTreeSet<u64>) {
    if let Command::OnForm { step, .. } = &mut item.command
        && let FormStep::Report { submission: Submission { holders: named, .. } }
        | FormStep::Correct { submission: Submission { holders: named, .. }, .. }
        | FormStep::Attach { holders: named, .. } = step
    {
        *named = holders.iter().copied().map(NodeId).collect();
    }
}

/// Whether an item may be proposed. True if it references no attachment, or if its attachments are on a majority of the
/// voters or in the bucket.
pub(crate) fn admits(configurations: &[BTreeSet<u64>], writes_to_bucket: bool, item: &Item) -> bool {
    attachment_refs(item).is_none_or(|refs| {
        let holders: BTreeSet<u64> = refs.holders.iter().map(|node| node.0).collect();
        is_majority(configurations, &holders) || (writes_to_bucket && holders.is_empty())
    })
}
