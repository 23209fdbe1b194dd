//! Queries all nodes at their ops listeners and describes the results. Used by `rakit status`, `cluster check`,
//! `level`, `rollout` and `node`.
//!
//! Invariant: a node is identified by the id that it reports. If an address does not respond, its node id is never
//! guessed.

mod check;
pub mod messages;
mod nodes;
mod sites;
mod survey;

pub use check::{conditions_without, current_conditions};
pub(crate) use check::{gated, of_member};
pub(crate) use nodes::host_of;
pub use nodes::{Answers, IgnoredConditions, NodeAddress, NodePoller};
pub use sites::SiteReport;
pub use survey::{NodeReport, Peer, Survey};
