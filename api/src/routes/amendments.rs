//! Amendments of master data, and their history.

use std::collections::BTreeMap;

use api_contract::dto::amendments;
use api_contract::error::{Code, Problem};
use axum::extract::{Path, State};
use axum::response::Response;
use tally::amendment::{Amendment, Subject};
use tally::command::Command;
use tally::region::{RegionCode, StationCode};

use super::master::{Commands, DefineRequest, Part, define};
use super::params::Params;
use super::reading::{contest_named, station_by_code};
use super::{HandlerState, ViewStamp, page};

/// Maximum number of moves of one station in a request.
const MOVES_MAX: u32 = 10;

/// Refuses a request that moves one station more than [`MOVES_MAX`] times. Each move copies the station's history and
/// makes it longer, so the work of a chain of moves grows with the square of its length.
fn check_moves(amendments: &[(Amendment, String)]) -> Result<(), Problem> {
    // For each new code: the longest chain of moves that ends there. Any move may be refused, so no chain is forgotten.
    let mut chains = BTreeMap::new();
    for (position, (amendment, _)) in amendments.iter().enumerate() {
        let Amendment::MoveStation { station, to } = amendment else { continue };
        let moves = chains.get(station).unwrap_or(&0) + 1;
        if moves > MOVES_MAX {
            let pointer = format!("/amendments/{position}");
            return Err(Problem::invalid_field(&pointer, texts::station_moved_too_often(MOVES_MAX)));
        }
        let longest = chains.entry(*to).or_default();
        *longest = moves.max(*longest);
    }
    Ok(())
}

pub(super) async fn amend(request: DefineRequest) -> Result<Response, Problem> {
    let mut amendments = amendments::AmendmentsBody::parse(&request.body)?;
    check_moves(&amendments)?;
    for (amendment, _) in &mut amendments {
        if let Amendment::KeepPrivate(key) = amendment {
            getrandom::fill(key).map_err(|_| Problem::new(Code::Internal))?;
        }
    }
    let part = |(offset, (amendment, reason))| Part {
        command: Command::Amend { amendment, reason },
        list: "amendments",
        offset,
    };
    let commands = Commands::of(amendments.into_iter().enumerate().map(part).collect());
    define(request, commands).await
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
