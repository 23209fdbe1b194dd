//! Recomputes the totals of each station and region at each log index from the change feed.
//!
//! Invariant: uses only the feed and its own arithmetic. A held form counts as reported but adds no votes.

use std::collections::BTreeMap;

/// Length of the region code at each level below the nation.
const DIGITS: [usize; 4] = [2, 4, 6, 10];

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct FeedChange {
    pub index: u64,
    pub station: String,
    /// Revision after the change.
    pub revision: u32,
    /// Kind of change, as the feed names it.
    pub kind: String,
    /// Votes on the form at that revision, in ballot order.
    pub votes: Vec<u64>,
}

/// A station's form at one index. The default means no form.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Row {
    pub revision: u32,
    pub held: bool,
    /// Votes in ballot order; empty without a form.
    pub votes: Vec<u64>,
}

/// The totals of a region. The default means no forms.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Sums {
    /// Stations with a form.
    pub reported: u64,
    /// Vote totals per option, in ballot order. Held forms are excluded. Empty if there is no form.
    pub votes: Vec<u64>,
}

impl Sums {
    pub fn of<'r>(rows: impl Iterator<Item = &'r Row>) -> Self {
        let mut sums = Self::default();
        rows.for_each(|row| sums.shift(&Row::default(), row));
        sums.trimmed()
    }

    /// Drops trailing zeros from `votes`, so that equal totals compare equal even if one lists fewer options.
    #[must_use]
    pub fn trimmed(mut self) -> Self {
        while self.votes.last() == Some(&0) {
            self.votes.pop();
        }
        self
    }

    /// Updates the totals for a station whose form changes from `before` to `after`.
    fn shift(&mut self, before: &Row, after: &Row) {
        self.reported += u64::from(before.revision == 0 && after.revision > 0);
        let options = before.votes.len().max(after.votes.len());
        if self.votes.len() < options {
            self.votes.resize(options, 0);
        }
        let of = |row: &Row, option: usize| {
            if row.held { 0 } else { row.votes.get(option).copied().unwrap_or_default() }
        };
        for (option, votes) in self.votes.iter_mut().enumerate() {
            *votes = votes.saturating_sub(of(before, option)).saturating_add(of(after, option));
        }
    }
}

/// The history of every station's form and every region's totals, by log index.
#[derive(Clone, Debug, Default)]
pub struct CountHistory {
    stations: BTreeMap<String, Vec<(u64, Row)>>,
    regions: BTreeMap<String, Vec<(u64, Sums)>>,
    /// The number of held forms in each region.
    held: BTreeMap<String, Vec<(u64, u64)>>,
}

/// Records that `value` is in effect from `index` on. The last value for an index wins.
fn note<V>(history: &mut Vec<(u64, V)>, index: u64, value: V) {
    if history.last().is_some_and(|(last, _)| *last == index) {
        history.pop();
    }
    history.push((index, value));
}

/// The value in effect at `index`.
fn at<V>(history: Option<&Vec<(u64, V)>>, index: u64) -> Option<&V> {
    let history = history?;
    let count = history.partition_point(|(since, _)| *since <= index);
    history.get(count.checked_sub(1)?).map(|(_, value)| value)
}

impl CountHistory {
    /// Applies the next change. Call in log order.
    pub fn apply(&mut self, change: &FeedChange) {
        let station = self.stations.entry(change.station.clone()).or_default();
        let before = station.last().map(|(_, row)| row.clone()).unwrap_or_default();
        let mut after = before.clone();
        if change.revision > before.revision {
            (after.revision, after.votes) = (change.revision, change.votes.clone());
        }
        after.held = match change.kind.as_str() {
            "hold" => true,
            "release" => false,
            _ => before.held,
        };
        note(station, change.index, after.clone());
        let below = DIGITS.into_iter().filter_map(|digits| change.station.get(..digits));
        for region in std::iter::once("0").chain(below) {
            let held = self.held.entry(region.to_owned()).or_default();
            let count = held.last().map_or(0, |(_, count)| *count) + u64::from(after.held);
            note(held, change.index, count - u64::from(before.held));
            let region = self.regions.entry(region.to_owned()).or_default();
            let mut sums = region.last().map(|(_, sums)| sums.clone()).unwrap_or_default();
            sums.shift(&before, &after);
            note(region, change.index, sums.trimmed());
        }
    }

    pub fn sums(&self, region: &str, index: u64) -> Sums {
        at(self.regions.get(region), index).cloned().unwrap_or_default()
    }

    /// A region's final totals.
    pub fn last(&self, region: &str) -> Sums {
        self.sums(region, u64::MAX)
    }

    /// Each state of a region, newest first: its totals, and the number of its held forms.
    pub fn states<'c>(&'c self, region: &'c str) -> impl Iterator<Item = (Sums, u64)> + 'c {
        let held = move |index: u64| at(self.held.get(region), index).copied().unwrap_or_default();
        let history = self.regions.get(region).into_iter().flatten().rev();
        history.map(move |(index, sums)| (sums.clone(), held(*index))).chain([(Sums::default(), 0)])
    }

    /// The log indexes at which the region's totals became equal to `sums`. Includes index 0 if `sums` is empty.
    pub fn indexes<'c>(&'c self, region: &str, sums: &'c Sums) -> impl Iterator<Item = u64> + 'c {
        let history = self.regions.get(region).into_iter().flatten();
        let first = (*sums == Sums::default()).then_some(0);
        let same = move |(_, found): &&(u64, Sums)| found == sums;
        first.into_iter().chain(history.filter(same).map(|(index, _)| *index))
    }

    /// The form of a station at an index.
    pub fn row(&self, station: &str, index: u64) -> Row {
        at(self.stations.get(station), index).cloned().unwrap_or_default()
    }

    /// Whether a station's form ever had these votes.
    pub fn had(&self, station: &str, votes: &[u64]) -> bool {
        self.stations.get(station).into_iter().flatten().any(|(_, row)| row.votes == votes)
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    fn change(index: u64, station: u64, revision: u32, kind: &str, votes: u64) -> FeedChange {
        let (station, kind) = (station.to_string(), kind.to_owned());
        FeedChange { index, station, revision, kind, votes: vec![votes, 1, 0] }
    }

    /// A sample history of three stations, two of them in the same village. Forms are reported, corrected, held and
    /// released.
    pub(crate) fn some() -> CountHistory {
        let mut history = CountHistory::default();
        for change in [
            change(5, 3_101_011_001_001, 1, "report", 10),
            change(7, 3_101_011_001_002, 1, "report", 20),
            change(7, 3_101_021_001_001, 1, "report", 30),
            change(9, 3_101_011_001_001, 2, "correction", 11),
            change(11, 3_101_011_001_002, 1, "hold", 20),
            change(12, 3_101_011_001_002, 2, "correction", 25),
            change(13, 3_101_011_001_002, 2, "release", 25),
            change(14, 3_101_011_001_001, 2, "review", 99),
        ] {
            history.apply(&change);
        }
        history
    }

    fn sums(reported: u64, votes: &[u64]) -> Sums {
        Sums { reported, votes: votes.to_vec() }
    }

    #[test]
    fn sums_match_feed_at_each_index() {
        let history = some();
        for (index, village, nation) in [
            (4, sums(0, &[]), sums(0, &[])),
            (5, sums(1, &[10, 1]), sums(1, &[10, 1])),
            (7, sums(2, &[30, 2]), sums(3, &[60, 3])),
            (8, sums(2, &[30, 2]), sums(3, &[60, 3])),
            (9, sums(2, &[31, 2]), sums(3, &[61, 3])),
            (11, sums(2, &[11, 1]), sums(3, &[41, 2])),
            (12, sums(2, &[11, 1]), sums(3, &[41, 2])),
            (13, sums(2, &[36, 2]), sums(3, &[66, 3])),
            (99, sums(2, &[36, 2]), sums(3, &[66, 3])),
        ] {
            assert_eq!(
                (history.sums("3101011001", index), history.sums("0", index)),
                (village, nation),
                "{index}"
            );
        }
        assert_eq!(history.last("310102"), sums(1, &[30, 1]));
        assert_eq!(history.last("32"), Sums::default());
    }

    #[test]
    fn count_history_can_be_searched_by_log_index_or_by_totals() {
        let history = some();
        assert_eq!(history.row("3101011001002", 11), Row { revision: 1, held: true, votes: vec![20, 1, 0] });
        assert_eq!(history.row("3101011001002", 6), Row::default());
        assert_eq!(history.indexes("3101011001", &sums(2, &[11, 1])).collect::<Vec<_>>(), [11, 12]);
        assert_eq!(history.indexes("32", &Sums::default()).collect::<Vec<_>>(), [0]);
        assert_eq!(history.indexes("0", &sums(9, &[1])).count(), 0);
        assert!(history.had("3101011001001", &[10, 1, 0]) && !history.had("3101011001001", &[99, 1, 0]));
        let rows = ["3101011001001", "3101011001002"].map(|station| history.row(station, 13));
        assert_eq!(Sums::of(rows.iter()), history.sums("3101011001", 13));
    }
}
