//! Serves the audit log page by page, as JSON.

use api_contract::dto::audit::AuditPage;
use api_contract::error::{Code, Problem};
use api_reads::audit::line;
use api_reads::ports::AuditPosition;
use axum::Extension;
use axum::extract::State;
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
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let limit = params.limit()?;
    let after = params.after(AuditPosition::parse)?;
    let account = &caller.account;
    let whole_country = account.scope.covers_region(RegionCode::NATION);
    if account.role != Role::Auditor && (account.role != Role::SuperAdmin || !whole_country) {
        return Err(Problem::new(Code::Forbidden));
    }
    let view = state.view(options).await?;
    let mut records = view.audit(after, limit + 1)?;
    let more = records.len() > limit;
    records.truncate(limit);
    let next = records.last().filter(|_| more).map(|(place, _)| place.to_string());
    let lines = records.iter().map(|(place, record)| line(view.as_ref(), *place, record));
    let records = lines.collect::<Result<_, _>>()?;
    listed(ViewStamp::of(view.as_ref()), &params, next, |next| AuditPage { records, next })
}
