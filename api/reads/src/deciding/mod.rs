//! The rule that decides a contest, and how the count stands against it. `docs/using/elections.md` cites the law.
//!
//! Invariant: the count is compared with the rule only in a region that contains all voters of the contest.

mod sentences;
#[cfg(test)]
mod tests;

use api_contract::dto::seats::SeatHolders;
use tally::contest::{Contest, ContestOption};
use tally::election::Kind;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};

use crate::electorate::ABROAD;
use crate::holders::{self, DPD};
use crate::ports::{ReadError, StateView};
use crate::profiles::labels;
use crate::{council, electorate};

/// The province code of Jakarta.
const JAKARTA: u64 = 31;
/// Parts of the names that the empty box is given, without spaces.
const EMPTY_BOX_NAMES: [&str; 4] = ["kotakkosong", "kolomkosong", "tidakbergambar", "tidaksetuju"];
/// The DPR's threshold (UU 7/2017, article 414). A seat plan may set another.
const DPR_THRESHOLD_BASIS_POINTS: u32 = 400;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Rule {
    /// President: more than half, and a fifth in more than half of the provinces. Otherwise there is a second round.
    MajorityAndSpread,
    /// President or Jakarta's governor, with two pairs on the ballot: more than half.
    MajorityOfTwo,
    /// Jakarta's governor: more than half. Otherwise there is a second round.
    MajorityOrRunoff,
    /// A regional head with one pair on the ballot: more than half.
    MajorityAgainstEmptyBox,
    /// Any other regional head.
    MostVotes,
    /// The DPD: the four candidates with the most votes in each province.
    FourSeats,
    /// A council. The threshold is in hundredths of a percent, and 0 if there is none.
    SainteLague { threshold_basis_points: u32 },
}

impl Rule {
    /// The rule's name for programs.
    pub const fn id(self) -> &'static str {
        match self {
            Self::MajorityAndSpread => "majority_and_spread",
            Self::MajorityOfTwo => "majority_of_two",
            Self::MajorityOrRunoff => "majority_or_runoff",
            Self::MajorityAgainstEmptyBox => "majority_against_empty_box",
            Self::MostVotes => "most_votes",
            Self::FourSeats => "four_seats",
            Self::SainteLague { .. } => "sainte_lague",
        }
    }

    const fn needs_majority(self) -> bool {
        !matches!(self, Self::MostVotes | Self::FourSeats | Self::SainteLague { .. })
    }
}

/// How the counted votes stand against the rule. Always provisional.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Position {
    /// The leading pair, or the only one, under a rule that asks for more than half.
    Majority {
        name: String,
        votes: u64,
        all_votes: u64,
        /// Present if the rule asks for a spread over the provinces.
        spread: Option<Spread>,
    },
    /// Several pairs have the most votes.
    Tie,
    /// The holders of a province's seats in the DPD.
    Seats(SeatHolders),
}

/// The provinces in which a pair has at least a fifth of the votes.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Spread {
    pub reached: usize,
    pub provinces: usize,
}

/// The vote share that a chart marks with a line across its bars.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Line {
    /// In hundredths of a percent.
    pub basis_points: u32,
    pub name: &'static str,
}

impl Line {
    const HALF: Self = Self { basis_points: 5_000, name: "batas" };
}

/// The rule of a contest, as the page of one region states it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Decision {
    pub rule: Rule,
    /// `None` for a part of the voters, before the first vote, in a closed contest, for a council, and if one pair
    /// leads under [`Rule::MostVotes`].
    pub position: Option<Position>,
    /// Whether the region holds only a part of the votes that the rule applies to.
    is_part: bool,
    line: Option<Line>,
}

impl Decision {
    /// `None` if the region holds only a part of the votes that the share applies to.
    pub const fn line(&self) -> Option<Line> {
        self.line
    }
}

/// The rule of a contest or an election's summary, for the page of `region`. `None` if the kind is unknown, or if no
/// single rule applies.
pub fn read(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
) -> Result<Option<Decision>, ReadError> {
    let kind = contest.kind.trim().to_ascii_lowercase();
    let Some(level) = electorate::level_of(contest) else {
        let kind = Kind::of(&kind).filter(|kind| kind.council.is_some());
        return kind.map(|kind| of_council(view, kind, contest, region)).transpose();
    };
    // The summary of an election without parties has no options, and no votes to compare.
    let electorate = if contest.options.is_empty() { None } else { electorate::read(view, contest, level)? };
    let rule = match (kind.as_str(), electorate) {
        (DPD, _) => Some(Rule::FourSeats),
        (_, None) => None,
        (_, Some(electorate)) => rule_of_pairs(contest, electorate.region),
    };
    let Some(rule) = rule else { return Ok(None) };
    let is_whole = electorate.is_some_and(|whole| whole.is_covered && region.contains(whole.region))
        // Observers may load the register of only one province.
        && (level != Level::Nation || provinces(view, contest)?.len() > 1);
    // Without the votes for the empty box, the only pair would always seem to have all votes.
    let lacks_empty_box = rule == Rule::MajorityAgainstEmptyBox && contest.options.len() == 1;
    let is_compared = is_whole && !contest.status.retired && !lacks_empty_box;
    Ok(Some(Decision {
        rule,
        position: if is_compared { position(view, contest, rule)? } else { None },
        is_part: electorate.is_some() && !is_whole,
        line: (is_compared && rule.needs_majority()).then_some(Line::HALF),
    }))
}

fn of_council(
    view: &dyn StateView,
    kind: &Kind,
    contest: &Contest,
    region: RegionCode,
) -> Result<Decision, ReadError> {
    let council = view.catalog().election(&contest.id).map(|election| council::read(view, election, region));
    let council = council.transpose()?.flatten();
    let is_whole = council.is_some();
    let plan = match (council, ContestId::parse(kind.id)) {
        (Some(council), _) => Some(council.plan),
        (None, Some(election)) => view.seat_plan(&election)?,
        (None, None) => None,
    };
    let by_law = if kind.council == Some(Level::Nation) { DPR_THRESHOLD_BASIS_POINTS } else { 0 };
    let plan = plan.filter(|plan| !plan.constituencies.is_empty());
    let basis_points = plan.map_or(by_law, |plan| plan.threshold_basis_points);
    Ok(Decision {
        rule: Rule::SainteLague { threshold_basis_points: basis_points },
        position: None,
        is_part: false,
        line: (is_whole && basis_points > 0).then_some(Line { basis_points, name: "ambang batas" }),
    })
}

/// Master data has no mark for the empty box, so its name decides.
fn is_empty_box(option: &ContestOption) -> bool {
    let letters = option.name.to_lowercase().replace(|letter: char| !letter.is_alphanumeric(), "");
    letters == "kosong" || EMPTY_BOX_NAMES.iter().any(|name| letters.contains(name))
}

/// The rule for a president or a regional head who is elected by the voters of `electorate`.
fn rule_of_pairs(contest: &Contest, electorate: RegionCode) -> Option<Rule> {
    let pairs = contest.options.iter().filter(|option| !is_empty_box(option));
    let running = pairs.clone().filter(|pair| contest.disqualification(&pair.id).is_none()).count();
    let pairs = pairs.count();
    let has_empty_box = pairs < contest.options.len();
    match electorate.level() {
        Level::Province | Level::Regency if pairs == 1 && running == 1 => Some(Rule::MajorityAgainstEmptyBox),
        // If disqualifications leave one pair, the vote is repeated against an empty box.
        _ if has_empty_box || running < 2 => None,
        Level::Nation if pairs == 2 => Some(Rule::MajorityOfTwo),
        Level::Nation => Some(Rule::MajorityAndSpread),
        Level::Province if electorate.number() == JAKARTA && pairs == 2 => Some(Rule::MajorityOfTwo),
        Level::Province if electorate.number() == JAKARTA => Some(Rule::MajorityOrRunoff),
        Level::Province | Level::Regency | Level::District | Level::Village => Some(Rule::MostVotes),
    }
}

fn position(view: &dyn StateView, contest: &Contest, rule: Rule) -> Result<Option<Position>, ReadError> {
    let sums = view.aggregate(&contest.id, RegionCode::NATION)?.unwrap_or_default();
    let votes = contest.counted_votes(sums.totals.votes);
    let all_votes: u64 = votes.iter().sum();
    if all_votes == 0 {
        return Ok(None);
    }
    if rule == Rule::FourSeats {
        return Ok(Some(Position::Seats(holders::of_province(contest, &votes))));
    }
    let pairs =
        contest.options.iter().zip(votes).enumerate().filter(|(_, (option, _))| !is_empty_box(option));
    let mut pairs: Vec<(usize, u64)> = pairs.map(|(position, (_, votes))| (position, votes)).collect();
    let most = pairs.iter().map(|(_, votes)| *votes).max();
    pairs.retain(|(_, votes)| Some(*votes) == most);
    let [(leader, votes)] = pairs[..] else { return Ok(Some(Position::Tie)) };
    if !rule.needs_majority() {
        return Ok(None);
    }
    let spread = (rule == Rule::MajorityAndSpread).then(|| spread(view, contest, leader)).transpose()?;
    let name = labels(view, contest)?.swap_remove(leader).short_name;
    Ok(Some(Position::Majority { name, votes, all_votes, spread }))
}

/// The provinces of the register in which the contest is held.
fn provinces(view: &dyn StateView, contest: &Contest) -> Result<Vec<RegionCode>, ReadError> {
    let codes = view.regions_below(RegionCode::NATION)?.into_iter().map(|region| region.code);
    Ok(codes.filter(|code| code.number() != ABROAD && contest.held_in(*code)).collect())
}

fn spread(view: &dyn StateView, contest: &Contest, pair: usize) -> Result<Spread, ReadError> {
    let provinces = provinces(view, contest)?;
    let mut reached = 0;
    for (code, sums) in view.aggregates_below(&contest.id, RegionCode::NATION)? {
        let votes = contest.counted_votes(sums.totals.votes);
        let fifth = votes.iter().sum::<u64>().div_ceil(5).max(1);
        reached += usize::from(provinces.contains(&code) && votes.get(pair).is_some_and(|own| *own >= fifth));
    }
    Ok(Spread { reached, provinces: provinces.len() })
}
