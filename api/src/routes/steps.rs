//! Actions on a form after it is reported: hold, release, certification, approval, review and late attachments.

use api_contract::dto::flags::Subject;
use api_contract::dto::outcome;
use api_contract::dto::steps::{self, StepRequest};
use api_contract::error::Problem;
use axum::Extension;
use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use tally::account::Role;
use tally::command::{Command, FormStep, Item, Principal, RequestIdentity};
use tally::outcome::Outcome;

use super::precheck::{self, Precondition};
use super::reading::contest_named;
use super::tallies::{FormWrite, read_request, target, unconditional};
use super::{HandlerState, imports, json, replayed, resends, shown};
use crate::auth::Caller;

pub(super) async fn hold(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(named): Path<(String, String)>,
    request: Request,
) -> Result<Response, Problem> {
    let form_step = |revision, step: StepRequest| FormStep::Hold { revision, reason: step.reason };
    certifier_step(state, &caller, caller.principal(), named, request, form_step).await
}

pub(super) async fn release(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(named): Path<(String, String)>,
    request: Request,
) -> Result<Response, Problem> {
    let form_step = |revision, step: StepRequest| FormStep::Release { revision, reason: step.reason };
    let principal = imports::principal(&caller, request.headers())?;
    certifier_step(state, &caller, principal, named, request, form_step).await
}

pub(super) async fn approve(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(named): Path<(String, String)>,
    request: Request,
) -> Result<Response, Problem> {
    let form_step = |revision, step: StepRequest| FormStep::Approve { revision, reason: step.reason };
    certifier_step(state, &caller, caller.principal(), named, request, form_step).await
}

pub(super) async fn certify(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(named): Path<(String, String)>,
    request: Request,
) -> Result<Response, Problem> {
    let form_step =
        |revision, step: StepRequest| FormStep::Certify { revision, level: step.level, reason: step.reason };
    certifier_step(state, &caller, caller.principal(), named, request, form_step).await
}

/// Runs a step that needs a certifying role: a hold, release, approval or certification.
async fn certifier_step(
    state: HandlerState,
    caller: &Caller,
    principal: Principal,
    (contest, station): (String, String),
    request: Request,
    form_step: impl FnOnce(u32, StepRequest) -> FormStep,
) -> Result<Response, Problem> {
    let principal = shown::principal(&state, principal, request.headers())?;
    let write = read_request(&state, caller, Role::certifies, request).await?;
    let step = steps::StepBody::parse(&write.body)?;
    conditional_on_revision(&write)?;
    let check = |view: &dyn api_reads::ports::StateView| {
        target(view, (&contest, &station), caller.account.id, Role::certifies)
    };
    let target = precheck::check_state(&state, check).await?;
    let Some(Precondition::Revision(revision)) = write.precondition else {
        return Err(unconditional(&state, caller, write.key).await);
    };
    let command = form_step(revision, step).on(target.contest.id, target.station.code);
    let (outcome, replay) = submit(&state, principal, &write, command).await?;
    let moved = outcome::moved(&outcome).map_err(|problem| Problem { replay, ..problem })?;
    Ok(replayed(json(StatusCode::OK, &moved)?, replay))
}

pub(super) async fn review(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path((contest, station)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Problem> {
    let principal = shown::principal(&state, caller.principal(), request.headers())?;
    let write = read_request(&state, &caller, Role::reviews, request).await?;
    conditional_on_revision(&write)?;
    let (target, form) = precheck::check_state(&state, |view| {
        let known = contest_named(view, &contest).ok();
        let form = steps::ReviewBody::parse(&write.body, known.as_deref())?;
        let target = target(view, (&contest, &station), caller.account.id, Role::reviews)?;
        Ok((target, form))
    })
    .await?;
    let Some(Precondition::Revision(revision)) = write.precondition else {
        return Err(unconditional(&state, &caller, write.key).await);
    };
    let (contest, station) = (target.contest.id, target.station.code);
    let command = FormStep::Review { revision, form: form.clone() }.on(contest, station);
    let (outcome, replay) = submit(&state, principal, &write, command).await?;
    let subject = Subject { form: &form, contest: &target.contest, station: &target.station };
    let reviewed = steps::reviewed(&outcome, subject).map_err(|problem| Problem { replay, ..problem })?;
    Ok(replayed(json(StatusCode::OK, &reviewed)?, replay))
}

pub(super) async fn photos(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path((contest, station)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Problem> {
    let principal = resends::principal(&state, &caller, request.headers())?;
    let write = read_request(&state, &caller, Role::reports, request).await?;
    let attachments = steps::PhotosBody::parse(&write.body)?;
    conditional_on_revision(&write)?;
    let target = precheck::check_state(&state, |view| {
        target(view, (&contest, &station), caller.account.id, Role::reports)
    })
    .await?;
    let Some(Precondition::Revision(revision)) = write.precondition else {
        return Err(unconditional(&state, &caller, write.key).await);
    };
    let (contest, station) = (target.contest.id, target.station.code);
    let command = FormStep::Attach { revision, attachments, holders: Vec::new() }.on(contest, station);
    let (outcome, replay) = submit(&state, principal, &write, command).await?;
    let moved = outcome::moved(&outcome).map_err(|problem| Problem { replay, ..problem })?;
    Ok(replayed(json(StatusCode::OK, &moved)?, replay))
}

fn conditional_on_revision(write: &FormWrite) -> Result<(), Problem> {
    if write.precondition == Some(Precondition::Absent) {
        return Err(Problem::invalid_field("If-None-Match", texts::if_match_missing()));
    }
    Ok(())
}

async fn submit(
    state: &HandlerState,
    principal: Principal,
    write: &FormWrite,
    command: Command,
) -> Result<(Outcome, bool), Problem> {
    let request = Some(RequestIdentity { key: write.key, fingerprint: write.fingerprint });
    let answer = state.submit_one(principal, Item { request, command }).await?;
    Ok((answer.outcome, answer.replay))
}
