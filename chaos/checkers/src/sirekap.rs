//! Sirekap-compatible files: a region's file must add up, and must match the region's totals at some log index. A
//! station's file must match some revision of the station's form.
//!
//! Invariant: these files contain no log index, so the checker searches for an index with matching totals. After writes
//! stop, the files must show the final totals.

use super::Violation;
use crate::count_history::{CountHistory, Sums};

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum SirekapContent {
    Region {
        /// `reported` is the file's progress, which leaves out held forms.
        sums: Sums,
        /// The votes in each row of the file. A row is a child region or a station.
        children: Vec<Vec<u64>>,
        /// If the children are stations: how many of them are complete. Otherwise `None`.
        reported: Option<u64>,
    },
    /// A station's file: its votes, or `None` without a form.
    Station(Option<Vec<u64>>),
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct File {
    /// Where the file came from, for violation messages.
    pub source: String,
    /// Code of the region or station.
    pub code: String,
    pub content: SirekapContent,
}

impl File {
    /// Checks that a region's sums equal the sum of its children's rows in the same file.
    pub fn check(&self) -> Option<Violation> {
        let SirekapContent::Region { sums, children, reported } = &self.content else { return None };
        let mut parts = Sums { reported: sums.reported, votes: Vec::new() };
        for line in children {
            parts.votes.resize(parts.votes.len().max(line.len()), 0);
            parts.votes.iter_mut().zip(line).for_each(|(sum, votes)| *sum = sum.saturating_add(*votes));
        }
        parts.reported = reported.unwrap_or(parts.reported);
        let (parts, sums) = (parts.trimmed(), sums.clone().trimmed());
        (parts != sums).then(|| format!("{}, {}: {sums:?}, its lines make {parts:?}", self.source, self.code))
    }

    /// Checks that this Sirekap file matches one of the states in `history`. If `at_rest` is set, the file must match
    /// the final state.
    pub fn end(&self, history: &CountHistory, at_rest: bool) -> Option<Violation> {
        let (source, code) = (&self.source, &self.code);
        match &self.content {
            SirekapContent::Region { sums, .. } => {
                let sums = sums.clone().trimmed();
                let mut states = history.states(code).take(if at_rest { 1 } else { usize::MAX });
                let known = states
                    .any(|(state, held)| state.votes == sums.votes && state.reported == sums.reported + held);
                (!known).then(|| format!("{source}: {code} has {sums:?}, which the count did not come to"))
            }
            SirekapContent::Station(None) if at_rest => {
                let row = history.row(code, u64::MAX);
                (row.revision > 0).then(|| format!("{source}: {code} has no form, and reported {row:?}"))
            }
            SirekapContent::Station(None) => None,
            SirekapContent::Station(Some(votes)) => {
                let known = if at_rest {
                    history.row(code, u64::MAX).votes == *votes
                } else {
                    history.had(code, votes)
                };
                (!known).then(|| format!("{source}: {code} has {votes:?}, which it did not report"))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::count_history::tests::some;

    fn region(reported: u64, votes: &[u64], children: &[&[u64]], lines: Option<u64>) -> File {
        let children = children.iter().map(|line| line.to_vec()).collect();
        let sums = Sums { reported, votes: votes.to_vec() };
        let content = SirekapContent::Region { sums, children, reported: lines };
        File { source: "node 1".to_owned(), code: "3101011001".to_owned(), content }
    }

    fn station(votes: Option<&[u64]>) -> File {
        let content = SirekapContent::Station(votes.map(<[u64]>::to_vec));
        File { source: "node 1".to_owned(), code: "3101011001001".to_owned(), content }
    }

    #[test]
    fn file_matching_count_history_passes() {
        let file = region(2, &[30, 2, 0], &[&[10, 1, 0], &[20, 1, 0]], Some(2));
        assert_eq!((file.check(), file.end(&some(), false)), (None, None));
        assert!(file.end(&some(), true).is_some(), "in the end it came to something else");
        let file = region(2, &[36, 2, 0], &[&[11, 1, 0], &[25, 1, 0]], None);
        assert_eq!((file.check(), file.end(&some(), true)), (None, None));
        let nothing = region(0, &[0, 0, 0], &[&[], &[]], Some(0));
        assert_eq!((nothing.check(), nothing.end(&some(), false)), (None, None));
    }

    #[test]
    fn wrong_region_totals_are_detected() {
        assert!(region(2, &[31, 2, 0], &[&[10, 1, 0], &[20, 1, 0]], Some(2)).check().is_some());
        assert!(region(2, &[30, 2, 0], &[&[10, 1, 0], &[20, 1, 0]], Some(1)).check().is_some());
        let wrong = region(2, &[30, 3, 0], &[&[10, 1, 0], &[20, 2, 0]], Some(2));
        assert_eq!(wrong.check(), None);
        assert!(wrong.end(&some(), false).unwrap().contains("did not come to"));
        assert!(region(1, &[30, 2, 0], &[&[30, 2, 0]], None).end(&some(), false).is_some());
    }

    #[test]
    fn held_form_does_not_count_as_progress() {
        let file = |progress| region(progress, &[11, 1, 0], &[&[11, 1, 0], &[]], None);
        assert_eq!(file(1).end(&some(), false), None);
        assert!(file(2).end(&some(), false).is_some());
    }

    #[test]
    fn station_file_must_show_reported_form() {
        assert_eq!(station(Some(&[10, 1, 0])).end(&some(), false), None);
        assert_eq!(station(Some(&[11, 1, 0])).end(&some(), true), None);
        assert!(station(Some(&[10, 1, 0])).end(&some(), true).is_some());
        assert!(station(Some(&[12, 1, 0])).end(&some(), false).is_some());
        assert_eq!(station(None).end(&some(), false), None);
        assert!(station(None).end(&some(), true).unwrap().contains("reported"));
    }
}
