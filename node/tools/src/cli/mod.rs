//! The command line: one file per subcommand, dispatched here.
//!
//! Invariant: a subcommand returns `Ok` or one [`Failure`]. Only this module turns that into lines on standard error
//! and an exit code.

pub mod accounts;
mod aliases;
pub mod amend;
pub mod attachments;
pub mod backup;
pub mod bench;
pub mod ca;
pub mod cluster;
pub mod config;
pub mod debug;
mod deploy;
pub mod export;
pub mod fsck;
pub mod health;
mod help;
pub mod import;
pub mod init;
pub mod join;
pub mod level;
pub mod log;
pub mod manual;
pub mod node;
mod organiser;
mod profile;
pub mod publish;
pub mod ready;
pub mod recover;
pub mod restore;
mod revocations;
pub mod rollout;
pub mod serve;
pub mod setup;
pub mod sms;
pub mod state_hash;
pub mod status;
pub mod verify;
pub mod witness;
pub mod witnesses;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use node_client::output::Output;
use node_publish::SiteFiles;
use node_setup::failure::{Exit, Failure};

use crate::data;

/// Election tallies, replicated: a node, its tools and a demo
/// | Rekapitulasi suara pemilu yang direplikasi: simpul, alat, dan demo
#[derive(Debug, Parser)]
#[command(name = "rakit", version, propagate_version = true, disable_help_subcommand = true)]
struct Cli {
    /// Print the result as JSON on standard output
    /// | Menjawab dengan JSON di keluaran standar
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    verb: Verb,
}

/// The parts of the server that the command needs. They are passed in, so this crate compiles without the server.
#[derive(Clone, Copy, Debug)]
pub struct Program {
    /// Runs a node.
    pub serve: fn(&serve::Arguments) -> Result<(), Failure>,
    /// The site's static files, which `rakit publish` needs.
    pub site: SiteFiles,
    /// Draws a filled form, for the photos of the demo.
    pub specimen: node_demo::Specimen,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Run a node until it receives a stop signal
    /// | Menjalankan simpul sampai dihentikan
    Serve(serve::Arguments),
    /// Create a new cluster's first nodes and its first administrator
    /// | Membuat data simpul-simpul pertama klaster baru dan administrator pertamanya
    Init(init::Arguments),
    /// Install, upgrade or grow the cluster of `init --domain` on its machines; also named rakit-deploy
    /// | Memasang, memperbarui, atau memperbesar klaster dari `init --domain`; juga bernama rakit-deploy
    Deploy(deploy::Arguments),
    /// Load a regional election from two files, and print its cards
    /// | Memuat satu Pilkada dari dua berkas, dan mencetak kartunya
    Setup(Box<setup::Arguments>),
    /// Create the data of a new node for a running cluster
    /// | Membuat data satu simpul tambahan untuk klaster yang sedang berjalan
    Join(join::Arguments),
    /// List, invite, promote and remove nodes; transfer leadership
    /// | Menampilkan, mengundang, menaikkan, dan mengeluarkan simpul; menyerahkan kepemimpinan
    #[command(subcommand)]
    Node(node::Verb),
    /// Check whether the cluster can lose a node
    /// | Memeriksa apakah klaster tahan kehilangan satu simpul
    #[command(subcommand)]
    Cluster(cluster::Verb),
    /// Show or raise the feature level
    /// | Menampilkan atau menaikkan tingkat fitur
    Level(level::Arguments),
    /// Change all nodes one by one: release, settings or certificates
    /// | Mengganti semua simpul satu per satu: rilis, pengaturan, atau sertifikat
    Rollout(rollout::Arguments),
    /// Show the nodes, the leader and each node's progress
    /// | Menampilkan simpul, pemimpin, dan kemajuan masing-masing
    Status(status::Arguments),
    /// Say whether each node is healthy, and what to do if not
    /// | Mengatakan apakah setiap simpul sehat, dan apa yang harus dilakukan bila tidak
    Health(node_client::operator::Operator),
    /// Check whether the election can be held: address, certificate, scanner, accounts, rehearsal, backup
    /// | Memeriksa kesiapan pemilihan: alamat, sertifikat, pemeriksa virus, akun, latihan, cadangan
    Ready(node_client::operator::Operator),
    /// Show or change the log level and format of running nodes
    /// | Menampilkan atau mengubah tingkat dan format log simpul yang berjalan
    Log(log::Arguments),
    /// Compare the states of all nodes at one index
    /// | Membandingkan keadaan semua simpul di satu indeks
    StateHash(state_hash::Arguments),
    /// Check the data of a stopped node without changing it
    /// | Memeriksa seluruh data simpul yang tidak berjalan tanpa mengubahnya
    Fsck(fsck::Arguments),
    /// Load regions, contests, accounts and tallies
    /// | Memuat wilayah, kontes, akun, dan suara
    #[command(subcommand)]
    Import(import::Verb),
    /// Show or change who runs the count; an empty value removes a setting
    /// | Menampilkan atau mengubah pengelola; nilai kosong menghapus isiannya
    Organiser(organiser::Arguments),
    /// Retire, restore or replace a contest
    /// | Menutup, membuka lagi, atau mengganti kontes
    #[command(subcommand)]
    Contests(amend::contests::Verb),
    /// Withdraw, restore or move a station
    /// | Menarik, memulihkan, atau memindahkan TPS
    #[command(subcommand)]
    Stations(amend::places::StationsVerb),
    /// Merge regions, or change a region's code
    /// | Menggabungkan wilayah, atau memberinya kode lain
    #[command(subcommand)]
    Regions(amend::places::RegionsVerb),
    /// Rehearse with the real master data, without a trace in the count
    /// | Berlatih dengan data induk sungguhan, tanpa bekas dalam hitungan
    #[command(subcommand)]
    Rehearsal(amend::rehearsal::Verb),
    /// Keep the count private, or open it
    /// | Merahasiakan hitungan, atau membukanya
    #[command(subcommand)]
    Count(amend::count::Verb),
    /// Download a region's results as CSV, workbook, PDF, JSON or NIST CDF
    /// | Mengambil hasil sebuah wilayah sebagai berkas: CSV, buku kerja, PDF, JSON, format NIST
    Export(export::Arguments),
    /// List, add, change and reset accounts, and see who is signed in
    /// | Mendaftar, menambah, mengubah, dan mengatur ulang akun, serta melihat siapa yang masuk
    #[command(subcommand)]
    Accounts(accounts::Verb),
    /// Write the public site as files, for any web server or CDN
    /// | Menulis situs publik sebagai berkas, untuk server web atau CDN apa pun
    Publish(publish::Arguments),
    /// Check a receipt's proof, or recount all results
    /// | Memeriksa bukti tanda terima, atau menghitung ulang seluruh hasil
    #[command(subcommand)]
    Verify(verify::Verb),
    /// Be an outside witness: check the log and the totals, and cosign them
    /// | Menjadi saksi luar: memeriksa log dan total, lalu ikut menandatanganinya
    Witness(witness::Arguments),
    /// List, register and remove outside witnesses
    /// | Menampilkan, mendaftarkan, dan menghapus saksi luar
    #[command(subcommand)]
    Witnesses(witnesses::Verb),
    /// Pass officers' SMS to the cluster, and answer them
    /// | Meneruskan SMS petugas ke klaster dan menjawabnya
    Sms(sms::Arguments),
    /// Maintain photos and scans of forms
    /// | Mengurus foto dan pindaian formulir
    #[command(subcommand)]
    Attachments(attachments::Verb),
    /// Take a backup of a running cluster; list, verify or prune backups
    /// | Mengambil cadangan klaster yang berjalan; menampilkan, memeriksa, atau memangkas cadangan
    Backup(backup::Arguments),
    /// Create the data of a new cluster from a backup
    /// | Membuat data klaster baru dari cadangan
    Restore(restore::Arguments),
    /// Recover after the loss of a majority
    /// | Memulihkan klaster setelah mayoritas hilang
    #[command(subcommand)]
    Recover(recover::Verb),
    /// Create a certificate authority and certificates
    /// | Membuat otoritas sertifikat dan sertifikat
    #[command(subcommand)]
    Ca(ca::Verb),
    /// Check or show settings
    /// | Memeriksa atau menampilkan pengaturan
    #[command(subcommand)]
    Config(config::Verb),
    /// Measure a disk, or a running cluster without touching its count
    /// | Mengukur diska, atau klaster yang berjalan tanpa menyentuh hitungannya
    #[command(subcommand)]
    Bench(bench::Verb),
    /// Collect diagnostics
    /// | Mengumpulkan data diagnosis
    #[command(subcommand)]
    Debug(debug::Verb),
    /// Write completions for a shell to standard output
    /// | Menulis pelengkapan untuk sebuah shell ke keluaran standar
    Completions(manual::CompletionsArguments),
    /// Write manual pages
    /// | Menulis halaman manual
    Man(manual::ManArguments),
    /// Start a cluster on this machine and play the count of 2024 into it
    /// | Menyalakan klaster di mesin ini dan memainkan penghitungan 2024
    Demo(node_demo::Arguments),
}

/// Runs the command with the arguments of the process.
pub fn run(arguments: impl IntoIterator<Item = OsString>, program: Program) -> ExitCode {
    let command = help::shortened(help::localised(Cli::command()));
    let parsed = command
        .try_get_matches_from(aliases::expand(arguments))
        .and_then(|matches| Cli::from_arg_matches(&matches));
    let cli = match parsed {
        Ok(cli) => cli,
        Err(error) => {
            // clap returns `--help` and `--version` as errors too. They print to standard output and are not failures.
            let failed = error.use_stderr();
            let printed = error.print().is_ok();
            return exit_code(if failed || !printed { Some(Exit::Usage) } else { None });
        }
    };
    // Warn of misspelt environment variables, except for `serve` and `config`, which do so in their own format.
    if !matches!(cli.verb, Verb::Serve(_) | Verb::Config(_)) {
        for line in node_setup::settings::misspelt_variables() {
            node_setup::messages::print_error(&line);
        }
    }
    let output = Output::new(cli.json);
    let result = match cli.verb {
        Verb::Demo(arguments) => node_demo::run(&arguments, program.specimen, data::create),
        Verb::Serve(arguments) => (program.serve)(&arguments),
        Verb::Init(arguments) => init::run(&arguments, &output),
        Verb::Deploy(arguments) => deploy::run(&arguments, &output),
        Verb::Setup(arguments) => setup::run(&arguments, &output),
        Verb::Join(arguments) => join::run(&arguments, &output),
        Verb::Node(verb) => node::run(&verb, &output),
        Verb::Cluster(verb) => cluster::run(&verb, &output),
        Verb::Level(arguments) => level::run(&arguments, &output),
        Verb::Rollout(arguments) => rollout::run(&arguments, &output),
        Verb::Status(arguments) => status::run(&arguments, &output),
        Verb::Health(operator) => health::run(&operator, &output),
        Verb::Ready(operator) => ready::run(&operator, &output),
        Verb::Log(arguments) => log::run(&arguments, &output),
        Verb::StateHash(arguments) => state_hash::run(&arguments, &output),
        Verb::Fsck(arguments) => fsck::run(&arguments, &output),
        Verb::Import(verb) => import::run(&verb, &output),
        Verb::Organiser(arguments) => organiser::run(&arguments, &output),
        Verb::Contests(verb) => amend::contests::run(&verb, &output),
        Verb::Stations(verb) => amend::places::stations(&verb, &output),
        Verb::Regions(verb) => amend::places::regions(&verb, &output),
        Verb::Rehearsal(verb) => amend::rehearsal::run(&verb, &output),
        Verb::Count(verb) => amend::count::run(&verb, &output),
        Verb::Export(arguments) => export::run(&arguments, &output),
        Verb::Accounts(verb) => accounts::run(&verb, &output),
        Verb::Publish(arguments) => publish::run(&arguments, program.site, &output),
        Verb::Verify(verb) => verify::run(&verb, &output),
        Verb::Witness(arguments) => witness::run(&arguments, &output),
        Verb::Witnesses(verb) => witnesses::run(&verb, &output),
        Verb::Sms(arguments) => sms::run(&arguments, &output),
        Verb::Attachments(verb) => attachments::run(&verb, &output),
        Verb::Backup(arguments) => backup::run(&arguments, &output),
        Verb::Restore(arguments) => restore::run(&arguments, &output),
        Verb::Recover(verb) => recover::run(&verb, &output),
        Verb::Ca(verb) => ca::run(&verb, &output),
        Verb::Bench(verb) => bench::run(&verb, &output),
        Verb::Debug(verb) => debug::run(&verb, &output),
        Verb::Completions(arguments) => manual::completions(&arguments, help::localised(Cli::command())),
        Verb::Man(arguments) => manual::man(&arguments, help::localised(Cli::command()), &output),
        Verb::Config(verb) => config::run(&verb, &output),
    };
    let code = finish(result);
    node_setup::stderr::drain();
    code
}

/// Prints a failure as one line and returns the exit code.
fn finish(result: Result<(), Failure>) -> ExitCode {
    match result {
        Ok(()) => exit_code(None),
        Err(failure) => {
            node_setup::messages::print_error(&failure.to_string());
            exit_code(Some(failure.exit))
        }
    }
}

fn exit_code(exit: Option<Exit>) -> ExitCode {
    exit.map_or(ExitCode::SUCCESS, |exit| ExitCode::from(exit.code()))
}
