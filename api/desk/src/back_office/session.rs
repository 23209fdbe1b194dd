//! Back office authentication: extracts the user from the session cookie, and checks forms against CSRF.
//!
//! A cross-site request can change nothing. The cookie is same-site, every form carries a CSRF token derived from the
//! session token, and requests that the browser marks as cross-origin are refused.

use api_contract::limits::JSON_BYTES_MAX;
use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::response::{IntoResponse as _, Response};
use http::request::Parts;

use super::failure::Failure;
use super::places::scope_name;
use super::state::BackOffice;
use super::visitor::Visitor;
use super::{resubmit, transport};
use crate::bodies;
use crate::forgery::{cookie, foreign, proof_of, same};

pub const SESSION_COOKIE: &str = "__Host-rakit";

/// Refuses cross-site requests.
pub(super) fn refuse_foreign(parts: &Parts) -> Result<(), Failure> {
    if foreign(&parts.headers, &parts.uri) { Err(Failure::forged()) } else { Ok(()) }
}

pub(super) fn query(parts: &Parts) -> Vec<(String, String)> {
    let pairs = axum::extract::Query::<Vec<(String, String)>>::try_from_uri(&parts.uri);
    pairs.map(|axum::extract::Query(pairs)| pairs).unwrap_or_default()
}

impl FromRequestParts<BackOffice> for Visitor {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, desk: &BackOffice) -> Result<Self, Failure> {
        let here = parts.uri.path().to_owned();
        let wanted =
            parts.uri.path_and_query().filter(|_| parts.method == http::Method::GET && here != "/meja/");
        let wanted: Option<Box<str>> = wanted.map(|wanted| wanted.as_str().into());
        let returning = |mut failure: Failure| {
            failure.wanted.clone_from(&wanted);
            failure
        };
        let token = cookie(&parts.headers, SESSION_COOKIE)
            .ok_or_else(|| returning(Failure::signed_out()))?
            .to_owned();
        let csrf = proof_of(&token);
        let client = transport::client(&desk.routes, &parts.extensions, Some(token));
        let account = client.me().await.map_err(|error| returning(error.into()))?.value;
        bodies::charge_to(&parts.extensions, &account.username);
        let scope_name = scope_name(&client, &account.scope).await;
        let host = parts.headers.get(http::header::HOST).and_then(|host| host.to_str().ok());
        let host = host
            .or_else(|| parts.uri.authority().map(http::uri::Authority::as_str))
            .unwrap_or_default()
            .to_owned();
        let (query, export_slots, is_demo) = (query(parts), desk.export_slots.clone(), (desk.is_demo)());
        let (is_rehearsal, organiser) = ((desk.is_rehearsal)(), (desk.organiser)());
        let visitor = Self {
            account,
            client,
            csrf,
            here,
            query,
            export_slots,
            scope_name,
            host,
            is_demo,
            is_rehearsal,
            organiser,
            commands: desk.commands.clone(),
        };
        if visitor.may_open(&visitor.here) { Ok(visitor) } else { Err(Failure::forbidden()) }
    }
}

impl Visitor {
    /// Refuses a page whose steps the API would refuse.
    pub(super) fn require_super_admin(&self) -> Result<(), Failure> {
        if self.is(&["super_admin"]) { Ok(()) } else { Err(Failure::forbidden()) }
    }
}

/// A submitted HTML form, and the user who submitted it.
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
            Err(failure) if failure.needs_sign_in => None,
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

/// Parses a URL-encoded form body.
pub(super) async fn fields(request: Request) -> Result<Vec<(String, String)>, Failure> {
    Ok(bodies::read_fields(request, JSON_BYTES_MAX).await?)
}

impl FormPost {
    /// Checks the CSRF token of a submission whose fields are already parsed, such as a multipart form.
    pub(super) fn with(visitor: Visitor, fields: Vec<(String, String)>) -> Result<Self, Failure> {
        let posted = Self { visitor, fields };
        if posted.has_valid_csrf_token() { Ok(posted) } else { Err(Failure::forged()) }
    }

    fn has_valid_csrf_token(&self) -> bool {
        same(self.text("csrf"), &self.visitor.csrf)
    }

    /// The trimmed value of a form field. Empty if the field is missing.
    pub(super) fn text(&self, name: &str) -> &str {
        self.typed(name).trim()
    }

    /// Returns a field's value without trimming it. Spaces around a password are part of the password, as in the API
    /// and the entry app.
    pub(super) fn typed(&self, name: &str) -> &str {
        self.fields.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value)
    }

    pub(super) fn all(&self, name: &str) -> Vec<&str> {
        self.fields.iter().filter(|(key, _)| key == name).map(|(_, value)| value.as_str()).collect()
    }

    /// The revision that the page showed.
    pub(super) fn revision(&self) -> Result<u32, Failure> {
        self.text("revisi").parse().map_err(|_| Failure::unreadable())
    }

    /// The idempotency key of the submitted HTML form.
    pub(super) fn key(&self) -> Result<uuid::Uuid, Failure> {
        uuid::Uuid::try_parse(self.text("kunci")).map_err(|_| Failure::unreadable())
    }
}
