//! The two ballots of a run, and the numbers that an officer reads from the paper.
//!
//! Invariant: no generated form breaks a rule that would refuse or hold it.

use api_contract::dto::form::{Ballots, Form, People, Turnout, Votes};
use chaos_checkers::rng::Rng;
use kit::form::ROLL;
use serde_json::{Value, json};
use tally::ids::hex;

use crate::{RunError, country, harness};

const BALLOTS_RECEIVED: u32 = 255;

/// The contests of this scenario. Every station takes part in both.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Ballot {
    /// The three candidate pairs of the sample country.
    President,
    /// A contest with 160 candidates. A form for this contest needs several SMS messages.
    Council,
}

impl Ballot {
    pub(super) const ALL: [Self; 2] = [Self::President, Self::Council];

    pub(super) const fn contest(self) -> &'static str {
        match self {
            Self::President => "ppwp",
            Self::Council => "pdpr",
        }
    }

    /// The option identifiers in ballot order. For `Council`, ballot order differs from byte order.
    pub(super) fn options(self) -> Vec<String> {
        match self {
            Self::President => kit::form::OPTIONS.map(str::to_owned).into(),
            Self::Council => (1..=160).map(|number: u32| number.to_string()).collect(),
        }
    }

    /// The contest as `/master/contests` takes it.
    pub(super) fn definition(self) -> Value {
        let option = |(order, id): (u32, String)| json!({"name": format!("CALON {id}"), "id": id, "order": order, "color": "#8CB9BD", "party": null});
        json!({
            "id": self.contest(), "name": self.contest(), "kind": self.contest(), "region": "0", "regions": ["0"],
            "partial_forms": false, "photo_required": false,
            "options": (1..).zip(self.options()).map(option).collect::<Vec<_>>(),
        })
    }

    /// Votes in ballot order, then the invalid votes.
    pub(super) fn counts(self, votes: &Votes, invalid: u64) -> Vec<u64> {
        self.options().iter().map(|option| votes.of(option).unwrap_or(0)).chain([invalid]).collect()
    }
}

/// The result at one station.
#[derive(Clone, Debug)]
pub(super) struct Paper {
    pub(super) ballot: Ballot,
    /// The votes for each option, in ballot order.
    pub(super) votes: Vec<u32>,
    pub(super) invalid: u32,
}

const fn people(total: u32) -> People {
    People { male: total / 2, female: total.div_ceil(2), total }
}

impl Paper {
    pub(super) fn random(ballot: Ballot, rng: &mut Rng) -> Self {
        let mut votes = vec![0_u32; ballot.options().len()];
        for _ in 0..rng.between(80, 230) {
            // Take the lower of two random positions, so that earlier options get more votes than later ones.
            let place = rng.index(votes.len()).min(rng.index(votes.len()));
            if let Some(count) = votes.get_mut(place) {
                *count += 1;
            }
        }
        Self { ballot, votes, invalid: u32::try_from(rng.below(12)).unwrap_or(0) }
    }

    /// A copy of this paper with a few more votes for one option.
    pub(super) fn recounted(&self, rng: &mut Rng) -> Self {
        let mut paper = self.clone();
        if let Some(count) = paper.votes.get_mut(rng.index(self.votes.len())) {
            *count += u32::try_from(rng.between(1, 5)).unwrap_or(1);
        }
        paper
    }

    fn valid(&self) -> u32 {
        self.votes.iter().sum()
    }

    pub(super) fn total(&self) -> u32 {
        self.valid() + self.invalid
    }

    pub(super) fn named_votes(&self) -> Vec<(String, u32)> {
        self.ballot.options().into_iter().zip(self.votes.iter().copied()).collect()
    }

    /// All boxes of [`Self::whole_form`] except the votes, in the order in which they appear on the paper form.
    pub(super) fn boxes(&self) -> Result<[u32; 25], RunError> {
        let row = |total| [people(total).male, people(total).female, total];
        let total = self.total();
        let voters = [ROLL, total, 0, 0, total].map(row).concat();
        let ballots = [BALLOTS_RECEIVED, total, 0, BALLOTS_RECEIVED - total];
        let boxes = [voters.as_slice(), &ballots, &row(0), &[self.valid(), self.invalid, total]].concat();
        boxes.as_slice().try_into().map_err(harness)
    }

    /// The partial form that a typed SMS produces: votes and their sums only.
    pub(super) fn partial_form(&self) -> Form {
        let votes = self.named_votes().into_iter().map(|(option, votes)| (option, votes.into()));
        Form {
            registered: None,
            turnout: None,
            registered_total: None,
            turnout_total: None,
            ballots: None,
            disabled: None,
            votes: Votes(votes.collect()),
            valid: Some(self.valid()),
            invalid: Some(self.invalid),
            total: Some(self.total()),
        }
    }

    /// The complete form, as the entry app sends it.
    pub(super) fn whole_form(&self) -> Form {
        let (used, none) = (self.total(), people(0));
        let unused = BALLOTS_RECEIVED - used;
        Form {
            registered: Some(people(ROLL)),
            turnout: Some(Turnout { dpt: people(used), dptb: none, dpk: none, total: people(used) }),
            ballots: Some(Ballots { received: BALLOTS_RECEIVED, used, returned: 0, unused }),
            disabled: Some(none),
            ..self.partial_form()
        }
    }
}

/// The form's digest in hexadecimal.
pub(super) fn digest(form: &Form) -> Result<String, RunError> {
    Ok(hex(&country::digest(form)?))
}
