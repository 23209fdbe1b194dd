//! Sirekap's files for elections of governors, regents and mayors (Pilkada). Counts are under the JSON key `tungsura`.
//!
//! Invariant: a table entry has votes only if its region lies within a single contest. Other entries show only counting
//! progress.

use api_contract::dto::results::ResultChild;
use api_contract::dto::text::parse_time;
use api_contract::words::count_kind_label;
use serde_json::{Map, Value, json};
use tally::contest::Contest;
use tally::election::Election;
use tally::ids::ContestId;
use tally::region::{RegionCode, StationCode};

use super::fields::{percent, timestamp, votes};
use super::{lists, station};
use crate::ports::{ReadError, StateView};
use crate::results;

/// The ballot options of each contest, keyed by the code of the contest's region.
pub(super) fn options(election: &Election) -> Value {
    let contests = election.constituencies_in(RegionCode::NATION).iter().map(|part| &part.contest);
    Value::Object(contests.map(|contest| (contest.region().to_string(), lists::options(contest))).collect())
}

fn contest_containing(election: &Election, region: RegionCode) -> Option<&Contest> {
    election.only_contest_in(region).map(AsRef::as_ref).filter(|contest| contest.region().contains(region))
}

fn with_progress(mut line: Map<String, Value>, reported: u64, stations: u64) -> Map<String, Value> {
    let progress = json!({ "total": stations, "persen": percent(reported, stations), "progres": reported });
    line.insert("progres".to_owned(), progress);
    line
}

pub(super) fn sums(
    view: &dyn StateView,
    id: ContestId,
    region: RegionCode,
) -> Result<Option<Value>, ReadError> {
    let Some(election) = view.catalog().election(&id) else { return Ok(None) };
    let contest = contest_containing(election, region).unwrap_or(election.summary());
    let Some(page) = results::read(view, contest, region)? else { return Ok(None) };
    let mut table = Map::new();
    for child in &page.children {
        let (code, counts, reported, stations) = match child {
            ResultChild::Region(line) => {
                let code = RegionCode::parse(&line.code);
                let own = code.and_then(|code| Some((contest_containing(election, code)?, code)));
                let counts = match own {
                    _ if line.progress.reported == 0 => None,
                    Some((own, code)) if own.id != contest.id => {
                        results::read_sums(view, own, code)?.map(|page| votes(&page.totals))
                    }
                    _ => Some(votes(&line.totals)),
                };
                (&line.code, counts, line.progress.reported, line.progress.stations)
            }
            ResultChild::Station(line) => {
                (&line.code, line.totals.as_ref().map(votes), u64::from(line.revision > 0), 1)
            }
        };
        let mut line = with_progress(counts.unwrap_or_default(), reported, stations);
        line.extend([
            ("psu".to_owned(), json!(count_kind_label(child.count_kind()))),
            ("status_progress".to_owned(), json!(reported > 0)),
        ]);
        table.insert(code.clone(), Value::Object(line));
    }
    let (reported, stations) = (page.progress.reported, page.progress.stations);
    Ok(Some(json!({
        "mode": "hhcw",
        "tungsura": { "chart": with_progress(votes(&page.totals), reported, stations), "table": table },
        "psu": count_kind_label(None),
        "progres": { "total": stations, "progres": reported },
        "ts": timestamp(page.as_of.at.as_deref().and_then(parse_time), contest),
    })))
}

pub(super) fn form(
    view: &dyn StateView,
    id: ContestId,
    code: StationCode,
) -> Result<Option<Value>, ReadError> {
    let contest =
        view.catalog().election(&id).and_then(|election| contest_containing(election, code.village()));
    let Some(contest) = contest else { return Ok(None) };
    let Some(Value::Object(mut file)) = station::form(view, contest.id, code)? else { return Ok(None) };
    let mut chart = file.remove("chart");
    if let Some(Value::Object(chart)) = &mut chart {
        chart.remove("null");
    }
    let numbers = json!({ "chart": chart, "administrasi": file.remove("administrasi") });
    file.insert("tungsura".to_owned(), numbers);
    Ok(Some(Value::Object(file)))
}
