//! Invariants of the whole state, checked over all rows.
//!
//! Invariant: each guarantee that the rows can violate has its own [`Violation`] variant. Without violations, every
//! region's sums are correct (guarantee P5), history is complete (P7), and no request has more than one idempotency
//! record (P2).

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::account::{Account, Role};
use crate::aggregate::Aggregate;
use crate::contest::Contest;
use crate::digest::form_digest;
use crate::ids::{AccountId, ContestId, LogTime, RequestKey};
use crate::log::FeedPosition;
use crate::neighbourhood::{NeighbourForm, Neighbourhood};
use crate::region::{Region, RegionCode, StationCode};
use crate::row::{Change, Ledger, RememberedAnswer, RequestRecord, Row, RowKey};
use crate::station::{Event, ImportMark, Tally, TallyState};

use super::events::Events;
use super::log::LogCheck;
use super::recount::{Recount, RegionCounts, add_sums};
use super::requests::Requests;
use super::source::Rows;
pub use super::source::Source;
pub use super::violation::Violation;
use super::{complaints, history};

/// All violations; none if all is well.
pub fn violations(rows: &Rows) -> Vec<Violation> {
    let mut check = Check::new(rows);
    for (key, row) in rows {
        check.row(key, row);
    }
    check.finish()
}

/// Checks a whole state. The caller passes the rows in key order, so forms come before the sums that include them. To
/// save memory, the check keeps no rows. It keeps the sums by contest and region, 72 bytes for each event, and 16
/// for each idempotency record. Most of its lookups in one kind of rows are in key order.
pub struct Check<'a, S: Source> {
    rows: &'a S,
    ledger: Ledger,
    recount: Recount,
    /// Two values for each parent region: the sums stored for it, and the sums recomputed from its children.
    kept: BTreeMap<(ContestId, RegionCode), (Aggregate, Aggregate)>,
    /// Stored counts of regions.
    regions: BTreeMap<RegionCode, RegionCounts>,
    events: Events,
    log: LogCheck,
    accounts: u64,
    super_admins: u64,
    requests: u64,
    queue: Requests,
    /// The number of forms, minus the number of forms that the village summaries list. Must be 0 at the end.
    unlisted_forms: isize,
    /// The next expected sequence number of the request queue; `None` once a gap was found.
    queue_next: Option<u64>,
    found: Vec<Violation>,
}

impl<'a, S: Source> Check<'a, S> {
    /// Starts a check of the state's invariants. The check looks up related rows in `rows`.
    pub fn new(rows: &'a S) -> Self {
        let ledger = match rows.row(&RowKey::Ledger).as_deref() {
            Some(Row::Ledger(ledger)) => ledger.clone(),
            _ => Ledger::default(),
        };
        let queue_next = Some(ledger.requests_first);
        let log = match rows.row(&RowKey::Log).as_deref() {
            Some(Row::Log(log)) => LogCheck::new(Some(log), &ledger),
            _ => LogCheck::new(None, &ledger),
        };
        Self {
            rows,
            log,
            ledger,
            recount: Recount::default(),
            kept: BTreeMap::new(),
            regions: BTreeMap::new(),
            events: Events::default(),
            accounts: 0,
            super_admins: 0,
            requests: 0,
            queue: Requests::default(),
            unlisted_forms: 0,
            queue_next,
            found: Vec::new(),
        }
    }

    /// The violations found since the last call.
    pub fn take_violations(&mut self) -> Vec<Violation> {
        core::mem::take(&mut self.found)
    }

    /// Runs the checks that need all rows. Returns the violations that `take_violations` has not returned yet.
    pub fn finish(mut self) -> Vec<Violation> {
        for (contest, region) in core::mem::take(&mut self.recount.aggregates).into_keys() {
            self.found.push(Violation::Sums(contest, region));
        }
        for ((contest, region), (kept, mut below)) in core::mem::take(&mut self.kept) {
            below.totals.votes.resize(kept.totals.votes.len().max(below.totals.votes.len()), 0);
            self.require(self.same_sums(&below, &kept), Violation::Children(contest, region));
        }
        let counted = core::mem::take(&mut self.recount.regions);
        let kept = core::mem::take(&mut self.regions);
        for (code, counts) in &kept {
            self.require(counted.get(code).copied().unwrap_or_default() == *counts, Violation::Region(*code));
        }
        for code in counted.keys() {
            self.require(kept.contains_key(code), Violation::RegionMissing(*code));
        }
        // While a rehearsal is being cleared, its forms are removed one by one. Forms can share a feed entry or a
        // photo, so a form's may already have been deleted with another form.
        if !self.ledger.master_data.clearing() {
            let missing = self.events.unlisted().filter(|own| !history::is_copy(self.rows, *own));
            self.found.extend(missing.map(|own| Violation::Change(own.contest, own.station)));
        }
        self.found.extend(core::mem::take(&mut self.queue).unpaired().map(Violation::Request));
        // The leaf indexes of the accepted revisions must have no gaps and no duplicates.
        let numbered = self.events.leaf_indexes().into_iter().eq(0..self.ledger.leaves);
        self.require(numbered || self.ledger.master_data.clearing(), Violation::Ledger("leaves"));
        self.require(self.unlisted_forms == 0, Violation::Neighbours);
        self.counters();
        self.found
    }

    fn require(&mut self, holds: bool, violation: Violation) {
        if !holds {
            self.found.push(violation);
        }
    }

    fn has(&self, key: &RowKey) -> bool {
        self.rows.row(key).is_some()
    }

    /// Whether two aggregates are equal. Ignores `index` and `updated_at` during the removal of a rehearsal's forms,
    /// because these fields may then refer to a removed event.
    fn same_sums(&self, one: &Aggregate, other: &Aggregate) -> bool {
        let untimed = |sums: &Aggregate| Aggregate { index: 0, updated_at: LogTime(0), ..sums.clone() };
        one == other || (self.ledger.master_data.clearing() && untimed(one) == untimed(other))
    }

    /// Checks a region's stored sums against the recount. Also records them, so that `finish` can check that each
    /// parent's sums equal the total of its children's sums.
    fn sums(&mut self, contest: ContestId, region: RegionCode, aggregate: &Aggregate) {
        let counted = self.recount.aggregates.remove(&(contest, region));
        self.require(
            counted.is_some_and(|counted| self.same_sums(&counted, aggregate)),
            Violation::Sums(contest, region),
        );
        if region.children().is_some() {
            self.kept.entry((contest, region)).or_default().0 = aggregate.clone();
        }
        if let Some(parent) = region.parent() {
            let (_, below) = self.kept.entry((contest, parent)).or_default();
            add_sums(below, aggregate);
        }
    }

    fn region(&mut self, code: RegionCode, region: &Region) {
        let kept = RegionCounts {
            stations: region.stations,
            registered: region.registered,
            stations_registered: region.stations_registered,
        };
        self.regions.insert(code, kept);
        self.require(region.code == code, Violation::Region(code));
        if let Some(parent) = code.parent() {
            let defined = self.has(&RowKey::Region(parent));
            self.require(defined, Violation::RegionMissing(parent));
        }
    }

    /// Checks one row. The caller must pass every row of the state, in key order.
    pub fn row(&mut self, key: &RowKey, row: &Row) {
        self.recount.count(key, row);
        match (key, row) {
            (RowKey::Ledger, Row::Ledger(_))
            | (RowKey::Contest(_), Row::Contest(_))
            | (RowKey::Audit(..), Row::Audit(_))
            | (RowKey::Epoch(_), Row::Epoch(_))
            | (RowKey::Resent(_), Row::Resent(_))
            | (RowKey::SeatPlan(_), Row::SeatPlan(_))
            | (RowKey::EarlierResult(..), Row::EarlierResult(_))
            | (RowKey::Amendment(..), Row::Amendment(_))
            | (RowKey::LogNode(..), Row::LogNode(_))
            | (RowKey::Signatures, Row::Signatures(_))
            | (RowKey::Storage, Row::Storage(_))
            | (RowKey::Sites, Row::Sites(_))
            | (RowKey::Followers, Row::Followers(_))
            | (RowKey::Import(..), Row::Import(_))
            | (RowKey::PastRegion(..), Row::PastRegion(_))
            | (RowKey::PastStation(..), Row::PastStation(_))
            | (RowKey::Removed(_), Row::Removed(_))
            | (RowKey::Confirmers(..), Row::Confirmers(_))
            | (RowKey::Confirmation(..), Row::Confirmation(_))
            | (RowKey::Node(_), Row::Node(_)) => {}
            (RowKey::Organiser, Row::Organiser(organiser)) => {
                self.require(organiser.is_valid(), Violation::Kind(key.clone()));
            }
            (RowKey::Profiles(contest), Row::Profiles(profiles)) => {
                let is_valid = !profiles.is_empty() && self.has(&RowKey::Contest(*contest));
                self.require(is_valid, Violation::Kind(key.clone()));
            }
            (RowKey::SetAside(contest, station), Row::SetAside(tally)) => {
                self.set_aside(*contest, *station, tally);
            }
            (RowKey::Aggregate(contest, region), Row::Aggregate(aggregate)) => {
                self.sums(*contest, *region, aggregate);
            }
            (RowKey::Region(code), Row::Region(region)) => self.region(*code, region),
            (RowKey::Station(code), Row::Station(station)) => {
                self.require(station.code == *code, Violation::Kind(key.clone()));
            }
            (RowKey::Tally(contest, station), Row::Tally(tally)) => self.tally(*contest, *station, tally),
            (RowKey::Event(contest, station, sequence), Row::Event(event)) => {
                let change = Change { contest: *contest, station: *station, event: *sequence };
                self.event(change, event);
            }
            (&RowKey::Change(index, item), Row::Change(change)) => {
                self.change(FeedPosition { index, item }, *change);
            }
            (RowKey::Log, Row::Log(_)) => self.require(self.log.agrees(), Violation::Log),
            (RowKey::Account(id), Row::Account(account)) => self.account(*id, account),
            (RowKey::Contact(scope, id), Row::Contact(_)) => {
                let account = self.rows.row(&RowKey::Account(*id));
                let owned =
                    matches!(account.as_deref(), Some(Row::Account(account)) if account.scope == *scope);
                self.require(owned, Violation::Account(*id));
            }
            (RowKey::Username(name), Row::Username(id)) => self.username(name, *id),
            (RowKey::Session(id), Row::Session(session)) => {
                let owned = self.has(&RowKey::Account(session.account));
                self.require(owned && session.id == *id, Violation::Session(*id));
            }
            (RowKey::Request(account, request), Row::Request(record)) => {
                self.request(*account, *request, record);
            }
            (RowKey::RequestQueue(sequence), Row::RequestQueue(queued)) => {
                self.queue.queued(*sequence, queued.account, queued.key);
                let follows = self.queue_next == Some(*sequence);
                self.queue_next = if follows { sequence.checked_add(1) } else { None };
            }
            (RowKey::Neighbourhood(contest, village), Row::Neighbourhood(neighbourhood)) => {
                self.neighbourhood(*contest, *village, neighbourhood);
            }
            (RowKey::Attachment(id), Row::Attachment(first)) => {
                let event = self.rows.row(&RowKey::Event(first.contest, first.station, first.event));
                let names =
                    matches!(event.as_deref(), Some(Row::Event(event)) if event.attachments.contains(id));
                self.require(names, Violation::Attachment(*id));
            }
            (RowKey::Withdrawn(id), Row::Withdrawn(_)) => {
                self.require(!self.has(&RowKey::Attachment(*id)), Violation::Attachment(*id));
            }
            (RowKey::Complaint(contest, station, number), Row::Complaint(_)) => {
                let counted = complaints::is_counted(self.rows, *contest, *station, *number);
                self.require(counted, Violation::Complaints(*contest, *station));
            }
            (RowKey::Complaints(station, contest), Row::Complaints(counts)) => {
                let there = complaints::all_exist(self.rows, *contest, *station, *counts);
                self.require(there, Violation::Complaints(*contest, *station));
            }
            _ => self.found.push(Violation::Kind(key.clone())),
        }
    }

    fn username(&mut self, name: &str, id: AccountId) {
        let account = self.rows.row(&RowKey::Account(id));
        let known = matches!(account.as_deref(), Some(Row::Account(account)) if account.username == name);
        self.require(known, Violation::Account(id));
    }

    fn change(&mut self, position: FeedPosition, change: Change) {
        match self.events.find(change) {
            Some(event) => {
                event.list(position);
                self.log.event(event.leaf);
            }
            None => self.found.push(Violation::Change(change.contest, change.station)),
        }
    }

    fn account(&mut self, id: AccountId, account: &Account) {
        let named = self.rows.row(&RowKey::Username(account.username.clone()));
        let numbered = account.id == id && (1..=self.ledger.accounts).contains(&id.0);
        let known = numbered && named.as_deref() == Some(&Row::Username(id));
        self.require(known, Violation::Account(id));
        self.accounts += 1;
        let counts = account.active && account.role == Role::SuperAdmin;
        self.super_admins += u64::from(counts);
    }

    /// Checks that the event's number is within the form's event count, and that its import and its photos have rows.
    fn event(&mut self, own: Change, event: &Event) {
        let Change { contest, station, event: sequence } = own;
        self.events.add(own, event);
        let clearing = self.ledger.master_data.clearing();
        let extent = history::extent(self.rows, contest, station);
        let known = extent.is_some_and(|(_, events)| (1..=events).contains(&sequence));
        self.require(known, Violation::History(contest, station));
        if let Some(ImportMark::Write { import, .. }) = event.import {
            let indexed = self.has(&RowKey::Import(import, event.index));
            self.require(indexed || clearing, Violation::Change(contest, station));
        }
        for id in &event.attachments {
            let named = self.has(&RowKey::Attachment(*id)) || self.has(&RowKey::Withdrawn(*id));
            self.require(named || clearing, Violation::Attachment(*id));
        }
    }

    /// If the stored answer refers to an event, checks that the event exists.
    fn request(&mut self, account: AccountId, key: RequestKey, record: &RequestRecord) {
        self.requests += 1;
        self.queue.record(record.sequence, account, key);
        let answered = match &record.answer {
            RememberedAnswer::Outcome(_) => true,
            RememberedAnswer::Event(change) => {
                record.sequence < self.ledger.master_data.first_valid_request
                    || self.events.find(*change).is_some()
            }
        };
        self.require(answered, Violation::Request(record.sequence));
    }

    /// Checks that each entry of a village's summary matches a form. Also counts the entries, so that `finish` can
    /// detect forms that no summary lists.
    fn neighbourhood(&mut self, contest: ContestId, village: RegionCode, kept: &Neighbourhood) {
        let first = village.stations().map_or(0, |(first, _)| first.number());
        let same = |form: &NeighbourForm| {
            let station = StationCode::new(first + u64::from(form.station))?;
            let row = self.rows.row(&RowKey::Tally(contest, station))?;
            let Row::Tally(tally) = row.as_ref() else { return None };
            (NeighbourForm::of(station, &tally.form, &tally.digest) == *form).then_some(())
        };
        let sorted = kept.forms.is_sorted_by(|left, right| left.station < right.station);
        let all = sorted && kept.forms.iter().all(|form| same(form).is_some());
        self.unlisted_forms -= kept.forms.len().cast_signed();
        self.require(all, Violation::Neighbourhood(contest, village));
    }

    fn tally(&mut self, contest: ContestId, station: StationCode, tally: &Tally) {
        self.unlisted_forms += 1;
        self.require(tally.state == tally.state_of_facts(), Violation::History(contest, station));
        let row = self.rows.row(&RowKey::Contest(contest));
        let defined = match row.as_deref() {
            Some(Row::Contest(contest)) if contest.held_at(station) => Some(&**contest),
            _ => None,
        };
        let digest = defined.map(|contest: &Contest| form_digest(&tally.form, contest));
        let place = self.rows.row(&RowKey::Station(station));
        let is_final = defined.is_some_and(|contest| contest.status.is_final);
        let held = defined.is_some()
            && matches!(place.as_deref(), Some(Row::Station(station)) if station.withdrawal.is_none() || is_final);
        self.require(held, Violation::NotHeld(contest, station));
        self.require(digest == Some(tally.digest), Violation::Digest(contest, station));
        let whole = history::walk(self.rows, contest, station, tally).is_some();
        self.require(whole, Violation::History(contest, station));
    }

    /// Checks a withdrawn or undone form. Its history must end in `Held`, and its station must have no current form.
    fn set_aside(&mut self, contest: ContestId, station: StationCode, tally: &Tally) {
        let held = Tally { state: TallyState::Held, ..tally.clone() };
        let whole = history::walk(self.rows, contest, station, &held).is_some();
        self.require(
            whole && !self.has(&RowKey::Tally(contest, station)),
            Violation::History(contest, station),
        );
    }

    fn counters(&mut self) {
        let contiguous = self.queue_next == Some(self.ledger.requests_next);
        let remembered = self.ledger.requests_next.checked_sub(self.ledger.requests_first);
        let whole = contiguous && remembered == Some(self.requests);
        self.require(self.accounts == self.ledger.accounts, Violation::Ledger("accounts"));
        self.require(self.super_admins == self.ledger.super_admins, Violation::Ledger("super admins"));
        self.require(whole, Violation::Ledger("requests"));
    }
}
