//! The rows of unknown stations, in a table that has a row for each box.
//!
//! Invariant: such a row may have a mistyped station. So a station that lacks a row gets no form while a stray could be
//! that row.

use std::collections::{BTreeMap, BTreeSet};

use node_setup::text;
use table::{Fault, Row};
use tally::region::StationCode;

use super::layout::KeyColumns;

/// Maximum number of unregistered stations whose keys are kept. The rows of further ones may fill any gap.
const UNREGISTERED_MAX: usize = 1_024;

#[derive(Default)]
pub(super) struct Strays {
    /// For each key, the first line that has it and names no station.
    lines: BTreeMap<String, u64>,
    /// The first line and the keys of each station that the register lacks.
    unregistered: BTreeMap<StationCode, (u64, BTreeSet<String>)>,
    /// The first stray that may have any key.
    any: Option<u64>,
}

impl Strays {
    /// Notes a row that names no station, or an unregistered one.
    pub(super) fn note(&mut self, keyed: &KeyColumns, row: &Row, station: Option<StationCode>) {
        let key = keyed.normalised_key(row);
        let has_capacity =
            |station| self.unregistered.len() < UNREGISTERED_MAX || self.unregistered.contains_key(&station);
        match (keyed.boxes.get(&key).filter(|_| row.check().is_ok()), station) {
            (Some(None), _) => {}
            (Some(Some(_)), None) => {
                self.lines.entry(key).or_insert(row.line());
            }
            (Some(Some(_)), Some(station)) if has_capacity(station) => {
                self.unregistered.entry(station).or_insert((row.line(), BTreeSet::new())).1.insert(key);
            }
            _ => self.any = self.any.or(Some(row.line())),
        }
    }

    /// Refuses a station that lacks a row which may be among the strays. `has` tells whether it has a row with a key.
    pub(super) fn check(
        &self,
        keyed: &KeyColumns,
        first: &Row,
        has: impl Fn(&str) -> bool,
    ) -> Result<(), Fault> {
        let mut absent =
            keyed.boxes.iter().filter(|(key, position)| position.is_some() && !has(key)).peekable();
        if absent.peek().is_none() {
            return Ok(());
        }
        // An unregistered station that shares a key with this one is another station.
        let part = || self.unregistered.values().find(|(_, keys)| !keys.iter().any(|key| has(key)));
        let stray = absent.find_map(|(key, _)| self.lines.get(key).copied()).or(self.any);
        let Some(line) = stray.or_else(|| Some(part()?.0)) else { return Ok(()) };
        Err(first.fault(
            0,
            text!(both:
                "tidak punya baris untuk setiap kotak, dan baris {line} yang TPS-nya tidak dikenal mungkin miliknya; perbaiki atau hapus baris itu",
                "lacks the row of a box, and line {line}, whose station is unknown, may be that row; correct or remove that line"
            ),
        ))
    }
}
