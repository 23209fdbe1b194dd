//! An incident is a form that the demo deliberately sends with a misread number or a wrong sum. This module plans the
//! incidents and keeps track of their pictures.
//!
//! Invariant: no incident changes the final sums. A misread form is held (not counted) until it is corrected.

use std::collections::BTreeMap;

use api_contract::dto::batch::BatchItem;
use tally::contest::Contest;
use tally::form::Form;
use tally::region::StationCode;

use super::count::StationForm;

/// Draws the filled form of the named station as a PNG.
pub type Specimen = fn(&str, &Form, &Contest) -> Option<Vec<u8>>;

/// One station in this many has an incident.
const SPACING: usize = 150;
/// Votes added by a misreading, as when 41 is read as 91.
const MISREAD_VOTES: u32 = 50;

/// What is wrong with a station's presidential form.
#[derive(Clone, Debug)]
pub(super) struct Incident {
    /// The form as written on paper.
    pub(super) paper: Form,
    /// A misread version of `paper`, if any. The demo sends it before the correct form.
    pub(super) misread: Option<Form>,
    /// The SHA-256 of the uploaded picture of the paper form.
    pub(super) picture: Option<String>,
}

pub(super) type Incidents = BTreeMap<StationCode, Incident>;

/// Gives every `SPACING`-th station an incident, alternating between a misreading and a wrong sum. Keeps the order.
pub(super) fn plan(stations: impl Iterator<Item = StationForm>) -> Vec<(StationCode, Incident)> {
    let chosen = stations.step_by(SPACING).zip([true, false].into_iter().cycle());
    let incident = |(StationForm { place, form: mut paper }, is_misread): (StationForm, bool)| {
        let mut misread = is_misread.then(|| paper.clone());
        if let Some(votes) = misread.as_mut().and_then(|form| form.votes.iter_mut().min()) {
            *votes += MISREAD_VOTES;
        } else if let Some(registered) = &mut paper.registered {
            registered.male += 1;
        }
        (place.code, Incident { paper, misread, picture: None })
    };
    chosen.map(incident).collect()
}

impl Incident {
    pub(super) fn first_form(&self) -> &Form {
        self.misread.as_ref().unwrap_or(&self.paper)
    }

    /// Returns `item` with the extra fields for the form's first submission: the id of the broken rule in `confirm`, a
    /// reason, and the form's picture.
    pub(super) fn reported(&self, item: BatchItem) -> BatchItem {
        BatchItem {
            confirm: vec![if self.misread.is_some() { "R07" } else { "R12" }.to_owned()],
            reason: Some("Tertulis begitu di formulir.".to_owned()),
            attachments: self.picture.iter().cloned().collect(),
            ..item
        }
    }

    /// Turns `item` into the correction of a misread form, by adding the expected revision, a reason and the form's
    /// picture.
    pub(super) fn corrected(&self, item: BatchItem) -> BatchItem {
        BatchItem {
            if_revision: 1,
            reason: Some("Salah baca: angka puluhan tertukar.".to_owned()),
            attachments: self.picture.iter().cloned().collect(),
            ..item
        }
    }
}
