//! The leader removes expired sessions, so that daily logins do not fill the state, and the practice forms when the
//! poll day begins.
//!
//! Invariant: a valid session is never removed, because every node rechecks the expiry against the time in the Raft
//! log. Each round scans a bounded number of rows. A leader change only restarts the scan.

use std::sync::Arc;
use std::time::Duration;

use store::Engine;
use tally::amendment::Amendment;
use tally::command::{Command, EXPIRED_SESSIONS_MAX};
use tally::ids::SessionId;
use tally::query::StateQueries as _;

use crate::local::LocalNode;
use crate::propose::Proposals;
use crate::runtime;

/// Interval between two scans.
const ROUND: Duration = Duration::from_secs(5);
/// Sessions per scan. With one scan per `ROUND`, a million sessions take about an hour and a half.
const SCAN_SESSIONS_MAX: usize = EXPIRED_SESSIONS_MAX;
/// The public reason for the end of a rehearsal.
const POLL_DAY: &str = "Hari pemungutan suara";

pub(crate) fn spawn<E: Engine>(node: Arc<LocalNode<E>>, proposals: Arc<Proposals<E>>) {
    runtime::supervise("sweeper", (node, proposals), |(node, proposals)| async move {
        let mut after = None;
        while node.pause(ROUND).await {
            open_count(&node, &proposals).await;
            after = if node.is_leader() { sweep_sessions(&node, &proposals, after).await } else { None };
        }
    });
}

/// Ends the rehearsal if the poll day has begun. After a failure, the next round goes on.
async fn open_count<E: Engine>(node: &LocalNode<E>, proposals: &Proposals<E>) {
    let is_due =
        || node.view().ledger().is_ok_and(|ledger| ledger.master_data.is_count_opening(ledger.log_time));
    while node.is_leader() && is_due() {
        let end = Command::Amend { amendment: Amendment::EndRehearsal, reason: POLL_DAY.to_owned() };
        if let Err(error) = proposals.system(end).await {
            return tracing::warn!(%error, "practice forms could not be removed for the poll day; retrying");
        }
    }
}

/// Scans the sessions after `after`, and returns where to continue.
async fn sweep_sessions<E: Engine>(
    node: &LocalNode<E>,
    proposals: &Proposals<E>,
    after: Option<SessionId>,
) -> Option<SessionId> {
    let view = node.view();
    let now = view.ledger().ok()?.log_time;
    let sessions = view.sessions(after, SCAN_SESSIONS_MAX).ok()?;
    // A view pins old row versions, so do not keep it during the proposal.
    drop(view);
    let over: Vec<SessionId> =
        sessions.iter().filter(|session| !session.alive_at(now)).map(|session| session.id).collect();
    if !over.is_empty() {
        let swept = over.len();
        match proposals.system(Command::ExpireSessions(over)).await {
            Ok(_) => tracing::debug!(swept, "expired sessions were removed"),
            Err(error) => {
                tracing::debug!(%error, "expired sessions could not be removed");
                return after;
            }
        }
    }
    let is_last_page = sessions.len() != SCAN_SESSIONS_MAX;
    if is_last_page { None } else { sessions.last().map(|session| session.id) }
}
