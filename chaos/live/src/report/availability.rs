//! Write availability: the periods in which writers got no answer.
//!
//! Invariant: time without pending writes counts as available. All times are in microseconds.

use std::collections::BTreeSet;

use super::operation::{Operation, OperationOutcome};

/// A wait up to this long does not count as unavailability.
const WAIT_US: u64 = 100_000;

/// A period in which writes were pending and none was answered.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Gap {
    /// Start: the previous answer, or the next request if no write was pending at that answer.
    pub from_us: u64,
    /// End: the next answer, or the end of the run.
    pub to_us: u64,
}

impl Gap {
    pub const fn length_us(&self) -> u64 {
        self.to_us.saturating_sub(self.from_us)
    }
}

/// All gaps of a run.
#[derive(Clone, Debug, Default)]
pub struct Availability {
    /// The gaps longer than 100 ms, in time order.
    pub gaps: Vec<Gap>,
    all: Vec<Gap>,
    took_us: u64,
}

/// Tracks which writes are pending, while the run's history is scanned in time order.
struct PendingWrites<'w> {
    /// Writes not yet sent, in reverse order: the next write is at the end.
    later: Vec<&'w Operation>,
    /// The (start, end) times of the pending writes. `ends` holds the same pairs reversed, so it is sorted by end time.
    waiting: BTreeSet<(u64, u64)>,
    ends: BTreeSet<(u64, u64)>,
}

impl<'w> PendingWrites<'w> {
    /// `writes` must be sorted by start time.
    fn of(writes: &[&'w Operation]) -> Self {
        let later = writes.iter().rev().copied().collect();
        Self { later, waiting: BTreeSet::new(), ends: BTreeSet::new() }
    }

    /// Finds the oldest write that was pending at any time between `before` and `until`. Returns its start time.
    fn first(&mut self, before: u64, until: u64) -> Option<u64> {
        while let Some(write) = self.later.pop_if(|write| write.called_us < until) {
            self.waiting.insert((write.called_us, write.ended_us));
            self.ends.insert((write.ended_us, write.called_us));
        }
        while let Some((ended, called)) = self.ends.first().copied().filter(|(ended, _)| *ended <= before) {
            self.ends.remove(&(ended, called));
            self.waiting.remove(&(called, ended));
        }
        self.waiting.first().map(|(called, _)| *called)
    }
}

impl Availability {
    pub(super) fn of(operations: &[Operation], took_us: u64) -> Self {
        let mut writes: Vec<&Operation> =
            operations.iter().filter(|operation| operation.is_write()).collect();
        writes.sort_unstable_by_key(|write| write.called_us);
        let mut answers: Vec<u64> = writes
            .iter()
            .filter(|write| write.ended == OperationOutcome::Done)
            .map(|write| write.ended_us)
            .collect();
        answers.sort_unstable();
        answers.push(took_us);
        let mut availability = Self { took_us, ..Self::default() };
        let mut asking = PendingWrites::of(&writes);
        let mut before = 0;
        for answer in answers {
            if let Some(asked) = asking.first(before, answer) {
                availability.note(Gap { from_us: asked.max(before), to_us: answer });
            }
            before = answer;
        }
        availability
    }

    fn note(&mut self, gap: Gap) {
        if gap.length_us() > WAIT_US {
            self.gaps.push(gap);
        }
        self.all.push(gap);
    }

    /// Length of the longest gap. Gaps shorter than `WAIT_US` are considered too.
    pub fn longest_us(&self) -> u64 {
        self.longest_within(0, u64::MAX).map_or(0, |gap| gap.length_us())
    }

    /// The longest gap that ends after `from_us` and no later than `to_us`. Gaps of any length count.
    pub fn longest_within(&self, from_us: u64, to_us: u64) -> Option<Gap> {
        let within = self.all.iter().filter(|gap| gap.to_us > from_us && gap.to_us <= to_us);
        within.max_by_key(|gap| gap.length_us()).copied()
    }

    /// Total length of all gaps that are longer than 100 ms.
    pub fn missing_us(&self) -> u64 {
        self.gaps.iter().map(Gap::length_us).sum()
    }

    /// Write availability in percent, with three decimals. Only gaps longer than 100 ms count as downtime.
    pub fn percent(&self) -> String {
        percent_available(self.took_us, self.missing_us())
    }
}

/// Share of `took_us` that remains after subtracting `missing_us`, in percent with three decimals.
pub fn percent_available(took_us: u64, missing_us: u64) -> String {
    let available = u128::from(took_us.saturating_sub(missing_us));
    let share = (available * 100_000).checked_div(u128::from(took_us)).unwrap_or(100_000);
    format!("{}.{:03}", share / 1_000, share % 1_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(called_us: u64, ended_us: u64, ended: OperationOutcome) -> Operation {
        let (client, object) = (String::new(), String::new());
        Operation { client, kind: "write", object, called_us, ended_us, ended, revision: 0, index: 0 }
    }

    #[test]
    fn downtime_counts_only_while_writes_are_pending() {
        let operations = [
            write(0, 2_000, OperationOutcome::Done),
            // No requests for half a second, then one that waits 300 ms.
            write(500_000, 800_000, OperationOutcome::Done),
            write(799_000, 1_400_000, OperationOutcome::Unknown),
            write(1_400_000, 1_450_000, OperationOutcome::Done),
        ];
        let availability = Availability::of(&operations, 2_000_000);
        let expected = [Gap { from_us: 500_000, to_us: 800_000 }, Gap { from_us: 800_000, to_us: 1_450_000 }];
        assert_eq!(availability.gaps, expected);
        assert_eq!(availability.longest_us(), 650_000);
        assert_eq!(availability.percent(), "52.500");
    }

    #[test]
    fn run_without_writes_is_fully_available() {
        assert_eq!(Availability::of(&[], 1_000_000).percent(), "100.000");
        assert_eq!(Availability::of(&[], 0).percent(), "100.000");
    }

    #[test]
    fn unanswered_write_counts_as_downtime_until_end_of_run() {
        let availability = Availability::of(&[write(0, 5_000_000, OperationOutcome::Unknown)], 1_000_000);
        assert_eq!(availability.percent(), "0.000");
    }
}
