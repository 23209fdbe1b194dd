//! Checks that run before a command is proposed.
//!
//! Invariant: these checks only keep commands that would fail out of the log. The state machine repeats the checks when
//! it applies the command. If stale data could have made a check fail, it is retried in a linearizable view.

use api_contract::dto::batch::parse_key;
use api_contract::dto::body::{canonical, parse, parsed_bytes};
use api_contract::error::{Code, Problem};
use api_contract::limits::PARSED_FACTOR_MAX;
use api_desk::bodies;
use api_reads::ports::StateView;
use axum::body::{Body, Bytes};
use axum::http::HeaderMap;
use axum::http::header::{CONTENT_TYPE, IF_MATCH, IF_NONE_MATCH};
use axum::http::request::Parts;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use tally::account::Role;
use tally::command::RequestIdentity;
use tally::ids::{AccountId, Fingerprint, RequestKey};
use tally::outcome::{Answer, Outcome, Refusal};
use tally::row::RememberedAnswer;
use tally::units;

use super::HandlerState;
use crate::auth::Caller;

/// The revision that the caller expects the form to have.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Precondition {
    /// `If-None-Match: *`: the form does not exist yet.
    Absent,
    /// `If-Match: "n"`: this revision.
    Revision(u32),
}

impl Precondition {
    fn text(precondition: Option<Self>) -> String {
        match precondition {
            None => String::new(),
            Some(Self::Absent) => "if-none-match: *".to_owned(),
            Some(Self::Revision(revision)) => format!("if-match: \"{revision}\""),
        }
    }
}

/// Fails with 403 unless the caller's role is allowed. Call it before reading the body.
pub(super) async fn role(
    state: &HandlerState,
    caller: &Caller,
    allowed: fn(Role) -> bool,
) -> Result<(), Problem> {
    if allowed(caller.account.role) {
        return Ok(());
    }
    // This node may not have applied a change of the role yet.
    let account = Box::pin(state.linearizable()).await?.account(caller.account.id)?;
    if account.is_some_and(|account| allowed(account.role)) {
        Ok(())
    } else {
        Err(Problem::new(Code::Forbidden))
    }
}

/// Reads a JSON body. Checks the media type (415), then the size (413), then the syntax (400). Fails with 503 if the
/// body budget is exhausted.
pub(super) async fn body(parts: &Parts, body: Body, bytes_max: usize) -> Result<Value, Problem> {
    value(parts, &bytes(parts, body, bytes_max).await?, bytes_max)
}

/// Reads the bytes of a JSON body without parsing them.
pub(super) async fn bytes(parts: &Parts, body: Body, bytes_max: usize) -> Result<Bytes, Problem> {
    let kind = parts.headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    let kind = kind.split(';').next().unwrap_or_default().trim();
    if !kind.eq_ignore_ascii_case("application/json") {
        return Err(Problem::new(Code::UnsupportedMediaType));
    }
    Ok(bodies::read(parts, body, bytes_max).await?)
}

/// Parses a JSON body within the body budget. `bytes_max` is the route's size limit.
pub(super) fn value(parts: &Parts, bytes: &[u8], bytes_max: usize) -> Result<Value, Problem> {
    let needed = parsed_bytes(bytes);
    if needed > PARSED_FACTOR_MAX * bytes_max {
        return Err(Problem::invalid_field("", texts::json_invalid("terlalu banyak nilai")));
    }
    bodies::reserve(parts, needed)?;
    parse(bytes)
}

/// Parses the required `Idempotency-Key` header; fails with 400.
pub(super) fn key(headers: &HeaderMap) -> Result<RequestKey, Problem> {
    let wrong = || Problem::invalid_field("Idempotency-Key", texts::idempotency_key_wrong());
    let mut values = headers.get_all("idempotency-key").iter();
    let value = values.next().and_then(|value| value.to_str().ok()).ok_or_else(wrong)?;
    if values.next().is_some() {
        return Err(wrong());
    }
    // The IETF draft for `Idempotency-Key` specifies a quoted string, so the quotes are accepted.
    let bare = value.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    parse_key(bare.unwrap_or(value)).ok_or_else(wrong)
}

/// Parses `If-Match: "n"` or `If-None-Match: *`. Any other value is a 400.
pub(super) fn precondition(headers: &HeaderMap) -> Result<Option<Precondition>, Problem> {
    let one = |name: &http::HeaderName| -> Result<Option<String>, Problem> {
        let mut values = headers.get_all(name).iter();
        let Some(value) = values.next() else { return Ok(None) };
        let text = value.to_str().ok().filter(|_| values.next().is_none());
        let text = text.ok_or_else(|| Problem::invalid_field(name.as_str(), texts::header_repeated()))?;
        Ok(Some(text.trim().to_owned()))
    };
    match (one(&IF_MATCH)?, one(&IF_NONE_MATCH)?) {
        (None, None) => Ok(None),
        (None, Some(star)) if star == "*" => Ok(Some(Precondition::Absent)),
        (None, Some(_)) => Err(Problem::invalid_field("If-None-Match", texts::if_none_match_wrong())),
        (Some(text), None) => revision(&text)
            .map(|revision| Some(Precondition::Revision(revision)))
            .ok_or_else(|| Problem::invalid_field("If-Match", texts::if_match_wrong())),
        (Some(_), Some(_)) => Err(Problem::invalid_field("If-Match", texts::preconditions_conflict())),
    }
}

fn revision(text: &str) -> Option<u32> {
    let digits = text.strip_prefix('"')?.strip_suffix('"')?;
    let plain = !digits.starts_with('0') && digits.bytes().all(|byte| byte.is_ascii_digit());
    digits.parse().ok().filter(|_| plain)
}

/// The hash that decides whether two requests with one key are the same request.
pub(super) fn fingerprint(
    method: &str,
    path: &str,
    precondition: Option<Precondition>,
    body: &Value,
) -> Fingerprint {
    fingerprint_of_text(method, path, precondition, &canonical(body))
}

/// Like [`fingerprint`], for a body in canonical form.
pub(super) fn fingerprint_of_text(
    method: &str,
    path: &str,
    precondition: Option<Precondition>,
    canonical: &str,
) -> Fingerprint {
    let mut hash = Sha256::new();
    for part in [method, path, &Precondition::text(precondition), canonical] {
        hash.update(units::to_u64(part.len()).to_be_bytes());
        hash.update(part.as_bytes());
    }
    Fingerprint(hash.finalize().first_chunk().copied().unwrap_or_default())
}

/// Runs a check against the local view. If the check fails and stale data could be the cause, repeats it in a
/// linearizable view.
pub(super) async fn check_state<T: Send>(
    state: &HandlerState,
    check: impl Fn(&dyn StateView) -> Result<T, Problem> + Send + Sync,
) -> Result<T, Problem> {
    let local = state.ports().queries.local()?;
    match check(local.as_ref()) {
        Err(problem) if matches!(problem.code, Code::NotFound | Code::Forbidden) => {
            check(state.linearizable().await?.as_ref())
        }
        result => result,
    }
}

/// Looks up the stored outcome of an account's request by its idempotency key. If a different request used the key,
/// returns an `IdempotencyMismatch` refusal. Returns `None` if the view does not know the key. Also returns `None` if
/// the outcome was a form event, because that response cannot be rebuilt without the command.
pub(super) fn remembered(
    view: &dyn StateView,
    account: AccountId,
    identity: RequestIdentity,
) -> Result<Option<Answer>, Problem> {
    let Some(record) = view.request(account, identity.key)? else { return Ok(None) };
    if record.fingerprint != identity.fingerprint {
        let outcome = Outcome::Refused(Refusal::IdempotencyMismatch);
        return Ok(Some(Answer { outcome, replay: false }));
    }
    Ok(match record.answer {
        RememberedAnswer::Outcome(outcome) => Some(Answer { outcome, replay: true }),
        RememberedAnswer::Event(_) => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn if_match_accepts_only_one_quoted_revision() {
        assert_eq!(revision("\"1\""), Some(1));
        assert_eq!(revision("\"4294967295\""), Some(u32::MAX));
        for wrong in [
            "",
            "1",
            "*",
            "\"\"",
            "\"0\"",
            "\"01\"",
            "\"-1\"",
            "\"+1\"",
            "W/\"1\"",
            "\"1\", \"2\"",
            "\"1\"x",
            "\"a\"",
            "\"4294967296\"",
            "\"",
            "\" 1\"",
        ] {
            assert_eq!(revision(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn idempotency_key_may_be_quoted() {
        let read = |value: &str| {
            key(&HeaderMap::from_iter([("idempotency-key".parse().unwrap(), value.parse().unwrap())])).ok()
        };
        let bare = "8e03978e-40d5-43e8-bc93-6894a57f9324";
        assert!(read(bare).is_some());
        assert_eq!(read(&format!("\"{bare}\"")), read(bare));
        assert_eq!(read(&format!("\"{bare}")), None);
    }

    #[test]
    fn different_requests_have_different_fingerprints() {
        let body = serde_json::json!({"a": 1, "b": 2});
        let base = fingerprint("PUT", "/x", Some(Precondition::Absent), &body);
        let reordered = serde_json::json!({"b": 2, "a": 1});
        assert_eq!(base, fingerprint("PUT", "/x", Some(Precondition::Absent), &reordered));
        let others = [
            fingerprint("POST", "/x", Some(Precondition::Absent), &body),
            fingerprint("PUT", "/y", Some(Precondition::Absent), &body),
            fingerprint("PUT", "/x", Some(Precondition::Revision(1)), &body),
            fingerprint("PUT", "/x", None, &body),
            fingerprint("PUT", "/x", Some(Precondition::Absent), &serde_json::json!({"a": 1})),
        ];
        assert!(others.iter().all(|other| *other != base));
    }
}
