//! The form on the wire.
//!
//! Invariant: every key is present, an unknown part is null, and `votes` lists each of the contest's options exactly
//! once.

use std::collections::BTreeSet;
use std::fmt;

use serde::de::{MapAccess, Visitor};
use serde::ser::SerializeMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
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
        Some(form::Form { registered, turnout, ballots, disabled, votes: votes?, valid, invalid, total })
    }
}

impl From<form::People> for People {
    fn from(people: form::People) -> Self {
        Self { male: people.male, female: people.female, total: people.total }
    }
}

impl Form {
    pub fn of(form: &form::Form, contest: &Contest) -> Self {
        Self {
            registered: form.registered.map(People::from),
            turnout: form.turnout.map(|turnout| Turnout {
                dpt: turnout.dpt.into(),
                dptb: turnout.dptb.into(),
                dpk: turnout.dpk.into(),
                total: turnout.total.into(),
            }),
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
