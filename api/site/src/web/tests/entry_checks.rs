//! Property: the entry app flags a form as the server does, with the same severities, boxes and words.

use std::collections::BTreeSet;

use api_contract::dto::contests::Contest as ContestBody;
use api_contract::dto::flags::{Flag, Subject};
use api_contract::dto::form::Form as FormBody;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};
use tally::contest::{Contest, Exemption};
use tally::form::{Field, Form};
use tally::rules::{self, Circumstances, RuleId};
use tally::sample;
use tally::station::{Station, StationKind};

use super::script;

const CASES: usize = 5_000;
/// The rules that need only the form, its contest and its station, and that can stop or hold a form.
const RULES: [u8; 13] = [7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 21, 29];

const CHECK: &str = r#"
import { check } from "./src/web/entry/checks.js";
import { valuesOf } from "./src/web/entry/shape.js";
const answer = ([form, definition, station, short_form]) => {
  const contest = { ...definition, short_form };
  return check(valuesOf(form, contest), contest, station);
};
"#;

fn boxes(form: &mut Form) -> Vec<&mut u32> {
    let (turnout, ballots) = (form.turnout.as_mut().unwrap(), form.ballots.as_mut().unwrap());
    let rows = [&mut turnout.dpt, &mut turnout.dptb, &mut turnout.dpk, &mut turnout.total];
    let rows = rows.into_iter().chain(&mut form.registered).chain(&mut form.disabled);
    rows.flat_map(|row| [&mut row.male, &mut row.female, &mut row.total])
        .chain([&mut ballots.received, &mut ballots.used, &mut ballots.returned, &mut ballots.unused])
        .chain(&mut form.votes)
        .chain(form.valid.iter_mut().chain(&mut form.invalid).chain(&mut form.total))
        .collect()
}

/// A sound form with up to three misread boxes.
fn forms() -> impl Strategy<Value = Form> {
    let counts = prop_oneof![1 => Just([0; 5]), 19 => [0..200_u32, 0..120, 0..20, 0..10, 0..80]];
    let misread = prop_oneof![Just(0_u32), 0..60_u32, 295..310_u32, 0..1_000_u32];
    (counts, prop::collection::vec((0..28_usize, misread), 0..4)).prop_map(|(counts, errors)| {
        let mut form = sample::form(&counts[..3], counts[3], counts[4]);
        for (position, count) in errors {
            *boxes(&mut form)[position] = count;
        }
        form
    })
}

fn contests() -> impl Strategy<Value = Contest> {
    let exemption =
        (select(&RULES[..]), select(&["0", "11", "110101", "1102", "99"][..])).prop_map(|(rule, region)| {
            Exemption { rule: RuleId::new(rule).unwrap(), region: sample::region(region) }
        });
    (select(&["ppwp", "pkwkk"][..]), prop::collection::vec(exemption, 0..3))
        .prop_map(|(kind, exemptions)| Contest { kind: kind.into(), exemptions, ..sample::contest() })
}

fn stations() -> impl Strategy<Value = Station> {
    let registered = prop::option::of(prop_oneof![1 => Just(0_u32), 9 => 100..400_u32]);
    (select(&StationKind::ALL[..]), registered).prop_map(|(kind, registered)| Station {
        code: sample::station("1101012001003"),
        kind,
        name: None,
        registered,
        index: 1,
        withdrawal: None,
    })
}

/// What the app sends of a form if the contest has chosen the short one.
fn shortened(form: Form) -> Form {
    let valid = form.votes.iter().sum::<u32>();
    let total = form.invalid.map(|invalid| valid + invalid);
    Form { votes: form.votes, valid: Some(valid), invalid: form.invalid, total, ..Form::default() }
}

/// The order of a flag's boxes has no meaning. For R16 and R29 the app also quotes the register, which a stored flag cannot.
fn comparable(flags: &Value) -> Vec<(&Value, &Value, Option<&str>, BTreeSet<&str>)> {
    let flags = flags.as_array().unwrap().iter();
    flags
        .map(|flag| {
            let fields = flag["fields"].as_array().unwrap().iter().map(|field| field.as_str().unwrap());
            let message = flag["message"].as_str().unwrap().split(" di daftar ").next();
            (&flag["rule"], &flag["severity"], message, fields.collect())
        })
        .collect()
}

#[test]
#[ignore = "needs node"]
fn script_of_the_entry_app_agrees_with_the_rules() {
    let mut runner = TestRunner::deterministic();
    let mut broken = BTreeSet::new();
    let mut case = || {
        let (mut form, mut contest, station, is_short) =
            (forms(), contests(), stations(), prop::bool::weighted(0.2))
                .new_tree(&mut runner)
                .unwrap()
                .current();
        if is_short {
            form = shortened(form);
            contest.status.short_form = true;
            contest.status.spare_per_mille = (contest.kind == "pkwkk").then_some(25);
        }
        let circumstances = Circumstances { level: tally::LEVEL_NEWEST, ..Circumstances::default() };
        let mut flags = rules::check_in(&form, &contest, &station, circumstances);
        flags.retain(|flag| RULES.contains(&flag.rule.number()));
        // The app marks only the boxes that it shows.
        for flag in flags.iter_mut().filter(|_| is_short) {
            flag.fields.retain(|field| ![Field::VALID, Field::TOTAL].contains(field));
        }
        broken.extend(flags.iter().map(|flag| flag.rule.number()));
        let place = json!({"code": station.code.to_string(), "kind": station.kind.name(), "registered": station.registered});
        let flags = Flag::all(&flags, Subject { form: &form, contest: &contest, station: &station });
        (json!([FormBody::of(&form, &contest), ContestBody::of(&contest), place, is_short]), json!(flags))
    };
    let (inputs, expected): (Vec<Value>, Vec<Value>) = std::iter::repeat_with(&mut case).take(CASES).unzip();
    assert_eq!(Vec::from_iter(broken), RULES, "the cases must break every rule");
    for ((input, expected), found) in inputs.iter().zip(&expected).zip(script::answers(CHECK, &inputs)) {
        assert_eq!(comparable(&found), comparable(expected), "{input}");
    }
}
