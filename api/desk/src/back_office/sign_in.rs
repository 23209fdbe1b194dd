//! Signing in to the back office, and signing out.

use api_contract::client::Call;
use api_contract::dto::session::{SignInBody, SignedIn};
use axum::extract::{Request, State};
use axum::response::{IntoResponse as _, Redirect, Response};
use http::{HeaderMap, Method};

use super::blocks::{Block, Field, Form, Kind, Section};
use super::failure::Failure;
use super::frame::{self, Frame, Notice};
use super::session::{FormPost, SESSION_COOKIE, fields, query};
use super::state::BackOffice;
use super::transport;
use crate::forgery::{cookie, foreign, proof_of, same, set_cookie};

/// The cookie that provides the CSRF token of the sign-in form.
const SIGN_IN_COOKIE: &str = "__Host-rakit-masuk";

/// `GET /meja/masuk`.
pub(super) async fn page(State(desk): State<BackOffice>, request: Request) -> Response {
    let (parts, _) = request.into_parts();
    let query = query(&parts);
    let message = query.iter().find(|(name, _)| name == "pesan").and_then(|(_, value)| Notice::named(value));
    render_sign_in(&desk, message, &parts.headers, uuid::Uuid::new_v4())
}

fn render_sign_in(
    desk: &BackOffice,
    notice: Option<Notice>,
    headers: &HeaderMap,
    key: uuid::Uuid,
) -> Response {
    let secret = cookie(headers, SIGN_IN_COOKIE).filter(|token| token.len() >= 32).map(str::to_owned);
    let secret = secret.unwrap_or_else(|| uuid::Uuid::new_v4().simple().to_string());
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
    let mut frame = Frame::signed_out("Masuk", proof_of(&secret));
    (frame.notice, frame.is_demo) = (notice, (desk.is_demo)());
    let mut response = frame::page(frame, "Masuk ke meja petugas", vec![section]);
    set_cookie(&mut response, SIGN_IN_COOKIE, &secret);
    response
}

/// `POST /meja/masuk`.
pub(super) async fn sign_in(State(desk): State<BackOffice>, request: Request) -> Result<Response, Failure> {
    let (parts, body) = request.into_parts();
    let (headers, uri) = (parts.headers.clone(), parts.uri.clone());
    let client = transport::client(&desk.routes, &parts.extensions, None);
    let fields = fields(Request::from_parts(parts, body)).await?;
    let typed = |name: &str| fields.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value);
    let text = |name: &str| typed(name).trim();
    let known = cookie(&headers, SIGN_IN_COOKIE).is_some_and(|secret| same(text("csrf"), &proof_of(secret)));
    if foreign(&headers, &uri) || !known {
        let notice = Notice::error("Halaman ini sudah lama terbuka. Isi sekali lagi.");
        return Ok(render_sign_in(&desk, Some(notice), &headers, uuid::Uuid::new_v4()));
    }
    let filled = |text: &str| (!text.is_empty()).then(|| text.to_owned());
    // With an activation code, trim the password field, so that a field with only spaces counts as empty.
    let password = if text("kode").is_empty() { typed("sandi") } else { text("sandi") };
    let body = SignInBody {
        username: text("akun").to_owned(),
        password: filled(password),
        totp: filled(text("totp")),
        code: filled(text("kode")),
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
            // Keep the idempotency key, even after a typo. An earlier attempt may have used up the one-time code, and
            // its response may have been lost. Only a request with the same key can use that code again.
            let page = render_sign_in(&desk, Some(Notice::error(failure.text())), &headers, key);
            Ok((failure.status, page).into_response())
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
