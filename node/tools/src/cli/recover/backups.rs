//! Compares the best survivor with the backups, which a follower may have taken further.

use std::path::{Path, PathBuf};

use clap::Args;
use node_backup::{CheckedState, HistoryId, Place};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use store::restore::SurvivorReport;

/// Where the shipped units store backups.
const USUAL_DIRECTORY: &str = "/var/lib/rakit-backup";

#[derive(Debug, Args)]
pub(in crate::cli) struct Backups {
    /// Directory of backups, or an S3 address, to compare with; may be repeated; default: /var/lib/rakit-backup
    /// | Direktori cadangan, atau alamat S3, sebagai pembanding; boleh berulang; bawaan: /var/lib/rakit-backup
    #[arg(long, value_name = "DIR")]
    backups: Vec<PathBuf>,
    /// Compare with no backup, and give up what only a backup has
    /// | Tidak membandingkan dengan cadangan, dan merelakan yang hanya ada di cadangan
    #[arg(long, conflicts_with = "backups")]
    without_backups: bool,
}

/// The restorable state that has come furthest.
pub(super) struct BestBackup {
    dir: PathBuf,
    history: HistoryId,
    index: u64,
    forms: u64,
    /// The number of its entries that the survivor lacks.
    pub(super) ahead: u64,
}

impl Backups {
    /// `None` if no backup has the survivor's epoch. Fails if one that may have it cannot be restored.
    pub(super) fn best(&self, survivor: &SurvivorReport) -> Result<Option<BestBackup>, Failure> {
        let usual = [PathBuf::from(USUAL_DIRECTORY)];
        let is_usual = self.backups.is_empty()
            && !self.without_backups
            && usual[0].join("FORMAT").try_exists().unwrap_or(true);
        let mut found = Vec::new();
        for dir in if is_usual { &usual[..] } else { &self.backups } {
            found.extend(states(dir, survivor).map_err(|failure| {
                let dir = dir.display();
                Failure::precondition(text!(
                    "cadangan di {dir} tidak dapat dibandingkan, dan mungkin lebih baru: {failure}; --without-backups meneruskan tanpanya",
                    "the backup in {dir} cannot be compared, and may be newer: {failure}; --without-backups goes on without it"
                ))
            })?);
        }
        Ok(found.into_iter().max_by_key(|backup| (backup.ahead, backup.index)))
    }
}

fn states(dir: &Path, survivor: &SurvivorReport) -> Result<Vec<BestBackup>, Failure> {
    let describe = |state: CheckedState| {
        let last = state.last();
        // A later leader has replaced the entries that a deposed one could not commit.
        let shared = if last.term > survivor.last.term { survivor.committed } else { survivor.last };
        BestBackup {
            dir: dir.to_owned(),
            history: state.history,
            index: last.index,
            forms: state.sums().forms,
            ahead: last.index.saturating_sub(shared.index),
        }
    };
    Place::with(dir, async |place| {
        let states =
            CheckedState::of_epoch(place, survivor.identity.cluster, survivor.identity.epoch).await?;
        Ok(states.into_iter().map(describe).collect())
    })
}

impl BestBackup {
    pub(super) fn json(&self) -> Value {
        let Self { dir, history, index, forms, ahead } = self;
        json!({"dir": dir, "history": history.to_string(), "index": index, "forms": forms, "entries_ahead": ahead})
    }
}

/// Says whether a restore loses less than the recovery.
pub(super) fn verdict(best: Option<&BestBackup>) -> String {
    let Some(BestBackup { dir, history, index, forms, ahead }) = best else {
        return text!(
            "tidak ada cadangan yang dibandingkan; cadangan berkelanjutan mungkin lebih baru, jadi sebutkan dengan --backups DIR",
            "no backup was compared; a continuous backup may be newer, so name it with --backups DIR"
        );
    };
    let dir = dir.display();
    if *ahead == 0 {
        return text!(
            "cadangan di {dir} berakhir pada indeks {index}, jadi tidak lebih baru",
            "the backup in {dir} ends at index {index}, so it is not newer"
        );
    }
    text!(
        "CADANGAN LEBIH BARU: {dir} punya {ahead} entri lebih banyak, sampai indeks {index}, dengan {forms} formulir; pakai `rakit restore {dir} --history {history}` (docs/operating/restore.md)",
        "THE BACKUP IS NEWER: {dir} has {ahead} more entries, up to index {index}, with {forms} forms; use `rakit restore {dir} --history {history}` (docs/operating/restore.md)"
    )
}
