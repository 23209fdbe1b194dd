//! The public site: pages, the cache that keeps them rendered, search, trends and exported files.
//!
//! The crate also holds the static files of the entry app, which shares scripts with the kiosk. It has no access to
//! accounts and cannot change the state.
#![forbid(unsafe_code)]

pub mod export;
pub mod page;
pub mod publisher;
pub mod search;
pub mod trend;
pub mod web;
mod wrap;
