//! The caller's own password and second factor.
//!
//! Invariant: changing a credential requires the current one. No response contains a credential, except a newly
//! generated secret.

use api_contract::dto::accounts::{PasswordBody, SecondFactorBody, SecondFactorOffer};
use api_contract::error::{Code, Problem};
use api_contract::limits::JSON_BYTES_MAX;
use api_http::address::client_address;
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::{Method, StatusCode};
use axum::response::Response;
use tally::account::{SECRET_BYTES_MAX, SECRET_BYTES_MIN, SecondFactor};
use tally::command::{Command, Item, RequestIdentity};

use super::bodies::read_write;
use super::responses::{no_content, no_store};
use super::{HandlerState, json, precheck};
use crate::auth::{Caller, second_factor};

/// Returns the stored response if this request is a retry. Call this before verifying the credential: the first attempt
/// may have changed the credential already, and the retry still carries the old one.
async fn replay_stored(
    state: &HandlerState,
    caller: &Caller,
    identity: RequestIdentity,
) -> Result<Option<Response>, Problem> {
    let view = state.linearizable().await?;
    precheck::remembered(view.as_ref(), caller.account.id, identity)?.as_ref().map(no_content).transpose()
}

pub(super) async fn password(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    request: Request,
) -> Result<Response, Problem> {
    let address = client_address(request.extensions());
    let (identity, body) = read_write(request, JSON_BYTES_MAX).await?;
    let PasswordBody { current, password } = PasswordBody::parse(&body)?;
    if let Some(answer) = replay_stored(&state, &caller, identity).await? {
        return Ok(answer);
    }
    let shared = &state.api.0;
    let (name, now) = (&caller.account.username, state.ports().queries.now());
    let before = caller.account.password_hash.clone();
    // A first password replaces none that could be guessed. Its code works from a blocked address, so it must too.
    if let Some(wait_s) = shared.failures.wait_s(name, address, now).filter(|_| before.is_some()) {
        return Err(Problem { retry_after_s: Some(wait_s), ..Problem::new(Code::TooManyRequests) });
    }
    if before.is_some() && !shared.passwords.check(current, before.clone()).await? {
        shared.failures.failed(name, address, now);
        return Err(Problem::with_detail(Code::Forbidden, texts::password_wrong()));
    }
    let after = shared.passwords.hash_all(vec![(password, None)]).await?.pop();
    let after = after.ok_or_else(|| Problem::new(Code::Internal))?;
    let item = Item { request: Some(identity), command: Command::SetPassword { before, after } };
    no_content(&state.submit_one(caller.principal(), item).await?)
}

/// Generates a TOTP secret for the caller. It is not stored or enabled until the caller confirms it with a code.
pub(super) async fn offer(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
) -> Result<Response, Problem> {
    let secret = second_factor::new()?;
    let cluster = state.ports().queries.local()?.ledger()?.name;
    let uri = second_factor::address(&secret, &cluster, &caller.account.username);
    let offer = SecondFactorOffer { secret: second_factor::base32(&secret), uri };
    json(StatusCode::OK, &offer).map(no_store)
}

/// `PUT /me/totp` enables a second factor and `DELETE /me/totp` removes it. Both need a currently valid code.
pub(super) async fn set(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    request: Request,
) -> Result<Response, Problem> {
    let address = client_address(request.extensions());
    let setting_up = request.method() == Method::PUT;
    let (identity, body) = read_write(request, JSON_BYTES_MAX).await?;
    let SecondFactorBody { secret, totp } = SecondFactorBody::parse(&body)?;
    if let Some(answer) = replay_stored(&state, &caller, identity).await? {
        return Ok(answer);
    }
    let secret = match (setting_up, secret, &caller.account.second_factor) {
        (true, Some(secret), None) => second_factor::from_base32(&secret)
            .filter(|secret| (SECRET_BYTES_MIN..=SECRET_BYTES_MAX).contains(&secret.len()))
            .ok_or_else(|| Problem::invalid_field("/secret", texts::secret_not_issued()))?,
        (true, None, _) => return Err(Problem::invalid_field("/secret", texts::value_missing())),
        (false, _, Some(factor)) => factor.secret.clone(),
        (true, Some(_), Some(_)) => {
            return Err(Problem::with_detail(Code::InvalidState, texts::second_factor_exists()));
        }
        (false, _, None) => {
            return Err(Problem::with_detail(Code::InvalidState, texts::second_factor_missing()));
        }
    };
    let (name, now) = (&caller.account.username, state.ports().queries.now());
    let failures = &state.api.0.failures;
    if let Some(wait_s) = failures.wait_s(name, address, now) {
        return Err(Problem { retry_after_s: Some(wait_s), ..Problem::new(Code::TooManyRequests) });
    }
    // A one-time password works only once. One that was used to sign in cannot also remove the second factor.
    let used = caller.account.second_factor.as_ref().map_or(0, |factor| factor.last_step);
    let step = second_factor::step_now(&secret, &totp, state.ports().queries.as_ref())
        .filter(|step| setting_up || *step > used);
    let Some(last_step) = step else {
        failures.failed(name, address, now);
        return Err(Problem::with_detail(Code::Forbidden, texts::second_factor_wrong()));
    };
    let command = Command::SetSecondFactor(setting_up.then_some(SecondFactor { secret, last_step }));
    let item = Item { request: Some(identity), command };
    no_content(&state.submit_one(caller.principal(), item).await?)
}
