//! The forms of the demo that are misread or do not add up, and their pictures.
//!
//! Invariant: no incident changes the final sums. A misread form is held until it is corrected.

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
/// What a misreading adds, as when 41 is read as 91.
const MISREAD_VOTES: u32 = 50;

/// What is wrong with a station's presidential form.
#[derive(Clone, Debug)]
pub(super) struct Incident {
    /// The form as it stands on the paper.
    pub(super) paper: Form,
    /// The form as it is first sent, if that differs.
    pub(super) misread: Option<Form>,
    /// The SHA-256 of its uploaded picture.
    pub(super) picture: Option<String>,
}

pub(super) type Incidents = BTreeMap<StationCode, Incident>;

/// The incidents among these stations, in their order. Misreadings and wrong sums take turns.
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

    /// Completes the first report: the officer confirms the broken rule.
    pub(super) fn reported(&self, item: BatchItem) -> BatchItem {
        BatchItem {
            confirm: vec![if self.misread.is_some() { "R07" } else { "R12" }.to_owned()],
            reason: Some("Tertulis begitu di formulir.".to_owned()),
            attachments: self.picture.iter().cloned().collect(),
            ..item
        }
    }

    /// Completes the correction of a misread form.
    pub(super) fn corrected(&self, item: BatchItem) -> BatchItem {
        BatchItem {
            if_revision: 1,
            reason: Some("Salah baca: angka puluhan tertukar.".to_owned()),
            attachments: self.picture.iter().cloned().collect(),
            ..item
        }
    }
}
