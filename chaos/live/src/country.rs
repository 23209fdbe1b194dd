//! Numbers the stations and forms of the sample country, so that a checker can identify each write.
//!
//! Invariant: each number maps to one form that passes every rule, and numbers below 7,168,000 map to distinct forms.

use api_contract::dto::batch::BatchItem;
use api_contract::dto::form::Form;
use api_contract::dto::master::{RegionEntry, RegionsBody, StationEntry};
use api_contract::dto::submission::TallyBody;
use chaos_checkers::steps;
pub(super) use kit::country::CONTEST;
use kit::country::VILLAGES;
pub(super) use kit::form::OPTIONS;
use kit::form::{self, ROLL};
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

use super::{RunError, harness};

/// Default number of stations. The stations that officers write to are all among them.
pub(super) const STATIONS: u64 = 264;
/// Exclusive upper bound for the votes of one option.
const VOTES: u64 = 80;
/// Number of distinct ways to assign votes to the three options. The votes repeat after this many forms, so later forms
/// use a different number of returned ballots to stay distinct.
const TRIPLES: u64 = VOTES * VOTES * VOTES;
/// A form has fewer returned ballots than this, so used plus returned ballots never exceed the ballots received.
const RETURNED: u64 = 14;
/// Names of all regions, parents first. They differ enough that a name with one letter missing is still unambiguous.
const NAMES: [(&str, &str); 15] = [
    ("31", "JAKARTA"),
    ("32", "PRIANGAN"),
    ("3101", "KEPULAUAN"),
    ("3201", "BOGOR"),
    ("3202", "SUKABUMI"),
    ("310101", "TIDUNG"),
    ("310102", "KELAPA"),
    ("320101", "CIBINONG"),
    ("320201", "WARUNGKIARA"),
    ("3101011001", "PANGGANG"),
    ("3101011002", "UNTUNG JAWA"),
    ("3101021001", "HARAPAN"),
    ("3201011001", "PAKANSARI"),
    ("3201011002", "NANGGEWER"),
    ("3202011001", "CITEPUS"),
];

/// The code of station `number`. Station numbers start at 0.
pub(super) fn station(number: u64) -> String {
    let village = usize::try_from(number).ok().and_then(|number| VILLAGES.get(number % 6));
    let place = number / 6 + 1;
    format!("{}{place:03}", village.map_or("", |(code, _)| code))
}

pub(super) fn number_of_station(code: &str) -> Option<u64> {
    let (village, place) = code.split_at_checked(10)?;
    let village = VILLAGES.iter().position(|(known, _)| *known == village)?;
    let above = place.parse::<u64>().ok()?.checked_sub(1)?.checked_mul(6)?;
    above.checked_add(u64::try_from(village).ok()?)
}

fn name_of(code: &str) -> &'static str {
    NAMES.iter().find(|(known, _)| *known == code).map_or("", |(_, name)| name)
}

/// Search queries, each with the code that it must find. A query is a name, a name with a letter missing, a code, or a
/// station's village and number.
pub(super) fn searches() -> Vec<(String, String)> {
    let mut searches = Vec::new();
    for (code, name) in NAMES {
        // Simulate a typo by dropping the third letter: people rarely mistype the first two.
        let typed: String = name.chars().take(2).chain(name.chars().skip(3)).collect();
        searches.extend([name, &typed, code].map(|text| (text.to_lowercase(), code.to_owned())));
    }
    for number in 0..STATIONS {
        let code = station(number);
        let Some((village, place)) = code.split_at_checked(10) else { continue };
        let place = place.trim_start_matches('0');
        searches.push((format!("{} TPS {place}", name_of(village)), code.clone()));
        searches.push((code.clone(), code));
    }
    searches
}

/// The request body that defines all regions and the first `stations` stations.
pub(super) fn regions(stations: u64) -> RegionsBody {
    let regions =
        NAMES.map(|(code, name)| RegionEntry { code: code.to_owned(), name: name.to_owned() }).into();
    RegionsBody { regions, stations: (0..stations).map(station).map(station_entry).collect() }
}

/// The definition of an ordinary station.
pub(super) fn station_entry(code: String) -> StationEntry {
    StationEntry { code, kind: "home".to_owned(), name: None, registered: Some(ROLL) }
}

/// The definition of a region that is named after its code.
pub(super) fn region_entry(code: String) -> RegionEntry {
    RegionEntry { name: format!("WILAYAH {code}"), code }
}

/// Form `number` as an item of a batch, with a new idempotency key.
pub(super) fn batch_item(station: String, if_revision: u32, number: u64) -> Result<BatchItem, RunError> {
    let TallyBody { form, confirm, reason, attachments, observed_at, count_kind } = body(number)?;
    let key = Uuid::new_v4().to_string();
    let contest = CONTEST.to_owned();
    Ok(BatchItem {
        key,
        contest,
        station,
        if_revision,
        form,
        confirm,
        reason,
        attachments,
        observed_at,
        count_kind,
    })
}

/// The form's digest, as `docs/reference/log.md` defines it.
pub(super) fn digest(form: &Form) -> Result<[u8; 32], RunError> {
    let mut canonical = serde_json::to_value(form).map_err(harness)?;
    canonical.sort_all_objects();
    Ok(Sha256::digest(canonical.to_string()).into())
}

/// The votes on form `number`, in ballot order.
pub(super) fn votes(number: u64) -> [u64; 3] {
    [1, VOTES, VOTES * VOTES].map(|power| number / power % VOTES)
}

/// The votes on a form that a node returned, in ballot order.
pub(super) fn votes_of(form: &Form) -> [u64; 3] {
    OPTIONS.map(|option| form.votes.of(option).unwrap_or_default())
}

/// Recovers the form number from a form that a node returned.
pub(super) fn number_of(form: &Form) -> u64 {
    let returned = form.ballots.as_ref().map_or(0, |ballots| u64::from(ballots.returned));
    votes_of(form)
        .into_iter()
        .rev()
        .fold(returned, |number, digit| number.saturating_mul(VOTES).saturating_add(digit))
}

/// Whether replacing form number `old` by form number `new` is a large change (R27).
pub(super) fn is_large_change(old: u64, new: u64) -> bool {
    steps::is_large_change(votes(old), votes(new))
}

/// Codes of all regions. The nation is last.
pub(super) fn region_codes() -> Vec<String> {
    NAMES.into_iter().map(|(code, _)| code).chain(["0"]).map(str::to_owned).collect()
}

pub(super) fn body(number: u64) -> Result<TallyBody, RunError> {
    let small = |count: u64| u32::try_from(count).unwrap_or_default();
    let form = form::of_votes(votes(number).map(small), 0);
    let mut body: TallyBody = serde_json::from_value(form::body(&form)).map_err(harness)?;
    if let Some(ballots) = &mut body.form.ballots {
        ballots.returned = small(number / TRIPLES % RETURNED);
        ballots.unused -= ballots.returned;
    }
    Ok(body)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn correction_is_large_if_many_votes_or_the_winner_change() {
        let number =
            |votes: [u64; 3]| votes.into_iter().rev().fold(0, |number, digit| number * VOTES + digit);
        let large = |old, new| is_large_change(number(old), number(new));
        assert!(!large([42, 59, 2], [42, 69, 2]) && !large([79, 0, 60], [79, 0, 10]));
        assert!(
            large([79, 0, 60], [79, 0, 9])
                && large([42, 41, 2], [41, 42, 2])
                && large([42, 42, 2], [42, 41, 2])
        );
    }

    #[test]
    fn regions_have_unique_searchable_names() {
        let names: std::collections::BTreeSet<&str> = NAMES.into_iter().map(|(_, name)| name).collect();
        assert_eq!(names.len(), NAMES.len());
        let regions = VILLAGES.iter().flat_map(|(village, _)| [2, 4, 6, 10].map(|digits| &village[..digits]));
        let codes: std::collections::BTreeSet<&str> = NAMES.into_iter().map(|(code, _)| code).collect();
        assert_eq!(codes, regions.collect());
        let searches = searches();
        let means = |text: &str| searches.iter().find(|(query, _)| query == text).map(|(_, code)| &**code);
        assert_eq!(means("jaarta"), Some("31"));
        assert_eq!(means("PANGGANG TPS 44"), Some("3101011001044"));
    }

    #[test]
    fn synthetic_stations_and_forms_round_trip_through_integer_ids() {
        let codes: std::collections::BTreeSet<String> = (0..STATIONS).map(station).collect();
        assert_eq!(codes.len(), 264);
        assert!((0..STATIONS).all(|number| number_of_station(&station(number)) == Some(number)));
        assert_eq!((number_of_station("31"), number_of_station("3101011001000")), (None, None));
        assert!(codes.contains("3101011001001") && codes.contains("3202011001044"), "{codes:?}");
        let forms: std::collections::BTreeSet<[u64; 3]> = (0..10_000).map(votes).collect();
        assert_eq!(forms.len(), 10_000);
        assert_eq!(votes_of(&body(81).unwrap().form), votes(81));
        assert!(
            [1, 79, 80, 6_400, 12_345, 512_000, 7_167_999]
                .iter()
                .all(|number| number_of(&body(*number).unwrap().form) == *number)
        );
    }
}
