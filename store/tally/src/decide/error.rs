//! The two ways in which deciding a command can end early. A refusal is a normal, replicated outcome. An error stops
//! the node.

use crate::amendment::Obstacle;
use crate::outcome::{DefinitionProblem, Outcome, Refusal};
use crate::state::RowError;

/// A decision failed because of a bug or damaged rows, never because of the input. The caller must stop applying.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum DecideError {
    #[error(transparent)]
    Row(#[from] RowError),
    #[error("rows contradict each other: {0}")]
    Contradiction(#[from] Contradiction),
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub enum Contradiction {
    /// A sum would fall below zero: a form is subtracted that was never added.
    #[error("a sum would fall below zero")]
    Underflow,
    #[error("a counter would overflow")]
    Overflow,
    /// A form and the sums of its region have different numbers of options.
    #[error("a form and a sum differ in their number of options")]
    Options,
    /// A village is defined but a region above it is not.
    #[error("a region above a defined one is not defined")]
    Ancestor,
    /// A user name points to a missing account.
    #[error("a user name points to no account")]
    Username,
    #[error("the last event of a form is missing")]
    LastEvent,
    /// An idempotency record points to a missing event.
    #[error("the event of a stored request is missing")]
    RememberedEvent,
    #[error("the queue of remembered requests has a gap")]
    RequestQueueGap,
    /// The stored Merkle tree of the transparency log lacks a subtree hash that a tree of its size must have.
    #[error("a subtree of the transparency log is missing")]
    Subtree,
}

/// The reason why a command ends early.
pub(super) enum Stop {
    Refused(Refusal),
    Failed(DecideError),
}

impl From<Refusal> for Stop {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<Obstacle> for Stop {
    fn from(obstacle: Obstacle) -> Self {
        Self::Refused(Refusal::Obstructed(obstacle))
    }
}

impl From<DefinitionProblem> for Stop {
    fn from(problem: DefinitionProblem) -> Self {
        Self::Refused(Refusal::DefinitionConflict(problem))
    }
}

impl From<DecideError> for Stop {
    fn from(error: DecideError) -> Self {
        Self::Failed(error)
    }
}

impl From<RowError> for Stop {
    fn from(error: RowError) -> Self {
        Self::Failed(error.into())
    }
}

impl From<Contradiction> for Stop {
    fn from(contradiction: Contradiction) -> Self {
        Self::Failed(contradiction.into())
    }
}

/// The result of a command, before it is stored under the request's idempotency key.
pub(super) type CommandResult = Result<Outcome, Stop>;
