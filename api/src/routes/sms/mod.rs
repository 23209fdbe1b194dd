//! Form submission by SMS. Issues the SMS secret to the entry app, and handles the messages that a gateway forwards.
//!
//! Invariant: a gateway's credentials never authenticate a form. Only the officer's MAC or printed SMS code does, and
//! the form is stored under that officer's account.

pub(super) mod gateways;
mod reading;
mod writing;

use api_contract::dto::sms::{OwnSms, SmsBody, SmsKey, SmsOutcome, SmsResult};
use api_contract::error::{Code, Problem};
use api_contract::limits::JSON_BYTES_MAX;
use api_reads::ports::ReadError;
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use parking_lot::Mutex;
use sms::answer::Rejection;
use tally::account::{Account, Role};
use tally::calendar::Day;
use tally::command::{Command, Item};
use tally::ids::{LogTime, hex};
use tally::outcome::Outcome;
use tally::region::StationCode;

use super::responses::no_store;
use super::{HandlerState, json, precheck};
use crate::auth::{Caller, token};
use crate::throttle::Windows;

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

pub(super) struct SmsState {
    numbers: Vec<String>,
    /// Counts of authenticated messages and of wrong codes, by account.
    rates: Mutex<Windows>,
    /// Counts of wrong codes, by account and sender. This table is separate from `rates`, so that forged senders cannot
    /// evict the per-account counts.
    senders: Mutex<Windows>,
    pub(super) reports: gateways::Reports,
}

impl SmsState {
    pub(super) fn new(numbers: Vec<String>) -> Self {
        let windows = || Mutex::new(Windows::new(uuid::Uuid::new_v4().into_bytes()));
        Self { numbers, rates: windows(), senders: windows(), reports: gateways::Reports::default() }
    }
}

enum MessageError {
    /// The message is rejected. The sender gets this as the final answer.
    Rejected(Rejection, Option<StationCode>),
    /// The gateway must try again.
    Retry(Problem),
}

impl MessageError {
    fn at(station: StationCode) -> impl Fn(Rejection) -> Self {
        move |rejection| Self::Rejected(rejection, Some(station))
    }
}

impl From<Rejection> for MessageError {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection, None)
    }
}

impl From<Problem> for MessageError {
    fn from(problem: Problem) -> Self {
        Self::Retry(problem)
    }
}

impl From<ReadError> for MessageError {
    fn from(error: ReadError) -> Self {
        Self::Retry(error.into())
    }
}

fn day_of(at: LogTime) -> Day {
    Day(u32::try_from(at.0 / DAY_MS).unwrap_or(u32::MAX))
}

fn only_gateways(caller: &Caller) -> Result<(), Problem> {
    if caller.account.role == Role::SmsGateway { Ok(()) } else { Err(Problem::new(Code::Forbidden)) }
}

/// Stores a random SMS key for the caller. Keys are created on first use, so existing accounts need no migration.
async fn set_key(state: &HandlerState, caller: &Caller) -> Result<(), Problem> {
    let item = Item { request: None, command: Command::SetSmsKey(token::random()?) };
    let outcome = state.submit_one(caller.principal(), item).await?.outcome;
    if let Outcome::Refused(refusal) = &outcome { Err(Problem::of_refusal(refusal)) } else { Ok(()) }
}

pub(super) async fn own(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
) -> Result<Response, Problem> {
    let mut view = state.linearizable().await?;
    let numbers = state.api.0.sms.numbers.clone();
    let lacks_key = |account: Account| account.role == Role::Officer && account.current_sms_key().is_none();
    if !numbers.is_empty() && view.account(caller.account.id)?.is_some_and(lacks_key) {
        drop(view);
        set_key(&state, &caller).await?;
        view = state.linearizable().await?;
    }
    // Read the account and the session from one view. Otherwise an account reset between the two reads could end the
    // session, and the caller would still receive the account's new SMS secret.
    let current = view.account(caller.account.id)?.zip(view.session(caller.session)?);
    let current = current.filter(|(account, session)| session.opened_at > account.sessions_after);
    let (account, session) = current.ok_or_else(|| Problem::new(Code::Unauthenticated))?;
    let expires = day_of(session.expires_at);
    let secret = sms::secret::of_app(&account, expires).filter(|_| !numbers.is_empty());
    let key =
        secret.map(|secret| SmsKey { account: account.id.0, expires_day: expires.0, secret: hex(&secret) });
    json(StatusCode::OK, &OwnSms { numbers, key }).map(no_store)
}

pub(super) async fn submit(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    request: Request,
) -> Result<Response, Problem> {
    only_gateways(&caller)?;
    let (head, body) = request.into_parts();
    let (parts, sent_at) = SmsBody::parse(&precheck::body(&head, body, JSON_BYTES_MAX).await?)?;
    // A rejection is final, so it must not be based on a stale view.
    let view = state.linearizable().await?;
    if state.api.0.sms.numbers.is_empty() {
        return Err(Problem::with_detail(Code::InvalidState, texts::sms_not_enabled()));
    }
    let (sms, now) = (&state.api.0.sms, state.ports().queries.now());
    let header = |name: &str| head.headers.get(name).and_then(|value| value.to_str().ok());
    let sender = header("sms-sender").unwrap_or_default();
    let arrived_at = || Some(LogTime(now.0.checked_sub(header("sms-waited-ms")?.parse().ok()?)?));
    let sent_at = sent_at.or_else(arrived_at);
    let organiser = view.organiser()?;
    let write = reading::Reader { sms, view: view.as_ref(), now, sent_at, sender }.read(&parts);
    let result = match write {
        Ok(write) => writing::write(&state, view, caller.account.scope, write).await,
        Err(error) => Err(error),
    };
    let result = result.or_else(|error| match error {
        MessageError::Retry(problem) => Err(problem),
        MessageError::Rejected(rejection, station) => Ok(SmsResult {
            outcome: if rejection == Rejection::Unknown { SmsOutcome::Unknown } else { SmsOutcome::Rejected },
            authenticated: rejection.is_authenticated(),
            answer: rejection.text_for(organiser.helpdesk()),
            cause: Some(rejection.cause().to_owned()),
            station: station.map(|station| station.to_string()),
            receipt: None,
            replay: false,
        }),
    })?;
    json(StatusCode::OK, &result)
}
