//! Fills the in-memory station table and the Bloom filter, step by step, from a database that was just opened.
//!
//! Invariant: preloading never changes the result of applying or reading. It only avoids database reads.

use std::ops::ControlFlow;

use tally::row::{Row, RowKey};

use super::Machine;
use crate::engine::{Engine, Reader as _};
use crate::error::StoreError;
use crate::{codec, keys};

impl<E: Engine> Machine<E> {
    /// Reads the next rows into memory. Call it regularly, from a thread that may block, until
    /// [`Self::is_preloaded`]. Preloading restarts after a snapshot is installed.
    pub fn preload(&self) -> Result<(), StoreError> {
        let state = self.shared.state.load_full();
        let lookup = &state.lookup;
        let mut left = self.shared.memory.preload_rows;
        let mut next = lookup.unread.lock();
        for family in keys::FILTERED {
            let Some(first) = next.clone() else { return Ok(()) };
            let mut paused = None;
            state.rows().survey(&first.max(vec![family]), &[family + 1], &mut |key, value| {
                if left == 0 {
                    paused = Some(key.to_vec());
                    return ControlFlow::Break(());
                }
                left -= 1;
                lookup.filter.add(key);
                // Skip a damaged row. The reader that needs the row gets the error.
                if family == keys::STATION
                    && let Some(key @ RowKey::Station(_)) = keys::parse_row(key)
                    && let Ok(Row::Station(station)) = codec::decode_row(&key, value)
                {
                    lookup.stations.offer(&station, state.index());
                }
                ControlFlow::Continue(())
            })?;
            if paused.is_some() {
                *next = paused;
                return Ok(());
            }
        }
        lookup.filter.complete();
        *next = None;
        Ok(())
    }

    /// Whether [`Self::preload`] has read all rows.
    pub fn is_preloaded(&self) -> bool {
        self.shared.state.load().lookup.filter.is_complete()
    }
}
