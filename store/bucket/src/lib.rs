//! Attachments in a bucket of an S3-compatible object store. This is the only crate that speaks S3.
//!
//! Promise: a caller gets only bytes that match their SHA-256. Every call has a deadline and stays below the prefix. No
//! error and no log line contains a credential.
#![forbid(unsafe_code)]

mod client;
mod credentials;
mod error;
mod notes;
mod objects;
mod url;

pub use client::{Bucket, Connection};
pub use credentials::Credentials;
pub use error::BucketError;
pub use notes::{Note, Owner, ScrubCounts, ScrubProgress};
pub use objects::{Attachment, Folder, Listed, Page};
pub use url::BucketUrl;
