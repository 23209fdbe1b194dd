//! `rakit recover`: recovers from the loss of a majority with the data of one surviving node.
//!
//! Invariant: `plan` changes nothing. `apply` only reads the old data and writes new data elsewhere, after the operator
//! has named the voters that are given up.

mod apply;
pub(crate) mod attachments;
mod plan;

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use cluster::recovery::{KnownMembers, RecoveryPlan};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::{data, text};
use store::RocksDisk;
use store::restore::{Survivor, SurvivorReport};

/// Arguments of `rakit recover`.
#[derive(Debug, Args)]
pub struct Arguments {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Compare the data of all survivors, propose the best, and show what may be lost
    Plan {
        /// Data directory of a survivor that is stopped; may be repeated
        #[arg(value_name = "DIR", required = true)]
        dir: Vec<PathBuf>,
    },
    /// Create a single-node cluster from the best survivor
    Apply(apply::Arguments),
}

/// Runs the command.
pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    match &arguments.verb {
        Verb::Plan { dir } => plan::run(dir, output),
        Verb::Apply(arguments) => apply::run(arguments, output),
    }
}

/// All survivors and the recovery proposal.
struct RecoveryAssessment {
    survivors: Vec<Survivor<RocksDisk>>,
    plan: RecoveryPlan,
}

impl RecoveryAssessment {
    fn reports(&self) -> impl Iterator<Item = &SurvivorReport> {
        self.survivors.iter().map(Survivor::report)
    }

    fn best(&self) -> Option<&Survivor<RocksDisk>> {
        self.survivors.get(self.plan.best?)
    }
}

/// Inspects the data directories and ranks the survivors.
fn assess(directories: &[PathBuf]) -> Result<RecoveryAssessment, Failure> {
    let examine = |directory: &PathBuf| {
        Survivor::examine(RocksDisk::new(directory)).map_err(|error| {
            let shown = directory.display();
            let refused = data::refused(&error);
            Failure { text: format!("{shown}: {}", refused.text), ..refused }
        })
    };
    let survivors = directories.iter().map(examine).collect::<Result<Vec<_>, _>>()?;
    let reports: Vec<SurvivorReport> = survivors.iter().map(|survivor| survivor.report().clone()).collect();
    let of = |report: &SurvivorReport| (report.identity.cluster, report.identity.epoch);
    if reports.windows(2).any(|pair| pair.first().map(of) != pair.last().map(of)) {
        return Err(Failure::precondition(text!(
            "direktori-direktori itu bukan dari satu klaster dan satu epoch",
            "these directories are not of one cluster and one epoch"
        )));
    }
    let plan = cluster::recovery::plan(&reports).map_err(Failure::failed)?;
    Ok(RecoveryAssessment { survivors, plan })
}

/// The members that a survivor knows of.
fn known(report: &SurvivorReport) -> Result<KnownMembers, Failure> {
    KnownMembers::read(&report.membership).map_err(Failure::failed)
}

fn shown(path: &Path) -> String {
    path.display().to_string()
}
