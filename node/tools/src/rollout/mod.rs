//! Shared by `rakit status`, `cluster check`, `level`, `rollout` and `node`: queries all nodes at their ops listeners
//! and describes the results.
//!
//! Invariant: a node is identified by the id that it reports. The id behind a silent address is never guessed.

mod fleet;
mod lock;
pub mod messages;
mod poller;
mod state;

pub use fleet::{Remote, Restarter};
pub use lock::Lock;
pub use poller::{Answers, NodeAddress, NodePoller};
pub use state::{Addresses, StateFile};
