//! The traits through which the HTTP layer uses the rest of a node.
//!
//! Invariant: nothing here depends on Raft, a disk or a socket. `node` implements these traits on the cluster; tests
//! implement them on the in-memory model of the state.

mod attachments;
mod backups;
mod diagnostics;
mod errors;
mod freshness;
mod summary;
mod view;

use std::sync::Arc;

use api_contract::dto::cluster::{Cluster, HashPoints, MemberBody, StateHash};
use api_contract::dto::readiness::Readiness;
use api_contract::dto::rollout::Rollout;
use futures_util::future::BoxFuture;
use tally::command::{Item, Principal};
use tally::ids::{ContestId, LogTime, NodeId};
use tally::outcome::Answer;
use tally::region::RegionCode;

pub use attachments::{
    AttachmentError, AttachmentInfo, Attachments, Content, Finding, OpenAttachment, Scanner, ScannerError,
    Scratch, ScratchFile,
};
pub use backups::{Backups, FollowerReport, OfferedBackup};
pub use diagnostics::Diagnostics;
pub use errors::{OperationError, ReadError, SubmitError};
pub use freshness::{ConfirmationTime, Freshness};
pub use summary::{HealthCheck, Leadership, NodeSummary};
pub use tally::query::{AuditPosition, ChangeEntry, ChangePage, ComplaintPosition, OpenComplaints};
pub use view::StateView;

/// How fresh a read must be.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Consistency {
    /// The read sees the state that this node has applied, however old it is.
    Local,
    /// The node must have had contact with a leader that has a quorum within the last `max_age_ms`.
    Bounded { max_age_ms: u64 },
    /// The read sees every write acknowledged before the request arrived (`ReadIndex`).
    Linearizable,
}

/// Options that control how fresh a read must be. `docs/using/api.md` describes them.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ReadOptions {
    pub consistency: Consistency,
    /// The read waits until this node has applied this log index.
    pub min_index: Option<u64>,
}

/// Regions whose pages are out of date.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum DirtyPages {
    /// Sums of these regions changed.
    Regions(std::collections::BTreeSet<(ContestId, RegionCode)>),
    /// All pages: too many regions changed to list, or master data changed.
    All,
}

/// Files in the node's data directory whose only purpose is to speed up startup. The caller must validate their
/// content. Both methods do blocking I/O.
pub trait DerivedFiles: Send + Sync + 'static {
    /// `None` if there is no such file.
    fn read(&self, name: &str) -> std::io::Result<Option<bytes::Bytes>>;
    /// Replaces a file.
    fn write(&self, name: &str, bytes: &[u8]) -> std::io::Result<()>;
}

pub trait Queries: Send + Sync + 'static {
    /// Returns a view as fresh as requested, or fails within the deadlines of `docs/using/api.md`.
    fn view(&self, options: ReadOptions) -> BoxFuture<'_, Result<Arc<dyn StateView>, ReadError>>;
    /// A view of this node's applied state. Does not wait.
    fn local(&self) -> Result<Arc<dyn StateView>, ReadError>;
    /// Whether this node must not serve any of its state, not even cached pages.
    fn withheld(&self) -> bool;
    /// The current applied index and data age, read from atomics.
    fn freshness(&self) -> Freshness;
    /// The number of voting nodes; 0 if it is unknown.
    fn voters(&self) -> usize {
        0
    }
    /// A watch channel that is updated whenever the applied index changes.
    fn applied(&self) -> tokio::sync::watch::Receiver<u64>;
    /// Takes the set of pages invalidated since the last call. Only the publisher, which renders pages, may call this.
    fn take_dirty(&self) -> DirtyPages;
    /// Makes the next [`Self::take_dirty`] return [`DirtyPages::All`].
    fn mark_dirty(&self);
    /// This node's clock, for sessions and pages.
    fn now(&self) -> LogTime;
    /// The machine's clock, also after a step that [`Self::now`] does not follow.
    fn wall_time(&self) -> LogTime {
        self.now()
    }
}

pub trait Commands: Send + Sync + 'static {
    /// Proposes the items in order on behalf of `principal`, forwarding them to the leader if needed. Returns one
    /// result per item within five seconds.
    fn submit(
        &self,
        principal: Principal,
        items: Vec<Item>,
    ) -> BoxFuture<'_, Vec<Result<Answer, SubmitError>>>;
}

/// Operator requests to a node, served on the ops listener.
pub trait Operations: Send + Sync + 'static {
    /// The cluster as seen from here.
    fn status(&self) -> Cluster;
    /// The readiness of each other member that answers within four seconds, without its coverage.
    fn readiness_of_peers(&self) -> BoxFuture<'_, Vec<Readiness>> {
        Box::pin(async { Vec::new() })
    }
    /// Whether this node serves officers. False on an edge node, which is read-only.
    fn serves_officers(&self) -> bool;
    /// Whether Raft's main loop responds. Waits at most a second, and needs no leader.
    fn live(&self) -> BoxFuture<'_, HealthCheck>;
    /// Checks that the node is ready for public requests: the state is open and the pages are rendered. Never blocks.
    fn ready_public(&self) -> Vec<HealthCheck>;
    /// Checks readiness for officers: recovery is done, a leader is in contact, the disk has space. Never blocks.
    fn ready_officer(&self) -> Vec<HealthCheck>;
    fn allocate_node(&self) -> BoxFuture<'_, Result<NodeId, OperationError>>;
    /// Adds a learner or an edge. Promotes a learner if the requested role is `voter`.
    fn add_member(&self, member: MemberBody) -> BoxFuture<'_, Result<(), OperationError>>;
    /// Removes a member. To force the removal, the operator gives the cluster's name as `forced_by`.
    fn remove_member(
        &self,
        id: NodeId,
        forced_by: Option<String>,
    ) -> BoxFuture<'_, Result<(), OperationError>>;
    /// Transfers leadership to the given voter. With `None`, the cluster chooses the voter.
    fn transfer(&self, to: Option<NodeId>) -> BoxFuture<'_, Result<NodeId, OperationError>>;
    /// Drains this node: it gives up any leadership, cannot become the leader, and fails its readiness check. Returns
    /// the leader's ID.
    fn drain(&self) -> BoxFuture<'_, Result<NodeId, OperationError>>;
    /// Undoes [`Operations::drain`].
    fn resume(&self);
    /// Stores the progress of a rollout in memory until the next call or a restart. `None` clears it.
    fn note_rollout(&self, note: Option<Rollout>);
    /// Replaces a voter with a learner.
    fn replace_member(&self, old: NodeId, new: NodeId) -> BoxFuture<'_, Result<(), OperationError>>;
    /// Changes a member's addresses.
    fn move_member(&self, member: MemberBody) -> BoxFuture<'_, Result<(), OperationError>>;
    /// Changes the sites of members, or the sites that should lead.
    fn set_sites(&self, change: tally::sites::SitesChange) -> BoxFuture<'_, Result<(), OperationError>>;
    /// Raises the feature level by one, to `level`. Returns the active level.
    fn raise_level(&self, level: u32) -> BoxFuture<'_, Result<u32, OperationError>>;
    /// Replaces this voter's key for the transparency log.
    fn replace_log_key(&self) -> BoxFuture<'_, Result<(), OperationError>>;
    /// Builds a snapshot now and returns its index.
    fn snapshot(&self) -> BoxFuture<'_, Result<u64, OperationError>>;
    /// The current state hash or, if `index` is given, the hash retained for that log index.
    fn state_hash(&self, index: Option<u64>) -> Result<StateHash, OperationError>;
    /// The current state hash, and all hashes retained for earlier log indexes.
    fn hash_points(&self) -> HashPoints;
    /// Statistics about this node that the console shows in addition to [`Operations::status`].
    fn summary(&self) -> NodeSummary;
    /// Appends the node's metrics to `figures`, after the listeners' metrics.
    fn metrics(&self, figures: &mut crate::exposition::Exposition);
}

/// Everything that the HTTP layer needs from its node.
#[derive(Clone)]
pub struct Ports {
    pub queries: Arc<dyn Queries>,
    pub commands: Arc<dyn Commands>,
    pub operations: Arc<dyn Operations>,
    /// Logging settings and the profiler.
    pub diagnostics: Arc<dyn Diagnostics>,
    pub backups: Arc<dyn Backups>,
    /// Photos and scans of forms.
    pub attachments: Arc<dyn Attachments>,
    pub scratch: Arc<dyn Scratch>,
    pub scanner: Arc<dyn Scanner>,
}
