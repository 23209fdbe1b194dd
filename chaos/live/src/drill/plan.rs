//! The parameters of a drill.

use clap::builder::RangedI64ValueParser;
use clap::value_parser;

use crate::CommonArguments;
use crate::arguments::served_level;

/// The arguments of `drill`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Number of voting nodes, from 3 to 5
    #[arg(long, value_name = "N", default_value_t = 3)]
    #[arg(value_parser = RangedI64ValueParser::<usize>::new().range(3..=5))]
    pub nodes: usize,
    /// Feature level
    #[arg(long, value_name = "N", default_value_t = tally::LEVEL_NEWEST, value_parser = served_level())]
    pub level: u32,
    /// Number of forms to write before and after each step
    #[arg(long, value_name = "N", default_value_t = 300, value_parser = value_parser!(u64).range(1..=2_000))]
    pub writes: u64,
    /// Keep the photos in an object store
    #[arg(long)]
    pub bucket: bool,
    /// Put five voters at three sites, 15 to 60 ms apart, and lose each site; then roll out and replace the authority
    #[arg(long, conflicts_with_all = ["nodes", "level"])]
    pub sites: bool,
    #[command(flatten)]
    pub common: CommonArguments,
}
