//! Code shared by all commands that change master data: their input, their outcomes and the history that they write.

use alloc::string::String;
use alloc::vec::Vec;

use crate::amendment::{AMENDMENTS_LEVEL, AmendmentRecord, Subject, ValueChange};
use crate::audit::AuditEvent;
use crate::decide::draft::{Case, Draft};
use crate::decide::rights::Caller;
use crate::outcome::Outcome;
use crate::row::{Row, RowKey};

pub(super) const CHANGED: Outcome = Outcome::Defined { created: 0, changed: 1, unchanged: 0 };
pub(super) const UNCHANGED: Outcome = Outcome::Defined { created: 0, changed: 0, unchanged: 1 };

/// One command that changes master data, with its caller and reason.
#[derive(Clone, Copy)]
pub(in crate::decide) struct Edit<'a> {
    pub(in crate::decide) case: &'a Case<'a>,
    pub(in crate::decide) caller: &'a Caller<'a>,
    pub(in crate::decide) reason: Option<&'a str>,
}

impl Edit<'_> {
    /// Records `changes` in the subject's history. If the edit has a reason, also records them in the audit log.
    pub(in crate::decide) fn record(self, draft: &mut Draft, subject: Subject, changes: Vec<ValueChange>) {
        if draft.ledger.level < AMENDMENTS_LEVEL || changes.is_empty() {
            return;
        }
        let reason = self.reason.map(String::from);
        // Changes from a master data file carry no reason. They are not audited one by one, because a file may change
        // every station. Instead, the command writes one audit record with the number of changes.
        if let Some(reason) = reason.clone() {
            draft.note(AuditEvent::Amended { subject, reason, changes: changes.clone() });
        }
        let key = RowKey::Amendment(subject, self.case.place.index, self.case.place.item);
        draft.put(key, Row::Amendment(AmendmentRecord { at: self.case.now, reason, changes }));
    }
}

/// Lists the changes to the `status` and `successor` values.
pub(super) fn status_changes(
    before: (&str, Option<String>),
    after: (&str, Option<String>),
) -> Vec<ValueChange> {
    let status = ValueChange::of("status", Some(before.0.into()), Some(after.0.into()));
    status.into_iter().chain(ValueChange::of("successor", before.1, after.1)).collect()
}
