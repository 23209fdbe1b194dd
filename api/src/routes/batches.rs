//! `POST /batches`: many forms in one request, each with its own result.
//!
//! Invariant: there is one result per item, in item order, even if other items fail.

use std::net::IpAddr;

use api_contract::dto::batch::{self, BatchResult, BatchResults, RawItem};
use api_contract::dto::flags::Subject;
use api_contract::dto::outcome;
use api_contract::dto::plain::{PlainBody, PlainTarget};
use api_contract::error::{Code, Problem};
use api_contract::limits::{BULK_BYTES_MAX, JSON_BYTES_MAX};
use api_contract::routes::OfficerCall;
use api_http::address::client_address;
use api_reads::ports::{StateView, SubmitError};
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::CONTENT_LENGTH;
use axum::http::request::Parts;
use axum::response::Response;
use tally::account::Role;
use tally::command::{Command, FormStep, Item, RequestIdentity};
use tally::form::Form;
use tally::ids::{RequestKey, hex};
use tally::outcome::{Answer, Outcome};
use tally::station::Submission;

use super::precheck::{self, Precondition};
use super::reading::contest_named;
use super::tallies::{self, Target};
use super::{HandlerState, RequestId, imports, json};
use crate::auth::Caller;

/// A validated item, with the context needed to build its result.
struct ValidItem {
    key: RequestKey,
    target: Target,
    form: Form,
    item: Item,
}

/// Two lists in item order: the idempotency keys as the client sent them, and the validation results.
type Validated = (Vec<String>, Vec<Result<ValidItem, Problem>>);

/// The path of this call. It is part of each item's fingerprint.
const PATH: &str = OfficerCall::SubmitBatch.route().path;

pub(super) async fn submit(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Extension(id): Extension<RequestId>,
    request: Request,
) -> Result<Response, Problem> {
    let (state, caller, id) = (&state, &caller, &id);
    let address = client_address(request.extensions());
    let (parts, body) = request.into_parts();
    let bytes_max = bytes_max(state, caller, &parts).await?;
    let bytes = precheck::bytes(&parts, body, bytes_max).await?;
    let principal = imports::principal(caller, &parts.headers)?;
    let key =
        parts.headers.contains_key("idempotency-key").then(|| precheck::key(&parts.headers)).transpose();
    let plain = key.is_ok().then(|| validate_plain(state, caller, &bytes));
    let (keys, validated) = if let Some(plain) = plain.flatten() {
        plain
    } else {
        let value = precheck::value(&parts, &bytes, bytes_max)?;
        key?;
        validate_all(state, caller, batch::parse(&value)?).await?
    };
    let validated: Vec<_> =
        validated.into_iter().map(|ready| limit_write_rate(state, caller, ready?, address)).collect();
    let items = validated.iter().flatten().map(|ready| ready.item.clone()).collect::<Vec<_>>();
    let proposed = items.len();
    let outcomes = if items.is_empty() { Vec::new() } else { state.submit(principal, items).await };
    if proposed == keys.len()
        && let Some(error) = nothing_known(&outcomes)
    {
        return Err(error.into());
    }
    let checks_replays = parts.headers.contains_key(batch::CHECK_REPLAYS)
        && outcomes.iter().flatten().any(|answer| answer.replay);
    let view = if checks_replays { Some(state.linearizable().await?) } else { None };
    let is_minimal = parts.headers.get(batch::MINIMAL.0).is_some_and(|wish| wish == batch::MINIMAL.1);
    let mut outcomes = outcomes.into_iter();
    let mut results = Vec::with_capacity(keys.len());
    for (key, validation) in keys.into_iter().zip(validated) {
        let result = match validation {
            Ok(ready) => {
                let outcome = outcomes.next().unwrap_or(Err(SubmitError::Unknown));
                let view = view.as_deref().filter(|_| outcome.as_ref().is_ok_and(|answer| answer.replay));
                let mut result = result(key, &ready, outcome, is_minimal, id);
                // When a retry gets a stored refusal, the refusal includes a digest. That digest identifies the form
                // that the station had when the request was first refused.
                let named = || result.problem.as_ref()?.extra.digest.as_ref()?.as_ref();
                let digest = result.receipt.as_ref().map(|receipt| &receipt.digest).or_else(named);
                if let (Some(view), Some(digest)) = (view, digest) {
                    result.superseded = !is_current(view, &ready.target, digest)?;
                }
                result
            }
            Err(problem) => {
                if problem.code == Code::Forbidden {
                    state.record_denial(&caller.account.username, address, "POST /api/v1/batches");
                }
                refused(key, &problem, id)
            }
        };
        results.push(result);
    }
    json(StatusCode::OK, &BatchResults { results })
}

/// The size limit of this caller's batch. A role that may not report gets 403 before a large body is read. A small
/// batch is read, because clients expect a refusal for each of its items.
pub(super) async fn bytes_max(
    state: &HandlerState,
    caller: &Caller,
    parts: &Parts,
) -> Result<usize, Problem> {
    let Err(problem) = precheck::role(state, caller, Role::reports).await else { return Ok(BULK_BYTES_MAX) };
    let announced = parts.headers.get(CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse().ok());
    if announced.is_none_or(|length: usize| length <= JSON_BYTES_MAX) {
        Ok(JSON_BYTES_MAX)
    } else {
        Err(problem)
    }
}

/// Whether the form with this digest is still the station's current form, and the station is not withdrawn.
fn is_current(view: &dyn StateView, target: &Target, digest: &str) -> Result<bool, Problem> {
    let station = target.station.code;
    let is_open = view.station(station)?.is_some_and(|station| station.withdrawal.is_none());
    let tally = view.tally(&target.contest.id, station)?;
    Ok(is_open && tally.is_some_and(|tally| hex(&tally.digest.0) == digest))
}

/// Applies the account's write rate limit (R30) to an item.
fn limit_write_rate(
    state: &HandlerState,
    caller: &Caller,
    ready: ValidItem,
    from: IpAddr,
) -> Result<ValidItem, Problem> {
    let correction = matches!(ready.item.command, Command::OnForm { step: FormStep::Correct { .. }, .. });
    state.limit_write_rate(&caller.account, correction, ready.key, from)?;
    Ok(ready)
}

/// If every item failed with a temporary error, returns one error for the whole batch. The client must then resend all
/// items.
fn nothing_known(outcomes: &[Result<Answer, SubmitError>]) -> Option<SubmitError> {
    let passing = |outcome: &Result<Answer, SubmitError>| match outcome {
        Err(
            SubmitError::Unknown
            | SubmitError::NoLeader
            | SubmitError::Overloaded { .. }
            | SubmitError::AttachmentNotHeld,
        ) => true,
        Err(SubmitError::DiskFull | SubmitError::TooLarge | SubmitError::AttachmentUnknown) | Ok(_) => false,
    };
    if !outcomes.iter().all(passing) {
        return None;
    }
    // `Unknown` means that an item may have been stored, so it takes priority. Other errors mean "not stored".
    let errors = || outcomes.iter().filter_map(|outcome| outcome.as_ref().err());
    errors().find(|error| **error == SubmitError::Unknown).or_else(|| errors().next()).cloned()
}

/// Validates each item. A 403 or 404 could be caused by stale local data, so such items are checked again in a
/// linearizable view.
async fn validate_all(
    state: &HandlerState,
    caller: &Caller,
    raw: Vec<RawItem<'_>>,
) -> Result<Validated, Problem> {
    let local = state.ports().queries.local()?;
    let mut validated: Vec<_> = raw.iter().map(|item| validate(local.as_ref(), caller, item)).collect();
    let needs_recheck = |validation: &Result<ValidItem, Problem>| {
        validation.as_ref().is_err_and(|problem| matches!(problem.code, Code::NotFound | Code::Forbidden))
    };
    if validated.iter().any(needs_recheck) {
        let view = state.linearizable().await?;
        for (validation, item) in validated.iter_mut().zip(&raw) {
            if needs_recheck(validation) {
                *validation = validate(view.as_ref(), caller, item);
            }
        }
    }
    Ok((raw.into_iter().map(|item| item.key_text).collect(), validated))
}

fn validate(view: &dyn StateView, caller: &Caller, raw: &RawItem<'_>) -> Result<ValidItem, Problem> {
    let (named, submission) = raw.parse(|contest| contest_named(view, contest).ok())?;
    let target = tallies::target(view, (&named.contest, &named.station), caller.account.id, Role::reports)?;
    let request =
        RequestIdentity { key: raw.key, fingerprint: precheck::fingerprint("POST", PATH, None, raw.value) };
    Ok(valid_item(request, target, named.if_revision, submission))
}

/// Validates a batch with the fast parser, `PlainBody`. Returns `None` if that parser cannot read an item, or if an
/// item fails a check in the local view. In that case the caller falls back to `validate_all`.
fn validate_plain(state: &HandlerState, caller: &Caller, bytes: &[u8]) -> Option<Validated> {
    let view = state.ports().queries.local().ok()?;
    let validate = |(named, body): &(PlainTarget<'_>, PlainBody<'_>)| {
        let target =
            tallies::target(view.as_ref(), (named.contest, named.station), caller.account.id, Role::reports)
                .ok()?;
        let (submission, canonical) = body.read(&target.contest)?;
        let fingerprint = precheck::fingerprint_of_text("POST", PATH, None, &canonical);
        let request = RequestIdentity { key: batch::parse_key(named.key)?, fingerprint };
        Some((named.key.to_owned(), Ok(valid_item(request, target, named.if_revision, submission))))
    };
    PlainBody::of_batch(bytes)?.iter().map(validate).collect()
}

fn valid_item(
    request: RequestIdentity,
    target: Target,
    if_revision: u32,
    submission: Submission,
) -> ValidItem {
    let expected = match if_revision {
        0 => Precondition::Absent,
        revision => Precondition::Revision(revision),
    };
    let form = submission.form.clone();
    let item = Item { request: Some(request), command: tallies::command(&target, expected, submission) };
    ValidItem { key: request.key, target, form, item }
}

fn result(
    key: String,
    ready: &ValidItem,
    outcome: Result<Answer, SubmitError>,
    is_minimal: bool,
    id: &RequestId,
) -> BatchResult {
    let answer = match outcome {
        Ok(answer) => answer,
        Err(error) => return refused(key, &error.into(), id),
    };
    let subject =
        Subject { form: &ready.form, contest: &ready.target.contest, station: &ready.target.station };
    if let (Outcome::Refused(refusal), true) = (&answer.outcome, is_minimal) {
        return refused(key, &outcome::without_proposals(refusal, subject), id);
    }
    match outcome::accepted(&answer.outcome, subject) {
        Ok((status, accepted)) => BatchResult {
            key,
            status: status.as_u16(),
            receipt: Some(accepted.receipt),
            state: Some(accepted.state),
            flags: Some(accepted.flags),
            superseded: false,
            problem: None,
        },
        Err(problem) => refused(key, &problem, id),
    }
}

fn refused(key: String, problem: &Problem, id: &RequestId) -> BatchResult {
    BatchResult {
        key,
        status: problem.code.status().as_u16(),
        receipt: None,
        state: None,
        flags: None,
        superseded: false,
        problem: Some(problem.body(&id.0)),
    }
}
