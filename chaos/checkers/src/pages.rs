//! Results pages: for a given region and version, every node must show the same numbers, in both HTML and JSON.
//!
//! Invariant: the numbers on each page must add up, even if no other page of that version was seen.

use std::collections::BTreeMap;

use super::{Violation, sum_reported};

/// The numbers that an answer shows for a region.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct PageNumbers {
    /// The log index given in the answer.
    pub index: u64,
    pub reported: u64,
    pub stations: u64,
    pub votes: Vec<u64>,
    /// The totals shown next to the votes.
    pub sums: Vec<u64>,
    /// One row for each child, in order: the votes of each option, then their sum.
    pub children: Vec<Vec<u64>>,
}

impl PageNumbers {
    /// Whether the child rows add up to the totals.
    fn adds_up(&self) -> bool {
        let children =
            |column: usize| sum_reported(self.children.iter().filter_map(|part| part.get(column)).copied());
        let all = sum_reported(self.votes.iter().copied());
        let columns = self.votes.iter().copied().chain([all]);
        columns.enumerate().all(|(column, votes)| votes == children(column))
    }
}

/// The numbers observed for each region and version, with the source that showed them first.
#[derive(Clone, Debug, Default)]
pub struct Pages(BTreeMap<(String, u64), (PageNumbers, String)>);

impl Pages {
    /// The numbers observed for a region at a version, if any.
    pub fn shown(&self, region: &str, version: u64) -> Option<&PageNumbers> {
        self.0.get(&(region.to_owned(), version)).map(|(shown, _)| shown)
    }

    /// Records the numbers that `source` shows for a region at a version. Returns `true` if that version was seen
    /// before, so that the numbers could be compared.
    ///
    /// # Errors
    /// When the numbers do not add up, or differ from earlier ones.
    pub fn saw(
        &mut self,
        source: &str,
        region: &str,
        version: u64,
        shown: PageNumbers,
    ) -> Result<bool, Violation> {
        if !shown.adds_up() {
            return Err(format!("{source}: region {region} at version {version} does not add up: {shown:?}"));
        }
        let place = (region.to_owned(), version);
        let Some((first, other)) = self.0.get(&place) else {
            self.0.insert(place, (shown, source.to_owned()));
            return Ok(false);
        };
        if *first == shown {
            return Ok(true);
        }
        Err(format!(
            "region {region} at version {version}: {source} shows {shown:?}, {other} has shown {first:?}"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(votes: u64) -> PageNumbers {
        let children = vec![vec![votes, 1, votes + 1], vec![0, 2, 2]];
        PageNumbers { index: 9, reported: 2, stations: 3, votes: vec![votes, 3], sums: vec![votes], children }
    }

    #[test]
    fn pages_of_one_version_must_agree() {
        let mut pages = Pages::default();
        assert_eq!(pages.saw("page at node 1", "31", 7, shown(5)), Ok(false));
        assert_eq!(pages.saw("data at node 2", "31", 7, shown(5)), Ok(true));
        assert_eq!((pages.shown("31", 7), pages.shown("31", 8)), (Some(&shown(5)), None));
        assert_eq!(pages.saw("page at node 2", "31", 8, shown(6)), Ok(false));
        assert_eq!(pages.saw("page at node 2", "32", 7, shown(6)), Ok(false));
        let violation = pages.saw("page at node 3", "31", 7, shown(6)).unwrap_err();
        assert!(violation.contains("page at node 3") && violation.contains("page at node 1"), "{violation}");
    }

    #[test]
    fn page_comparison_detects_mismatch_in_any_field() {
        let mut pages = Pages::default();
        assert_eq!(pages.saw("page", "31", 7, shown(5)), Ok(false));
        for other in [
            PageNumbers { index: 10, ..shown(5) },
            PageNumbers { reported: 1, ..shown(5) },
            PageNumbers { stations: 2, ..shown(5) },
            PageNumbers { sums: vec![6], ..shown(5) },
            PageNumbers { children: vec![vec![2, 1, 3], vec![3, 2, 5]], ..shown(5) },
        ] {
            assert!(pages.saw("data", "31", 7, other).is_err());
        }
    }

    #[test]
    fn rows_that_do_not_add_up_are_detected() {
        let mut pages = Pages::default();
        let mut wrong = shown(5);
        wrong.votes = vec![5, 4];
        assert!(pages.saw("page", "31", 7, wrong).is_err());
        // A row is missing.
        let mut wrong = shown(5);
        wrong.children.pop();
        assert!(pages.saw("page", "31", 7, wrong).is_err());
        // The sum at the end of a row does not match the votes in that row.
        let mut wrong = shown(5);
        wrong.children = vec![vec![5, 1, 7], vec![0, 2, 2]];
        assert!(pages.saw("page", "31", 7, wrong).is_err());
    }
}
