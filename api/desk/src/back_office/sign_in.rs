//! Signing in to the back office, and signing out.
//!
//! Invariant: a one-time code is spent only together with an acceptable new password. The session of a code is short,
//! so without a password its holder would soon be locked out.

use api_contract::client::{Call, Client};
use api_contract::dto::accounts::{PasswordBody, password_allowed};
use api_contract::dto::session::{App, SignInBody, SignedIn};
use api_contract::routes::OfficerCall;
use axum::extract::{Request, State};
use axum::response::{IntoResponse as _, Redirect, Response};
use http::request::Parts;
use http::{HeaderMap, Method, StatusCode};
use uuid::Uuid;

use super::blocks::{Block, Field, Form, Group, Kind, Section};
use super::failure::Failure;
use super::frame::{self, Frame, Notice};
use super::session::{FormPost, SESSION_COOKIE, fields, query};
use super::state::BackOffice;
use super::transport::{self, InProcessTransport};
use super::urls::escaped;
use crate::forgery::{cookie, foreign, proof_of, same, set_cookie};

/// The cookie that provides the CSRF token of the sign-in form.
const SIGN_IN_COOKIE: &str = "__Host-rakit-masuk";
const HOME: &str = "/meja/";

/// The state of the sign-in form. It never holds a password.
struct Attempt {
    /// Idempotency key. It stays the same after a failure: an earlier attempt may have used up the one-time code and
    /// lost its response, and only a request with the same key can use that code again.
    key: Uuid,
    username: String,
    code: String,
    /// The page that opens after the sign-in.
    next: String,
}

impl Attempt {
    fn new(parts: &Parts) -> Self {
        let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "/_-.?=&%+".contains(letter);
        let asked = query(parts).into_iter().find(|(name, _)| name == "ke").map(|(_, path)| path);
        let next = asked.filter(|path| path.starts_with(HOME) && path.chars().all(is_plain));
        let next = next.unwrap_or_else(|| HOME.to_owned());
        Self { key: Uuid::new_v4(), username: String::new(), code: String::new(), next }
    }

    fn form(&self) -> Form {
        let username = Field::new("akun", "Nama akun", Kind::Text).with_autocomplete("username");
        let action = if self.next == HOME { String::new() } else { format!("?ke={}", escaped(&self.next)) };
        let fields = vec![username.with_value(&self.username)];
        let mut form = Form::with_key(self.key, format!("/meja/masuk{action}"), "Masuk", fields);
        let field = |name, label, kind, autocomplete| {
            Field::new(name, label, kind).optional().with_autocomplete(autocomplete)
        };
        let known = vec![
            field("sandi", "Kata sandi", Kind::Password, "current-password"),
            field("totp", "Kode autentikator", Kind::Text, "one-time-code")
                .with_hint("Hanya kalau akun memakai aplikasi autentikator."),
        ];
        let first = vec![
            field("kode", "Kode aktivasi", Kind::Text, "one-time-code")
                .with_value(&self.code)
                .with_hint("Ada di kartu akun, sekali pakai."),
            field("baru", "Sandi baru", Kind::Password, "new-password")
                .with_hint("Paling sedikit 12 huruf. Dipakai setiap kali masuk lagi."),
            field("ulang", "Ulangi sandi baru", Kind::Password, "new-password"),
        ];
        form.groups.push(Group { heading: "Sudah pernah masuk".to_owned(), fields: known });
        form.groups.push(Group { heading: "Pertama kali, dengan kartu".to_owned(), fields: first });
        // After a fault with a card, its half stays first, as on the page that the card has opened.
        if !self.code.is_empty() {
            form.groups.swap(1, 2);
        }
        form
    }

    fn page(&self, desk: &BackOffice, notice: Option<Notice>, headers: &HeaderMap) -> Response {
        let secret = cookie(headers, SIGN_IN_COOKIE).filter(|token| token.len() >= 32).map(str::to_owned);
        let secret = secret.unwrap_or_else(|| Uuid::new_v4().simple().to_string());
        let entry = Block::link(App::Entry.path(), "Petugas di TPS masuk lewat aplikasi entri");
        let section = Section::new("", vec![Block::Form(self.form()), entry]);
        let mut frame = Frame::signed_out("Masuk", proof_of(&secret));
        (frame.notice, frame.is_demo) = (notice, (desk.is_demo)());
        (frame.is_rehearsal, frame.organiser) = ((desk.is_rehearsal)(), (desk.organiser)());
        let mut response = frame::page_with_script(frame, "Masuk ke meja petugas", vec![section]);
        set_cookie(&mut response, SIGN_IN_COOKIE, &secret);
        response
    }
}

/// `GET /meja/masuk`.
pub(super) async fn page(State(desk): State<BackOffice>, request: Request) -> Response {
    let (parts, _) = request.into_parts();
    let query = query(&parts);
    let message = query.iter().find(|(name, _)| name == "pesan").and_then(|(_, value)| Notice::named(value));
    Attempt::new(&parts).page(&desk, message, &parts.headers)
}

/// `POST /meja/masuk`.
pub(super) async fn sign_in(State(desk): State<BackOffice>, request: Request) -> Result<Response, Failure> {
    let (parts, body) = request.into_parts();
    let (headers, uri, blank) = (parts.headers.clone(), parts.uri.clone(), Attempt::new(&parts));
    let client = transport::client(&desk.routes, &parts.extensions, None);
    let fields = fields(Request::from_parts(parts, body)).await?;
    let typed = |name: &str| fields.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value);
    let text = |name: &str| typed(name).trim();
    let known = cookie(&headers, SIGN_IN_COOKIE).is_some_and(|secret| same(text("csrf"), &proof_of(secret)));
    if foreign(&headers, &uri) || !known {
        let notice = Notice::error("Halaman ini sudah lama terbuka. Isi sekali lagi.");
        return Ok(blank.page(&desk, Some(notice), &headers));
    }
    let key = Uuid::try_parse(text("kunci")).map_err(|_| Failure::unreadable())?;
    // A card that is scanned again fills in its spent code. A password without a new one then counts.
    let code = if text("sandi").is_empty() || !typed("baru").is_empty() { text("kode") } else { "" };
    let attempt = Attempt { key, username: text("akun").to_owned(), code: text("kode").to_owned(), ..blank };
    let again = |status: StatusCode, text: String| {
        (status, attempt.page(&desk, Some(Notice::error(text)), &headers)).into_response()
    };
    if let Some(fault) = fault(&attempt.username, code, typed("sandi"), [typed("baru"), typed("ulang")]) {
        return Ok(again(StatusCode::BAD_REQUEST, fault.to_owned()));
    }
    let filled = |text: &str| (!text.is_empty()).then(|| text.to_owned());
    let (username, code) = (attempt.username.clone(), filled(code));
    // A browser may fill in a saved password beside a code.
    let password = filled(typed("sandi")).filter(|_| code.is_none());
    let body = SignInBody { username, password, totp: filled(text("totp")), code };
    let call = Call::new(Method::POST, format!("/api/v1/session?app={}", App::Desk.name()));
    let call = call.with_json(&body).and_then(|call| call.with_key(key)).map_err(Failure::from_api)?;
    let token = match client.call::<SignedIn>(&call).await.map_err(Failure::from_api) {
        Ok(answer) => answer.value.token,
        Err(failure) => {
            let is_code_unused =
                body.code.is_none() && !attempt.code.is_empty() && failure.status == StatusCode::UNAUTHORIZED;
            let hint = if is_code_unused {
                " Kalau baru pertama kali, isi Sandi baru, bukan Kata sandi."
            } else {
                ""
            };
            return Ok(again(failure.status, failure.text() + hint));
        }
    };
    if body.code.is_none() {
        return Ok(signed_in(&token, &attempt.next));
    }
    if set_password(&client, &token, typed("baru")).await.is_err() {
        return Ok(signed_in(&token, "/meja/profil?pesan=sandi-tertunda"));
    }
    // The new password has ended the session of the code.
    Ok(match client.sign_in(&attempt.username, typed("baru")).await {
        Ok(answer) => signed_in(&answer.value.token, &attempt.next),
        Err(_) => signed_out_with("sandi-diganti"),
    })
}

/// What the user must correct before any credential is sent.
fn fault(username: &str, code: &str, password: &str, [new, repeated]: [&str; 2]) -> Option<&'static str> {
    if username.is_empty() || (code.is_empty() && password.is_empty()) {
        Some(
            "Isi nama akun dan kata sandi. Kalau baru pertama kali, isi kode aktivasi dari kartu dan sandi baru.",
        )
    } else if code.is_empty() {
        None
    } else if !password_allowed(new) {
        Some("Pilih sandi baru, paling sedikit 12 huruf, dan ketik dua kali. Kode aktivasi belum dipakai.")
    } else {
        (new != repeated).then_some("Kedua sandi baru tidak sama. Ketik lagi. Kode aktivasi belum dipakai.")
    }
}

async fn set_password(
    client: &Client<InProcessTransport>,
    token: &str,
    password: &str,
) -> Result<(), Failure> {
    // An attempt whose response was lost may have set this password already.
    let body = PasswordBody { current: Some(password.to_owned()), password: password.to_owned() };
    let call = Call::of(OfficerCall::ChangePassword, &[]).with_json(&body)?.with_key(Uuid::new_v4())?;
    client.set_token(Some(token.to_owned()));
    client.call_without_result(&call).await?;
    Ok(())
}

fn signed_in(token: &str, address: &str) -> Response {
    let mut response = Redirect::to(address).into_response();
    set_cookie(&mut response, SESSION_COOKIE, token);
    set_cookie(&mut response, SIGN_IN_COOKIE, "");
    response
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
