//! Checks the transparency log and the published totals from public files alone, for `rakit verify` and
//! `rakit witness`.
//!
//! Invariant: nothing that a site serves is trusted before it is tied to a signed checkpoint. A failed check and an
//! unreachable site are different errors. `docs/reference/log.md` has the formats.
#![forbid(unsafe_code)]

pub mod ballots;
pub mod check;
pub mod compare;
mod encoding;
pub mod finding;
mod html;
mod json;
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
