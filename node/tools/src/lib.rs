//! The `rakit` command: every verb but the work of `serve`.
//!
//! Reaches a running cluster only through the HTTP contract. Opens a data directory only while no node runs on it.
#![forbid(unsafe_code)]

pub mod amend;
mod audit;
pub mod blueprint;
pub mod cli;
pub mod client;
pub mod client_transport;
pub mod connection;
pub mod context;
pub mod demo;
mod download;
pub mod import;
pub mod operator;
pub mod output;
pub mod password;
pub mod publish;
pub mod rollout;
mod sms;
pub mod table_file;
mod target;
mod transfer;
mod translations;
pub mod upgrade;
mod witness;
