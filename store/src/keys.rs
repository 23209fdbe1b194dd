//! All keys of the log database and the state database, listed in byte order. Integers are big-endian, so that byte
//! order is number order.
//!
//! Invariant: a key's first byte is its family. Families from [`ROWS_FIRST`] on hold the rows of the state, which the
//! state hash covers (see `machine::hash`). Family 0 describes this node and is not hashed. A retired family's number
//! is never used again.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use tally::account::Scope;
use tally::amendment::Subject;
use tally::ids::{
    AccountId, AttachmentId, CONTEST_ID_BYTES_MAX, ContestId, ImportId, NodeId, RequestKey, SessionId,
};
use tally::region::{Level, RegionCode, StationCode};
use tally::row::RowKey;

/// Both databases: the version of the data format.
pub(crate) const FORMAT: [u8; 2] = [0x00, 0x01];
/// Key of the node's identity, in both the log database and the state database.
pub(crate) const IDENTITY: [u8; 2] = [0x00, 0x02];
/// Log database: the Raft vote.
pub(crate) const VOTE: [u8; 2] = [0x00, 0x03];
/// Log: last entry known to be committed.
pub(crate) const COMMITTED: [u8; 2] = [0x00, 0x04];
/// Log database: the last entry that was purged.
pub(crate) const PURGED: [u8; 2] = [0x00, 0x05];
/// State database: the last applied entry, the membership and the running hash.
pub(crate) const APPLIED: [u8; 2] = [0x00, 0x06];
/// State database: key prefix of the state hashes saved at hash points. A hash point is a log index at which nodes
/// compare their hashes. The prefix is followed by that index (8 bytes).
pub(crate) const HASH_POINT: [u8; 2] = [0x00, 0x07];
/// State database: exclusive upper bound of the `HASH_POINT` keys.
pub(crate) const HASH_POINT_END: [u8; 2] = SUMS;
/// State database: the running sums of the row hashes, one sum per bucket of rows.
pub(crate) const SUMS: [u8; 2] = [0x00, 0x08];
/// State database, from feature level 11 on: key prefix of the blocks of chain hashes. The block's number follows (8 bytes).
const CHAIN: [u8; 2] = [0x00, 0x09];
/// Log: prefix of the entries. The index follows (8 bytes).
const ENTRY: u8 = 0x01;

/// Inclusive lower bound for the keys of the rows that the state hash covers.
pub(crate) const ROWS_FIRST: [u8; 1] = [LEDGER];
/// Exclusive upper bound of the keys whose rows the state hash covers.
pub(crate) const ROWS_END: [u8; 1] = [0x80];

/// The key families that the state machine's own Bloom filter covers, in order. First forms and imports look up many keys
/// in them that do not exist.
pub(crate) const FILTERED: [u8; 8] =
    [REGION, STATION, TALLY, AGGREGATE, REQUEST, NEIGHBOURHOOD, SET_ASIDE, CONFIRMERS];

pub(crate) const CONTESTS_FIRST: [u8; 1] = [CONTEST];
/// Exclusive upper bound of the key range that holds the contests.
pub(crate) const CONTESTS_END: [u8; 1] = [CONTEST + 1];

pub(crate) const SESSIONS_FIRST: [u8; 1] = [SESSION];
/// Exclusive upper bound of the sessions.
pub(crate) const SESSIONS_END: [u8; 1] = [SESSION + 1];

pub(crate) const COMPLAINTS_FIRST: [u8; 1] = [COMPLAINT];
/// Exclusive upper bound of the complaints.
pub(crate) const COMPLAINTS_END: [u8; 1] = [COMPLAINT + 1];

const LEDGER: u8 = 0x10;
const REGION: u8 = 0x11;
pub(crate) const STATION: u8 = 0x12;
const CONTEST: u8 = 0x13;
const ACCOUNT: u8 = 0x14;
const USERNAME: u8 = 0x15;
const SESSION: u8 = 0x16;
const TALLY: u8 = 0x17;
const EVENT: u8 = 0x18;
const AGGREGATE: u8 = 0x19;
const CHANGE: u8 = 0x1a;
const REQUEST: u8 = 0x1b;
const REQUEST_QUEUE: u8 = 0x1c;
const ATTACHMENT: u8 = 0x1d;
const NEIGHBOURHOOD: u8 = 0x1e;
const AUDIT: u8 = 0x1f;
const EPOCH: u8 = 0x20;
const COMPLAINT: u8 = 0x21;
const COMPLAINTS: u8 = 0x22;
/// This key family is used from feature level 2 on.
const NODE: u8 = 0x23;
/// This key family is used from feature level 3 on.
const SEAT_PLAN: u8 = 0x24;
/// This key family is used from feature level 4 on.
const AMENDMENT: u8 = 0x25;
const SET_ASIDE: u8 = 0x26;
/// This key family is used from feature level 5 on.
const EARLIER_RESULT: u8 = 0x27;
/// This key family is used from feature level 7 on.
const LOG: u8 = 0x28;
const LOG_NODE: u8 = 0x29;
const SIGNATURES: u8 = 0x2a;
/// This key family is used from feature level 9 on.
const STORAGE: u8 = 0x2b;
/// This key family is used from feature level 10 on.
const IMPORT: u8 = 0x2c;
/// This key family is used from feature level 10 on.
const SITES: u8 = 0x2d;
/// This key family is used from feature level 10 on.
const RESENT: u8 = 0x2e;
const ORGANISER: u8 = 0x2f;
const PROFILES: u8 = 0x30;
/// These key families are used from feature level 11 on.
const PAST_REGION: u8 = 0x31;
const PAST_STATION: u8 = 0x32;
const REMOVED: u8 = 0x33;
const CONFIRMERS: u8 = 0x34;
const CONFIRMATION: u8 = 0x35;
const FOLLOWERS: u8 = 0x36;
const WITHDRAWN: u8 = 0x37;
const CONTACT: u8 = 0x38;

/// Stands in place of a region's level if a scope is a station.
const STATION_SCOPE: u8 = u8::MAX;

/// The length in bytes of the keys in a key family. `None` for user name keys, whose length varies.
const fn length(family: u8) -> Option<usize> {
    const CODE: usize = 8;
    const REGION_CODE: usize = 1 + CODE;
    match family {
        LEDGER | LOG | SIGNATURES | STORAGE | SITES | ORGANISER | FOLLOWERS => Some(1),
        REGION | LOG_NODE => Some(1 + REGION_CODE),
        STATION | ACCOUNT | REQUEST_QUEUE | EPOCH | NODE | RESENT | REMOVED => Some(1 + CODE),
        PAST_REGION => Some(1 + REGION_CODE + 4),
        PAST_STATION => Some(1 + CODE + 4),
        CONTEST | SEAT_PLAN | PROFILES => Some(1 + CONTEST_ID_BYTES_MAX),
        SESSION | IMPORT => Some(1 + 16),
        TALLY | COMPLAINTS | SET_ASIDE => Some(1 + CONTEST_ID_BYTES_MAX + CODE),
        EVENT | COMPLAINT => Some(1 + CONTEST_ID_BYTES_MAX + CODE + 4),
        AGGREGATE | NEIGHBOURHOOD | EARLIER_RESULT => Some(1 + CONTEST_ID_BYTES_MAX + REGION_CODE),
        AMENDMENT => Some(1 + 1 + CONTEST_ID_BYTES_MAX + CODE + 2),
        AUDIT => Some(1 + CODE + 2 + 4),
        CHANGE | CONFIRMERS => Some(1 + CODE + 2),
        CONFIRMATION => Some(1 + 16 + 2),
        REQUEST => Some(1 + CODE + 16),
        CONTACT => Some(1 + REGION_CODE + CODE),
        ATTACHMENT | WITHDRAWN => Some(1 + 32),
        _ => None,
    }
}

// These assertions repeat the table in docs/developing/data-format.md. Changing one means a new data format.
const _: () = {
    assert!(matches!(length(REGION), Some(10)));
    assert!(matches!(length(STATION), Some(9)));
    assert!(matches!(length(CONTEST), Some(25)));
    assert!(matches!(length(SESSION), Some(17)));
    assert!(matches!(length(TALLY), Some(33)));
    assert!(matches!(length(EVENT), Some(37)));
    assert!(matches!(length(AGGREGATE), Some(34)));
    assert!(matches!(length(CHANGE), Some(11)));
    assert!(matches!(length(REQUEST), Some(25)));
    assert!(matches!(length(ATTACHMENT), Some(33)));
    assert!(matches!(length(NEIGHBOURHOOD), Some(34)));
    assert!(matches!(length(AUDIT), Some(15)));
    assert!(matches!(length(COMPLAINT), Some(37)));
    assert!(matches!(length(COMPLAINTS), Some(33)));
    assert!(LEDGER > ENTRY && ATTACHMENT < NEIGHBOURHOOD && AUDIT < EPOCH);
    assert!(EPOCH < COMPLAINT && COMPLAINT < COMPLAINTS && COMPLAINTS < ROWS_END[0]);
};

struct Key(Vec<u8>);

impl Key {
    fn of(family: u8) -> Self {
        let mut bytes = Vec::with_capacity(length(family).unwrap_or(1 + 64));
        bytes.push(family);
        Self(bytes)
    }

    fn with(mut self, part: &[u8]) -> Self {
        self.0.extend_from_slice(part);
        self
    }

    fn number(self, number: u64) -> Self {
        self.with(&number.to_be_bytes())
    }

    fn region(self, region: RegionCode) -> Self {
        self.with(&[region.level().number()]).number(region.number())
    }

    fn scope(self, scope: Scope) -> Self {
        match scope {
            Scope::Region(region) => self.region(region),
            Scope::Station(station) => self.with(&[STATION_SCOPE]).number(station.number()),
        }
    }

    /// One byte for the subject's kind, then its identifier, padded to the width of a contest identifier.
    fn subject(self, subject: Subject) -> Self {
        match subject {
            Subject::Contest(contest) => self.with(&[1]).with(contest.bytes()),
            Subject::Region(region) => self.with(&[2]).region(region).with(&[0; 15]),
            Subject::Station(station) => self.with(&[3]).number(station.number()).with(&[0; 16]),
        }
    }
}

pub(crate) fn entry(index: u64) -> Vec<u8> {
    Key::of(ENTRY).number(index).0
}

/// Exclusive upper bound of the log entries.
pub(crate) const ENTRIES_END: [u8; 1] = [ENTRY + 1];

pub(crate) fn entry_index(key: &[u8]) -> Option<u64> {
    let (family, index) = key.split_first()?;
    (*family == ENTRY).then_some(u64::from_be_bytes(index.try_into().ok()?))
}

pub(crate) fn hash_point(index: u64) -> Vec<u8> {
    let mut key = HASH_POINT.to_vec();
    key.extend_from_slice(&index.to_be_bytes());
    key
}

pub(crate) fn chain_block(number: u64) -> Vec<u8> {
    [&CHAIN[..], &number.to_be_bytes()].concat()
}

pub(crate) fn hash_point_index(key: &[u8]) -> Option<u64> {
    Some(u64::from_be_bytes(key.strip_prefix(&HASH_POINT)?.try_into().ok()?))
}

pub(crate) fn row(key: &RowKey) -> Vec<u8> {
    let key = match key {
        RowKey::Ledger => Key::of(LEDGER),
        RowKey::Region(code) => Key::of(REGION).region(*code),
        RowKey::Station(code) => Key::of(STATION).number(code.number()),
        RowKey::Contest(id) => Key::of(CONTEST).with(id.bytes()),
        RowKey::Account(id) => Key::of(ACCOUNT).number(id.0),
        RowKey::Username(name) => Key::of(USERNAME).with(name.as_bytes()),
        RowKey::Session(id) => Key::of(SESSION).with(&id.0),
        RowKey::Tally(contest, station) => Key::of(TALLY).with(contest.bytes()).number(station.number()),
        RowKey::Event(contest, station, event) => {
            Key::of(EVENT).with(contest.bytes()).number(station.number()).with(&event.to_be_bytes())
        }
        RowKey::Aggregate(contest, region) => Key::of(AGGREGATE).with(contest.bytes()).region(*region),
        RowKey::Change(index, item) => Key::of(CHANGE).number(*index).with(&item.to_be_bytes()),
        RowKey::Request(account, key) => Key::of(REQUEST).number(account.0).with(&key.0),
        RowKey::RequestQueue(sequence) => Key::of(REQUEST_QUEUE).number(*sequence),
        RowKey::Attachment(id) => Key::of(ATTACHMENT).with(&id.0),
        RowKey::Neighbourhood(contest, village) => {
            Key::of(NEIGHBOURHOOD).with(contest.bytes()).region(*village)
        }
        RowKey::Audit(index, item, number) => {
            Key::of(AUDIT).number(*index).with(&item.to_be_bytes()).with(&number.to_be_bytes())
        }
        RowKey::Epoch(epoch) => Key::of(EPOCH).number(*epoch),
        RowKey::Resent(epoch) => Key::of(RESENT).number(*epoch),
        RowKey::EarlierResult(contest, region) => {
            Key::of(EARLIER_RESULT).with(contest.bytes()).region(*region)
        }
        RowKey::SeatPlan(election) => Key::of(SEAT_PLAN).with(election.bytes()),
        RowKey::Amendment(subject, index, item) => {
            Key::of(AMENDMENT).subject(*subject).number(*index).with(&item.to_be_bytes())
        }
        RowKey::SetAside(contest, station) => {
            Key::of(SET_ASIDE).with(contest.bytes()).number(station.number())
        }
        RowKey::Log => Key::of(LOG),
        RowKey::LogNode(level, position) => Key::of(LOG_NODE).with(&[*level]).number(*position),
        RowKey::Signatures => Key::of(SIGNATURES),
        RowKey::Storage => Key::of(STORAGE),
        RowKey::Sites => Key::of(SITES),
        RowKey::Followers => Key::of(FOLLOWERS),
        RowKey::Withdrawn(id) => Key::of(WITHDRAWN).with(&id.0),
        RowKey::Contact(scope, id) => Key::of(CONTACT).scope(*scope).number(id.0),
        RowKey::Organiser => Key::of(ORGANISER),
        RowKey::Profiles(contest) => Key::of(PROFILES).with(contest.bytes()),
        RowKey::PastRegion(code, closing) => Key::of(PAST_REGION).region(*code).with(&closing.to_be_bytes()),
        RowKey::PastStation(code, closing) => {
            Key::of(PAST_STATION).number(code.number()).with(&closing.to_be_bytes())
        }
        RowKey::Confirmers(index, item) => Key::of(CONFIRMERS).number(*index).with(&item.to_be_bytes()),
        RowKey::Confirmation(import, index, item) => {
            Key::of(CONFIRMATION).with(&import.0).number(*index).with(&item.to_be_bytes())
        }
        RowKey::Removed(number) => Key::of(REMOVED).number(*number),
        RowKey::Import(import, index) => Key::of(IMPORT).with(&import.0).number(*index),
        RowKey::Node(node) => Key::of(NODE).number(node.0),
        RowKey::Complaint(contest, station, number) => {
            Key::of(COMPLAINT).with(contest.bytes()).number(station.number()).with(&number.to_be_bytes())
        }
        RowKey::Complaints(station, contest) => {
            Key::of(COMPLAINTS).number(station.number()).with(contest.bytes())
        }
    };
    key.0
}

/// The unread rest of a key.
struct Parts<'a>(&'a [u8]);

impl Parts<'_> {
    fn take<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (part, rest) = self.0.split_first_chunk::<N>()?;
        self.0 = rest;
        Some(*part)
    }

    fn number(&mut self) -> Option<u64> {
        self.take().map(u64::from_be_bytes)
    }

    fn region(&mut self) -> Option<RegionCode> {
        let [level] = self.take()?;
        RegionCode::new(Level::from_number(level)?, self.number()?)
    }

    fn station(&mut self) -> Option<StationCode> {
        StationCode::new(self.number()?)
    }

    fn scope(&mut self) -> Option<Scope> {
        let Some(rest) = self.0.strip_prefix(&[STATION_SCOPE]) else {
            return self.region().map(Scope::Region);
        };
        self.0 = rest;
        self.station().map(Scope::Station)
    }

    fn contest(&mut self) -> Option<ContestId> {
        ContestId::from_bytes(self.take()?)
    }

    fn subject(&mut self) -> Option<Subject> {
        match self.take()? {
            [1] => self.contest().map(Subject::Contest),
            [2] => self.region().filter(|_| self.take() == Some([0; 15])).map(Subject::Region),
            [3] => self.station().filter(|_| self.take() == Some([0; 16])).map(Subject::Station),
            _ => None,
        }
    }
}

pub(crate) fn parse_row(bytes: &[u8]) -> Option<RowKey> {
    let (family, rest) = bytes.split_first()?;
    if *family != USERNAME && length(*family)? != bytes.len() {
        return None;
    }
    let mut parts = Parts(rest);
    Some(match *family {
        LEDGER => RowKey::Ledger,
        REGION => RowKey::Region(parts.region()?),
        STATION => RowKey::Station(parts.station()?),
        CONTEST => RowKey::Contest(parts.contest()?),
        ACCOUNT => RowKey::Account(AccountId(parts.number()?)),
        USERNAME => RowKey::Username(String::from_utf8(rest.to_vec()).ok()?),
        SESSION => RowKey::Session(SessionId(parts.take()?)),
        TALLY => RowKey::Tally(parts.contest()?, parts.station()?),
        EVENT => RowKey::Event(parts.contest()?, parts.station()?, u32::from_be_bytes(parts.take()?)),
        AGGREGATE => RowKey::Aggregate(parts.contest()?, parts.region()?),
        CHANGE => RowKey::Change(parts.number()?, u16::from_be_bytes(parts.take()?)),
        REQUEST => RowKey::Request(AccountId(parts.number()?), RequestKey(parts.take()?)),
        REQUEST_QUEUE => RowKey::RequestQueue(parts.number()?),
        ATTACHMENT => RowKey::Attachment(AttachmentId(parts.take()?)),
        NEIGHBOURHOOD => RowKey::Neighbourhood(parts.contest()?, parts.region()?),
        AUDIT => RowKey::Audit(
            parts.number()?,
            u16::from_be_bytes(parts.take()?),
            u32::from_be_bytes(parts.take()?),
        ),
        EPOCH => RowKey::Epoch(parts.number()?),
        RESENT => RowKey::Resent(parts.number()?),
        EARLIER_RESULT => RowKey::EarlierResult(parts.contest()?, parts.region()?),
        SEAT_PLAN => RowKey::SeatPlan(parts.contest()?),
        AMENDMENT => RowKey::Amendment(parts.subject()?, parts.number()?, u16::from_be_bytes(parts.take()?)),
        SET_ASIDE => RowKey::SetAside(parts.contest()?, parts.station()?),
        LOG => RowKey::Log,
        LOG_NODE => RowKey::LogNode(u8::from_be_bytes(parts.take()?), parts.number()?),
        SIGNATURES => RowKey::Signatures,
        STORAGE => RowKey::Storage,
        SITES => RowKey::Sites,
        FOLLOWERS => RowKey::Followers,
        CONTACT => RowKey::Contact(parts.scope()?, AccountId(parts.number()?)),
        WITHDRAWN => RowKey::Withdrawn(AttachmentId(parts.take()?)),
        ORGANISER => RowKey::Organiser,
        PROFILES => RowKey::Profiles(parts.contest()?),
        PAST_REGION => RowKey::PastRegion(parts.region()?, u32::from_be_bytes(parts.take()?)),
        PAST_STATION => RowKey::PastStation(parts.station()?, u32::from_be_bytes(parts.take()?)),
        REMOVED => RowKey::Removed(parts.number()?),
        CONFIRMERS => RowKey::Confirmers(parts.number()?, u16::from_be_bytes(parts.take()?)),
        CONFIRMATION => {
            RowKey::Confirmation(ImportId(parts.take()?), parts.number()?, u16::from_be_bytes(parts.take()?))
        }
        IMPORT => RowKey::Import(ImportId(parts.take()?), parts.number()?),
        NODE => RowKey::Node(NodeId(parts.number()?)),
        COMPLAINT => RowKey::Complaint(parts.contest()?, parts.station()?, u32::from_be_bytes(parts.take()?)),
        COMPLAINTS => RowKey::Complaints(parts.station()?, parts.contest()?),
        _ => return None,
    })
}

/// Whether a row counts as content: data that restore and recovery leave unchanged. All rows do, except the ledger,
/// sessions, epoch records, the records of each node's release and site, and the transparency log.
pub(crate) fn is_content(key: &[u8]) -> bool {
    key.first().is_some_and(|family| {
        ![LEDGER, SESSION, EPOCH, NODE, LOG, LOG_NODE, SIGNATURES, SITES, FOLLOWERS].contains(family)
    })
}

/// Whether the row is the current form of a station.
pub(crate) fn is_tally(key: &[u8]) -> bool {
    key.first() == Some(&TALLY)
}

/// The keys that bulk work is likely to look up after this one: the rest of its district, or all of its log entry or import.
/// The range is narrow, so that a scan never walks over many deleted rows.
pub(crate) fn neighbours(key: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    /// The station codes that begin with the digits of one district.
    const DISTRICT_CODES: u64 = 10_000_000;
    let (before, step) = match *key.first()? {
        STATION => (1, DISTRICT_CODES),
        TALLY | EVENT | SET_ASIDE => (1 + CONTEST_ID_BYTES_MAX, DISTRICT_CODES),
        CHANGE | CONFIRMERS | IMPORT => (1, 1),
        _ => return None,
    };
    let (prefix, rest) = key.split_at_checked(before)?;
    let number = Parts(rest).number()?;
    let end = number.checked_div(step)?.checked_add(1)?.checked_mul(step)?;
    Some([number, end].map(|number| [prefix, &number.to_be_bytes()].concat()).into())
}

/// The exclusive upper bound of a range whose last key is `key`: the key with a zero byte appended.
pub(crate) fn after(mut key: Vec<u8>) -> Vec<u8> {
    key.push(0);
    key
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One key of each family, in the order of the `RowKey` variants.
    fn samples() -> Vec<RowKey> {
        let contest = ContestId::parse("pdpr-3101").unwrap();
        let station = StationCode::parse("3175091001087").unwrap();
        let region = RegionCode::parse("317509").unwrap();
        vec![
            RowKey::Ledger,
            RowKey::Region(region),
            RowKey::Station(station),
            RowKey::Contest(contest),
            RowKey::Account(AccountId(7)),
            RowKey::Username("petugas.1".to_owned()),
            RowKey::Session(SessionId([9; 16])),
            RowKey::Tally(contest, station),
            RowKey::Event(contest, station, 3),
            RowKey::Aggregate(contest, region),
            RowKey::Change(70, 2),
            RowKey::Request(AccountId(7), RequestKey([4; 16])),
            RowKey::RequestQueue(12),
            RowKey::Attachment(AttachmentId([3; 32])),
            RowKey::Neighbourhood(contest, RegionCode::parse("3175091001").unwrap()),
            RowKey::Audit(70, 2, 5),
            RowKey::Epoch(2),
            RowKey::Complaint(contest, station, 3),
            RowKey::Complaints(station, contest),
            RowKey::Node(NodeId(3)),
            RowKey::SeatPlan(ContestId::LAST),
            RowKey::Amendment(Subject::Contest(contest), 70, 2),
            RowKey::Amendment(Subject::Region(region), 70, 2),
            RowKey::Amendment(Subject::Station(station), 70, 2),
            RowKey::SetAside(contest, station),
            RowKey::EarlierResult(contest, region),
            RowKey::Log,
            RowKey::LogNode(1, 300),
            RowKey::Signatures,
            RowKey::Storage,
            RowKey::Import(ImportId([5; 8]), 70),
            RowKey::Sites,
            RowKey::Resent(2),
            RowKey::Organiser,
            RowKey::Profiles(contest),
            RowKey::PastRegion(region, 1),
            RowKey::PastStation(station, 1),
            RowKey::Removed(0),
            RowKey::Confirmers(1, 2),
            RowKey::Confirmation(ImportId([1; 8]), 1, 2),
            RowKey::Followers,
            RowKey::Withdrawn(AttachmentId([3; 32])),
            RowKey::Contact(Scope::Region(RegionCode::NATION), AccountId(9)),
            RowKey::Contact(Scope::parse("1101012001").unwrap(), AccountId(2)),
            RowKey::Contact(Scope::parse("1101012001001").unwrap(), AccountId(1)),
        ]
    }

    #[test]
    fn row_keys_round_trip_and_sort_in_enum_order() {
        let encoded: Vec<Vec<u8>> = samples().iter().map(row).collect();
        assert!(encoded.is_sorted());
        for (key, bytes) in samples().iter().zip(&encoded) {
            assert_eq!(parse_row(bytes).as_ref(), Some(key));
            assert!(bytes.as_slice() >= ROWS_FIRST.as_slice() && bytes.as_slice() < ROWS_END.as_slice());
            let longer = after(bytes.clone());
            assert_ne!(parse_row(&longer).as_ref(), Some(key), "left-over bytes are refused");
        }
    }

    #[test]
    fn index_keys_round_trip_and_sort_numerically() {
        assert!(entry(255) < entry(256));
        assert!(entry(u64::MAX).as_slice() < ENTRIES_END.as_slice());
        assert_eq!(entry_index(&entry(77)), Some(77));
        assert_eq!(hash_point_index(&hash_point(3_000)), Some(3_000));
    }
}
