//! The points of one region in one contest.

use tally::ids::LogTime;
use tally::units::to_u64;
use transparency::encoding::{put_varint, take_varint};

/// When a series reaches this many points, every second point is dropped.
const POINTS_MAX: usize = 64;
/// Largest count accepted when reading the saved file. Real counts are far smaller, and the limit keeps their sums from
/// overflowing.
const COUNT_MAX: u64 = 1 << 46;

fn take_count(bytes: &mut &[u8]) -> Option<u64> {
    take_varint(bytes).filter(|count| *count <= COUNT_MAX)
}

/// The sums of a region at one moment.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct Point {
    pub(crate) at: LogTime,
    /// Stations whose forms are in the sums.
    pub(crate) stations: u64,
    /// Votes per option, in the order of the options.
    pub(crate) votes: Vec<u64>,
}

impl Point {
    fn encode(&self) -> Box<[u8]> {
        let mut bytes = Vec::new();
        for number in [self.at.0, self.stations, to_u64(self.votes.len())].iter().chain(&self.votes) {
            put_varint(&mut bytes, *number);
        }
        bytes.into()
    }

    fn decode(bytes: &mut &[u8]) -> Option<Self> {
        let (at, stations) = (LogTime(take_varint(bytes)?), take_count(bytes)?);
        let options = u16::try_from(take_varint(bytes)?).ok()?;
        let votes = (0..options).map(|_| take_count(bytes)).collect::<Option<_>>()?;
        Some(Self { at, stations, votes })
    }
}

/// A time series that adds a point after a set number of form changes, not at fixed times. When the series is full, it
/// drops every second point and doubles that number. So its size stays bounded.
#[derive(Debug, Default, Eq, PartialEq)]
pub(super) struct Series {
    /// The points in encoded form, which takes a third of the memory.
    points: Vec<Box<[u8]>>,
    pub(super) newest: Point,
    changes: u64,
    /// How often the number of points has been halved. After each halving, a point covers twice as many changes.
    halvings: u32,
}

impl Series {
    pub(super) fn change(&mut self, at: LogTime, before: Option<&[u64]>, after: Option<&[u64]>) {
        let newest = &mut self.newest;
        let options = newest.votes.len().max(after.map_or(0, <[u64]>::len));
        newest.votes.resize(options, 0);
        for (position, sum) in newest.votes.iter_mut().enumerate() {
            let of =
                |votes: Option<&[u64]>| votes.and_then(|votes| votes.get(position)).copied().unwrap_or(0);
            *sum = (*sum + of(after)).saturating_sub(of(before));
        }
        newest.stations =
            (newest.stations + u64::from(after.is_some())).saturating_sub(before.is_some().into());
        newest.at = at;
        self.changes += 1;
        if self.changes.trailing_zeros() >= self.halvings {
            self.points.push(newest.encode());
        }
        if self.points.len() >= POINTS_MAX {
            self.points = std::mem::take(&mut self.points).into_iter().skip(1).step_by(2).collect();
            self.halvings += 1;
        }
    }

    /// The points, oldest first.
    pub(super) fn points(&self) -> Vec<Point> {
        let mut points: Vec<_> =
            self.points.iter().filter_map(|bytes| Point::decode(&mut &**bytes)).collect();
        if points.last() != Some(&self.newest) {
            points.push(self.newest.clone());
        }
        points
    }

    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        for number in [self.changes, self.halvings.into(), to_u64(self.points.len())] {
            put_varint(bytes, number);
        }
        for point in self.points.iter().chain([&self.newest.encode()]) {
            bytes.extend_from_slice(point);
        }
    }

    pub(super) fn decode(bytes: &mut &[u8]) -> Option<Self> {
        let (changes, halvings) = (take_count(bytes)?, take_varint(bytes)?.try_into().ok()?);
        let count = take_varint(bytes).filter(|count| *count < to_u64(POINTS_MAX))?;
        let points = (0..count).map(|_| Some(Point::decode(bytes)?.encode())).collect::<Option<_>>()?;
        Some(Self { points, newest: Point::decode(bytes)?, changes, halvings })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn point_with_an_oversized_vote_count_fails_to_decode() {
        let bytes = Point { votes: vec![COUNT_MAX + 1], ..Point::default() }.encode();
        assert_eq!(Point::decode(&mut &*bytes), None);
    }

    #[test]
    fn downsampling_keeps_even_spacing_and_the_newest_point() {
        let mut series = Series::default();
        for time in 1..=100_001 {
            series.change(LogTime(time), None, Some(&[2, 1]));
        }
        let stations: Vec<u64> = series.points().iter().map(|point| point.stations).collect();
        let expected: Vec<u64> = (1..=48).map(|step| step * 2_048).chain([100_001]).collect();
        assert_eq!(stations, expected);
        series.change(LogTime(200_000), Some(&[2, 1]), None);
        assert_eq!(
            series.newest,
            Point { at: LogTime(200_000), stations: 100_000, votes: vec![200_000, 100_000] }
        );
    }
}
