//! Fuzz target for the routers, on the contract tests' sample country. The `fuzzing` module documents the invariants.
#![no_main]
#![allow(dead_code, unused_imports, reason = "this target uses only a part of the contract tests' code")]

#[path = "../../../api/tests/contract/backup.rs"]
mod backup;
#[path = "../../../api/tests/contract/fuzzing.rs"]
mod fuzzing;
#[path = "../../../api/tests/contract/node.rs"]
mod node;
#[path = "../../../api/tests/contract/attachment_store.rs"]
mod attachment_store;
#[path = "../../../api/tests/contract/world.rs"]
mod world;

libfuzzer_sys::fuzz_target!(|data: &[u8]| fuzzing::requests(data));
