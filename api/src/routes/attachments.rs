//! Photos and scans of forms: upload, download, withdrawal, virus rescan, and the choice of storage.
//!
//! Invariant: an attachment is served only if an accepted form refers to it, it is not withdrawn, and no virus scan
//! found it infected. Browsers never render it as a page of this site.

use std::sync::Arc;

use api_contract::dto::attachments::Uploaded;
use api_contract::dto::stations::Attachment;
use api_contract::dto::steps::WithdrawalBody;
use api_contract::dto::storage::StorageBody;
use api_contract::dto::text::parse_hex;
use api_contract::error::{Code, Problem};
use api_contract::limits::JSON_BYTES_MAX;
use api_contract::media::extension;
use api_desk::intake::{self, UploadHeaders};
use api_http::address::ClientAddress;
use api_reads::ports::{AttachmentError, AttachmentInfo, OpenAttachment};
use axum::Extension;
use axum::extract::{Path, Request, State};
use axum::http::header::{
    ACCEPT, CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG,
    LOCATION,
};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse as _, Response};
use tally::account::Role;
use tally::command::{Command, Item};
use tally::ids::{AttachmentId, hex};

use super::bodies::{json_body, read_write};
use super::params::Params;
use super::responses::no_content;
use super::{HandlerState, ViewStamp, downloads, json, precheck};
use crate::auth::Caller;

/// Whether a role may upload photos. True for roles that can report, review or certify forms.
const fn may_upload(role: Role) -> bool {
    match role {
        Role::SuperAdmin | Role::Certifier | Role::Reviewer | Role::Officer => true,
        Role::Admin | Role::Auditor | Role::SmsGateway => false,
    }
}

pub(super) async fn upload(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    request: Request,
) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let announced = UploadHeaders::read(&parts.headers)?;
    if !may_upload(caller.account.role) {
        return Err(Problem::new(Code::Forbidden));
    }
    let shared = &state.api.0;
    let stored = intake::receive(&shared.intake, &shared.ports, caller.account.id, announced, body).await?;
    let uploaded = Uploaded {
        sha256: hex(&stored.id.0),
        media_type: stored.media_type.name().to_owned(),
        size: stored.size,
        scan: "clean".to_owned(),
    };
    json(StatusCode::CREATED, &uploaded)
}

pub(super) async fn withdraw(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(sha256): Path<String>,
    request: Request,
) -> Result<Response, Problem> {
    precheck::role(&state, &caller, Role::withdraws_attachments).await?;
    let (identity, body) = read_write(request, JSON_BYTES_MAX).await?;
    let reason = WithdrawalBody::parse(&body)?;
    let attachment = parse_hex::<32>(&sha256).map(AttachmentId).ok_or_else(absent)?;
    let item = Item { request: Some(identity), command: Command::WithdrawAttachment { attachment, reason } };
    no_content(&state.submit_one(caller.principal(), item).await?)
}

fn absent() -> Problem {
    Problem::with_detail(Code::NotFound, texts::attachment_not_found())
}

fn infected() -> Problem {
    Problem::with_detail(Code::Gone, texts::attachment_withdrawn())
}

/// A 404 with a placeholder image for a lost photo. Pages still link to the photo, because the replicated state does
/// not record losses. Browsers show an image whatever its HTTP status.
fn lost_picture() -> Response {
    const PICTURE: &str = concat!(
        r##"<svg xmlns="http://www.w3.org/2000/svg" width="600" height="200" font-family="sans-serif" "##,
        r##"text-anchor="middle"><rect width="600" height="200" fill="#eee"/>"##,
        r##"<text x="300" y="90" font-size="36">Foto ini hilang</text>"##,
        r##"<text x="300" y="135" font-size="24">Angka formulirnya tetap berlaku.</text></svg>"##,
    );
    let headers = [(CONTENT_TYPE, "image/svg+xml"), (CACHE_CONTROL, "no-store")];
    (StatusCode::NOT_FOUND, headers, PICTURE).into_response()
}

pub(super) async fn download(
    State(state): State<HandlerState>,
    Path(sha256): Path<String>,
    ClientAddress(address): ClientAddress,
    params: Params,
    request_headers: HeaderMap,
) -> Result<Response, Problem> {
    let id = parse_hex::<32>(&sha256).map(AttachmentId).ok_or_else(absent)?;
    let view = state.view(params.read_options()?).await?;
    if view.attachment(id)?.is_none() {
        let gone = || Problem::with_detail(Code::Gone, texts::attachment_taken_down());
        return Err(if view.is_withdrawn(id)? { gone() } else { absent() });
    }
    let pinned = ViewStamp::of(view.as_ref());
    drop(view);
    let place = state.downloads().take(address)?;
    let wants_picture =
        request_headers.get(ACCEPT).is_some_and(|kinds| kinds.as_bytes().starts_with(b"image/"));
    // Redirect to the CDN only when a browser loads an image for a page. API clients get verified bytes from the node,
    // and need not follow redirects.
    if wants_picture && let Some(url) = state.ports().attachments.cdn_url(id).await {
        let headers = [(LOCATION, url.as_str()), (CACHE_CONTROL, "private, max-age=3600")];
        return Ok((StatusCode::FOUND, headers).into_response());
    }
    let OpenAttachment { info, content } = match state.ports().attachments.open(id).await {
        Err(AttachmentError::Unknown) if wants_picture => return Ok(lost_picture()),
        opened => opened?,
    };
    if info.scan.as_ref().is_some_and(|scan| !scan.is_clean()) {
        return Err(infected());
    }
    let mut response = Response::new(downloads::body(Arc::from(content), place));
    headers(response.headers_mut(), &info);
    response.extensions_mut().insert(pinned);
    Ok(response)
}

fn headers(headers: &mut HeaderMap, info: &AttachmentInfo) {
    let sha256 = hex(&info.id.0);
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(info.media_type.name()));
    headers.insert(CONTENT_LENGTH, HeaderValue::from(info.size));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static(tally::attachment::CACHE_CONTROL));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static("default-src 'none'; sandbox"));
    let name = format!("attachment; filename=\"{sha256}.{}\"", extension(info.media_type));
    for (header, text) in [(CONTENT_DISPOSITION, name), (ETAG, format!("\"{sha256}\""))] {
        headers.extend(HeaderValue::from_str(&text).ok().map(|value| (header, value)));
    }
}

/// Fills in the metadata of a form's attachments. Unavailable metadata stays unset.
pub(super) async fn describe(state: &HandlerState, attachments: &mut [Attachment]) {
    if attachments.is_empty() {
        return;
    }
    let ids = attachments.iter().filter_map(|attachment| parse_hex::<32>(&attachment.sha256));
    let ids: Vec<AttachmentId> = ids.map(AttachmentId).collect();
    let known = state.ports().attachments.describe(ids).await.unwrap_or_else(|error| {
        tracing::warn!(%error, "could not read attachment metadata");
        Vec::new()
    });
    for (attachment, info) in attachments.iter_mut().zip(known) {
        attachment.media_type = info.as_ref().map(|info| info.media_type.name().to_owned());
        attachment.size = info.as_ref().map(|info| info.size);
    }
}

pub(super) async fn lost(State(state): State<HandlerState>, params: Params) -> Result<Response, Problem> {
    let after = params.after(parse_hex)?.map(AttachmentId);
    json(StatusCode::OK, &state.ports().attachments.lost(after).await?)
}

pub(super) async fn rescan(State(state): State<HandlerState>) -> Result<Response, Problem> {
    json(StatusCode::ACCEPTED, &state.api.0.rescan.begin(state.ports()))
}

pub(super) async fn progress(State(state): State<HandlerState>) -> Result<Response, Problem> {
    json(StatusCode::OK, &state.api.0.rescan.progress(state.ports()))
}

pub(super) async fn storage(State(state): State<HandlerState>) -> Result<Response, Problem> {
    json(StatusCode::OK, &state.ports().attachments.status().await?)
}

pub(super) async fn choose(State(state): State<HandlerState>, request: Request) -> Result<Response, Problem> {
    let (chosen, take_over) = StorageBody::parse(&json_body(request).await?)?;
    state.ports().attachments.choose(chosen, take_over).await?;
    storage(State(state)).await
}

pub(super) async fn check_bucket(State(state): State<HandlerState>) -> Result<StatusCode, Problem> {
    state.ports().attachments.check_bucket().await?;
    Ok(StatusCode::NO_CONTENT)
}
