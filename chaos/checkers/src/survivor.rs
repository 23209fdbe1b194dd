//! The last surviving node has no leader, but keeps serving reads and reports the age of its data. That age is at least
//! the time since the other nodes died, and keeps growing.
//!
//! Invariant: times are measured from the moment when all other nodes are dead, with an allowance for messages in
//! flight. Two ages are compared only for the same index and URL.

use std::collections::BTreeMap;

use super::Violation;

/// After the other nodes die, their last messages may still reach the surviving node for this long.
const IN_FLIGHT_MS: u64 = 50;
/// The resolution of reported data ages: nodes report whole milliseconds.
const RESOLUTION_MS: i64 = 1;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Answer {
    /// HTTP status; `None` if there was no answer.
    pub status: Option<u16>,
    pub index: Option<u64>,
    /// The data age in the answer (-1 if the node never heard from a leader).
    pub age_ms: Option<i64>,
    pub called_ms: u64,
    pub ended_ms: u64,
}

/// The answers of one surviving node.
#[derive(Clone, Debug, Default)]
pub struct Survivor {
    /// For each URL and log index: the data age in the latest answer, and the time when that answer arrived.
    ages: BTreeMap<(String, u64), (i64, u64)>,
}

fn milliseconds(time: u64) -> i64 {
    i64::try_from(time).unwrap_or(i64::MAX)
}

impl Survivor {
    pub fn saw(&mut self, address: &str, answer: Answer) -> Option<Violation> {
        let Answer { status, index, age_ms, called_ms, ended_ms } = answer;
        match status {
            Some(200) => {}
            Some(status) => return Some(format!("{address} is refused with {status}")),
            None => return Some(format!("{address} is not answered from {called_ms} to {ended_ms} ms")),
        }
        let (Some(index), Some(age_ms)) = (index, age_ms) else {
            return Some(format!("{address} does not say how old it is"));
        };
        let silent_ms = milliseconds(called_ms.saturating_sub(IN_FLIGHT_MS));
        if (0..silent_ms).contains(&age_ms) {
            return Some(format!(
                "{address} says that it is {age_ms} ms old, after {called_ms} ms of silence"
            ));
        }
        // It is too early to compare this age with other answers. A message still in flight may lower the age.
        if called_ms < IN_FLIGHT_MS {
            return None;
        }
        let before = self.ages.insert((address.to_owned(), index), (age_ms, ended_ms));
        let (before_ms, since_ms) = before.filter(|(before_ms, _)| *before_ms >= 0 && age_ms >= 0)?;
        let passed_ms = milliseconds(called_ms) - milliseconds(since_ms);
        let least_ms = before_ms.saturating_add(passed_ms - RESOLUTION_MS);
        (age_ms < least_ms).then(|| {
            format!(
                "{address} was {before_ms} ms old, and {passed_ms} ms later says {age_ms} ms at one index"
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(index: u64, age_ms: i64, called_ms: u64) -> Answer {
        let (status, index, age_ms) = (Some(200), Some(index), Some(age_ms));
        Answer { status, index, age_ms, called_ms, ended_ms: called_ms + 10 }
    }

    #[test]
    fn surviving_node_passes_if_stated_data_age_keeps_growing() {
        let mut survivor = Survivor::default();
        assert_eq!(survivor.saw("/", answer(7, 0, 0)), None);
        assert_eq!(survivor.saw("/", answer(7, 140, 100)), None);
        assert_eq!(survivor.saw("/", answer(7, 529, 500)), None, "a millisecond is lost in rounding");
        assert_eq!(survivor.saw("/", answer(8, 460, 510)), None, "another index, and younger");
        assert_eq!(survivor.saw("/", answer(8, -1, 900)), None, "it never heard from a leader");
    }

    #[test]
    fn understated_or_frozen_age_is_detected() {
        let mut survivor = Survivor::default();
        assert!(survivor.saw("/", answer(7, 40, 100)).unwrap().contains("40 ms old"));
        assert_eq!(survivor.saw("/", answer(7, 900, 110)), None);
        assert!(survivor.saw("/", answer(7, 901, 400)).unwrap().contains("at one index"));
    }

    #[test]
    fn missing_response_or_age_is_detected() {
        let mut survivor = Survivor::default();
        let right = answer(7, 500, 500);
        assert!(survivor.saw("/", Answer { status: None, ..right }).unwrap().contains("not answered"));
        assert!(survivor.saw("/", Answer { status: Some(503), ..right }).unwrap().contains("503"));
        assert!(survivor.saw("/", Answer { age_ms: None, ..right }).unwrap().contains("how old"));
        assert_eq!(survivor.saw("/", right), None);
    }
}
