//! The files of the transparency log below `/log/`, as `docs/reference/log.md` lists them.
//!
//! Invariant: every file is read from one view of the state. Tiles and proofs read hundreds of rows, so they run in a
//! bounded pool.

use api_contract::dto::witnesses::{WitnessEntry, Witnesses};
use api_contract::error::{Code, Problem};
use api_http::address::client_address;
use api_reads::ports::StateView;
use axum::extract::{Path, Request, State};
use axum::http::HeaderValue;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::response::Response;
use tally::ids::ContestId;
use tally::log::{CheckpointKind, SignedText};
use tally::region::StationCode;
use tlog::note::Note;
use tlog::tile::Tile;
use transparency::forms;
use transparency::reader::{self, CheckpointChoice, Lookup};
use transparency::witnesses::with_cosignatures;

use super::compression::TaggedBody;
use super::reading::contest_named;
use super::{HandlerState, ViewStamp, page};

const TEXT: &str = "text/plain; charset=utf-8";
const BINARY: &str = "application/octet-stream";
/// Tiles are cached for five minutes only. A tile never changes within one transparency log, but a new log reuses the
/// same paths.
const TILE_CACHING: &str = "public, max-age=300, stale-if-error=86400";
/// The tlog-tiles specification lets caches keep a checkpoint for seconds only.
const CHECKPOINT_CACHING: &str = "public, max-age=2";
/// Retry delay in seconds for a proof that no checkpoint covers yet.
const RECEIPT_RETRY_S: u32 = 2;
const TOTALS_RETRY_S: u32 = 10;

fn file(pinned: ViewStamp, media_type: &'static str, bytes: impl Into<bytes::Bytes>) -> Response {
    let mut response = TaggedBody::new(bytes.into()).respond(pinned);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    response
}

fn signed(view: &dyn StateView, kind: CheckpointKind) -> Result<SignedText, Problem> {
    let signed = view.log()?.and(view.signatures()?.of(kind).signed.clone());
    signed.ok_or_else(|| Problem::with_detail(Code::NotFound, texts::log_unsigned()))
}

pub(super) async fn checkpoint(State(state): State<HandlerState>) -> Result<Response, Problem> {
    let view = state.ports().queries.local()?;
    let mut response = file(ViewStamp::of(&*view), TEXT, signed(&*view, CheckpointKind::Tree)?.note());
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(CHECKPOINT_CACHING));
    Ok(response)
}

pub(super) async fn keys(State(state): State<HandlerState>) -> Result<Response, Problem> {
    let view = state.ports().queries.local()?;
    Ok(file(ViewStamp::of(&*view), TEXT, signed(&*view, CheckpointKind::Tree)?.keys))
}

pub(super) async fn totals(State(state): State<HandlerState>) -> Result<Response, Problem> {
    let view = state.ports().queries.local()?;
    let note = Note::parse(&signed(&*view, CheckpointKind::Totals)?.note());
    let note = with_cosignatures(note.map_err(|_| Problem::new(Code::Internal))?, &*view.signatures()?);
    Ok(file(ViewStamp::of(&*view), TEXT, note.to_string()))
}

pub(super) async fn witnesses(State(state): State<HandlerState>) -> Result<Response, Problem> {
    let view = state.ports().queries.local()?;
    signed(&*view, CheckpointKind::Tree)?;
    let witnesses = view.signatures()?.witnesses.iter().map(WitnessEntry::from).collect();
    page(ViewStamp::of(&*view), &Witnesses { witnesses })
}

pub(super) async fn contest_options(
    State(state): State<HandlerState>,
    Path(contest): Path<String>,
) -> Result<Response, Problem> {
    let view = state.ports().queries.local()?;
    signed(&*view, CheckpointKind::Tree)?;
    Ok(file(ViewStamp::of(&*view), TEXT, forms::options_text(&*contest_named(&*view, &contest)?)))
}

/// Runs a long read in the bounded pool. The view is pinned when the read starts, not while it is queued.
pub(super) async fn in_pool<T: Send + 'static>(
    state: &HandlerState,
    address: std::net::IpAddr,
    read: impl FnOnce(&dyn StateView) -> Result<T, Problem> + Send + 'static,
) -> Result<T, Problem> {
    let queries = std::sync::Arc::clone(&state.ports().queries);
    state.api.0.proofs.run(address, move || read(&*queries.local()?)).await?
}

pub(super) async fn tile(State(state): State<HandlerState>, request: Request) -> Result<Response, Problem> {
    let path = request.uri().path().strip_prefix("/log/").unwrap_or_default();
    let (bundle, missing) = (forms::parse_path(path), || Problem::new(Code::NotFound));
    let tile = bundle.or_else(|| Tile::parse(path)).ok_or_else(missing)?;
    let read = move |view: &dyn StateView| {
        let bytes = if bundle.is_some() { reader::forms(view, tile)? } else { reader::tile(view, tile)? };
        let mut response = file(ViewStamp::of(view), BINARY, bytes.ok_or_else(missing)?);
        response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(TILE_CACHING));
        Ok(response)
    };
    in_pool(&state, client_address(request.extensions()), read).await
}

fn target(contest: &str, station: &str) -> Result<(ContestId, StationCode), Problem> {
    ContestId::parse(contest).zip(StationCode::parse(station)).ok_or_else(|| Problem::new(Code::NotFound))
}

fn proof(
    view: &dyn StateView,
    found: Lookup<impl ToString>,
    retry_after_s: u32,
) -> Result<Response, Problem> {
    match found {
        Lookup::Found(proof) => Ok(file(ViewStamp::of(view), TEXT, proof.to_string())),
        Lookup::Absent => Err(Problem::with_detail(Code::NotFound, texts::form_not_in_log())),
        Lookup::Pending => Err(Problem {
            retry_after_s: Some(retry_after_s),
            ..Problem::with_detail(Code::Stale, texts::form_awaits_checkpoint())
        }),
    }
}

#[derive(serde::Deserialize)]
pub(super) struct ReceiptPath {
    contest: String,
    station: String,
    revision: String,
    witness: Option<String>,
}

pub(super) async fn receipt(
    State(state): State<HandlerState>,
    Path(ReceiptPath { contest, station, revision, witness }): Path<ReceiptPath>,
    request: Request,
) -> Result<Response, Problem> {
    let form = target(&contest, &station)?;
    let revision = (revision != "latest").then(|| revision.parse()).transpose();
    let revision = revision.map_err(|_| Problem::new(Code::NotFound))?;
    let is_cosigned = witness.is_some() || request.uri().path().ends_with("/cosigned");
    let read = move |view: &dyn StateView| {
        if !is_cosigned {
            return proof(
                view,
                reader::receipt(view, form, revision, CheckpointChoice::Newest)?,
                RECEIPT_RETRY_S,
            );
        }
        let name = witness.as_deref();
        if !view.signatures()?.witnesses.iter().any(|known| name.is_none_or(|name| known.name == name)) {
            return Err(Problem::with_detail(Code::NotFound, texts::witnesses_unknown()));
        }
        proof(view, reader::receipt(view, form, revision, CheckpointChoice::Cosigned(name))?, TOTALS_RETRY_S)
    };
    in_pool(&state, client_address(request.extensions()), read).await
}

pub(super) async fn totals_proof(
    State(state): State<HandlerState>,
    Path((contest, station)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Problem> {
    let (contest, station) = target(&contest, &station)?;
    let read = move |view: &dyn StateView| {
        let found = view.signed_totals().map(|totals| totals.proof(view, contest, station)).transpose()?;
        let found = match found.flatten() {
            Some(proof) => Lookup::Found(proof),
            None if view.log()?.is_some() && view.tally(&contest, station)?.is_some() => Lookup::Pending,
            None => Lookup::Absent,
        };
        proof(view, found, TOTALS_RETRY_S)
    };
    in_pool(&state, client_address(request.extensions()), read).await
}
