//! Serves the audit log page by page, as JSON.

use api_contract::dto::audit::AuditPage;
use api_contract::error::{Code, Problem};
use api_http::address::client_address;
use api_reads::audit::{self, Filter};
use api_reads::ports::AuditPosition;
use axum::Extension;
use axum::extract::State;
use axum::http::Extensions;
use axum::response::Response;
use tally::account::Role;
use tally::region::RegionCode;

use super::params::Params;
use super::{HandlerState, ViewStamp, listed};
use crate::auth::Caller;

/// `GET /audit`. Allowed for auditors, and for super admins whose scope is the whole country.
pub(super) async fn read(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    extensions: Extensions,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let limit = params.limit()?;
    let after = params.after(AuditPosition::parse)?;
    let filter = Filter {
        has_steps: params.flag("forms")?,
        account: params.one("account")?.map(str::to_owned),
        event: params.one("event")?.map(str::to_owned),
        last_index: params.number("until", 0, u64::MAX)?.unwrap_or(u64::MAX),
    };
    let account = &caller.account;
    let whole_country = account.scope.covers_region(RegionCode::NATION);
    if account.role != Role::Auditor && (account.role != Role::SuperAdmin || !whole_country) {
        return Err(Problem::new(Code::Forbidden));
    }
    let view = state.view(options).await?;
    let stamp = ViewStamp::of(view.as_ref());
    let scan = move || audit::page(view.as_ref(), after, limit, &filter);
    let (records, next) = state.api.0.private_scans.run(client_address(&extensions), scan).await??;
    let next = next.map(|position| position.to_string());
    listed(stamp, &params, next, |next| AuditPage { records, next })
}
