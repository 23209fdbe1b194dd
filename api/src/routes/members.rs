//! Operator endpoints for membership, leadership and cluster state.

use api_contract::conditions::MemberChange;
use api_contract::dto::cluster::{
    Leader, Level, MemberBody, NodeNumber, ReplacementBody, Snapshot, parse_transfer,
};
use api_contract::dto::roles::NodeRole;
use api_contract::dto::rollout::Rollout;
use api_contract::dto::sites::{PreferredSitesBody, SiteBody};
use api_contract::error::{Code, Problem};
use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use tally::ids::NodeId;
use tally::sites::SitesChange;

use super::bodies::json_body;
use super::params::{INTEGER_MAX, Params};
use super::{HandlerState, ViewStamp, json, page};

pub(super) async fn cluster(State(state): State<HandlerState>) -> Result<Response, Problem> {
    let read = || state.ports().operations.status();
    let (pinned, cluster) = ViewStamp::now(&state, read, |cluster| cluster.index);
    page(pinned, &cluster)
}

/// Always refuses: a running node already belongs to a cluster. `rakit init` founds a new cluster.
pub(super) async fn initialize() -> Problem {
    Problem::with_detail(Code::InvalidState, texts::already_in_cluster())
}

pub(super) async fn allocate(State(state): State<HandlerState>) -> Result<Response, Problem> {
    let id = state.ports().operations.allocate_node().await?;
    json(StatusCode::CREATED, &NodeNumber { id: id.0 })
}

/// Refuses a change that lets the loss of one site stop the count, unless the request accepts that.
async fn check_sites(state: &HandlerState, params: &Params, change: MemberChange<'_>) -> Result<(), Problem> {
    if params.flag("accept_site_risk")? {
        return Ok(());
    }
    // Judge the members and sites that the leader has.
    drop(state.linearizable().await?);
    match change.risk(&state.ports().operations.status().nodes) {
        Some(risk) if risk.needs_consent => Err(Problem::with_detail(Code::InvalidState, texts::site_risk())),
        Some(_) | None => Ok(()),
    }
}

pub(super) async fn add(
    State(state): State<HandlerState>,
    params: Params,
    request: Request,
) -> Result<Response, Problem> {
    let member = MemberBody::parse(&json_body(request).await?)?;
    if member.role == NodeRole::Voter {
        check_sites(&state, &params, MemberChange::Promote(member.id)).await?;
    }
    state.ports().operations.add_member(member).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

pub(super) async fn remove(
    State(state): State<HandlerState>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let id = id.parse().map_err(|_| Problem::new(Code::NotFound))?;
    let forced_by = params.one("force")?.map(str::to_owned);
    check_sites(&state, &params, MemberChange::Remove(id)).await?;
    state.ports().operations.remove_member(NodeId(id), forced_by).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Replaces a voter with a learner. The path gives the voter's id, and the body gives the learner's id as `{"by": n}`.
pub(super) async fn replace(
    State(state): State<HandlerState>,
    Path(id): Path<String>,
    params: Params,
    request: Request,
) -> Result<Response, Problem> {
    let old = id.parse().map_err(|_| Problem::new(Code::NotFound))?;
    let new = ReplacementBody::parse(&json_body(request).await?)?;
    check_sites(&state, &params, MemberChange::Replace { old, new: new.0 }).await?;
    state.ports().operations.replace_member(NodeId(old), new).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Changes a member's addresses.
pub(super) async fn change(
    State(state): State<HandlerState>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Problem> {
    let member = MemberBody::parse(&json_body(request).await?)?;
    if id != member.id.to_string() {
        return Err(Problem::invalid_field("/id", texts::node_differs_from_path()));
    }
    state.ports().operations.move_member(member).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

pub(super) async fn set_site(
    State(state): State<HandlerState>,
    Path(id): Path<String>,
    params: Params,
    request: Request,
) -> Result<StatusCode, Problem> {
    let id = id.parse().map_err(|_| Problem::new(Code::NotFound))?;
    let SiteBody { site } = SiteBody::parse(&json_body(request).await?)?;
    check_sites(&state, &params, MemberChange::Relocate(id, site.as_deref())).await?;
    let change = SitesChange { nodes: vec![(NodeId(id), site)], preferred: None };
    state.ports().operations.set_sites(change).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn prefer_sites(
    State(state): State<HandlerState>,
    request: Request,
) -> Result<StatusCode, Problem> {
    let PreferredSitesBody { sites } = PreferredSitesBody::parse(&json_body(request).await?)?;
    let change = SitesChange { nodes: Vec::new(), preferred: Some(sites) };
    state.ports().operations.set_sites(change).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn drain(State(state): State<HandlerState>) -> Result<Response, Problem> {
    let leader = state.ports().operations.drain().await?;
    json(StatusCode::OK, &Leader { leader: leader.0 })
}

pub(super) async fn resume(State(state): State<HandlerState>) -> StatusCode {
    state.ports().operations.resume();
    StatusCode::NO_CONTENT
}

/// Stores rollout progress for this node's status and console.
pub(super) async fn rollout(
    State(state): State<HandlerState>,
    request: Request,
) -> Result<StatusCode, Problem> {
    let body = json_body(request).await?;
    // `null` means that the rollout has ended.
    let note = if body.is_null() { None } else { Some(Rollout::parse(&body, state.ports().queries.now())?) };
    state.api.0.history.note_rollout(state.ports().queries.now(), note.clone());
    state.ports().operations.note_rollout(note);
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn transfer(
    State(state): State<HandlerState>,
    request: Request,
) -> Result<Response, Problem> {
    let to = parse_transfer(&json_body(request).await?)?;
    let leader = state.ports().operations.transfer(to).await?;
    json(StatusCode::OK, &Leader { leader: leader.0 })
}

pub(super) async fn snapshot(State(state): State<HandlerState>) -> Result<Response, Problem> {
    let index = state.ports().operations.snapshot().await?;
    json(StatusCode::OK, &Snapshot { index })
}

pub(super) async fn level(State(state): State<HandlerState>, request: Request) -> Result<Response, Problem> {
    let level = Level::parse(&json_body(request).await?)?;
    let level = state.ports().operations.raise_level(level).await?;
    json(StatusCode::OK, &Level { level })
}

pub(super) async fn state_hash(
    State(state): State<HandlerState>,
    params: Params,
) -> Result<Response, Problem> {
    let index = params.number("index", 0, INTEGER_MAX)?;
    let hash = state.ports().operations.state_hash(index)?;
    page(ViewStamp::past(hash.index), &hash)
}

pub(super) async fn hash_points(State(state): State<HandlerState>) -> Result<Response, Problem> {
    let read = || state.ports().operations.hash_points();
    let (pinned, points) = ViewStamp::now(&state, read, |points| points.now.index);
    page(pinned, &points)
}
