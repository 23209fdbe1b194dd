//! The HTTP server behind every listener: an accept loop, hyper, and a fast path for prepared responses.
//!
//! No client can hold a resource indefinitely. The handshake, request head, body, idle time, stalled writes and the
//! whole request each have a deadline; connections, streams and buffers each have a cap. `axum::serve` has none of
//! these, so the accept loop is written here.
//!
//! A connection passes through these modules:
//!
//! 1. `server` accepts it, within the total and per-address limits. A listener with `lanes` makes space for it instead
//!    (`eviction`), and moves it to other threads once it shows a session (`movable`).
//! 2. `connection` reads the PROXY header (`proxies`) and runs the TLS handshake (`handshakes`, `accept`).
//! 3. On HTTP/1, `ready` serves prepared responses if the listener has any. This is the fast path; the module explains
//!    why it exists. It sends large bodies from memory with `sendfile` (`memfd`, `writing`).
//! 4. At the first request without a prepared response, hyper takes over for the rest of the connection and calls the
//!    router. `stream` and `body` add the timeouts that hyper lacks.
#![forbid(unsafe_code)]

mod accept;
pub mod address;
mod body;
mod conditions;
mod connection;
mod counters;
mod eviction;
mod handshakes;
mod lanes;
pub mod limits;
mod memfd;
mod movable;
mod pacer;
pub mod packing;
mod per_address;
mod prepared;
mod proxies;
mod ready;
mod server;
mod stream;
mod tasks;
mod threads;
mod writing;

#[cfg(test)]
mod tests;

pub use accept::{Accept, BoxedStream, HttpStream, Plain, Protocol, Stream, TlsMarker};
pub use address::RemoteAddress;
pub use body::{BoxError, RequestBody, without_body};
pub use counters::{Counters, Counts, ListenerCounters};
pub use lanes::{ConnectionLane, Lane, Lanes, promote};
pub use limits::{Limits, UploadLimits};
pub use memfd::ReadyBody;
pub use pacer::Pacer;
pub use per_address::{AddressCounters, Share};
pub use prepared::{Ready, ReadyRequest};
pub use proxies::Proxies;
pub use server::{Server, serve_forwarded};
pub use tasks::{run_on, supervise};
pub use threads::{ThreadStart, on_thread, on_threads};
