//! Describes, checks and prunes the stored log of a history.
//!
//! Invariant: between the first and the last stored entry, each entry is in an intact file, in a recorded gap, or named
//! in a fault.

use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use store::backup::LogLink;
use tally::ids::LogTime;

use crate::catalog::HistoryId;
use crate::log_files::{FileKind, LogFile, LogFolder, missing};
use crate::medium::Medium;

/// First and last index.
type Span = (u64, u64);

pub(crate) struct LogSurvey {
    pub(crate) history: HistoryId,
    first: u64,
    /// Index and time of the newest readable entry.
    end: Option<(u64, LogTime)>,
    files: usize,
    gaps: Vec<Span>,
    /// Damaged or missing entries.
    pub(crate) faults: Vec<String>,
    /// Damaged files whose entries other files have.
    pub(crate) warnings: Vec<String>,
}

/// The parts of `whole` that none of `spans` covers.
fn uncovered((mut next, last): Span, spans: &[Span]) -> Vec<Span> {
    let mut spans = spans.to_vec();
    spans.sort_unstable();
    let mut holes = Vec::new();
    for (from, through) in spans {
        if from > next && next <= last {
            holes.push((next, last.min(from - 1)));
        }
        next = next.max(through + 1);
    }
    holes.extend((next <= last).then_some((next, last)));
    holes
}

impl LogSurvey {
    /// Trusts the names of sealed files, unless `reads_all` is set. `backups` are the indexes of its full backups.
    pub(crate) async fn of<D: Medium>(
        folder: &LogFolder<D>,
        backups: &[u64],
        reads_all: bool,
    ) -> Result<Self, Failure> {
        let mut intact = Vec::new();
        let mut gaps = Vec::new();
        let mut damaged = Vec::new();
        let mut foreign = Vec::new();
        let mut tip: Option<LogLink> = None;
        for file in folder.files.keys().copied() {
            match file.kind {
                FileKind::Open if folder.is_replaced(file) => {}
                FileKind::Gap { last } => gaps.push((file.first, last)),
                FileKind::Sealed { last } if !reads_all => intact.push((file.first, last)),
                FileKind::Open | FileKind::Sealed { .. } => match folder.read(file).await? {
                    Ok(batch) => {
                        let differs =
                            |tip: &LogLink| batch.link(tip.id.index).is_some_and(|own| !own.matches(*tip));
                        foreign.extend(
                            tip.filter(differs).map(|tip| discontinuity(&folder.key(file), tip.id.index)),
                        );
                        tip = tip.filter(|tip| tip.id.index > batch.last().id.index).or(Some(batch.last()));
                        intact.push((file.first, batch.last().id.index));
                    }
                    Err(damage) => damaged.push(((file.first, file.last().unwrap_or(file.first)), damage)),
                },
            }
        }
        let mut known = [intact.as_slice(), &gaps].concat();
        let (warnings, faults): (Vec<_>, Vec<_>) =
            damaged.into_iter().partition(|(span, _)| uncovered(*span, &known).is_empty());
        known.extend(faults.iter().map(|(span, _)| *span));
        let first = known.iter().map(|span| span.0).min().unwrap_or(1);
        let last = known.iter().map(|span| span.1).max().unwrap_or(0);
        let holes =
            uncovered((first, last), &known).into_iter().map(|(from, to)| missing(folder.history, from, to));
        // A follower begins at a backup. If none is there, either that backup or the first file is gone.
        let before = backups.iter().filter(|index| **index < first).max().filter(|index| **index + 1 < first);
        let beginning = before.map(|index| missing(folder.history, index + 1, first - 1));
        Ok(Self {
            history: folder.history,
            first,
            end: folder.end().await?.map(|(_, batch)| (batch.last().id.index, batch.log_time)),
            files: folder.files.len(),
            gaps: gaps.into_iter().flat_map(|gap| uncovered(gap, &intact)).collect(),
            faults: faults.into_iter().map(|(_, damage)| damage).chain(holes).chain(foreign).collect(),
            warnings: warnings.into_iter().map(|(_, damage)| damage).chain(beginning).collect(),
        })
    }

    pub(crate) fn json(&self) -> Value {
        let gaps = self.gaps.iter().map(|(first, last)| json!({"first": first, "last": last}));
        json!({
            "history": self.history.to_string(), "epoch": self.history.epoch, "first": self.first, "last": self.end.map(|(index, _)| index),
            "log_time": self.end.map(|(_, time)| api_contract::dto::text::time(time)),
            "files": self.files, "gaps": gaps.collect::<Vec<_>>(), "faults": self.faults,
        })
    }

    pub(crate) fn lines(&self) -> Vec<String> {
        let Self { history, first, files, .. } = self;
        let range = self.end.map(|(last, time)| {
            let time = api_contract::dto::text::time(time);
            text!(
                "log riwayat {history}: indeks {first} sampai {last}, {time}, {files} berkas",
                "log of history {history}: index {first} to {last}, {time}, {files} files"
            )
        });
        let gaps = self.gaps.iter().map(|(first, last)| gap_line(*first, *last));
        range.into_iter().chain(gaps).chain(self.faults.iter().cloned()).collect()
    }
}

pub(crate) fn discontinuity(key: &str, index: u64) -> String {
    text!("{key} bukan lanjutan entri {index}", "{key} does not continue entry {index}")
}

pub(crate) fn gap_line(first: u64, last: u64) -> String {
    text!(
        "celah: klaster membuang entri {first} sampai {last} sebelum tersalin; cadangan penuh pada indeks {last} memuat hasilnya",
        "gap: the cluster purged entries {first} to {last} before they were copied; the full backup at index {last} has their result"
    )
}

/// The files that no restore from a full backup at the index `oldest` or later can need.
pub(crate) async fn surplus<D: Medium>(folder: &LogFolder<D>, oldest: u64) -> Result<Vec<LogFile>, Failure> {
    let mut surplus = Vec::new();
    for file in folder.files.keys().copied() {
        let is_surplus = match file.last() {
            Some(last) => last <= oldest,
            None if folder.is_replaced(file) => true,
            None if file.first > oldest => false,
            None => folder.read(file).await?.map_or_else(
                |_| folder.files.keys().any(|later| later.first > file.first && later.first - 1 <= oldest),
                |batch| batch.last().id.index <= oldest,
            ),
        };
        surplus.extend(is_surplus.then_some(file));
    }
    Ok(surplus)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uncovered_finds_holes_between_overlapping_spans() {
        assert_eq!(uncovered((1, 9), &[(5, 9), (1, 6), (2, 3)]), []);
        assert_eq!(uncovered((1, 9), &[(7, 7), (3, 4), (20, 30)]), [(1, 2), (5, 6), (8, 9)]);
        assert_eq!(uncovered((4, 5), &[]), [(4, 5)]);
        assert_eq!(uncovered((1, 0), &[]), []);
    }
}
