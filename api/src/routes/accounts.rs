//! Account administration: listing, creating, changing and resetting accounts, and ending their sessions.
//!
//! Invariant: a caller sees and changes only accounts in its scope. Auditors see all accounts and change none.
//! Permissions are checked again when a command is applied. A one-time code is shown only to the session that requested
//! it.

use std::sync::Arc;

use api_contract::credentials::code;
use api_contract::dto::accounts::{self, Accounts, CodeIssued, SessionEntry, Sessions};
use api_contract::dto::outcome::unexpected;
use api_contract::dto::text::parse_hex;
use api_contract::error::{Code, Problem};
use api_contract::limits::JSON_BYTES_MAX;
use api_http::address::client_address;
use axum::Extension;
use axum::extract::{Path, Request, State};
use axum::http::header::AUTHORIZATION;
use axum::http::{Extensions, HeaderMap, StatusCode};
use axum::response::Response;
use serde_json::Value;
use tally::account::{Account, Role, Scope};
use tally::command::{AccountDefinition, Command, Item, NewCredential, RequestIdentity};
use tally::contact::ContactChange;
use tally::outcome::{Answer, Outcome};

use super::bodies::{identity, read_write};
use super::params::Params;
use super::responses::{no_content, no_store};
use super::{HandlerState, ViewStamp, contacts, json, listed, replayed};
use crate::auth::Caller;
use crate::auth::cursor::SessionCursor;

/// Limit on rows that one request scans to fill its page.
const SCANNED_ROWS_MAX: usize = 5_000;

pub(super) fn may_see(caller: &Account, other: &Account) -> bool {
    caller.role == Role::Auditor
        || (caller.role.governs(other.role) && caller.scope.covers_scope(other.scope))
}

pub(super) fn may_list(caller: &Caller) -> Result<(), Problem> {
    match caller.account.role {
        Role::SuperAdmin | Role::Admin | Role::Auditor => Ok(()),
        Role::Certifier | Role::Reviewer | Role::Officer | Role::SmsGateway => {
            Err(Problem::new(Code::Forbidden))
        }
    }
}

pub(super) async fn list(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    extensions: Extensions,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let limit = params.limit()?;
    let role = params
        .one("role")?
        .map(|role| Role::parse(role).ok_or_else(|| Problem::invalid_field("role", texts::role_unknown())));
    let role = role.transpose()?;
    let within =
        params.one("within")?.map(|code| Scope::parse(code).ok_or_else(|| Problem::new(Code::NotFound)));
    let within = within.transpose()?;
    let prefix = params.words("q")?.unwrap_or_default().to_owned();
    let after = params.one("next")?.unwrap_or_default().to_owned();
    let holder = params.words("holder")?.map(str::to_owned);
    may_list(&caller)?;
    let view = state.view(options).await?;
    let mut entries = Vec::new();
    let mut next = None;
    let scanned = if let Some(holder) = holder {
        let own = caller.account.scope;
        let (scope, view) =
            (within.filter(|place| own.covers_scope(*place)).unwrap_or(own), Arc::clone(&view));
        let search = move || contacts::search(view.as_ref(), scope, &holder);
        let mut found = state.api.0.private_scans.run(client_address(&extensions), search).await??;
        found.retain(|one| {
            one.username > after && one.username.starts_with(&prefix) && may_see(&caller.account, one)
        });
        found
    } else {
        view.accounts_named(&prefix, &after, SCANNED_ROWS_MAX)?
    };
    let whole = scanned.len() < SCANNED_ROWS_MAX;
    for (position, account) in scanned.iter().enumerate() {
        let is_within = within.is_none_or(|place| place.covers_scope(account.scope));
        if may_see(&caller.account, account) && is_within && role.is_none_or(|role| role == account.role) {
            entries.push(contacts::entry(view.as_ref(), &caller.account, account)?);
        }
        let last = position + 1 == scanned.len();
        let ended = last && whole;
        if !ended && (last || entries.len() >= limit) {
            next = Some(account.username.clone());
            break;
        }
    }
    listed(ViewStamp::of(view.as_ref()), &params, next, |next| Accounts { accounts: entries, next })
}

/// Lists the active sessions.
pub(super) async fn sessions(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let limit = params.limit()?;
    let after = params.after(parse_hex)?.map(SessionCursor);
    may_list(&caller)?;
    let now = state.ports().queries.now();
    let view = state.view(options).await?;
    let mut scanned = view.sessions(after.map(SessionCursor::scan_start), SCANNED_ROWS_MAX)?;
    let whole = scanned.len() < SCANNED_ROWS_MAX;
    if let Some(last) = scanned.iter().position(|session| after.is_some_and(|after| after.names(session.id)))
    {
        scanned.drain(..=last);
    }
    let (mut entries, mut next) = (Vec::new(), None);
    for (position, session) in scanned.iter().enumerate() {
        let account = view.account(session.account)?.filter(|account| {
            let alive = session.alive_at(now) && account.active && session.opened_at > account.sessions_after;
            alive && may_see(&caller.account, account)
        });
        entries.extend(account.map(|account| SessionEntry::of(session, &account)));
        let last = position + 1 == scanned.len();
        let ended = last && whole;
        if !ended && (last || entries.len() >= limit) {
            next = Some(tally::ids::hex(&SessionCursor::of(session.id).0));
            break;
        }
    }
    listed(ViewStamp::of(view.as_ref()), &params, next, |next| Sessions { sessions: entries, next })
}

/// The account with this name, if the caller may change it. Fails with 404 if it does not exist, and with 403 if the
/// caller may not change it.
async fn account_to_change(
    state: &HandlerState,
    caller: &Caller,
    username: &str,
) -> Result<Account, Problem> {
    may_list(caller)?;
    let account = state.linearizable().await?.account_named(username)?;
    let account = account.ok_or_else(|| Problem::with_detail(Code::NotFound, texts::account_unknown()))?;
    if caller.account.role == Role::Auditor || !may_see(&caller.account, &account) {
        return Err(Problem::new(Code::Forbidden));
    }
    Ok(account)
}

async fn define_account(
    state: &HandlerState,
    caller: &Caller,
    request: RequestIdentity,
    definition: (AccountDefinition, ContactChange),
) -> Result<Answer, Problem> {
    let command = Command::define_accounts([definition]);
    let answer = state.submit_one(caller.principal(), Item { request: Some(request), command }).await?;
    match &answer.outcome {
        Outcome::Defined { .. } => Ok(answer),
        Outcome::Refused(refusal) => {
            Err(Problem { replay: answer.replay, ..super::master::refused(refusal, "accounts", 0) })
        }
        Outcome::Tallied { .. }
        | Outcome::SessionOpened { .. }
        | Outcome::Done
        | Outcome::NodeAllocated(_)
        | Outcome::LevelRaised(_)
        | Outcome::Complained(_) => Err(unexpected(&answer.outcome)),
    }
}

/// Builds the response to an account change: the updated account, and its new one-time code if one was issued.
async fn code_issued(
    state: &HandlerState,
    caller: &Caller,
    username: &str,
    code: Option<String>,
) -> Result<CodeIssued, Problem> {
    let view = state.linearizable().await?;
    let account = view.account_named(username)?.ok_or_else(|| Problem::new(Code::Internal))?;
    // A retry has made a code too. It counts only if it is the stored one.
    let stored = account.code.as_ref().map(|code| code.digest);
    let code = code.filter(|code| stored.is_some() && code::digest(username, code) == stored);
    Ok(CodeIssued { account: contacts::entry(view.as_ref(), &caller.account, &account)?, code })
}

/// The secret from which a code is derived if the caller wants a retry to get the same one: the session's token, which no
/// node stores.
fn code_secret(params: &Params, headers: &HeaderMap) -> Result<Option<String>, Problem> {
    let token = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    Ok(params.flag("same_code")?.then_some(token).flatten().map(str::to_owned))
}

fn new_code(secret: Option<String>, request: RequestIdentity, username: &str) -> Result<String, Problem> {
    secret.map_or_else(code::new, |secret| Ok(code::derived(&secret, &request.key.0, username)))
}

/// Fails unless the caller's role governs any account.
fn may_change(caller: &Caller) -> Result<(), Problem> {
    if caller.account.role.governs(Role::Officer) { Ok(()) } else { Err(Problem::new(Code::Forbidden)) }
}

/// Creates an account with a one-time code.
pub(super) async fn create(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    params: Params,
    request: Request,
) -> Result<Response, Problem> {
    may_change(&caller)?;
    let secret = code_secret(&params, request.headers())?;
    let (request, body) = read_write(request, JSON_BYTES_MAX).await?;
    let (username, role, scope, contact) = accounts::NewAccountBody::parse(&body)?;
    let governs = caller.account.role.governs(role) && caller.account.scope.covers_scope(scope);
    if !governs {
        return Err(Problem::new(Code::Forbidden));
    }
    let code = new_code(secret, request, &username)?;
    let credential = NewCredential::Code(digest(&username, &code)?);
    let known = state.linearizable().await?;
    let taken =
        known.account_named(&username)?.is_some() && known.request(caller.account.id, request.key)?.is_none();
    if taken {
        return Err(Problem::with_detail(Code::InvalidState, texts::username_taken()));
    }
    let definition = AccountDefinition { username: username.clone(), role, scope, credential, active: true };
    let answer = define_account(&state, &caller, request, (definition, contact)).await?;
    let issued = code_issued(&state, &caller, &username, Some(code)).await?;
    Ok(no_store(replayed(json(StatusCode::CREATED, &issued)?, answer.replay)))
}

fn digest(username: &str, text: &str) -> Result<[u8; 32], Problem> {
    code::digest(username, text).ok_or_else(|| Problem::new(Code::Internal))
}

pub(super) async fn change(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(username): Path<String>,
    request: Request,
) -> Result<Response, Problem> {
    may_change(&caller)?;
    let (request, body) = read_write(request, JSON_BYTES_MAX).await?;
    let change = accounts::AccountPatch::parse(&body)?;
    let before = account_to_change(&state, &caller, &username).await?;
    let definition = AccountDefinition {
        username: username.clone(),
        role: change.role.unwrap_or(before.role),
        scope: change.scope.unwrap_or(before.scope),
        credential: NewCredential::Kept,
        active: change.active.unwrap_or(before.active),
    };
    let answer = define_account(&state, &caller, request, (definition, change.contact.clone())).await?;
    let mut account = code_issued(&state, &caller, &username, None).await?.account;
    if answer.replay {
        // This is a replay, and another request may have changed the account in the meantime. Return the values that
        // the original request set.
        account.role = change.role.map_or(account.role, |role| role.name().to_owned());
        account.scope = change.scope.map_or(account.scope, |scope| scope.to_string());
        account.active = change.active.unwrap_or(account.active);
        account.holder = change.contact.holder.unwrap_or(account.holder);
        account.phone = change.contact.phone.unwrap_or(account.phone);
    }
    Ok(replayed(json(StatusCode::OK, &account)?, answer.replay))
}

/// Replaces the credential with a new one-time code and ends all sessions.
pub(super) async fn reset(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(username): Path<String>,
    params: Params,
    request: Request,
) -> Result<Response, Problem> {
    let secret = code_secret(&params, request.headers())?;
    let request = identity(&request.into_parts().0, &Value::Null)?;
    let Account { role, scope, active, .. } = account_to_change(&state, &caller, &username).await?;
    let code = new_code(secret, request, &username)?;
    let credential = NewCredential::Code(digest(&username, &code)?);
    let definition = AccountDefinition { username: username.clone(), role, scope, credential, active };
    let answer = define_account(&state, &caller, request, (definition, ContactChange::KEEP)).await?;
    let issued = code_issued(&state, &caller, &username, Some(code)).await?;
    Ok(no_store(replayed(json(StatusCode::OK, &issued)?, answer.replay)))
}

/// Ends all sessions of an account, on every node.
pub(super) async fn end_sessions(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(username): Path<String>,
    request: Request,
) -> Result<Response, Problem> {
    let request = identity(&request.into_parts().0, &Value::Null)?;
    let account = account_to_change(&state, &caller, &username).await?;
    let item = Item { request: Some(request), command: Command::EndSessions(account.id) };
    no_content(&state.submit_one(caller.principal(), item).await?)
}
