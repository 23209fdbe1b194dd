//! Shared code of the command-line tools: finding and calling a cluster, reading an operator's files, and output.
//!
//! Invariant: a running cluster is reached only through the HTTP contract.
#![forbid(unsafe_code)]

pub mod client;
pub mod connection;
pub mod download;
pub mod operator;
pub mod output;
pub mod password;
pub mod public_name;
pub mod table_file;
pub mod target;
#[cfg(feature = "bucket")]
pub mod transfer;
pub mod translations;
pub mod transport;
pub mod web;
