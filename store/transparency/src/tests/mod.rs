//! Tests of the log's state, proofs and recount, on `tally`'s in-memory model.

mod formats;
mod histories;
mod signing;
mod world;
