//! The harness of the black-box tests and benches: real processes, real sockets, real files. It builds on `kit`,
//! and turns its errors into failed tests.
//!
//! Invariants: everything a test starts stops with it, even on failure. Every wait has a condition and a deadline. The
//! harness shares no code with the program under test, only its documented contract.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::missing_panics_doc,
    reason = "a harness that meets something unexpected stops the test there and says what it met"
)]

pub mod browser;
pub mod client;
pub mod cluster;
mod commands;
pub mod files;
pub mod follower;
pub mod pictures;
pub mod process;
pub mod program;
pub mod random;
pub mod regions;
pub mod releases;
pub mod sms;
pub mod wait;
