//! Golden values and property tests for both SMS formats: entry app messages and typed messages.

mod app;
mod typing;
