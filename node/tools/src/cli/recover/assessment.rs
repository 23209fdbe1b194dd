//! Examines the data of the nodes that survived the loss of a majority.

use std::path::{Path, PathBuf};

use cluster::recovery::{KnownMembers, RecoveryPlan};
use node_setup::failure::Failure;
use node_setup::text;
use store::RocksDisk;
use store::restore::{Survivor, SurvivorReport};

use crate::data;

pub(super) struct RecoveryAssessment {
    pub(super) survivors: Vec<Survivor<RocksDisk>>,
    pub(super) plan: RecoveryPlan,
}

impl RecoveryAssessment {
    pub(super) fn reports(&self) -> impl Iterator<Item = &SurvivorReport> {
        self.survivors.iter().map(Survivor::report)
    }

    pub(super) fn best(&self) -> Option<&Survivor<RocksDisk>> {
        self.survivors.get(self.plan.best?)
    }
}

/// Inspects the data directories and ranks the survivors.
pub(super) fn assess(directories: &[PathBuf]) -> Result<RecoveryAssessment, Failure> {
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

pub(super) fn known(report: &SurvivorReport) -> Result<KnownMembers, Failure> {
    KnownMembers::read(&report.membership).map_err(Failure::failed)
}

pub(super) fn shown(path: &Path) -> String {
    path.display().to_string()
}
