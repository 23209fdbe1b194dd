//! Sirekap's `hhcw` files: the sums of a region and of the regions or stations below it.

use api_contract::dto::results::{ResultChild, Totals};
use api_contract::words::count_kind_label;
use serde_json::Value;
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::constituencies::{party_votes, with_candidates};
use super::fields::{percent, row, sums_file, votes};
use crate::elections;
use crate::ports::{ReadError, StateView};

pub(super) fn sums(
    view: &dyn StateView,
    id: ContestId,
    region: RegionCode,
) -> Result<Option<Value>, ReadError> {
    let Some(contest) = elections::find(view, &id)? else { return Ok(None) };
    let contest = with_candidates(view, &contest, region);
    let Some(page) = crate::results::read(view, &contest, region)? else { return Ok(None) };
    let election = view.catalog().election(&contest.id);
    let votes = |totals: &Totals| {
        election.map_or_else(|| votes(totals), |election| party_votes(election, region, totals))
    };
    let mut chart = votes(&page.totals);
    // Omit `persen` when the file sums a whole election by party: scrapers would mistake that key for a party ID and
    // look it up in `partai.json`.
    if election.is_none() {
        chart.insert("persen".to_owned(), percent(page.progress.reported, page.progress.stations));
    }
    let table = page.children.iter().map(|child| {
        let (code, totals, reported, stations) = match child {
            ResultChild::Region(line) => {
                let reported = line.progress.reported;
                (&line.code, (reported > 0).then_some(&line.totals), reported, line.progress.stations)
            }
            ResultChild::Station(line) => (&line.code, line.totals.as_ref(), u64::from(line.revision > 0), 1),
        };
        (code.clone(), row(totals.map(votes).unwrap_or_default(), reported, stations, child.count_kind()))
    });
    let mut file = sums_file(&page, &contest, chart, table.collect());
    file.insert("psu".to_owned(), Value::from(count_kind_label(None)));
    Ok(Some(Value::Object(file)))
}
