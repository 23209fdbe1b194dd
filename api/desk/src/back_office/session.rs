//! Back office authentication: the session cookie, CSRF protection, sign-in and sign-out.
//!
//! A cross-site request can change nothing. The cookie is same-site, every form carries a CSRF token derived from the
//! session token, and requests that the browser marks as cross-origin are refused.

use std::time::Duration;

use api_contract::client::{Call, Client};
use api_contract::dto::session::{Account, SignInBody, SignedIn};
use api_contract::limits::BODY_MS_MAX;
use axum::extract::{FromRequest, FromRequestParts, Request, State};
use axum::response::{IntoResponse as _, Redirect, Response};
use http::request::Parts;
use http::{HeaderMap, Method};
use tally::account::Scope;

use super::blocks::{Block, Field, Form, Kind, Section};
use super::exports::ExportSlots;
use super::frame::{Failure, Frame, Notice, page};
use super::places::scope_name;
use super::transport::{self, InProcessTransport};
use super::{BackOffice, resubmit};
use crate::forgery::{cookie, foreign, proof_of, same, set_cookie};

/// The cookie that holds the session's token.
const SESSION_COOKIE: &str = "__Host-rakit";
/// The cookie that provides the CSRF token of the sign-in form.
const SIGN_IN_COOKIE: &str = "__Host-rakit-masuk";

/// A signed-in user and their API client.
pub(super) struct Visitor {
    pub(super) account: Account,
    pub(super) client: Client<InProcessTransport>,
    pub(super) csrf: String,
    /// The request's path.
    pub(super) here: String,
    pub(super) query: Vec<(String, String)>,
    /// Slots for exports.
    pub(super) export_slots: ExportSlots,
    /// The name of the account's region or station.
    pub(super) scope_name: String,
    /// The host in the request's URL.
    pub(super) host: String,
    pub(super) is_demo: bool,
}

impl Visitor {
    /// A parameter of the query; empty when there is none.
    pub(super) fn query_value(&self, name: &str) -> &str {
        self.query.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.as_str())
    }

    pub(super) fn is(&self, roles: &[&str]) -> bool {
        roles.contains(&self.account.role.as_str())
    }

    /// Whether a region or station lies within the account's scope.
    pub(super) fn covers(&self, code: &str) -> bool {
        Scope::parse(&self.account.scope)
            .zip(Scope::parse(code))
            .is_some_and(|(own, other)| own.covers_scope(other))
    }

    /// A gateway's account has no work here. It can only choose its password after its activation code.
    pub(super) fn may_open(&self, path: &str) -> bool {
        !self.is(&["sms_gateway"]) || ["/meja/", "/meja/profil", "/meja/keluar"].contains(&path)
    }

    /// Whether the account may read the audit log, which covers the whole country.
    pub(super) fn reads_audit_log(&self) -> bool {
        self.is(&["auditor"]) || (self.is(&["super_admin"]) && self.account.scope == "0")
    }
}

/// Refuses a request that a page of another site sent.
pub(super) fn refuse_foreign(parts: &Parts) -> Result<(), Failure> {
    if foreign(&parts.headers, &parts.uri) { Err(Failure::forged()) } else { Ok(()) }
}

fn query(parts: &Parts) -> Vec<(String, String)> {
    let pairs = axum::extract::Query::<Vec<(String, String)>>::try_from_uri(&parts.uri);
    pairs.map(|axum::extract::Query(pairs)| pairs).unwrap_or_default()
}

impl FromRequestParts<BackOffice> for Visitor {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, desk: &BackOffice) -> Result<Self, Failure> {
        let here = parts.uri.path().to_owned();
        let token = cookie(&parts.headers, SESSION_COOKIE).ok_or_else(Failure::signed_out)?.to_owned();
        let csrf = proof_of(&token);
        let client = transport::client(&desk.routes, &parts.extensions, Some(token));
        let account = client.me().await.map_err(Failure::from)?.value;
        let scope_name = scope_name(&client, &account.scope).await;
        let host = parts.headers.get(http::header::HOST).and_then(|host| host.to_str().ok());
        let host = host
            .or_else(|| parts.uri.authority().map(http::uri::Authority::as_str))
            .unwrap_or_default()
            .to_owned();
        let (query, export_slots, is_demo) = (query(parts), desk.export_slots.clone(), (desk.is_demo)());
        let visitor = Self { account, client, csrf, here, query, export_slots, scope_name, host, is_demo };
        if visitor.may_open(&visitor.here) { Ok(visitor) } else { Err(Failure::forbidden()) }
    }
}

/// A submitted form and its user.
pub(super) struct FormPost {
    pub(super) visitor: Visitor,
    fields: Vec<(String, String)>,
}

impl FromRequest<BackOffice> for FormPost {
    type Rejection = Response;

    async fn from_request(request: Request, desk: &BackOffice) -> Result<Self, Response> {
        let (mut parts, body) = request.into_parts();
        refuse_foreign(&parts).map_err(Failure::into_response)?;
        let visitor = match Visitor::from_request_parts(&mut parts, desk).await {
            Ok(visitor) => Some(visitor),
            Err(failure) if failure.needs_sign_in() => None,
            Err(failure) => return Err(failure.into_response()),
        };
        let action = parts.uri.path().to_owned();
        let fields = fields(Request::from_parts(parts, body)).await;
        let Some(visitor) = visitor else {
            let kept = fields.ok().and_then(|fields| resubmit::confirmation_page(&action, &fields, None));
            return Err(kept.unwrap_or_else(|| Failure::signed_out().into_response()));
        };
        let posted = Self { visitor, fields: fields.map_err(Failure::into_response)? };
        if posted.has_valid_csrf_token() {
            return Ok(posted);
        }
        let kept = resubmit::confirmation_page(&action, &posted.fields, Some(&posted.visitor));
        Err(kept.unwrap_or_else(|| Failure::forged().into_response()))
    }
}

/// Applies the standard timeout for request bodies.
pub(super) async fn with_body_timeout<T>(body: impl Future<Output = T>) -> Result<T, Failure> {
    let limit = Duration::from_millis(BODY_MS_MAX);
    tokio::time::timeout(limit, body)
        .await
        .map_err(|_| Failure::bad_request("Isian tidak tiba pada waktunya. Kirim ulang."))
}

/// Parses a URL-encoded form body.
async fn fields(request: Request) -> Result<Vec<(String, String)>, Failure> {
    let form = axum::Form::<Vec<(String, String)>>::from_request(request, &());
    let form = with_body_timeout(form).await?;
    form.map(|axum::Form(fields)| fields).map_err(|_| Failure::unreadable())
}

impl FormPost {
    /// Checks a submission whose fields are already parsed, such as a multipart form.
    pub(super) fn with(visitor: Visitor, fields: Vec<(String, String)>) -> Result<Self, Failure> {
        let posted = Self { visitor, fields };
        if posted.has_valid_csrf_token() { Ok(posted) } else { Err(Failure::forged()) }
    }

    fn has_valid_csrf_token(&self) -> bool {
        same(self.text("csrf"), &self.visitor.csrf)
    }

    /// A field; empty when there is none.
    pub(super) fn text(&self, name: &str) -> &str {
        self.fields.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.trim())
    }

    /// All values of a repeated field.
    pub(super) fn all(&self, name: &str) -> Vec<&str> {
        self.fields.iter().filter(|(key, _)| key == name).map(|(_, value)| value.as_str()).collect()
    }

    /// The form's idempotency key.
    pub(super) fn key(&self) -> Result<uuid::Uuid, Failure> {
        uuid::Uuid::try_parse(self.text("kunci")).map_err(|_| Failure::unreadable())
    }
}

/// `GET /meja/masuk`.
pub(super) async fn sign_in_page(State(desk): State<BackOffice>, request: Request) -> Response {
    let (parts, _) = request.into_parts();
    let query = query(&parts);
    let message = query.iter().find(|(name, _)| name == "pesan").and_then(|(_, value)| Notice::named(value));
    render_sign_in(&desk, message, &parts.headers, uuid::Uuid::new_v4())
}

/// Renders the sign-in page with a CSRF token and the attempt's idempotency key.
fn render_sign_in(
    desk: &BackOffice,
    notice: Option<Notice>,
    headers: &HeaderMap,
    key: uuid::Uuid,
) -> Response {
    let before = cookie(headers, SIGN_IN_COOKIE).filter(|token| token.len() >= 32).map(str::to_owned);
    let before = before.unwrap_or_else(|| uuid::Uuid::new_v4().simple().to_string());
    let fields = vec![
        Field::new("akun", "Nama akun", Kind::Text).with_autocomplete("username"),
        Field::new("sandi", "Kata sandi", Kind::Password)
            .optional()
            .with_autocomplete("current-password")
            .with_hint("Kosongkan kalau memakai kode aktivasi."),
        Field::new("kode", "Kode aktivasi", Kind::Text)
            .optional()
            .with_autocomplete("one-time-code")
            .with_hint("Dari lembar kode, sekali pakai."),
        Field::new("totp", "Kode autentikator", Kind::Text)
            .optional()
            .with_autocomplete("one-time-code")
            .with_hint("Hanya kalau akun memakai aplikasi autentikator."),
    ];
    let form = Form::with_key(key, "/meja/masuk", "Masuk", fields);
    let section = Section::new("", vec![Block::Form(form)]);
    let mut frame = Frame::signed_out("Masuk", proof_of(&before));
    (frame.notice, frame.is_demo) = (notice, (desk.is_demo)());
    let mut response = page(frame, "Masuk ke meja petugas", vec![section]);
    set_cookie(&mut response, SIGN_IN_COOKIE, &before);
    response
}

/// `POST /meja/masuk`.
pub(super) async fn sign_in(State(desk): State<BackOffice>, request: Request) -> Result<Response, Failure> {
    let (parts, body) = request.into_parts();
    let (headers, uri) = (parts.headers.clone(), parts.uri.clone());
    let client = transport::client(&desk.routes, &parts.extensions, None);
    let fields = fields(Request::from_parts(parts, body)).await?;
    let text = |name: &str| fields.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.trim());
    let known = cookie(&headers, SIGN_IN_COOKIE).is_some_and(|before| same(text("csrf"), &proof_of(before)));
    if foreign(&headers, &uri) || !known {
        let text = "Halaman ini sudah lama terbuka. Isi sekali lagi.".to_owned();
        return Ok(render_sign_in(
            &desk,
            Some(Notice { text, is_error: true }),
            &headers,
            uuid::Uuid::new_v4(),
        ));
    }
    let filled = |name: &str| Some(text(name)).filter(|text| !text.is_empty()).map(str::to_owned);
    let body = SignInBody {
        username: text("akun").to_owned(),
        password: filled("sandi"),
        totp: filled("totp"),
        code: filled("kode"),
    };
    let key = uuid::Uuid::try_parse(text("kunci")).map_err(|_| Failure::unreadable())?;
    let call =
        Call::new(Method::POST, "/api/v1/session").with_json(&body).and_then(|call| call.with_key(key));
    let call = call.map_err(Failure::from_api)?;
    match client.call::<SignedIn>(&call).await {
        Ok(answer) => {
            let mut response = Redirect::to("/meja/").into_response();
            set_cookie(&mut response, SESSION_COOKIE, &answer.value.token);
            set_cookie(&mut response, SIGN_IN_COOKIE, "");
            Ok(response)
        }
        Err(error) => {
            let failure = Failure::from_api(error);
            // Keep the key, so that a one-time code whose response was lost is accepted again, even after a typo.
            let mut response =
                render_sign_in(&desk, Some(Notice { text: failure.text(), is_error: true }), &headers, key);
            *response.status_mut() = failure.status();
            Ok(response)
        }
    }
}

/// `POST /meja/keluar`.
pub(super) async fn sign_out(posted: FormPost) -> Result<Response, Failure> {
    posted.visitor.client.sign_out(posted.key()?).await?;
    Ok(signed_out_with(""))
}

/// Clears the session and redirects to the sign-in page, with the named message.
pub(super) fn signed_out_with(message: &str) -> Response {
    let address =
        if message.is_empty() { "/meja/masuk".to_owned() } else { format!("/meja/masuk?pesan={message}") };
    let mut response = Redirect::to(&address).into_response();
    set_cookie(&mut response, SESSION_COOKIE, "");
    response
}
