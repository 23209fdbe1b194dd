//! The back office pages, the upload pipeline for photos, and the memory budget of all other request bodies.
//!
//! The back office is a client of the HTTP API, so it has no rights of its own. Invariant: no file is stored before the
//! virus scanner has read all of it.
#![forbid(unsafe_code)]

pub mod back_office;
pub mod bodies;
pub mod forgery;
pub mod intake;
