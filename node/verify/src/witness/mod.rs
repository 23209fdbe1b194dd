//! An outside witness of the transparency log.
//!
//! Invariant: the witness cosigns a checkpoint only if it extends the one in the state file. Before it cosigns, it
//! recounts the totals and flushes the new checkpoint to that file. It makes only outbound connections.

mod cosign;
mod heads;
pub mod report;
pub mod round;
pub mod state;
