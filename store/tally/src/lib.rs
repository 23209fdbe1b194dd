//! The rules of the vote count: how each command changes the state, and which answer it gets.
//!
//! Guarantee: the same rows and the same command give the same changes and answer, on every node, in every build. This
//! crate uses no clock, randomness, hash order, float or I/O. It fails only on a bug or on damaged rows. The caller
//! implements [`state::State`] and calls [`decide()`] for each item.
//!
//! If the state has no `Ledger` row, `Ledger::default()` is used. Before [`command::Command::Found`] is applied, the
//! feature level is 0, and every command except `Mark` and `Found` is refused with `LevelTooLow`.
#![no_std]
#![forbid(unsafe_code)]
#![warn(clippy::as_conversions)]

extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod account;
pub mod aggregate;
pub mod amendment;
pub mod attachment;
pub mod audit;
pub mod bucket_url;
pub mod calendar;
pub mod command;
pub mod complaint;
pub mod contact;
pub mod contest;
pub mod contest_changes;
pub mod decide;
pub mod defaults;
pub mod digest;
pub mod disqualification;
pub mod earlier;
pub mod election;
pub mod epoch;
mod flag;
pub mod followers;
pub mod form;
#[cfg(any(test, feature = "model"))]
pub mod fuzzing;
pub mod ids;
pub mod log;
mod log_history;
#[cfg(any(test, feature = "model"))]
pub mod model;
pub mod neighbourhood;
pub mod options;
pub mod organiser;
pub mod outcome;
pub mod phases;
mod principal;
pub mod privacy;
pub mod query;
pub mod region;
pub mod removed;
pub mod repair;
pub mod row;
pub mod rules;
#[cfg(any(test, feature = "model"))]
pub mod sample;
pub mod seats;
pub mod shares;
pub mod sites;
pub mod state;
pub mod station;
pub mod storage;
#[cfg(test)]
mod tests;
pub mod units;
pub mod work;

pub use decide::{DecideError, ItemPosition, decide};

/// The newest feature level this build knows. `docs/operating/upgrade.md` lists what each one brings.
pub const LEVEL_NEWEST: u32 = 11;

/// The lowest feature level at which a node serves: the newest level of the previous release. Entries of lower levels
/// are still replayed under their own rules, because they are stored data.
pub const LEVEL_FLOOR: u32 = 10;

/// The range of feature levels that a release supports, for its data and for the clusters it joins.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Levels {
    /// The oldest supported level. Data at a lower level must first be upgraded with an earlier release.
    pub oldest: u32,
    /// The newest supported feature level. Data at a higher level needs a later release.
    pub newest: u32,
}

impl Levels {
    /// The feature levels that this build supports.
    pub const KNOWN: Self = Self { oldest: 1, newest: LEVEL_NEWEST };

    /// Whether a feature level is supported. Level 0 means that no cluster is founded yet, and is always supported.
    pub const fn has(self, level: u32) -> bool {
        level == 0 || (self.oldest <= level && level <= self.newest)
    }
}

impl Default for Levels {
    fn default() -> Self {
        Self::KNOWN
    }
}
