//! Tests of the log's state, proofs and recount, on the model.
#![expect(clippy::arithmetic_side_effects, reason = "tests calculate with small numbers")]

mod formats;
mod histories;
mod signing;
mod world;
