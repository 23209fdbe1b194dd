//! A node's settings, from its file, the environment and flags.
//!
//! Invariant: settings are plain values. In a loaded [`Settings`] every key is known, every address parses and all
//! relations between values hold. Flags override the environment, which overrides the file.

mod bucket;
mod keys;
mod load;
pub mod log_filter;
mod public_name;
pub mod scanner_address;
mod sections;
mod write;

pub use bucket::Bucket;
pub use keys::{KEYS, misspelt_variables};
#[cfg(feature = "bucket")]
pub(crate) use load::bucket_from;
pub use load::{Override, check, load, parse};
pub use public_name::ACME_DIRECTORY_DEFAULT;
pub use sections::{
    Acme, Attachments, Limits, Listener, Listeners, Log, NameListener, Node, Peer, ProxiedListener, Scanner,
    Scrub, Settings, Site, Sms, Telemetry, Timers, Tls,
};
