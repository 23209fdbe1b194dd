//! The names of contests, as ballots print them.

use api_contract::dto::contests::Contest;
use tally::election::Kind;
use tally::region::{Level, RegionCode};

/// Within a province, the numbers of cities begin here. Those of regencies are lower.
pub(crate) const CITY_FIRST: u64 = 71;
/// Words that stay in capitals.
const ACRONYMS: [&str; 7] = ["DKI", "DI", "DIY", "DK", "NTB", "NTT", "PSU"];

/// The name of the contest in a constituency. `region` is any region of it, and tells a city from a regency.
pub(crate) fn contest_name(kind: &Kind, constituency: &str, region: Option<RegionCode>) -> String {
    let regency = region.and_then(|region| region.ancestry().find(|above| above.level() == Level::Regency));
    let (office, prefixes): (&str, &[&str]) = match (kind.id, regency) {
        ("pkwkp", _) => ("Gubernur", &["provinsi ", "prov. "]),
        ("pkwkk", Some(regency)) if regency.number() % 100 >= CITY_FIRST => ("Wali Kota", &["kota "]),
        ("pkwkk", Some(_)) => ("Bupati", &["kabupaten ", "kab. ", "kab "]),
        _ => return format!("{} {constituency}", kind.name),
    };
    let without = |prefix: &&str| {
        let (start, rest) = constituency.split_at_checked(prefix.len())?;
        start.eq_ignore_ascii_case(prefix).then_some(rest)
    };
    let place = in_title_case(prefixes.iter().find_map(without).unwrap_or(constituency));
    format!("{office} dan Wakil {office} {place}")
}

/// The name that a contest gets today, if it has the one that release 0.4.0 made of its kind and constituency.
pub(crate) fn renewed_name(stored: &Contest) -> Option<String> {
    let kind = Kind::of(&stored.kind)?;
    let constituency = stored.name.strip_prefix(kind.name)?.strip_prefix(' ')?;
    Some(contest_name(kind, constituency, stored.regions.first().and_then(|code| RegionCode::parse(code))))
}

/// Turns `KOTA PADANG PANJANG` into `Kota Padang Panjang`. A name that has a small letter stays as it is.
pub(crate) fn in_title_case(name: &str) -> String {
    if name.contains(char::is_lowercase) {
        return name.to_owned();
    }
    let cased = |part: &str| {
        let word = part.trim_end_matches(|letter: char| !letter.is_alphabetic());
        if ACRONYMS.contains(&word) || word.chars().all(|letter| "IVX".contains(letter)) {
            return part.to_owned();
        }
        let capitals = usize::from(word != "DAN");
        let small = part.chars().skip(capitals).flat_map(char::to_lowercase);
        part.chars().take(capitals).chain(small).collect()
    };
    name.split_inclusive([' ', '-', '(', '.', '/']).map(cased).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn regional_contests_name_both_offices_and_the_place_once() {
        for (kind, constituency, region, name) in [
            ("pkwkk", "KOTA PADANG PANJANG", "1374", "Wali Kota dan Wakil Wali Kota Padang Panjang"),
            ("pkwkk", "Kotamobagu", "717401", "Wali Kota dan Wakil Wali Kota Kotamobagu"),
            ("pkwkk", "Kab. Lima Puluh Kota", "1307", "Bupati dan Wakil Bupati Lima Puluh Kota"),
            ("pkwkk", "KOTA BARU", "6302", "Bupati dan Wakil Bupati Kota Baru"),
            ("pkwkk", "PANGKAJENE DAN KEPULAUAN", "7310", "Bupati dan Wakil Bupati Pangkajene dan Kepulauan"),
            ("pkwkp", "PROVINSI DKI JAKARTA", "31", "Gubernur dan Wakil Gubernur DKI Jakarta"),
            ("pdpr", "ACEH II", "1108", "DPR ACEH II"),
        ] {
            assert_eq!(contest_name(Kind::of(kind).unwrap(), constituency, RegionCode::parse(region)), name);
        }
    }
}
