//! Ties a step to the state of the form that the caller's page showed.

use api_contract::error::Problem;
use api_contract::routes::SHOWN_INDEX_HEADER;
use axum::http::HeaderMap;
use tally::command::{Principal, SHOWN_LEVEL};

use super::HandlerState;

/// `principal`, with the log index that the request names. Below [`SHOWN_LEVEL`], only the revision is compared.
pub(super) fn principal(
    state: &HandlerState,
    principal: Principal,
    headers: &HeaderMap,
) -> Result<Principal, Problem> {
    let Some(value) = headers.get(SHOWN_INDEX_HEADER) else { return Ok(principal) };
    let index = value.to_str().ok().and_then(|text| text.parse().ok());
    let index = index.ok_or_else(|| Problem::invalid_field("Rakit-Shown-Index", texts::not_an_index()))?;
    let Principal::Session { account, session } = principal else { return Ok(principal) };
    let has_level = state.ports().queries.local()?.ledger()?.level >= SHOWN_LEVEL;
    Ok(if has_level { Principal::Shown { account, session, index } } else { principal })
}
