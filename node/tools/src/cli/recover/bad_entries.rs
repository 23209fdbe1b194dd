//! Log entries that cannot be applied: `plan` finds them, and `apply` leaves them out.

use std::collections::BTreeSet;

use clap::Args;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use store::restore::{BAD_ENTRIES_MAX, BadEntry, Survivor};
use store::{LogId, Payload, RocksDisk};
use tally::epoch::Omissions;

use super::assessment::RecoveryAssessment;
use crate::data;
use node_backup::scratch;

#[derive(Clone, Copy, Debug, Args)]
pub(in crate::cli) struct EntryLimit {
    /// A log entry that needs more memory counts as one that cannot be applied
    /// | Entri log yang perlu lebih banyak memori dianggap tidak dapat diterapkan
    #[arg(long, value_name = "MIB", default_value_t = 256, value_parser = clap::value_parser!(u32).range(1..))]
    entry_memory_mib: u32,
}

impl EntryLimit {
    pub(super) fn work_max(self) -> u64 {
        u64::from(self.entry_memory_mib) << 20
    }
}

#[derive(Debug, Args)]
pub(super) struct Selection {
    /// Index of a log entry to leave out; may be repeated
    /// | Indeks entri log yang dilewati; boleh berulang
    #[arg(long, value_name = "INDEX")]
    skip: Vec<u64>,
    /// Index of the last log entry to keep; all later ones are lost
    /// | Indeks entri log terakhir yang disimpan; semua sesudahnya hilang
    #[arg(long, value_name = "INDEX")]
    through: Option<u64>,
}

impl Selection {
    /// The last entry to keep, and the entries to leave out. Fails for an entry that the state holds already.
    pub(super) fn resolve(&self, survivor: &Survivor<RocksDisk>) -> Result<(LogId, Omissions), Failure> {
        let report = survivor.report();
        let entry = |index| survivor.unapplied(index).map_err(|error| data::refused(&error));
        let (applied, end) = (report.applied.index, report.last.index);
        let through = self.through.unwrap_or(end);
        let last =
            if through == applied { Some(report.applied) } else { entry(through)?.map(|entry| entry.id) };
        let last = last.ok_or_else(|| {
            Failure::usage(text!(
                "--through harus dari {applied} sampai {end}; entri sebelumnya sudah ada dalam keadaan simpul",
                "--through must be from {applied} to {end}; earlier entries are in the node's state already"
            ))
        })?;
        let skipped: BTreeSet<u64> = self.skip.iter().copied().collect();
        for &index in &skipped {
            if index > through
                || !entry(index)?.is_some_and(|entry| matches!(entry.payload, Payload::Proposal(_)))
            {
                return Err(Failure::usage(text!(
                    "--skip {index}: harus entri berisi perintah, setelah {applied} dan sampai {through}; lihat `rakit recover plan`",
                    "--skip {index}: must be an entry with commands, after {applied} and up to {through}; see `rakit recover plan`"
                )));
            }
        }
        let dropped_through = (through < end).then_some(end);
        Ok((last, Omissions { skipped: skipped.into_iter().collect(), dropped_through }))
    }
}

/// Applies the best survivor's log in a temporary directory.
pub(super) fn find(assessment: &RecoveryAssessment, limit: EntryLimit) -> Result<Vec<BadEntry>, Failure> {
    let Some(best) = assessment.best() else { return Ok(Vec::new()) };
    let scratch = scratch::create()?;
    best.bad_entries(&RocksDisk::new(scratch.path()), limit.work_max()).map_err(|error| data::refused(&error))
}

/// Refuses to skip an entry that the trial has applied. A trial that has found its maximum tried no later ones.
pub(super) fn refuse_healthy(skipped: &[u64], bad: &[BadEntry]) -> Result<(), Failure> {
    let tried_through = bad.get(BAD_ENTRIES_MAX - 1).map_or(u64::MAX, |last| last.index);
    let is_healthy =
        |index: &&u64| **index <= tried_through && bad.iter().all(|entry| entry.index != **index);
    let Some(index) = skipped.iter().find(is_healthy) else { return Ok(()) };
    Err(Failure::precondition(text!(
        "--skip {index}: entri itu dapat diterapkan, dan mungkin formulir yang sudah diakui; lewati hanya yang disebut `rakit recover plan`",
        "--skip {index}: that entry can be applied, and may be an acknowledged form; skip only those that `rakit recover plan` names"
    )))
}

pub(super) fn describe(entry: &BadEntry) -> Value {
    json!({
        "index": entry.index,
        "cause": entry.cause,
        "items": entry.items,
        "account": entry.header.map(|header| header.principal.account().0),
        "at": entry.header.map(|header| api_contract::dto::text::time(header.proposed_at)),
    })
}

/// Names each entry, and the ways past it.
pub(super) fn lines(entries: &[BadEntry], assessment: &RecoveryAssessment) -> String {
    let Some(first) = entries.first() else { return String::new() };
    let mut lines = String::new();
    for BadEntry { index, cause, header, items } in entries {
        lines += &text!(
            "entri {index} TIDAK DAPAT DITERAPKAN: {cause}\n",
            "entry {index} CANNOT BE APPLIED: {cause}\n"
        );
        if let Some(header) = header {
            let account = header.principal.account().0;
            let at = api_contract::dto::text::time(header.proposed_at);
            lines += &text!(
                "  {items} perintah dari akun {account}, pada {at}\n",
                "  {items} commands of account {account}, at {at}\n"
            );
        }
        for node in
            assessment.reports().filter(|one| one.applied.index >= *index).map(|one| one.identity.node)
        {
            lines += &text!(
                "  simpul {node} sudah menerapkannya; pengirimnya mungkin sudah dijawab\n",
                "  node {node} has applied it; its sender may have got an answer\n"
            );
        }
    }
    if entries.len() >= BAD_ENTRIES_MAX {
        lines += &text!("entri sesudahnya tidak dicoba\n", "later entries were not tried\n");
    }
    if entries.iter().any(|entry| entry.cause.ends_with("MiB of memory")) {
        lines += &text!(
            "coba dulu --entry-memory-mib yang lebih tinggi; jika entri itu lolos, beri simpul memori sebanyak itu dan jangan lewati entrinya\n",
            "first try a higher --entry-memory-mib; if the entry then passes, give the nodes that much memory and do not skip it\n"
        );
    }
    let before = first.index.saturating_sub(1);
    lines
        + &text!(
            "--skip melewati satu entri; --through {before} membuang juga semua sesudahnya; lihat docs/operating/bad-entry.md\n",
            "--skip leaves out one entry; --through {before} drops all later ones too; see docs/operating/bad-entry.md\n"
        )
}
