//! Checks the transparency log and the published totals, using only public files. `rakit verify` and `rakit witness`
//! use this crate.
//!
//! Invariant: data from a site is trusted only after it has been verified against a signed checkpoint. A failed check
//! and an unreachable site are different errors. `docs/reference/log.md` has the formats.
#![forbid(unsafe_code)]

pub mod ballots;
pub mod check;
pub mod compare;
mod encoding;
pub mod finding;
mod html;
mod json;
pub mod kept;
mod markup;
pub mod pages;
pub mod replay;
pub mod saved;
pub mod signed;
mod sirekap;
pub mod site;
pub mod tiles;
pub mod walk;
pub mod witness;
