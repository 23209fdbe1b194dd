//! `rakit-chaos sms`.

use std::process::ExitCode;

use chaos::live::sms::{self, Plan, SmsPlant};
use clap::Args;
use clap::builder::RangedU64ValueParser;

use super::{CommonArguments, code_of, play};
use crate::output::complain;

/// The arguments of `sms`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Messages that reach the gateways, at least
    #[arg(long, value_name = "N", default_value_t = 100_000)]
    #[arg(value_parser = RangedU64ValueParser::<usize>::new().range(500..=1_000_000))]
    messages: usize,
    /// Decides the forms, the network's faults and the kills
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Plant this fault; repeatable. The run must then exit with 1
    #[arg(long, value_name = "NAME")]
    plant: Vec<SmsPlant>,
    #[command(flatten)]
    ground: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let (plants, below) = (arguments.plant.clone(), arguments.ground.dir.clone());
    let (messages, seed) = (arguments.messages, arguments.seed);
    code_of(&play(&arguments.ground, |rakit| {
        sms::run(&Plan { messages, seed, plants, rakit, below }, &mut complain)
    }))
}
