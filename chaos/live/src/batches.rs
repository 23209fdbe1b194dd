//! Sends forms in batches.
//!
//! Invariant: each form of a batch is recorded as a separate write, with its own key and outcome. A retry must return
//! the same outcome.

use std::ops::Range;
use std::time::Duration;

use api_contract::client::ClientError;
use api_contract::dto::batch::{BatchBody, BatchItem, BatchResult, BatchResults};
use chaos_checkers::rng::Rng;
use tokio::time::sleep;
use uuid::Uuid;

use super::record::{Call, Record, WriteOutcome};
use super::transport::PATIENCE;
use crate::transport::HttpClient;
use crate::{RunError, country, violation};

/// Range of batch sizes.
const FORMS: (u64, u64) = (2, 6);
/// Percentage of answered batches that are sent again.
const AGAIN_PERCENT: u64 = 20;
/// Percentage of batches that end with a correction of the first form in the same batch.
const TWICE_PERCENT: u64 = 25;
/// Maximum number of attempts to send a form that a busy node defers. There is a pause between attempts.
const ATTEMPTS_MAX: u32 = 100;
const BUSY: u16 = 503;
const BUSY_PAUSE: Duration = Duration::from_millis(500);

struct Form {
    call: Call,
    seen: u32,
    value: u64,
    key: Uuid,
    outcome: Option<WriteOutcome>,
}

impl Form {
    fn new(record: &Record, client: &str, station: u64, seen: u32) -> Self {
        let call = Call { client: client.to_owned(), station, called_us: record.now_us() };
        Self { call, seen, value: record.next_form(), key: Uuid::new_v4(), outcome: None }
    }
}

/// Picks a few stations from `first..first + count` and sends one batch with their forms. Retries until every form has
/// an outcome or the retries run out.
pub(super) async fn write(
    client: &HttpClient,
    record: &Record,
    name: &str,
    first: u64,
    count: u64,
    rng: &mut Rng,
) -> Result<(), RunError> {
    let forms = draw(record, name, first, count, rng);
    send(client, record, forms, || rng.percent(AGAIN_PERCENT)).await
}

/// Sends one batch with a form for each of `stations`.
pub(super) async fn write_all(
    client: &HttpClient,
    record: &Record,
    stations: Range<u64>,
) -> Result<(), RunError> {
    let forms = stations.map(|station| Form::new(record, "batch", station, record.revision(station)));
    send(client, record, forms.collect(), || false).await
}

/// Sends the batch and records its outcomes. Once all forms are answered, `again` decides whether to resend it anyway.
async fn send(
    client: &HttpClient,
    record: &Record,
    mut forms: Vec<Form>,
    mut again: impl FnMut() -> bool,
) -> Result<(), RunError> {
    let items: Result<Vec<BatchItem>, RunError> = forms.iter().map(item).collect();
    let body = BatchBody { items: items? };
    for _ in 0..PATIENCE {
        match client.batch(Uuid::new_v4(), &body).await {
            Ok(answer) => note(record, &mut forms, &answer.value),
            Err(ClientError::Unavailable { .. }) => continue,
            Err(error) => {
                record.checked("exactly_once", Some(format!("a batch was refused as a whole: {error}")));
                break;
            }
        }
        if forms.iter().all(|form| form.outcome.is_some()) && !again() {
            break;
        }
    }
    for form in forms.iter().filter(|form| form.outcome.is_none()) {
        record.wrote_as("batch", &form.call, form.seen, form.value, WriteOutcome::Unknown);
    }
    Ok(())
}

fn draw(record: &Record, name: &str, first: u64, count: u64, rng: &mut Rng) -> Vec<Form> {
    let mut stations: Vec<u64> = (first..first + count).collect();
    rng.shuffle(&mut stations);
    stations.truncate(usize::try_from(rng.between(FORMS.0, FORMS.1)).unwrap_or(usize::MAX));
    let form = |station: u64, seen: u32| Form::new(record, name, station, seen);
    let mut forms: Vec<Form> =
        stations.iter().map(|station| form(*station, record.revision(*station))).collect();
    if let Some(station) = stations.first().filter(|_| rng.percent(TWICE_PERCENT)) {
        // Forms are applied in batch order.
        forms.push(form(*station, record.revision(*station).saturating_add(1)));
    }
    forms
}

fn item(form: &Form) -> Result<BatchItem, RunError> {
    let item = country::batch_item(country::station(form.call.station), form.seen, form.value)?;
    Ok(BatchItem { key: form.key.to_string(), ..item })
}

/// Records each form's outcome. A known outcome must not change.
fn note(record: &Record, forms: &mut [Form], answer: &BatchResults) {
    if answer.results.len() != forms.len() {
        let violation = format!("{} forms were sent, {} results came", forms.len(), answer.results.len());
        record.checked("exactly_once", Some(violation));
    }
    for (form, result) in forms.iter_mut().zip(&answer.results) {
        let outcome = match outcome_of(form, result) {
            Ok(Some(outcome)) => outcome,
            Ok(None) => continue,
            Err(violation) => {
                record.checked("exactly_once", Some(violation));
                WriteOutcome::Unknown
            }
        };
        match form.outcome {
            None => {
                record.wrote_as("batch", &form.call, form.seen, form.value, outcome);
                form.outcome = Some(outcome);
            }
            Some(before) => {
                let differs = before != outcome;
                record.checked(
                    "exactly_once",
                    differs.then(|| {
                        format!("value {} was answered {before:?}, and then {outcome:?}", form.value)
                    }),
                );
            }
        }
    }
}

/// A form's outcome; `None` while it is unknown.
fn outcome_of(form: &Form, result: &BatchResult) -> Result<Option<WriteOutcome>, String> {
    let station = country::station(form.call.station);
    if result.key != form.key.to_string() {
        return Err(format!("the result of another form came for that of station {station}: {result:?}"));
    }
    match (&result.receipt, &result.problem) {
        (Some(receipt), None) if matches!(result.status, 200 | 201) && receipt.station == station => {
            Ok(Some(WriteOutcome::Accepted(receipt.revision, receipt.index)))
        }
        (None, Some(problem)) if problem.code == "stale-revision" => {
            Ok(Some(WriteOutcome::Stale(problem.extra.current_revision.unwrap_or_default())))
        }
        (None, Some(problem)) if problem.status >= 500 => Ok(None),
        _ => Err(format!("station {station}: a form that keeps every rule was refused: {result:?}")),
    }
}

/// Sends a batch until all its forms are accepted. A busy node can defer single forms, and only those are resent.
/// The forms are not recorded.
pub(super) async fn send_until_accepted(
    officers: &HttpClient,
    mut items: Vec<BatchItem>,
) -> Result<(), RunError> {
    for _ in 0..ATTEMPTS_MAX {
        let answer = officers.batch(Uuid::new_v4(), &BatchBody { items: items.clone() }).await;
        let answer = answer.map_err(|error| violation(format!("a batch was not taken: {error}")))?;
        let refused = |result: &&BatchResult| result.status >= 300 && result.status != BUSY;
        if let Some(refused) = answer.value.results.iter().find(refused) {
            return Err(violation(format!("a form of a batch was refused: {refused:?}")));
        }
        let busy = |item: &BatchItem| {
            answer.value.results.iter().any(|result| result.key == item.key && result.status == BUSY)
        };
        items.retain(busy);
        if items.is_empty() {
            return Ok(());
        }
        sleep(BUSY_PAUSE).await;
    }
    Err(violation("forms of a batch were deferred too often"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn form() -> Form {
        let call = Call { client: "officer 1".to_owned(), station: 7, called_us: 0 };
        Form { call, seen: 2, value: 9, key: Uuid::nil(), outcome: None }
    }

    fn result(more: &serde_json::Value) -> BatchResult {
        let mut result = serde_json::json!({"key": Uuid::nil().to_string(), "status": 200});
        for (key, value) in more.as_object().unwrap() {
            result[key] = value.clone();
        }
        serde_json::from_value(result).unwrap()
    }

    fn receipt(revision: u32) -> BatchResult {
        result(&serde_json::json!({"state": "reported", "flags": [], "receipt": {
            "contest": "ppwp", "station": country::station(7), "revision": revision, "index": 50, "term": 1,
            "at": "2024-02-14T00:00:00Z", "digest": "", "leaf_index": 0, "checkpoint": null, "node": 1,
        }}))
    }

    fn problem(code: &str, status: u16) -> BatchResult {
        result(&serde_json::json!({"status": status, "problem": {
            "type": "", "title": "", "status": status, "detail": "", "instance": "", "code": code,
            "retryable": status >= 500, "current_revision": 5,
        }}))
    }

    #[test]
    fn batch_result_maps_to_write_outcome() {
        assert_eq!(outcome_of(&form(), &receipt(3)), Ok(Some(WriteOutcome::Accepted(3, 50))));
        assert_eq!(outcome_of(&form(), &problem("stale-revision", 412)), Ok(Some(WriteOutcome::Stale(5))));
        assert_eq!(outcome_of(&form(), &problem("no-leader", 503)), Ok(None));
        assert!(outcome_of(&form(), &problem("invalid-form", 422)).is_err());
        assert!(outcome_of(&form(), &result(&serde_json::json!({}))).is_err());
        let mut other = form();
        other.key = Uuid::max();
        assert!(outcome_of(&other, &receipt(3)).is_err());
    }

    #[test]
    fn changed_outcome_on_retry_is_detected() {
        let checked = |first: BatchResult, then: BatchResult| {
            let (record, mut forms) = (Record::new(), [form()]);
            note(&record, &mut forms, &BatchResults { results: vec![first] });
            note(&record, &mut forms, &BatchResults { results: vec![then] });
            (record.checks("exactly_once").1, record.writes())
        };
        assert_eq!(checked(receipt(3), receipt(3)), (vec![], 1));
        assert_eq!(checked(problem("no-leader", 503), receipt(3)), (vec![], 1));
        assert_eq!(checked(receipt(3), problem("no-leader", 503)), (vec![], 1));
        assert_eq!(checked(receipt(3), receipt(4)).0.len(), 1);
        assert_eq!(checked(receipt(3), problem("stale-revision", 412)).0.len(), 1);
        let (record, mut forms) = (Record::new(), [form()]);
        note(&record, &mut forms, &BatchResults { results: vec![] });
        assert_eq!(record.checks("exactly_once").1.len(), 1);
    }
}
