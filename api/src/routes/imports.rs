//! Marks the writes of an import, confirms and lists its forms, and undoes them page by page.
//!
//! Invariant: a response reports the state that was read after the undo, never what was only proposed.

use std::sync::Arc;

use api_contract::dto::imports::{ConfirmedForms, DigestsBody, IMPORT_HEADER, ImportedForms, UndoBody};
use api_contract::error::{Code, Problem};
use api_contract::limits::{BATCH_ITEMS_MAX, JSON_BYTES_MAX};
use api_reads::imports::ImportPage;
use api_reads::ports::StateView;
use axum::Extension;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use tally::account::{Role, Scope};
use tally::command::{FormStep, Item, Principal};
use tally::ids::ImportId;
use tally::outcome::{Outcome, Refusal};
use tally::phases::PHASES_LEVEL;

use super::params::Params;
use super::{HandlerState, ViewStamp, json, listed, precheck};
use crate::auth::Caller;

/// The principal of a write: the caller's session, with the import that the request's header names.
pub(super) fn principal(caller: &Caller, headers: &HeaderMap) -> Result<Principal, Problem> {
    let Some(text) = headers.get(IMPORT_HEADER) else { return Ok(caller.principal()) };
    let import = parse_id("Rakit-Import", text.to_str().unwrap_or_default())?;
    Ok(Principal::Import { account: caller.account.id, session: caller.session, import })
}

fn parse_id(field: &str, text: &str) -> Result<ImportId, Problem> {
    ImportId::parse(text)
        .ok_or_else(|| Problem::invalid_field(field, texts::not_hexadecimal(ImportId::DIGITS)))
}

pub(super) async fn confirm(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Problem> {
    precheck::role(&state, &caller, Role::undoes_imports).await?;
    let import = parse_id("import", &id)?;
    let (parts, body) = request.into_parts();
    let (contest, digests) = DigestsBody::parse(&precheck::body(&parts, body, JSON_BYTES_MAX).await?)?;
    // A leader of the previous release could not decode the command, and would fail the writes that travel with it.
    if state.ports().queries.local()?.ledger()?.level < PHASES_LEVEL {
        let level = state.linearizable().await?.ledger()?.level;
        if level < PHASES_LEVEL {
            return Err(Problem::of_refusal(&Refusal::LevelTooLow { level }));
        }
    }
    let commands = digests.iter().map(|&(station, digest)| FormStep::Confirm { digest }.on(contest, station));
    let items = commands.map(|command| Item { request: None, command }).collect();
    let principal = Principal::Import { account: caller.account.id, session: caller.session, import };
    let mut stations = Vec::new();
    for ((station, _), answer) in digests.iter().zip(state.submit(principal, items).await) {
        let outcome = answer?.outcome;
        if let Outcome::Refused(refusal @ Refusal::Unauthenticated) = &outcome {
            return Err(Problem::of_refusal(refusal));
        }
        // The client sends any other form in a batch, which stores it or explains the refusal.
        stations.extend((outcome == Outcome::Done).then(|| station.to_string()));
    }
    json(StatusCode::OK, &ConfirmedForms { stations })
}

/// The page that a request selects.
#[derive(Clone, Copy)]
struct Selection {
    import: ImportId,
    scope: Scope,
    after: u64,
    limit: usize,
}

impl Selection {
    async fn of(state: &HandlerState, caller: &Caller, id: &str, params: &Params) -> Result<Self, Problem> {
        precheck::role(state, caller, Role::undoes_imports).await?;
        let import = parse_id("import", id)?;
        let after = params.after(|text| text.parse().ok())?.unwrap_or(0);
        let limit = params.limit()?;
        Ok(Self { import, scope: caller.account.scope, after, limit })
    }

    async fn read(self, view: Arc<dyn StateView>) -> Result<ImportPage, Problem> {
        let Self { import, scope, after, limit } = self;
        // A page reads hundreds of histories, so keep it off the request threads.
        let read = move || api_reads::imports::read(&*view, import, scope, after, limit);
        let page = tokio::task::spawn_blocking(read).await.map_err(|_| Problem::new(Code::Internal))??;
        if after == 0 && !page.is_known && page.next.is_none() {
            return Err(Problem::with_detail(Code::NotFound, texts::import_unknown()));
        }
        Ok(page)
    }
}

pub(super) async fn list(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let selection = Selection::of(&state, &caller, &id, &params).await?;
    let view = state.view(params.read_options()?).await?;
    let stamp = ViewStamp::of(&*view);
    let ImportPage { forms, next, .. } = selection.read(view).await?;
    listed(stamp, &params, next.map(|next| next.to_string()), |next| ImportedForms { forms, next })
}

pub(super) async fn undo(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(id): Path<String>,
    params: Params,
    request: Request,
) -> Result<Response, Problem> {
    let selection = Selection::of(&state, &caller, &id, &params).await?;
    let (parts, body) = request.into_parts();
    let reason = UndoBody::parse(&precheck::body(&parts, body, JSON_BYTES_MAX).await?)?;
    let step = FormStep::Undo { import: selection.import, reason };
    let mut page = selection.read(state.linearizable().await?).await?;
    for forms in page.pending.chunks(BATCH_ITEMS_MAX) {
        let commands = forms.iter().map(|&(contest, station)| step.clone().on(contest, station));
        let items = commands.map(|command| Item { request: None, command }).collect();
        for answer in state.submit(caller.principal(), items).await {
            // A form that has changed since the page was read is no failure: the response lists it.
            if let Outcome::Refused(refusal) = answer?.outcome
                && !matches!(refusal, Refusal::StaleRevision { .. })
            {
                return Err(Problem::of_refusal(&refusal));
            }
        }
    }
    if !page.pending.is_empty() {
        page = selection.read(state.linearizable().await?).await?;
    }
    json(StatusCode::OK, &ImportedForms { forms: page.forms, next: page.next.map(|next| next.to_string()) })
}
