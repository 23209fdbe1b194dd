//! Scenario and property tests on the in-memory model. The whole state is checked after every command.
#![expect(clippy::wildcard_enum_match_arm, reason = "a test that meets another variant fails, as it should")]

mod accounts;
mod amendments;
mod complaints;
mod contacts;
mod earlier;
pub(crate) mod fixtures;
mod forms;
mod imports;
mod late_attachments;
mod lifecycle;
mod lone_totals;
mod master_data;
mod organiser;
mod privacy;
mod properties;
mod refusals;
mod requests;
mod resends;
mod rights;
mod sessions;
mod short_forms;
mod shown;
mod sites;
mod sms;
mod spares;
mod storage;
mod strategies;
mod takedown;
mod work;
mod world;
