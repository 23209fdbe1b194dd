//! Routes for the log settings and the CPU profile of a running node.

use std::time::Duration;

use api_contract::dto::log::LogSettings;
use api_contract::error::Problem;
use api_contract::limits::PROFILE_S_MAX;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};

use super::bodies::json_body;
use super::params::Params;
use super::{HandlerState, json};

const PROFILE_S_DEFAULT: u64 = 10;

fn apply_log_settings(state: &HandlerState, change: LogSettings) -> Result<Response, Problem> {
    let settings = state.ports().diagnostics.change_log(change);
    json(StatusCode::OK, &settings.map_err(|fault| Problem::invalid_field("", fault))?)
}

pub(super) async fn log(State(state): State<HandlerState>) -> Result<Response, Problem> {
    apply_log_settings(&state, LogSettings::default())
}

pub(super) async fn change_log(
    State(state): State<HandlerState>,
    request: Request,
) -> Result<Response, Problem> {
    let change = serde_json::from_value(json_body(request).await?);
    apply_log_settings(
        &state,
        change.map_err(|_| Problem::invalid_field("", texts::log_settings_malformed()))?,
    )
}

pub(super) async fn profile(State(state): State<HandlerState>, params: Params) -> Result<Response, Problem> {
    let seconds = params.number("seconds", 1, PROFILE_S_MAX)?.unwrap_or(PROFILE_S_DEFAULT);
    Ok(state.ports().diagnostics.profile(Duration::from_secs(seconds)).await?.into_response())
}
