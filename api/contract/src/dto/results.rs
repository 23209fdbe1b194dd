//! Wire types for results: the progress and totals of a region and of its children.
//!
//! Invariant: all numbers come from one view of the state, so a region's totals are the sum of its children's totals.

use serde::{Deserialize, Serialize};
use tally::aggregate::{self, Aggregate};
use tally::contest::Contest;
use tally::election::Coverage;
use tally::form::Form;
use tally::shares::{FigureKind, Ratio, Shares};
use utoipa::ToSchema;

use super::form::Votes;
use super::regions::PathStep;
use super::sets;
use super::text::time;

/// Sums over the counted forms.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Totals {
    /// Votes by option, as on the forms.
    #[schema(value_type = BTreeMap<String, u64>)]
    pub votes: Votes,
    /// Valid votes.
    pub valid: u64,
    /// Invalid votes.
    pub invalid: u64,
    /// Sum of the valid and invalid votes.
    pub total: u64,
    /// Registered voters, from the forms.
    pub registered: u64,
    /// Voters who voted. If some forms are incomplete, `turnout` and `registered` may be sums over different sets of
    /// forms.
    pub turnout: u64,
    /// The vote counts from which percentages and seats are computed. Present only if an option is disqualified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<BTreeMap<String, u64>>)]
    pub counted_votes: Option<Votes>,
    /// Present if a counted form lacks one of the five figures. Show that figure with its number of forms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub forms: Option<FigureForms>,
}

/// The number of counted forms that give each figure. A figure that no form gives is unknown, although its sum is 0.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FigureForms {
    /// Forms with the valid votes.
    pub valid: u64,
    /// Forms with the invalid votes.
    pub invalid: u64,
    /// Forms with the sum of valid and invalid votes.
    pub total: u64,
    /// Forms with a voter list above 0.
    pub registered: u64,
    /// Forms with the voters who voted.
    pub turnout: u64,
}

/// The two percentages of a region. Each is summed over the counted forms that give both of its numbers.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ResultShares {
    /// Voters who voted, of the voter list. Where a form lacks these voters, its valid and invalid votes stand in.
    pub turnout: ResultShare,
    /// Invalid votes, of all votes.
    pub invalid: ResultShare,
}

/// A fraction, which is unknown if `whole` is 0.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ResultShare {
    /// The numerator.
    pub part: u64,
    /// The denominator.
    pub whole: u64,
    /// The number of forms in both.
    pub forms: u64,
}

/// A candidate, a pair, or a party with its candidates.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ResultContestant {
    /// The option's id, a key of `totals.votes`. If there are `candidates`, that key has only the party's own box.
    pub id: String,
    /// The number on the ballot.
    pub number: String,
    /// Full name.
    pub name: String,
    /// Name for charts.
    pub short_name: String,
    /// The votes that count, with those of `candidates`.
    pub votes: u64,
    /// The votes as on the forms, with those of `candidates`. Present only if a disqualification voids some of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub votes_on_forms: Option<u64>,
    /// Share of all votes that count, in hundredths of a percent; null before the first vote.
    #[schema(required)]
    pub share_basis_points: Option<u64>,
    /// The option ids of a party's candidates.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub candidates: Vec<String>,
}

/// The rule that decides a contest.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ResultRule {
    /// The rule's name, such as `most_votes`.
    pub id: String,
    /// The rule in Indonesian, and how the count stands against it.
    pub sentences: Vec<String>,
}

/// A statement that must be shown with the results.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ResultNotice {
    /// `unofficial`, `demo`, `rehearsal`, `partial`, `closed`, `disqualified`, `dissolved` or `withdrawn`. Later releases may add
    /// kinds.
    pub kind: String,
    /// The statement, in Indonesian.
    pub text: String,
    /// The path of the page that replaces this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub successor: Option<String>,
}

/// Counting progress.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Progress {
    /// Stations where the contest is held.
    pub stations: u64,
    /// Stations with a current form in any state.
    pub reported: u64,
    /// Stations whose form is in the sums: `reported` without `held`. Show this number as the progress.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counted: Option<u64>,
    /// `counted` as a share of `stations`, in hundredths of a percent. It is never rounded to 0 or 100 %. Absent without
    /// stations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counted_basis_points: Option<u64>,
    /// Stations without a form.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing: Option<u64>,
    /// Stations whose form is on hold.
    pub held: u64,
    /// Stations whose form has at least one flag.
    pub flagged: u64,
    /// Stations whose form has at least one unknown part.
    pub partial: u64,
    /// Stations whose form is certified.
    pub certified: u64,
    /// Voters in the register, if known.
    #[schema(required)]
    pub registered: Option<u64>,
    /// When the region's results last changed.
    #[schema(required)]
    pub updated_at: Option<String>,
}

/// The region of a page.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ResultRegion {
    /// Code.
    pub code: String,
    /// Name.
    pub name: String,
    /// Level.
    #[schema(value_type = sets::RegionLevel)]
    pub level: String,
    /// Ancestors, from the nation down.
    pub path: Vec<PathStep>,
}

/// The version of the results shown.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct AsOf {
    /// Index of the last log entry that changed this contest's results in this region; 0 before the first form.
    pub index: u64,
    /// Time of the log entry at `index`, by the leader's clock.
    #[schema(required)]
    pub at: Option<String>,
    /// Number of times this region's results have changed.
    pub version: u64,
    /// Whether these numbers come from a rehearsal. Omitted if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub rehearsal: bool,
    /// A notice that the numbers are synthetic. Present only in a demo.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub demo: Option<String>,
    /// Everything that must be shown with these numbers. The first notice says that they are not official.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notices: Vec<ResultNotice>,
}

/// Response of `/results/{contest}/{region}`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct ResultsPage {
    /// The contest.
    pub contest: String,
    /// The region.
    pub region: ResultRegion,
    /// Version of the results.
    pub as_of: AsOf,
    /// Counting progress.
    pub progress: Progress,
    /// Whether officers send short forms, which count as `partial`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub short_form: bool,
    /// Names, votes and shares, in ballot order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub contestants: Vec<ResultContestant>,
    /// The totals of the whole region.
    pub totals: Totals,
    /// The turnout and the share of invalid votes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shares: Option<ResultShares>,
    /// The rule that decides the contest, if a single rule does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rule: Option<ResultRule>,
    /// Direct children, by code.
    pub children: Vec<ResultChild>,
    /// Delay before the next poll, in milliseconds.
    pub next_poll_ms: u32,
}

/// A region or, below a village, a station.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(untagged)]
pub enum ResultChild {
    /// A region.
    Region(ResultRegionLine),
    /// A station of a village.
    Station(ResultStationLine),
}

/// A child region.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct ResultRegionLine {
    /// Code.
    pub code: String,
    /// Name.
    pub name: String,
    /// Number of changes to this region's results so far.
    pub version: u64,
    /// Counting progress.
    pub progress: Progress,
    /// The totals of this region's forms.
    pub totals: Totals,
}

/// A station of a village.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct ResultStationLine {
    /// The station's code.
    pub code: String,
    /// Name.
    pub name: String,
    /// State of the station's form; `absent` if the station has no form.
    #[schema(value_type = sets::StationState)]
    pub state: String,
    /// Revision of the station's form; 0 if the station has no form.
    pub revision: u32,
    /// Number of rules that the station's form breaks.
    pub flags: u64,
    /// Its totals; null if the form is absent or held.
    #[schema(required)]
    pub totals: Option<Totals>,
    /// The kind of the station's last irregular count, such as `revote`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<sets::IrregularCountKind>)]
    pub count_kind: Option<String>,
}

impl ResultStationLine {
    /// The station's name, followed by the kind of its last irregular count, if any.
    pub fn label(&self) -> String {
        let marked = |kind| format!("{} ({})", self.name, crate::words::count_kind_label(Some(kind)));
        self.count_kind.as_deref().map_or_else(|| self.name.clone(), marked)
    }
}

impl FigureForms {
    /// The forms behind each figure; `None` if each rests on all `counted` forms.
    pub fn of(shares: &Shares, counted: u64) -> Option<Self> {
        let forms = FigureKind::ALL.map(|kind| shares.forms(kind));
        let [valid, invalid, total, turnout, registered] = forms;
        (forms != [counted; 5]).then_some(Self { valid, invalid, total, registered, turnout })
    }
}

impl ResultShares {
    pub fn of(shares: &Shares) -> Self {
        let share = |Ratio { forms, part, whole }| ResultShare { part, whole, forms };
        Self { turnout: share(shares.turnout()), invalid: share(shares.invalid) }
    }
}

impl Totals {
    /// Converts stored totals to the wire type, with every option present.
    pub fn of(totals: &aggregate::Totals, contest: &Contest) -> Self {
        Self {
            votes: Votes::named(contest, totals.votes.iter().copied()),
            valid: totals.valid,
            invalid: totals.invalid,
            total: totals.total,
            registered: totals.registered,
            turnout: totals.turnout,
            counted_votes: contest
                .has_disqualified()
                .then(|| Votes::named(contest, contest.counted_votes(totals.votes.iter().copied()))),
            forms: None,
        }
    }

    /// The totals of one counted form.
    pub fn of_form(form: &Form, contest: &Contest) -> Self {
        Self::of(&aggregate::Totals::of(form), contest)
    }

    /// The vote counts from which percentages and seats are computed.
    pub fn counted(&self) -> &Votes {
        self.counted_votes.as_ref().unwrap_or(&self.votes)
    }
}

impl Progress {
    /// Builds a region's progress. `coverage` describes the stations that take part, and `aggregate` sums their forms.
    pub fn of(coverage: &Coverage, aggregate: Option<&Aggregate>) -> Self {
        let empty = Aggregate::default();
        let counts = aggregate.unwrap_or(&empty);
        Self {
            stations: coverage.stations,
            reported: counts.reported,
            counted: Some(counts.reported.saturating_sub(counts.held)),
            counted_basis_points: None,
            missing: Some(coverage.stations.saturating_sub(counts.reported)),
            held: counts.held,
            flagged: counts.flagged,
            partial: counts.partial,
            certified: counts.certified,
            registered: (coverage.stations_registered > 0).then_some(coverage.registered),
            updated_at: aggregate.map(|aggregate| time(aggregate.updated_at)),
        }
    }
}
