//! Marks the writes that a client sends again after a restore or recovery, and reports their number.
//!
//! Invariant: the mark changes only the count. Where the cluster does not count, the write is an ordinary one.

use api_contract::dto::status::Resent;
use api_contract::error::Problem;
use api_reads::ports::{ReadError, StateView};
use axum::http::HeaderMap;
use tally::command::Principal;
use tally::row::Ledger;

use super::HandlerState;
use crate::auth::Caller;

const fn is_counting(ledger: &Ledger) -> bool {
    ledger.epoch > 1
}

/// The principal of a write: the caller's session, marked if the request has the header `Rakit-Resend: true`.
pub(super) fn principal(
    state: &HandlerState,
    caller: &Caller,
    headers: &HeaderMap,
) -> Result<Principal, Problem> {
    if headers.get("rakit-resend").is_none_or(|value| value != "true") {
        return Ok(caller.principal());
    }
    if is_counting(&state.ports().queries.local()?.ledger()?) {
        Ok(Principal::Resend { account: caller.account.id, session: caller.session })
    } else {
        Ok(caller.principal())
    }
}

/// The counts of the current epoch; `None` if the cluster does not count.
pub(super) fn counts(view: &dyn StateView, ledger: &Ledger) -> Result<Option<Resent>, ReadError> {
    is_counting(ledger).then(|| view.resent(ledger.epoch).map(Resent::from)).transpose()
}
