//! Generates a complete synthetic form for every station, so that each province's votes add up to its official total.
//!
//! Invariant: in each province, the votes of each candidate pair add up exactly to the official result. Every form
//! satisfies the paper form's arithmetic identities and its station's limits. The same seed always gives a station the
//! same form. Figures that were not published per province (invalid votes, voter lists, turnout by group) are synthetic
//! and fitted to the votes.

use tally::form::{Ballots, Form, People, Turnout};

use super::apportion::{draw_between, golden_step, share};
use super::official::{OPTIONS, Votes};
use super::register::{Province, RegisterStation};

/// The default seed. Another seed gives other forms with the same provincial sums.
pub(super) const SEED: u64 = 20_240_214;
/// Maximum number of registered voters at a station, and therefore of ballots cast there (rule R17).
const REGISTERED_MAX: u64 = 300;
/// The generator aims for at most this many valid votes per station, which leaves a margin for invalid votes.
const VALID_MAX: u64 = 285;
/// How far a station's size may lie from its province's mean, per mille.
const SIZE_SPREAD_MAX: u64 = 350;
/// Limits, per mille, on how far a candidate pair's local vote share may deviate from its provincial share. Three
/// random deviations are combined: one for the regency, one for the village and one for the station.
const LEAN_REGENCY: u64 = 150;
const LEAN_VILLAGE: u64 = 150;
const LEAN_STATION: u64 = 100;
const LEAN_LIMITS: (u64, u64) = (700, 1300);

/// What a random number is drawn for. Different purposes give independent numbers for the same station.
#[derive(Clone, Copy)]
enum Purpose {
    Size = 1,
    Lean,
    Invalid,
    Turnout,
    Moved,
    MovedMale,
    Special,
    SpecialMale,
    Men,
    Returned,
    Disabled,
    DisabledMale,
    Start,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct StationForm {
    pub(super) place: RegisterStation,
    pub(super) form: Form,
}

/// Iterates over a province's forms. The order jumps between regencies and villages, so that any run of consecutive
/// forms is a representative sample.
#[derive(Clone, Debug)]
pub(super) struct ProvinceCount<'register> {
    province: &'register Province,
    seed: u64,
    totals: Votes,
    /// Index of the option with the most votes in the province. At each station it gets the votes left over by the
    /// other options. Because this option is the largest, the remainder is never negative.
    rest: usize,
    step: u64,
    start: u64,
    spread: u64,
    /// `size_whole` is the sum of all stations' size weights. `lean_whole` is the sum of their vote weights, per
    /// option.
    size_whole: u64,
    lean_whole: Votes,
    /// Position of the next station to yield. The fields below sum the weights of the stations before it.
    position: u64,
    size_before: u64,
    lean_before: Votes,
}

impl<'register> ProvinceCount<'register> {
    /// Computes the weights that spread a province's official votes over its stations.
    pub(super) fn new(province: &'register Province, totals: Votes, seed: u64) -> Self {
        let valid = sum(&totals);
        let mean = valid.checked_div(province.stations).unwrap_or(0).max(1);
        let headroom = share(1000, VALID_MAX.saturating_sub(mean), mean);
        let rest = (0..OPTIONS).max_by_key(|option| totals.get(*option).copied()).unwrap_or(0);
        let mut count = Self {
            province,
            seed,
            totals,
            rest,
            step: golden_step(province.stations),
            start: draw_between(seed, province.code, Purpose::Start as u64, (0, province.stations - 1)),
            spread: headroom.min(SIZE_SPREAD_MAX),
            size_whole: 0,
            lean_whole: [0; OPTIONS],
            position: 0,
            size_before: 0,
            lean_before: [0; OPTIONS],
        };
        // This takes two passes. The first sums the station sizes, which determine each station's valid votes. The
        // second sums the vote weights, which depend on the valid votes.
        let places = (0..province.stations).filter_map(|position| count.place(position));
        count.size_whole = places.map(|place| count.size(place)).sum();
        let mut weights = [0; OPTIONS];
        while let Some((place, valid)) = count.advance() {
            count.add_leans(&mut weights, place, valid);
        }
        count.lean_whole = weights;
        count.position = 0;
        count.size_before = 0;
        count.lean_before = [0; OPTIONS];
        count
    }

    fn place(&self, position: u64) -> Option<RegisterStation> {
        let walked = position.wrapping_mul(self.step).wrapping_add(self.start);
        self.province.station(walked.checked_rem(self.province.stations)?)
    }

    fn draw(&self, place: RegisterStation, purpose: Purpose, limits: (u64, u64)) -> u64 {
        draw_between(self.seed, place.code.number(), purpose as u64, limits)
    }

    fn size(&self, place: RegisterStation) -> u64 {
        self.draw(place, Purpose::Size, around(self.spread))
    }

    /// An option's popularity at a station, relative to the province: 1000 means equally popular.
    fn lean(&self, place: RegisterStation, option: usize) -> u64 {
        let option = tally::units::to_u64(option);
        let purpose = Purpose::Lean as u64 + option * 100;
        let village = place.code.village().number();
        [(village / 1_000_000, LEAN_REGENCY), (village, LEAN_VILLAGE), (place.code.number(), LEAN_STATION)]
            .into_iter()
            .fold(1000, |lean, (name, spread)| {
                share(lean, draw_between(self.seed, name, purpose, around(spread)), 1000)
            })
            .clamp(LEAN_LIMITS.0, LEAN_LIMITS.1)
    }

    fn add_leans(&self, weights: &mut Votes, place: RegisterStation, valid: u64) {
        for (option, weight) in weights.iter_mut().enumerate() {
            *weight += valid * self.lean(place, option);
        }
    }

    /// The next station in the iteration order, and its valid votes.
    fn advance(&mut self) -> Option<(RegisterStation, u64)> {
        let position = self.position;
        if position >= self.province.stations {
            return None;
        }
        let place = self.place(position)?;
        let whole = sum(&self.totals);
        let size_after = self.size_before + self.size(place);
        let valid =
            share(whole, size_after, self.size_whole) - share(whole, self.size_before, self.size_whole);
        self.size_before = size_after;
        self.position = position + 1;
        Some((place, valid))
    }

    /// Splits a station's valid votes. The two smaller options get proportional shares, and the largest gets the rest.
    /// Across the province, the total and the two smaller options add up exactly, so the largest option does too.
    fn divide(&mut self, place: RegisterStation, valid: u64) -> Votes {
        let mut after = self.lean_before;
        self.add_leans(&mut after, place, valid);
        let mut votes = [0; OPTIONS];
        let mut left = valid;
        let figures = votes.iter_mut().zip(&self.totals).zip(&self.lean_whole);
        for (option, (((vote, total), whole), (before, after))) in
            figures.zip(self.lean_before.iter().zip(&after)).enumerate()
        {
            if option != self.rest {
                *vote = share(*total, *after, *whole) - share(*total, *before, *whole);
                left -= *vote;
            }
        }
        if let Some(vote) = votes.get_mut(self.rest) {
            *vote = left;
        }
        self.lean_before = after;
        votes
    }

    /// Builds a complete form whose other fields are consistent with `votes`.
    fn form(&self, place: RegisterStation, votes: &Votes) -> Form {
        let valid = sum(votes);
        let per_mille = self.draw(place, Purpose::Invalid, (5, 35));
        let invalid = share(valid, per_mille, 1000).min((REGISTERED_MAX - 2).saturating_sub(valid));
        let total = valid + invalid;
        let moved = self.draw(place, Purpose::Moved, (0, (total / 50).min(4)));
        let special = self.draw(place, Purpose::Special, (0, (total / 40).min(5)));
        let listed = total - moved - special;
        let rate = self.draw(place, Purpose::Turnout, (72, 94));
        let registered = (share(listed, 100, rate).max(total) + 1).min(REGISTERED_MAX);
        let men = share(registered, self.draw(place, Purpose::Men, (470, 530)), 1000);
        let listed_men = share(men, listed, registered);
        let moved_men = self.draw(place, Purpose::MovedMale, (0, moved));
        let special_men = self.draw(place, Purpose::SpecialMale, (0, special));
        let men_voted = listed_men + moved_men + special_men;
        let women_voted = total - men_voted;
        let disabled = self.draw(place, Purpose::Disabled, (0, 3)).min(men_voted).min(women_voted);
        let disabled_men = self.draw(place, Purpose::DisabledMale, (0, disabled));
        let received = registered + (registered * 2).div_ceil(100);
        let unspent = received - total;
        let returned = self.draw(place, Purpose::Returned, (0, 2)).min(unspent);
        Form {
            registered: Some(people(registered, men)),
            turnout: Some(Turnout {
                dpt: people(listed, listed_men),
                dptb: people(moved, moved_men),
                dpk: people(special, special_men),
                total: people(total, men_voted),
            }),
            registered_total: None,
            turnout_total: None,
            ballots: Some(Ballots {
                received: count(received),
                used: count(total),
                returned: count(returned),
                unused: count(unspent - returned),
            }),
            disabled: Some(people(disabled, disabled_men)),
            votes: votes.iter().map(|figure| count(*figure)).collect(),
            valid: Some(count(valid)),
            invalid: Some(count(invalid)),
            total: Some(count(total)),
        }
    }
}

impl Iterator for ProvinceCount<'_> {
    type Item = StationForm;

    fn next(&mut self) -> Option<StationForm> {
        let (place, valid) = self.advance()?;
        let votes = self.divide(place, valid);
        Some(StationForm { place, form: self.form(place, &votes) })
    }
}

fn around(spread: u64) -> (u64, u64) {
    (1000 - spread, 1000 + spread)
}

fn sum(votes: &Votes) -> u64 {
    votes.iter().sum()
}

fn people(total: u64, male: u64) -> People {
    People { male: count(male), female: count(total - male), total: count(total) }
}

fn count(figure: u64) -> u32 {
    u32::try_from(figure).unwrap_or(u32::MAX)
}
