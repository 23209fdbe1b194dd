//! An export file lists every station of its region once. All rows show the state at the same log index. If the file
//! claims an index, the rows must match that index.
//!
//! Invariant: each row is checked against the station's form as rebuilt from the change feed. Correct totals are not
//! enough, since two wrong rows can cancel out.

use std::collections::BTreeSet;

use super::Violation;
use crate::count_history::{CountHistory, Row, Sums};

/// A parsed export file.
#[derive(Clone, Debug, Default)]
pub struct File {
    /// A description of the file and its source, for violation messages.
    pub source: String,
    pub region: String,
    /// The log index of the region's last change, as claimed by the file. `None` if the file claims no index.
    pub index: Option<u64>,
    /// Codes of stations with their forms, in the order of the file.
    pub rows: Vec<(String, Row)>,
}

impl File {
    /// Checks that the file lists every station of its region once, in order.
    pub fn whole(&self, stations: &BTreeSet<String>) -> Option<Violation> {
        let should = stations.iter().filter(|code| self.region == "0" || code.starts_with(&self.region));
        let has = self.rows.iter().map(|(code, _)| code);
        (!should.clone().eq(has.clone())).then(|| {
            let known: BTreeSet<&String> = has.collect();
            let lost = should.clone().find(|code| !known.contains(code));
            let (rows, stations) = (self.rows.len(), should.count());
            format!("{} has {rows} rows for {stations} stations; lost: {lost:?}", self.source)
        })
    }

    /// Checks that there is one log index at which all rows match `history`. If the file claims an index, the rows must
    /// match at that index.
    pub fn check(&self, history: &CountHistory) -> Option<Violation> {
        let sums = Sums::of(self.rows.iter().map(|(_, row)| row));
        let wrong = |index: u64| self.rows.iter().find(|(station, row)| *row != history.row(station, index));
        if let Some(index) = self.index {
            let (station, row) = wrong(index)?;
            let should = history.row(station, index);
            let source = &self.source;
            return Some(format!(
                "{source} is of {index}: station {station} is {row:?}, should be {should:?}"
            ));
        }
        let mut nearest = None;
        for index in history.indexes(&self.region, &sums) {
            nearest = wrong(index);
            nearest?;
        }
        Some(match nearest {
            Some((station, row)) => {
                let source = &self.source;
                format!("{source} is of no index: its sums are known, station {station} is {row:?}")
            }
            None => format!("{} is of no index: its rows make {sums:?}", self.source),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::count_history::tests::some;

    const STATIONS: [&str; 3] = ["3101011001001", "3101011001002", "3101021001001"];

    /// The national export file as of log index `index`.
    fn file(index: u64) -> File {
        let rows = STATIONS.map(|station| (station.to_owned(), some().row(station, index))).into();
        File { source: "file".to_owned(), region: "0".to_owned(), index: None, rows }
    }

    #[test]
    fn export_consistent_with_one_log_index_passes() {
        for index in [0, 5, 7, 8, 9, 11, 12, 13, 20] {
            assert_eq!(file(index).check(&some()), None, "{index}");
            assert_eq!(File { index: Some(index), ..file(index) }.check(&some()), None, "{index}");
        }
    }

    #[test]
    fn export_mixing_rows_from_two_log_indexes_is_detected() {
        let mut mixed = file(11);
        mixed.rows[0] = file(7).rows[0].clone();
        assert!(mixed.check(&some()).unwrap().contains("of no index"));
        assert!(File { index: Some(11), ..mixed }.check(&some()).unwrap().contains("3101011001001"));
        // A row with a wrong revision is detected, even if the totals are right.
        let mut held = file(11);
        held.rows[1] = file(12).rows[1].clone();
        assert_eq!(held.check(&some()), None, "that is index 12");
        held.rows[1].1.revision = 7;
        assert!(held.check(&some()).unwrap().contains("sums are known"));
        // The file claims index 9, but has the rows of index 11.
        assert!(File { index: Some(9), ..file(11) }.check(&some()).is_some());
    }

    #[test]
    fn export_must_list_every_station_once() {
        let stations: BTreeSet<String> = STATIONS.map(str::to_owned).into();
        assert_eq!(file(9).whole(&stations), None);
        let village = File { region: "310102".to_owned(), rows: file(9).rows.split_off(2), ..file(9) };
        assert_eq!(village.whole(&stations), None);
        let mut wrong = file(9);
        wrong.rows.pop();
        assert!(wrong.whole(&stations).unwrap().contains("3101021001001"));
        let mut wrong = file(9);
        wrong.rows.swap(0, 1);
        assert!(wrong.whole(&stations).is_some());
        let mut wrong = file(9);
        wrong.rows.push(wrong.rows[2].clone());
        assert!(wrong.whole(&stations).is_some());
    }
}
