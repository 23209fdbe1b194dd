//! Maintenance endpoints for admins. They re-render the pages or rescan the attachments of the node that receives the
//! request.
//!
//! Invariant: nothing here changes the replicated state. Only the receiving node acts, and the response identifies that
//! node.

use api_contract::dto::upkeep::PagesReloaded;
use api_contract::error::{Code, Problem};
use axum::Extension;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use tally::account::Role;

use super::{HandlerState, attachments, json};
use crate::auth::Caller;

fn allowed(caller: &Caller) -> Result<(), Problem> {
    match caller.account.role {
        Role::SuperAdmin | Role::Admin => Ok(()),
        Role::Certifier | Role::Reviewer | Role::Officer | Role::Auditor | Role::SmsGateway => {
            Err(Problem::new(Code::Forbidden))
        }
    }
}

/// Asks the publisher to re-render all cached pages in its next rounds.
pub(super) async fn reload_pages(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
) -> Result<Response, Problem> {
    allowed(&caller)?;
    let queries = &state.ports().queries;
    queries.mark_dirty();
    let node = queries.freshness().node.0;
    tracing::info!(account = %caller.account.username, "re-rendering all pages");
    json(StatusCode::ACCEPTED, &PagesReloaded { node })
}

pub(super) async fn rescan(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
) -> Result<Response, Problem> {
    allowed(&caller)?;
    attachments::rescan(State(state)).await
}

/// `GET /attachments/rescan` for a signed-in caller: the progress of the rescan.
pub(super) async fn rescan_progress(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
) -> Result<Response, Problem> {
    allowed(&caller)?;
    attachments::progress(State(state)).await
}
