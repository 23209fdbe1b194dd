//! `rakit bench disk`: measures flush latency for writes of the size of a form.

use std::io::Write as _;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use cluster::Timers;
use node_client::output::{Output, progress};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use tally::units;

use super::times::Times;

/// The data written before each flush.
const BLOCK: [u8; 4_096] = [0x5a; 4_096];
/// Number of disk flushes between two updates of the progress bar.
const PROGRESS_EVERY: usize = 64;

#[derive(Debug, clap::Args)]
pub(in crate::cli) struct Arguments {
    /// A directory on that disk; a file without a name is written there
    /// | Direktori di diska itu; di sana ditulis berkas tanpa nama
    #[arg(value_name = "DIR")]
    directory: PathBuf,
    /// Seconds to measure
    /// | Lama mengukur dalam detik
    #[arg(long, value_name = "S", default_value_t = 5, value_parser = clap::value_parser!(u16).range(1..=3_600))]
    seconds: u16,
}

pub(super) fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let times = flush(arguments).map_err(|error| {
        let shown = arguments.directory.display();
        Failure::failed(text!("{shown}: tidak dapat diukur: {error}", "{shown}: cannot be measured: {error}"))
    })?;
    let slowest = Duration::from_micros(times.at(999));
    let named = ["fast", "lan", "wan"].into_iter();
    let profile = named
        .filter_map(|name| Some((name, Timers::profile(name)?)))
        .find(|(_, timers)| timers.tolerates(slowest))
        .map(|(name, _)| name);
    let flushes = times.count();
    output.answer(&json!({"flushes": flushes, "times": times.json(), "profile": profile}), || {
        let took = times.text();
        let summary_line = text!(
            "{flushes} kali menulis 4 KiB sampai ke diska: {took}",
            "4 KiB written and flushed {flushes} times: {took}"
        );
        let fits = match profile {
            Some(profile) => text!(
                "cukup cepat untuk timers.profile = \"{profile}\"",
                "fast enough for timers.profile = \"{profile}\""
            ),
            None => text!(
                "terlalu lambat untuk setiap timers.profile: pakai diska lain",
                "too slow for every timers.profile: use another disk"
            ),
        };
        format!("{summary_line}\n{fits}")
    });
    Ok(())
}

fn flush(arguments: &Arguments) -> std::io::Result<Times> {
    let mut file = tempfile::tempfile_in(&arguments.directory)?;
    let (began, mut times, bar) = (Instant::now(), Times::default(), progress(None));
    while began.elapsed() < Duration::from_secs(u64::from(arguments.seconds)) {
        let each = Instant::now();
        file.write_all(&BLOCK)?;
        file.sync_data()?;
        times.add(each.elapsed());
        if times.count().is_multiple_of(PROGRESS_EVERY) {
            bar.set_position(units::to_u64(times.count()));
        }
    }
    bar.finish_and_clear();
    Ok(times)
}
