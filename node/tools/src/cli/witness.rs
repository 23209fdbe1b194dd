//! `rakit witness`: checks the log and the totals from outside, and cosigns them.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use node_client::operator::block_on;
use node_client::output::Output;
use node_client::web;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::shutdown;
use node_verify::signed::read_keys;
use node_verify::site::Site;
use node_verify::witness::round::{Witness, WitnessSettings};
use node_verify::witness::state::State;
use serde_json::json;
use transparency::keys::KeyList;

#[derive(Debug, Args)]
pub struct Arguments {
    /// URL of the result site; repeat it to compare several nodes, edges or copies
    /// | URL situs hasil; ulangi untuk membandingkan beberapa simpul, edge, atau salinan
    #[arg(long = "url", value_name = "URL", required_unless_present = "print_key")]
    urls: Vec<String>,
    /// File with the witness's key and its last checkpoint; created if missing
    /// | Berkas berisi kunci saksi dan checkpoint terakhirnya; dibuat bila belum ada
    #[arg(long, value_name = "FILE")]
    state: PathBuf,
    /// Name of the witness, such as its domain
    /// | Nama saksi, misalnya domainnya
    #[arg(long, value_name = "NAME")]
    name: String,
    /// Officer URL that receives the cosignatures; without it the witness only checks
    /// | URL petugas yang menerima tanda tangan saksi; tanpa ini saksi hanya memeriksa
    #[arg(long, value_name = "URL")]
    officer: Option<String>,
    /// Certificates of the authorities to trust (PEM); default: those of the system
    /// | Sertifikat otoritas yang dipercaya (PEM); tanpa ini otoritas sistem
    #[arg(long, value_name = "FILE")]
    ca: Option<PathBuf>,
    /// Key list to pin; default: the one that the site serves first
    /// | Daftar kunci yang dipegang; tanpa ini daftar pertama yang disajikan situs
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// Run one round and exit
    /// | Menjalankan satu putaran lalu berhenti
    #[arg(long)]
    once: bool,
    /// Seconds between rounds
    /// | Detik antara dua putaran
    #[arg(long, value_name = "S", default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=86_400))]
    interval: u32,
    /// Seconds to wait for an answer, or for a checkpoint that covers the published totals
    /// | Detik menunggu jawaban, atau checkpoint yang mencakup total yang diumumkan
    #[arg(long, value_name = "S", default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    patience: u32,
    /// Follow a new log after a restore, a recovery or a rehearsal
    /// | Mengikuti log baru setelah pemulihan atau gladi
    #[arg(long)]
    accept_new_log: bool,
    /// Print the witness's public key and exit
    /// | Menampilkan kunci publik saksi lalu berhenti
    #[arg(long)]
    print_key: bool,
}

impl Arguments {
    fn settings(&self, keys: Option<&KeyList>) -> Result<WitnessSettings, Failure> {
        let (ca, patience) = (self.ca.as_deref(), Duration::from_secs(self.patience.into()));
        let officer = |url: &String| {
            let client = web::client(web::transport(url, ca)?, std::slice::from_ref(url), patience);
            Ok::<_, Failure>((url.clone(), client))
        };
        Ok(WitnessSettings {
            sites: self.urls.iter().map(|url| Site::at(url, ca, patience)).collect::<Result<_, _>>()?,
            officer: self.officer.as_ref().map(officer).transpose()?,
            patience,
            accept_new_log: self.accept_new_log,
            trusted_origin: keys.map(|keys| keys.origin().to_owned()),
        })
    }
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    if arguments.print_key {
        let key = State::verifier(&arguments.state, &arguments.name)?.to_string();
        output.answer(&json!({"name": arguments.name, "key": key}), || key.clone());
        return Ok(());
    }
    let keys = arguments.keys.as_deref().map(read_keys).transpose()?;
    let settings = arguments.settings(keys.as_ref())?;
    let mut state = State::open(&arguments.state, &arguments.name)?;
    if let Some(keys) = keys {
        state.pin(keys);
    }
    let mut witness = Witness::new(settings, state);
    block_on(async {
        if arguments.once {
            let report = witness.round().await?;
            output.line(&report, || report.text());
            return report.result();
        }
        let interval = Duration::from_secs(arguments.interval.into());
        tokio::select! {
            biased;
            signal = shutdown::stop_signal() => signal.map(drop),
            result = Box::pin(repeat(&mut witness, interval, output)) => result,
        }
    })
}

/// Repeats the witness's checks with a pause of `interval`. Stops only if the state file or an evidence file cannot be
/// written.
async fn repeat(witness: &mut Witness, interval: Duration, output: &Output) -> Result<(), Failure> {
    loop {
        let report = witness.round().await?;
        output.line(&report, || report.text());
        if let Err(failure) = report.result() {
            print_error(&failure.to_string());
        }
        tokio::time::sleep(interval).await;
    }
}
