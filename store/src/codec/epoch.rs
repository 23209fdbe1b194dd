//! Encodes the record of an epoch.
//!
//! Invariant: every release can read the record. A recovery keeps the feature level, so the record cannot get a new
//! format. The omitted entries therefore follow the lost voters in their list, marked by bits that no node number has.

use tally::epoch::EpochRecord;
use tally::ids::NodeId;

use super::frame::{CodecError, Format, Stored, seal, unseal};
use super::v1::EpochV1;

const SKIPPED: u64 = 0b10 << 62;
const DROPPED_THROUGH: u64 = 0b11 << 62;
const MARK_BITS: u64 = 0b11 << 62;

pub(super) fn seal_epoch(record: &EpochRecord) -> Vec<u8> {
    let skipped = record.omitted.skipped.iter().map(|index| SKIPPED | index);
    let dropped = record.omitted.dropped_through.map(|index| DROPPED_THROUGH | index);
    let mut stored = record.clone();
    stored.given_up.extend(skipped.chain(dropped).map(NodeId));
    seal(Format::RowV1, &EpochV1::of(&stored))
}

pub(super) fn unseal_epoch(frame: &[u8]) -> Result<EpochRecord, CodecError> {
    let mut record: EpochRecord = unseal::<EpochV1>(Format::RowV1, frame)?.restore()?;
    for NodeId(number) in std::mem::take(&mut record.given_up) {
        match number & MARK_BITS {
            SKIPPED => record.omitted.skipped.push(number & !MARK_BITS),
            DROPPED_THROUGH => record.omitted.dropped_through = Some(number & !MARK_BITS),
            _ => record.given_up.push(NodeId(number)),
        }
    }
    Ok(record)
}
