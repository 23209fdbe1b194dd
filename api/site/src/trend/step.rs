//! Decides what a form's event adds to which series.

use std::collections::BTreeMap;

use api_reads::ports::StateView;
use tally::contest::Contest;
use tally::election::Constituency;
use tally::form::Form;
use tally::ids::LogTime;
use tally::region::RegionCode;
use tally::station::EventKind;

use super::check::Place;
use super::series::Series;
use super::subjects::{SERIES_MAX, has_series, party_election, subject};

/// Whether the station had no counted form before an event of this kind.
pub(super) const fn begins_count(kind: EventKind) -> bool {
    matches!(kind, EventKind::Report | EventKind::Restoration | EventKind::Move)
}

/// A change of a station's counted votes, by the options of its series.
pub(super) struct Step {
    pub(super) village: RegionCode,
    pub(super) at: LogTime,
    pub(super) before: Option<Vec<u64>>,
    pub(super) after: Option<Vec<u64>>,
}

impl Step {
    pub(super) fn add_to(&self, all: &mut BTreeMap<Place, Series>, subject: &Contest) {
        for region in self.village.ancestry().filter(|region| has_series(subject, *region)) {
            let key = (subject.id, region);
            if all.len() < SERIES_MAX || all.contains_key(&key) {
                all.entry(key).or_default().change(self.at, self.before.as_deref(), self.after.as_deref());
            }
        }
    }
}

/// Turns the forms of one contest into steps.
pub(super) struct StepBuilder<'v> {
    pub(super) contest: &'v Contest,
    /// The contest or election that has the series.
    pub(super) subject: &'v Contest,
    part: Option<&'v Constituency>,
}

impl<'v> StepBuilder<'v> {
    /// `None` if the contest's forms go into no series.
    pub(super) fn of(view: &'v dyn StateView, contest: &'v Contest) -> Option<Self> {
        let part = party_election(view, &contest.id).and_then(|election| election.constituency(&contest.id));
        let subject = subject(view, contest);
        // An election may take the identifier of a retired contest, whose forms are not the election's.
        let is_replaced = part.is_none() && view.catalog().election(&subject.id).is_some();
        let is_kept = !is_replaced && has_series(subject, subject.region());
        is_kept.then(|| Self { contest, subject, part: part.map(|part| &**part) })
    }

    /// The step between the forms that count before and after an event. `None` if they have the same votes.
    pub(super) fn step(&self, village: RegionCode, at: LogTime, forms: [Option<&Form>; 2]) -> Option<Step> {
        let [before, after] = forms.map(|form| form.map(|form| &form.votes));
        let counted = |votes: &Vec<u32>| {
            let votes = self.contest.counted_votes(votes.iter().copied().map(u64::from));
            self.part.map(|part| part.by_party(votes.iter().copied())).unwrap_or(votes)
        };
        (before != after).then(|| Step {
            village,
            at,
            before: before.map(counted),
            after: after.map(counted),
        })
    }
}
