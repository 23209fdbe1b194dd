//! Planted faults of the `sms` scenario.

use clap::ValueEnum;

/// A planted fault.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum SmsPlant {
    /// A gateway loses its directory at each kill.
    WipedDirectory,
    /// A phone repeats a stored form online under a new key, as a correction.
    NewKey,
    /// Typed messages have their votes in reverse order, which the check number cannot find.
    SwappedNumbers,
    /// The modem does not remove the first answers that it sends, and sends them again.
    KeptOutbox,
    /// The forgers have the officers' secrets and codes.
    StolenSecret,
}
