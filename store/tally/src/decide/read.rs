//! Typed access to the rows of a working set.
//!
//! Invariant: a row whose kind does not match its key is reported like a missing row.

use alloc::borrow::ToOwned;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::account::{Account, Session};
use crate::aggregate::Aggregate;
use crate::complaint::{Complaint, Complaints};
use crate::contest::Contest;
use crate::earlier::EarlierResult;
use crate::ids::{AccountId, AttachmentId, ContestId, NodeId, RequestKey, SessionId};
use crate::log::{FeedPosition, LogState, Signatures};
use crate::neighbourhood::Neighbourhood;
use crate::region::{Region, RegionCode, StationCode};
use crate::row::{
    Change, Ledger, MissingRow, NodeRelease, QueuedRequest, RequestRecord, Row, RowKey, RowMap, WorkingSet,
};
use crate::seats::SeatPlan;
use crate::station::{Event, Station, Tally};

/// Looks up a row and unwraps its variant; `None` if there is no row.
macro_rules! row_of {
    ($rows:expr, $key:expr, $kind:ident) => {{
        let key = $key;
        match $rows.get(&key)? {
            None => Ok(None),
            Some(Row::$kind(row)) => Ok(Some(row)),
            Some(_) => Err(MissingRow(key)),
        }
    }};
}

impl WorkingSet {
    /// The ledger, or the default for a new history.
    pub(crate) fn ledger(&self) -> Result<Ledger, MissingRow> {
        row_of!(self, RowKey::Ledger, Ledger)
            .map(|ledger: Option<&Ledger>| ledger.cloned().unwrap_or_default())
    }

    pub(crate) fn region(&self, code: RegionCode) -> Result<Option<&Region>, MissingRow> {
        row_of!(self, RowKey::Region(code), Region)
    }

    pub(crate) fn station(&self, code: StationCode) -> Result<Option<&Station>, MissingRow> {
        row_of!(self, RowKey::Station(code), Station)
    }

    pub(crate) fn contest(&self, id: ContestId) -> Result<Option<&Contest>, MissingRow> {
        row_of!(self, RowKey::Contest(id), Contest)
    }

    pub(crate) fn contests_at(&self, station: StationCode) -> Result<&[Arc<Contest>], MissingRow> {
        self.contests_at
            .get(&station.village())
            .map(Vec::as_slice)
            .ok_or(MissingRow(RowKey::Station(station)))
    }

    pub(crate) fn log(&self) -> Result<Option<&LogState>, MissingRow> {
        row_of!(self, RowKey::Log, Log)
    }

    pub(crate) fn signatures(&self) -> Result<Option<&Signatures>, MissingRow> {
        let row: Option<&Arc<Signatures>> = row_of!(self, RowKey::Signatures, Signatures)?;
        Ok(row.map(Arc::as_ref))
    }

    pub(crate) fn feed(&self) -> &[(FeedPosition, Change)] {
        &self.feed
    }

    pub(crate) fn change(&self, index: u64, item: u16) -> Result<Option<&Change>, MissingRow> {
        row_of!(self, RowKey::Change(index, item), Change)
    }

    pub(crate) fn set_aside(
        &self,
        contest: ContestId,
        station: StationCode,
    ) -> Result<Option<&Tally>, MissingRow> {
        row_of!(self, RowKey::SetAside(contest, station), SetAside)
    }

    pub(crate) fn earlier_result(
        &self,
        contest: ContestId,
        region: RegionCode,
    ) -> Result<Option<&EarlierResult>, MissingRow> {
        row_of!(self, RowKey::EarlierResult(contest, region), EarlierResult)
    }

    pub(crate) fn seat_plan(&self, election: ContestId) -> Result<Option<&SeatPlan>, MissingRow> {
        row_of!(self, RowKey::SeatPlan(election), SeatPlan)
    }

    pub(crate) fn account(&self, id: AccountId) -> Result<Option<&Account>, MissingRow> {
        row_of!(self, RowKey::Account(id), Account)
    }

    pub(crate) fn username(&self, name: &str) -> Result<Option<AccountId>, MissingRow> {
        row_of!(self, RowKey::Username(name.to_owned()), Username).map(|id: Option<&AccountId>| id.copied())
    }

    pub(crate) fn session(&self, id: SessionId) -> Result<Option<&Session>, MissingRow> {
        row_of!(self, RowKey::Session(id), Session)
    }

    pub(crate) fn node(&self, id: NodeId) -> Result<Option<&NodeRelease>, MissingRow> {
        row_of!(self, RowKey::Node(id), Node)
    }

    pub(crate) fn tally(
        &self,
        contest: ContestId,
        station: StationCode,
    ) -> Result<Option<&Tally>, MissingRow> {
        row_of!(self, RowKey::Tally(contest, station), Tally)
    }

    pub(crate) fn event(
        &self,
        contest: ContestId,
        station: StationCode,
        sequence: u32,
    ) -> Result<Option<&Event>, MissingRow> {
        row_of!(self, RowKey::Event(contest, station, sequence), Event)
    }

    pub(crate) fn aggregate(
        &self,
        contest: ContestId,
        region: RegionCode,
    ) -> Result<Option<&Aggregate>, MissingRow> {
        row_of!(self, RowKey::Aggregate(contest, region), Aggregate)
    }

    pub(crate) fn request(
        &self,
        account: AccountId,
        key: RequestKey,
    ) -> Result<Option<&RequestRecord>, MissingRow> {
        row_of!(self, RowKey::Request(account, key), Request)
    }

    pub(crate) fn attachment(&self, id: AttachmentId) -> Result<Option<&Change>, MissingRow> {
        row_of!(self, RowKey::Attachment(id), Attachment)
    }

    pub(crate) fn neighbourhood(
        &self,
        contest: ContestId,
        village: RegionCode,
    ) -> Result<Option<&Neighbourhood>, MissingRow> {
        row_of!(self, RowKey::Neighbourhood(contest, village), Neighbourhood)
    }

    pub(crate) fn complaint(
        &self,
        contest: ContestId,
        station: StationCode,
        number: u32,
    ) -> Result<Option<&Complaint>, MissingRow> {
        row_of!(self, RowKey::Complaint(contest, station, number), Complaint)
    }

    pub(crate) fn complaints(
        &self,
        station: StationCode,
        contest: ContestId,
    ) -> Result<Option<Complaints>, MissingRow> {
        let counts: Option<&Complaints> = row_of!(self, RowKey::Complaints(station, contest), Complaints)?;
        Ok(counts.copied())
    }

    pub(crate) fn queued_request(&self, sequence: u64) -> Result<Option<&QueuedRequest>, MissingRow> {
        row_of!(self, RowKey::RequestQueue(sequence), RequestQueue)
    }
}

/// The loaded rows with a decision's pending changes applied.
#[derive(Clone, Copy)]
pub(super) struct DraftRows<'a> {
    pub(super) changed: &'a RowMap<Option<Arc<Row>>>,
    pub(super) loaded: &'a WorkingSet,
}

impl<'a> DraftRows<'a> {
    fn get(self, key: &RowKey) -> Result<Option<&'a Row>, MissingRow> {
        self.changed.get(key).map_or_else(|| self.loaded.get(key), |row| Ok(row.as_deref()))
    }

    pub(super) fn region(self, code: RegionCode) -> Result<Option<&'a Region>, MissingRow> {
        row_of!(self, RowKey::Region(code), Region)
    }

    pub(super) fn aggregate(
        self,
        contest: ContestId,
        region: RegionCode,
    ) -> Result<Option<&'a Aggregate>, MissingRow> {
        row_of!(self, RowKey::Aggregate(contest, region), Aggregate)
    }

    pub(super) fn neighbourhood(
        self,
        contest: ContestId,
        village: RegionCode,
    ) -> Result<Option<&'a Neighbourhood>, MissingRow> {
        row_of!(self, RowKey::Neighbourhood(contest, village), Neighbourhood)
    }

    pub(super) fn event(
        self,
        contest: ContestId,
        station: StationCode,
        sequence: u32,
    ) -> Result<Option<&'a Event>, MissingRow> {
        row_of!(self, RowKey::Event(contest, station, sequence), Event)
    }

    pub(super) fn attachment(self, id: AttachmentId) -> Result<Option<&'a Change>, MissingRow> {
        row_of!(self, RowKey::Attachment(id), Attachment)
    }
}
