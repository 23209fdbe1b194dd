//! Recounts the votes from the change feed. The feed lists every stored form, whether the demo or a visitor sent it.
//!
//! The recount gives the expected sum after a visitor has changed forms. It also detects the loss of acknowledged
//! forms.

use std::collections::{BTreeMap, BTreeSet};

use api_contract::dto::changes::Change;
use api_contract::dto::receipt::Receipt;
use tally::contest::Contest;

use super::official::{self, Votes};

/// Identifies a form by its contest, station and digest.
type FormId = (String, String, String);

/// The forms that the change feed has listed up to a log index.
#[derive(Debug, Default)]
pub(super) struct Recount {
    /// The log index up to which the change feed has been read.
    pub(super) after: u64,
    /// For each station: the digest of its presidential form, and its votes unless the form is held or withdrawn.
    forms: BTreeMap<String, (String, Option<Votes>)>,
    /// Two lists of log indexes for each acknowledged form: the indexes in its receipts, and the indexes at which it
    /// appears in the change feed.
    acknowledged: BTreeMap<FormId, (BTreeSet<u64>, Vec<u64>)>,
}

/// How many forms were acknowledged, and how many of them the change feed lacks or lists twice.
#[derive(Debug, Eq, PartialEq)]
pub(super) struct Balance {
    pub(super) acknowledged: usize,
    pub(super) lost: usize,
    pub(super) doubled: usize,
}

impl Recount {
    pub(super) fn new(receipts: Vec<Receipt>) -> Self {
        let mut recount = Self::default();
        for Receipt { contest, station, digest, index, .. } in receipts {
            recount.acknowledged.entry((contest, station, digest)).or_default().0.insert(index);
        }
        recount
    }

    pub(super) fn add(&mut self, change: Change, presidential: &Contest) {
        if change.contest == presidential.id.to_string() {
            let mut votes = Votes::default();
            for (count, option) in votes.iter_mut().zip(&presidential.options) {
                *count = change.form.votes.of(&option.id).unwrap_or(0);
            }
            let counted = (!change.held && change.kind != "withdrawal").then_some(votes);
            self.forms.insert(change.station.clone(), (change.digest.clone(), counted));
        }
        let form = (change.contest, change.station, change.digest);
        if let Some((promised, stored)) = self.acknowledged.get_mut(&form) {
            // Count only the demo's own corrections, identified by the log indexes in its receipts. A visitor may
            // correct a form back to its original numbers. Counting that would make the form appear to be stored twice.
            if change.kind == "report" || (change.kind == "correction" && promised.contains(&change.index)) {
                stored.push(change.index);
            }
        }
    }

    /// Returns the sum of the presidential votes, and the number of forms that the demo's visitors have added, changed
    /// or held. `sent` yields the station, digest and votes of each form that the demo sent. The change feed overrides
    /// `sent` for a station whose form is different or held.
    pub(super) fn sum(&self, sent: impl Iterator<Item = (String, String, Vec<u32>)>) -> (Votes, usize) {
        let (mut sum, mut others) = (Votes::default(), self.forms.clone());
        for (station, digest, votes) in sent {
            if others.get(&station).is_none_or(|(stored, counted)| *stored == digest && counted.is_some()) {
                others.remove(&station);
                official::add(&mut sum, &votes);
            }
        }
        for votes in others.values().filter_map(|(_, counted)| *counted) {
            for (total, count) in sum.iter_mut().zip(votes) {
                *total = total.saturating_add(count);
            }
        }
        (sum, others.len())
    }

    pub(super) fn balance(&self) -> Balance {
        let forms = || self.acknowledged.values();
        Balance {
            acknowledged: self.acknowledged.len(),
            lost: forms()
                .filter(|(promised, stored)| promised.iter().any(|index| !stored.contains(index)))
                .count(),
            doubled: forms().filter(|(_, stored)| stored.len() > 1).count(),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn recount_detects_lost_and_doubled_forms() {
        let receipt = |(station, index): (&str, u64)| {
            from_value(
                json!({"contest": "ppwp", "station": station, "revision": 1, "index": index, "term": 1,
                "at": "", "digest": "d", "leaf_index": 0, "checkpoint": null, "node": 1}),
            )
            .unwrap()
        };
        let mut recount = Recount::new([("kept", 1), ("lost", 2), ("twice", 3)].map(receipt).into());
        let events = [
            ("kept", 1, "report"),
            ("twice", 3, "report"),
            ("twice", 4, "report"),
            ("kept", 5, "review"),
            ("open", 6, "report"),
            ("twice", 7, "hold"),
        ];
        for (station, index, kind) in events {
            let form = json!({"registered": null, "turnout": null, "ballots": null, "disabled": null, "valid": null,
                "invalid": null, "total": null, "votes": {"100025": 1, "100026": 2, "100027": 3}});
            let change = json!({"index": index, "at": "", "contest": "ppwp", "station": station, "revision": 1,
                "kind": kind, "form": form, "digest": "d", "held": kind == "hold"});
            recount.add(from_value(change).unwrap(), &super::super::contest(false).unwrap().1);
        }
        assert_eq!(recount.balance(), Balance { acknowledged: 3, lost: 1, doubled: 1 });
        let sent =
            ["kept", "lost", "twice"].map(|station| (station.to_owned(), "d".to_owned(), vec![10, 0, 0]));
        assert_eq!(recount.sum(sent.into_iter()), ([21, 2, 3], 2), "a lost form is still expected");
    }
}
