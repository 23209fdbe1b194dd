//! Calendar days and Indonesia's time zones, for rules such as "13.00 local time".
//!
//! Invariant: the zone follows from the region code, so all nodes and pages agree. The zones have no daylight saving
//! time.

use jiff::{SignedDuration, civil};

use crate::ids::LogTime;
use crate::region::{Level, RegionCode, StationCode};

const HOUR_MS: u64 = 60 * 60 * 1_000;
const DAY_MS: u64 = 24 * HOUR_MS;

/// A calendar day: days since 1970-01-01, independent of the time zone.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Day(pub u32);

/// `YYYY-MM-DD`, at most `9999-12-31`. The text enters the replicated state, so it must never change.
impl core::fmt::Display for Day {
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        let elapsed = SignedDuration::from_hours(24 * i64::from(self.0));
        write!(formatter, "{}", civil::date(1970, 1, 1).saturating_add(elapsed))
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Zone {
    /// WIB, seven hours ahead of UTC.
    West,
    /// WITA, eight hours ahead of UTC.
    Central,
    /// WIT, nine hours ahead of UTC.
    East,
}

impl Zone {
    /// The time zone of a region's province. The nation and stations abroad use the capital's zone.
    pub fn of(region: RegionCode) -> Self {
        let province = region.ancestry().find(|above| above.level() == Level::Province);
        match province.map(RegionCode::number) {
            Some(51..=53 | 63..=65 | 71..=76) => Self::Central,
            Some(81 | 82 | 91..=97) => Self::East,
            _ => Self::West,
        }
    }

    /// The zone's abbreviation.
    pub const fn name(self) -> &'static str {
        match self {
            Self::West => "WIB",
            Self::Central => "WITA",
            Self::East => "WIT",
        }
    }

    /// Hours ahead of UTC.
    pub const fn hours(self) -> u8 {
        match self {
            Self::West => 7,
            Self::Central => 8,
            Self::East => 9,
        }
    }

    /// The moment at which the zone's clocks show `hour`:00 on `day`; `None` if that is before 1970.
    pub fn hour(self, day: Day, hour: u8) -> Option<LogTime> {
        let as_if_utc = u64::from(day.0) * DAY_MS + u64::from(hour) * HOUR_MS;
        as_if_utc.checked_sub(u64::from(self.hours()) * HOUR_MS).map(LogTime)
    }
}

/// The moment at which a station's local clock shows `hour`:00 on `day`. `None` for stations abroad, which vote on
/// other days.
pub fn local_hour(station: StationCode, day: Day, hour: u8) -> Option<LogTime> {
    if station.abroad() {
        return None;
    }
    Zone::of(station.village()).hour(day, hour)
}

#[cfg(test)]
mod tests {
    use super::{Day, local_hour};
    use crate::ids::LogTime;
    use crate::region::StationCode;

    #[test]
    fn day_is_written_as_a_date_up_to_the_year_9999() {
        for (day, text) in
            [(0, "1970-01-01"), (19_782, "2024-02-29"), (2_932_895, "9999-12-30"), (u32::MAX, "9999-12-31")]
        {
            assert_eq!(alloc::format!("{}", Day(day)), text);
        }
    }

    #[test]
    fn local_hour_follows_station_time_zone() {
        // `Day(19_767)` is 14 February 2024.
        let at = |code| local_hour(StationCode::parse(code).unwrap(), Day(19_767), 13);
        assert_eq!(at("3175091001087"), Some(LogTime(1_707_890_400_000)));
        assert_eq!(at("5104042004002"), Some(LogTime(1_707_886_800_000)));
        assert_eq!(at("9101012001001"), Some(LogTime(1_707_883_200_000)));
        assert_eq!(at("9949010001001"), None);
    }
}
