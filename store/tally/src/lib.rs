//! The rules of the count: given a command and the rows it asked for, decide.
//!
//! Promise: the same rows and the same command give the same decision, on every node, in every build. This
//! crate names no clock, no randomness, no hash map and no float; it does no input or output and cannot fail
//! but by a bug of its own or by damaged rows. The caller asks [`load()`] for the rows, then [`decide()`],
//! and writes the effects in one batch:
//!
//! ```text
//! let rows = load(&mut source, header, item)?;
//! let decision = decide(&rows, &place, header, item)?;
//! place = place.after(&decision)?;
//! write decision.effects; give decision.answer to the caller
//! ```
//!
//! The next item must see the effects of the one before, so the loader looks in the batch first. A ledger
//! that is not there yet is `Ledger::default()`. Before [`command::Command::Found`] the level is 0 and every
//! command but `Mark` and `Found` is refused with `LevelTooLow`.
#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod account;
pub mod aggregate;
pub mod amendment;
pub mod audit;
pub mod calendar;
pub mod command;
pub mod complaint;
pub mod contest;
pub mod contest_changes;
pub mod decide;
pub mod digest;
pub mod earlier;
pub mod election;
pub mod epoch;
pub mod footprint;
pub mod form;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
pub mod ids;
mod loading;
#[cfg(any(test, feature = "model"))]
pub mod model;
pub mod neighbourhood;
pub mod outcome;
pub mod region;
pub mod repair;
pub mod row;
pub mod rules;
pub mod seats;
pub mod station;
#[cfg(test)]
mod tests;

pub use decide::{DecideError, Place, decide};
pub use footprint::{footprint, footprint_more};
pub use loading::{RowSource, load};

/// The newest feature level this build knows. `docs/operating/upgrade.md` lists what each one brings.
pub const LEVEL_NEWEST: u32 = 5;

/// The feature levels that a release knows: it opens data and takes part in clusters from the oldest to the newest.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Levels {
    /// The oldest; data below it is for an earlier release to raise.
    pub oldest: u32,
    /// The newest; data above it is for a later release.
    pub newest: u32,
}

impl Levels {
    /// Those of this build.
    pub const KNOWN: Self = Self { oldest: 1, newest: LEVEL_NEWEST };

    /// Whether a level is among them. Data that belongs to no cluster yet, level 0, is anybody's.
    #[must_use]
    pub const fn has(self, level: u32) -> bool {
        level == 0 || (self.oldest <= level && level <= self.newest)
    }
}

impl Default for Levels {
    fn default() -> Self {
        Self::KNOWN
    }
}
