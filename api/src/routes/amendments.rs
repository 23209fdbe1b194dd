//! Amendments of master data, and their history.

use api_contract::dto::amendments;
use api_contract::error::{Code, Problem};
use axum::Extension;
use axum::extract::{Path, Request, State};
use axum::response::Response;
use tally::amendment::Subject;
use tally::command::Command;
use tally::outcome::Refusal;
use tally::region::{RegionCode, StationCode};

use super::master::{Commands, Part, allowed, define, read_request};
use super::params::Params;
use super::reading::{contest_named, station_by_code};
use super::{HandlerState, ViewStamp, page};
use crate::auth::Caller;

pub(super) async fn amend(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    request: Request,
) -> Result<Response, Problem> {
    let (parts, key, value) = read_request(request).await?;
    let (reason, amendments) = amendments::AmendmentsBody::parse(&value)?;
    allowed(&caller)?;
    // Check the feature level here, before proposing. A leader on an earlier release could not decode the command, so
    // it could not report that the feature level is too low.
    let level = state.linearizable().await?.ledger()?.level;
    if amendments.iter().any(|amendment| level < amendment.level_required()) {
        return Err(Problem::of_refusal(&Refusal::LevelTooLow { level }));
    }
    let part = |(offset, amendment)| Part {
        command: Command::Amend { amendment, reason: reason.clone() },
        list: "amendments",
        offset,
    };
    let commands = Commands::of(amendments.into_iter().enumerate().map(part).collect());
    define(&state, caller.principal(), &parts, key, &value, commands).await
}

pub(super) async fn of_contest(
    State(state): State<HandlerState>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let view = state.view(params.read_options()?).await?;
    let subject = Subject::Contest(contest_named(&*view, &id)?.id);
    page(ViewStamp::of(&*view), &api_reads::amendments::history(&*view, subject)?)
}

pub(super) async fn of_place(
    State(state): State<HandlerState>,
    Path(place): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let view = state.view(params.read_options()?).await?;
    let subject = if StationCode::parse(&place).is_some() {
        Subject::Station(station_by_code(&*view, &place)?.code)
    } else {
        let region = RegionCode::parse(&place).map(|code| view.region(code)).transpose()?.flatten();
        Subject::Region(region.ok_or_else(|| Problem::new(Code::NotFound))?.code)
    };
    page(ViewStamp::of(&*view), &api_reads::amendments::history(&*view, subject)?)
}
