//! Checks the transparency log and the published totals from public files alone, for `rakit verify` and
//! `rakit witness`.
//!
//! Invariant: nothing that a site serves is trusted before it is tied to a signed checkpoint. A failed check and an
//! unreachable site are different errors. `docs/reference/log.md` has the formats.

pub(crate) mod ballots;
pub(crate) mod check;
pub(crate) mod compare;
mod encoding;
pub(crate) mod finding;
mod html;
mod json;
mod markup;
pub(crate) mod pages;
pub(crate) mod replay;
pub(crate) mod saved;
pub(crate) mod signed;
mod sirekap;
pub(crate) mod site;
pub(crate) mod tiles;
pub(crate) mod walk;
