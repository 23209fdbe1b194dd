//! Sends a batch of forms until each has an outcome. Adds confirmations or corrections if the operator asked for them.
//!
//! Invariant: a form whose outcome is unknown is sent again with the same key.

mod dry_run;
mod stored;
mod unchanged;

use std::collections::BTreeMap;
use std::time::Duration;

use api_contract::client::{Call, ClientError};
use api_contract::dto::batch::{BatchBody, BatchItem, BatchResult, BatchResults, CHECK_REPLAYS, MINIMAL};
use api_contract::dto::form::Form;
use api_contract::dto::imports::IMPORT_HEADER;
use api_contract::dto::outcome::Moved;
use api_contract::dto::steps::StepBody;
use api_loading::Change;
use http::{Method, StatusCode};
use node_client::client::{CallError, Client};
use node_client::translations;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Fault, Row};
use tally::contest::Contest;
use tally::digest::form_digest;
use tally::ids::hex;
use tally::region::StationCode;
use tally::station::CountKind;
use tokio::time::Instant;
use uuid::Uuid;

pub(super) use self::unchanged::DigestPolicy;
use super::decision::{RowDecision, decide};
use super::feed::{Layout, marks};
use super::plan::Plan;
use super::rejects::Reject;
use super::summary::RowStatus;

const CONFIRMATION_REASON: &str = "impor";
const RELEASE_REASON: &str = "impor: dijumlahkan di sumbernya";
/// Pause before forms with an unknown outcome are sent again.
const UNKNOWN_PAUSE: Duration = Duration::from_millis(50);

/// A form of the file, before it is sent.
pub(super) struct Candidate {
    rows: Vec<Row>,
    station: StationCode,
    form: tally::form::Form,
    digest: String,
    irregular_kind: Option<CountKind>,
}

impl Candidate {
    pub(super) fn new(
        rows: Vec<Row>,
        station: StationCode,
        form: tally::form::Form,
        contest: &Contest,
    ) -> Self {
        let kind = rows.first().and_then(|row| marks::count_kind(row).ok());
        let digest = hex(&form_digest(&form, contest).0);
        Self { rows, station, form, digest, irregular_kind: kind.filter(|kind| kind.is_irregular()) }
    }
}

/// A form in flight.
struct Submission {
    rows: Vec<Row>,
    item: BatchItem,
    digest: String,
    /// Whether the idempotency key is random. If so, the cluster cannot replay a response from an earlier run.
    fresh: bool,
    changes: Vec<Change>,
}

pub(super) struct Outcome {
    pub(super) ending: RowStatus,
    /// The form's station; `None` if the form was refused.
    pub(super) stored: Option<StationCode>,
    pub(super) code: Option<String>,
    pub(super) rules: Vec<String>,
    pub(super) reject: Option<(Vec<Row>, Reject)>,
    pub(super) changes: Vec<Change>,
}

impl Outcome {
    pub(super) const fn new(ending: RowStatus) -> Self {
        Self { ending, stored: None, code: None, rules: Vec::new(), reject: None, changes: Vec::new() }
    }

    pub(super) fn refused(code: &str, rules: Vec<String>, rows: Vec<Row>, reject: Option<Reject>) -> Self {
        let (code, reject) = (Some(code.to_owned()), reject.map(|reject| (rows, reject)));
        Self { code, rules, reject, ..Self::new(RowStatus::Refused) }
    }
}

enum Step {
    Done(Outcome),
    Again(Submission),
}

/// State shared by all batches of an import.
pub(super) struct Sender<'s> {
    pub(super) client: &'s Client,
    pub(super) plan: &'s Plan,
    pub(super) contest: &'s Contest,
    pub(super) layout: &'s Layout,
    /// UUID namespace of the idempotency keys.
    pub(super) keys: Uuid,
    /// The cluster's applied log index just before this import sent its first form.
    pub(super) before: u64,
    pub(super) digests: DigestPolicy,
}

/// Prints, once per process, that the disks are full and that the import waits up to `patience` for disk space.
fn report_full_disks(patience: Duration) {
    static REPORT: std::sync::Once = std::sync::Once::new();
    let (cause, seconds) = (translations::disks_full(), patience.as_secs());
    REPORT.call_once(|| {
        node_setup::messages::print_error(&text!(
            "{cause}; menunggu {seconds} detik",
            "{cause}; waiting {seconds} seconds"
        ));
    });
}

impl Submission {
    /// The digest to compare with the stored form's digest. A digest omits the kind of count, so a revote could match
    /// an ordinary form. To prevent that, returns an empty string for any irregular count.
    fn comparable_digest(&self) -> &str {
        if self.irregular_kind().is_some() { "" } else { &self.digest }
    }

    fn irregular_kind(&self) -> Option<CountKind> {
        self.item.count_kind.as_deref().and_then(CountKind::parse).filter(|kind| kind.is_irregular())
    }

    fn ended(self, ending: RowStatus, rules: Vec<String>) -> Outcome {
        let stored = StationCode::parse(&self.item.station);
        Outcome { stored, rules, changes: self.changes, ..Outcome::new(ending) }
    }

    fn refused(self, code: &str, rules: Vec<String>, fault: impl FnOnce(&Row) -> Fault) -> Outcome {
        let reject = self.rows.first().map(|row| Reject {
            key: self.item.station,
            differences: self.changes,
            ..Reject::of(row, &fault(row))
        });
        Outcome::refused(code, rules, self.rows, reject)
    }

    fn with_fresh_key(mut self) -> Self {
        (self.item.key, self.fresh) = (Uuid::new_v4().to_string(), true);
        self
    }

    fn without_station(self) -> Outcome {
        self.refused("not-found", vec!["R01".to_owned()], |row| {
            row.fault(
                0,
                text!(both:
                    "bukan TPS kontes ini; perbaiki kodenya, atau muat dengan `rakit import stations`",
                    "is no station of this contest; correct the code, or load it with `rakit import stations`"
                ),
            )
        })
    }
}

impl Sender<'_> {
    fn submission(&self, Candidate { rows, station, form, digest, irregular_kind }: Candidate) -> Submission {
        let kind = self.plan.rehearsal.then_some(CountKind::Rehearsal).or(irregular_kind);
        let item = BatchItem {
            key: String::new(),
            contest: self.plan.contest.clone(),
            station: station.to_string(),
            if_revision: 0,
            form: Form::of(&form, self.contest),
            confirm: Vec::new(),
            reason: None,
            attachments: Vec::new(),
            observed_at: None,
            count_kind: kind.map(|kind| kind.name().to_owned()),
        };
        self.with_key(Submission { rows, item, digest, fresh: false, changes: Vec::new() })
    }

    /// Derives the idempotency key from the form, so that every run sends the same request. An import with corrections
    /// uses random keys instead. With a derived key, it could get an earlier run's receipt replayed, even though the
    /// stored form has changed since that run.
    fn with_key(&self, mut submission: Submission) -> Submission {
        if self.plan.correction_reason.is_some() {
            return submission.with_fresh_key();
        }
        let BatchItem { contest, station, confirm, count_kind, .. } = &submission.item;
        let kind = count_kind.as_deref().unwrap_or_default();
        let name = format!("{contest}/{station}/{}{kind}/{}", submission.digest, confirm.join("+"));
        (submission.item.key, submission.fresh) =
            (Uuid::new_v5(&self.keys, name.as_bytes()).to_string(), false);
        submission
    }

    /// A POST that names this import, so that its effect can be undone.
    fn write_call(&self, path: String) -> Result<Call, ClientError> {
        let call = Call::new(Method::POST, path);
        match self.plan.import {
            Some(import) => call.with_header(IMPORT_HEADER, &import.to_string()),
            None => Ok(call),
        }
    }

    /// Sends a batch, or its dry run, until every form has an outcome.
    pub(super) async fn settle(&self, mut batch: Vec<Candidate>) -> Result<Vec<Outcome>, Failure> {
        let mut outcomes = self.take_unchanged(&mut batch).await?;
        let mut batch: Vec<_> = batch.into_iter().map(|candidate| self.submission(candidate)).collect();
        let mut accepted = Vec::new();
        let mut answered = Instant::now();
        while !batch.is_empty() {
            let body = BatchBody { items: batch.iter().map(|submission| submission.item.clone()).collect() };
            let call = self.write_call("/api/v1/batches".to_owned()).and_then(|call| call.with_json(&body));
            let call = call
                .and_then(|call| call.with_header(CHECK_REPLAYS, "true")?.with_header(MINIMAL.0, MINIMAL.1))
                .map_err(CallError::from)?;
            let call = self.unless_dry_run(call, &body.items, &accepted)?;
            let answer = self.client.call::<BatchResults>(&call).await?;
            let mut results: BTreeMap<String, _> =
                answer.value.results.into_iter().map(|result| (result.key.clone(), result)).collect();
            let mut unknown = 0_usize;
            let full = results.values().any(|result| result.status == StatusCode::INSUFFICIENT_STORAGE);
            if full {
                report_full_disks(self.plan.patience);
            }
            for submission in std::mem::take(&mut batch) {
                let confirmed = !submission.item.confirm.is_empty();
                let result = results.remove(&submission.item.key);
                if self.plan.dry_run && result.as_ref().is_some_and(|result| result.receipt.is_some()) {
                    accepted.push(submission.item.clone());
                }
                let verdict = result
                    .as_ref()
                    .map(|result| decide(result, confirmed, self.before, submission.comparable_digest()));
                let step = match result.zip(verdict) {
                    Some((result, verdict)) if verdict != RowDecision::Unknown => {
                        self.step(submission, verdict, &result).await?
                    }
                    _ => {
                        unknown += 1;
                        Step::Again(submission)
                    }
                };
                match step {
                    Step::Done(outcome) => outcomes.push(outcome),
                    Step::Again(submission) => batch.push(submission),
                }
            }
            if unknown == 0 {
                answered = Instant::now();
                continue;
            }
            if answered.elapsed() >= self.plan.patience {
                if full {
                    return Err(Failure::unavailable(translations::disks_full()));
                }
                let seconds = self.plan.patience.as_secs();
                return Err(Failure::unavailable(text!(
                    "{unknown} baris tanpa hasil yang pasti selama {seconds} detik; jalankan lagi impor ini",
                    "{unknown} rows without a certain outcome for {seconds} seconds; run this import again"
                )));
            }
            tokio::time::sleep(UNKNOWN_PAUSE).await;
        }
        self.digests.note(&outcomes);
        Ok(outcomes)
    }

    async fn step(
        &self,
        mut submission: Submission,
        verdict: RowDecision,
        result: &BatchResult,
    ) -> Result<Step, Failure> {
        let (code, rules) = match verdict {
            RowDecision::Unknown => return Ok(Step::Again(submission)),
            // The cluster replayed an earlier run's response, but the stored form has changed since. Resend with a new
            // idempotency key.
            _ if result.superseded && !submission.fresh => {
                return Ok(Step::Again(submission.with_fresh_key()));
            }
            RowDecision::Confirm(rules) if self.plan.confirm && !rules.is_empty() => {
                submission.item.confirm = rules;
                submission.item.reason.get_or_insert_with(|| CONFIRMATION_REASON.to_owned());
                return Ok(Step::Again(self.with_key(submission)));
            }
            // The refusal may be a replay from an earlier run, which then confirmed and stored the form.
            RowDecision::Confirm(_) if !submission.fresh => {
                return Ok(Step::Again(submission.with_fresh_key()));
            }
            RowDecision::Confirm(rules) => ("confirmation-required".to_owned(), rules),
            RowDecision::Ended { code: Some(code), .. } if code == "stale-revision" => {
                return self.compare(submission).await;
            }
            // The node may have replayed a refusal stored under this idempotency key. Its cause (a region, station or
            // account) may have been fixed since, so resend with a new key.
            RowDecision::Ended { code: Some(_), .. } if !submission.fresh => {
                return Ok(Step::Again(submission.with_fresh_key()));
            }
            RowDecision::Ended { code: Some(code), rules, .. } => (code, rules),
            RowDecision::Ended { mut ending, code: None, rules } => {
                if self.release(&submission, result).await? && ending == RowStatus::Held {
                    ending = RowStatus::Confirmed;
                }
                let corrected = submission.item.if_revision > 0
                    && matches!(ending, RowStatus::Accepted | RowStatus::Confirmed);
                return Ok(Step::Done(
                    submission.ended(if corrected { RowStatus::Corrected } else { ending }, rules),
                ));
            }
        };
        if code == "not-found" {
            return Ok(Step::Done(submission.without_station()));
        }
        let form = submission.item.form.by_box();
        Ok(Step::Done(submission.refused(&code, rules, |row| self.refusal(row, &form, result))))
    }

    /// With `--confirm`, releases a form that is `held` in this cluster but was counted in the exporting cluster. The
    /// idempotency key is derived from the receipt, so a later run does not release the form again.
    async fn release(&self, submission: &Submission, result: &BatchResult) -> Result<bool, Failure> {
        let wanted = self.plan.confirm
            && result.state.as_deref() == Some("held")
            && submission.item.if_revision == 0
            && submission.rows.first().is_some_and(marks::counted_at_source);
        let Some(receipt) = result.receipt.as_ref().filter(|_| wanted) else { return Ok(false) };
        let BatchItem { contest, station, .. } = &submission.item;
        let key =
            Uuid::new_v5(&self.keys, format!("release/{contest}/{station}/{}", receipt.index).as_bytes());
        let call = self
            .write_call(format!("/api/v1/tallies/{contest}/{station}/releases"))
            .and_then(|call| call.with_json(&StepBody { reason: RELEASE_REASON.to_owned(), level: None }))
            .and_then(|call| {
                call.with_key(key)?.with_header("if-match", &format!("\"{}\"", receipt.revision))
            })
            .map_err(CallError::from)?;
        let call = self.unless_dry_run(call, &[], std::slice::from_ref(&submission.item))?;
        match self.client.call::<Moved>(&call).await {
            Ok(_) => Ok(true),
            // The account lacks permission to release, or the form has changed. The form stays held, and the summary
            // reports it as held.
            Err(CallError::Problem(_)) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// Turns the cluster's refusal into a fault of the row. The fault points to the first box that the refusal
    /// mentions.
    fn refusal(&self, row: &Row, form: &serde_json::Value, result: &BatchResult) -> Fault {
        let problem = result.problem.as_ref();
        let flags = problem.iter().flat_map(|problem| problem.extra.flags.iter().flatten());
        let flags = flags.filter(|flag| flag.severity == "confirm");
        let flags = flags.map(|flag| (flag.fields.first(), translations::flag(flag, form)));
        let errors = problem.iter().flat_map(|problem| problem.extra.errors.iter().flatten());
        let (places, mut words): (Vec<_>, Vec<_>) =
            errors.map(|error| (Some(&error.pointer), translations::field(error))).chain(flags).unzip();
        words.dedup();
        words.extend(problem.filter(|_| words.is_empty()).map(translations::detail));
        let words = words.join(" ");
        let cause =
            if problem.is_some_and(|problem| problem.code == "confirmation-required") && !self.plan.confirm {
                text!(both:
                    "ditolak: {words} Perbaiki, atau pakai --confirm jika di kertas memang begitu",
                    "is refused: {words} Correct it, or use --confirm if the paper says so"
                )
            } else {
                text!(both: "ditolak: {words}", "is refused: {words}")
            };
        let place =
            places.into_iter().flatten().next().map(|place| place.rsplit("/form").next().unwrap_or(place));
        match self.layout.box_names().position(|name| Some(pointer(name).as_str()) == place) {
            Some(position) => self.layout.fault(row, position, cause),
            None => row.fault(0, cause),
        }
    }
}

/// The JSON pointer for a box's dotted name. An option's identifier keeps its dots: `votes.1.2` gives `/votes/1.2`.
fn pointer(name: &str) -> String {
    name.strip_prefix("votes.")
        .map_or_else(|| format!("/{}", name.replace('.', "/")), |id| format!("/votes/{id}"))
}
