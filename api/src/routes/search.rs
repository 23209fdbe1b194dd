//! Searches for regions and stations, and lists flagged or held forms.
//!
//! Invariant: a search takes one of a limited number of slots, for a bounded time. If nothing matches, the result is an
//! empty list.

use api_contract::dto::anomalies::AnomaliesPage;
use api_contract::error::{Code, Problem};
use api_contract::limits::SEARCH_DEFAULT;
use api_http::address::ClientAddress;
use axum::extract::{Path, State};
use axum::response::Response;
use tally::region::RegionCode;

use super::params::Params;
use super::reading::contest_or_election;
use super::{HandlerState, ViewStamp, listed, page};

pub(super) async fn search(
    State(state): State<HandlerState>,
    ClientAddress(address): ClientAddress,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let limit = if params.one("limit")?.is_some() { params.limit()? } else { SEARCH_DEFAULT };
    let text =
        params.words("q")?.ok_or_else(|| Problem::invalid_field("q", texts::search_empty()))?.to_owned();
    let view = state.view(options).await?;
    let outcome = state.api.0.search.find(view, text, 0..limit, address).await?;
    let found = outcome.found.ok_or_else(|| Problem::new(Code::Overloaded))?;
    page(ViewStamp::of(&*outcome.view), &found)
}

pub(super) async fn anomalies(
    State(state): State<HandlerState>,
    Path((contest, region)): Path<(String, String)>,
    ClientAddress(address): ClientAddress,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let limit = params.limit()?;
    let after = params.after_station()?;
    let view = state.view(options).await?;
    let contest = contest_or_election(view.as_ref(), &contest)?;
    let region = RegionCode::parse(&region).ok_or_else(|| Problem::new(Code::NotFound))?;
    // This may scan thousands of rows, so keep it off the request threads.
    let read = state.api.0.walks.run(address, move || {
        let read = api_reads::anomalies::read(&*view, &contest, region, after, limit)?;
        Ok::<_, Problem>((ViewStamp::of(&*view), read))
    });
    let (pinned, read) = read.await??;
    let AnomaliesPage { items, next } = read.ok_or_else(|| Problem::new(Code::NotFound))?;
    listed(pinned, &params, next, |next| AnomaliesPage { items, next })
}
