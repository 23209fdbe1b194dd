//! Checks the build options that `RocksDB` reports. The compiler wrapper `.ci/bin/c++` must keep every option that the
//! `RocksDB` crate selects.

use std::fs;

use crate::fixture::IDENTITY;

#[test]
fn rocksdb_build_has_hardware_crc_and_compression() {
    let directory = tempfile::tempdir().unwrap();
    drop(store::create(directory.path(), &IDENTITY).unwrap());
    let log = fs::read_to_string(directory.path().join("log/LOG")).unwrap();
    let hardware = log.lines().find(|line| line.contains("Fast CRC32 supported:")).unwrap_or_default();
    // RUSTFLAGS replaces the flags of .cargo/config.toml, which name the processor.
    if cfg!(target_feature = "sse4.2") || option_env!("RUSTFLAGS").is_none() {
        assert!(
            hardware.contains(": Supported"),
            "checksums need the processor's instructions: {hardware:?}"
        );
    }
    for algorithm in ["kLZ4Compression", "kZSTD"] {
        assert!(log.contains(&format!("{algorithm} supported: 1")), "{algorithm} is missing: {log}");
    }
}
