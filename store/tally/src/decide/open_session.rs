//! `OpenSession`: opens a session after the gateway has verified a password or computed the digest of a one-time code.
//!
//! Invariant: a one-time code opens only one session. If the response is lost, the client can retry with the same
//! idempotency key for a limited time, and a new session replaces the first one. Any other use of the code is refused.
#![warn(clippy::arithmetic_side_effects)]

use crate::account::{Account, CodeUse, SecondFactor, Session};
use crate::audit::AuditEvent;
use crate::command::Proof;
use crate::ids::{AccountId, Address, LogTime, SessionId};
use crate::outcome::{Outcome, Refusal};
use crate::row::{Row, RowKey};

use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;

/// A sign-in can be retried with the same one-time code and idempotency key for this many milliseconds after the code's
/// first use.
const CODE_RETRY_MS: u64 = 10 * 60 * 1_000;

pub(super) struct OpenArguments<'a> {
    pub(super) session: SessionId,
    pub(super) account: AccountId,
    pub(super) proof: &'a Proof,
    pub(super) second_factor_step: Option<u64>,
    pub(super) lifetime_ms: u64,
    pub(super) idle_ms: u64,
    pub(super) address: Option<Address>,
}

/// Opening the same session again is idempotent: the gateway retries when the outcome is unknown.
pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    opening: &OpenArguments<'_>,
) -> CommandResult {
    caller.housekeeping()?;
    let account = case.rows.account(opening.account)?.filter(|account| account.active);
    let account = account.ok_or(Refusal::Unauthenticated)?;
    if let Some(session) = case.rows.session(opening.session)? {
        if session.account != account.id || !proof_is_valid(account, opening.proof, case.now) {
            return Err(Refusal::Unauthenticated.into());
        }
        return Ok(Outcome::SessionOpened { account: account.id, expires_at: session.expires_at });
    }
    if !proof_is_valid(account, opening.proof, case.now)
        || account.code_has_expired(case.ledger.level, case.now)
    {
        return Err(Refusal::Unauthenticated.into());
    }
    let mut after = account.clone();
    after.second_factor = use_second_factor(account.second_factor.as_ref(), opening.second_factor_step)?;
    // Keep `opened_at` above `sessions_after`. Otherwise a session opened just after a password change, in the same
    // millisecond, would be invalid.
    let opened_at = case.now.max(account.sessions_after.plus_ms(1));
    let expires_at = opened_at.plus_ms(opening.lifetime_ms);
    if let (Proof::Code { attempt, .. }, Some(code)) = (opening.proof, &mut after.code) {
        if let Some(used) = code.used {
            draft.delete(RowKey::Session(used.session));
        }
        let at = code.used.map_or(case.now, |used| used.at);
        code.used = Some(CodeUse { attempt: *attempt, session: opening.session, at });
    }
    if after != *account {
        draft.put(RowKey::Account(account.id), Row::Account(after));
    }
    let session = Session {
        id: opening.session,
        account: account.id,
        opened_at,
        expires_at,
        idle_ms: opening.idle_ms,
        seen_at: opened_at,
        address: opening.address,
    };
    draft.put(RowKey::Session(session.id), Row::Session(session));
    draft.note(AuditEvent::SignedIn {
        account: account.id,
        address: opening.address,
        by_code: matches!(opening.proof, Proof::Code { .. }),
    });
    Ok(Outcome::SessionOpened { account: account.id, expires_at })
}

fn proof_is_valid(account: &Account, proof: &Proof, now: LogTime) -> bool {
    match proof {
        Proof::Password(hash) => account.password_hash.as_ref() == Some(hash),
        Proof::Code { digest, attempt } => account.code.as_ref().is_some_and(|code| {
            let again = |used: CodeUse| used.attempt == *attempt && now.ms_since(used.at) <= CODE_RETRY_MS;
            code.digest == *digest && code.used.is_none_or(again)
        }),
    }
}

/// Returns the second factor with `step` marked as used. Each time step's code is accepted only once (RFC 6238, 5.2).
fn use_second_factor(
    factor: Option<&SecondFactor>,
    step: Option<u64>,
) -> Result<Option<SecondFactor>, Refusal> {
    let Some(factor) = factor else { return Ok(None) };
    let step = step.filter(|step| *step > factor.last_step).ok_or(Refusal::Unauthenticated)?;
    Ok(Some(SecondFactor { last_step: step, ..factor.clone() }))
}
