//! Property: after any history, every outlet agrees with an independent model on votes, progress, figures and notices.
//!
//! `checks` has one case for each [`Outlet`], so a new outlet does not compile until it has joined this test. `votes`
//! reads each party's total and boxes from the rendered pages and files.

mod checks;
mod histories;
mod model;
mod votes;
mod wording;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use api_reads::fixture::ModelView;
use api_reads::ports::StateView;
use api_reads::standing::Outlet;
use api_reads::{elections, results};
use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestRunner};
use serde_json::{Value, json};
use tally::ids::ContestId;
use tally::model::Model;
use tally::region::RegionCode;
use tally::sample::region;

use self::model::Expected;
use super::script;

const SUBJECTS: [&str; 7] = ["ppwp", "pdpr", "pdpr-1101", "pdpr", "pkwkp-11", "pkwkp", "pdpr-1201"];
const REGIONS: [&str; 7] = ["0", "11", "1101012001", "0", "1101012002", "1101", "12"];

/// One contest in one region, at one moment of a history.
pub(super) struct Case {
    view: Arc<dyn StateView>,
    id: ContestId,
    code: RegionCode,
    expected: Expected,
}

/// Calls `check` at many moments of seeded histories.
fn for_each_case(check: impl Fn(Case)) {
    let visit = |states: Vec<(Model, u64)>| {
        for (turn, (model, index)) in states.into_iter().enumerate() {
            let view: Arc<dyn StateView> = Arc::new(ModelView::new(model.rows().clone(), index, 0, ""));
            // The two strides differ, so that the turns reach every pair of subject and region.
            let turn = turn + usize::try_from(index).unwrap();
            for (subject, place) in [(turn, turn / 7), (0, turn)] {
                let (id, code) =
                    (ContestId::parse(SUBJECTS[subject % 7]).unwrap(), region(REGIONS[place % 7]));
                if let Some(expected) = Expected::of(model.rows(), id, code) {
                    check(Case { view: Arc::clone(&view), id, code, expected });
                }
            }
        }
        Ok(())
    };
    let runner = |cases| {
        let (rng_seed, failure_persistence) = (RngSeed::Fixed(1), None);
        TestRunner::new(ProptestConfig {
            cases,
            rng_seed,
            failure_persistence,
            max_shrink_iters: 0,
            ..ProptestConfig::default()
        })
    };
    runner(32).run(&histories::steps(), |history| visit(histories::play(&history))).unwrap();
    let bytes = prop::collection::vec(any::<u8>(), 1_500);
    runner(4).run(&bytes, |bytes| visit(histories::play_fuzzed(&bytes))).unwrap();
}

#[test]
fn every_outlet_agrees_with_the_model() {
    let seen = RefCell::new(BTreeSet::new());
    for_each_case(|case| {
        seen.borrow_mut().extend(case.expected.situations());
        for outlet in Outlet::ALL {
            checks::check(*outlet, &case);
        }
    });
    let seen = Vec::from_iter(seen.into_inner());
    let all = "closed, demo, disqualified, dissolved, held beside counted, leader, partial, partial figure, party list, \
        party list beside held, party list of a station, party list with void votes, rehearsal, \
        turnout by votes, unknown figure, unofficial, voter list of 0";
    assert_eq!(seen.join(", "), all, "the histories must reach every situation");
}

/// The kiosk's sheet for a pair of response and contest.
const KIOSK: &str = r#"
import { regionSheet, stationSheet } from "./src/web/kiosk/kiosk-sheet.js";
const answer = ([body, contest]) => body.station ? stationSheet({ code: body.station }, body, contest, []) : regionSheet(body, contest, []);
"#;

#[test]
#[ignore = "needs node"]
fn script_of_the_kiosk_agrees_with_the_model() {
    let cases = RefCell::new((Vec::new(), Vec::new()));
    for_each_case(|Case { view, id, code, mut expected }| {
        let contest = elections::find(&*view, &id).unwrap().unwrap();
        let body = results::read(&*view, Outlet::Results, &contest, code).unwrap();
        let options = contest.options.iter();
        let options = options
            .map(|one| json!({"id": one.id, "name": one.name, "order": one.order, "party": one.party}));
        let labels = api_reads::profiles::labels(&*view, &contest).unwrap();
        let ballot = json!({
            "id": id.as_str(), "name": contest.name, "options": options.collect::<Value>(), "labels": labels,
        });
        for (station, own) in std::mem::take(&mut expected.station_votes) {
            let station =
                api_reads::closed::ContestView::of(&*view, &contest).station(station).unwrap().unwrap();
            let body = api_reads::stations::read_tally(&*view, &contest, &station).unwrap();
            cases.borrow_mut().extend([(json!([body, ballot]), own)]);
        }
        cases.borrow_mut().extend([(json!([body, ballot]), expected)]);
    });
    let (inputs, expected): (Vec<Value>, Vec<Expected>) = cases.into_inner();
    let sheets = script::answers(KIOSK, &inputs);
    for (sheet, expected) in sheets.iter().zip(&expected) {
        votes::kiosk(sheet, expected);
        if sheet["kind"] == "region" {
            checks::kiosk(sheet, expected);
        }
    }
}
