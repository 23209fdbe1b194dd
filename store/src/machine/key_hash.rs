//! A quick hash of the keys that forms read, for the cache and for filters. It is never stored, and orders nothing.

use tally::row::RowKey;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// `None` for the kinds of rows that a report or correction does not read.
pub(super) fn key_hash(key: &RowKey) -> Option<u64> {
    // The numbers of stations and regions leave the top bits free.
    let seed = |kind: u64, number: u64| kind.rotate_right(4) ^ number;
    Some(match key {
        RowKey::Ledger => 0,
        RowKey::Log => xxh3_64_with_seed(&[], 9),
        RowKey::Account(id) => xxh3_64_with_seed(&id.0.to_be_bytes(), 1),
        RowKey::Session(id) => xxh3_64_with_seed(&id.0, 2),
        RowKey::Station(code) => xxh3_64_with_seed(&code.number().to_be_bytes(), 3),
        RowKey::RequestQueue(sequence) => xxh3_64_with_seed(&sequence.to_be_bytes(), 4),
        RowKey::Request(account, key) => xxh3_64_with_seed(&key.0, seed(5, account.0)),
        RowKey::Tally(contest, station) => xxh3_64_with_seed(contest.bytes(), seed(6, station.number())),
        RowKey::Aggregate(contest, region) => xxh3_64_with_seed(contest.bytes(), seed(7, region.number())),
        RowKey::Neighbourhood(contest, village) => {
            xxh3_64_with_seed(contest.bytes(), seed(8, village.number()))
        }
        RowKey::Region(_)
        | RowKey::Username(_)
        | RowKey::SetAside(..)
        | RowKey::Amendment(..)
        | RowKey::Event(..)
        | RowKey::Change(..)
        | RowKey::Attachment(_)
        | RowKey::Audit(..)
        | RowKey::Epoch(_)
        | RowKey::Signatures
        | RowKey::Node(_)
        | RowKey::Contest(_)
        | RowKey::SeatPlan(_)
        | RowKey::EarlierResult(..)
        | RowKey::LogNode(..)
        | RowKey::Complaint(..)
        | RowKey::Complaints(..) => return None,
    })
}
