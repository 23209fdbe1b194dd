//! Serves a backup: first its manifest, then its objects by hash, in byte ranges. A continuous backup also reads the
//! log and the attachments here.
//!
//! Invariant: no part of an object exceeds [`BACKUP_BYTES_MAX`], so a download uses little memory and can resume at the
//! next byte after a lost connection.

use api_contract::dto::epochs::Epochs;
use api_contract::dto::text::parse_hex;
use api_contract::error::{Code, Problem};
use api_contract::limits::BACKUP_BYTES_MAX;
use api_reads::ports::{FollowerReport, OfferedBackup};
use axum::extract::{Path, State};
use axum::http::header::{ACCEPT_RANGES, CONTENT_RANGE, CONTENT_TYPE, RANGE, RETRY_AFTER};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use tally::ids::{AttachmentId, LogTime};
use tally::{followers, units};

use super::params::{INTEGER_MAX, Params};
use super::{HandlerState, json};

const FAILURE_LETTERS_MAX: usize = 500;
/// Header with the id of the backup.
const BACKUP: HeaderName = HeaderName::from_static("rakit-backup");

fn octets(status: StatusCode, body: Bytes) -> Response {
    let mut response = (status, body).into_response();
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
    headers.insert(ACCEPT_RANGES, HeaderValue::from_static("bytes"));
    response
}

fn manifest_response(offered: OfferedBackup) -> Response {
    let mut response = octets(StatusCode::OK, offered.manifest);
    response.headers_mut().extend(HeaderValue::from_str(&offered.id).ok().map(|id| (BACKUP, id)));
    let is_confirmed = if offered.confirmed_age_ms.is_some() { "true" } else { "false" };
    response.headers_mut().insert("rakit-confirmed", HeaderValue::from_static(is_confirmed));
    if let Some(age_ms) = offered.confirmed_age_ms {
        response.headers_mut().insert("rakit-confirmed-age-ms", age_ms.into());
    }
    response
}

fn gone() -> Problem {
    Problem::with_detail(Code::NotFound, texts::backup_not_offered())
}

pub(super) async fn offer(State(state): State<HandlerState>, params: Params) -> Result<Response, Problem> {
    let may_be_stale = match params.one("stale")? {
        None => false,
        Some("allow") => true,
        Some(_) => return Err(Problem::invalid_field("stale", texts::stale_not_allow())),
    };
    if let Some(offered) = state.ports().backups.offer(may_be_stale).await? {
        return Ok(manifest_response(offered));
    }
    let mut response = json(StatusCode::ACCEPTED, &serde_json::json!({"state": "preparing"}))?;
    response.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static("1"));
    Ok(response)
}

pub(super) async fn manifest(
    State(state): State<HandlerState>,
    Path(id): Path<String>,
) -> Result<Response, Problem> {
    state.ports().backups.offered(&id).map(manifest_response).ok_or_else(gone)
}

pub(super) async fn stored(
    State(state): State<HandlerState>,
    Path(id): Path<String>,
    params: Params,
) -> Result<StatusCode, Problem> {
    state
        .ports()
        .backups
        .note_stored(&id, device(&params)?)
        .then_some(StatusCode::NO_CONTENT)
        .ok_or_else(gone)
}

pub(super) async fn object(
    State(state): State<HandlerState>,
    Path((id, sha256)): Path<(String, String)>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let sha256 = parse_hex::<32>(&sha256).ok_or_else(|| Problem::new(Code::NotFound))?;
    let (offset, length) =
        range(&headers).ok_or_else(|| Problem::invalid_field("Range", texts::range_wrong()))?;
    let part = state.ports().backups.object(&id, sha256, offset, length).await?;
    let (bytes, size) = part.ok_or_else(gone)?;
    let length = units::to_u64(bytes.len());
    let Some(last) = offset.checked_add(length).and_then(|end| end.checked_sub(1)).filter(|_| length > 0)
    else {
        return Err(Problem::invalid_field("Range", texts::range_beyond_end(size)));
    };
    let mut response = octets(StatusCode::PARTIAL_CONTENT, bytes);
    let place = HeaderValue::from_str(&format!("bytes {offset}-{last}/{size}"));
    response.headers_mut().extend(place.ok().map(|place| (CONTENT_RANGE, place)));
    Ok(response)
}

/// Offset and length of the requested range, capped at the response limit.
fn range(headers: &HeaderMap) -> Option<(u64, usize)> {
    let (first, last) = headers.get(RANGE)?.to_str().ok()?.strip_prefix("bytes=")?.split_once('-')?;
    let number = |text: &str| {
        let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        text.parse::<u64>().ok().filter(|_| digits)
    };
    let first = number(first)?;
    if last.is_empty() {
        return Some((first, BACKUP_BYTES_MAX));
    }
    let length = number(last)?.checked_sub(first)?.saturating_add(1);
    Some((first, usize::try_from(length).unwrap_or(usize::MAX).min(BACKUP_BYTES_MAX)))
}

fn required_number(params: &Params, name: &str) -> Result<u64, Problem> {
    let missing = || Problem::invalid_field(name, texts::not_in_range(0, INTEGER_MAX));
    params.number(name, 0, INTEGER_MAX)?.ok_or_else(missing)
}

pub(super) async fn log(State(state): State<HandlerState>, params: Params) -> Result<Response, Problem> {
    let after = required_number(&params, "after")?;
    let (batch, chain) = state.ports().backups.log(after).await?;
    let mut response = octets(StatusCode::OK, batch);
    if let Some(chain) = chain {
        response.headers_mut().insert("rakit-chain", chain.into());
    }
    Ok(response)
}

fn device(params: &Params) -> Result<Option<String>, Problem> {
    Ok(params.one("device")?.filter(|device| parse_hex::<8>(device).is_some()).map(str::to_owned))
}

fn follower_name(params: &Params) -> Result<Option<String>, Problem> {
    match params.one("name")? {
        Some(name) if !followers::name_allowed(name) => {
            Err(Problem::invalid_field("name", texts::follower_name_wrong(followers::NAME_BYTES_MAX)))
        }
        name => Ok(name.map(str::to_owned)),
    }
}

pub(super) async fn log_stored(
    State(state): State<HandlerState>,
    params: Params,
) -> Result<StatusCode, Problem> {
    let cluster = params.one("cluster")?.and_then(parse_hex::<16>);
    let report = FollowerReport {
        cluster: cluster
            .ok_or_else(|| Problem::invalid_field("cluster", texts::backup_of_other_history()))?,
        epoch: required_number(&params, "epoch")?,
        log_time: LogTime(required_number(&params, "time_ms")?),
        name: follower_name(&params)?,
        behind_ms: params.number("behind_ms", 0, INTEGER_MAX)?.unwrap_or(0),
        photos_ms: params.number("photos_ms", 0, INTEGER_MAX)?.unwrap_or(0),
        // Terminals show this text.
        failure: params.one("failure")?.map(|text| {
            text.chars().filter(|letter| !letter.is_control()).take(FAILURE_LETTERS_MAX).collect()
        }),
        device: device(&params)?,
    };
    state.ports().backups.note_follower(report).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn unfollow(
    State(state): State<HandlerState>,
    params: Params,
) -> Result<StatusCode, Problem> {
    state.ports().backups.forget_follower(follower_name(&params)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn settings(State(state): State<HandlerState>) -> Result<Response, Problem> {
    Ok(octets(StatusCode::OK, state.ports().backups.settings().await?))
}

pub(super) async fn attachments(
    State(state): State<HandlerState>,
    params: Params,
) -> Result<Response, Problem> {
    let after = params.after(parse_hex::<32>)?.map(AttachmentId);
    let ids = state.ports().backups.attachment_ids(after).await?;
    Ok(octets(StatusCode::OK, ids.iter().flat_map(|id| id.0).collect()))
}

pub(super) async fn attachment(
    State(state): State<HandlerState>,
    Path(sha256): Path<String>,
) -> Result<Response, Problem> {
    let id = AttachmentId(parse_hex::<32>(&sha256).ok_or_else(|| Problem::new(Code::NotFound))?);
    let file = state.ports().backups.attachment_file(id).await?;
    Ok(octets(StatusCode::OK, file.ok_or_else(|| Problem::new(Code::NotFound))?))
}

pub(super) async fn epochs(State(state): State<HandlerState>) -> Result<Response, Problem> {
    json(StatusCode::OK, &Epochs::of(state.ports().backups.epochs()?))
}
