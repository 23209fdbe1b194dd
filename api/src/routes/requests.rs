//! Looks up the stored outcome of a request.
//!
//! Invariant: only the account that sent a request, and that account's administrators, can read its outcome.

use api_contract::dto::batch::parse_key;
use api_contract::dto::requests::RequestFound;
use api_contract::error::{Code, Problem};
use api_reads::ports::{ReadError, StateView};
use axum::Extension;
use axum::extract::{Path, State};
use axum::response::Response;
use tally::amendment::Obstacle;
use tally::ids::RequestKey;
use tally::outcome::{Outcome, Refusal};
use tally::row::RememberedAnswer;

use super::accounts::{may_list, may_see};
use super::params::Params;
use super::{HandlerState, ViewStamp, page};
use crate::auth::Caller;

/// Returns the outcome of a request. The request's sender must be the caller, or an account that the caller
/// administers.
pub(super) async fn find(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(key): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let key = parse_key(&key).ok_or_else(|| Problem::invalid_field("key", texts::not_a_uuid()))?;
    let username = params.one("account")?.unwrap_or(&caller.account.username).to_owned();
    let own = username == caller.account.username;
    if !own {
        // A caller that is not an account administrator must not learn which accounts exist.
        may_list(&caller)?;
    }
    let view = state.view(options).await?;
    let not_found = || Problem::with_detail(Code::NotFound, texts::request_unknown());
    let account = view.account_named(&username)?.ok_or_else(not_found)?;
    if !own && !may_see(&caller.account, &account) {
        return Err(Problem::new(Code::Forbidden));
    }
    let record = view.request(account.id, key)?.ok_or_else(not_found)?;
    let rehearsed = record.sequence < view.ledger()?.master_data.first_valid_request;
    let answer = if rehearsed && matches!(record.answer, RememberedAnswer::Event(_)) {
        RememberedAnswer::Outcome(Outcome::Refused(Refusal::Obstructed(Obstacle::RehearsalOver)))
    } else {
        record.answer
    };
    let result = request_outcome(view.as_ref(), username, key, &answer)?;
    page(ViewStamp::of(view.as_ref()), &result)
}

fn request_outcome(
    view: &dyn StateView,
    username: String,
    key: RequestKey,
    answer: &RememberedAnswer,
) -> Result<RequestFound, ReadError> {
    let key = uuid::Uuid::from_bytes(key.0).hyphenated().to_string();
    let mut result = RequestFound {
        username,
        key,
        outcome: String::new(),
        code: None,
        contest: None,
        station: None,
        event: None,
        index: None,
    };
    let outcome = match answer {
        RememberedAnswer::Event(change) => {
            let event = view.event(&change.contest, change.station, change.event)?;
            result.contest = Some(change.contest.to_string());
            result.station = Some(change.station.to_string());
            result.event = Some(change.event);
            result.index = event.map(|event| event.index);
            "tallied"
        }
        RememberedAnswer::Outcome(Outcome::Refused(refusal)) => {
            result.code = Some(refusal.code().to_owned());
            "refused"
        }
        RememberedAnswer::Outcome(Outcome::Defined { .. }) => "defined",
        RememberedAnswer::Outcome(
            Outcome::Tallied { .. }
            | Outcome::SessionOpened { .. }
            | Outcome::Done
            | Outcome::NodeAllocated(_)
            | Outcome::LevelRaised(_)
            | Outcome::Complained(_),
        ) => "done",
    };
    outcome.clone_into(&mut result.outcome);
    Ok(result)
}
