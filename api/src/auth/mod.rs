//! Authentication on the `officer` listener.
//!
//! Invariant: a token is never stored, logged or sent to another node; only part of its hash is stored. This module
//! checks a token only to refuse bad requests early. The authoritative check runs when the command is applied.

pub mod cursor;
pub mod password;
pub mod second_factor;
pub mod token;

use api_contract::error::{Code, Problem};
use api_contract::limits::SESSION_AGE_MS_MAX;
use api_desk::back_office::SESSION_COOKIE;
use api_desk::forgery::cookie;
use api_reads::ports::{Consistency, Queries, ReadError, ReadOptions, StateView};
use axum::http::HeaderMap;
use axum::http::header::AUTHORIZATION;
use tally::account::Account;
use tally::command::Principal;
use tally::ids::{LogTime, SessionId};

/// An account with an active session.
#[derive(Clone, Debug)]
pub struct Caller {
    /// The account as this node knows it.
    pub account: Account,
    pub session: SessionId,
    /// Whether the session's last-used timestamp needs an update.
    pub unseen: bool,
}

impl Caller {
    pub const fn principal(&self) -> Principal {
        Principal::Session { account: self.account.id, session: self.session }
    }
}

/// Finds the caller by its bearer token. Uses a local view first, and a linearizable view in two cases:
/// - The session is unknown locally. It may be newer than this node's applied index.
/// - The node has had no leader contact for [`SESSION_AGE_MS_MAX`]. It may have missed a sign-out.
pub async fn authenticate(queries: &dyn Queries, headers: &HeaderMap) -> Result<Caller, Problem> {
    of_session(queries, bearer(headers).ok_or_else(|| Problem::new(Code::Unauthenticated))?).await
}

/// Like [`authenticate`], for a token that came in another way.
pub async fn of_session(queries: &dyn Queries, session: SessionId) -> Result<Caller, Problem> {
    let now = queries.now();
    // Read the time since the last leader contact before taking the view, so that the view is at least that fresh.
    let age_ms = queries.freshness().leader_age_ms;
    if (0..=SESSION_AGE_MS_MAX).contains(&age_ms)
        && let Some(caller) = find(queries.local()?.as_ref(), session, now)?
    {
        return Ok(caller);
    }
    let options = ReadOptions { consistency: Consistency::Linearizable, min_index: None };
    let view = queries.view(options).await?;
    find(view.as_ref(), session, now)?.ok_or_else(|| Problem::new(Code::Unauthenticated))
}

/// Whether the bearer token or the back office's cookie names a live session in this node's own state. It never waits,
/// and may be out of date, so it must grant no right.
pub(crate) fn has_local_session(queries: &dyn Queries, headers: &HeaderMap) -> bool {
    named_session(headers).is_some_and(|id| {
        matches!(queries.local().and_then(|view| find(&*view, id, queries.now())), Ok(Some(_)))
    })
}

/// The session that the bearer token or the back office's cookie names.
pub(crate) fn named_session(headers: &HeaderMap) -> Option<SessionId> {
    bearer(headers).or_else(|| token::session_of(cookie(headers, SESSION_COOKIE)?))
}

fn bearer(headers: &HeaderMap) -> Option<SessionId> {
    let mut values = headers.get_all(AUTHORIZATION).iter();
    let value = values.next()?.to_str().ok()?;
    if values.next().is_some() {
        return None;
    }
    let (scheme, token) = value.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token::session_of(token.trim())).flatten()
}

fn find(view: &dyn StateView, id: SessionId, now: LogTime) -> Result<Option<Caller>, ReadError> {
    let Some(session) = view.session(id)?.filter(|session| session.alive_at(now)) else { return Ok(None) };
    let account = view.account(session.account)?;
    let alive = account.filter(|account| account.active && session.opened_at > account.sessions_after);
    Ok(alive.map(|account| Caller { account, session: id, unseen: session.needs_touch(now) }))
}
