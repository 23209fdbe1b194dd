//! The HTTP contract of Rakit: routes, request and response shapes, error codes, limits and a client.
//!
//! The crate contains no server code and reads no state. `openapi.json` is generated from it.
#![forbid(unsafe_code)]

pub mod ballot;
pub mod client;
pub mod conditions;
pub mod credentials;
pub mod demo;
pub mod dto;
pub mod error;
pub mod labels;
pub mod layout;
pub mod limits;
pub mod media;
pub mod openapi;
pub mod phone;
pub mod routes;
pub mod shades;
pub mod words;
