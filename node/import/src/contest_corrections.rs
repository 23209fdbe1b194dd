//! Compares the contests in a file with those stored in the cluster.
//!
//! Invariant: when a contest is corrected, any field that the file omits keeps its stored value.

use std::collections::BTreeSet;

use api_contract::dto::catalog::ContestPage;
use api_contract::dto::results::ResultsPage;
use api_contract::loading::Change;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use tally::contest::Contest;
use tally::contest_changes::contest_changes;

use super::contest_checks::{as_stored, validate};
use crate::amend::Amender;

/// How a contest in the file relates to the stored one.
pub(super) enum Difference {
    New,
    Same,
    Corrected(Box<Contest>),
}

/// Fills in the JSON fields that `value` lacks, by copying them from `stored`.
fn complete(value: &mut Value, stored: &Value) {
    if let Some((object, stored)) = value.as_object_mut().zip(stored.as_object()) {
        for (key, stored) in stored {
            object.entry(key).or_insert_with(|| stored.clone());
        }
    }
}

/// Compares one contest with the stored one and lists the changes. Fails if an option is added to or removed from a
/// contest that already has forms.
pub(super) async fn compare(
    amender: &Amender<'_>,
    mut value: Value,
    changes: &mut Vec<Change>,
) -> Result<Difference, Failure> {
    let id = validate(&value, 0)?.id;
    let page = amender.find::<ContestPage>(&format!("contests/{id}")).await?;
    let Some(page) = page.filter(|page| page.election.as_deref() != Some(id.as_str())) else {
        return Ok(Difference::New);
    };
    let stored = json!(page.contest);
    complete(&mut value, &stored);
    for option in value.get_mut("options").and_then(Value::as_array_mut).into_iter().flatten() {
        let id = option.get("id").and_then(Value::as_str);
        if let Some(stored) = page.contest.options.iter().find(|stored| Some(stored.id.as_str()) == id) {
            complete(option, &json!(stored));
        }
    }
    let (before, after) = (as_stored(&page.contest)?, validate(&value, 0)?);
    let differences = contest_changes(&before, &after);
    if differences.is_empty() {
        return Ok(Difference::Same);
    }
    let ids =
        |contest: &Contest| contest.options.iter().map(|option| option.id.clone()).collect::<BTreeSet<_>>();
    if let Some(option) = ids(&before).symmetric_difference(&ids(&after)).next() {
        let results = amender.find::<ResultsPage>(&format!("results/{id}/0")).await?;
        if results.is_some_and(|results| results.as_of.version > 0) {
            return Err(Failure::precondition(text!(
                "{id} sudah mempunyai formulir, jadi pilihan {option} tidak dapat ditambah atau dihapus; lihat `rakit contests replace --help`",
                "{id} has forms, so option {option} cannot be added or removed; see `rakit contests replace --help`"
            )));
        }
    }
    for change in differences {
        let [before, after] = [change.before, change.after].map(Option::unwrap_or_default);
        Change::note(changes, id.as_str(), &change.field, [&before, &after]);
    }
    Ok(Difference::Corrected(after.into()))
}
