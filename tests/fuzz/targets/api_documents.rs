//! Fuzz target for `api_desk::intake::fuzzing::documents`. See that function for the input and the invariants.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| api_desk::intake::fuzzing::documents(data));
