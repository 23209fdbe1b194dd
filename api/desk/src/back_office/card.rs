//! The printable card that shows an account's new activation code. An officer's card also shows the SMS code.

use api_contract::client::Call;
use api_contract::dto::accounts::{AccountEntry, CodeIssued};
use api_contract::words::role_label;
use axum::response::Response;

use super::blocks::{Block, Link, Section};
use super::failure::Failure;
use super::frame::{self, Frame};
use super::places::scope_name;
use super::visitor::Visitor;
use super::{sms_codes, urls};

/// Sends `call`, which issues an activation code, and shows the card with that code.
pub(super) async fn issue(visitor: &Visitor, call: &Call) -> Result<Response, Failure> {
    // Fetch the SMS gateways' numbers before issuing the code. Otherwise a failed fetch would leave an issued code that
    // is never shown.
    let numbers = sms_codes::numbers(visitor).await?;
    let CodeIssued { account, code } = visitor.client.call::<CodeIssued>(call).await?.value;
    let note = match code {
        Some(_) => Block::text(
            "Kode ini hanya ditampilkan sekali. Cetak kartunya, dan berikan langsung kepada pemiliknya.",
        ),
        None => Block::warning(
            "Permintaan ini sudah dikerjakan tadi dan kodenya tidak ditampilkan lagi. Atur ulang akun untuk kode baru.",
        ),
    };
    let links = Block::Links(vec![
        Link::new(urls::account(&account.username), "Buka akun ini"),
        Link::new("/meja/akun", "Daftar akun"),
    ]);
    let mut sections = vec![Section::new("", vec![note, links])];
    if let Some(code) = code {
        sections.push(card(visitor, &account, &code, &numbers).await);
    }
    let heading = format!("Kode aktivasi untuk {}", account.username);
    Ok(frame::page_with_script(Frame::signed_in(&heading, visitor), &heading, sections))
}

async fn card(visitor: &Visitor, account: &AccountEntry, code: &str, sms_numbers: &[String]) -> Section {
    let (name, is_officer) = (&account.username, account.role == "officer");
    let address = format!("https://{}/{}/", visitor.host, if is_officer { "entri" } else { "meja" });
    // Only links to the entry app carry the activation code. The code goes in the URL fragment, and the back office has
    // no script that could read a fragment.
    let link = if is_officer { format!("{address}#akun={name}&kode={code}") } else { address.clone() };
    let scope = scope_name(&visitor.client, &account.scope).await;
    let pairs = [
        ("Nama akun", name.as_str()),
        ("Peran", role_label(&account.role)),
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
    blocks.push(Block::Print);
    Section::new("Kartu akun Rakit", blocks)
}
