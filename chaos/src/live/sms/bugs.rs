//! Injected bugs of the `sms` scenario.

use clap::ValueEnum;

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum SmsBug {
    /// A gateway loses its directory at each kill.
    WipedDirectory,
    /// A phone repeats a stored form online under a new key, as a correction.
    NewKey,
    /// Typed messages have their votes in reverse order. A message's check number cannot detect that.
    SwappedNumbers,
    /// The modem does not remove the first answers that it sends, and sends them again.
    KeptOutbox,
    /// The forgers have the officers' secrets and codes.
    StolenSecret,
}
