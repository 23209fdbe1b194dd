//! Preserves form input that was submitted with an expired session, so that the user can resubmit it.
//!
//! The input is resubmitted only after the user has signed in again, seen which account will be used, and confirmed.
//! Secrets are never written into the page.

use axum::response::{IntoResponse as _, Response};
use http::StatusCode;

use super::blocks::{Block, Field, Form, Link, Section};
use super::frame::Frame;
use super::visitor::Visitor;

/// Fields that the page fills in, not the user. A form with only these fields has no input worth preserving.
const OWN: [&str; 4] = ["csrf", "kunci", "langkah", "revisi"];
/// Secret fields, which are never written into a page.
const SECRET: [&str; 4] = ["lama", "baru", "totp", "rahasia"];

/// Builds the page that holds the user's input for resubmission. `visitor` is `None` until the user has signed in
/// again. The result is `None` if nothing was typed, or if the form has a secret field.
pub(super) fn confirmation_page(
    action: &str,
    fields: &[(String, String)],
    visitor: Option<&Visitor>,
) -> Option<Response> {
    let has = |names: &[&str], name: &str| names.contains(&name);
    let typed = fields.iter().any(|(name, value)| !has(&OWN, name) && !value.trim().is_empty());
    if !typed || fields.iter().any(|(name, _)| has(&SECRET, name)) {
        return None;
    }
    let hidden = fields.iter().filter(|(name, _)| !has(&["csrf", "kunci"], name));
    let hidden = hidden.map(|(name, value)| Field::hidden(name, value)).collect();
    let key = fields.iter().find(|(name, _)| name == "kunci");
    let key = key.and_then(|(_, key)| uuid::Uuid::try_parse(key).ok()).unwrap_or_else(uuid::Uuid::new_v4);
    let title = "Isian belum dikirim";
    let (frame, status, text, button) = match visitor {
        None => (
            Frame::signed_out(title, String::new()),
            StatusCode::UNAUTHORIZED,
            "Sesi sudah berakhir, tetapi isian masih ada di halaman ini. Masuk lagi di tab baru, kembali ke sini, lalu \
             tekan Lanjutkan."
                .to_owned(),
            "Lanjutkan",
        ),
        Some(visitor) => (
            Frame::signed_in(title, visitor),
            StatusCode::FORBIDDEN,
            format!(
                "Isian ini dari halaman yang dibuka sebelum {} masuk. Kirim hanya kalau Anda sendiri yang mengisinya; \
                 kalau bukan, tutup halaman ini.",
                visitor.account.username
            ),
            "Kirim isian",
        ),
    };
    let mut blocks = vec![Block::Warning(text)];
    if visitor.is_none() {
        let sign_in = Link { opens_new_tab: true, ..Link::new("/meja/masuk", "Masuk di tab baru") };
        blocks.push(Block::Links(vec![sign_in]));
    }
    blocks.push(Block::Form(Form::with_key(key, action, button, hidden)));
    Some((status, frame.page(vec![Section::new("", blocks)])).into_response())
}
