//! The golden values come from Go's `golang.org/x/mod/sumdb` (`tlog` and `note`), on the same entries and seeds.
#![expect(clippy::arithmetic_side_effects, reason = "tests calculate with small numbers")]

#[cfg(feature = "keys")]
mod notes;
mod trees;
