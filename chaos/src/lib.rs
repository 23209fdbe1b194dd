//! Injects faults into Rakit and checks that it keeps its promises.
//!
//! [`doctor`] finds out which faults this machine allows by trying each on scratch resources. [`live`] injects faults
//! into clusters of real processes under load, [`sim`] into a single-threaded cluster in virtual time. [`checkers`]
//! check the promises, and [`report`] presents a run.

pub mod catalogue;
pub mod checkers;
pub mod count_history;
pub mod doctor;
pub mod live;
pub mod report;
mod rng;
pub mod sim;
pub mod soak;
mod steps;

/// A value's name on the command line.
fn name_of(value: &impl clap::ValueEnum) -> String {
    value.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned())
}
