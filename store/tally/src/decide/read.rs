//! Typed access to the rows that a decision reads.
//!
//! Invariant: a row whose kind does not match its key is an error, never a silent `None`.

use alloc::borrow::ToOwned;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::RefCell;

use typed_arena::Arena;

use crate::account::{Account, Session};
use crate::aggregate::Aggregate;
use crate::complaint::{Complaint, Complaints};
use crate::contest::Contest;
use crate::earlier::EarlierResult;
use crate::ids::{AccountId, AttachmentId, ContestId, ImportId, NodeId, RequestKey, SessionId};
use crate::log::{FeedPosition, LogState, Signatures};
use crate::neighbourhood::Neighbourhood;
use crate::region::{Region, RegionCode, StationCode};
use crate::row::{Change, Ledger, NodeRelease, QueuedRequest, RequestRecord, Row, RowKey, RowMap};
use crate::seats::SeatPlan;
use crate::state::{Contests, RowError, State};
use crate::station::{Event, Station, Tally};

/// Initial capacity of a `Reader`, in rows. The decision on a form without photos reads this many rows.
const FORM_ROWS: usize = 12;

/// Reads the state for one decision. It keeps every row that it has returned, so that the rules can hold references.
pub(super) struct Reader<'s> {
    state: RefCell<&'s mut dyn State>,
    kept: Arena<Arc<Row>>,
    /// Caches the contests of the last requested village, because a lookup scans all contests.
    village: RefCell<Option<(RegionCode, Vec<Arc<Contest>>)>>,
}

/// A `dyn` interface to a [`Reader`] that hides its lifetime parameter.
trait Source {
    fn get(&self, key: &RowKey) -> Result<Option<&Row>, RowError>;
    fn contests(&self) -> Contests;
    fn contests_at(&self, village: RegionCode) -> Vec<Arc<Contest>>;
    fn feed(&self, first: FeedPosition, limit: usize) -> Result<Vec<(FeedPosition, Change)>, RowError>;
}

impl<'s> Reader<'s> {
    pub(super) fn new(state: &'s mut dyn State) -> Self {
        Self {
            state: RefCell::new(state),
            kept: Arena::with_capacity(FORM_ROWS),
            village: RefCell::default(),
        }
    }

    pub(super) const fn rows(&self) -> Rows<'_> {
        Rows { source: self, changed: None }
    }
}

impl Source for Reader<'_> {
    fn get(&self, key: &RowKey) -> Result<Option<&Row>, RowError> {
        Ok(self.state.borrow_mut().row(key)?.map(|row| &**self.kept.alloc(row)))
    }

    fn contests(&self) -> Contests {
        self.state.borrow().contests()
    }

    fn contests_at(&self, village: RegionCode) -> Vec<Arc<Contest>> {
        let search = || {
            let above: Vec<RegionCode> = village.ancestry().collect();
            let is_held =
                |contest: &&Arc<Contest>| contest.regions.iter().any(|region| above.contains(region));
            (village, self.state.borrow().contests().values().filter(is_held).cloned().collect())
        };
        let mut last = self.village.borrow_mut();
        last.take_if(|(known, _)| *known != village);
        last.get_or_insert_with(search).1.clone()
    }

    fn feed(&self, first: FeedPosition, limit: usize) -> Result<Vec<(FeedPosition, Change)>, RowError> {
        self.state.borrow_mut().feed(first, limit)
    }
}

/// A view of the rows, either as they were before the decision or with the draft's changes applied.
#[derive(Clone, Copy)]
pub(super) struct Rows<'a> {
    source: &'a dyn Source,
    changed: Option<&'a RowMap<Option<Arc<Row>>>>,
}

/// Defines a getter for each kind of row. A getter returns `None` if the row does not exist.
macro_rules! typed_rows {
    ($($name:ident($($part:ident: $part_type:ty),*) -> $row:ty = $kind:ident, $key:expr;)*) => {$(
        pub(super) fn $name(self, $($part: $part_type),*) -> Result<Option<&'a $row>, RowError> {
            let key = $key;
            match self.get(&key)? {
                None => Ok(None),
                Some(Row::$kind(row)) => Ok(Some(row)),
                Some(_) => Err(RowError(key)),
            }
        }
    )*};
}

impl<'a> Rows<'a> {
    pub(super) const fn with(self, changed: &'a RowMap<Option<Arc<Row>>>) -> Self {
        Self { changed: Some(changed), ..self }
    }

    pub(super) fn get(self, key: &RowKey) -> Result<Option<&'a Row>, RowError> {
        let drafted = self.changed.and_then(|changed| changed.get(key));
        drafted.map_or_else(|| self.source.get(key), |row| Ok(row.as_deref()))
    }

    /// All contests, including retired ones.
    pub(super) fn contests(self) -> Contests {
        let mut contests = self.source.contests();
        for row in self.changed.into_iter().flat_map(RowMap::values) {
            if let Some(Row::Contest(contest)) = row.as_deref() {
                Arc::make_mut(&mut contests).insert(contest.id, Arc::clone(contest));
            }
        }
        contests
    }

    /// The contests whose regions contain a station, including retired ones.
    pub(super) fn contests_at(self, station: StationCode) -> Vec<Arc<Contest>> {
        self.source.contests_at(station.village())
    }

    pub(super) fn feed(
        self,
        first: FeedPosition,
        limit: usize,
    ) -> Result<Vec<(FeedPosition, Change)>, RowError> {
        self.source.feed(first, limit)
    }

    typed_rows! {
        ledger() -> Ledger = Ledger, RowKey::Ledger;
        region(code: RegionCode) -> Region = Region, RowKey::Region(code);
        station(code: StationCode) -> Station = Station, RowKey::Station(code);
        contest(id: ContestId) -> Contest = Contest, RowKey::Contest(id);
        resent(epoch: u64) -> crate::epoch::ResentCounts = Resent, RowKey::Resent(epoch);
        removed(number: u64) -> crate::removed::RemovedForm = Removed, RowKey::Removed(number);
        confirmers(index: u64, item: u16) -> [ImportId] = Confirmers, RowKey::Confirmers(index, item);
        import_owner(import: ImportId) -> AccountId = Import, RowKey::Import(import, 0);
        log() -> LogState = Log, RowKey::Log;
        storage() -> crate::storage::StorageChoice = Storage, RowKey::Storage;
        sites() -> crate::sites::Sites = Sites, RowKey::Sites;
        followers() -> crate::followers::Followers = Followers, RowKey::Followers;
        organiser() -> crate::organiser::Organiser = Organiser, RowKey::Organiser;
        profiles(contest: ContestId) -> [crate::organiser::Profile] = Profiles, RowKey::Profiles(contest);
        signatures() -> Signatures = Signatures, RowKey::Signatures;
        change(index: u64, item: u16) -> Change = Change, RowKey::Change(index, item);
        seat_plan(election: ContestId) -> SeatPlan = SeatPlan, RowKey::SeatPlan(election);
        account(id: AccountId) -> Account = Account, RowKey::Account(id);
        username(name: &str) -> AccountId = Username, RowKey::Username(name.to_owned());
        session(id: SessionId) -> Session = Session, RowKey::Session(id);
        node(id: NodeId) -> NodeRelease = Node, RowKey::Node(id);
        attachment(id: AttachmentId) -> Change = Attachment, RowKey::Attachment(id);
        contact(scope: crate::account::Scope, id: AccountId) -> crate::contact::Contact
            = Contact, RowKey::Contact(scope, id);
        withdrawn(id: AttachmentId) -> Change = Withdrawn, RowKey::Withdrawn(id);
        request(account: AccountId, key: RequestKey) -> RequestRecord = Request, RowKey::Request(account, key);
        queued_request(sequence: u64) -> QueuedRequest = RequestQueue, RowKey::RequestQueue(sequence);
        tally(contest: ContestId, station: StationCode) -> Tally = Tally, RowKey::Tally(contest, station);
        set_aside(contest: ContestId, station: StationCode) -> Tally = SetAside, RowKey::SetAside(contest, station);
        aggregate(contest: ContestId, region: RegionCode) -> Aggregate = Aggregate, RowKey::Aggregate(contest, region);
        event(contest: ContestId, station: StationCode, sequence: u32) -> Event
            = Event, RowKey::Event(contest, station, sequence);
        earlier_result(contest: ContestId, region: RegionCode) -> EarlierResult
            = EarlierResult, RowKey::EarlierResult(contest, region);
        neighbourhood(contest: ContestId, village: RegionCode) -> Neighbourhood
            = Neighbourhood, RowKey::Neighbourhood(contest, village);
        complaint(contest: ContestId, station: StationCode, number: u32) -> Complaint
            = Complaint, RowKey::Complaint(contest, station, number);
        complaints(station: StationCode, contest: ContestId) -> Complaints
            = Complaints, RowKey::Complaints(station, contest);
    }
}
