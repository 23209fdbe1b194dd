//! P1: once all nodes have caught up, each has every acknowledged write, unchanged.

use std::collections::BTreeMap;

use super::Violation;

/// Identifies a write: station and revision.
pub type WriteId = (u64, u32);

/// A write's value and log index. The value is a number that identifies the form that was written.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct WriteRecord {
    pub value: u64,
    pub index: u64,
}

pub type Writes = BTreeMap<WriteId, WriteRecord>;

/// Compares the acknowledged writes with those that a node holds.
pub fn check(node: u64, acknowledged: &Writes, held: &Writes) -> Option<Violation> {
    let lost = missing(acknowledged, held)?;
    Some(format!("node {node} lost what was acknowledged: {lost}"))
}

/// Like [`check`], but the node must also have no other writes. Use it for runs in which every outcome is known.
pub fn check_exactly(node: u64, acknowledged: &Writes, held: &Writes) -> Option<Violation> {
    check(node, acknowledged, held).or_else(|| {
        let ((station, revision), written) =
            held.iter().find(|(write, _)| !acknowledged.contains_key(*write))?;
        Some(format!(
            "node {node} has an unexpected write: station {station}, revision {revision}: {written:?}"
        ))
    })
}

/// Reports an acknowledged write that is missing or differs.
pub(super) fn missing(acknowledged: &Writes, held: &Writes) -> Option<Violation> {
    let lost = |(place, _): &(&WriteId, &WriteRecord)| !held.contains_key(*place);
    let missing = acknowledged.iter().filter(lost).count();
    let first = acknowledged.iter().find(|(place, written)| held.get(*place) != Some(*written))?;
    let ((station, revision), written) = first;
    Some(format!(
        "station {station}, revision {revision}: {written:?} was acknowledged, {:?} is there; {missing} of {} \
         are missing",
        held.get(first.0),
        acknowledged.len()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_or_changed_write_is_detected() {
        let written = |value| WriteRecord { value, index: 10 };
        let acknowledged = BTreeMap::from([((1, 1), written(5)), ((1, 2), written(6))]);
        assert_eq!(check(1, &acknowledged, &acknowledged), None);
        let mut held = acknowledged.clone();
        held.insert((2, 1), written(9));
        assert_eq!(check(1, &acknowledged, &held), None);
        assert_eq!(check_exactly(1, &acknowledged, &acknowledged), None);
        assert!(
            check_exactly(1, &acknowledged, &held).is_some()
                && check_exactly(1, &held, &acknowledged).is_some()
        );
        held.insert((1, 2), written(7));
        assert!(check(1, &acknowledged, &held).is_some());
        held.remove(&(1, 2));
        assert!(check(1, &acknowledged, &held).unwrap().contains("1 of 2"));
    }
}
