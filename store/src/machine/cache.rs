//! A cache of the decoded rows that most writes read, shared by the apply thread and all views.
//!
//! A generation is the content of the database between two write-backs. Each key has one cell, which remembers the last
//! generation that changed any of its keys.
//!
//! Invariant: a reader gets a row only if its cell is unchanged since both the reader's generation and the row's. No
//! method waits: a cell in use counts as a miss.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use tally::row::RowKey;

use super::key_hash::key_hash;
use super::pending::Slot;

#[derive(Default)]
struct Cell {
    changed_generation: AtomicU64,
    /// A row and the generation in which it was read.
    content: Mutex<Option<(RowKey, Slot, u64)>>,
}

pub(super) struct RowCache {
    cells: Box<[Cell]>,
}

/// The number that selects a row's cell; `None` for rows that are rarely read twice.
fn place_of(key: &RowKey) -> Option<u64> {
    if let RowKey::RequestQueue(sequence) = key {
        // Only the oldest few are read, so the new ones must not push out other rows.
        return Some((sequence % 4).saturating_add(1));
    }
    if matches!(key, RowKey::Tally(..) | RowKey::Request(..)) { None } else { Some(key_hash(key)? >> 32) }
}

impl RowCache {
    pub(super) fn new(rows_max: usize) -> Self {
        Self { cells: std::iter::repeat_with(Cell::default).take(rows_max).collect() }
    }

    fn cell(&self, key: &RowKey) -> Option<&Cell> {
        self.cells.get(usize::try_from(place_of(key)?).ok()?.checked_rem(self.cells.len())?)
    }

    /// Whether rows of this kind are cached.
    pub(super) fn takes(&self, key: &RowKey) -> bool {
        self.cell(key).is_some()
    }

    /// The row as the database has it in a generation.
    pub(super) fn get(&self, key: &RowKey, generation: u64) -> Option<Slot> {
        let cell = self.cell(key)?;
        let content = cell.content.try_lock().ok()?;
        let (_, slot, read_in) = content.as_ref().filter(|(cached, ..)| cached == key)?;
        (cell.changed_generation.load(Ordering::Acquire) <= generation.min(*read_in)).then(|| slot.clone())
    }

    /// Offers a row that was read from the database in a generation.
    pub(super) fn offer(&self, key: &RowKey, slot: &Slot, generation: u64) {
        let current = |cell: &&Cell| cell.changed_generation.load(Ordering::Acquire) <= generation;
        if let Some(Ok(mut content)) = self.cell(key).filter(current).map(|cell| cell.content.try_lock()) {
            *content = Some((key.clone(), slot.clone(), generation));
        }
    }

    /// Records that a new generation changes a row. Call it before anything reads that generation.
    pub(super) fn change(&self, key: &RowKey, slot: &Slot, generation: u64) {
        if let Some(cell) = self.cell(key) {
            cell.changed_generation.store(generation, Ordering::Release);
            self.offer(key, slot, generation);
        }
    }
}

#[cfg(test)]
mod tests {
    use tally::ids::AccountId;

    use super::*;

    fn slot(stored_hash: u128) -> Slot {
        Slot { row: None, stored_hash }
    }

    #[test]
    fn a_reader_never_gets_a_row_of_another_generation() {
        let (cache, key) = (RowCache::new(1), RowKey::Account(AccountId(1)));
        let read = |generation| cache.get(&key, generation).map(|slot| slot.stored_hash);
        cache.offer(&key, &slot(10), 3);
        assert_eq!([read(2), read(3), read(4)], [Some(10); 3], "nothing has changed it");
        cache.change(&key, &slot(11), 5);
        assert_eq!([read(4), read(5)], [None, Some(11)]);
        cache.offer(&key, &slot(10), 4);
        assert_eq!(read(5), Some(11), "a slow reader brings an old row");
        assert!(cache.get(&RowKey::Ledger, 5).is_none(), "another key of the same cell");
    }

    #[test]
    fn a_change_counts_while_its_cell_is_in_use() {
        let (cache, key) = (RowCache::new(1), RowKey::Ledger);
        cache.offer(&key, &slot(10), 1);
        let reader = cache.cells[0].content.lock().unwrap();
        cache.change(&key, &slot(11), 2);
        drop(reader);
        assert!(cache.get(&key, 2).is_none());
    }
}
