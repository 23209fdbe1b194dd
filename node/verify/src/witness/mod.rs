//! An outside witness of the transparency log.
//!
//! Invariant: it cosigns only a checkpoint that extends the one in its state file, after it has recounted the totals
//! and flushed that checkpoint to the file. It opens connections and accepts none.

mod cosign;
mod heads;
pub mod report;
pub mod round;
pub mod state;
