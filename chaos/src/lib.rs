//! The parts of `rakit-chaos` that need both kinds of runs: the [`catalogue`] and the [`soak`].
//!
//! [`chaos_live`] injects faults into clusters of real processes under load, [`chaos_sim`] into a single-threaded
//! cluster in virtual time. [`chaos_checkers`] checks the promises for both.

pub mod catalogue;
pub mod soak;

/// Exit code: a guarantee was violated.
pub const BROKEN: u8 = 1;
/// Exit code: a usage error, or the run did too little to prove anything.
pub const TOO_LITTLE: u8 = 2;
/// Exit code: the harness failed.
pub const HARNESS: u8 = 3;
/// Exit code: no guarantee was violated, but this machine could not run a part.
pub const SKIPPED: u8 = 4;
