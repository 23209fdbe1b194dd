//! Wire types for contests. The response of `/contests` has the same format as a master data upload.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use tally::amendment::ContestStatus;
use tally::contest::{self, Exemption, OPTIONS_MAX, same_name};
use tally::disqualification::Disqualification;
use tally::election::KINDS;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::rules::RuleId;
use utoipa::ToSchema;

use super::description::{self, BodyField, body};
use super::text::{day, parse_day};
use crate::error::Problem;

body! {
    /// Response of `/contests`.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    pub struct Contests {
        /// All contests, by id.
        pub contests: Vec<Contest> => nullable().list(definition),
        /// Disqualified options of these contests; omitted if there are none. In an upload, this list must be empty.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub disqualified: Vec<DisqualifiedOption>,
    }

    fn build(body) -> Option<Vec<contest::Contest>> {
        let marks = body.get("disqualified").optional();
        if marks.items().len() > 0 {
            marks.refuse(texts::disqualified_not_loaded());
        }
        Some(contests)
    }
}

body! {
    /// A contest.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    pub struct Contest {
        /// Identifier.
        pub id: String =>
            parsed(ContestId::parse, texts::contest_id_wrong()),
        /// Name.
        pub name: String => text(),
        /// Kind of election. A known kind is stored in lower case, without spaces and punctuation.
        pub kind: String => text(),
        /// Smallest region that contains all of `regions`.
        pub region: String => optional().region(),
        /// The regions in which the contest is held.
        pub regions: Vec<String> => nullable().with(distinct_regions),
        /// Whether officers may leave parts of the form out.
        pub partial_forms: bool => optional().flag().unwrap_or_default(),
        /// Whether an officer must attach a photo to confirm that the paper form breaks a rule.
        pub photo_required: bool => optional().flag().unwrap_or_default(),
        /// The ballot.
        pub options: Vec<ContestOption> => nullable().with(distinct_options),
        /// Whether a correction needs a reason. Defaults to false.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub reason_required: bool => optional().flag().unwrap_or_default(),
        /// Day of the poll, `YYYY-MM-DD`, if known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub poll_day: Option<String> => optional().parsed(parse_day, texts::not_a_day()),
        /// Rules that do not apply in some regions; omitted if there are none.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub exemptions: Vec<ContestExemption> => optional().list(ContestExemption::read),
    }

    fn build(body) -> Option<contest::Contest> {
        // `region` is derived from `regions`, so only its syntax is checked.
        let _ = region;
        Some(contest::Contest {
            id: id?,
            name: name?,
            kind: kind?,
            regions,
            partial_forms,
            photo_required,
            reason_required,
            poll_day,
            options: options.into(),
            exemptions,
            index: 0,
            status: ContestStatus::default(),
        })
    }
}

body! {
    /// A rule that does not apply in a region.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    pub struct ContestExemption {
        /// The rule, such as `R22`.
        pub rule: String => parsed(RuleId::parse, texts::not_a_rule("R22")),
        /// Code of the region.
        pub region: String => region(),
    }

    fn build(body) -> Option<Exemption> {
        Some(Exemption { rule: rule?, region: region? })
    }
}

body! {
    /// One line of the ballot.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    pub struct ContestOption {
        /// Identifier.
        pub id: String => text(),
        /// The option's name.
        pub name: String => text(),
        /// Ballot number.
        pub order: u32 => count(u32::MAX),
        /// Neutral colour, `#RRGGBB`.
        #[schema(required)]
        pub color: Option<String> => optional().text(),
        /// The party or parties that this option belongs to.
        #[schema(required)]
        pub party: Option<String> => optional().text(),
    }

    fn build(body) -> Option<contest::ContestOption> {
        Some(contest::ContestOption { id: id?, name: name?, order: order?, color, party })
    }
}

/// A disqualified option.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct DisqualifiedOption {
    /// Its contest.
    pub contest: String,
    /// The option's identifier.
    pub option: String,
    /// The public reason.
    pub reason: String,
}

impl DisqualifiedOption {
    pub fn all(contest: &contest::Contest) -> Vec<Self> {
        let wire = |mark: &Disqualification| Self {
            contest: contest.id.to_string(),
            option: mark.option.clone(),
            reason: mark.reason.clone(),
        };
        contest.status.disqualified.iter().map(wire).collect()
    }

    pub fn into_mark(self) -> Disqualification {
        Disqualification { option: self.option, reason: self.reason }
    }
}

impl Contest {
    pub fn of(contest: &contest::Contest) -> Self {
        Self {
            id: contest.id.to_string(),
            name: contest.name.clone(),
            kind: contest.kind.clone(),
            region: contest.region().to_string(),
            regions: contest.regions.iter().map(RegionCode::to_string).collect(),
            partial_forms: contest.partial_forms,
            photo_required: contest.photo_required,
            options: contest.options.iter().map(ContestOption::of).collect(),
            reason_required: contest.reason_required,
            poll_day: contest.poll_day.map(day),
            exemptions: contest
                .exemptions
                .iter()
                .map(|entry| ContestExemption {
                    rule: entry.rule.to_string(),
                    region: entry.region.to_string(),
                })
                .collect(),
        }
    }
}

impl ContestOption {
    fn of(option: &contest::ContestOption) -> Self {
        Self {
            id: option.id.clone(),
            name: option.name.clone(),
            order: option.order,
            color: option.color.clone(),
            party: option.party.clone(),
        }
    }
}

/// Parses a stored contest without normalizing its names. The JSON pointers of errors begin with `pointer`.
pub fn parse_one(value: &Value, pointer: &str) -> Result<contest::Contest, Problem> {
    description::parse(value, pointer, Contest::read)
}

/// Parses a contest that is to be stored, and normalizes its names. The JSON pointers of errors begin with `pointer`.
pub fn parse_definition(value: &Value, pointer: &str) -> Result<contest::Contest, Problem> {
    description::parse(value, pointer, definition)
}

/// Whether `definition` equals `stored` after the stored names are normalized. Releases up to 0.3.0 store names without
/// normalizing them.
pub fn is_cleaned(definition: &contest::Contest, stored: &contest::Contest) -> bool {
    let cleaned = parse_definition(&serde_json::json!(Contest::of(stored)), "");
    cleaned.is_ok_and(|cleaned| cleaned == *definition)
}

/// The kinds of contest that pages, rules and elections know.
pub fn known_kinds() -> impl Iterator<Item = &'static str> {
    std::iter::once("ppwp").chain(KINDS.iter().map(|kind| kind.id))
}

/// The known kind that `text` spells, ignoring letter case, spaces and punctuation.
pub fn known_kind(text: &str) -> Option<&'static str> {
    known_kinds().find(|kind| same_name(kind, text))
}

/// Parses a contest that is to be stored. Names are normalized in the same way as cells of an imported table. Different
/// spellings of a party's name or of a known kind are unified.
pub(super) fn definition(field: &BodyField<'_>) -> Option<contest::Contest> {
    let clean = |object: &BodyField<'_>, key, name: &mut String| {
        *name = object.get(key).or_refuse(table::cell::name(name), texts::name_broken()).unwrap_or_default();
    };
    let mut contest = Contest::read(field)?;
    clean(field, "name", &mut contest.name);
    if let Some(kind) = known_kind(&contest.kind) {
        kind.clone_into(&mut contest.kind);
    }
    let (list, mut parties) = (field.get("options").optional(), Vec::<String>::new());
    // If an option is invalid, `contest.options` omits it and so does not line up with the JSON list. Skip normalizing
    // the names in that case, and also if there are more than `OPTIONS_MAX` options. The body is refused in both cases.
    if list.value().and_then(Value::as_array).is_none_or(|all| all.len() != contest.options.len())
        || contest.options.len() > OPTIONS_MAX
    {
        return Some(contest);
    }
    for (option, item) in contest.options.iter_mut().zip(list.items()) {
        clean(&item, "name", &mut option.name);
        let Some(party) = &mut option.party else { continue };
        clean(&item, "party", party);
        if same_name(party, &option.name) {
            if parties.iter().any(|known| same_name(known, party)) {
                item.get("name").refuse(texts::party_repeated());
            }
            parties.push(option.name.clone());
        }
    }
    for party in contest.options.iter_mut().filter_map(|option| option.party.as_mut()) {
        if let Some(line) = parties.iter().find(|line| same_name(line, party)) {
            party.clone_from(line);
        }
    }
    Some(contest)
}

fn distinct_regions(list: &BodyField<'_>) -> Vec<RegionCode> {
    let mut regions = Vec::new();
    for item in list.items() {
        match item.code(RegionCode::parse, texts::not_a_region()) {
            Some(region) if regions.contains(&region) => item.refuse(texts::region_repeated()),
            region => regions.extend(region),
        }
    }
    regions
}

fn distinct_options(list: &BodyField<'_>) -> Vec<contest::ContestOption> {
    let mut ids = BTreeSet::new();
    list.list(|item| {
        let option = ContestOption::read(item)?;
        if !ids.insert(option.id.clone()) {
            item.get("id").refuse(texts::option_repeated());
        }
        Some(option)
    })
}
