//! A play is the sequence of forms that the demo sends. This module picks its stations and their order of arrival.
//!
//! Invariant: all stations have one fixed order, and a sample is a prefix of it. So samples nest, and any prefix is
//! representative. The order interleaves the provinces by the Sainte-Lague rule: the j-th form of a province with n
//! stations is due at (2j - 1) / 2n of the whole. `staggered` reorders a sample, giving each province its own period.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::apportion::draw_between;
use super::count::{ProvinceCount, StationForm};
use super::official;
use super::register::{BrokenAsset, Register};

/// Fixed-point scale for due times: the whole play lasts 2^32 units.
const UNIT: u64 = 1 << 32;
/// Aceh, West Sumatra and Jakarta report first. Taken together they favour another candidate pair than the nation does,
/// so the pair in first place changes during the play.
const FIRST_PROVINCES: [u64; 3] = [11, 13, 31];
const FIRST_PERIOD: (u64, u64) = (0, 30);
/// The ranges from which the other provinces' start and end times are drawn, in percent of the play.
const BEGIN_PERCENT: (u64, u64) = (15, 45);
const END_PERCENT: (u64, u64) = (70, 100);

/// The forms of all stations in the order of their arrival.
#[derive(Clone, Debug)]
pub(super) struct Play<'register> {
    provinces: Vec<Lane<'register>>,
    /// A queue of the provinces, ordered by the due time of their next form.
    due: BinaryHeap<Reverse<(u64, usize)>>,
}

#[derive(Clone, Debug)]
struct Lane<'register> {
    count: ProvinceCount<'register>,
    code: u64,
    /// The number of the province's stations in this play.
    stations: u64,
    /// The period in which the province's forms arrive, in percent of the play.
    period: (u64, u64),
    played: u64,
}

impl Lane<'_> {
    /// When the next form is due, as a fraction of the whole play.
    fn due(&self) -> Option<u64> {
        let half_steps = self.played * 2 + 1;
        let within = (half_steps * UNIT).checked_div(self.stations * 2)?;
        let (begin, end) = self.period;
        let due = begin * UNIT + within * (end - begin);
        (self.played < self.stations).then_some(due)
    }
}

impl<'register> Play<'register> {
    /// Builds a play of all stations. This takes two passes over them, so clone a play rather than build another.
    pub(super) fn new(register: &'register Register, seed: u64) -> Result<Self, BrokenAsset> {
        let official = official::per_province(register)?;
        let lanes = register.provinces.iter().zip(official).map(|(province, totals)| Lane {
            count: ProvinceCount::new(province, totals, seed),
            code: province.code,
            stations: province.stations,
            period: (0, 100),
            played: 0,
        });
        Ok(Self::of(lanes.collect()))
    }

    fn of(provinces: Vec<Lane<'register>>) -> Self {
        let due = provinces.iter().enumerate().filter_map(|(lane, own)| Some(Reverse((own.due()?, lane))));
        Self { due: due.collect(), provinces }
    }

    /// Cuts the play to `stations` forms, and gives each province its own arrival period. Call it before iterating.
    pub(super) fn staggered(mut self, stations: u64, seed: u64) -> Self {
        for _ in 0..stations {
            self.advance();
        }
        for lane in &mut self.provinces {
            let drawn = (
                draw_between(seed, lane.code, 0, BEGIN_PERCENT),
                draw_between(seed, lane.code, 1, END_PERCENT),
            );
            lane.period = if FIRST_PROVINCES.contains(&lane.code) { FIRST_PERIOD } else { drawn };
            (lane.stations, lane.played) = (lane.played, 0);
        }
        Self::of(self.provinces)
    }

    /// Returns the province whose form is due next, and counts that form as played.
    fn advance(&mut self) -> Option<&mut Lane<'register>> {
        let Reverse((_, lane)) = self.due.pop()?;
        let province = self.provinces.get_mut(lane)?;
        province.played += 1;
        self.due.extend(province.due().map(|time| Reverse((time, lane))));
        Some(province)
    }
}

impl Iterator for Play<'_> {
    type Item = StationForm;

    fn next(&mut self) -> Option<StationForm> {
        self.advance()?.count.next()
    }
}
