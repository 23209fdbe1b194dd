//! `rakit-chaos sms`.

use std::process::ExitCode;

use chaos::live::sms::{self, Plan, SmsBug};
use clap::Args;
use clap::builder::RangedU64ValueParser;

use super::{CommonArguments, code_of, play};
use crate::output::print_stderr;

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
    /// Inject this bug; repeatable. The run must then exit with 1
    #[arg(long = "inject", alias = "plant", value_name = "BUG", value_enum)]
    bug: Vec<SmsBug>,
    #[command(flatten)]
    common: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let (bugs, parent_dir) = (arguments.bug.clone(), arguments.common.dir.clone());
    let (messages, seed) = (arguments.messages, arguments.seed);
    code_of(&play(&arguments.common, |rakit| {
        sms::run(&Plan { messages, seed, bugs, rakit, parent_dir }, &mut print_stderr)
    }))
}
