//! Black-box tests of the built program, as users, clients and operators see it.
//!
//! Invariant: no test reaches into a node. Clusters are real processes. Every wait has a condition and a deadline.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test that meets something unexpected should stop there and say so"
)]

mod accounts;
mod api_page;
mod bad_input;
mod command_line;
mod common_name;
mod complaints;
mod crash;
mod damage;
mod demo;
mod deploying;
mod disaster;
mod edge;
mod elections;
mod entry_app;
mod equality;
mod failover;
mod import;
mod joining;
mod levels;
mod log;
mod metrics;
mod operating;
mod operators;
mod organiser;
mod photos;
mod proxies;
mod public_name;
mod public_read;
mod publish;
mod queries;
mod raw_requests;
mod releases;
mod restart;
mod scenarios;
mod secrets;
mod sim;
mod site;
mod sites;
mod sms;
mod stored_data;
mod tidy;
mod tls;
mod traces;
mod write_path;
