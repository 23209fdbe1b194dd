//! Sirekap's `hhcw` files: the sums of a region and of the regions or stations below it.

use api_contract::dto::form::Votes;
use serde_json::{Map, Value};
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::constituencies::{party_votes, with_candidates};
use super::fields::{count_kind, entry, entry_votes, sums_file, votes, with_percent};
use crate::elections;
use crate::ports::{ReadError, StateView};
use crate::standing::{Outlet, Standing};

pub(super) fn sums(
    view: &dyn StateView,
    id: ContestId,
    region: RegionCode,
) -> Result<Option<Value>, ReadError> {
    let Some(contest) = elections::find(view, &id)? else { return Ok(None) };
    let contest = with_candidates(view, &contest, region);
    let Some(standing) = Standing::read(view, Outlet::SirekapRegion, &contest, region)? else {
        return Ok(None);
    };
    let election = view.catalog().election(&contest.id);
    let votes =
        |all: &Votes| election.map_or_else(|| votes(all), |election| party_votes(election, region, all));
    let mut chart = standing.count().on_forms().map(votes).unwrap_or_default();
    // Omit `persen` when the file sums a whole election by party: scrapers would mistake that key for a party ID and
    // look it up in `partai.json`.
    if election.is_none() {
        chart = with_percent(chart, standing.progress());
    }
    let mut table = Map::new();
    for child in standing.children() {
        let progress = child.count.progress();
        let line = with_percent(entry_votes(&child.count).map(votes).unwrap_or_default(), progress);
        table.insert(child.place.code(), entry(line, progress, child.place.count_kind()));
    }
    let mut file = sums_file(&standing, chart, table);
    file.insert("psu".to_owned(), count_kind(None));
    Ok(Some(Value::Object(file)))
}
