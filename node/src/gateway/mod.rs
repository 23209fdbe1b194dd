//! Implements the traits (ports) of the `api` crate on top of the cluster and the store.
//!
//! Invariant: each error maps to the `api` error that indicates what the caller should do next. No request reads or
//! writes a state below [`tally::LEVEL_FLOOR`], so no handler needs to know the lower feature levels.

mod backups;
mod followed;
mod followers;
mod metrics;
mod operations;
mod readiness;
mod view;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use api_contract::dto::rollout::Rollout;
use api_reads::ports::{
    Commands, Consistency, DerivedFiles, DirtyPages, Freshness, Queries, ReadError, ReadOptions, StateView,
    SubmitError,
};
use api_site::publisher::Publisher;
use arc_swap::ArcSwapOption;
use backups::Offers;
use cluster::{Cluster, ProposeError, ReadMode};
use followed::BackupProgress;
use followers::FollowerReports;
use futures_util::future::BoxFuture;
use node_setup::settings::Settings;
use node_setup::tls::live::LiveTls;
use store::RocksEngine;
use tally::command::{Item, Principal};
use tally::ids::LogTime;
use tally::outcome::Answer;
use tally::query::StateQueries as _;
use tokio::sync::watch;
use view::NodeView;

use crate::acme::Replica;
use crate::attachments::AttachmentStore;
use crate::process::Process;
use crate::scanner::Clamd;
use crate::signer::Signer;

const RETRY_AFTER_S: u32 = 1;

/// Holds the node's components, and uses them to implement the traits (ports) of `api`.
#[derive(Clone)]
pub struct Gateway {
    cluster: Cluster<RocksEngine>,
    stopping: Arc<AtomicBool>,
    publisher: Arc<OnceLock<Arc<Publisher>>>,
    offers: Arc<Offers>,
    backup_progress: Arc<BackupProgress>,
    followers: Arc<FollowerReports>,
    settings: Arc<Settings>,
    /// Identifies the device of the data directory.
    device: Option<Arc<str>>,
    tls: Arc<LiveTls>,
    acme: Option<Arc<Replica>>,
    /// This node's public URL, without a trailing slash.
    public_url: Arc<str>,
    /// Identifies this run of the process.
    run: Arc<str>,
    rollout: Arc<ArcSwapOption<Rollout>>,
    process: Process,
    scanner: Arc<Clamd>,
    /// Whether officers send photos to this node.
    takes_uploads: bool,
    attachments: Arc<AttachmentStore>,
    signer: Arc<Signer>,
    maps_leaders: bool,
    /// Whether the cluster's name marks it as a demo. Cached once the cluster is founded, as the name never changes.
    is_demo: Arc<OnceLock<bool>>,
}

impl Gateway {
    pub fn new(
        cluster: Cluster<RocksEngine>,
        attachments: Arc<AttachmentStore>,
        tls: Arc<LiveTls>,
        settings: &Settings,
    ) -> Self {
        let process = Process::of(cluster.now());
        let takes_uploads = !cluster.settings().edge && settings.attachments.upload_url.is_empty();
        Self {
            signer: Arc::new(Signer::new(cluster.clone(), &settings.node.data)),
            cluster,
            stopping: Arc::default(),
            publisher: Arc::default(),
            offers: Arc::default(),
            backup_progress: Arc::new(BackupProgress::open(&settings.node.data)),
            followers: Arc::new(FollowerReports::new()),
            settings: Arc::new(settings.clone()),
            device: node_setup::file_system::device(&settings.node.data).map(Into::into),
            tls,
            acme: None,
            public_url: settings.listeners.public.url.trim_end_matches('/').into(),
            run: uuid::Uuid::new_v4().simple().to_string().into(),
            rollout: Arc::default(),
            process,
            scanner: Arc::new(Clamd::new(&settings.scanner)),
            takes_uploads,
            attachments,
            maps_leaders: settings.site.leader_map,
            is_demo: Arc::default(),
        }
    }

    /// Makes this gateway report the state of the certificate from an ACME authority.
    pub(crate) fn with_acme(self, acme: Option<Arc<Replica>>) -> Self {
        Self { acme, ..self }
    }

    pub(crate) fn acme(&self) -> Option<Arc<Replica>> {
        self.acme.clone()
    }

    /// The virus scanner, whose failures this gateway reports.
    pub fn scanner(&self) -> Arc<Clamd> {
        Arc::clone(&self.scanner)
    }

    pub(crate) fn attachments(&self) -> Arc<AttachmentStore> {
        Arc::clone(&self.attachments)
    }

    /// The signer of the transparency log. This gateway serves proofs for the totals that the signer has signed.
    pub(crate) fn signer(&self) -> Arc<Signer> {
        Arc::clone(&self.signer)
    }

    /// Creates the publisher, which reads through this gateway. The public listener is not ready until the publisher
    /// is.
    pub fn publish(&self) -> Arc<Publisher> {
        Arc::clone(self.publisher.get_or_init(|| Publisher::new(Arc::new(self.clone()))))
    }

    fn pin(&self) -> Result<Arc<dyn StateView>, ReadError> {
        if self.cluster.has_reached_floor() {
            Ok(Arc::new(NodeView::pin(self)))
        } else {
            Err(ReadError::Stale)
        }
    }

    fn is_demo(&self) -> bool {
        let read = || {
            let ledger = self.cluster.view().ledger().ok().filter(|ledger| ledger.level > 0)?;
            Some(self.is_demo.get_or_init(|| api_contract::demo::notice(&ledger).is_some()))
        };
        self.is_demo.get().or_else(read) == Some(&true)
    }

    /// Marks the node as not ready because it is about to stop.
    pub fn stopping(&self) {
        self.stopping.store(true, Ordering::Relaxed);
    }
}

impl DerivedFiles for Gateway {
    fn read(&self, name: &str) -> std::io::Result<Option<bytes::Bytes>> {
        self.cluster.machine().read_derived(name)
    }

    fn write(&self, name: &str, bytes: &[u8]) -> std::io::Result<()> {
        self.cluster.machine().write_derived(name, bytes.chunks(64 * 1024))
    }
}

impl Queries for Gateway {
    fn view(&self, options: ReadOptions) -> BoxFuture<'_, Result<Arc<dyn StateView>, ReadError>> {
        let mode = match options.consistency {
            Consistency::Local => ReadMode::Local,
            Consistency::Bounded { max_age_ms } => ReadMode::Bounded { max_age_ms },
            Consistency::Linearizable => ReadMode::Linearizable,
        };
        Box::pin(async move {
            let read = self.cluster.read(mode, options.min_index).await;
            read.map_err(|error| match error {
                cluster::ReadError::BehindIndex { .. } | cluster::ReadError::TooOld { .. } => {
                    ReadError::Stale
                }
                cluster::ReadError::NoLeader => ReadError::NoLeader,
                cluster::ReadError::Quarantined(_) => ReadError::Quarantined,
            })?;
            // The view is taken after the consistency check above, so it is at least as new as the state that was
            // checked.
            self.pin()
        })
    }

    fn local(&self) -> Result<Arc<dyn StateView>, ReadError> {
        if self.cluster.machine().is_quarantined() {
            return Err(ReadError::Quarantined);
        }
        if !self.cluster.is_member() {
            return Err(ReadError::Stale);
        }
        self.pin()
    }

    fn withheld(&self) -> bool {
        self.cluster.machine().is_quarantined()
            || !self.cluster.is_member()
            || !self.cluster.has_reached_floor()
    }

    fn freshness(&self) -> Freshness {
        // `leader_age` is an upper bound on staleness. Read it before the applied index, so that the bound holds for
        // that index.
        let (leader_age_ms, at) = self.cluster.leader_age();
        let (node, index) = (self.cluster.settings().node, self.cluster.applied_index());
        let draining = self.cluster.is_draining() || self.stopping.load(Ordering::Relaxed);
        Freshness { node, index, leader_age_ms, at, draining, demo: self.is_demo() }
    }

    fn voters(&self) -> usize {
        self.cluster.voter_count()
    }

    fn applied(&self) -> watch::Receiver<u64> {
        self.cluster.applied()
    }

    fn mark_dirty(&self) {
        self.cluster.machine().mark_dirty();
    }

    fn take_dirty(&self) -> DirtyPages {
        match self.cluster.machine().take_dirty() {
            store::Dirty::Regions(regions) => DirtyPages::Regions(regions),
            store::Dirty::All => DirtyPages::All,
        }
    }

    fn now(&self) -> LogTime {
        self.cluster.now()
    }

    fn wall_time(&self) -> LogTime {
        self.cluster.settings().clock.now()
    }
}

impl Commands for Gateway {
    fn submit(
        &self,
        principal: Principal,
        items: Vec<Item>,
    ) -> BoxFuture<'_, Vec<Result<Answer, SubmitError>>> {
        Box::pin(async move {
            if !self.cluster.has_reached_floor() {
                return vec![Err(SubmitError::NoLeader); items.len()];
            }
            let checked = self.attachments.hold(&items).await;
            let answers = self.cluster.propose_checked(principal, items, &checked).await;
            answers.into_iter().map(|answer| answer.map_err(submit_error)).collect()
        })
    }
}

const fn submit_error(error: ProposeError) -> SubmitError {
    match error {
        ProposeError::NoLeader => SubmitError::NoLeader,
        ProposeError::Overloaded => SubmitError::Overloaded { retry_after_s: RETRY_AFTER_S },
        ProposeError::Unknown => SubmitError::Unknown,
        ProposeError::TooLarge => SubmitError::TooLarge,
        ProposeError::DiskFull => SubmitError::DiskFull,
        ProposeError::AttachmentUnknown => SubmitError::AttachmentUnknown,
        ProposeError::AttachmentNotHeld => SubmitError::AttachmentNotHeld,
    }
}
