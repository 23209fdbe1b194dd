//! Golden values, and properties of both formats.

mod app;
mod typing;
