//! The printable card that shows an account's new activation code. An officer's card also shows the SMS code.

use api_contract::client::Call;
use api_contract::dto::accounts::{AccountEntry, CodeIssued};
use api_contract::dto::session::App;
use api_contract::words::imprint;
use axum::response::Response;
use tally::account::Role;

use super::blocks::{Block, Link, Section};
use super::failure::Failure;
use super::frame::{self, Frame};
use super::places::scope_name;
use super::visitor::Visitor;
use super::{card_sheets, sms_codes, urls};

/// Sends `call`, which issues an activation code, and shows the card with that code. With `same_code` in the call, a double
/// click shows the same card.
pub(super) async fn issue(visitor: &Visitor, call: &Call) -> Result<Response, Failure> {
    // Fetch the address and the SMS gateways' numbers before issuing the code. Otherwise a failed fetch would leave an
    // issued code that is never shown.
    let origin = card_sheets::origin(visitor).await?;
    let numbers = sms_codes::numbers(visitor).await?;
    let CodeIssued { account, code } = visitor.client.call::<CodeIssued>(call).await?.value;
    let note = match code {
        Some(_) => Block::text(
            "Kode ini hanya ditampilkan sekali. Cetak kartunya, dan berikan langsung kepada pemiliknya.",
        ),
        None => Block::warning(
            "Kode dari permintaan ini sudah diganti, atau dibuat dalam sesi lain. Atur ulang akun untuk kode baru.",
        ),
    };
    let links = Block::Links(vec![
        Link::new(urls::account(&account.username), "Buka akun ini"),
        Link::new("/meja/akun", "Daftar akun"),
    ]);
    let unreachable = card_sheets::origin_warning(visitor, &origin).filter(|_| code.is_some());
    let mut sections = vec![Section::new("", unreachable.into_iter().chain([note, links]).collect())];
    if let Some(code) = code {
        sections.push(card(visitor, &origin, &account, &code, &numbers).await);
    }
    let heading = format!("Kode aktivasi untuk {}", account.username);
    Ok(frame::page_with_script(Frame::signed_in(&heading, visitor), &heading, sections))
}

async fn card(
    visitor: &Visitor,
    origin: &str,
    account: &AccountEntry,
    code: &str,
    sms_numbers: &[String],
) -> Section {
    let name = &account.username;
    let app = Role::parse(&account.role).map_or(App::Desk, App::of);
    let address = format!("{origin}{}", app.path());
    let link = format!("{origin}{}", app.activation_path(name, code));
    let scope = scope_name(&visitor.client, &account.scope).await;
    let pairs = [
        ("Nama akun", name.as_str()),
        ("Peran", visitor.role_label(&account.role)),
        ("Lingkup", &scope),
        ("Alamat", &address),
    ];
    let mut blocks = vec![Block::pairs(pairs)];
    blocks.extend(Block::qr_code(&link, "Kode QR untuk masuk"));
    blocks.extend([Block::text("Kode aktivasi, sekali pakai:"), Block::Secret(code.to_owned())]);
    if let Some(code) = sms_codes::of(account, code).filter(|_| !sms_numbers.is_empty()) {
        let text =
            format!("Kode SMS, untuk mengirim hasil tanpa internet ke {}:", sms_numbers.join(" atau "));
        blocks.extend([Block::Text(text), Block::Secret(code)]);
    }
    blocks.extend(imprint(&visitor.organiser).map(Block::Text));
    blocks.push(Block::Print);
    Section::new(format!("Kartu akun {}", visitor.organiser.name().unwrap_or("Rakit")).as_str(), blocks)
}
