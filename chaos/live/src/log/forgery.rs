//! Copies the log of a test cluster, changes it, and signs it with that cluster's own keys.
//!
//! Invariant: a forgery is well-formed and its tiles match its entries, so only hashes and signatures can expose it.

use chaos_checkers::log::head_of;
use tally::log::Entry;
use tlog::key::{KeyRole, SigningKey};
use tlog::note::Note;
use tlog::tile::{self, FULL_WIDTH, TileKind};
use tlog::tree::{Frontier, Hash, leaf_hash};
use transparency::checkpoint::Statement;

use super::mirror::Files;
use crate::fleet::Fleet;
use crate::log_files::{CHECKPOINT, TOTALS, tiles};
use crate::{RunError, harness};

/// A copy of the transparency log: a checkpoint with totals, and the entries that it covers.
#[derive(Clone)]
pub(super) struct LogCopy {
    pub(super) statement: Statement,
    pub(super) entries: Vec<Entry>,
}

/// Reads a node's signing key from its data directory.
pub(super) fn key_of(fleet: &Fleet, place: usize, origin: &str) -> Result<SigningKey, RunError> {
    let text = std::fs::read_to_string(fleet.data_of(place)?.join("log.key")).map_err(harness)?;
    let byte = |digits: &[u8]| u8::from_str_radix(str::from_utf8(digits).ok()?, 16).ok();
    let seed: Option<Vec<u8>> = text.trim().as_bytes().chunks(2).map(byte).collect();
    let key = seed.and_then(|seed| SigningKey::new(origin, KeyRole::Log, &seed.try_into().ok()?));
    key.ok_or_else(|| harness("log.key holds no key"))
}

impl LogCopy {
    /// A copy of this log with a different photo hash in its last entry. All totals stay correct.
    pub(super) fn forked(&self) -> Self {
        let mut fork = self.clone();
        if let Some(last) = fork.entries.last_mut() {
            last.photos = Some([7; 32]);
        }
        fork.statement.head = head_of(&fork.entries);
        fork
    }

    /// The same log with a wrong root hash in the checkpoint's `totals` line.
    pub(super) fn with_other_totals(&self) -> Self {
        Self { statement: Statement { totals: Some([7; 32]), ..self.statement.clone() }, ..self.clone() }
    }

    /// The entry bundles and hash tiles of this log.
    pub(super) fn tiles(&self) -> Result<Files, RunError> {
        let (size, width, mut files) = (self.statement.head.size, usize::from(FULL_WIDTH), Files::new());
        for (tile, entries) in tiles(TileKind::Entries, size).zip(self.entries.chunks(width)) {
            let bundle = files.entry(format!("/log/{}", tile.path())).or_default();
            let appended = entries.iter().try_for_each(|entry| tile::append_entry(bundle, &entry.encode()));
            appended.ok_or_else(|| harness("an entry is too long"))?;
        }
        let mut hashes: Vec<Hash> = self.entries.iter().map(|entry| leaf_hash(&entry.encode())).collect();
        for level in 0..8 {
            for (tile, part) in tiles(TileKind::Hashes(level), size).zip(hashes.chunks(width)) {
                files.insert(format!("/log/{}", tile.path()), part.concat());
            }
            let root = |part: &[Hash]| part.iter().copied().collect::<Frontier>().head().root;
            hashes = hashes.chunks_exact(width).map(root).collect();
        }
        Ok(files)
    }

    /// The tiles of this log, and both checkpoint files signed with these keys.
    pub(super) fn signed(&self, keys: &[SigningKey]) -> Result<Files, RunError> {
        let (mut files, mut statement) = (self.tiles()?, self.statement.clone());
        for path in [TOTALS, CHECKPOINT] {
            let text = statement.to_string();
            let signatures = keys.iter().map(|key| key.sign(&text, 0)).collect();
            files.insert(path.to_owned(), Note { text, signatures }.to_string().into_bytes());
            statement.totals = None;
        }
        Ok(files)
    }
}
