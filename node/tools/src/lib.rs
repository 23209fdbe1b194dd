//! The `rakit` command line: the flags and output of every verb, and rollouts.
//!
//! Reaches a running cluster only through the HTTP contract. Opens a data directory only while no node runs on it.
#![forbid(unsafe_code)]

pub mod cli;
pub mod data;
pub mod poller;
pub mod rollout;
