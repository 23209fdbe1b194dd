//! The parameters of a `snapshot` run.

use std::path::PathBuf;

use crate::CommonArguments;
use crate::arguments::served_level;

/// Number of extra stations that are preloaded with revisions. The run's writing clients do not use them.
pub(super) const FILLED: u64 = 4_000;

/// The arguments of `snapshot`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Size of the snapshot in GiB
    #[arg(long, value_name = "N", default_value_t = 2, conflicts_with = "megabytes")]
    pub gigabytes: u64,
    /// Size of the snapshot in MiB, for smaller runs
    #[arg(long, value_name = "N")]
    pub megabytes: Option<u64>,
    /// Number of interruptions. They cycle through: kill the receiver, close its connections, kill the leader
    #[arg(long, value_name = "N", default_value_t = 2)]
    pub cuts: u32,
    /// Round trip to the new node, in milliseconds
    #[arg(long, value_name = "MS", default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=1_000))]
    pub round_trip_ms: u64,
    /// Another release for the senders; the new node runs the program under test
    #[arg(long, value_name = "FILE")]
    pub other: Option<PathBuf>,
    /// Feature level. Default: the newest, or the previous release's with --other
    #[arg(long, value_name = "N", value_parser = served_level())]
    pub level: Option<u32>,
    #[command(flatten)]
    pub common: CommonArguments,
    /// Report slow writes and leader changes, but do not fail
    #[arg(long)]
    pub no_latency_limits: bool,
}

impl Plan {
    /// Minimum snapshot size.
    pub(super) fn bytes(&self) -> u64 {
        let megabytes = self.megabytes.unwrap_or_else(|| self.gigabytes.saturating_mul(1024));
        megabytes.saturating_mul(1024 * 1024)
    }
}
