//! Consensus: leader election, log replication and the peer protocol. This is the only crate that uses openraft.
//!
//! Guarantees: when [`Cluster::propose`] returns an outcome, the entry is durable on a majority and applied here or on
//! the leader. A linearizable [`Cluster::read`] on any node sees every write acknowledged before it began. A peer with
//! the wrong cluster, epoch, node id or incarnation is always refused.
//!
//! This crate does not depend on the client HTTP API, TLS or `RocksDB`.

mod adapter;
mod admission;
mod apply;
pub mod attachments;
mod bootstrap;
pub mod clock;
mod config;
mod dial;
mod disk;
mod equality;
mod error;
mod executor;
mod fitness;
pub mod floor;
mod followers;
mod freshness;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod greeting;
mod handle;
mod housekeeping;
mod latency;
mod leadership;
mod level;
mod local;
mod log_clock;
mod member;
mod membership;
mod monitor;
mod propose;
mod quorum;
mod read;
pub mod recovery;
mod release;
mod reminders;
mod reports;
mod rpc;
mod runtime;
mod server;
pub mod settings;
mod shared;
#[doc(hidden)]
pub mod simulation;
mod skew;
mod space;
mod status;
mod steady;
mod sweeper;
#[cfg(test)]
mod tests;
mod timekeeper;
mod timers;
mod types;
mod watchdog;

pub use attachments::{
    AttachmentFailure, AttachmentStatus, AttachmentUpload, LostAttachmentPage, StoredAttachment,
};
pub use clock::{Clock, SharedClock, SystemClock};
pub use dial::{BoxedIo, Dial, PeerIdentity, PeerIo, Purpose};
pub use equality::EqualityStatus;
pub use error::{OperateError, ProposeError, ReadError, StartError};
pub use handle::Cluster;
pub use leadership::LAG_ENTRIES_MAX;
pub use leadership::tracker::Leadership;
pub use member::{Member, MemberRole};
pub use read::ReadMode;
pub use reminders::Reminders;
pub use reports::ReportRequest;
pub use rpc::transfers::SnapshotBytes;
pub use settings::{AttachmentRates, LogRetention, Scrub, Settings};
pub use space::DiskLevel;
pub use status::{MemberStatus, Role, Status};
pub use timers::Timers;
