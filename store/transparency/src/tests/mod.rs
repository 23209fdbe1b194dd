//! Tests of the log's state, proofs and recount, on the model.

mod formats;
mod histories;
mod signing;
mod world;
