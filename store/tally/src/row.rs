//! The rows of the state and their keys. Applying a command reads and changes only these rows.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::account::{Account, Scope, Session};
use crate::aggregate::Aggregate;
use crate::amendment::{AmendmentRecord, MasterData, Subject};
use crate::audit::AuditRecord;
use crate::complaint::{Complaint, Complaints};
use crate::contact::Contact;
use crate::contest::Contest;
use crate::earlier::EarlierResult;
use crate::epoch::{EpochRecord, ResentCounts};
use crate::followers::Followers;
use crate::ids::{
    AccountId, AttachmentId, ContestId, Fingerprint, ImportId, LogTime, NodeId, RequestKey, SessionId,
};
use crate::log::{FeedPosition, LogNode, LogState, Signatures};
use crate::neighbourhood::Neighbourhood;
use crate::organiser::{Organiser, Profile};
use crate::outcome::Outcome;
use crate::region::{Region, RegionCode, StationCode};
use crate::removed::RemovedForm;
use crate::seats::SeatPlan;
use crate::sites::Sites;
use crate::station::{Event, Station, Tally};
use crate::storage::StorageChoice;

/// Key of a row. The variants are in the same order as their key prefixes on disk.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum RowKey {
    /// The single row with the cluster's identity, feature level and counters. Every decision reads it.
    Ledger,
    Region(RegionCode),
    Station(StationCode),
    Contest(ContestId),
    Account(AccountId),
    /// Maps a user name to its account number.
    Username(String),
    Session(SessionId),
    /// The current form of a station in a contest.
    Tally(ContestId, StationCode),
    /// One event of a form's history, numbered from 1.
    Event(ContestId, StationCode, u32),
    Aggregate(ContestId, RegionCode),
    /// An entry of the change feed, keyed by log index and item. It points to an event.
    Change(u64, u16),
    /// The stored answer to a request.
    Request(AccountId, RequestKey),
    /// An entry in the expiry queue of idempotency records. The key is a sequence number, assigned in order of arrival.
    RequestQueue(u64),
    /// An attachment that an accepted form references.
    Attachment(AttachmentId),
    /// The summary of a village's forms.
    Neighbourhood(ContestId, RegionCode),
    /// A record of the audit log. The key is the Raft log index, the item in that entry, and the record's number within
    /// that item.
    Audit(u64, u16, u32),
    /// The record of how an epoch began. The first epoch has none.
    Epoch(u64),
    /// A complaint about a station's form. Each form's complaints are numbered from 1.
    Complaint(ContestId, StationCode, u32),
    /// Complaint counts. The station comes first, so that a region's counts are adjacent.
    Complaints(StationCode, ContestId),
    /// The release that a node runs; from feature level 2 on.
    Node(NodeId),
    /// The seats of an election. Exists from feature level 3 on.
    SeatPlan(ContestId),
    /// A change of master data, keyed by log index and item. From feature level 4 on.
    Amendment(Subject, u64, u16),
    /// The form of a withdrawn station, or a first report that was undone. Exists from feature level 4 on.
    SetAside(ContestId, StationCode),
    /// An earlier election's result in a region. This key exists from feature level 5 on.
    EarlierResult(ContestId, RegionCode),
    /// The transparency log. This key, `LogNode` and `Signatures` exist from feature level 7 on.
    Log,
    /// A hash of the transparency log's tree, by tile level and position.
    LogNode(u8, u64),
    /// The checkpoints, keys and witnesses of the transparency log.
    Signatures,
    /// The setting for where attachments are stored. This key exists from feature level 9 on.
    Storage,
    /// The log entry at this index has events or confirmations of this import. Index 0 names its owner. This key exists
    /// from feature level 10 on.
    Import(ImportId, u64),
    /// The sites of the nodes. This key exists from feature level 10 on.
    Sites,
    /// The writes that were resent during this epoch. This key exists from feature level 10 on.
    Resent(u64),
    /// The organisation that runs the count. This key exists from feature level 10 on.
    Organiser,
    /// The short names and portraits of a contest. This key exists from feature level 10 on.
    Profiles(ContestId),
    /// A region as it was at the closing with this number, stored by its first change after that. This key and the
    /// following ones exist from feature level 11 on.
    PastRegion(RegionCode, u32),
    /// The same for a station.
    PastStation(StationCode, u32),
    /// A form that a rehearsal's end removed, numbered from 0.
    Removed(u64),
    /// The imports that have confirmed the numbers of the event at this log index and item.
    Confirmers(u64, u16),
    /// A form that an import confirmed, at this log index and item.
    Confirmation(ImportId, u64, u16),
    /// The continuous backups that the cluster expects.
    Followers,
    /// An attachment that was withdrawn. It has no `Attachment` row.
    Withdrawn(AttachmentId),
    /// The holder of an account. The account's scope comes first, so that the contacts of a station are adjacent.
    Contact(Scope, AccountId),
}

/// A map of rows. It iterates in insertion order, so results do not depend on the hasher. A sorted map is too slow: it
/// would account for a quarter of the apply time.
pub type RowMap<V> = indexmap::IndexMap<RowKey, V, rustc_hash::FxBuildHasher>;

pub fn row_map<V>(rows: usize) -> RowMap<V> {
    RowMap::with_capacity_and_hasher(rows, rustc_hash::FxBuildHasher)
}

/// A row. Each variant goes with the [`RowKey`] of the same name.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Row {
    Ledger(Ledger),
    Region(Region),
    Station(Station),
    Contest(Arc<Contest>),
    Account(Account),
    /// The ID of the account that owns the user name in the row's key.
    Username(AccountId),
    Session(Session),
    Tally(Tally),
    Event(Event),
    Aggregate(Aggregate),
    Change(Change),
    Request(RequestRecord),
    RequestQueue(QueuedRequest),
    /// The first event that referenced the attachment.
    Attachment(Change),
    Neighbourhood(Neighbourhood),
    Audit(AuditRecord),
    Epoch(EpochRecord),
    Complaint(Complaint),
    Complaints(Complaints),
    Node(NodeRelease),
    SeatPlan(SeatPlan),
    Amendment(AmendmentRecord),
    /// A form that is out of the count. A restored station gets it back, unless it was undone.
    SetAside(Tally),
    EarlierResult(EarlierResult),
    Log(LogState),
    LogNode(LogNode),
    Signatures(Arc<Signatures>),
    Storage(StorageChoice),
    /// The account that ran the import.
    Import(AccountId),
    Sites(Sites),
    Followers(Followers),
    Resent(ResentCounts),
    Organiser(Arc<Organiser>),
    Profiles(Arc<[Profile]>),
    /// `None` if the region did not exist yet.
    PastRegion(Option<Region>),
    PastStation(Option<Station>),
    Removed(Box<RemovedForm>),
    Confirmers(Vec<ImportId>),
    Confirmation(Change),
    /// The first event that referenced the attachment. The end of a rehearsal may have removed that event.
    Withdrawn(Change),
    Contact(Contact),
}

/// The release that a node runs, recorded when it first started with that release.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NodeRelease {
    pub release: String,
    /// When the node first started with this release, by the leader's clock.
    pub since: LogTime,
}

/// The state's singleton row: the cluster's identity, feature level, last entry's timestamp and counters.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Ledger {
    /// Identifier of the cluster; zero until founded.
    pub cluster: [u8; 16],
    pub name: String,
    /// The current epoch, from 1; zero until the cluster is founded.
    pub epoch: u64,
    /// The active feature level. Levels start at 1.
    pub level: u32,
    /// Timestamp of the last log entry, as assigned by the leader.
    pub log_time: LogTime,
    /// Number of revisions accepted so far, which is also the next `leaf_index`.
    pub leaves: u64,
    /// Number of accounts created so far. The next account gets this number plus one.
    pub accounts: u64,
    /// Number of active accounts with the role super admin.
    pub super_admins: u64,
    pub next_node: NodeId,
    /// Sequence number of the oldest idempotency record.
    pub requests_first: u64,
    /// Sequence number that the next idempotency record will get.
    pub requests_next: u64,
    pub master_data: MasterData,
}

impl Ledger {
    /// Whether the store keeps the chain hash of each log entry.
    pub const fn has_chain(&self) -> bool {
        self.level >= crate::followers::FOLLOWERS_LEVEL
    }
}

/// Points to one event of a form's history.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Change {
    pub contest: ContestId,
    pub station: StationCode,
    /// The event's number in the form's history, from 1.
    pub event: u32,
}

impl Change {
    /// If the row belongs to the change feed, returns its feed position and its change. Otherwise returns `None`.
    pub const fn in_feed(key: &RowKey, row: &Row) -> Option<(FeedPosition, Self)> {
        if let (&RowKey::Change(index, item), &Row::Change(change)) = (key, row) {
            Some((FeedPosition { index, item }, change))
        } else {
            None
        }
    }
}

/// The stored answer to a request. The record is kept small, because the state holds at least a million of them.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RequestRecord {
    pub fingerprint: Fingerprint,
    /// The record's sequence number in the expiry queue.
    pub sequence: u64,
    pub answer: RememberedAnswer,
}

/// The answer stored in an idempotency record. A receipt is not stored, but rebuilt from the form's history. Other
/// outcomes are short, so they are stored whole.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RememberedAnswer {
    /// Points to an event in the form's history. The receipt is rebuilt from that event.
    Event(Change),
    /// Any other outcome, refusals included.
    Outcome(Outcome),
}

/// An entry in the expiry queue of idempotency records.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct QueuedRequest {
    pub account: AccountId,
    pub key: RequestKey,
    /// Log time at which the request was decided.
    pub at: LogTime,
}
