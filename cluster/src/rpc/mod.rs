//! The peer protocol: HTTP/2 with bodies in this crate's own versioned frames.
//!
//! Invariant: openraft's types never appear on the wire. Every call names sender, receiver, cluster and epoch, and has
//! a deadline.

pub(crate) mod append;
pub(crate) mod batch;
pub(crate) mod body;
pub(crate) mod bulk;
pub(crate) mod chunks;
pub(crate) mod clones;
pub(crate) mod connection;
pub(crate) mod fence;
pub(crate) mod forwarding;
pub(crate) mod heartbeats;
pub(crate) mod hello;
pub(crate) mod identity;
mod pacing;
pub(crate) mod peers;
pub(crate) mod reach;
pub(crate) mod route;
pub(crate) mod snapshot;
pub(crate) mod transfers;
pub(crate) mod wire;
