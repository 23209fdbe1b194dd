//! Tests of whole clusters in one process, with in-memory connections and disks. A few use `RocksDB` instead.
//!
//! Invariant: a test waits for conditions with a deadline, never for time to pass.

mod attachments;
mod catching_up;
mod changes;
mod confirmation;
mod distance;
mod equality;
mod fitness;
mod harness;
mod identity;
mod levels;
mod members;
mod network;
mod rolled_back;
mod shared;
mod sites;
mod snapshots;
mod space;
#[expect(dead_code, reason = "shared with the tests of `store`, which use all of it")]
#[path = "../../../store/tests/it/steps.rs"]
mod steps;
mod suite;
mod sweeping;
mod writes;
