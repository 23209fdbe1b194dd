//! The routes of the three HTTP listeners, and account handling. A handler parses a request, calls the node through its
//! ports (interfaces), and builds the response.
//!
//! This crate does not depend on Raft or storage, and reaches the node only through [`api_reads::ports`]. Invariant:
//! only the officer and ops routers can change the state, and every response names its node and log index.
#![forbid(unsafe_code)]

pub mod auth;
mod complaints;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod invitations;
pub mod routes;
mod sightings;
mod throttle;
mod write_rate;

use axum::Router;

pub use routes::anonymous::OfficerService;
pub use routes::origin::OriginService;
pub use routes::{Api, ApiSettings};

/// The JSON API and pages of the `public` listener. GET and HEAD only.
pub fn public_router(api: &Api) -> Router {
    routes::public::router(api)
}

/// The API and pages of the `officer` listener. `api_contract::routes` says which calls need a bearer token. The pages
/// need no token.
pub fn officer_router(api: &Api) -> Router {
    routes::officer::router(api)
}

/// The API of the `ops` listener. It trusts every connection, so bind it to loopback or require client certificates.
pub fn ops_router(api: &Api) -> Router {
    routes::ops::router(api)
}

/// Like [`ops_router`], for a listener without TLS. Refuses requests addressed to any host other than an IP address or
/// `localhost`.
pub fn ops_router_on_loopback(api: &Api) -> Router {
    routes::ops::router_on_loopback(api)
}
