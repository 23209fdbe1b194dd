//! Event streams (SSE): event IDs increase within a connection. A client that reconnects to any node gets no event
//! older than the last one it saw. Each event has the correct totals for its log index.
//!
//! Invariant: the checker uses only the events that a client received. After a reconnect the last event may repeat with
//! the same totals, because an event carries the state, not a change.

use super::pages::Pages;
use super::{Violation, sum_reported};
use crate::count_history::{CountHistory, Sums};

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct EventNumbers {
    pub index: u64,
    pub version: u64,
    pub reported: u64,
    pub stations: u64,
    pub votes: Vec<u64>,
    /// Totals: valid, invalid, all.
    pub sums: [u64; 3],
}

impl EventNumbers {
    fn adds_up(&self) -> bool {
        let [valid, invalid, all] = self.sums;
        let votes = sum_reported(self.votes.iter().copied());
        votes == valid && valid.checked_add(invalid) == Some(all) && self.reported <= self.stations
    }
}

/// The events that one client received for a region.
#[derive(Clone, Debug, Default)]
pub struct Stream {
    seen: Vec<(u64, EventNumbers)>,
    /// The last event ID on the current connection.
    here: Option<u64>,
}

impl Stream {
    /// The last event ID, for reconnecting.
    pub fn last(&self) -> Option<u64> {
        self.seen.last().map(|(id, _)| *id)
    }

    /// All received events, in order.
    pub fn seen(&self) -> &[(u64, EventNumbers)] {
        &self.seen
    }

    /// Records a new connection.
    pub const fn connects(&mut self) {
        self.here = None;
    }

    /// Checks a received event.
    pub fn saw(&mut self, id: u64, numbers: EventNumbers) -> Option<Violation> {
        let violation = self.check(id, &numbers);
        self.here = Some(id);
        // Store the event for the final check, but only if its id is higher than all stored ids.
        if self.last().is_none_or(|last| last < id) {
            self.seen.push((id, numbers));
        }
        violation
    }

    fn check(&self, id: u64, numbers: &EventNumbers) -> Option<Violation> {
        if numbers.index != id {
            return Some(format!("event {id} has the numbers of index {}", numbers.index));
        }
        if !numbers.adds_up() {
            return Some(format!("event {id} does not add up: {numbers:?}"));
        }
        if let Some(here) = self.here.filter(|here| *here >= id) {
            return Some(format!("event {id} comes after {here} on one connection"));
        }
        let (last, shown) = self.seen.last()?;
        if id < *last {
            return Some(format!("{last} was seen, and whoever came back with it is shown {id}"));
        }
        (id == *last && numbers != shown)
            .then(|| format!("event {id} says {numbers:?}, and said {shown:?} before"))
    }

    /// Checks each event against the totals that `history` recomputed from the change feed, and against the `/results`
    /// page of the same version. Returns the first violation, and the number of events that had such a page.
    pub fn end(&self, region: &str, history: &CountHistory, pages: &Pages) -> (Option<Violation>, usize) {
        let mut met: usize = 0;
        for (id, numbers) in &self.seen {
            let sums = Sums { reported: numbers.reported, votes: numbers.votes.clone() }.trimmed();
            let should = history.sums(region, *id);
            if sums != should {
                return (Some(format!("event {id} says {sums:?}, the log makes {should:?}")), met);
            }
            let Some(shown) = pages.shown(region, numbers.version) else { continue };
            met += 1;
            let event = (numbers.index, numbers.reported, numbers.stations, &numbers.votes);
            let page = (shown.index, shown.reported, shown.stations, &shown.votes);
            if event != page || !numbers.sums.iter().eq(shown.sums.iter().take(numbers.sums.len())) {
                let version = numbers.version;
                return (
                    Some(format!("version {version}: event {id} says {numbers:?}, pages {shown:?}")),
                    met,
                );
            }
        }
        (None, met)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::count_history::tests::some;
    use crate::pages::PageNumbers;

    fn numbers(index: u64, reported: u64, votes: [u64; 3]) -> EventNumbers {
        let valid = votes.iter().sum();
        EventNumbers {
            index,
            version: index,
            reported,
            stations: 3,
            votes: votes.to_vec(),
            sums: [valid, 0, valid],
        }
    }

    #[test]
    fn reconnect_may_repeat_last_event() {
        let mut stream = Stream::default();
        for (back, id, votes) in
            [(true, 5, [10, 1, 0]), (false, 7, [30, 2, 0]), (true, 7, [30, 2, 0]), (false, 9, [31, 2, 0])]
        {
            if back {
                stream.connects();
            }
            assert_eq!(stream.saw(id, numbers(id, 2, votes)), None);
        }
        assert_eq!((stream.last(), stream.seen().len()), (Some(9), 3));
    }

    #[test]
    fn older_or_duplicate_event_is_detected() {
        let mut stream = Stream::default();
        assert_eq!(stream.saw(7, numbers(7, 2, [30, 2, 0])), None);
        assert!(stream.saw(7, numbers(7, 2, [30, 2, 0])).unwrap().contains("one connection"));
        assert!(stream.saw(5, numbers(5, 1, [10, 1, 0])).unwrap().contains("one connection"));
        stream.connects();
        assert!(stream.saw(5, numbers(5, 1, [10, 1, 0])).unwrap().contains("is shown 5"));
        stream.connects();
        assert!(stream.saw(7, numbers(7, 2, [30, 3, 0])).unwrap().contains("said"));
    }

    #[test]
    fn event_with_wrong_index_or_totals_is_detected() {
        let mut stream = Stream::default();
        assert!(stream.saw(7, numbers(5, 1, [10, 1, 0])).unwrap().contains("of index 5"));
        stream.connects();
        let wrong = EventNumbers { sums: [33, 0, 33], ..numbers(9, 2, [31, 2, 1]) };
        assert!(stream.saw(9, wrong).unwrap().contains("add up"));
        // The event's numbers add up, but differ from the totals recomputed from the change feed.
        let mut stream = Stream::default();
        assert_eq!(stream.saw(5, numbers(5, 1, [10, 1, 0])), None);
        assert_eq!(stream.saw(8, numbers(8, 2, [30, 2, 0])), None);
        let (history, pages) = (some(), Pages::default());
        assert_eq!(stream.end("3101011001", &history, &pages), (None, 0));
        assert_eq!(stream.saw(9, numbers(9, 2, [30, 2, 0])), None);
        assert!(stream.end("3101011001", &history, &pages).0.unwrap().contains("the log makes"));
    }

    #[test]
    fn event_must_match_page_of_same_version() {
        let mut stream = Stream::default();
        assert_eq!(stream.saw(5, numbers(5, 1, [10, 1, 0])), None);
        let page = |reported| PageNumbers {
            index: 5,
            reported,
            stations: 3,
            votes: vec![10, 1, 0],
            sums: vec![11, 0, 11, 11, 250],
            children: vec![vec![10, 1, 0, 11]],
        };
        for (reported, right) in [(1, true), (2, false)] {
            let mut pages = Pages::default();
            assert_eq!(pages.saw("data", "3101011001", 5, page(reported)), Ok(false));
            let (violation, met) = stream.end("3101011001", &some(), &pages);
            assert_eq!((violation.is_none(), met), (right, 1));
        }
    }
}
