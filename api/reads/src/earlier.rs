//! Handles the results of an earlier election: validates an upload against the current contests, and reads the stored
//! results.

use api_contract::dto::earlier::{EarlierBody, EarlierPage, StoredEarlier};
use api_contract::error::Problem;
use serde_json::Value;
use tally::command::Command;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::row::{Row, RowKey};

use crate::elections;
use crate::ports::{ReadError, StateView};

/// Parses the request body, and checks that the contest named in it exists.
pub fn parse(view: &dyn StateView, value: &Value) -> Result<Command, Problem> {
    let id = value.get("contest").and_then(Value::as_str).and_then(ContestId::parse);
    let stored = id.map(|id| elections::find(view, &id)).transpose()?.flatten();
    let (contest, results) = EarlierBody::parse(value, stored.map(|contest| contest.id))?;
    Ok(Command::DefineEarlier { contest, results })
}

/// The stored results of a region and of its children.
pub fn read(view: &dyn StateView, contest: ContestId, region: RegionCode) -> Result<EarlierPage, ReadError> {
    let mut results = Vec::new();
    for (first, last) in [(region, region)].into_iter().chain(region.children()) {
        let [first, last] = [first, last].map(|code| RowKey::EarlierResult(contest, code));
        for (_, row) in view.range(&first, &last, usize::MAX)? {
            if let Row::EarlierResult(result) = row {
                results.push(StoredEarlier::of(result));
            }
        }
    }
    Ok(EarlierPage { results })
}
