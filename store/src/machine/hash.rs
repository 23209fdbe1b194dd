//! The state hash: the sum, modulo 2^128, of the XXH3-128 hashes of all rows (key and value). The low 64 bits of the
//! row hashes are also summed by bucket, so that a divergence can be traced to a part of the country.
//!
//! Invariant: the sums depend only on the rows, not on the order of the changes or their grouping into rounds. An
//! update subtracts the old row's hash and adds the new one. The buckets add up to the low 64 bits of the state hash.

use std::ops::ControlFlow;

use tally::audit::{AuditEvent, AuditRecord};
use tally::region::{Level, RegionCode};
use tally::row::{Row, RowKey};

use crate::engine::{Direction, Reader};
use crate::error::StoreError;
use crate::records::{BUCKETS, INDEX_LEAP, StateSums};
use crate::{codec, keys};

pub(super) const POINTS_MAX: usize = 64;
/// Number of buckets for rows outside any regency. The four buckets hold the small tables, the change feed, the
/// idempotency records, and the national and provincial rows.
const BUCKETS_BEFORE_REGENCIES: usize = 4;
/// Number of buckets for the regencies. A regency's code modulo this number selects its bucket.
const REGENCY_BUCKETS: u64 = 60;

const _: () = assert!(BUCKETS_BEFORE_REGENCIES as u64 + REGENCY_BUCKETS == 64 && BUCKETS == 64);

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct HashPoint {
    /// Index of the last entry applied.
    pub index: u64,
    pub hash: u128,
}

/// The state hash and its bucket sums at a hash point.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct SumsPoint {
    /// Index of the last entry applied.
    pub index: u64,
    pub sums: StateSums,
}

impl SumsPoint {
    pub const fn hash_point(&self) -> HashPoint {
        HashPoint { index: self.index, hash: self.sums.hash }
    }
}

/// The bucket that a row belongs to. The mapping is listed in `docs/developing/data-format.md`.
pub(crate) fn bucket_of(key: &RowKey) -> usize {
    match key {
        RowKey::Ledger
        | RowKey::Contest(_)
        | RowKey::Account(_)
        | RowKey::Username(_)
        | RowKey::Contact(..)
        | RowKey::Session(_)
        | RowKey::Epoch(_)
        | RowKey::Resent(_)
        | RowKey::SeatPlan(_)
        | RowKey::EarlierResult(..)
        | RowKey::Log
        | RowKey::LogNode(..)
        | RowKey::Signatures
        | RowKey::Storage
        | RowKey::Sites
        | RowKey::Followers
        | RowKey::Organiser
        | RowKey::Profiles(_)
        | RowKey::Node(_) => 0,
        RowKey::Change(..)
        | RowKey::Attachment(_)
        | RowKey::Withdrawn(_)
        | RowKey::Audit(..)
        | RowKey::Amendment(..)
        | RowKey::Removed(_)
        | RowKey::Confirmers(..)
        | RowKey::Confirmation(..)
        | RowKey::Import(..) => 1,
        RowKey::Request(..) | RowKey::RequestQueue(_) => 2,
        RowKey::Region(region)
        | RowKey::PastRegion(region, _)
        | RowKey::Aggregate(_, region)
        | RowKey::Neighbourhood(_, region) => bucket_of_region(*region),
        RowKey::Station(station)
        | RowKey::PastStation(station, _)
        | RowKey::Tally(_, station)
        | RowKey::SetAside(_, station)
        | RowKey::Event(_, station, _)
        | RowKey::Complaint(_, station, _)
        | RowKey::Complaints(station, _) => bucket_of_region(station.village()),
    }
}

fn bucket_of_region(region: RegionCode) -> usize {
    let regency = region.ancestry().find(|region| region.level() == Level::Regency);
    regency.map_or(BUCKETS_BEFORE_REGENCIES - 1, |regency| {
        BUCKETS_BEFORE_REGENCIES + (regency.number() % REGENCY_BUCKETS) as usize
    })
}

/// Describes which rows a bucket of the state hash covers. Used in messages.
pub fn bucket_name(bucket: usize) -> String {
    match bucket {
        0 => "ledger, contests, accounts, sessions and epochs".to_owned(),
        1 => "change feed, attachments and audit log".to_owned(),
        2 => "remembered requests".to_owned(),
        3 => "nation and provinces".to_owned(),
        _ => format!("regencies with number {} modulo {REGENCY_BUCKETS}", bucket - 4),
    }
}

/// One row's contribution to the hash. `scratch` saves an allocation.
pub(super) fn contribution(scratch: &mut Vec<u8>, key: &[u8], value: &[u8]) -> u128 {
    scratch.clear();
    scratch.extend_from_slice(key);
    scratch.extend_from_slice(value);
    contribution_of(scratch)
}

/// Like [`contribution`], but `row` holds the key followed by the value.
pub(super) fn contribution_of(row: &[u8]) -> u128 {
    xxhash_rust::xxh3::xxh3_128(row)
}

/// Computes the state hash and its per-bucket sums, one row at a time.
#[derive(Default)]
pub(crate) struct SumsBuilder {
    sums: StateSums,
    scratch: Vec<u8>,
}

impl SumsBuilder {
    /// Adds a row to the sums. A row whose key cannot be parsed goes into bucket 0, with the small tables.
    pub(crate) fn add(&mut self, key: &[u8], value: &[u8]) {
        let counted = contribution(&mut self.scratch, key, value);
        let bucket = keys::parse_row(key).map_or(0, |key| bucket_of(&key));
        self.sums.exchange(bucket, 0, counted);
    }

    pub(crate) fn finish(self) -> StateSums {
        self.sums
    }
}

/// Computes the hash sums by reading all rows.
pub(crate) fn recompute<R: Reader>(rows: &R) -> Result<StateSums, StoreError> {
    let mut builder = SumsBuilder::default();
    rows.scan(&keys::ROWS_FIRST, &keys::ROWS_END, Direction::Forward, &mut |key, value| {
        builder.add(key, value);
        ControlFlow::Continue(())
    })?;
    Ok(builder.finish())
}

#[cfg(test)]
mod tests {
    use super::*;
    use tally::ids::ContestId;
    use tally::region::StationCode;

    #[test]
    fn rows_of_one_regency_share_a_hash_bucket() {
        let contest = ContestId::parse("ppwp").unwrap();
        let station = StationCode::parse("3175091001087").unwrap();
        let region = |code: &str| RegionCode::parse(code).unwrap();
        let below = ["3175", "317509", "3175091001"].map(region);
        let expected = 4 + 3175 % 60;
        for code in below {
            assert_eq!(bucket_of(&RowKey::Region(code)), expected);
            assert_eq!(bucket_of(&RowKey::Aggregate(contest, code)), expected);
        }
        assert_eq!(bucket_of(&RowKey::Tally(contest, station)), expected);
        assert_eq!(bucket_of(&RowKey::Event(contest, station, 3)), expected);
        assert_eq!(bucket_of(&RowKey::Region(region("31"))), 3);
        assert_eq!(bucket_of(&RowKey::Aggregate(contest, RegionCode::NATION)), 3);
        assert_eq!((bucket_of(&RowKey::Ledger), bucket_of(&RowKey::RequestQueue(1))), (0, 2));
    }

    #[test]
    fn state_hash_stays_consistent_with_bucket_hashes() {
        let mut sums = StateSums::default();
        sums.exchange(7, 0, u128::MAX);
        sums.exchange(9, 0, 3 << 64 | 5);
        sums.exchange(7, u128::MAX, 11);
        assert!(sums.is_consistent());
        assert_eq!((sums.hash, sums.buckets[7], sums.buckets[9]), ((3 << 64) + 16, 11, 5));
        let other = StateSums { buckets: [0; BUCKETS], ..sums.clone() };
        assert_eq!(sums.differing(&other), [7, 9]);
        assert!(!other.is_consistent());
    }
}

/// The result of a scan over all rows.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Sums {
    pub state: u128,
    /// The content hash, which a restore leaves unchanged. It omits the `Ledger` row, sessions, epoch records, the
    /// transparency log, and the records of each node's release. It includes the audit records of node starts only if
    /// they are from the first epoch.
    pub content: u128,
    /// Number of current forms.
    pub forms: u64,
}

/// Whether a row is a `NodeStarted` audit record written after a restore or recovery. A restore renumbers all nodes,
/// which causes such records, so the content hash omits them. Records of the first epoch stay in the hash. This keeps a
/// backup's content hash equal to the one that earlier releases printed.
fn is_start_in_later_epoch(key: &[u8], value: &[u8]) -> bool {
    let Some(key @ RowKey::Audit(INDEX_LEAP.., ..)) = keys::parse_row(key) else { return false };
    let row = codec::decode_row(&key, value);
    matches!(row, Ok(Row::Audit(AuditRecord { event: AuditEvent::NodeStarted { .. }, .. })))
}

/// Computes the state hash, the content hash and the number of forms from the rows.
pub(crate) fn sums<R: Reader>(rows: &R) -> Result<Sums, StoreError> {
    let mut sums = Sums::default();
    let mut scratch = Vec::new();
    rows.scan(&keys::ROWS_FIRST, &keys::ROWS_END, Direction::Forward, &mut |key, value| {
        let added = contribution(&mut scratch, key, value);
        sums.state = sums.state.wrapping_add(added);
        if keys::is_content(key) && !is_start_in_later_epoch(key, value) {
            sums.content = sums.content.wrapping_add(added);
        }
        sums.forms += u64::from(keys::is_tally(key));
        ControlFlow::Continue(())
    })?;
    Ok(sums)
}
