//! The user's own account: password and second factor.
//!
//! A new TOTP secret is shown only on the page that asks for a code to confirm it.

use api_contract::client::Call;
use api_contract::dto::accounts::{PasswordBody, SecondFactorBody, SecondFactorOffer};
use axum::response::{IntoResponse as _, Redirect, Response};
use http::Method;

use super::blocks::{Block, Field, Form, Kind, Section};
use super::failure::Failure;
use super::frame::{Frame, Notice};
use super::places::scope_name;
use super::session::FormPost;
use super::sign_in::signed_out_with;
use super::visitor::Visitor;

/// `GET /meja/profil`.
pub(super) async fn page(visitor: Visitor) -> Response {
    let sections = sections(&visitor).await;
    Frame::signed_in("Profil", &visitor).page(sections)
}

async fn sections(visitor: &Visitor) -> Vec<Section> {
    let account = &visitor.account;
    let scope = scope_name(&visitor.client, &account.scope).await;
    let pairs = [
        ("Nama akun", account.username.as_str()),
        ("Peran", visitor.role_label(&account.role)),
        ("Lingkup", scope.as_str()),
    ];
    let password = vec![
        Field::hidden("langkah", "sandi"),
        Field::new("lama", "Kata sandi sekarang", Kind::Password)
            .optional()
            .with_autocomplete("current-password")
            .with_hint("Kosongkan kalau belum punya."),
        Field::new("baru", "Kata sandi baru", Kind::Password)
            .with_autocomplete("new-password")
            .with_hint("Paling sedikit 12 huruf."),
    ];
    let offer = vec![Field::hidden("langkah", "totp-tawar")];
    let remove =
        vec![Field::hidden("langkah", "totp-cabut"), Field::new("totp", "Kode autentikator", Kind::Text)];
    let form = |button: &str, fields| Block::Form(Form::post("/meja/profil", button, fields));
    let password_note =
        Block::text("Semua sesi akun ini berakhir, juga yang ini; masuk lagi dengan yang baru.");
    let second_factor = if account.second_factor {
        vec![
            Block::text("Sudah terpasang: untuk masuk, Anda perlu kata sandi dan kodenya."),
            form("Cabut", remove),
        ]
    } else {
        let text = "Belum terpasang. Dengan aplikasi autentikator, kata sandi saja tidak cukup untuk masuk.";
        vec![Block::text(text), form("Pasang", offer)]
    };
    vec![
        Section::new("", vec![Block::pairs(pairs)]),
        Section::new("Ganti kata sandi", vec![password_note, form("Ganti", password)]),
        Section::new("Kode autentikator (TOTP)", second_factor),
    ]
}

/// `POST /meja/profil`.
pub(super) async fn change(posted: FormPost) -> Result<Response, Failure> {
    let key = posted.key()?;
    let text = |name: &str| posted.text(name).to_owned();
    let (call, message) = match posted.text("langkah") {
        "sandi" => {
            let current = Some(posted.typed("lama").to_owned()).filter(|current| !current.is_empty());
            let body = PasswordBody { current, password: posted.typed("baru").to_owned() };
            (Call::new(Method::POST, "/api/v1/me/password").with_json(&body)?, "sandi-diganti")
        }
        "totp-tawar" => {
            let call = Call::new(Method::POST, "/api/v1/me/totp");
            let offer = posted.visitor.client.call::<SecondFactorOffer>(&call).await?.value;
            return Ok(Frame::signed_in("Pasang kode autentikator", &posted.visitor).page(totp_setup(offer)));
        }
        "totp-pasang" => {
            let body = SecondFactorBody { secret: Some(text("rahasia")), totp: text("totp") };
            (Call::new(Method::PUT, "/api/v1/me/totp").with_json(&body)?, "totp-dipasang")
        }
        "totp-cabut" => {
            let body = SecondFactorBody { secret: None, totp: text("totp") };
            (Call::new(Method::DELETE, "/api/v1/me/totp").with_json(&body)?, "totp-dicabut")
        }
        _ => return Err(Failure::unreadable()),
    };
    match posted.visitor.client.call_without_result(&call.with_key(key)?).await {
        // A new password ends all sessions, this one too.
        Ok(_) if message == "sandi-diganti" => Ok(signed_out_with(message)),
        Ok(_) => Ok(Redirect::to(&format!("/meja/profil?pesan={message}")).into_response()),
        Err(error) => {
            let failure = Failure::from(error);
            if failure.needs_sign_in {
                return Err(failure);
            }
            let mut frame = Frame::signed_in("Profil", &posted.visitor);
            frame.notice = Some(Notice::error(failure.text()));
            // The app has the secret already, so a mistyped code must not replace it.
            let sections = if message == "totp-dipasang" {
                totp_setup(SecondFactorOffer { secret: text("rahasia"), uri: text("alamat") })
            } else {
                sections(&posted.visitor).await
            };
            Ok((failure.status, frame.page(sections)).into_response())
        }
    }
}

/// Shows a new secret and asks for a code made with it.
fn totp_setup(offer: SecondFactorOffer) -> Vec<Section> {
    let fields = vec![
        Field::hidden("langkah", "totp-pasang"),
        Field::hidden("rahasia", &offer.secret),
        Field::hidden("alamat", &offer.uri),
        Field::new("totp", "Kode dari aplikasi autentikator", Kind::Text).with_autocomplete("one-time-code"),
    ];
    let mut blocks = vec![Block::text("Pindai dengan aplikasi autentikator, atau ketik rahasianya.")];
    blocks.extend(Block::qr_code(&offer.uri, "Kode QR untuk aplikasi autentikator"));
    blocks.push(Block::Secret(offer.secret));
    blocks.push(Block::Form(Form::post("/meja/profil", "Pasang", fields)));
    vec![Section::new("", blocks)]
}
