//! Read endpoints for contests.

use std::sync::Arc;

use api_contract::dto::amendments::ContestCoverage;
use api_contract::dto::catalog::{BallotChoices, CatalogEntry, CatalogPage, ContestPage};
use api_contract::dto::contests::{Contest, DisqualifiedOption};
use api_contract::error::{Code, Problem};
use api_http::address::ClientAddress;
use api_reads::ports::StateView;
use api_reads::{closed, elections};
use axum::extract::{Path, State};
use axum::response::Response;
use bytes::Bytes;
use serde::Serialize;
use serde::ser::Serializer;
use tally::command::ATTACHMENTS_MAX;
use tally::contest;
use tally::ids::ContestId;
use tally::region::{RegionCode, StationCode};
use tokio::sync::Mutex;

use super::compression::TaggedBody;
use super::params::Params;
use super::reading::{contest_or_election, station_by_code};
use super::{HandlerState, ViewStamp, downloads, listed, page};

/// The cached `/contests` body and its catalog version. The body is 40 MB for a general election, so all clients share
/// one copy.
#[derive(Default)]
pub(super) struct FullList(Arc<Mutex<Option<(u64, TaggedBody)>>>);

/// Serializes to the same JSON as `dto::contests::Contests`, without holding a second copy of all contests.
#[derive(Serialize)]
struct AllContests {
    #[serde(serialize_with = "one_by_one")]
    contests: Vec<Arc<contest::Contest>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    disqualified: Vec<DisqualifiedOption>,
}

fn one_by_one<S: Serializer>(contests: &[Arc<contest::Contest>], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(contests.iter().map(|contest| Contest::of(contest)))
}

/// Lists all contests. A large response counts against the limit on concurrent downloads.
pub(super) async fn all(
    State(state): State<HandlerState>,
    ClientAddress(address): ClientAddress,
    params: Params,
) -> Result<Response, Problem> {
    drop(state.view(params.read_options()?).await?);
    downloads::in_slot(&state, address, full_list(&state).await?)
}

async fn full_list(state: &HandlerState) -> Result<Response, Problem> {
    let mut cache = Arc::clone(&state.api.0.contests.0).lock_owned().await;
    // Take the view only after acquiring the lock. Otherwise a request that had to wait could replace the cached body
    // with an older one.
    let view = state.ports().queries.local()?;
    let (pinned, version) = (ViewStamp::of(&*view), view.catalog().version());
    if let Some((_, body)) = cache.as_ref().filter(|(cached, _)| *cached == version) {
        return Ok(body.clone().respond(pinned));
    }
    let contests = view.contests()?;
    let disqualified = contests.iter().flat_map(|contest| DisqualifiedOption::all(contest)).collect();
    let list = AllContests { contests, disqualified };
    let body = tokio::task::spawn_blocking(move || {
        *cache = None;
        let bytes = serde_json::to_vec(&list).ok()?.into_boxed_slice();
        Some(cache.insert((version, TaggedBody::new(Bytes::from(bytes)).precompressed())).1.clone())
    });
    Ok(body.await.ok().flatten().ok_or_else(|| Problem::new(Code::Internal))?.respond(pinned))
}

pub(super) async fn one(
    State(state): State<HandlerState>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let view = state.view(params.read_options()?).await?;
    let contest = contest_or_election(&*view, &id)?;
    let answer = ContestPage {
        contest: Contest::of(&contest),
        election: elections::related(&*view, &contest.id).map(|election| election.kind().id.to_owned()),
        photos_max: ATTACHMENTS_MAX,
        short_form: contest.status.short_form,
        retired: contest.status.retired,
        successor: contest.status.successor.map(|id| id.to_string()),
        coverage: contest
            .status
            .coverage
            .map(|part| ContestCoverage { villages: part.villages, villages_all: part.villages_all }),
        left_out: contest.status.left_out.iter().map(ToString::to_string).collect(),
        disqualified: DisqualifiedOption::all(&contest),
        labels: api_reads::profiles::labels(&*view, &contest)?,
        has_profiles: !view.profiles(&contest.id)?.is_empty(),
    };
    page(ViewStamp::of(&*view), &answer)
}

/// Resolves `place` to a region. A station code resolves to its village, because constituencies never split a village.
fn region_of(view: &dyn StateView, place: &str) -> Result<RegionCode, Problem> {
    if StationCode::parse(place).is_some() {
        return Ok(station_by_code(view, place)?.code.village());
    }
    match RegionCode::parse(place) {
        Some(code) if code == RegionCode::NATION || view.region(code)?.is_some() => Ok(code),
        _ => Err(Problem::with_detail(Code::NotFound, texts::region_unknown())),
    }
}

pub(super) async fn ballots(
    State(state): State<HandlerState>,
    Path(place): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let view = state.view(params.read_options()?).await?;
    let mut choices = BallotChoices::of(view.catalog(), region_of(&*view, &place)?);
    if let Some(station) = StationCode::parse(&place) {
        let contests = view.catalog().contests_at(station);
        choices.ballots.retain(|ballot| contests.iter().any(|contest| contest.id.as_str() == ballot.id));
    }
    page(ViewStamp::of(&*view), &choices)
}

pub(super) async fn list(
    State(state): State<HandlerState>,
    Path(place): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let (kind, limit, after) = (params.one("kind")?, params.limit()?, params.after(ContestId::parse)?);
    let view = state.view(params.read_options()?).await?;
    let catalog = view.catalog();
    let station = StationCode::parse(&place);
    let region = region_of(&*view, &place)?;
    let candidates = if params.flag("retired")? {
        closed::with_forms(&*view, region)?
    } else {
        catalog.contests_in(region)
    };
    let mut matches = candidates.into_iter().filter(|contest| {
        after.is_none_or(|after| contest.id > after)
            && station.is_none_or(|station| !contest.leaves_out(station))
            && kind.is_none_or(|kind| contest.kind.eq_ignore_ascii_case(kind))
    });
    let contests: Vec<CatalogEntry> =
        matches.by_ref().take(limit).map(|contest| CatalogEntry::of(catalog, contest)).collect();
    let next = matches.next().and(contests.last()).map(|last| last.id.clone());
    listed(ViewStamp::of(&*view), &params, next, |next| CatalogPage { contests, next })
}

pub(super) async fn seats(
    State(state): State<HandlerState>,
    Path((id, region)): Path<(String, String)>,
    ClientAddress(address): ClientAddress,
    params: Params,
) -> Result<Response, Problem> {
    let missing = || Problem::with_detail(Code::NotFound, texts::seats_not_enabled());
    let view = state.view(params.read_options()?).await?;
    let (id, region) = ContestId::parse(&id).zip(RegionCode::parse(&region)).ok_or_else(missing)?;
    let answer = state.api.0.walks.run(address, move || {
        page(ViewStamp::of(&*view), &api_reads::seats::read(&*view, id, region)?.ok_or_else(missing)?)
    });
    answer.await?
}

pub(super) async fn trend(
    State(state): State<HandlerState>,
    Path((id, region)): Path<(String, String)>,
    ClientAddress(address): ClientAddress,
    params: Params,
) -> Result<Response, Problem> {
    let missing = || Problem::new(Code::NotFound);
    let view = state.view(params.read_options()?).await?;
    let (id, region) = ContestId::parse(&id).zip(RegionCode::parse(&region)).ok_or_else(missing)?;
    let contest = api_site::trend::find(&*view, (id, region))?.ok_or_else(missing)?;
    let trends = Arc::clone(&state.api.0.trends);
    if !trends.reach(&state.ports().queries, view.index()).await {
        return Err(Problem::new(Code::Stale));
    }
    let read =
        move || page(ViewStamp::of(&*view), &trends.read(&*view, &contest, region)?.ok_or_else(missing)?);
    state.api.0.walks.run(address, read).await?
}

pub(super) async fn earlier(
    State(state): State<HandlerState>,
    Path((id, region)): Path<(String, String)>,
    ClientAddress(address): ClientAddress,
    params: Params,
) -> Result<Response, Problem> {
    let view = state.view(params.read_options()?).await?;
    let (id, region) = (contest_or_election(&*view, &id)?.id, region_of(&*view, &region)?);
    let read = move || page(ViewStamp::of(&*view), &api_reads::earlier::read(&*view, id, region)?);
    state.api.0.walks.run(address, read).await?
}
