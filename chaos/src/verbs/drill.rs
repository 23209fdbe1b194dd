//! `rakit-chaos drill`.

use std::process::ExitCode;

use chaos::live::drill::{self, Plan};
use clap::{Args, value_parser};

use super::{CommonArguments, code_of};
use crate::output::print_stderr;

/// The arguments of `drill`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Voters, from 3 to 5
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = value_parser!(u8).range(3..=5))]
    nodes: u8,
    /// Feature level, from 8 on; an older program needs its own
    #[arg(long, value_name = "N", default_value_t = tally::LEVEL_NEWEST, value_parser = value_parser!(u32).range(8..))]
    level: u32,
    /// Forms before and after each step
    #[arg(long, value_name = "N", default_value_t = 300, value_parser = value_parser!(u64).range(1..=2_000))]
    writes: u64,
    #[command(flatten)]
    common: CommonArguments,
}

pub(crate) fn run(&Arguments { nodes, level, writes, ref common }: &Arguments) -> ExitCode {
    let plan = |rakit| Plan { nodes: nodes.into(), level, writes, rakit, parent_dir: common.dir.clone() };
    code_of(&common.rakit().and_then(|rakit| drill::run(&plan(rakit), &mut print_stderr)))
}
