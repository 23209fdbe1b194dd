//! Fills a cluster with forms, one for each station of further districts. No other workload uses those stations.

use api_contract::dto::master::RegionsBody;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use uuid::Uuid;

use crate::runner::Stage;
use crate::{RunError, batches, country, harness, say};

/// As in Indonesia, on average.
const VILLAGE_STATIONS: u64 = 10;
const DISTRICT_STATIONS: u64 = 1_000 * VILLAGE_STATIONS;
/// The regency has codes for 98 more districts.
pub(super) const FORMS_MAX: u64 = 98 * DISTRICT_STATIONS;
/// Stations that one request defines.
const REQUEST_STATIONS: u64 = 1_000;
const BATCH_FORMS: usize = 100;
const BATCHES_IN_FLIGHT: usize = 6;

fn district(number: u64) -> String {
    format!("3202{:02}", 2 + number / DISTRICT_STATIONS)
}

fn village(number: u64) -> String {
    format!("{}{}", district(number), 2_000 + number % DISTRICT_STATIONS / VILLAGE_STATIONS)
}

fn station(number: u64) -> String {
    format!("{}{:03}", village(number), 1 + number % VILLAGE_STATIONS)
}

fn register(numbers: &[u64]) -> RegionsBody {
    let districts = numbers.iter().filter(|number| number.is_multiple_of(DISTRICT_STATIONS));
    let villages = numbers.iter().filter(|number| number.is_multiple_of(VILLAGE_STATIONS));
    let codes = districts.map(|number| district(*number)).chain(villages.map(|number| village(*number)));
    RegionsBody {
        regions: codes.map(country::region_entry).collect(),
        stations: numbers.iter().copied().map(station).map(country::station_entry).collect(),
    }
}

pub(super) async fn fill(stage: &mut Stage<'_>, forms: u64) -> Result<(), RunError> {
    let operator = stage.fleet.operator(0)?;
    let officers = &stage.officers;
    for first in (0..forms.div_ceil(REQUEST_STATIONS)).map(|request| request * REQUEST_STATIONS) {
        let numbers: Vec<u64> = (first..forms.min(first + REQUEST_STATIONS)).collect();
        operator.define_regions(Uuid::new_v4(), &register(&numbers)).await.map_err(harness)?;
        let sent = stream::iter(numbers.chunks(BATCH_FORMS)).map(async |batch| {
            let items = batch
                .iter()
                .map(|number| country::batch_item(station(*number), 0, number + 1))
                .collect::<Result<_, _>>()?;
            batches::send_until_accepted(officers, items).await
        });
        sent.buffer_unordered(BATCHES_IN_FLIGHT).try_collect::<()>().await?;
        if first > 0 && first.is_multiple_of(10 * DISTRICT_STATIONS) {
            say(&format!("{first} of {forms} forms are stored"));
        }
    }
    Ok(())
}
