//! Checks guarantee P2: a request has at most one effect. It has none if refused, and one if acknowledged.

use std::collections::{BTreeMap, BTreeSet};

use super::Violation;
use super::acknowledged::WriteId;

/// The outcome of each write that clients sent. A write is identified by its unique value, and has one idempotency key.
#[derive(Clone, Debug, Default)]
pub struct WriteOutcomes {
    /// The station and revision of each acknowledged write, by its value.
    pub accepted: BTreeMap<u64, WriteId>,
    /// Definitely refused.
    pub refused: BTreeSet<u64>,
    pub unknown: BTreeSet<u64>,
}

/// Checks a node's stored writes (`effects`, as ID and value) against the outcomes that clients saw (`sent`).
pub fn check(sent: &WriteOutcomes, effects: &[(WriteId, u64)]) -> Option<Violation> {
    let mut seen: BTreeMap<u64, WriteId> = BTreeMap::new();
    for (place, value) in effects {
        if let Some(before) = seen.insert(*value, *place) {
            return Some(format!("value {value} took effect twice: at {before:?} and at {place:?}"));
        }
        if sent.refused.contains(value) {
            return Some(format!("value {value} was refused and took effect at {place:?}"));
        }
        match sent.accepted.get(value) {
            Some(expected) if expected != place => {
                return Some(format!("value {value} was acknowledged at {expected:?} and is at {place:?}"));
            }
            None if !sent.unknown.contains(value) => {
                return Some(format!("value {value} at {place:?} was never sent"));
            }
            Some(_) | None => {}
        }
    }
    let lost = sent.accepted.iter().find(|(value, _)| !seen.contains_key(*value));
    lost.map(|(value, place)| format!("value {value} was acknowledged at {place:?} and took no effect"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_duplicate_or_unexpected_effect_is_detected() {
        let sent = WriteOutcomes {
            accepted: BTreeMap::from([(1, (7, 1))]),
            refused: BTreeSet::from([2]),
            unknown: BTreeSet::from([3]),
        };
        assert_eq!(check(&sent, &[((7, 1), 1)]), None);
        assert_eq!(check(&sent, &[((7, 1), 1), ((7, 2), 3)]), None);
        for effects in [
            vec![],
            vec![((7, 1), 1), ((7, 2), 1)],
            vec![((7, 2), 1)],
            vec![((7, 1), 1), ((7, 2), 2)],
            vec![((7, 1), 1), ((7, 2), 3), ((7, 3), 3)],
            vec![((7, 1), 1), ((7, 2), 4)],
        ] {
            assert!(check(&sent, &effects).is_some(), "{effects:?}");
        }
    }
}
