//! Stores attachments and other files in a bucket of an S3-compatible object store. This is the only crate that speaks
//! S3.
//!
//! Promise: every attachment that is returned matches its SHA-256. Every call has a deadline and accesses only keys
//! under the configured prefix. No error and no log line contains a credential.
#![forbid(unsafe_code)]

mod client;
mod credentials;
mod error;
mod files;
mod notes;
mod objects;

pub use client::{Bucket, Connection, Retries};
pub use credentials::Credentials;
pub use error::BucketError;
pub use files::{Capabilities, Entries, Headers, ListedFile, PART_BYTES};
pub use notes::{Claim, CloneReport, Identity, Note, Owner, Presence, ScrubCounts, ScrubProgress};
pub use objects::{Attachment, Folder, ListedObject, Page};
