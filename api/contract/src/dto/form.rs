//! The form on the wire.
//!
//! Invariant: every key is present, an unknown part is null, and `votes` lists each of the contest's options exactly
//! once. Only the key of a lone total is optional.

use std::collections::BTreeSet;
use std::fmt;

use serde::de::{MapAccess, Visitor};
use serde::ser::SerializeMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};
use tally::contest::Contest;
use tally::form;
use utoipa::ToSchema;

use super::description::{BodyField, body};

/// Largest count in any field of any form. Rule R03 later applies the limit for the station's kind.
pub const COUNT_MAX: u32 = 99_999;

body! {
    /// Numbers of men and women, and their sum, as written on the form.
    #[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct People {
        /// Men.
        pub male: u32 => count(COUNT_MAX),
        /// Women.
        pub female: u32 => count(COUNT_MAX),
        /// Sum of men and women, as written on the form.
        pub total: u32 => count(COUNT_MAX),
    }

    fn build(row) -> Option<form::People> {
        Some(form::People { male: male?, female: female?, total: total? })
    }
}

body! {
    /// Part I.B: voters who voted.
    #[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Turnout {
        /// On the voter list (DPT).
        pub dpt: People => with(People::read),
        /// Voters who transferred from other stations (DPTb).
        pub dptb: People => with(People::read),
        /// Voters who are not on the voter list and voted with an ID card (DPK).
        pub dpk: People => with(People::read),
        /// Total of `dpt`, `dptb` and `dpk`.
        pub total: People => with(People::read),
    }

    fn build(part) -> Option<form::Turnout> {
        Some(form::Turnout { dpt: dpt?, dptb: dptb?, dpk: dpk?, total: total? })
    }
}

body! {
    /// Part II: ballot papers.
    #[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Ballots {
        /// Number of ballot papers that the station received.
        pub received: u32 => count(COUNT_MAX),
        /// Number of ballot papers used.
        pub used: u32 => count(COUNT_MAX),
        /// Ballot papers returned as spoilt or marked by mistake.
        pub returned: u32 => count(COUNT_MAX),
        /// Unused ballot papers.
        pub unused: u32 => count(COUNT_MAX),
    }

    fn build(part) -> Option<form::Ballots> {
        Some(form::Ballots { received: received?, used: used?, returned: returned?, unused: unused? })
    }
}

/// Counts by option, in the order of the contest's options.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Votes(pub Vec<(String, u64)>);

impl Votes {
    pub fn of(&self, option: &str) -> Option<u64> {
        self.0.iter().find(|(id, _)| id == option).map(|(_, votes)| *votes)
    }

    /// The count at a position; 0 beyond the end.
    pub fn at(&self, position: usize) -> u64 {
        self.0.get(position).map_or(0, |(_, votes)| *votes)
    }

    pub fn counts(&self) -> impl Iterator<Item = u64> {
        self.0.iter().map(|(_, votes)| *votes)
    }

    pub fn sum(&self) -> u64 {
        self.counts().sum()
    }

    /// Pairs counts with the contest's options, in order. Options without a count get 0.
    pub fn named(contest: &Contest, counts: impl IntoIterator<Item = u64>) -> Self {
        let mut counts = counts.into_iter();
        let named = contest.options.iter().map(|option| (option.id.clone(), counts.next().unwrap_or(0)));
        Self(named.collect())
    }
}

impl Serialize for Votes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.0.len()))?;
        for (option, votes) in &self.0 {
            map.serialize_entry(option, votes)?;
        }
        map.end()
    }
}

impl<'de> Deserialize<'de> for Votes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Entries;
        impl<'de> Visitor<'de> for Entries {
            type Value = Votes;

            fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str("counts by option")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<Votes, A::Error> {
                let mut votes = Vec::new();
                while let Some(entry) = access.next_entry()? {
                    votes.push(entry);
                }
                Ok(Votes(votes))
            }
        }
        deserializer.deserialize_map(Entries)
    }
}

body! {
    /// The form of one station in one contest.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Form {
        /// I.A, registered voters.
        #[schema(required)]
        pub registered: Option<People> => nullable().with(People::read),
        /// I.B, voters who voted.
        #[schema(required)]
        pub turnout: Option<Turnout> => nullable().with(Turnout::read),
        /// The total of I.A, where men and women are not known. Present only if `registered` is null. Flags name this
        /// box `/registered/total`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub registered_total: Option<u32> => optional().count(COUNT_MAX),
        /// The total of all voters who voted, where the rest of I.B is not known. Present only if `turnout` is null.
        /// Flags name this box `/turnout/total/total`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub turnout_total: Option<u32> => optional().count(COUNT_MAX),
        /// Part II: ballot papers.
        #[schema(required)]
        pub ballots: Option<Ballots> => nullable().with(Ballots::read),
        /// Section III of the form: voters with disabilities who voted.
        #[schema(required)]
        pub disabled: Option<People> => nullable().with(People::read),
        /// Part IV of the paper form: votes by option.
        #[schema(value_type = std::collections::BTreeMap<String, u32>)]
        pub votes: Votes => with(|votes| counts(votes, contest)),
        /// Section V.A of the form: valid votes.
        #[schema(required)]
        pub valid: Option<u32> => nullable().count(COUNT_MAX),
        /// V.B, invalid votes.
        #[schema(required)]
        pub invalid: Option<u32> => nullable().count(COUNT_MAX),
        /// Section V.C of the form: the total of valid and invalid votes.
        #[schema(required)]
        pub total: Option<u32> => nullable().count(COUNT_MAX),
    }

    fn build(body, contest: &Contest) -> Option<form::Form> {
        if registered.is_some() && registered_total.is_some() {
            body.get("registered_total").refuse(texts::total_beside_part("registered"));
        }
        if turnout.is_some() && turnout_total.is_some() {
            body.get("turnout_total").refuse(texts::total_beside_part("turnout"));
        }
        Some(form::Form {
            registered,
            turnout,
            registered_total,
            turnout_total,
            ballots,
            disabled,
            votes: votes?,
            valid,
            invalid,
            total,
        })
    }
}

impl From<form::People> for People {
    fn from(people: form::People) -> Self {
        Self { male: people.male, female: people.female, total: people.total }
    }
}

impl Form {
    pub fn of(form: &form::Form, contest: &Contest) -> Self {
        let [registered_total, turnout_total] = form.lone_totals();
        Self {
            registered: form.registered.map(People::from),
            turnout: form.turnout.map(|turnout| Turnout {
                dpt: turnout.dpt.into(),
                dptb: turnout.dptb.into(),
                dpk: turnout.dpk.into(),
                total: turnout.total.into(),
            }),
            registered_total,
            turnout_total,
            ballots: form.ballots.map(|ballots| Ballots {
                received: ballots.received,
                used: ballots.used,
                returned: ballots.returned,
                unused: ballots.unused,
            }),
            disabled: form.disabled.map(People::from),
            votes: Votes::named(contest, form.votes.iter().copied().map(u64::from)),
            valid: form.valid,
            invalid: form.invalid,
            total: form.total,
        }
    }

    /// The form as JSON in which each known box is at the pointer that flags use, a lone total too. Not for the wire.
    pub fn by_box(&self) -> Value {
        let mut form = json!(self);
        if let Some(total) = self.registered_total {
            form["registered"] = json!({ "total": total });
        }
        if let Some(total) = self.turnout_total {
            form["turnout"] = json!({ "total": { "total": total } });
        }
        form
    }

    /// Copies the parts that this form lacks from `stored`. A lone total gives way to a stored part with the same
    /// total. Any other lone total stays alone, because the stored men and women would contradict it.
    pub fn complete_from(&mut self, stored: &Self) {
        (self.registered, self.registered_total) = completed(
            (self.registered, self.registered_total),
            (stored.registered, stored.registered_total),
            |people| people.total,
        );
        (self.turnout, self.turnout_total) = completed(
            (self.turnout, self.turnout_total),
            (stored.turnout, stored.turnout_total),
            |turnout| turnout.total.total,
        );
        self.ballots = self.ballots.or(stored.ballots);
        self.disabled = self.disabled.or(stored.disabled);
        self.valid = self.valid.or(stored.valid);
        self.invalid = self.invalid.or(stored.invalid);
        self.total = self.total.or(stored.total);
    }
}

/// A part of a form, and its lone total.
type Part<T> = (Option<T>, Option<u32>);

fn completed<T: Copy>(own: Part<T>, stored: Part<T>, total_of: fn(T) -> u32) -> Part<T> {
    let adds_nothing = own.0.is_none() && own.1.is_none_or(|total| stored.0.map(total_of) == Some(total));
    if adds_nothing { stored } else { own }
}

/// Parses a form, using the options of its contest. If `contest` is `None`, any JSON value gives an empty form.
pub(super) fn read(field: &BodyField<'_>, contest: Option<&Contest>) -> Option<form::Form> {
    match contest {
        Some(contest) => Form::read(field, contest),
        None => field.value().map(|_| form::Form::default()),
    }
}

/// The votes in the order of the contest's options.
fn counts(votes: &BodyField<'_>, contest: &Contest) -> Option<Vec<u32>> {
    let options: BTreeSet<&str> = contest.options.iter().map(|option| option.id.as_str()).collect();
    for key in votes.map()?.keys().filter(|key| !options.contains(key.as_str())) {
        votes.get(key).refuse(texts::option_unknown());
    }
    let mut counts = Vec::with_capacity(contest.options.len());
    counts.extend(contest.options.iter().filter_map(|option| votes.get(&option.id).count(COUNT_MAX)));
    Some(counts)
}
