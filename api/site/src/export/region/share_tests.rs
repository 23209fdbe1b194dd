//! Property: after any sequence of commands, each percentage on a page or in an export is computed only from the forms
//! that give both the numerator and the denominator.

use api_reads::fixture::{Country, form, ppwp, station_codes};
use api_reads::ports::{Queries as _, StateView};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::Value;
use tally::amendment::Amendment;
use tally::command::{Command, FormStep};
use tally::form::{Form, People};
use tally::region::{RegionCode, StationCode};
use tally::sample::ADMIN;
use tally::station::{CountKind, Submission};

use super::Format;
use super::tests::file;
use crate::web::{Conditions, Target, render};

/// Number of stations that the test uses. The stations are in three villages. Two villages share a district, and the
/// third is in another province.
const STATIONS: usize = 9;

/// Builds an incomplete form. The bits of `parts` choose which fields are missing. If `parts` is 248 or more, the form
/// has only 40 registered voters, so its turnout can exceed 100 %.
fn partial_form(votes: [u32; 3], parts: u8) -> Form {
    let (whole, has) = (form(votes), |bit: u8| parts & (1 << bit) == 0);
    let registered =
        if parts >= 248 { Some(People { male: 20, female: 20, total: 40 }) } else { whole.registered };
    Form {
        registered: registered.filter(|_| has(0)),
        turnout: whole.turnout.filter(|_| has(1)),
        invalid: whole.invalid.filter(|_| has(2) || has(3)),
        total: whole.total.filter(|_| has(4) || has(5)),
        ..whole
    }
}

/// Converts a random step of the property test to a command, which the state machine may refuse.
fn command(view: &dyn StateView, (kind, place, votes, parts): (u8, usize, [u32; 3], u8)) -> Command {
    let (station, reason) = (station_codes()[place], "uji".to_owned());
    let revision = view.tally(&ppwp(), station).unwrap().map_or(0, |tally| tally.revision);
    let count_kind = if kind == 0 { CountKind::Revote } else { CountKind::Regular };
    let (form, confirm) = (partial_form(votes, parts), tally::rules::RuleSet(u64::from(u32::MAX >> 2)));
    let submission =
        Submission { form, confirm, count_kind, reason: Some(reason.clone()), ..Submission::default() };
    let amend = |amendment| Command::Amend { amendment, reason: reason.clone() };
    let option = format!("10002{}", 5 + place % 3);
    let step = match kind {
        0..8 if revision == 0 => FormStep::Report { submission },
        0..8 => FormStep::Correct { revision, submission },
        8 => FormStep::Hold { revision, reason },
        9 | 10 => FormStep::Release { revision, reason },
        11 => return amend(Amendment::WithdrawStation { station, merged_into: None }),
        12 => return amend(Amendment::RestoreStation(station)),
        _ => {
            return amend(Amendment::SetDisqualified {
                contest: ppwp(),
                option,
                disqualified: parts % 3 > 0,
            });
        }
    };
    step.on(ppwp(), station)
}

/// Returns (turnout, registered voters) for each counted form that has both figures.
fn pairs(view: &dyn StateView, region: RegionCode) -> Vec<(u64, u64)> {
    let pair = |station: StationCode| {
        let form = view.tally(&ppwp(), station).unwrap().filter(|tally| tally.state.counted())?.form;
        Some((form.turnout?.total.total.into(), form.registered?.total.into()))
    };
    station_codes().into_iter().filter(|code| region.contains(code.village())).filter_map(pair).collect()
}

/// The percentages that appear in the HTML, in hundredths of a percent.
fn shares(html: &str) -> Vec<u64> {
    let before_signs = html
        .rsplit('%')
        .skip(1)
        .filter(|text| text.rsplit([' ', '>']).next().is_some_and(|word| word.contains(',')));
    let digits =
        before_signs.map(|text| text.rsplit(|letter: char| !letter.is_ascii_digit() && letter != ',').next());
    digits.filter_map(|digits| digits?.replace(',', "").parse().ok()).collect()
}

fn check(country: &Country, region: RegionCode) {
    let view = country.local().unwrap();
    let pairs = pairs(&*view, region);
    let (voted, registered) = pairs.iter().fold((0, 0), |sum, pair| (sum.0 + pair.0, sum.1 + pair.1));
    let has_overfull_form = pairs.iter().any(|(voted, registered)| voted > registered);
    for prefix in ["", "/sisip"] {
        let target = Target::parse(&format!("{prefix}/ppwp/{region}")).unwrap();
        let body = render(&*view, target, Conditions::quiet(0)).unwrap().unwrap().body;
        let html = str::from_utf8(&body).unwrap();
        assert!(has_overfull_form || shares(html).iter().all(|share| *share <= 10_000), "{html}");
        if let Some((_, rest)) = html.split_once("<dt>Pengguna hak pilih</dt>") {
            let expected = (voted * 20_000 + registered).checked_div(registered * 2);
            assert_eq!(shares(rest.split_once("</dd>").unwrap().0), Vec::from_iter(expected));
        }
    }
    let report: Value =
        serde_json::from_slice(&file(country, &region.to_string(), Format::Cdf, false)).unwrap();
    let units = report["GpUnit"].as_array().unwrap();
    assert_eq!(
        ["VotersParticipated", "VotersRegistered"].map(|name| units[0][name].as_u64().unwrap_or(0)),
        [voted, registered]
    );
    for unit in units {
        assert!(
            has_overfull_form || unit["VotersParticipated"].as_u64() <= unit["VotersRegistered"].as_u64(),
            "{unit}"
        );
    }
    for counts in report["Election"][0]["BallotCounts"].as_array().unwrap() {
        assert!(counts["BallotsRejected"].as_u64() <= counts["BallotsCast"].as_u64(), "{counts}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, rng_seed: RngSeed::Fixed(49), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn incomplete_forms_never_push_a_percentage_above_100(
        steps in prop::collection::vec((0..14_u8, 0..STATIONS, [0..90_u32, 0..90, 0..90], any::<u8>()), 10..30),
    ) {
        let country = Country::new();
        for level in 2..=tally::LEVEL_NEWEST {
            country.accept(tally::command::Principal::System, Command::RaiseLevel { level });
        }
        for step in steps {
            country.attempt(ADMIN, command(&*country.local().unwrap(), step));
            // Each check uses the percentage cache that earlier steps filled.
            station_codes()[step.1].village().ancestry().for_each(|region| check(&country, region));
        }
        prop_assert!(country.local().unwrap().ledger().unwrap().leaves > 0);
    }
}

#[test]
fn turnout_percentage_ignores_forms_without_a_registered_voter_count() {
    let (country, stations) = (Country::new(), station_codes());
    country.report(stations[0], form([100, 60, 45]));
    country.report(stations[1], Form { registered: None, ..form([90, 70, 45]) });
    let target = Target::parse("/ppwp/11").unwrap();
    let body = render(&*country.local().unwrap(), target, Conditions::quiet(0)).unwrap().unwrap().body;
    let html = str::from_utf8(&body).unwrap();
    assert!(html.contains("<dd>420 <small>75,00%</small> <small>dari 1 formulir"), "{html}");
}
