//! The cache of rendered public pages, and the task that keeps it current.
//!
//! A cache hit touches only an atomic pointer, a map and reference counts: no lock, store, Raft or formatting. A cached
//! page matches the state at the log index in its response headers. The task runs several rounds a second. Each round
//! checks the pages marked dirty in that round or the one before, and renders the changed ones, most popular first.
//!
//! A page is rendered on demand and kept current while clients request it. Once they stop, it is evicted at its next
//! change, so a node without readers renders almost nothing. The top pages (nation and provinces) stay cached.
//! Without readers they are rendered only every few seconds, as a fallback for the flood of requests after a failover.

mod cache;
mod demand;
mod failures;
mod feeds;
mod front;
mod live;
mod marks;
mod poll_interval;
mod round;
mod snapshot;
mod source;
mod wire;

#[cfg(test)]
mod tests;

pub use cache::Publisher;
pub use feeds::{Event, Follower};
pub use front::{Front, FrontBody};
pub use source::has_parameter;

/// Entry point for fuzzing: parses a request's path and query. Returns whether the request bypasses the cache.
pub fn look_up(path: &str, query: Option<&str>) -> bool {
    source::Source::parse(path).is_some_and(|source| source.bypasses_cache(query))
}
