//! A `Play` is the sequence of forms that the demo sends. This module picks the stations and their order of arrival.
//!
//! Invariant: all stations have one fixed order, and a sample is a prefix of that order. So a larger sample contains
//! every smaller one, and each sample is representative. The order interleaves the provinces by the Sainte-Lague rule:
//! if a province has n stations, its j-th form is due at fraction (2j - 1) / 2n of the sequence. `staggered` reorders a
//! sample, giving each province its own arrival period.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::apportion::draw_between;
use super::count::{ProvinceCount, StationForm};
use super::official;
use super::register::{BrokenAsset, Register};

/// Due times are fixed-point numbers. This value stands for one percent of a `Play`'s duration.
const UNIT: u64 = 1 << 32;
/// Aceh, West Sumatra and Jakarta report first. The candidate pair that wins their combined vote is not the national
/// winner, so the lead changes during the demo.
const FIRST_PROVINCES: [u64; 3] = [11, 13, 31];
const FIRST_PERIOD: (u64, u64) = (0, 30);
/// Each province outside `FIRST_PROVINCES` sends its forms during a random period. These two constants are the ranges
/// for the start and the end of that period, in percent of the `Play`'s duration.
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
    /// Number of this province's stations that report during the demo.
    stations: u64,
    /// Start and end of the period in which the province's forms arrive, in percent of the `Play`'s duration.
    period: (u64, u64),
    played: u64,
}

impl Lane<'_> {
    /// When the next form is due, counted from the start of the `Play`. One `UNIT` is 1% of the `Play`'s duration.
    fn due(&self) -> Option<u64> {
        let half_steps = self.played * 2 + 1;
        let within = (half_steps * UNIT).checked_div(self.stations * 2)?;
        let (begin, end) = self.period;
        let due = begin * UNIT + within * (end - begin);
        (self.played < self.stations).then_some(due)
    }
}

impl<'register> Play<'register> {
    /// Builds a `Play` with all stations. This takes two passes over the stations, so clone an existing `Play` rather
    /// than build another.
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

    /// Keeps only the first `stations` forms, and gives each province its own arrival period. Call this before
    /// iterating.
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
