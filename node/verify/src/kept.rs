//! Compares the log with a checkpoint that the user saved earlier.
//!
//! Invariant: [`KeptCheckpoint::changes`] succeeds only if the log's first entries have the checkpoint's root.

use std::collections::BTreeMap;
use std::path::Path;

use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;
use tally::ids::ContestId;
use tally::region::StationCode;
use tlog::tree::TreeHead;
use transparency::keys::KeyList;

use super::finding::{Finding, FindingKind};
use super::saved;
use super::signed::{CHECKPOINT, SignedCheckpoint};

/// The text names at most this many stations of a contest.
const NAMED_MAX: usize = 20;

pub struct KeptCheckpoint {
    checkpoint: SignedCheckpoint,
    is_in_log: bool,
    /// The forms that later entries change, and whether each existed at the checkpoint.
    later: BTreeMap<(ContestId, StationCode), bool>,
}

/// What the log has gained since a checkpoint.
#[derive(Serialize)]
pub struct Changes {
    size: u64,
    time: String,
    contests: BTreeMap<String, ContestChanges>,
}

#[derive(Default, Serialize)]
struct ContestChanges {
    /// The number of stations that had no form at the checkpoint.
    added: u64,
    /// The stations whose form has since been corrected, held, released or withdrawn.
    changed: Vec<String>,
}

impl KeptCheckpoint {
    /// Reads the file, and checks its signatures if `keys` are those of its log. A restore begins a log with other keys.
    pub fn read(path: &Path, keys: &KeyList, origin: &str) -> Result<Self, Failure> {
        let shown = path.display();
        let checkpoint = SignedCheckpoint::parse(saved::read(path)?.as_bytes()).ok_or_else(|| {
            Failure::usage(text!(
                "{shown}: bukan checkpoint; simpan {CHECKPOINT} dari situs hasil",
                "{shown}: not a checkpoint; save {CHECKPOINT} of the result site"
            ))
        })?;
        if checkpoint.statement.is_rehearsal() {
            return Err(Failure::usage(text!(
                "{shown}: checkpoint ini dari masa latihan, yang punya log sendiri",
                "{shown}: this checkpoint is from a rehearsal, which has a log of its own"
            )));
        }
        if checkpoint.statement.origin == origin && !checkpoint.counts_under(keys) {
            return Err(Failure::usage(text!(
                "{shown}: tanda tangannya tidak cocok dengan daftar kunci; berkas ini sudah diubah, atau kuncinya sudah diganti",
                "{shown}: its signatures do not fit the key list; the file was edited, or the keys have changed"
            )));
        }
        let is_in_log = checkpoint.statement.head.size == 0;
        Ok(Self { checkpoint, is_in_log, later: BTreeMap::new() })
    }

    /// Call it after each entry. `head` computes the tree's head.
    pub(crate) fn reach(&mut self, size: u64, head: impl FnOnce() -> TreeHead) {
        if size == self.checkpoint.statement.head.size {
            self.is_in_log = head() == self.checkpoint.statement.head;
        }
    }

    /// Notes that the entry which has brought the log to `size` changed what a station adds to the sums.
    pub(crate) fn note_change(&mut self, size: u64, form: (ContestId, StationCode), had_form: bool) {
        if size > self.checkpoint.statement.head.size {
            self.later.entry(form).or_insert(had_form);
        }
    }

    /// The changes, once the whole log of `source` is replayed.
    pub fn changes(&self, source: &str) -> Result<Changes, Finding> {
        let (size, time) = (self.checkpoint.statement.head.size, self.checkpoint.time());
        if !self.is_in_log {
            let text = text!(
                "log tidak diawali {size} entri dari --checkpoint ({time}): entri telah diubah atau hilang, atau checkpoint itu dari situs lain",
                "the log does not begin with the {size} entries of --checkpoint ({time}): entries were changed or lost, or it is another site's"
            );
            return Err(Finding::new(FindingKind::Fork, source, text).with_note(&self.checkpoint.note));
        }
        let mut contests = BTreeMap::<_, ContestChanges>::new();
        for ((contest, station), had_form) in &self.later {
            let changes = contests.entry(contest.to_string()).or_default();
            if *had_form {
                changes.changed.push(station.to_string());
            } else {
                changes.added += 1;
            }
        }
        Ok(Changes { size, time, contests })
    }
}

impl Changes {
    pub fn lines(&self) -> Vec<String> {
        let Self { size, time, contests } = self;
        let mut lines = vec![text!(
            "log diawali {size} entri dari --checkpoint ({time}), tanpa perubahan",
            "the log begins with the {size} entries of --checkpoint ({time}), unchanged"
        )];
        if contests.is_empty() {
            lines.push(text!("sejak itu tidak ada formulir yang berubah", "no form has changed since"));
        }
        for (contest, ContestChanges { added, changed }) in contests {
            let count = changed.len();
            let named = changed.iter().take(NAMED_MAX).map(String::as_str);
            let named: Vec<_> = named.chain((count > NAMED_MAX).then_some("... (--json)")).collect();
            let named = if count > 0 { format!(": {}", named.join(", ")) } else { String::new() };
            lines.push(text!(
                "sejak itu, {contest}: {added} formulir baru, {count} berubah{named}",
                "since then, {contest}: new forms {added}, changed {count}{named}"
            ));
        }
        lines
    }
}
