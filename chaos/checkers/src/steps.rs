//! Chooses the next review or certification step for a form: usually one that advances it, sometimes a random one.
//!
//! Invariant: the clients' view of a form comes from their responses. No checker uses it, so it may be stale or wrong.

use crate::readings::life::{FormAction, FormStepRequest, Level};
use crate::rng::Rng;

/// Whether a correction is large (rule R27): the winning option changes, or an option's votes change by more than 50.
pub fn is_large_change(old: [u64; 3], new: [u64; 3]) -> bool {
    const VOTES_CHANGE_MAX: u64 = 50;
    let leader = |votes: [u64; 3]| {
        let most = votes.into_iter().max();
        let mut leaders = votes.into_iter().enumerate().filter(|(_, votes)| Some(*votes) == most);
        leaders.next().map(|(option, _)| option).filter(|_| leaders.next().is_none())
    };
    let much = old.into_iter().zip(new).any(|(old, new)| old.abs_diff(new) > VOTES_CHANGE_MAX);
    much || leader(old) != leader(new)
}

/// The clients' view of a form.
#[derive(Clone, Debug, Default)]
pub struct FormSnapshot {
    pub state: String,
    pub revision: u32,
    pub value: u64,
    /// The value that a reviewer read from the paper form. Kept only while it differs from the stored value.
    read: Option<u64>,
    pub author: u64,
    /// Whether the form was corrected, so that a large change may be waiting for approval.
    pub corrected: bool,
}

impl FormSnapshot {
    /// Updates this snapshot after the request `asked`. `state` and `revision` describe the form after that request.
    pub fn learn(&mut self, asked: &FormStepRequest, state: &str, revision: u32) {
        if revision < self.revision {
            return;
        }
        let written = revision > self.revision;
        match asked.action {
            FormAction::Write { value, .. } => {
                (self.corrected, self.value, self.author) = (self.revision > 0, value, asked.by);
            }
            FormAction::Read { value } if written => self.value = value,
            FormAction::Read { value } if state == "disputed" && self.read.is_none() => {
                self.read = Some(value);
            }
            FormAction::Approve => self.corrected = false,
            FormAction::Read { .. } | FormAction::Hold | FormAction::Release | FormAction::Certify(_) => {}
        }
        if written || state == "reviewed" {
            self.read = None;
        }
        (self.state, self.revision) = (state.to_owned(), revision);
    }

    /// Chooses the next action on the form. `new` must be a value that has not been used yet. It is used when a write
    /// or a reviewer's reading should differ from the stored form.
    pub fn next(&self, new: u64, rng: &mut Rng) -> FormAction {
        let level = Level::UPWARDS.get(rng.index(4)).copied().unwrap_or(Level::District);
        let write = FormAction::Write { value: new, reason: rng.percent(70) };
        if self.revision == 0 {
            return FormAction::Write { value: new, reason: false };
        }
        let drawn = rng.below(100);
        // The value that this reviewer enters to disagree with the stored form. It is either the value that an earlier
        // reviewer entered or a new value.
        let other = self.read.filter(|_| rng.percent(70)).unwrap_or(new);
        match (self.state.as_str(), drawn) {
            ("reported" | "reviewed", 0..20) if self.corrected => FormAction::Approve,
            ("reported", 0..45) | ("disputed", 0..35) => FormAction::Read { value: self.value },
            ("reported", 45..65) | ("reviewed", 0..15) | ("disputed", 35..75) => {
                FormAction::Read { value: other }
            }
            ("reported", 65..80) | ("reviewed", 15..75) | ("certified", 15..45) => FormAction::Certify(level),
            ("held", 0..35) => FormAction::Release,
            ("held", 35..70) | ("certified", 0..15) => write,
            ("certified", 45..85) => FormAction::Hold,
            _ => match rng.below(6) {
                0 => write,
                1 => FormAction::Hold,
                2 => FormAction::Release,
                3 => FormAction::Approve,
                4 => FormAction::Certify(level),
                _ => FormAction::Read { value: self.value },
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::readings::life::Role;

    #[test]
    fn form_snapshot_reflects_newest_response() {
        let asked = |by, action| FormStepRequest { by, role: Role::Chief, seen: 0, action };
        let mut snapshot = FormSnapshot::default();
        snapshot.learn(&asked(7, FormAction::Write { value: 5, reason: false }), "reported", 1);
        assert_eq!((snapshot.author, snapshot.corrected, snapshot.value), (7, false, 5));
        snapshot.learn(&asked(2, FormAction::Read { value: 6 }), "disputed", 1);
        assert_eq!(snapshot.read, Some(6));
        snapshot.learn(&asked(3, FormAction::Read { value: 6 }), "reviewed", 2);
        assert_eq!((snapshot.read, snapshot.value, snapshot.state.as_str()), (None, 6, "reviewed"));
        // A late answer about an older revision does not change the snapshot.
        snapshot.learn(&asked(2, FormAction::Read { value: 9 }), "disputed", 1);
        assert_eq!((snapshot.revision, snapshot.state.as_str()), (2, "reviewed"));
        snapshot.learn(&asked(7, FormAction::Write { value: 8, reason: true }), "held", 3);
        assert!(snapshot.corrected);
    }

    #[test]
    fn random_steps_cover_every_kind_of_action() {
        let mut rng = Rng::new(1);
        let mut drawn = std::collections::BTreeSet::new();
        for state in ["reported", "reviewed", "disputed", "held", "certified"] {
            let snapshot = FormSnapshot { state: state.to_owned(), revision: 1, ..FormSnapshot::default() };
            drawn.extend((0..200).map(|_| format!("{:?}", snapshot.next(9, &mut rng))));
        }
        for action in ["Write", "Read", "Hold", "Release", "Approve", "Certify(District)", "Certify(Nation)"]
        {
            assert!(drawn.iter().any(|drawn| drawn.starts_with(action)), "{action}: {drawn:?}");
        }
    }
}
