//! The parts of `rakit-chaos` that need both kinds of runs: the [`catalogue`] and the [`soak`].
//!
//! [`chaos_live`] injects faults into clusters of real processes under load, [`chaos_sim`] into a single-threaded
//! cluster in virtual time. [`chaos_checkers`] checks the promises for both.

pub mod catalogue;
pub mod soak;
