//! Parses one contest as a node would.

use api_contract::dto::contests;
use api_contract::error::Problem;
use node_client::translations;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use tally::contest::Contest;
use tally::decide::contest_problem;
use tally::outcome::DefinitionProblem;

fn malformed(problem: &Problem) -> Failure {
    Failure::failed(translations::fields(problem.extra.errors.as_deref()))
}

/// Parses a contest returned by a node. Does not normalize its names, because an earlier release may have stored them
/// without normalizing them.
pub fn as_stored(contest: &contests::Contest) -> Result<Contest, Failure> {
    contests::parse_one(&json!(contest), "").map_err(|problem| malformed(&problem))
}

/// Validates one contest with the same checks that a node runs.
pub(super) fn validate(value: &Value, position: usize) -> Result<Contest, Failure> {
    let pointer = format!("/contests/{position}");
    let contest = contests::parse_definition(value, &pointer).map_err(|problem| malformed(&problem))?;
    let id = contest.id;
    match contest_problem(&contest) {
        None => Ok(contest),
        Some(DefinitionProblem::Malformed { position }) => Err(Failure::failed(text!(
            "{pointer} ({id}), pilihan {position}: nama perlu 1 sampai 200 bita, id hanya huruf, angka, dan .-_, warna #RRGGBB",
            "{pointer} ({id}), option {position}: names need 1 to 200 bytes, ids only letters, digits and .-_, colours #RRGGBB"
        ))),
        Some(_) => Err(Failure::failed(text!(
            "{pointer} ({id}): perlu 1 sampai 2.000 pilihan dan 1 sampai 1.000 wilayah",
            "{pointer} ({id}): needs 1 to 2,000 options and 1 to 1,000 regions"
        ))),
    }
}
