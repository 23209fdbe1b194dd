//! Rolling changes to a serving cluster: a new release, new settings or new certificates.
//!
//! Invariant: one node is drained at a time, and only while all other voters are healthy. An interrupted run resumes
//! from its saved state and a new survey. Any unexpected state stops the run before it touches the next node.
//!
//! [`Rollout`] tracks order and progress. [`run`] executes a rollout on a [`Fleet`]; [`Remote`] is the fleet of real
//! nodes.

mod driver;
pub mod levels;
mod lock;
pub mod messages;
mod plan;
mod remote;
mod state;
#[cfg(test)]
mod tests;

#[cfg(test)]
pub(crate) use driver::blockers;
pub use driver::{Event, Fleet, RolloutError, RolloutOutcome, RolloutTiming, abort, run};
pub use lock::Lock;
pub use plan::{Goal, NodeBaseline, Rollout};
pub use remote::{Remote, Restarter};
pub use state::{Addresses, StateFile};
