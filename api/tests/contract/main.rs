//! Contract tests through the routers. The test node applies the real rules to an in-memory state (`Model`), so each
//! status in `docs/using/api.md` arises for the same reason as in a cluster.
#![allow(
    clippy::expect_used,
    clippy::unwrap_used,
    clippy::missing_panics_doc,
    clippy::wildcard_enum_match_arm,
    reason = "a test may fail loudly"
)]

mod accounts;
mod address_limits;
mod attachment_store;
mod attachments;
mod backup;
mod bad_bodies;
mod bad_input;
mod batches;
mod client;
mod common_headers;
mod complaints;
mod conditions;
mod description;
mod desk;
mod discovery;
mod events;
mod exports;
mod form_readers;
mod forms;
mod fuzzing;
mod idempotency;
mod lifecycle;
mod master;
mod node;
mod ops;
mod pacing;
mod private_count;
mod readiness;
mod reads;
mod rights;
mod sessions;
mod sirekap;
mod sms;
mod statuses;
mod world;
