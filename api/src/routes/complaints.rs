//! Endpoints for complaints. Members of the public submit and read complaints, and officials answer them and
//! release or withdraw their texts.
//!
//! Invariant: complaints are anonymous. Tokens are ignored, and the client address is used only for rate limits. A
//! complaint never queues: without free capacity it is refused at once.

use std::net::IpAddr;

use api_contract::dto::complaints::{
    self, ComplaintEntry, ComplaintRequest, ComplaintTaken, StationComplaints, WaitingComplaint,
    WaitingComplaints,
};
use api_contract::dto::steps::WithdrawalBody;
use api_contract::dto::text::station_name;
use api_contract::error::{Code, Problem};
use api_contract::limits::COMPLAINT_BODY_BYTES_MAX;
use api_desk::forgery::foreign;
use api_http::address::client_address;
use api_reads::ports::{ComplaintPosition, ReadError, StateView};
use axum::Extension;
use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde_json::Value;
use tally::account::Role;
use tally::command::{FormStep, Item, Principal, RequestIdentity};
use tally::complaint::NewComplaint;
use tally::contest::Contest;
use tally::ids::{AccountId, ContestId};
use tally::outcome::{Answer, Refusal};
use tally::region::StationCode;
use tally::station::Station;

use super::bodies::{identity, read_write};
use super::params::Params;
use super::reading::{contest_named, station_by_code};
use super::responses::no_content;
use super::tallies::target;
use super::{HandlerState, ViewStamp, json, listed, page, precheck, replayed};
use crate::auth::Caller;
use crate::complaints::RETRY_AFTER_S;

/// Whether the caller may read the unreleased texts of a station's complaints.
fn is_official(Caller { account, .. }: &Caller, station: StationCode) -> bool {
    (account.role.answers() || account.role == Role::Auditor) && account.scope.covers(station)
}

pub(super) async fn of_station(
    State(state): State<HandlerState>,
    caller: Option<Extension<Caller>>,
    Path(station): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let view = state.view(params.read_options()?).await?;
    let station = station_by_code(view.as_ref(), &station)?;
    let is_for_official = caller.is_some_and(|caller| is_official(&caller, station.code));
    let mut entries = Vec::new();
    for contest in view.catalog().contests_in(station.code.village()) {
        let about = view.complaints(&contest.id, station.code)?;
        entries.extend(
            about
                .iter()
                .map(|(number, complaint)| ComplaintEntry::of(*number, complaint, contest, is_for_official)),
        );
    }
    let answer = StationComplaints { station: station.code.to_string(), complaints: entries };
    page(ViewStamp::of(view.as_ref()), &answer)
}

/// The unanswered complaints of a region.
pub(super) async fn waiting(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let limit = params.limit()?;
    let region = params.region(caller.account.scope)?;
    let after = params.after(ComplaintPosition::parse)?;
    let view = state.view(options).await?;
    let entries = view.open_complaints(region, after, limit)?;
    let mut complaints = Vec::with_capacity(entries.complaints.len());
    for (place, number, complaint) in &entries.complaints {
        let contest = view.contest(&place.contest)?;
        let Some((station, contest)) = view.station(place.station)?.zip(contest) else { continue };
        complaints.push(WaitingComplaint {
            station: station.code.to_string(),
            name: station_name(&station),
            complaint: ComplaintEntry::of(*number, complaint, &contest, is_official(&caller, station.code)),
        });
    }
    let next = entries.next.map(|next| next.to_string());
    let region = region.to_string();
    listed(ViewStamp::of(view.as_ref()), &params, next, |next| WaitingComplaints { region, complaints, next })
}

/// Files a complaint. Needs no account.
pub(super) async fn submit(
    State(state): State<HandlerState>,
    Path(station): Path<String>,
    request: Request,
) -> Result<Response, Problem> {
    let address = client_address(request.extensions());
    // Refuse cross-site requests. Otherwise another site could make a visitor's browser use up the rate limit.
    if foreign(request.headers(), request.uri()) {
        return Err(Problem::with_detail(Code::Forbidden, texts::complaint_cross_site()));
    }
    let (identity, body) = read_write(request, COMPLAINT_BODY_BYTES_MAX).await?;
    let submitted = complaints::ComplaintBody::parse(&body)?;
    let (taken, replay) = file_complaint(&state, &station, &submitted, identity, address).await?;
    Ok(replayed(json(StatusCode::CREATED, &taken)?, replay))
}

/// Files a complaint from the page or the API. Returns the receipt and whether it is a replay.
pub(super) async fn file_complaint(
    state: &HandlerState,
    station: &str,
    submitted: &ComplaintRequest,
    identity: RequestIdentity,
    address: IpAddr,
) -> Result<(ComplaintTaken, bool), Problem> {
    // Use a local view. A linearizable read would take one of the limited read slots that are reserved for officers.
    let view = state.ports().queries.local()?;
    // A retry after a lost response adds no log entry and does not count against the address's rate limit.
    if let Some(answer) = precheck::remembered(view.as_ref(), AccountId::PUBLIC, identity)? {
        return receipt_of(&answer);
    }
    let contest = contest_named(view.as_ref(), &submitted.contest)?;
    let station = station_by_code(view.as_ref(), station)?;
    if !contest.held_at(station.code) {
        return Err(Problem::with_detail(Code::NotFound, texts::contest_not_at_station()));
    }
    let complaint = submitted.about(&contest)?;
    let checked = check(view.as_ref(), (&contest, &station), submitted.revision, &complaint)?;
    drop(view);
    let command = FormStep::Complain { revision: submitted.revision, complaint }.on(contest.id, station.code);
    let taken = match checked {
        Ok(()) => propose(state, Item { request: Some(identity), command }, address).await,
        Err(refusal) => Err(Problem::of_refusal(&refusal)),
    };
    state.api.0.meters.record_complaint(taken.as_ref().err().map(|problem| problem.code));
    taken
}

/// Finds the refusals that a reader can meet, so that they use up neither a log entry nor the address's rate limit.
fn check(
    view: &dyn StateView,
    (contest, station): (&Contest, &Station),
    revision: u32,
    complaint: &NewComplaint,
) -> Result<Result<(), Refusal>, ReadError> {
    // An older revision here may only mean that this node lags.
    if let Some(tally) = view.tally(&contest.id, station.code)?.filter(|tally| tally.revision > revision) {
        return Ok(Err(Refusal::StaleRevision {
            current_revision: tally.revision,
            digest: Some(tally.digest),
        }));
    }
    if !view.complaint_counts(&contest.id, station.code)?.accepts_more() {
        return Ok(Err(Refusal::ComplaintsFull));
    }
    Ok(tally::rules::complaint::check(complaint, contest, station))
}

/// Proposes a complaint, unless the client's address or this node has reached its rate limit for complaints.
async fn propose(
    state: &HandlerState,
    item: Item,
    address: IpAddr,
) -> Result<(ComplaintTaken, bool), Problem> {
    let _place = state.api.0.complaints.enter(address, state.ports().queries.now())?;
    let answer = state.submit_one(Principal::Public, item).await.map_err(|problem| {
        if problem.code != Code::Overloaded {
            return problem;
        }
        state.api.0.complaints.refund(address);
        // The public gets a longer retry delay than officers.
        Problem { retry_after_s: Some(RETRY_AFTER_S), ..problem }
    })?;
    receipt_of(&answer)
}

fn receipt_of(answer: &Answer) -> Result<(ComplaintTaken, bool), Problem> {
    let taken = complaints::taken(&answer.outcome);
    let taken = taken.map_err(|problem| Problem { replay: answer.replay, ..problem })?;
    Ok((taken, answer.replay))
}

/// The station, the contest and the complaint's number, as the path has them.
type ComplaintPath = Path<(String, String, String)>;

pub(super) async fn answer(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    path: ComplaintPath,
    request: Request,
) -> Result<Response, Problem> {
    precheck::role(&state, &caller, Role::answers).await?;
    let (identity, body) = read_write(request, COMPLAINT_BODY_BYTES_MAX).await?;
    let (verdict, text) = complaints::ComplaintAnswerBody::parse(&body)?;
    let step = |number| FormStep::AnswerComplaint { number, verdict, text };
    let (taken, replay) = receipt_of(&take_step(&state, &caller, path, identity, step).await?)?;
    Ok(replayed(json(StatusCode::OK, &taken)?, replay))
}

pub(super) async fn release_text(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    path: ComplaintPath,
    request: Request,
) -> Result<Response, Problem> {
    precheck::role(&state, &caller, Role::answers).await?;
    let identity = identity(&request.into_parts().0, &Value::Null)?;
    no_content(&take_step(&state, &caller, path, identity, |number| FormStep::ReleaseText { number }).await?)
}

pub(super) async fn withdraw_text(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    path: ComplaintPath,
    request: Request,
) -> Result<Response, Problem> {
    precheck::role(&state, &caller, Role::answers).await?;
    let (identity, body) = read_write(request, COMPLAINT_BODY_BYTES_MAX).await?;
    let reason = WithdrawalBody::parse(&body)?;
    no_content(
        &take_step(&state, &caller, path, identity, |number| FormStep::WithdrawText { number, reason })
            .await?,
    )
}

/// Proposes an official's step on one complaint.
async fn take_step(
    state: &HandlerState,
    caller: &Caller,
    Path((station, contest, number)): ComplaintPath,
    identity: RequestIdentity,
    step: impl FnOnce(u32) -> FormStep + Send,
) -> Result<Answer, Problem> {
    let target = precheck::check_state(state, |view| {
        target(view, (&contest, &station), caller.account.id, Role::answers)
    })
    .await?;
    let number = parse_number(&number).ok_or_else(|| Problem::of_refusal(&Refusal::ComplaintUnknown))?;
    let command = step(number).on(target.contest.id, target.station.code);
    state.submit_one(caller.principal(), Item { request: Some(identity), command }).await
}

fn parse_number(text: &str) -> Option<u32> {
    let plain = !text.starts_with('0') && text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| plain)
}

pub(super) fn parse_target(station: &str, contest: &str) -> Option<(StationCode, ContestId)> {
    StationCode::parse(station).zip(ContestId::parse(contest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn complaint_number_accepts_only_canonical_digits() {
        assert_eq!((parse_number("1"), parse_number("100")), (Some(1), Some(100)));
        for wrong in ["", "0", "01", "+1", "-1", "1.0", "4294967296"] {
            assert_eq!(parse_number(wrong), None, "{wrong}");
        }
    }
}
