//! Brings the rows of each station together, in any order of the file.
//!
//! Invariant: a group is yielded once, with all of its rows. The rows that wait for the rest of their group take a
//! limited amount of memory. A group that does not fit waits for another pass over the file.

use std::collections::BTreeMap;

use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Fault, Row};
use tally::region::StationCode;

#[derive(Clone, Copy, Default)]
struct Size {
    rows: usize,
    bytes: usize,
}

/// The size of each group of rows.
pub(super) struct Groups {
    sizes: BTreeMap<u64, Size>,
    bytes_max: usize,
}

impl Groups {
    pub(super) const fn new(bytes_max: usize) -> Self {
        Self { sizes: BTreeMap::new(), bytes_max }
    }

    pub(super) fn count(&mut self, group: u64, row: &Row) -> Result<(), Fault> {
        let size = self.sizes.entry(group).or_default();
        *size = Size { rows: size.rows.saturating_add(1), bytes: size.bytes.saturating_add(row.bytes()) };
        if size.bytes <= self.bytes_max {
            return Ok(());
        }
        let rows = size.rows;
        Err(row.fault(
            0,
            text!(both:
                "ada di {rows} baris, terlalu banyak untuk satu TPS; periksa kolom ini",
                "is in {rows} rows, too many for one station; check this column"
            ),
        ))
    }

    /// Frees the memory of the groups that need no gathering. Call it after the last row.
    pub(super) fn forget_single_rows(&mut self) {
        self.sizes.retain(|_, size| size.rows > 1);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.sizes.is_empty()
    }

    /// Yields the station and the rows of each group. `open` starts a pass over the rows that were counted.
    pub(super) fn gather<'g, R: Iterator<Item = Result<(u64, Row), Fault>>>(
        &'g self,
        file: &'g TableFile,
        open: impl Fn() -> Result<R, Failure>,
    ) -> impl Iterator<Item = Result<(Option<StationCode>, Vec<Row>), Failure>> {
        let mut pass =
            Pass { groups: self, due: None, later: BTreeMap::new(), waiting: BTreeMap::new(), bytes: 0 };
        let mut rows = None;
        let mut next = move || loop {
            let current = match &mut rows {
                Some(current) => current,
                None => rows.insert(open()?),
            };
            if let Some((group, row)) = current.next().transpose().map_err(|fault| file.failure(&fault))? {
                if let Some(complete) = pass.take(group, row) {
                    return Ok(Some((StationCode::new(group), complete)));
                }
            } else if pass.restart().map_err(|fault| file.failure(&fault))? {
                rows = None;
            } else {
                return Ok(None);
            }
        };
        std::iter::from_fn(move || next().transpose())
    }
}

/// The state of one pass over the file.
struct Pass<'g> {
    groups: &'g Groups,
    /// The groups to gather in this pass. `None` in the first pass, which tries all.
    due: Option<BTreeMap<u64, Size>>,
    /// The groups that did not fit when their first row came.
    later: BTreeMap<u64, Size>,
    waiting: BTreeMap<u64, Vec<Row>>,
    /// The memory that is reserved for the waiting groups.
    bytes: usize,
}

impl Pass<'_> {
    /// Returns the row's group if this row completes it.
    #[expect(clippy::arithmetic_side_effects, reason = "reserved bytes stay below twice the limit")]
    fn take(&mut self, group: u64, row: Row) -> Option<Vec<Row>> {
        let Some(size) = self.due.as_ref().unwrap_or(&self.groups.sizes).get(&group).copied() else {
            return self.due.is_none().then(|| vec![row]);
        };
        if !self.waiting.contains_key(&group) {
            if self.later.contains_key(&group) || self.bytes + size.bytes > self.groups.bytes_max {
                self.later.insert(group, size);
                return None;
            }
            self.bytes += size.bytes;
        }
        let rows = self.waiting.entry(group).or_insert_with(|| Vec::with_capacity(size.rows));
        rows.push(row);
        if rows.len() < size.rows {
            return None;
        }
        self.bytes -= size.bytes;
        self.waiting.remove(&group)
    }

    /// Prepares the next pass. Returns false if no group is left.
    fn restart(&mut self) -> Result<bool, Fault> {
        if !self.waiting.is_empty() {
            return Err(Fault::of_file(text!(both:
                "berubah saat dibaca; jalankan lagi impor ini",
                "changed while it was read; run this import again"
            )));
        }
        Ok(!self.due.insert(std::mem::take(&mut self.later)).is_empty())
    }
}
