//! Sorts the stations of a long file that is not grouped by district. Forms of neighbouring stations share their sums and their
//! blocks on disk, so the cluster stores them in much less time.
//!
//! Invariant: each group of rows is yielded once. Other files keep their order.

use tally::region::StationCode;

/// A file with fewer jumps is loaded quickly in any order.
const JUMPS_MIN: u64 = 2_000;
/// A file is scattered if it stays in a district for fewer stations than this, on average.
const RUN_STATIONS_MIN: u64 = 8;

/// Counts how often a file jumps to another district.
#[derive(Default)]
pub(super) struct Jumps {
    stations: u64,
    count: u64,
    last: Option<StationCode>,
}

impl Jumps {
    pub(super) fn note(&mut self, station: Option<StationCode>) {
        let district = |station: Option<StationCode>| station?.village().parent();
        self.stations = self.stations.saturating_add((station != self.last).into());
        self.count = self.count.saturating_add((district(station) != district(self.last)).into());
        self.last = station;
    }

    pub(super) const fn is_scattered(&self) -> bool {
        self.count >= JUMPS_MIN && self.count.saturating_mul(RUN_STATIONS_MIN) > self.stations
    }
}

/// Sorts `groups` by station, as many at a time as fit `bytes_max`. With a limit of 0, they keep their order.
pub(super) fn sorted<G, E>(
    groups: impl Iterator<Item = Result<(Option<StationCode>, G), E>>,
    bytes_max: usize,
    bytes_of: impl Fn(&G) -> usize,
) -> impl Iterator<Item = Result<G, E>> {
    let (mut groups, mut window) = (groups.fuse(), Vec::new());
    let mut next = move || {
        if window.is_empty() {
            let mut bytes = 0_usize;
            while bytes <= bytes_max
                && let Some((station, group)) = groups.next().transpose()?
            {
                bytes = bytes.saturating_add(bytes_of(&group).max(1));
                window.push((station, group));
            }
            window.sort_by_key(|(station, _)| *station);
            window.reverse();
        }
        Ok(window.pop().map(|(_, group)| group))
    };
    std::iter::from_fn(move || next().transpose())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn station(district: u64, number: u64) -> Option<StationCode> {
        StationCode::parse(&format!("3101{district:02}1001{number:03}"))
    }

    #[test]
    fn groups_are_sorted_within_each_window() {
        let order = |bytes_max| {
            let groups = [5, 3, 4, 2, 1].map(|number| Ok::<_, ()>((station(1, number), number)));
            sorted(groups.into_iter(), bytes_max, |_| 10).collect::<Result<Vec<_>, _>>().unwrap()
        };
        assert_eq!([order(0), order(25), order(100)], [[5, 3, 4, 2, 1], [3, 4, 5, 1, 2], [1, 2, 3, 4, 5]]);
    }

    #[test]
    fn error_is_not_lost_in_a_window() {
        let groups = [Ok((station(1, 2), 2)), Err("unreadable"), Ok((station(1, 1), 1))];
        assert_eq!(sorted(groups.into_iter(), 100, |_| 10).next(), Some(Err("unreadable")));
    }

    #[test]
    fn only_a_long_file_that_jumps_between_districts_is_scattered() {
        let is_scattered = |stations: u64, run_stations: u64, rows_each: u64| {
            let mut jumps = Jumps::default();
            for number in (0..stations * rows_each).map(|row| row / rows_each) {
                jumps.note(station(1 + number / run_stations % 2, 1 + number % 100));
            }
            jumps.is_scattered()
        };
        assert!(is_scattered(3_000, 1, 1) && is_scattered(3_000, 1, 30));
        assert!(!is_scattered(1_500, 1, 1) && !is_scattered(60_000, 20, 1));
    }
}
