//! Repeats the withdrawals of photos and texts in a state from before them.
//!
//! Invariant: a withdrawn photo stays withdrawn even if no restored form names it, so a phone cannot send it again.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use sha2::{Digest as _, Sha256};
use tally::audit::{Actor, AuditEvent, AuditRecord};
use tally::complaint::{Complaint, TextState};
use tally::row::{Change, Row, RowKey};

use crate::engine::{Batch, Direction, Engine};
use crate::error::StoreError;
use crate::machine::read_row;
use crate::{codec, keys};

/// Applies the withdrawals among `records`, and adds them to the audit log at `index`.
pub(super) fn repeat<E: Engine>(engine: &E, records: &[AuditRecord], index: u64) -> Result<(), StoreError> {
    let (mut batch, mut texts) = (Batch::new(), BTreeSet::new());
    for (number, record) in (0..).zip(records) {
        if let AuditEvent::AttachmentWithdrawn { contest, station, attachment, .. } = record.event {
            let first = match read_row(engine, &RowKey::Attachment(attachment))? {
                Some(Row::Attachment(first)) => first,
                Some(_) | None => Change { contest, station, event: 1 },
            };
            batch.delete(keys::row(&RowKey::Attachment(attachment)));
            put(&mut batch, &RowKey::Withdrawn(attachment), &Row::Withdrawn(first));
        } else if let AuditEvent::TextWithdrawn { contest, station, number, sha256, .. } = record.event {
            let key = RowKey::Complaint(contest, station, number);
            match read_row(engine, &key)? {
                Some(Row::Complaint(complaint)) if digest(&complaint) == sha256 => {
                    erase(&mut batch, &key, complaint);
                }
                Some(_) => {}
                // The station may have got another code since.
                None => texts.extend([(contest, number, sha256)]),
            }
        }
        let is_known = match record.actor {
            Actor::Account(id) => read_row(engine, &RowKey::Account(id))?.is_some(),
            Actor::System | Actor::Operator | Actor::Public => true,
        };
        let record =
            AuditRecord { actor: if is_known { record.actor } else { Actor::Operator }, ..record.clone() };
        put(&mut batch, &RowKey::Audit(index, 0, number), &Row::Audit(record));
    }
    engine.scan(&keys::COMPLAINTS_FIRST, &keys::COMPLAINTS_END, Direction::Forward, &mut |key, value| {
        if let Some(key @ RowKey::Complaint(contest, _, number)) = keys::parse_row(key)
            && let Ok(Row::Complaint(complaint)) = codec::decode_row(&key, value)
            && texts.contains(&(contest, number, digest(&complaint)))
        {
            erase(&mut batch, &key, complaint);
        }
        ControlFlow::Continue(())
    })?;
    Ok(engine.write(&batch)?)
}

fn digest(complaint: &Complaint) -> [u8; 32] {
    Sha256::digest(&complaint.text).into()
}

fn erase(batch: &mut Batch, key: &RowKey, complaint: Complaint) {
    let erased = Complaint { text: String::new(), text_state: TextState::Withdrawn, ..complaint };
    put(batch, key, &Row::Complaint(erased));
}

fn put(batch: &mut Batch, key: &RowKey, row: &Row) {
    batch.put(keys::row(key), codec::encode_row(row));
}
