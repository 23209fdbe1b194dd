//! Fuzz target for `transparency::fuzzing::formats`, which documents the input and the invariants.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| transparency::fuzzing::formats(data));
