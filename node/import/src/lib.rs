//! Imports regions, stations, contests, accounts and forms from files into a cluster.
//!
//! Invariant: running an import a second time changes nothing. If a node dies, the import fails over to another node.
#![forbid(unsafe_code)]

pub mod abroad;
pub mod accounts;
pub mod amend;
pub mod candidates;
pub mod codes;
pub mod constituencies;
pub mod contest_checks;
pub mod contest_corrections;
mod contest_matching;
mod contest_names;
pub mod contest_plan;
pub mod contests;
pub mod contests_file;
mod decision;
pub mod earlier;
pub mod feed;
pub mod mapping;
pub mod membership;
pub mod organiser;
pub mod places;
pub mod plan;
pub mod profiles;
pub mod register;
pub mod rejects;
pub mod setup;
pub mod shipped;
mod submission;
pub mod summary;
pub mod tallies;
pub mod undo;
pub mod vote;
pub mod writer;
