//! Injected bugs of the `sms` scenario.

use clap::ValueEnum;

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum SmsBug {
    /// A gateway loses its directory at each kill.
    WipedDirectory,
    /// A phone sends an already stored form again over HTTP, as a correction with a new idempotency key.
    NewKey,
    /// A hand-typed SMS lists its votes in reverse order. The message's check number cannot detect this error.
    SwappedNumbers,
    /// The modem leaves its first answers in the outbox after sending them, so it sends them again.
    KeptOutbox,
    /// The senders of forged messages know the officers' real secrets and codes.
    StolenSecret,
}
