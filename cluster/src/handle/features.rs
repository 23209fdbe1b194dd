//! Wires together the node's components, called features here, and starts their background tasks.
//!
//! Invariant: each feature receives only features that were built before it, so they form no reference cycle.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use store::Engine;

use crate::adapter::RaftHandle;
use crate::admission::Admission;
use crate::attachments::Attachments;
use crate::disk::DiskMonitor;
use crate::equality::{Equality, party_totals, scrubber};
use crate::fitness::Fitness;
use crate::followers::Followers;
use crate::freshness::Freshness;
use crate::greeting::Greetings;
use crate::housekeeping::Housekeeping;
use crate::leadership::LeaderTransfer;
use crate::leadership::drain::{Drain, LeaderContact};
use crate::leadership::eligibility::Eligibility;
use crate::leadership::preference::Preference;
use crate::leadership::tracker::LeaderTracker;
use crate::local::LocalNode;
use crate::log_clock::LogClock;
use crate::membership::Membership;
use crate::monitor::Monitor;
use crate::propose::Proposals;
use crate::propose::checks::WriteChecks;
use crate::read::Reads;
use crate::reports::Reports;
use crate::rpc::fence::Fence;
use crate::rpc::heartbeats::Heartbeats;
use crate::rpc::transfers::Transfers;
use crate::runtime::supervise;
use crate::server::PeerServer;
use crate::server::dispatch::Handlers;
use crate::server::raft::RaftHandlers;
use crate::server::snapshot::SnapshotReceiver;
use crate::shared::SharedSecret;
use crate::skew::ClockSkew;
use crate::timekeeper::Timekeeper;
use crate::watchdog::Watchdog;
use crate::{floor, release, sweeper};

/// The state that openraft's network adapter shares with the node's components. It is created before Raft starts.
pub(super) struct Replication {
    pub(super) freshness: Arc<Freshness>,
    pub(super) fence: Arc<Fence>,
    pub(super) transfers: Arc<Transfers>,
    pub(super) heartbeats: Arc<Heartbeats>,
    pub(super) followers: Arc<Followers>,
}

impl Replication {
    pub(super) fn new(freshness: Arc<Freshness>) -> Self {
        Self {
            freshness,
            fence: Arc::default(),
            transfers: Arc::default(),
            heartbeats: Arc::default(),
            followers: Arc::default(),
        }
    }
}

/// The components of a running node. Only `Cluster` and this crate's tests have access to all of them.
pub(crate) struct Features<E: Engine> {
    pub(crate) raft: RaftHandle<E>,
    pub(crate) node: Arc<LocalNode<E>>,
    pub(super) replication: Replication,
    pub(super) admission: Arc<Admission>,
    pub(crate) greetings: Arc<Greetings<E>>,
    pub(crate) skew: Arc<ClockSkew<E>>,
    pub(crate) log_clock: Arc<LogClock<E>>,
    pub(crate) disk: Arc<DiskMonitor<E>>,
    pub(super) equality: Arc<Equality<E>>,
    pub(crate) fitness: Arc<Fitness<E>>,
    pub(super) tracker: Arc<LeaderTracker<E>>,
    pub(crate) transfer: Arc<LeaderTransfer<E>>,
    pub(super) drain: Arc<Drain<E>>,
    pub(crate) preference: Arc<Preference<E>>,
    pub(crate) reads: Arc<Reads<E>>,
    pub(crate) attachments: Arc<Attachments<E>>,
    pub(crate) proposals: Arc<Proposals<E>>,
    pub(crate) membership: Arc<Membership<E>>,
    pub(super) housekeeping: Arc<Housekeeping<E>>,
    pub(crate) secret: Arc<SharedSecret<E>>,
    pub(crate) reports: Arc<Reports<E>>,
    contact: Arc<LeaderContact>,
}

impl<E: Engine> Features<E> {
    pub(super) fn new(
        raft: RaftHandle<E>,
        node: Arc<LocalNode<E>>,
        replication: Replication,
        applied_bytes: Arc<AtomicU64>,
    ) -> Self {
        let Replication { freshness, fence, transfers, followers, .. } = &replication;
        let admission = Arc::<Admission>::default();
        let contact = Arc::new(LeaderContact::new());

        let greetings = Arc::new(Greetings::new(node.clone(), transfers.clone()));
        let skew = Arc::new(ClockSkew::new(node.clone(), greetings.clone()));
        let log_clock = Arc::new(LogClock::new(node.clone(), skew.clone()));
        let disk = Arc::new(DiskMonitor::new(node.clone(), greetings.clone()));
        let equality = Arc::new(Equality::new(node.clone()));
        let fitness = Arc::new(Fitness::new(raft.clone(), node.clone()));

        let tracker = Arc::new(LeaderTracker::new(node.clone(), followers.clone(), freshness.clone()));
        let eligibility =
            Eligibility::new(node.clone(), greetings.clone(), skew.clone(), disk.clone(), equality.clone());
        let transfer = Arc::new(LeaderTransfer::new(
            raft.clone(),
            node.clone(),
            eligibility,
            followers.clone(),
            admission.clone(),
        ));
        let drain = Arc::new(Drain::new(node.clone(), fitness.clone(), transfer.clone(), contact.clone()));
        let preference =
            Arc::new(Preference::new(node.clone(), greetings.clone(), tracker.clone(), transfer.clone()));

        let reads = Arc::new(Reads::new(raft.clone(), node.clone(), freshness.clone(), fence.clone()));
        let attachments = Arc::new(Attachments::new(node.clone(), disk.clone()));
        let checks = WriteChecks::new(node.clone(), fitness.clone(), disk.clone(), reads.clone());
        let proposals = Arc::new(Proposals::new(
            raft.clone(),
            node.clone(),
            admission.clone(),
            checks,
            log_clock.clone(),
            attachments.clone(),
        ));
        let membership = Arc::new(Membership::new(
            raft.clone(),
            node.clone(),
            greetings.clone(),
            transfer.clone(),
            attachments.clone(),
        ));
        let housekeeping =
            Arc::new(Housekeeping::new(raft.clone(), node.clone(), transfers.clone(), applied_bytes));
        let secret = Arc::new(SharedSecret::new(node.clone()));
        let reports = Arc::new(Reports::new(node.clone()));

        Self {
            raft,
            node,
            replication,
            admission,
            greetings,
            skew,
            log_clock,
            disk,
            equality,
            fitness,
            tracker,
            transfer,
            drain,
            preference,
            reads,
            attachments,
            proposals,
            membership,
            housekeeping,
            secret,
            reports,
            contact,
        }
    }

    pub(super) fn peer_server(&self) -> PeerServer<E> {
        let Self { raft, node, disk, contact, .. } = self;
        let freshness = self.replication.freshness.clone();
        let raft = RaftHandlers::new(raft.clone(), node.clone(), freshness, disk.clone(), contact.clone());
        let handlers = Handlers {
            raft: Arc::new(raft),
            snapshots: self.snapshot_receiver(),
            node: self.node.clone(),
            reads: self.reads.clone(),
            proposals: self.proposals.clone(),
            membership: self.membership.clone(),
            equality: self.equality.clone(),
            attachments: self.attachments.clone(),
            disk: self.disk.clone(),
            fitness: self.fitness.clone(),
            secret: self.secret.clone(),
            reports: self.reports.clone(),
        };
        PeerServer::new(node.clone(), handlers)
    }

    pub(crate) fn snapshot_receiver(&self) -> SnapshotReceiver<E> {
        let Self { raft, node, disk, equality, .. } = self;
        let transfers = self.replication.transfers.clone();
        SnapshotReceiver::new(raft.clone(), node.clone(), disk.clone(), equality.clone(), transfers)
    }

    /// Starts all background tasks and threads. If the start order changes, the same simulation seed produces a
    /// different run.
    pub(super) fn spawn_tasks(&self) -> io::Result<()> {
        let Self { node, proposals, .. } = self;
        let monitor = || Arc::new(Monitor::new(node.clone(), self.fitness.clone(), self.transfer.clone()));
        sweeper::spawn(node.clone(), proposals.clone());
        let timekeeper = Arc::new(Timekeeper::new(node.clone(), proposals.clone(), self.log_clock.clone()));
        supervise("timekeeper", timekeeper, |timekeeper| async move { timekeeper.run().await });
        let state = (monitor(), self.tracker.clone(), self.drain.clone());
        supervise("quorum", state, |(monitor, tracker, drain)| monitor.watch_quorum(tracker, drain));
        supervise("housekeeping", self.housekeeping.clone(), |own| async move { own.run().await });
        supervise("flushing", self.housekeeping.clone(), |own| async move { own.flush_regularly().await });
        supervise(
            "stop",
            (node.clone(), self.replication.transfers.clone()),
            |(node, transfers)| async move {
                node.watch_for_stop().await;
                transfers.stop();
            },
        );
        let state = (monitor(), self.greetings.clone(), self.skew.clone());
        supervise("peers", state, |(monitor, greetings, skew)| monitor.watch_peers(greetings, skew));
        floor::spawn(node.clone(), proposals.clone());
        release::spawn(node.clone(), proposals.clone());
        self.attachments.spawn();
        supervise("disk", (monitor(), self.disk.clone()), |(monitor, disk)| monitor.watch_disk(disk));
        let state = (monitor(), self.equality.clone());
        supervise("equality", state, |(monitor, equality)| monitor.watch_state(equality));
        party_totals::spawn(node.clone());
        supervise("preference", self.preference.clone(), |own| async move { own.run().await });
        scrubber::spawn(&self.equality)?;
        Watchdog::new(self.raft.clone(), node.clone(), self.admission.clone(), self.transfer.clone()).spawn()
    }
}
