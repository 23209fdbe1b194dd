//! The arrival curve of election night: how many stations had reported at any given time.
//!
//! Invariant: the curve never falls. It shows when the real form photos arrived, in steps of ten minutes. It covers the
//! 24 hours from noon on 14 February 2024, Jakarta time. A demo of any size follows its shape.

use super::apportion::share;
use super::register::BrokenAsset;
use tally::units;

const ARRIVAL: &str = include_str!("../../assets/arrival.csv");
/// Each row of the arrival table covers this many seconds of election night.
const STEP_S: u64 = 600;

/// The cumulative number of arrived forms at the end of each time step.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Curve {
    arrived: Vec<u64>,
}

impl Curve {
    pub(super) fn shipped() -> Result<Self, BrokenAsset> {
        let mut arrived = Vec::new();
        let mut sum = 0_u64;
        for line in ARRIVAL.lines().skip(1) {
            let broken = || BrokenAsset { file: "arrival.csv", what: line.to_owned() };
            let figure = line.split(',').nth(1).and_then(|cell| cell.parse::<u64>().ok());
            sum += figure.ok_or_else(broken)?;
            arrived.push(sum);
        }
        Ok(Self { arrived })
    }

    pub(super) fn length_ms(&self) -> u64 {
        units::to_u64(self.arrived.len()) * STEP_S * 1000
    }

    /// How many of `stations` have reported by the time `night_ms` (milliseconds since noon).
    pub(super) fn arrived(&self, stations: u64, night_ms: u64) -> u64 {
        let step_ms = STEP_S * 1000;
        let step = usize::try_from(night_ms / step_ms).unwrap_or(usize::MAX);
        let Some(after) = self.arrived.get(step).copied() else {
            return stations;
        };
        let before = step.checked_sub(1).and_then(|step| self.arrived.get(step)).copied().unwrap_or(0);
        let within = night_ms % step_ms;
        let now = before + share(after - before, within, step_ms);
        share(stations, now, self.arrived.last().copied().unwrap_or(0))
    }

    /// Returns the arrival time of the form at position `place`, in milliseconds since noon. This is the earliest time
    /// at which more than `place` forms have arrived.
    pub(super) fn time_ms(&self, stations: u64, place: u64) -> u64 {
        let (mut early, mut late) = (0, self.length_ms());
        while early < late {
            let middle = early.midpoint(late);
            if self.arrived(stations, middle) > place {
                late = middle;
            } else {
                early = middle + 1;
            }
        }
        early
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arrival_curve_rises_from_zero_to_all_stations() {
        let curve = Curve::shipped().unwrap();
        assert_eq!(curve.length_ms(), 24 * 3600 * 1000);
        for stations in [1, 999, 823_366] {
            assert_eq!(curve.arrived(stations, 0), 0);
            assert_eq!(curve.arrived(stations, curve.length_ms()), stations);
            let mut last = 0;
            for time in (0..curve.length_ms()).step_by(100_000) {
                let now = curve.arrived(stations, time);
                assert!(now >= last && now <= stations);
                last = now;
            }
        }
    }

    #[test]
    fn arrival_time_of_each_form_agrees_with_the_curve() {
        let curve = Curve::shipped().unwrap();
        for place in [0, 1, 500, 9_999] {
            let time = curve.time_ms(10_000, place);
            assert!(curve.arrived(10_000, time) > place);
            assert!(time == 0 || curve.arrived(10_000, time - 1) <= place);
        }
    }

    #[test]
    fn most_forms_arrive_before_midnight() {
        let curve = Curve::shipped().unwrap();
        let midnight = 12 * 3600 * 1000;
        assert!(curve.arrived(1000, midnight) > 600);
        assert!(curve.arrived(1000, midnight) < 750);
    }
}
