//! Queries all nodes at their ops listeners and describes the results. Used by `rakit status`, `cluster check`,
//! `level`, `rollout` and `node`.
//!
//! Invariant: a node is identified by the id that it reports. If an address does not respond, its node id is never
//! guessed.

mod fleet;
mod lock;
pub mod messages;
mod poller;
mod sites;
mod state;

pub use fleet::{Remote, Restarter};
pub use lock::Lock;
pub use poller::{Answers, IgnoredConditions, NodeAddress, NodePoller};
pub use sites::SiteReport;
pub use state::{Addresses, StateFile};
