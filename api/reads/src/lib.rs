//! Queries that turn the state into the API's response types, and the traits ([`ports`]) that a node implements.
//!
//! The crate has no routes, pages, Raft or disk access. Invariant: each response comes from one view of the state.
#![forbid(unsafe_code)]

pub mod amendments;
pub mod anomalies;
pub mod audit;
mod audit_line;
pub mod blocking;
pub mod changes;
pub mod closed;
pub mod council;
pub mod coverage;
pub mod deciding;
pub mod earlier;
pub mod elections;
mod electorate;
pub mod exposition;
#[cfg(any(test, feature = "fixture"))]
pub mod fixture;
pub mod holders;
pub mod imports;
pub mod notices;
pub mod number;
pub mod ports;
pub mod problems;
pub mod profiles;
pub mod regions;
pub mod results;
pub mod sandbox;
pub mod search;
pub mod seats;
pub mod sirekap;
pub mod slots;
pub mod standing;
pub mod stations;
#[cfg(test)]
mod tests;
pub mod walk;
