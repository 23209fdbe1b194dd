//! Signing in and out.
//!
//! Invariant: every kind of wrong credential gets the same response after the same time.

use std::net::IpAddr;

use api_contract::credentials::code;
use api_contract::dto::outcome::unexpected;
use api_contract::dto::session::{self, App, SignedIn};
use api_contract::dto::text::time;
use api_contract::error::{Code, Problem};
use api_contract::limits::{JSON_BYTES_MAX, session_ms};
use api_http::address::client_address;
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use subtle::ConstantTimeEq as _;
use tally::account::Account;
use tally::audit::RejectionKind;
use tally::command::{Command, Item, Principal, Proof, RequestIdentity};
use tally::ids::{Fingerprint, RequestKey};
use tally::outcome::{Outcome, Refusal};
use tracing::Instrument as _;

use super::bodies::identity;
use super::params::Params;
use super::responses::{no_content, no_store};
use super::{HandlerState, json, precheck, resume};
use crate::auth::{Caller, second_factor, token};
use crate::sightings;

fn wrong_credential() -> Problem {
    Problem::with_detail(Code::Unauthenticated, texts::sign_in_failed())
}

/// `POST /session`. `Idempotency-Key` is optional. If the response is lost, a retry with the same key can reuse the
/// same one-time code.
pub(super) async fn open(
    State(state): State<HandlerState>,
    params: Params,
    request: Request,
) -> Result<Response, Problem> {
    let app = params.one("app")?.map(|name| {
        let app = App::ALL.into_iter().find(|app| app.name() == name);
        app.ok_or_else(|| Problem::invalid_field("app", texts::query_unreadable()))
    });
    let app = app.transpose()?;
    let address = client_address(request.extensions());
    let (parts, body) = request.into_parts();
    let body = precheck::body(&parts, body, JSON_BYTES_MAX).await?;
    let offered = session::SignInBody::parse(&body)?;
    let attempt = attempt(&parts.headers)?;
    if app == Some(App::Entry)
        && let Some(resumed) = resume::session(&state, &parts.headers, &offered).await?
    {
        return Ok(no_store(json(StatusCode::CREATED, &resumed)?));
    }
    // Run to completion even if the client disconnects. Otherwise a wrong password could cost a hash computation
    // without being counted as a failure.
    let signing_in = sign_in(state, offered, app, attempt, address).in_current_span();
    tokio::spawn(signing_in).await.map_err(|_| Problem::new(Code::Internal))?
}

async fn sign_in(
    state: HandlerState,
    offered: session::Credential,
    app: Option<App>,
    attempt: RequestKey,
    address: IpAddr,
) -> Result<Response, Problem> {
    let shared = &state.api.0;
    let queries = &state.ports().queries;
    if let Some(wait_s) = shared.failures.wait_s(&offered.username, address, queries.now())
        && !has_right_code(&state, &offered, attempt)
    {
        state.record_rejection(RejectionKind::SignInBlocked, &offered.username, address);
        return Err(Problem { retry_after_s: Some(wait_s), ..Problem::new(Code::TooManyRequests) });
    }
    let failed = || {
        shared.failures.failed(&offered.username, address, queries.now());
        state.record_rejection(RejectionKind::SignInFailed, &offered.username, address);
        wrong_credential()
    };
    // Use a linearizable read for every username. If the lookup were slower for unknown names, its timing would reveal
    // which names exist.
    let view = state.linearizable().await?;
    let account = view.account_named(&offered.username)?.filter(|account| account.active);
    let ledger = view.ledger()?;
    drop(view);
    let proof = proof(&state, &offered, account.as_ref(), attempt).await?;
    let Some((account, proof)) = account.zip(proof) else {
        return Err(failed());
    };
    let step = match (&account.second_factor, &offered.totp) {
        (None, _) => None,
        (Some(factor), totp) => {
            let step = totp
                .as_deref()
                .and_then(|totp| second_factor::step_now(&factor.secret, totp, queries.as_ref()));
            Some(step.filter(|step| *step > factor.last_step).ok_or_else(failed)?)
        }
    };
    shared.failures.succeeded(&offered.username, address);
    let own_app = App::of(account.role);
    // Only the holder of a valid code learns which app it is for.
    let is_code = matches!(proof, Proof::Code { .. });
    if is_code && app.is_some_and(|app| app != own_app) {
        let detail = if own_app == App::Desk { texts::code_for_desk() } else { texts::code_for_entry_app() };
        return Err(Problem::with_detail(Code::Forbidden, detail));
    }
    if account.code_has_expired(ledger.level, ledger.log_time) {
        return Err(Problem::with_detail(
            Code::Forbidden,
            texts::code_expired(tally::account::CODE_DAYS_MAX),
        ));
    }
    let signed_in = open_session(&state, &account, proof, step, address).await?.ok_or_else(failed)?;
    let mut response = no_store(json(StatusCode::CREATED, &signed_in)?);
    if is_code && app == Some(App::Entry) {
        resume::remember(&mut response, &signed_in.token);
    }
    Ok(response)
}

/// The idempotency key of a sign-in attempt: the client's key if it sent one, or else a random key.
fn attempt(headers: &HeaderMap) -> Result<RequestKey, Problem> {
    if headers.contains_key("idempotency-key") {
        return precheck::key(headers);
    }
    token::random().map(RequestKey)
}

/// Verifies the credential against the account. Does the same work if the account does not exist.
async fn proof(
    state: &HandlerState,
    offered: &session::Credential,
    account: Option<&Account>,
    attempt: RequestKey,
) -> Result<Option<Proof>, Problem> {
    match &offered.secret {
        session::Secret::Password(password) => {
            let hash = account.and_then(|account| account.password_hash.clone());
            let matched = state.api.0.passwords.check(Some(password.clone()), hash.clone()).await?;
            Ok(hash.filter(|_| matched).map(Proof::Password))
        }
        session::Secret::Code(code) => Ok(code_proof(&offered.username, code, account, attempt)),
    }
}

fn code_proof(username: &str, code: &str, account: Option<&Account>, attempt: RequestKey) -> Option<Proof> {
    let digest = code::digest(username, code);
    let kept = account.and_then(|account| account.code.as_ref());
    let fits = digest.zip(kept).is_some_and(|(digest, kept)| {
        let usable = kept.used.is_none_or(|used| used.attempt == attempt);
        bool::from(digest.ct_eq(&kept.digest)) && usable
    });
    digest.filter(|_| fits).map(|digest| Proof::Code { digest, attempt })
}

/// Whether a sign-in attempt has a valid one-time code. Such a code works even from a blocked address, because a whole
/// district may share the address. That is safe, because the code's 80 random bits cannot be guessed. A TOTP code can
/// be guessed, so accounts with a second factor stay blocked. This check reads only local state, so it puts no load on
/// the cluster.
fn has_right_code(state: &HandlerState, offered: &session::Credential, attempt: RequestKey) -> bool {
    let session::Secret::Code(code) = &offered.secret else { return false };
    let account = state.ports().queries.local().and_then(|view| view.account_named(&offered.username));
    let account = account.ok().flatten().filter(|account| account.second_factor.is_none());
    code_proof(&offered.username, code, account.as_ref(), attempt).is_some()
}

/// Opens a session. `None` if the credential was used or changed after it was checked but before the command was
/// applied.
async fn open_session(
    state: &HandlerState,
    account: &Account,
    proof: Proof,
    second_factor_step: Option<u64>,
    address: IpAddr,
) -> Result<Option<SignedIn>, Problem> {
    let (token, id) = token::new()?;
    let (lifetime_ms, idle_ms) = session_ms(account.role);
    // The proposal needs an idempotency key, because the cluster may retry it. Idempotency keys appear in logs, so use
    // a substitute for the session id.
    let key = token::public_name(id);
    let item = Item {
        request: Some(RequestIdentity { key: RequestKey(key), fingerprint: Fingerprint(key) }),
        command: Command::OpenSession {
            session: id,
            account: account.id,
            proof,
            second_factor_step,
            lifetime_ms,
            idle_ms,
            address: Some(sightings::address(address)),
        },
    };
    let answer = state.submit_one(Principal::System, item).await?;
    match answer.outcome {
        Outcome::SessionOpened { expires_at, .. } => {
            let account = session::Account::from(account);
            Ok(Some(SignedIn { token, expires_at: time(expires_at), account }))
        }
        Outcome::Refused(Refusal::Unauthenticated) => Ok(None),
        Outcome::Refused(refusal) => Err(Problem::of_refusal(&refusal)),
        outcome @ (Outcome::Tallied { .. }
        | Outcome::Defined { .. }
        | Outcome::Done
        | Outcome::NodeAllocated(_)
        | Outcome::LevelRaised(_)
        | Outcome::Complained(_)) => Err(unexpected(&outcome)),
    }
}

pub(super) async fn close(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    request: Request,
) -> Result<Response, Problem> {
    let (parts, _body) = request.into_parts();
    let item =
        Item { request: Some(identity(&parts, &serde_json::Value::Null)?), command: Command::CloseSession };
    no_content(&state.submit_one(caller.principal(), item).await?)
}
