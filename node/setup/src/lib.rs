//! The files of a node: settings, certificates, and the records of founding or joining a cluster.
//!
//! The server and the tools share this crate. It also holds their error type and the choice between Indonesian and
//! English messages (see [`messages`]).
#![forbid(unsafe_code)]

pub mod acme_record;
pub mod blueprint;
#[cfg(feature = "bucket")]
pub mod bucket;
pub mod ca;
pub mod context;
pub mod durable;
pub mod failure;
pub mod file_system;
pub mod founding;
pub mod invitation;
pub mod joining;
pub mod log_key;
pub mod messages;
pub mod preflight;
pub mod settings;
pub mod settings_copy;
pub mod shutdown;
pub mod sites;
pub mod stderr;
pub mod tls;

pub use texts::text;
