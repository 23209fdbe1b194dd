//! The queries of the state. Each is implemented once, on top of point reads and range scans of rows.
//!
//! Invariant: lists omit retired contests, dissolved regions and withdrawn stations. Lookups by code still find them.

mod audit;
mod changes;
mod complaints;

use alloc::borrow::ToOwned as _;
use alloc::format;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::ControlFlow;

pub use self::audit::AuditPosition;
pub use self::changes::{ChangeEntry, ChangePage};
pub use self::complaints::{ComplaintPosition, OpenComplaints};
use crate::account::{Account, Scope, Session};
use crate::aggregate::Aggregate;
use crate::audit::AuditRecord;
use crate::complaint::{Complaint, Complaints};
use crate::contact::Contact;
use crate::contest::Contest;
use crate::election::Catalog;
use crate::epoch::{EpochRecord, ResentCounts};
use crate::ids::{AccountId, AttachmentId, ContestId, NodeId, RequestKey, SessionId};
use crate::log::{LogState, Signatures};
use crate::organiser::{Organiser, Profile};
use crate::region::{Region, RegionCode, StationCode};
use crate::row::{Change, Ledger, NodeRelease, RequestRecord, Row, RowKey};
use crate::seats::SeatPlan;
use crate::shares::Shares;
use crate::station::{Event, Station, Tally};

/// Receives rows in key order until it returns `Break`.
pub type RowVisitor<'a> = dyn FnMut(RowKey, Row) -> ControlFlow<()> + 'a;

const NO_LIMIT: usize = usize::MAX;

/// Extracts the value from a `Row` of the given variant. A key always holds the same kind of row.
macro_rules! of_kind {
    ($row:expr, $kind:ident) => {
        match $row {
            Some(Row::$kind(row)) => Some(row),
            _ => None,
        }
    };
}

/// Calls `pick` on each row from `first` to `last`, both included, and collects the results. Stops at `limit` values.
fn collect<Q: StateQueries + ?Sized, T>(
    state: &Q,
    first: &RowKey,
    last: &RowKey,
    limit: usize,
    mut pick: impl FnMut(RowKey, Row) -> Option<T>,
) -> Result<Vec<T>, Q::Error> {
    let mut found = Vec::new();
    state.rows(first, last, &mut |key, row| {
        if found.len() >= limit {
            return ControlFlow::Break(());
        }
        found.extend(pick(key, row));
        ControlFlow::Continue(())
    })?;
    Ok(found)
}

/// Reads all forms of a region, and adds up their shares.
pub fn count_shares<Q: StateQueries + ?Sized>(
    state: &Q,
    contest: &ContestId,
    region: RegionCode,
) -> Result<Shares, Q::Error> {
    let mut shares = Shares::default();
    let Some((first, last)) = region.station_range() else { return Ok(shares) };
    state.rows(&RowKey::Tally(*contest, first), &RowKey::Tally(*contest, last), &mut |_, row| {
        if let Row::Tally(tally) = row {
            shares.add(Shares::of_tally(&tally));
        }
        ControlFlow::Continue(())
    })?;
    Ok(shares)
}

/// At most `limit` of the ids in the keys that `key_of` builds, starting after a cursor.
fn attachment_ids<Q: StateQueries + ?Sized>(
    state: &Q,
    key_of: fn(AttachmentId) -> RowKey,
    after: Option<AttachmentId>,
    limit: usize,
) -> Result<Vec<AttachmentId>, Q::Error> {
    collect(state, &key_of(after.unwrap_or_default()), &key_of(AttachmentId([0xff; 32])), limit, |key, _| {
        let (RowKey::Attachment(id) | RowKey::Withdrawn(id)) = key else { return None };
        (after != Some(id)).then_some(id)
    })
}

/// Queries on the state at one log index. A store implements the first seven methods; the others have default
/// implementations.
pub trait StateQueries {
    type Error;

    /// The log index of this state.
    fn index(&self) -> u64;
    fn row(&self, key: &RowKey) -> Result<Option<Row>, Self::Error>;
    /// Visits the rows from one key to another, both included.
    fn rows(&self, first: &RowKey, last: &RowKey, visit: &mut RowVisitor<'_>) -> Result<(), Self::Error>;
    /// Builds the error for a change feed entry whose event is missing. Such an entry means that the state is damaged.
    fn missing_event(&self, change: Change) -> Self::Error;
    /// All contests that are not retired, by id.
    fn contests(&self) -> Result<Vec<Arc<Contest>>, Self::Error>;
    fn contest(&self, contest: &ContestId) -> Result<Option<Arc<Contest>>, Self::Error>;
    /// The catalog, which indexes the contests by region and holds the sums of each election.
    fn catalog(&self) -> &Catalog;

    /// Like [`Self::rows`] for many ranges, which must be in order and must not overlap.
    fn rows_in(
        &self,
        ranges: &[(RowKey, RowKey)],
        visit: &mut dyn FnMut(RowKey, Row),
    ) -> Result<(), Self::Error> {
        ranges.iter().try_for_each(|(first, last)| {
            self.rows(first, last, &mut |key, row| {
                visit(key, row);
                ControlFlow::Continue(())
            })
        })
    }

    fn seat_plan(&self, election: &ContestId) -> Result<Option<SeatPlan>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::SeatPlan(*election))?, SeatPlan))
    }

    fn region(&self, region: RegionCode) -> Result<Option<Region>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Region(region))?, Region))
    }

    /// The child regions that are not dissolved, by code.
    fn regions_below(&self, region: RegionCode) -> Result<Vec<Region>, Self::Error> {
        let Some((first, last)) = region.children() else { return Ok(Vec::new()) };
        collect(self, &RowKey::Region(first), &RowKey::Region(last), NO_LIMIT, |_, row| {
            of_kind!(Some(row), Region).filter(|region| region.successor.is_none())
        })
    }

    fn station(&self, station: StationCode) -> Result<Option<Station>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Station(station))?, Station))
    }

    /// The stations of a region that are not withdrawn, by code.
    fn stations_of(&self, region: RegionCode) -> Result<Vec<Station>, Self::Error> {
        let Some((first, last)) = region.station_range() else { return Ok(Vec::new()) };
        collect(self, &RowKey::Station(first), &RowKey::Station(last), NO_LIMIT, |_, row| {
            of_kind!(Some(row), Station).filter(|station| station.withdrawal.is_none())
        })
    }

    /// The rows from one key to another, both included; at most `limit`.
    fn range(&self, first: &RowKey, last: &RowKey, limit: usize) -> Result<Vec<(RowKey, Row)>, Self::Error> {
        collect(self, first, last, limit, |key, row| Some((key, row)))
    }

    /// The stored ledger, or the default ledger if none is stored yet.
    fn ledger(&self) -> Result<Ledger, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Ledger)?, Ledger).unwrap_or_default())
    }

    /// The state of the transparency log (feature level 7 and later). `None` if there is no log, if the log lacks
    /// events, or if it belongs to another epoch or rehearsal.
    fn log(&self) -> Result<Option<LogState>, Self::Error> {
        let ledger = self.ledger()?;
        Ok(of_kind!(self.row(&RowKey::Log)?, Log).filter(|log| log.is_current(&ledger)))
    }

    /// Keys, witnesses and checkpoints. While [`Self::log`] is `None`, the checkpoints are those of an old log.
    fn signatures(&self) -> Result<Arc<Signatures>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Signatures)?, Signatures).unwrap_or_default())
    }

    /// The release that a node runs, if recorded. Releases are recorded from feature level 2 on.
    fn node_release(&self, node: NodeId) -> Result<Option<NodeRelease>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Node(node))?, Node))
    }

    /// The records of how each epoch began, sorted by epoch. The first epoch has no record.
    fn epochs(&self) -> Result<Vec<(u64, EpochRecord)>, Self::Error> {
        collect(self, &RowKey::Epoch(0), &RowKey::Epoch(u64::MAX), NO_LIMIT, |key, row| match (key, row) {
            (RowKey::Epoch(epoch), Row::Epoch(record)) => Some((epoch, record)),
            _ => None,
        })
    }

    /// The writes that were resent during an epoch.
    fn resent(&self, epoch: u64) -> Result<ResentCounts, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Resent(epoch))?, Resent).unwrap_or_default())
    }

    /// The current form of a station.
    fn tally(&self, contest: &ContestId, station: StationCode) -> Result<Option<Tally>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Tally(*contest, station))?, Tally))
    }

    /// The current forms of a region's stations, sorted by station code.
    fn tallies_of(
        &self,
        contest: &ContestId,
        region: RegionCode,
    ) -> Result<Vec<(StationCode, Tally)>, Self::Error> {
        let Some((first, last)) = region.station_range() else { return Ok(Vec::new()) };
        let first = RowKey::Tally(*contest, first);
        let last = RowKey::Tally(*contest, last);
        collect(self, &first, &last, NO_LIMIT, |key, row| match (key, row) {
            (RowKey::Tally(_, station), Row::Tally(tally)) => Some((station, tally)),
            _ => None,
        })
    }

    /// The history of a form, oldest first.
    fn events(&self, contest: &ContestId, station: StationCode) -> Result<Vec<Event>, Self::Error> {
        let key = |event| RowKey::Event(*contest, station, event);
        collect(self, &key(0), &key(u32::MAX), NO_LIMIT, |_, row| of_kind!(Some(row), Event))
    }

    /// One event of a form's history, by its number. Numbers start at 1.
    fn event(
        &self,
        contest: &ContestId,
        station: StationCode,
        event: u32,
    ) -> Result<Option<Event>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Event(*contest, station, event))?, Event))
    }

    /// The sums of a region; `None` while nothing was reported below it.
    fn aggregate(&self, contest: &ContestId, region: RegionCode) -> Result<Option<Aggregate>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Aggregate(*contest, region))?, Aggregate))
    }

    /// The sums of the child regions, by code; regions without forms are left out.
    fn aggregates_below(
        &self,
        contest: &ContestId,
        region: RegionCode,
    ) -> Result<Vec<(RegionCode, Aggregate)>, Self::Error> {
        let Some((first, last)) = region.children() else { return Ok(Vec::new()) };
        let first = RowKey::Aggregate(*contest, first);
        let last = RowKey::Aggregate(*contest, last);
        collect(self, &first, &last, NO_LIMIT, |key, row| match (key, row) {
            (RowKey::Aggregate(_, below), Row::Aggregate(aggregate)) => Some((below, aggregate)),
            _ => None,
        })
    }

    /// The shares of a region. A store's first read of a contest may take seconds, so call it on a thread that may block.
    fn shares(&self, contest: &ContestId, region: RegionCode) -> Result<Shares, Self::Error> {
        count_shares(self, contest, region)
    }

    /// Where attachments are stored.
    fn storage(&self) -> Result<crate::storage::StorageChoice, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Storage)?, Storage).unwrap_or_default())
    }

    /// The sites of the nodes; empty until an operator names them.
    fn sites(&self) -> Result<crate::sites::Sites, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Sites)?, Sites).unwrap_or_default())
    }

    fn followers(&self) -> Result<crate::followers::Followers, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Followers)?, Followers).unwrap_or_default())
    }

    /// The organisation that runs the count; empty until it is defined.
    fn organiser(&self) -> Result<Arc<Organiser>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Organiser)?, Organiser).unwrap_or_default())
    }

    /// The stored short names and portraits of a contest. An amendment may have outdated some of them.
    fn profiles(&self, contest: &ContestId) -> Result<Arc<[Profile]>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Profiles(*contest))?, Profiles).unwrap_or_default())
    }

    /// The first event that referenced an attachment; `None` if no accepted form references it, or it is withdrawn.
    fn attachment(&self, id: AttachmentId) -> Result<Option<Change>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Attachment(id))?, Attachment))
    }

    /// At most `limit` attachments of accepted forms, in order, starting after a cursor.
    fn attachments(
        &self,
        after: Option<AttachmentId>,
        limit: usize,
    ) -> Result<Vec<AttachmentId>, Self::Error> {
        attachment_ids(self, RowKey::Attachment, after, limit)
    }

    fn is_withdrawn(&self, id: AttachmentId) -> Result<bool, Self::Error> {
        Ok(self.row(&RowKey::Withdrawn(id))?.is_some())
    }

    /// Like [`Self::attachments`], for the withdrawn ones, which that list omits.
    fn withdrawn_attachments(
        &self,
        after: Option<AttachmentId>,
        limit: usize,
    ) -> Result<Vec<AttachmentId>, Self::Error> {
        attachment_ids(self, RowKey::Withdrawn, after, limit)
    }

    fn account(&self, account: AccountId) -> Result<Option<Account>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Account(account))?, Account))
    }

    fn account_named(&self, username: &str) -> Result<Option<Account>, Self::Error> {
        match of_kind!(self.row(&RowKey::Username(username.to_owned()))?, Username) {
            Some(account) => self.account(account),
            None => Ok(None),
        }
    }

    /// At most `limit` accounts whose name begins with `prefix`, sorted by name, starting after the name `after`.
    fn accounts_named(&self, prefix: &str, after: &str, limit: usize) -> Result<Vec<Account>, Self::Error> {
        let first = RowKey::Username(prefix.max(after).to_owned());
        // `~` sorts after every character that a user name can contain.
        let last = RowKey::Username(format!("{prefix}~"));
        let ids = collect(self, &first, &last, limit, |key, row| match (key, row) {
            (RowKey::Username(name), Row::Username(id)) if name != after => Some(id),
            _ => None,
        })?;
        ids.into_iter().filter_map(|id| self.account(id).transpose()).collect()
    }

    /// The name and phone number of an account's holder; empty if they are unknown.
    fn contact(&self, account: &Account) -> Result<Contact, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Contact(account.scope, account.id))?, Contact).unwrap_or_default())
    }

    /// At most `limit` contacts that `is_wanted` selects, among those of the scopes from `first` to `last`.
    fn contacts(
        &self,
        (first, last): (Scope, Scope),
        limit: usize,
        is_wanted: &dyn Fn(&Contact) -> bool,
    ) -> Result<Vec<(AccountId, Contact)>, Self::Error> {
        let (first, last) =
            (RowKey::Contact(first, AccountId(0)), RowKey::Contact(last, AccountId(u64::MAX)));
        collect(self, &first, &last, limit, |key, row| match (key, row) {
            (RowKey::Contact(_, id), Row::Contact(contact)) if is_wanted(&contact) => Some((id, contact)),
            _ => None,
        })
    }

    /// At most `limit` sessions, sorted by identifier, starting after `after`.
    fn sessions(&self, after: Option<SessionId>, limit: usize) -> Result<Vec<Session>, Self::Error> {
        let first = RowKey::Session(after.unwrap_or_default());
        collect(self, &first, &RowKey::Session(SessionId([0xff; 16])), limit, |_, row| {
            of_kind!(Some(row), Session).filter(|session| after != Some(session.id))
        })
    }

    fn session(&self, session: SessionId) -> Result<Option<Session>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Session(session))?, Session))
    }

    /// The stored answer to a request.
    fn request(&self, account: AccountId, key: RequestKey) -> Result<Option<RequestRecord>, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Request(account, key))?, Request))
    }

    /// The complaints about a form with their numbers, oldest first.
    fn complaints(
        &self,
        contest: &ContestId,
        station: StationCode,
    ) -> Result<Vec<(u32, Complaint)>, Self::Error> {
        let key = |number| RowKey::Complaint(*contest, station, number);
        collect(self, &key(0), &key(u32::MAX), NO_LIMIT, |key, row| match (key, row) {
            (RowKey::Complaint(_, _, number), Row::Complaint(complaint)) => Some((number, complaint)),
            _ => None,
        })
    }

    /// How many complaints a form has, and how many of them are open.
    fn complaint_counts(&self, contest: &ContestId, station: StationCode) -> Result<Complaints, Self::Error> {
        Ok(of_kind!(self.row(&RowKey::Complaints(station, *contest))?, Complaints).unwrap_or_default())
    }

    /// Returns a page of up to `limit` events after the log index `after`. Events with the same log index are never
    /// split across pages, so a page may exceed `limit`.
    fn changes(&self, after: u64, limit: usize) -> Result<ChangePage, Self::Error> {
        changes::changes(self, after, limit)
    }

    /// A page of a region's open complaints, starting after a cursor and sorted by station and contest. The page ends
    /// once it has at least `limit` complaints. A form's complaints are never split across pages.
    fn open_complaints(
        &self,
        region: RegionCode,
        after: Option<ComplaintPosition>,
        limit: usize,
    ) -> Result<OpenComplaints, Self::Error> {
        complaints::open_complaints(self, region, after, limit)
    }

    /// At most `limit` audit records after a position, oldest first.
    fn audit(
        &self,
        after: Option<AuditPosition>,
        limit: usize,
    ) -> Result<Vec<(AuditPosition, AuditRecord)>, Self::Error> {
        audit::records(self, after, limit)
    }
}
