//! Go's `golang.org/x/mod/sumdb` (`tlog` and `note`) produced the golden values from the same entries and seeds.

#[cfg(feature = "keys")]
mod notes;
mod trees;
