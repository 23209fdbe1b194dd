//! `PUT /tallies`, with which an officer writes a form. Also holds the checks shared by all actions on a form.

use std::sync::Arc;

use api_contract::dto::flags::Subject;
use api_contract::dto::plain::PlainBody;
use api_contract::dto::{outcome, submission};
use api_contract::error::{Code, Problem};
use api_contract::limits::JSON_BYTES_MAX;
use api_http::address::client_address;
use api_reads::ports::StateView;
use axum::Extension;
use axum::extract::{Path, Request, State};
use axum::http::request::Parts;
use axum::response::Response;
use serde_json::Value;
use tally::account::Role;
use tally::command::{Command, FormStep, Item, RequestIdentity};
use tally::contest::Contest;
use tally::ids::{AccountId, Fingerprint, RequestKey};
use tally::station::{Station, Submission};

use super::precheck::{self, Precondition};
use super::reading::{contest_named, station_by_code};
use super::{HandlerState, json, replayed, resends, shown};
use crate::auth::Caller;

/// The contest and station of a write, checked to exist and to be writable by the caller.
pub(super) struct Target {
    pub(super) contest: Arc<Contest>,
    pub(super) station: Station,
}

/// Looks up the contest and station (404 if unknown), then checks the account's role and scope (403).
pub(super) fn target(
    view: &dyn StateView,
    (contest, station): (&str, &str),
    account: AccountId,
    role_allowed: impl Fn(Role) -> bool,
) -> Result<Target, Problem> {
    let contest = contest_named(view, contest)?;
    let station = station_by_code(view, station)?;
    if !contest.held_at(station.code) {
        return Err(Problem::with_detail(Code::NotFound, texts::contest_not_at_station()));
    }
    let account = view.account(account)?;
    let may =
        |account: &tally::account::Account| role_allowed(account.role) && account.scope.covers(station.code);
    if !account.as_ref().is_some_and(may) {
        return Err(Problem::new(Code::Forbidden));
    }
    Ok(Target { contest, station })
}

/// The headers and body of a write.
pub(super) struct FormWrite {
    pub(super) key: RequestKey,
    pub(super) precondition: Option<Precondition>,
    pub(super) fingerprint: Fingerprint,
    pub(super) body: Value,
}

/// Checks the caller's role, then reads the request.
pub(super) async fn read_request(
    state: &HandlerState,
    caller: &Caller,
    role_allowed: fn(Role) -> bool,
    request: Request,
) -> Result<FormWrite, Problem> {
    precheck::role(state, caller, role_allowed).await?;
    let (parts, body) = request.into_parts();
    parse_request(&parts, &precheck::bytes(&parts, body, JSON_BYTES_MAX).await?)
}

fn parse_request(parts: &Parts, bytes: &[u8]) -> Result<FormWrite, Problem> {
    let body = precheck::value(parts, bytes, JSON_BYTES_MAX)?;
    let key = precheck::key(&parts.headers)?;
    let precondition = precheck::precondition(&parts.headers)?;
    let fingerprint = precheck::fingerprint(parts.method.as_str(), parts.uri.path(), precondition, &body);
    Ok(FormWrite { key, precondition, fingerprint, body })
}

/// The error response for a write without a precondition: normally 428. Returns `IdempotencyMismatch` if `key` has an
/// idempotency record. Writes without a precondition are never recorded, so a different request must have used the key.
pub(super) async fn unconditional(state: &HandlerState, caller: &Caller, key: RequestKey) -> Problem {
    let view = match state.linearizable().await {
        Ok(view) => view,
        Err(problem) => return problem,
    };
    match view.request(caller.account.id, key) {
        Ok(Some(_)) => Problem::new(Code::IdempotencyMismatch),
        Ok(None) => Problem::new(Code::PreconditionRequired),
        Err(error) => error.into(),
    }
}

pub(super) fn command(target: &Target, expected: Precondition, submission: Submission) -> Command {
    let (contest, station) = (target.contest.id, target.station.code);
    match expected {
        Precondition::Absent => FormStep::Report { submission }.on(contest, station),
        Precondition::Revision(revision) => FormStep::Correct { revision, submission }.on(contest, station),
    }
}

/// A report or correction that passed all checks and can be proposed.
struct CheckedForm {
    request: RequestIdentity,
    expected: Precondition,
    target: Target,
    submission: Submission,
}

/// Checks a request with the fast parser, `PlainBody`. Returns `None` if that parser cannot read the body, or if the
/// request fails a check in the local view. In that case the caller falls back to `check`.
fn check_plain(
    state: &HandlerState,
    caller: &Caller,
    names: (&str, &str),
    parts: &Parts,
    bytes: &[u8],
) -> Option<CheckedForm> {
    let (key, expected) =
        (precheck::key(&parts.headers).ok()?, precheck::precondition(&parts.headers).ok()??);
    let target =
        target(state.ports().queries.local().ok()?.as_ref(), names, caller.account.id, Role::enters_forms)
            .ok()?;
    let (submission, canonical) = PlainBody::of_put(bytes)?.read(&target.contest)?;
    let fingerprint =
        precheck::fingerprint_of_text(parts.method.as_str(), parts.uri.path(), Some(expected), &canonical);
    Some(CheckedForm { request: RequestIdentity { key, fingerprint }, expected, target, submission })
}

async fn check(
    state: &HandlerState,
    caller: &Caller,
    (contest, station): (&str, &str),
    write: FormWrite,
) -> Result<CheckedForm, Problem> {
    let (target, submission) = precheck::check_state(state, |view| {
        let known = contest_named(view, contest).ok();
        let submission = submission::TallyBody::parse(&write.body, known.as_deref())?;
        let target = target(view, (contest, station), caller.account.id, Role::enters_forms)?;
        Ok((target, submission))
    })
    .await?;
    let Some(expected) = write.precondition else {
        return Err(unconditional(state, caller, write.key).await);
    };
    let request = RequestIdentity { key: write.key, fingerprint: write.fingerprint };
    Ok(CheckedForm { request, expected, target, submission })
}

pub(super) async fn put(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path((contest, station)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Problem> {
    let names = (contest.as_str(), station.as_str());
    let address = client_address(request.extensions());
    precheck::role(&state, &caller, Role::enters_forms).await?;
    let (parts, body) = request.into_parts();
    let bytes = precheck::bytes(&parts, body, JSON_BYTES_MAX).await?;
    let plain = check_plain(&state, &caller, names, &parts, &bytes);
    let CheckedForm { request, expected, target, submission } = match plain {
        Some(checked) => checked,
        None => Box::pin(check(&state, &caller, names, parse_request(&parts, &bytes)?)).await?,
    };
    let principal = resends::principal(&state, &caller, &parts.headers)?;
    let principal = shown::principal(&state, principal, &parts.headers)?;
    // Release the connection's read buffer and the body before the long wait for the commit.
    drop((parts, bytes));
    state.limit_write_rate(&caller.account, expected != Precondition::Absent, request.key, address)?;
    let form = submission.form.clone();
    let item = Item { request: Some(request), command: command(&target, expected, submission) };
    let answer = state.submit_one(principal, item).await?;
    let subject = Subject { form: &form, contest: &target.contest, station: &target.station };
    let (status, accepted) = outcome::accepted(&answer.outcome, subject)
        .map_err(|problem| Problem { replay: answer.replay, ..problem })?;
    Ok(replayed(json(status, &accepted)?, answer.replay))
}
