//! The transparency log: all signed checkpoints are consistent with one history, which contains every acknowledged
//! revision.
//!
//! Invariant: each checkpoint refers to a key list, and is valid only if a majority of those keys have signed it.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use tally::log::Entry;
use tally::station::EventKind;
use tlog::note::Note;
use tlog::tree::{Frontier, Hash, TreeHead, leaf_hash};
use transparency::checkpoint::Statement;
use transparency::keys::KeyList;

use super::Violation;

/// A checkpoint with its signatures, not yet verified.
#[derive(Clone, Debug)]
pub struct SignedCheckpoint {
    pub statement: Statement,
    note: Note,
}

impl SignedCheckpoint {
    /// Parses a signed note.
    ///
    /// # Errors
    /// When the bytes are not a signed checkpoint.
    pub fn parse(bytes: &[u8]) -> Result<Self, Violation> {
        let text = String::from_utf8_lossy(bytes);
        let note = Note::parse(&text).map_err(|error| format!("{error}: {text:?}"))?;
        let statement = Statement::parse(&note.text).ok_or_else(|| format!("no checkpoint: {text:?}"))?;
        Ok(Self { statement, note })
    }

    /// Checks that the checkpoint names this key list, and that a quorum of the listed keys has signed it.
    pub fn check(&self, keys: &KeyList) -> Option<Violation> {
        let other = || (self.statement.keys != keys.hash()).then(|| "it names other keys".to_owned());
        let reason = keys.verify(&self.note).err().map(|error| error.to_string()).or_else(other)?;
        Some(format!("the checkpoint {:?} does not count: {reason}", self.note.text))
    }
}

/// Where a checkpoint was read: the node, its process, and the path (`/log/checkpoint` or `/log/totals`).
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct Source {
    pub node: u64,
    /// The node's PID. Each process counts as a separate source, because a restarted node may serve an older checkpoint
    /// until it has caught up.
    pub process: u32,
    pub path: &'static str,
}

/// The checkpoints that the nodes have served.
#[derive(Clone, Debug, Default)]
pub struct Checkpoints {
    /// The Merkle root hashes seen so far, by log origin and tree size.
    roots: BTreeMap<String, BTreeMap<u64, Hash>>,
    /// The log index and tree size of the last checkpoint served, by source and origin.
    last: BTreeMap<(Source, String), (u64, u64)>,
}

impl Checkpoints {
    /// Records and checks a checkpoint. It needs a quorum of signatures, and the same root as every earlier checkpoint
    /// with the same origin and size. Its index and size must not be lower than in the previous checkpoint from
    /// `source`.
    pub fn saw(&mut self, source: Source, signed: &SignedCheckpoint, keys: &KeyList) -> Option<Violation> {
        let Source { node, path, .. } = source;
        let Statement { origin, head: TreeHead { size, root }, index, .. } = &signed.statement;
        if let Some(violation) = signed.check(keys) {
            return Some(format!("node {node}: {violation}"));
        }
        if self.roots.entry(origin.clone()).or_default().entry(*size).or_insert(*root) != root {
            return Some(format!("node {node}: {origin} has two trees of {size} entries"));
        }
        let now = (*index, *size);
        let before = self.last.insert((source, origin.clone()), now)?;
        (now.0 < before.0 || now.1 < before.1)
            .then(|| format!("node {node}: {path} went back from index and size {before:?} to {now:?}"))
    }

    /// Checks that `entries` extends the recorded checkpoints of `origin`: each one must match a prefix of `entries`.
    /// Checkpoints with a larger size are skipped.
    pub fn check_history(&self, origin: &str, entries: &[Entry]) -> Option<Violation> {
        let (roots, mut tree) = (self.roots.get(origin)?, Frontier::default());
        for (size, entry) in (1_u64..).zip(entries) {
            tree.push(leaf_hash(&entry.encode()));
            if roots.get(&size).is_some_and(|root| *root != tree.head().root) {
                return Some(format!(
                    "the first {size} entries of {origin} are not the tree that was signed"
                ));
            }
        }
        None
    }

    /// The size of the largest recorded tree of `origin`.
    pub fn size(&self, origin: &str) -> u64 {
        self.roots.get(origin).and_then(BTreeMap::last_key_value).map_or(0, |(size, _)| *size)
    }

    /// Checks the first checkpoint after a restore or recovery. `kept` lists the surviving entries of the old log. The
    /// checkpoint must have a new origin. Its `previous` field must name an origin that this checker has already
    /// recorded, and must contain the tree head of `kept`.
    pub fn check_successor(&self, new: &Statement, kept: &[Entry]) -> Option<Violation> {
        let origin = &new.origin;
        if self.roots.contains_key(origin) {
            return Some(format!("the origin {origin} names a second history"));
        }
        match &new.previous {
            Some(old) if self.roots.contains_key(&old.origin) && old.head == head_of(kept) => {
                self.check_history(&old.origin, kept)
            }
            other => Some(format!("{origin} kept {} entries of an old log, but names {other:?}", kept.len())),
        }
    }
}

pub fn head_of(entries: &[Entry]) -> TreeHead {
    entries.iter().map(|entry| leaf_hash(&entry.encode())).collect::<Frontier>().head()
}

/// The log index and digest of each acknowledged revision, by station code and revision.
pub type Revisions = BTreeMap<(u64, u32), (u64, Hash)>;

/// Checks that the entries are in log order. Each acknowledged revision must appear exactly once, with the right index
/// and digest.
pub fn check_entries(entries: &[Entry], acknowledged: &Revisions) -> Option<Violation> {
    let mut pairs = entries.iter().zip(entries.iter().skip(1));
    if let Some((first, second)) = pairs.find(|(first, second)| first.index > second.index) {
        return Some(format!("an entry of index {} follows one of index {}", second.index, first.index));
    }
    let mut logged = Revisions::new();
    for entry in
        entries.iter().filter(|entry| matches!(entry.kind, EventKind::Report | EventKind::Correction))
    {
        let revision = (entry.station.number(), entry.revision);
        if logged.insert(revision, (entry.index, entry.digest.0)).is_some() {
            return Some(format!("station and revision {revision:?} are in the log twice"));
        }
    }
    let (revision, expected) =
        acknowledged.iter().find(|(revision, expected)| logged.get(revision) != Some(expected))?;
    let found = logged.get(revision);
    Some(format!(
        "station and revision {revision:?} have index and digest {expected:?}, the log has {found:?}"
    ))
}
