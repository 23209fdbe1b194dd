//! Reads the JSON body of a write request, and determines the request's idempotency key and fingerprint.

use api_contract::error::Problem;
use api_contract::limits::JSON_BYTES_MAX;
use axum::extract::Request;
use axum::http::request::Parts;
use serde_json::Value;
use tally::command::RequestIdentity;

use super::precheck;

/// Reads the JSON body of a request that has no idempotency key.
pub(super) async fn json_body(request: Request) -> Result<Value, Problem> {
    let (parts, body) = request.into_parts();
    precheck::body(&parts, body, JSON_BYTES_MAX).await
}

/// Parses a write request that has no precondition. Reads the JSON body first, then the idempotency key.
pub(super) async fn read_write(
    request: Request,
    bytes_max: usize,
) -> Result<(RequestIdentity, Value), Problem> {
    let (parts, body) = request.into_parts();
    let body = precheck::body(&parts, body, bytes_max).await?;
    Ok((identity(&parts, &body)?, body))
}

/// Returns the idempotency key and the request fingerprint, for a write that has no precondition. `body` is `Null` if
/// the request has no body.
pub(super) fn identity(parts: &Parts, body: &Value) -> Result<RequestIdentity, Problem> {
    let key = precheck::key(&parts.headers)?;
    let fingerprint = precheck::fingerprint(parts.method.as_str(), parts.uri.path(), None, body);
    Ok(RequestIdentity { key, fingerprint })
}
