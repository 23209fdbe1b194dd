//! Parses a time as an operator writes it.
//!
//! Invariant: a time without a zone is refused. Indonesia has three, and a server usually runs in a fourth.

use node_setup::text;
use tally::calendar::Zone;
use tally::ids::LogTime;

/// Accepts RFC 3339, and also a day-first date, dots in the time, no seconds, and a zone's name.
pub(super) fn parse(typed: &str) -> Result<LogTime, String> {
    rfc_3339(typed).and_then(|time| api_contract::dto::text::parse_time(&time)).ok_or_else(|| {
        text!(
            "tulis tanggal, jam dan zona, misalnya \"2029-02-14 19:30 WIB\" atau 2029-02-14T12:30:00Z",
            "write date, time and zone, such as \"2029-02-14 19:30 WIB\" or 2029-02-14T12:30:00Z"
        )
    })
}

fn rfc_3339(typed: &str) -> Option<String> {
    let typed = typed.trim().to_ascii_uppercase();
    let (date, rest) = typed.split_once([' ', 'T', ','])?;
    let (year, month, day) = match date.split(['-', '/', '.']).collect::<Vec<_>>()[..] {
        [year, month, day] | [day, month, year] if year.len() == 4 => (year, month, day),
        _ => return None,
    };
    let rest = rest.trim_start();
    let (time, zone) =
        rest.split_at(rest.find(|letter: char| !letter.is_ascii_digit() && !":.".contains(letter))?);
    let time = if time.contains(':') { time.to_owned() } else { time.replacen('.', ":", 2) };
    let (hour, minutes) = time.split_once(':')?;
    Some(format!("{year}-{month:0>2}-{day:0>2}T{hour:0>2}:{minutes}{}", offset(zone.trim())?))
}

fn offset(zone: &str) -> Option<String> {
    if let Some(named) =
        [Zone::West, Zone::Central, Zone::East].into_iter().find(|named| named.name() == zone)
    {
        return Some(format!("+{:02}", named.hours()));
    }
    let number = ["UTC", "GMT", "Z"].into_iter().find_map(|name| zone.strip_prefix(name)).unwrap_or(zone);
    if number.is_empty() {
        return (!zone.is_empty()).then(|| "Z".to_owned());
    }
    let (sign, hours) =
        number.split_at_checked(1).filter(|(sign, hours)| "+-".contains(sign) && !hours.is_empty())?;
    Some(format!("{sign}{hours:0>2}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_spellings_give_the_same_time() {
        for typed in [
            "2029-02-04T02:30:00Z",
            "2029-02-04T02:30:00.000Z",
            "2029-02-04 02:30 UTC",
            "2029-02-04T09:30:00+07:00",
            "2029-02-04 09:30:00 +0700",
            "2029-02-04 09:30 GMT+7",
            "2029-02-04 09:30 WIB",
            " 2029-02-04  09:30:00wib ",
            "4/2/2029, 9.30 WIB",
            "04-02-2029 10.30.00 WITA",
            "2029-02-04 11:30 WIT",
        ] {
            let time = parse(typed).map(api_contract::dto::text::time);
            assert_eq!(time.as_deref(), Ok("2029-02-04T02:30:00.000Z"), "{typed}");
        }
    }

    #[test]
    fn ambiguous_or_impossible_times_are_refused() {
        for typed in [
            "",
            "19:30 WIB",
            "2029-02-14",
            "2029-02-14 WIB",
            "2029-02-14 19:30",
            "2029-02-14 19:30 +",
            "2029-02-14 7:30 PM",
            "2029-02-14 19:30 CET",
            "14/02/29 19:30 WIB",
            "02/14/2029 19:30 WIB",
            "2029-02-30 19:30 WIB",
            "1969-01-01 00:00 UTC",
            "2029-02-14 19:30 \u{2212}07",
        ] {
            assert!(parse(typed).is_err(), "{typed}");
        }
    }
}
