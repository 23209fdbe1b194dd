//! The state at one log index, as the HTTP side reads it.

use std::sync::Arc;

use tally::account::{Account, Session};
use tally::aggregate::Aggregate;
use tally::audit::AuditRecord;
use tally::complaint::{Complaint, Complaints};
use tally::contest::Contest;
use tally::election::Catalog;
use tally::ids::{AccountId, AttachmentId, ContestId, RequestKey, SessionId};
use tally::region::{Region, RegionCode, StationCode};
use tally::row::{Ledger, RequestRecord, Row, RowKey};
use tally::seats::SeatPlan;
use tally::station::{Event, Station, Tally};

use super::{AuditPlace, ComplaintPlace, Confirmed, OpenComplaints, ReadError};

/// One page of the change feed.
#[derive(Clone, Debug, Default)]
pub struct ChangePage {
    /// Events in log order with the station and contest they belong to; an index is never split.
    pub changes: Vec<ChangeEntry>,
    /// Last log index that was checked.
    pub next_after: u64,
}

/// One event of the change feed.
#[derive(Clone, Debug)]
pub struct ChangeEntry {
    /// The contest.
    pub contest: ContestId,
    /// The station.
    pub station: StationCode,
    /// What happened.
    pub event: Event,
    /// The form at the event's revision, for events that carry none themselves.
    pub form: tally::form::Form,
}

/// A consistent view of the state at one index. Calls are short reads of memory or local disk.
pub trait StateView: Send + Sync {
    /// Log index of the view.
    fn index(&self) -> u64;
    /// Since when the view is known to hold everything acknowledged by then; known before it was pinned.
    fn confirmed(&self) -> Confirmed;
    /// Where the public reaches this node, without a slash at the end: for what is read away from its pages.
    fn public_url(&self) -> &str;
    /// The same for the whole cluster, so that a page that names it is equal on all nodes.
    fn site_url(&self) -> String {
        self.public_url().to_owned()
    }
    /// The ledger row.
    fn ledger(&self) -> Result<Ledger, ReadError>;
    /// All contests that are not retired, by id.
    fn contests(&self) -> Result<Vec<Arc<Contest>>, ReadError>;
    /// One contest.
    fn contest(&self, contest: &ContestId) -> Result<Option<Arc<Contest>>, ReadError>;
    /// The contests by place, and the sums of elections.
    fn catalog(&self) -> &Catalog;
    /// The seats of an election.
    fn seat_plan(&self, election: &ContestId) -> Result<Option<SeatPlan>, ReadError>;
    /// One region.
    fn region(&self, region: RegionCode) -> Result<Option<Region>, ReadError>;
    /// The regions right below that are not dissolved, by code.
    fn regions_below(&self, region: RegionCode) -> Result<Vec<Region>, ReadError>;
    /// One station.
    fn station(&self, station: StationCode) -> Result<Option<Station>, ReadError>;
    /// The stations of a village that are not withdrawn, by code.
    fn stations_of(&self, village: RegionCode) -> Result<Vec<Station>, ReadError>;
    /// The rows from one key to another, both included; at most `limit`. For what the lists above leave out.
    fn range(&self, first: &RowKey, last: &RowKey, limit: usize) -> Result<Vec<(RowKey, Row)>, ReadError>;
    /// The current form of a station.
    fn tally(&self, contest: &ContestId, station: StationCode) -> Result<Option<Tally>, ReadError>;
    /// The current forms of a village's stations, by code.
    fn tallies_of(
        &self,
        contest: &ContestId,
        village: RegionCode,
    ) -> Result<Vec<(StationCode, Tally)>, ReadError>;
    /// The history of a form, oldest first.
    fn events(&self, contest: &ContestId, station: StationCode) -> Result<Vec<Event>, ReadError>;
    /// One event of a form, from 1.
    fn event(
        &self,
        contest: &ContestId,
        station: StationCode,
        event: u32,
    ) -> Result<Option<Event>, ReadError>;
    /// The sums of a region; `None` while nothing was reported below it.
    fn aggregate(&self, contest: &ContestId, region: RegionCode) -> Result<Option<Aggregate>, ReadError>;
    /// The sums of the regions right below, by code; regions without forms are left out.
    fn aggregates_below(
        &self,
        contest: &ContestId,
        region: RegionCode,
    ) -> Result<Vec<(RegionCode, Aggregate)>, ReadError>;
    /// Events after a log index, at least one whole index if there is any.
    fn changes(&self, after: u64, limit: usize) -> Result<ChangePage, ReadError>;
    /// An account by number.
    fn account(&self, account: AccountId) -> Result<Option<Account>, ReadError>;
    /// An account by name.
    fn account_named(&self, username: &str) -> Result<Option<Account>, ReadError>;
    /// Accounts whose name begins with a prefix, by name, beginning after one; at most `limit`.
    fn accounts_named(&self, prefix: &str, after: &str, limit: usize) -> Result<Vec<Account>, ReadError>;
    /// Sessions in the order of their identifiers, beginning after one; at most `limit`, over ones among them.
    fn sessions(&self, after: Option<SessionId>, limit: usize) -> Result<Vec<Session>, ReadError>;
    /// Lines of the audit log, oldest first, beginning after one; at most `limit`.
    fn audit(
        &self,
        after: Option<AuditPlace>,
        limit: usize,
    ) -> Result<Vec<(AuditPlace, AuditRecord)>, ReadError>;
    /// A session.
    fn session(&self, session: SessionId) -> Result<Option<Session>, ReadError>;
    /// What was answered to a request.
    fn request(&self, account: AccountId, key: RequestKey) -> Result<Option<RequestRecord>, ReadError>;
    /// The complaints about a form with their numbers, oldest first.
    fn complaints(
        &self,
        contest: &ContestId,
        station: StationCode,
    ) -> Result<Vec<(u32, Complaint)>, ReadError>;
    /// How many complaints about a form there are.
    fn complaint_counts(&self, contest: &ContestId, station: StationCode) -> Result<Complaints, ReadError>;
    /// Complaints of a region that wait for an answer, after a place: whole forms, until there are `limit` or more.
    fn open_complaints(
        &self,
        region: RegionCode,
        after: Option<ComplaintPlace>,
        limit: usize,
    ) -> Result<OpenComplaints, ReadError>;
    /// Whether an accepted form names an attachment.
    fn names_attachment(&self, id: AttachmentId) -> Result<bool, ReadError>;
}
