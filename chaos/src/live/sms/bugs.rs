//! Injected bugs of the `sms` scenario.

use clap::ValueEnum;

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum SmsBug {
    /// A gateway loses its directory at each kill.
    WipedDirectory,
    /// A phone sends an already stored form again over HTTP, as a correction with a new idempotency key.
    NewKey,
    /// Typed messages have their votes in reverse order. A message's check number cannot detect that.
    SwappedNumbers,
    /// The modem does not delete the first answers that it sends from the outbox, so those answers are sent again.
    KeptOutbox,
    /// The senders of forged messages know the officers' real secrets and codes.
    StolenSecret,
}
