//! The golden values come from Go's `golang.org/x/mod/sumdb` (`tlog` and `note`), on the same entries and seeds.

#[cfg(feature = "keys")]
mod notes;
mod trees;
