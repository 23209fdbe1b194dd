//! The change feed: a reader sees every change once, in log order, whichever nodes it asks.
//!
//! Invariant: the checker uses only the pages that a reader received. Each reader starts at the beginning of the feed,
//! so it must see a station's revisions consecutively. A skipped revision is therefore detected at once.

use std::collections::{BTreeMap, BTreeSet};

use super::acknowledged::{WriteId, WriteRecord, Writes};
use super::exactly_once::{self, WriteOutcomes};
use super::{Violation, acknowledged};

/// The changes that one reader has received.
#[derive(Clone, Debug, Default)]
pub struct Feed {
    after: u64,
    seen: Writes,
    revisions: BTreeMap<u64, u32>,
    /// The life-cycle steps (reviews, holds, certifications and so on) that the reader has received, as (station, log
    /// index).
    steps: BTreeSet<(u64, u64)>,
}

impl Feed {
    /// The cursor for the next request.
    pub const fn after(&self) -> u64 {
        self.after
    }

    /// Checks the page returned for the cursor [`Self::after`].
    pub fn saw(&mut self, changes: &[(WriteId, WriteRecord)], next_after: u64) -> Option<Violation> {
        let asked = self.after;
        let mut last = asked.saturating_add(1);
        let mut violation = None;
        for ((station, revision), written) in changes {
            let index = written.index;
            if index < last {
                violation.get_or_insert_with(|| {
                    format!("page after {asked}: got index {index}, expected {last} or more")
                });
            }
            last = last.max(index);
            if let Some(before) = self.seen.insert((*station, *revision), *written) {
                violation.get_or_insert_with(|| {
                    format!("station {station}, revision {revision} comes twice: {before:?}, {written:?}")
                });
            }
            let newest = self.revisions.entry(*station).or_default();
            if newest.checked_add(1) != Some(*revision) {
                violation.get_or_insert_with(|| {
                    format!("station {station}: revision {revision} comes after {newest}, at index {index}")
                });
            }
            *newest = (*newest).max(*revision);
        }
        let floor = if changes.is_empty() { asked } else { last };
        if next_after < floor {
            violation.get_or_insert_with(|| format!("the next cursor {next_after} is below {floor}"));
        }
        self.after = next_after.max(floor);
        violation
    }

    /// Checks that the life-cycle steps on a page are in log order. Each step is a pair (station, log index). Call this
    /// before [`Self::saw`] for the same page.
    pub fn stepped(&mut self, steps: &[(u64, u64)]) -> Option<Violation> {
        let mut last = self.after.saturating_add(1);
        let mut violation = None;
        for (station, index) in steps {
            if *index < last {
                violation.get_or_insert_with(|| {
                    format!("station {station}: a step at {index} comes after {last}")
                });
            }
            last = last.max(*index);
            self.steps.insert((*station, *index));
        }
        violation
    }

    /// Returns a violation if the reader skipped one of the acknowledged form actions in `steps`. An action is skipped
    /// if the reader's cursor has reached its log index, but the reader never received it.
    pub fn lacks(&self, steps: &[(u64, u64)]) -> Option<Violation> {
        let lost = steps
            .iter()
            .find(|(station, index)| *index <= self.after && !self.steps.contains(&(*station, *index)));
        lost.map(|(station, index)| format!("did not receive the step on station {station} at {index}"))
    }

    /// The final check, once the reader has passed all acknowledged writes.
    pub fn end(&self, reader: u64, expected: &Writes, sent: &WriteOutcomes) -> Option<Violation> {
        let effects: Vec<(WriteId, u64)> =
            self.seen.iter().map(|(place, written)| (*place, written.value)).collect();
        let violation = acknowledged::missing(expected, &self.seen)
            .map(|lost| format!("did not receive an acknowledged write: {lost}"))
            .or_else(|| exactly_once::check(sent, &effects));
        violation.map(|detail| format!("feed reader {reader}, at {}: {detail}", self.after))
    }

    /// Checks that two readers saw the same changes, as far as both have read.
    pub fn agrees(&self, other: &Self) -> Option<Violation> {
        let both = self.after.min(other.after);
        let unknown = |one: &Self, two: &Self| {
            let far = one.seen.iter().filter(|(_, written)| written.index <= both);
            let mut differs = far.filter(|(place, written)| two.seen.get(*place) != Some(*written));
            differs.next().map(|(place, written)| (*place, *written))
        };
        let (place, written) = unknown(self, other).or_else(|| unknown(other, self))?;
        Some(format!("two feed readers at {both} differ: only one received {place:?}: {written:?}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(station: u64, revision: u32, value: u64, index: u64) -> (WriteId, WriteRecord) {
        ((station, revision), WriteRecord { value, index })
    }

    /// Passes these pages to a new `Feed` checker. Returns the checker and its first violation.
    fn after(pages: &[(&[(WriteId, WriteRecord)], u64)]) -> (Feed, Option<Violation>) {
        let mut feed = Feed::default();
        let mut violation = None;
        for (changes, next_after) in pages {
            let detail = feed.saw(changes, *next_after);
            violation = violation.or(detail);
        }
        (feed, violation)
    }

    #[test]
    fn ordered_feed_without_gaps_passes() {
        let batch = [change(1, 1, 10, 5), change(2, 1, 11, 5)];
        let (feed, violation) = after(&[(&[], 3), (&batch, 5), (&[], 5), (&[change(1, 2, 12, 9)], 9)]);
        assert_eq!((violation, feed.after(), feed.seen.len()), (None, 9, 3));
    }

    #[test]
    fn duplicate_missing_or_reordered_change_is_detected() {
        let one = [change(1, 1, 10, 5)];
        // The same page again, as from a node that ignores the cursor.
        assert!(after(&[(&one, 5), (&one, 5)]).1.is_some());
        // The same change at another index.
        assert!(after(&[(&one, 5), (&[change(1, 1, 10, 8)], 8)]).1.is_some());
        // A revision was skipped.
        assert!(after(&[(&one, 5), (&[change(1, 3, 12, 9)], 9)]).1.is_some());
        assert!(after(&[(&[change(1, 2, 12, 9)], 9)]).1.is_some());
        // The changes are not in log order.
        assert!(after(&[(&[change(2, 1, 11, 6), change(1, 1, 10, 5)], 6)]).1.is_some());
        // The cursor moves backwards. In the second case, it is lower than the index of a change on its page.
        assert!(after(&[(&one, 5), (&[], 4)]).1.is_some());
        assert!(after(&[(&one, 4)]).1.is_some());
    }

    #[test]
    fn missing_or_reordered_form_step_is_detected() {
        let mut feed = Feed::default();
        assert_eq!(feed.stepped(&[(7, 3), (8, 3), (7, 4)]), None);
        assert_eq!(feed.saw(&[], 4), None);
        assert_eq!(feed.lacks(&[(7, 3), (8, 3), (7, 4), (9, 5)]), None, "5 was not read yet");
        assert!(feed.lacks(&[(8, 4)]).is_some());
        assert!(feed.stepped(&[(7, 4)]).is_some());
        assert!(feed.stepped(&[(7, 9), (7, 8)]).is_some());
    }

    #[test]
    fn feed_must_contain_acknowledged_writes() {
        let (feed, violation) = after(&[(&[change(1, 1, 10, 5), change(2, 1, 11, 6)], 6)]);
        assert_eq!(violation, None);
        let expected = |changes: &[(WriteId, WriteRecord)]| changes.iter().copied().collect::<Writes>();
        let sent = |accepted: &[(u64, WriteId)], unknown: &[u64]| WriteOutcomes {
            accepted: accepted.iter().copied().collect(),
            refused: BTreeSet::new(),
            unknown: unknown.iter().copied().collect(),
        };
        let one = [change(1, 1, 10, 5)];
        assert_eq!(feed.end(0, &expected(&one), &sent(&[(10, (1, 1))], &[11])), None);
        // The feed never delivered an expected change.
        let lost = expected(&[change(3, 1, 12, 4)]);
        assert!(feed.end(0, &lost, &sent(&[(12, (3, 1))], &[10, 11])).is_some());
        // The change was received, but with the wrong form or at the wrong index.
        assert!(feed.end(0, &expected(&[change(1, 1, 13, 5)]), &sent(&[(13, (1, 1))], &[10, 11])).is_some());
        assert!(feed.end(0, &expected(&[change(1, 1, 10, 4)]), &sent(&[(10, (1, 1))], &[11])).is_some());
        // The reader received a value that no client wrote.
        assert!(feed.end(0, &expected(&one), &sent(&[(10, (1, 1))], &[])).is_some());
    }

    #[test]
    fn feed_readers_must_agree() {
        let (one, _) = after(&[(&[change(1, 1, 10, 5), change(2, 1, 11, 6)], 6)]);
        let (behind, _) = after(&[(&[change(1, 1, 10, 5)], 5)]);
        assert_eq!((one.agrees(&behind), behind.agrees(&one)), (None, None));
        let (lacks, _) = after(&[(&[change(1, 1, 10, 5)], 6)]);
        assert!(one.agrees(&lacks).is_some() && lacks.agrees(&one).is_some());
    }
}
