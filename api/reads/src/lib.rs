//! Reads of the state, answered in the shapes of the contract, and the [`ports`] that a node implements.
//!
//! Knows no route, no page, no Raft and no disk. Invariant: one answer comes from one view of the state.
#![forbid(unsafe_code)]

pub mod amendments;
pub mod anomalies;
pub mod audit;
pub mod blocking;
pub mod changes;
pub mod earlier;
pub mod elections;
pub mod exposition;
#[cfg(any(test, feature = "fixture"))]
pub mod fixture;
pub mod ports;
pub mod problems;
pub mod regions;
pub mod results;
pub mod search;
pub mod seats;
pub mod shares;
pub mod sirekap;
pub mod slots;
pub mod stations;
pub mod walk;
