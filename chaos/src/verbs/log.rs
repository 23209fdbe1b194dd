//! `rakit-chaos log`.

use std::process::ExitCode;

use chaos::live::log::{self, LogPlant, Plan};
use clap::Args;

use super::{CommonArguments, code_of, play};
use crate::output::complain;

/// The arguments of `log`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Plant only this fault; repeatable. Default: all
    #[arg(long, value_name = "NAME")]
    plant: Vec<LogPlant>,
    /// How long the offline witness stays away, on the nodes' clocks
    #[arg(long, value_name = "N", default_value_t = 24, value_parser = clap::value_parser!(u8).range(1..))]
    hours_offline: u8,
    #[command(flatten)]
    ground: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let (plants, below) = (arguments.plant.clone(), arguments.ground.dir.clone());
    let hours_offline = arguments.hours_offline;
    code_of(&play(&arguments.ground, |rakit| {
        log::run(&Plan { plants, hours_offline, rakit, below }, &mut complain)
    }))
}
