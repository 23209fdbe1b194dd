//! Tests of several reads together, on the in-memory model.

mod phases;
