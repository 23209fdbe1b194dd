//! `rakit-bench` compares writes with etcd and PostgreSQL, and public pages with nginx, on the same machine in the same run.
//!
//! Invariants: the two sides of a comparison alternate (A B A B), carry the same bytes, use TLS where Rakit does, and
//! flush to the same real disk. The load generator's own CPU use is reported separately.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::float_arithmetic,
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a measurement that meets something unexpected stops and says what it met; figures are fractions"
)]

mod connection;
mod country;
mod crowd;
mod demo;
mod disk;
mod election;
mod etcd;
mod flood;
mod forms;
mod intake;
mod load;
mod many_photos;
mod officers;
mod pages;
mod photo_cluster;
mod photos;
mod postgres;
mod public_name;
mod report;
mod servers;
mod site;
mod sites;
mod slow_phones;
mod system;
mod verbs;
mod wire;
mod writes;

use std::path::PathBuf;
use std::time::Duration;

use clap::Parser;

use report::Report;

/// Benchmarks writes against etcd and PostgreSQL, and public pages against nginx. Also measures the disk.
#[derive(Parser)]
#[command(name = "rakit-bench")]
struct Arguments {
    /// Run only this load of the write benchmark, such as "64 clients"; may be repeated
    #[arg(long, value_name = "NAME")]
    load: Vec<String>,
    /// Rounds of each comparison
    #[arg(long, default_value_t = 5)]
    rounds: u32,
    /// Seconds to run each system per round; under 10 s, results miss the cost of flushing and of signing totals
    #[arg(long, default_value_t = 10, value_name = "SECONDS")]
    seconds: u64,
    /// Directory for all data of the run; must be on a disk
    #[arg(long, default_value_os_t = std::env::temp_dir())]
    dir: PathBuf,
    /// Parts to run. The default is disk, writes and pages; the others are writes-journal, photos, many-photos,
    /// intake, forms, logins, flood, https, country, election, sites and verbs
    #[arg(long, value_delimiter = ',', default_value = "disk,writes,pages")]
    only: Vec<String>,
    /// For the sites part: round trips between the nodes; 0 runs without a proxy
    #[arg(long, value_delimiter = ',', default_value = "30,60", value_name = "MS", value_parser = clap::value_parser!(u64).range(..=1_000))]
    round_trip_ms: Vec<u64>,
    /// For the sites part: measure only these rows
    #[arg(long, value_delimiter = ',', value_name = "NAME")]
    row: Vec<sites::Figure>,
    /// For the sites part: leader failures of each kind in a round
    #[arg(long, default_value_t = 3, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    kills: u32,
    /// For the forms and election parts: forms sent per second
    #[arg(long, default_value_t = 500, value_name = "N")]
    forms: u32,
    /// For the forms and election parts: number of clients
    #[arg(long, default_value_t = 200, value_name = "N")]
    clients: usize,
    /// For the logins part: sign-ins per second
    #[arg(long, default_value_t = 1_000, value_name = "N")]
    logins: u32,
    /// For the forms, logins, flood and election parts: duration in seconds
    #[arg(long, default_value_t = 30, value_name = "SECONDS")]
    duration: u64,
    /// For the election part: number of stations, with five ballots each
    #[arg(long, default_value_t = 823_366, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=823_366))]
    stations: u64,
    /// For the verbs part: numbers of stations; the default is a city, a province and the nation
    #[arg(long, value_delimiter = ',', default_value = "8200,82000,820161", value_name = "N", value_parser = clap::value_parser!(u32).range(100..=823_366))]
    size: Vec<u32>,
    /// For the verbs part: ballots of a station
    #[arg(long, default_value = "1", value_parser = ["1", "5"])]
    ballots: String,
    /// For the verbs part: the tables have their rows in random order
    #[arg(long)]
    shuffled: bool,
    /// For the verbs part: time only the rows with these words in their names, and what they need
    #[arg(long, value_delimiter = ',', value_name = "WORDS")]
    verb: Vec<String>,
    /// For the verbs part: also time this program, such as an earlier release
    #[arg(long, value_name = "PROGRAM")]
    beside: Option<PathBuf>,
    /// For a general election: keep the demo in this directory, so that a later run need not load the forms again
    #[arg(long, value_name = "DIR")]
    demo: Option<PathBuf>,
    /// For the child process of the flood part (`--only crowd`): addresses of the public listeners
    #[arg(long, value_delimiter = ',', value_name = "ADDRESSES", hide = true)]
    public: Vec<String>,
    /// Addresses of the officer listeners, for the child process that floods the nodes (`--only crowd`)
    #[arg(long, value_delimiter = ',', value_name = "ADDRESSES", hide = true)]
    officer: Vec<String>,
    /// For the photos part: gigabytes to fill the store with
    #[arg(long, default_value_t = 1, value_name = "N")]
    gigabytes: u32,
    /// For the many-photos part: number of small photos to store
    #[arg(long, default_value_t = 100_000, value_name = "N", value_parser = clap::value_parser!(u32).range(2_000..=100_000_000))]
    photos: u32,
    /// For the parts with photos: number of nodes in the cluster
    #[arg(long, default_value_t = 3, value_name = "N")]
    nodes: u16,
    /// For the parts with photos: where photos are stored
    #[arg(long, value_delimiter = ',', default_value = "nodes,bucket", value_parser = ["nodes", "bucket"])]
    storage: Vec<String>,
    /// For the parts with photos: directory for the object store's data, if it is not to share the nodes' disk
    #[arg(long, value_name = "DIR")]
    store_dir: Option<PathBuf>,
    /// For the intake part: number of phones that upload concurrently, each at 64 kbit/s
    #[arg(long, default_value_t = 2_000, value_name = "N")]
    phones: usize,
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let arguments = Arguments::parse();
    let wanted = |part: &str| arguments.only.iter().any(|name| name == part);
    if wanted("crowd") {
        // The `flood` benchmark runs this program again with `--only crowd`, and parses its output.
        let duration = Duration::from_secs(arguments.duration);
        let done = crowd::run(&arguments.public, &arguments.officer, duration).await;
        println!("{}", serde_json::to_string(&done).expect("plain numbers"));
        return;
    }
    if !disk::is_directory_on_disk(&arguments.dir) {
        eprintln!("{} is not a directory on a disk; name one with --dir", arguments.dir.display());
        std::process::exit(2);
    }
    if let Some(directory) = arguments.store_dir.as_ref().filter(|directory| !directory.is_dir()) {
        eprintln!("{} is not a directory; name one with --store-dir", directory.display());
        std::process::exit(2);
    }
    let mut report = Report::default();
    if wanted("disk") {
        disk::measure(&arguments.dir, &mut report);
    }
    if wanted("writes") {
        writes::measure("writes", &arguments.dir, &arguments, &mut report).await;
    }
    if wanted("writes-journal") {
        let disk = disk::JournaledDisk::mount(&arguments.dir);
        writes::measure("writes-journal", &disk.path(), &arguments, &mut report).await;
    }
    if wanted("sites") {
        Box::pin(sites::measure(&arguments, &mut report)).await;
    }
    if wanted("pages") {
        for tls in [false, true] {
            let rakit = servers::Rakit::start_for_pages(&arguments.dir, tls).await;
            pages::measure(&rakit, &arguments, &mut report).await;
        }
    }
    if wanted("forms") || wanted("logins") {
        let rakit = servers::Rakit::start(&arguments.dir).await;
        if wanted("forms") {
            officers::measure_forms(&rakit, &arguments, &mut report).await;
        }
        if wanted("logins") {
            officers::measure_sign_ins(&rakit, &arguments, &mut report).await;
        }
    }
    if wanted("country") {
        country::measure(&arguments.dir, arguments.seconds, &mut report).await;
    }
    if wanted("election") {
        election::measure(&arguments, &mut report).await;
    }
    if wanted("verbs") {
        Box::pin(verbs::measure(&arguments, &mut report)).await;
    }
    if wanted("flood") {
        let rakit = servers::Rakit::start(&arguments.dir).await;
        flood::measure(&rakit, arguments.duration, &mut report).await;
    }
    if wanted("https") {
        Box::pin(public_name::measure(&arguments, &mut report)).await;
    }
    if wanted("photos") {
        photos::measure(&arguments, &mut report).await;
    }
    if wanted("many-photos") {
        Box::pin(many_photos::measure(&arguments, &mut report)).await;
    }
    if wanted("intake") {
        intake::measure(&arguments, &mut report).await;
    }
    report.finish();
}
