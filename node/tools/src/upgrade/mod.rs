//! Rolling changes to a serving cluster: a new release, new settings or new certificates.
//!
//! Invariant: one node is drained at a time, and only while all other voters are healthy. An interrupted run resumes
//! from its saved state and a new survey. Any unexpected state stops the run before it touches the next node.
//!
//! [`Survey`] is the observed state of the cluster, [`conditions_without`] checks whether a node may stop, and
//! [`Rollout`] tracks order and progress. [`run`] executes a rollout on a [`Fleet`], which reaches the nodes.

mod check;
mod driver;
mod plan;
mod survey;
#[cfg(test)]
mod tests;

#[cfg(test)]
pub(crate) use check::{blockers, gated};
pub use check::{conditions_without, current_conditions};
pub use driver::{Event, Fleet, RolloutError, RolloutOutcome, RolloutTiming, abort, run};
pub use plan::{Goal, NodeBaseline, Rollout};
pub use survey::{NodeReport, Peer, Survey};
