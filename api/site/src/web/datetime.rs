//! Formats times in Indonesian: `14 Februari 2024 15.50.03 WIB`.
//!
//! The time zone follows from the region's code, so all nodes produce the same text.

use api_contract::dto::text::parse_time;
use jiff::tz::{Offset, TimeZone};
use jiff::{Timestamp, Zoned};
use tally::calendar::Day;
pub(super) use tally::calendar::Zone;
use tally::ids::LogTime;
use tally::region::{RegionCode, StationCode};

const MONTHS: [&str; 12] = [
    "Januari",
    "Februari",
    "Maret",
    "April",
    "Mei",
    "Juni",
    "Juli",
    "Agustus",
    "September",
    "Oktober",
    "November",
    "Desember",
];

/// Formats a log time, or a dash if it is unset.
pub(super) fn format(time: LogTime, zone: Zone) -> String {
    formatted(time, zone, "%H.%M.%S")
}

/// Formats an API timestamp in the time zone of a region or station.
pub fn when(time: &str, place: &str) -> String {
    let region = StationCode::parse(place).map(StationCode::village).or_else(|| RegionCode::parse(place));
    let zone = Zone::of(region.unwrap_or(RegionCode::NATION));
    parse_time(time).map_or_else(|| time.to_owned(), |time| format(time, zone))
}

/// Like [`format()`], without seconds.
pub(super) fn format_minute(time: LogTime, zone: Zone) -> String {
    formatted(time, zone, "%H.%M")
}

/// Formats a time with a `strftime` pattern, without adding the date or the zone's name.
pub(super) fn clock(time: LogTime, zone: Zone, pattern: &str) -> String {
    local(time, zone).map_or_else(|| "\u{2013}".to_owned(), |local| local.strftime(pattern).to_string())
}

/// The time from `begin` to `end`. Zero if `end` is earlier, as after a clock was set back.
pub(super) const fn elapsed_ms(begin: LogTime, end: LogTime) -> u64 {
    end.0.saturating_sub(begin.0)
}

/// At most `count_max` labelled ticks for a time axis from `begin` to `end`. They fall on round local times, such as
/// full hours. `separator` stands between hours and minutes.
pub(super) fn ticks(
    (begin, end): (LogTime, LogTime),
    zone: Zone,
    count_max: u64,
    separator: char,
) -> Vec<(LogTime, String)> {
    const DAY_S: u64 = 86_400;
    const STEPS_S: [u64; 15] = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1_800, 3_600, 10_800, 21_600, 43_200];
    let span_s = elapsed_ms(begin, end) / 1_000 + 1;
    let days = || span_s.div_ceil(DAY_S * count_max) * DAY_S;
    let step_s = STEPS_S.into_iter().find(|step| span_s <= step * count_max).unwrap_or_else(days);
    let pattern = match step_s {
        ..60 => format!("%H{separator}%M{separator}%S"),
        60..DAY_S => format!("%H{separator}%M"),
        DAY_S.. => "%-d/%-m".to_owned(),
    };
    let (step, offset) = (step_s * 1_000, u64::from(zone.hours()) * 3_600_000);
    let times =
        (0..count_max).map(|turn| LogTime(((begin.0 + offset).div_ceil(step) + turn) * step - offset));
    times.take_while(|time| *time <= end).map(|time| (time, clock(time, zone, &pattern))).collect()
}

fn local(time: LogTime, zone: Zone) -> Option<Zoned> {
    let timestamp = Timestamp::from_millisecond(i64::try_from(time.0).ok().filter(|ms| *ms > 0)?).ok()?;
    Some(timestamp.to_zoned(TimeZone::fixed(Offset::from_hours(i8::try_from(zone.hours()).ok()?).ok()?)))
}

/// Formats a calendar day: `14 Februari 2024`.
pub(super) fn day(day: Day) -> String {
    Zone::West
        .hour(day, 12)
        .and_then(|noon| local(noon, Zone::West))
        .map(|local| date(&local))
        .unwrap_or_default()
}

fn date(local: &Zoned) -> String {
    let month = usize::try_from(local.month() - 1).ok().and_then(|place| MONTHS.get(place));
    format!("{} {} {}", local.day(), month.copied().unwrap_or_default(), local.year())
}

fn formatted(time: LogTime, zone: Zone, clock: &str) -> String {
    let Some(local) = local(time, zone) else { return "\u{2013}".to_owned() };
    format!("{} {} {}", date(&local), local.strftime(clock), zone.name())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ELECTION_NIGHT: LogTime = LogTime(1_707_900_603_999);

    #[test]
    fn time_is_formatted_in_the_zone_of_its_region() {
        let at = |code: &str| format(ELECTION_NIGHT, Zone::of(RegionCode::parse(code).unwrap()));
        assert_eq!(at("0"), "14 Februari 2024 15.50.03 WIB");
        assert_eq!(at("3175"), "14 Februari 2024 15.50.03 WIB");
        assert_eq!(at("99"), "14 Februari 2024 15.50.03 WIB");
        assert_eq!(at("517101"), "14 Februari 2024 16.50.03 WITA");
        assert_eq!(at("9471011001"), "14 Februari 2024 17.50.03 WIT");
    }

    #[test]
    fn axis_ticks_fall_on_round_local_times() {
        let labels = |span_s: u64| {
            let ticks =
                ticks((ELECTION_NIGHT, LogTime(ELECTION_NIGHT.0 + span_s * 1_000)), Zone::West, 4, '.');
            ticks.into_iter().map(|(_, label)| label).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(labels(100), "15.50.30 15.51.00 15.51.30");
        assert_eq!(labels(10 * 3_600), "18.00 21.00 00.00");
        assert_eq!(labels(3 * 86_400), "15/2 16/2 17/2");
        assert_eq!(labels(0), "");
    }

    #[test]
    fn unset_or_invalid_time_is_shown_as_a_dash() {
        assert_eq!(format(LogTime(0), Zone::West), "\u{2013}");
        assert_eq!(format(LogTime(u64::MAX), Zone::West), "\u{2013}");
    }
}
