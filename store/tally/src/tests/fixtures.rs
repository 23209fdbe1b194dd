//! Forms, a contest and a station for the tests. The counts are real results of the presidential election of 2024.

use alloc::vec::Vec;

use crate::digest::form_digest;
use crate::flag::Severity;
use crate::form::{Ballots, Form, People, Turnout};
use crate::ids::{AccountId, LogTime};
use crate::region::StationCode;
use crate::rules::check;
use crate::station::{Readings, Station, StationKind, Tally, TallyState};

pub(crate) use crate::sample::contest;

/// A flag reduced to the fields that tests compare: (rule number, severity, box numbers).
pub(crate) type FlagSummary = (u8, Severity, Vec<u16>);

/// A domestic station whose number of registered voters is not known.
pub(crate) fn station() -> Station {
    let code = StationCode::parse("1101012001003").unwrap();
    Station { code, kind: StationKind::Home, name: None, registered: None, index: 0, withdrawal: None }
}

/// Builds a form from a station's published result. Parts II and III of the form were never published. `row` holds, in
/// order:
/// - three vote counts
/// - the voter list and the four turnout lines, each as total, male and female
/// - valid, invalid and total votes
pub(crate) fn published(row: [u32; 21]) -> Form {
    let [registered, dpt, dptb, dpk, total] = [3, 6, 9, 12, 15].map(|first| {
        let [total, male, female]: [u32; 3] = row[first..].first_chunk().copied().unwrap();
        People { male, female, total }
    });
    Form {
        registered: Some(registered),
        turnout: Some(Turnout { dpt, dptb, dpk, total }),
        registered_total: None,
        turnout_total: None,
        ballots: None,
        disabled: None,
        votes: row[..3].into(),
        valid: Some(row[18]),
        invalid: Some(row[19]),
        total: Some(row[20]),
    }
}

/// The form of station 1101012001003, with parts II and III filled in so that no rule is broken.
pub(crate) fn whole_form() -> Form {
    let row = [202, 38, 7, 293, 138, 155, 248, 118, 130, 1, 0, 1, 4, 2, 2, 253, 120, 133, 247, 6, 253];
    Form {
        ballots: Some(Ballots { received: 299, used: 253, returned: 0, unused: 46 }),
        disabled: Some(People { male: 1, female: 2, total: 3 }),
        ..published(row)
    }
}

/// The flags of a form at [`station`].
pub(crate) fn flags_of(form: &Form) -> Vec<FlagSummary> {
    let numbers = |fields: &[crate::form::Field]| fields.iter().map(|field| field.0).collect();
    let found = check(form, &contest(), &station());
    found.iter().map(|flag| (flag.rule.number(), flag.severity, numbers(&flag.fields))).collect()
}

/// The flags of the form that `published` builds from `row`.
pub(crate) fn flags(row: [u32; 21]) -> Vec<FlagSummary> {
    flags_of(&published(row))
}

/// The `Tally` of a form right after its first report.
pub(crate) fn tally(form: Form) -> Tally {
    Tally {
        state: TallyState::Reported,
        held_by_hand: false,
        held_by_rule: false,
        readings: Readings::One,
        certified: None,
        approval_pending: false,
        author: AccountId(2),
        revision: 1,
        events: 1,
        digest: form_digest(&form, &contest()),
        form,
        flags: Vec::new(),
        index: 1,
        at: LogTime(1),
    }
}

/// The flags that are more severe than a note.
pub(crate) fn serious_flags_of(form: &Form) -> Vec<FlagSummary> {
    flags_of(form).into_iter().filter(|(_, severity, _)| *severity > Severity::Note).collect()
}

/// The flags of `published(row)` that are more severe than a note.
pub(crate) fn serious_flags(row: [u32; 21]) -> Vec<FlagSummary> {
    serious_flags_of(&published(row))
}
