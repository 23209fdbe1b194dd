//! Sirekap's files for elections of governors, regents and mayors (Pilkada). Counts are under the JSON key `tungsura`.
//!
//! Invariant: a table entry has votes only if its region lies within a single contest. Other entries show only counting
//! progress.

use serde_json::{Map, Value, json};
use tally::contest::Contest;
use tally::election::Election;
use tally::ids::ContestId;
use tally::region::{RegionCode, StationCode};

use super::fields::{self, count_kind, entry, entry_votes, sums_file, votes, with_percent};
use super::{lists, station};
use crate::ports::{ReadError, StateView};
use crate::standing::{Outlet, Place, Progress, Standing};

/// The ballot options of each contest, keyed by the code of the contest's region.
pub(super) fn options(election: &Election) -> Value {
    let contests = election.constituencies_in(RegionCode::NATION).iter().map(|part| &part.contest);
    Value::Object(contests.map(|contest| (contest.region().to_string(), lists::options(contest))).collect())
}

fn contest_containing(election: &Election, region: RegionCode) -> Option<&Contest> {
    election.only_contest_in(region).map(AsRef::as_ref).filter(|contest| contest.region().contains(region))
}

fn with_progress(mut line: Map<String, Value>, progress: &Progress) -> Map<String, Value> {
    line.insert("progres".to_owned(), Value::Object(with_percent(fields::progress(progress), progress)));
    line
}

pub(super) fn sums(
    view: &dyn StateView,
    id: ContestId,
    region: RegionCode,
) -> Result<Option<Value>, ReadError> {
    let Some(election) = view.catalog().election(&id) else { return Ok(None) };
    let contest = contest_containing(election, region).unwrap_or(election.summary());
    let Some(standing) = Standing::read(view, Outlet::SirekapRegion, contest, region)? else {
        return Ok(None);
    };
    let (mut table, mut notices) = (Map::new(), standing.notices().clone());
    for child in standing.children() {
        let own = match child.place {
            Place::Region { code, .. } => contest_containing(election, code).map(|own| (own, code)),
            Place::Station { .. } => None,
        };
        let counts =
            match own.filter(|(own, _)| own.id != contest.id && child.count.progress().received() > 0) {
                Some((own, code)) => Standing::read(view, Outlet::SirekapConstituency, own, code)?
                    .inspect(|own| notices.add_partial_count_of(own.notices()))
                    .and_then(|own| own.count().on_forms().map(votes)),
                None => entry_votes(&child.count).map(votes),
            };
        let progress = child.count.progress();
        let line = with_progress(counts.unwrap_or_default(), progress);
        table.insert(child.place.code(), entry(line, progress, child.place.count_kind()));
    }
    let chart = standing.count().on_forms().map(votes).unwrap_or_default();
    let mut file = sums_file(&standing, with_progress(chart, standing.progress()), table);
    fields::add_notices(&mut file, &notices);
    let numbers = json!({ "chart": file.remove("chart"), "table": file.remove("table") });
    file.extend([("tungsura".to_owned(), numbers), ("psu".to_owned(), count_kind(None))]);
    Ok(Some(Value::Object(file)))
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
