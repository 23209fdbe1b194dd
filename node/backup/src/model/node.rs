//! A cluster of one node on a disk in memory: the real store and rules, without Raft and HTTP.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use bytes::Bytes;
use node_setup::failure::Failure;
use sha2::{Digest as _, Sha256};
use store::attachments::{AttachmentMetadata, MediaType, file_of};
use store::backup::{BackupObject, BackupSource, LogBatch};
use store::{
    Identity, Log, LogEntry, LogId, Machine, MemoryDisk, MemoryEngine, Options, Payload, StateMemory,
};
use tally::amendment::Amendment;
use tally::command::{Command, FormStep, Principal};
use tally::ids::{AttachmentId, LogTime};
use tally::outcome::Outcome;
use tally::query::StateQueries as _;
use tally::rules::RuleSet;
use tally::sample::{self, ADMIN, Country};
use tally::station::Submission;

use crate::catalog::{Ancestor, Lineage};
use crate::source::{LogAnswer, Offer, Source};

pub(super) const STATIONS: u64 = 60;

pub(super) fn station(number: u64) -> tally::region::StationCode {
    tally::region::StationCode::new(1_101_012_001_001 + number).unwrap()
}

/// Every form has a station of its own in the whole run, so that a station names a form.
pub(super) fn photo(number: u64) -> (AttachmentId, Bytes) {
    let content = number.to_be_bytes();
    let id = AttachmentId(Sha256::digest(content).into());
    let about = AttachmentMetadata { media_type: MediaType::Png, scan: None };
    (id, file_of(&content, id, about, LogTime(1)).unwrap().into())
}

/// What the model knows of a node's past: a serial number for each entry, and the form that it brought.
pub(super) type Past = BTreeMap<u64, (u64, Option<u64>)>;

pub(super) struct Node {
    disk: MemoryDisk,
    log: Log<MemoryEngine>,
    pub(super) machine: Machine<MemoryEngine>,
    pub(super) past: Past,
    /// The stations that have a form now.
    pub(super) forms: BTreeSet<u64>,
    offer: Option<BackupSource<MemoryEngine>>,
    term: u64,
}

fn options() -> Options {
    let memory = StateMemory {
        cached_rows_max: 16,
        filter_bytes: 64,
        buffer_bytes_max: 1 << 18,
        recent_sums_bytes_max: 1 << 12,
        ..StateMemory::default()
    };
    Options { segment_bytes: 4_096, memory, flusher: store::Flusher::Driven, ..Options::default() }
}

impl Node {
    pub(super) fn found(serial: &mut u64) -> Self {
        let disk = MemoryDisk::new();
        let identity =
            Identity { cluster: sample::CLUSTER, epoch: 1, node: 1, incarnation: [1; 16], edge: false };
        let (log, machine) = store::create_on(&disk, &identity, options()).unwrap();
        let mut node =
            Self { disk, log, machine, past: Past::new(), forms: BTreeSet::new(), offer: None, term: 1 };
        let country = Country::with_stations((0..STATIONS).map(station));
        let levels = (2..=tally::LEVEL_NEWEST).map(|level| Command::RaiseLevel { level });
        node.write(
            serial,
            Principal::Operator,
            country.master_data().into_iter().chain(levels).collect(),
            None,
        );
        node.write(serial, Principal::System, country.sign_in(), None);
        node
    }

    pub(super) fn open(disk: MemoryDisk, past: Past, forms: BTreeSet<u64>) -> Self {
        let (log, machine) = store::open_on(&disk, None, options()).unwrap();
        let term = machine.applied().id.unwrap().term;
        Self { disk, log, machine, past, forms, offer: None, term }
    }

    /// A copy of the running machine. It keeps the term, so only the hashes tell the two apart.
    pub(super) fn cloned(&self) -> Self {
        Self::open(self.stopped_disk(), self.past.clone(), self.forms.clone())
    }

    pub(super) fn stopped_disk(&self) -> MemoryDisk {
        self.machine.flush().unwrap();
        self.disk.copy()
    }

    pub(super) fn index(&self) -> u64 {
        self.machine.view().index()
    }

    /// Returns the outcome of the last command.
    fn write(
        &mut self,
        serial: &mut u64,
        principal: Principal,
        commands: Vec<Command>,
        form: Option<u64>,
    ) -> Outcome {
        *serial += 1;
        let proposal = sample::proposal(principal, *serial, commands.into_iter().map(sample::item).collect());
        let id = LogId { term: self.term, index: self.index() + 1 };
        let entries =
            vec![LogEntry { id, payload: Payload::Proposal(store::codec::encode_proposal(&proposal)) }];
        self.log.append(entries.clone(), Box::new(Result::unwrap)).unwrap();
        self.log.drive();
        self.past.insert(id.index, (*serial, form));
        self.machine.apply(entries).unwrap().remove(0).pop().unwrap().outcome
    }

    pub(super) fn mark(&mut self, serial: &mut u64) {
        self.write(serial, Principal::System, vec![Command::Mark], None);
    }

    pub(super) fn report(&mut self, serial: &mut u64, number: u64) {
        let (form, attachments) = (sample::form(&[10, 20, 30], 1, 0), vec![photo(number).0]);
        let submission = Submission { form, attachments, confirm: RuleSet(!1), ..Submission::default() };
        let command = FormStep::Report { submission }.on(sample::ppwp(), station(number));
        let outcome = self.write(serial, ADMIN, vec![command], Some(number));
        assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
        self.forms.insert(number);
    }

    /// Begins a rehearsal if that is possible, or ends the running one.
    pub(super) fn switch_rehearsal(&mut self, serial: &mut u64) {
        let is_running = |node: &Self| node.machine.view().ledger().unwrap().master_data.rehearsal.is_some();
        if !is_running(self) {
            self.write(serial, ADMIN, vec![sample::amend(Amendment::BeginRehearsal)], None);
            return;
        }
        let ends = vec![sample::amend(Amendment::EndRehearsal); 4];
        let outcome = self.write(serial, ADMIN, ends, None);
        assert!(!is_running(self), "{outcome:?}");
        self.forms.clear();
    }

    /// Purges all entries but the last.
    pub(super) fn purge(&self) {
        let through = LogId { term: self.term, index: self.index() - 1 };
        if self.log.state().purged.is_none_or(|purged| purged.index < through.index) {
            self.machine.flush().unwrap();
            self.log.purge(through).unwrap();
            self.log.drive();
        }
    }
}

/// An address. Another node can take its place, as after a rollback.
#[derive(Clone)]
pub(super) struct Address(pub(super) Rc<RefCell<Node>>);

impl Source for Address {
    fn name(&self) -> &'static str {
        "node"
    }

    async fn offer(&self, _may_be_stale: bool) -> Result<Offer, Failure> {
        let node = &mut *self.0.borrow_mut();
        let manifest = node.offer.insert(node.machine.build_backup().unwrap()).manifest().clone();
        Ok(Offer { manifest, is_current: true })
    }

    async fn chunk(
        &self,
        _offer: &str,
        object: &BackupObject,
        offset: u64,
    ) -> Result<Option<Bytes>, Failure> {
        Ok(self.0.borrow().offer.as_ref().map(|offer| offer.read(&object.sha256, offset, 1 << 16).unwrap()))
    }

    async fn log(&self, after: u64) -> Result<LogAnswer, Failure> {
        let node = self.0.borrow();
        let batch = LogBatch::read(&node.log, &node.machine, after).unwrap();
        Ok(LogAnswer::new(batch, after, node.machine.view().chain(after).unwrap(), true))
    }

    async fn ancestors(&self) -> Result<Vec<Ancestor>, Failure> {
        let epochs = self.0.borrow().machine.view().epochs().unwrap().into_iter();
        let ancestor = |(_, record): (u64, tally::epoch::EpochRecord)| Ancestor {
            lineage: Lineage { cluster: record.cluster, epoch: record.epoch },
            kept: record.index,
        };
        Ok(epochs.map(ancestor).collect())
    }

    async fn settings(&self) -> Result<Option<Bytes>, Failure> {
        Ok(None)
    }

    async fn photo_ids(&self, after: Option<AttachmentId>) -> Result<Vec<AttachmentId>, Failure> {
        Ok(self.0.borrow().machine.view().attachments(after, 7).unwrap())
    }

    async fn photo(&self, id: AttachmentId) -> Result<Option<Bytes>, Failure> {
        Ok((0..STATIONS).map(photo).find(|(own, _)| *own == id).map(|(_, file)| file))
    }
}
