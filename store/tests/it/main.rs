//! Tests of the store through its public interface.
#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

mod amendments;
mod attachments;
mod backup;
mod bad_entries;
mod codec;
mod complaints;
mod crashes;
mod damage;
mod data_directory;
mod database;
mod elections;
mod fixture;
mod fsck;
mod golden;
mod histories;
mod levels;
mod log;
mod log_database;
mod machine;
mod memory;
mod segments;
mod shares;
mod snapshot;
mod steps;
