//! Read endpoints that are the same on the `public` and `officer` listeners.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use api_contract::dto::status::Status;
use api_contract::error::{Code, Problem};
use api_reads::closed::ContestView;
use api_reads::elections;
use api_reads::ports::StateView;
use api_reads::standing::Outlet;
use api_site::page::{Kind, Page};
use axum::Extension;
use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::response::Response;
use tally::account::{Account, Role};
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::region::{RegionCode, StationCode};
use tally::station::Station;

use super::params::Params;
use super::{HandlerState, ViewStamp, attachments, page, resends};
use crate::auth::Caller;

/// How long a read of results waits for its turn. After that it gets 503, and the client retries.
const RESULTS_WAIT_MAX: Duration = Duration::from_secs(10);

/// Maximum uncached reads of results that run at once. After a start, each may scan forms on a blocking thread.
pub(super) const RESULT_READERS_MAX: usize = 8;

fn not_found() -> Problem {
    Problem::new(Code::NotFound)
}

/// The contest whose identifier is `text`, or 404.
pub(super) fn contest_named(view: &dyn StateView, text: &str) -> Result<Arc<Contest>, Problem> {
    let id = ContestId::parse(text);
    let contest = id.map(|id| view.contest(&id)).transpose()?.flatten();
    contest.ok_or_else(|| Problem::with_detail(Code::NotFound, texts::contest_unknown()))
}

/// The contest or election summary whose identifier is `text`, or 404. For endpoints that read sums.
pub(super) fn contest_or_election(view: &dyn StateView, text: &str) -> Result<Arc<Contest>, Problem> {
    let found = ContestId::parse(text).map(|id| elections::find(view, &id)).transpose()?.flatten();
    found.map_or_else(|| contest_named(view, text), Ok)
}

/// The station whose code is `text`, or 404.
pub(super) fn station_by_code(view: &dyn StateView, text: &str) -> Result<Station, Problem> {
    let code = StationCode::parse(text);
    let station = code.map(|code| view.station(code)).transpose()?.flatten();
    station.ok_or_else(no_station)
}

fn no_station() -> Problem {
    Problem::with_detail(Code::NotFound, texts::station_unknown())
}

pub(super) async fn region(
    State(state): State<HandlerState>,
    Path(region): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    // A malformed code cannot match any region, so return 404 without reading the store.
    let code = RegionCode::parse(&region).ok_or_else(not_found)?;
    let view = state.view(options).await?;
    let read = api_reads::regions::read(view.as_ref(), code)?.ok_or_else(not_found)?;
    page(ViewStamp::of(view.as_ref()), &read)
}

pub(super) async fn results(
    State(state): State<HandlerState>,
    Path((contest, region)): Path<(String, String)>,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let code = RegionCode::parse(&region).ok_or_else(not_found)?;
    let view = state.view(options).await?;
    let contest = contest_or_election(view.as_ref(), &contest)?;
    let stamp = ViewStamp::of(view.as_ref());
    let turn = Arc::clone(&state.api.0.result_readers).acquire_owned();
    let turn =
        tokio::time::timeout(RESULTS_WAIT_MAX, turn).await.map_err(|_| Problem::new(Code::Overloaded))?;
    let read = tokio::task::spawn_blocking(move || {
        let _turn = turn;
        api_reads::results::read(&*view, Outlet::Results, &contest, code)
    });
    let mut read = read.await.map_err(|_| Problem::new(Code::Internal))??.ok_or_else(not_found)?;
    read.next_poll_ms = state.api.0.publisher.next_poll_ms();
    page(stamp, &read)
}

pub(super) async fn station(
    State(state): State<HandlerState>,
    Path(station): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let code = StationCode::parse(&station).ok_or_else(not_found)?;
    let view = state.view(options).await?;
    let read = api_reads::stations::read(view.as_ref(), code)?.ok_or_else(not_found)?;
    page(ViewStamp::of(view.as_ref()), &read)
}

pub(super) async fn tally(
    State(state): State<HandlerState>,
    caller: Option<Extension<Caller>>,
    Path((station, contest)): Path<(String, String)>,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    StationCode::parse(&station).ok_or_else(no_station)?;
    let view = state.view(options).await?;
    let contest = contest_named(view.as_ref(), &contest)?;
    let station = station_by_code(&*ContestView::of(&*view, &contest), &station)?;
    if !contest.held_at(station.code) {
        return Err(Problem::with_detail(Code::NotFound, texts::contest_not_at_station()));
    }
    let mut tally = api_reads::stations::read_tally(view.as_ref(), &contest, &station)?;
    let audits = |account: &Account| {
        account.role == Role::Auditor
            || (account.role == Role::SuperAdmin && account.scope.covers(station.code))
    };
    if caller.is_some_and(|caller| audits(&caller.account)) {
        api_reads::stations::name_accounts(view.as_ref(), &contest, station.code, &mut tally)?;
    }
    let pinned = ViewStamp::of(view.as_ref());
    // Release the view before fetching attachment metadata, which is not part of the replicated state.
    drop(view);
    attachments::describe(&state, &mut tally.attachments).await;
    page(pinned, &tally)
}

pub(super) async fn status(State(state): State<HandlerState>, params: Params) -> Result<Response, Problem> {
    let view = state.view(params.read_options()?).await?;
    let ledger = view.ledger()?;
    let master_data = ledger.master_data;
    // Do not reveal node addresses to the public.
    let for_officers = state.listener == super::Listener::Officer;
    let epochs = view.epochs()?;
    let history = epochs.iter().max_by_key(|(epoch, _)| *epoch).map(|(_, record)| record.name());
    let epochs = epochs.into_iter().filter(|(_, record)| record.cluster != ledger.cluster);
    let mut earlier_clusters: Vec<String> =
        epochs.map(|(_, record)| tally::ids::hex(&record.cluster)).collect();
    earlier_clusters.dedup();
    let status = Status {
        history,
        earlier_clusters,
        resent: resends::counts(view.as_ref(), &ledger)?,
        master_data_index: Some(master_data.index).filter(|index| *index > 0),
        rehearsal: master_data.rehearsal.map(|rehearsal| rehearsal.index),
        rehearsal_ended_at: master_data.rehearsal_ended_at.map(api_contract::dto::text::time),
        poll_begins_at: master_data.phases.poll_begins_at.map(api_contract::dto::text::time),
        private: master_data.is_private(),
        demo: api_contract::demo::notice(&ledger),
        public_url: for_officers.then(|| view.public_url().to_owned()),
        common_url: state.api.0.common_url.clone().filter(|_| for_officers),
        ..Status::from(state.ports().operations.status())
    };
    page(ViewStamp::of(view.as_ref()), &status)
}

pub(super) async fn description(request: Request) -> Result<Response, Problem> {
    // The document is large and never changes, so serialize it once.
    static PAGE: LazyLock<Option<Page>> = LazyLock::new(|| {
        let written = api_contract::openapi::description().and_then(|document| serde_json::to_vec(&document));
        written.ok().map(|written| Page::compressed(Kind::Json, written.into()))
    });
    let page = PAGE.as_ref().ok_or_else(|| Problem::new(Code::Internal))?;
    Ok(page.respond(request.method(), request.headers()).map(Body::new))
}
