//! Creates the accounts of a region, and prints the cards of many accounts as a PDF.
//!
//! Invariant: a form that is sent again gives the same cards, so a double click or a lost download ends no card.

use api_contract::conditions::card_warning;
use api_contract::dto::status::Status;
use api_loading::accounts::AccountRow;
use api_loading::commands::{CardAccounts, CardOrder};
use axum::response::{IntoResponse as _, Response};
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use tally::account::{Role, Scope};
use tally::region::{Level, RegionCode};
use texts::Language;

use super::blocks::{Block, Field, Form, Kind, Section};
use super::commands::{self, worded};
use super::failure::Failure;
use super::frame::Frame;
use super::places::Place;
use super::session::FormPost;
use super::visitor::Visitor;

pub(super) const PATH: &str = "/meja/kartu";

/// The address on the cards.
pub(super) async fn origin(visitor: &Visitor) -> Result<String, Failure> {
    let status = visitor.client.read::<Status>("/api/v1/status?consistency=local").await?.value;
    Ok(status.common_url.unwrap_or_else(|| format!("https://{}", visitor.host)))
}

/// Says why phones cannot use that address.
pub(super) fn origin_warning(visitor: &Visitor, origin: &str) -> Option<Block> {
    card_warning(origin, Language::Indonesian)
        .filter(|_| !visitor.is_demo)
        .map(|fault| Block::Warning(worded(&fault)))
}

/// `GET /meja/kartu`.
pub(super) async fn page(visitor: Visitor) -> Result<Response, Failure> {
    visitor.require_super_admin()?;
    let place = Place::read(&visitor).await?;
    let mut blocks = vec![Block::Form(Form::query(PATH, place.fields().into()))];
    blocks.extend(origin_warning(&visitor, &origin(&visitor).await?));
    let (name, level) =
        (&place.name, RegionCode::parse(&place.code).map_or(Level::Nation, RegionCode::level));
    let frame = Frame::signed_in("Kartu", &visitor);
    blocks.push(Block::text(match level {
        Level::Nation => "Pilih kabupaten, kota, atau kecamatan.",
        Level::Province => "Provinsi hanya mendapat kartu untuk kantornya. Untuk kartu TPS, pilih kabupaten atau kota.",
        Level::Regency | Level::District | Level::Village => {
            "Setiap TPS mendapat akun petugas. Setiap kecamatan mendapat pengesah dan dua pemeriksa. Halaman terakhir \
             adalah panduan petugas."
        }
    }));
    if level == Level::Nation {
        return Ok(frame.page(vec![Section::new("", blocks)]));
    }
    let region = || Field::hidden("wilayah", &place.code);
    let new = vec![
        Block::text(
            "Hanya akun yang belum ada yang dibuat dan dicetak. Simpan PDF-nya, dan jangan dibagikan: setelah halaman \
             ini ditutup, kodenya tidak dapat dilihat lagi.",
        ),
        Block::Form(Form::post(PATH, "Buat akun dan unduh kartu", vec![region()])),
    ];
    let whose = if level == Level::Province { "kantor" } else { "di" };
    let label = format!("Kartu, kata sandi, dan sesi semua akun {whose} {name} boleh berakhir");
    let fields = vec![
        region(),
        Field::hidden("langkah", "ganti"),
        Field::new("yakin", &label, Kind::Check).with_value("ya"),
    ];
    let replace = vec![
        Block::text(
            "Hanya kalau PDF-nya hilang atau bocor. Super admin dan gerbang SMS tidak ikut. Satu kartu yang hilang diganti di \
             halaman Akun.",
        ),
        Block::Form(Form { is_dangerous: true, ..Form::post(PATH, "Ganti dan unduh semua kartu", fields) }),
    ];
    Ok(frame.page(vec![
        Section::new("", blocks),
        Section::new(&format!("Kartu baru untuk {name}"), new),
        Section::new("Ganti semua kartu", replace),
    ]))
}

/// The form that prints the cards of accounts whose codes were derived from `key`.
pub(super) fn listed_form<'a>(key: uuid::Uuid, accounts: impl Iterator<Item = &'a AccountRow>) -> Block {
    let field = |row: &AccountRow| {
        Field::hidden("akun", format!("{} {} {}", row.username, row.role.name(), row.scope))
    };
    Block::Form(Form::with_key(key, PATH, "Unduh kartu (PDF)", accounts.map(field).collect()))
}

fn listed(text: &str) -> Option<AccountRow> {
    let mut parts = text.split(' ');
    Some(AccountRow::new(parts.next()?, Role::parse(parts.next()?)?, Scope::parse(parts.next()?)?))
}

/// `POST /meja/kartu`.
pub(super) async fn send(posted: FormPost) -> Result<Response, Failure> {
    let replaces = posted.text("langkah") == "ganti";
    if replaces && posted.text("yakin").is_empty() {
        return Err(Failure::bad_request("Centang pernyataannya dahulu. Tidak ada kartu yang diganti."));
    }
    let region = RegionCode::parse(posted.text("wilayah")).filter(|region| *region != RegionCode::NATION);
    let accounts = match region {
        Some(region) if replaces => CardAccounts::Replaced(region),
        Some(region) => CardAccounts::New(region),
        None => {
            let rows: Option<_> = posted.all("akun").into_iter().map(listed).collect();
            CardAccounts::Listed(rows.ok_or_else(Failure::unreadable)?)
        }
    };
    posted.visitor.require_super_admin()?;
    let key = posted.key()?;
    let order = CardOrder { accounts, url: origin(&posted.visitor).await?, key: key.into_bytes() };
    let cards = match commands::run(&posted.visitor, move |commands, session| commands.cards(session, &order))
        .await
    {
        Ok(cards) => cards,
        Err(failure) => return Ok(retry_page(&posted, key, failure)),
    };
    if cards.count == 0 && replaces {
        return Err(Failure::refused(vec!["Wilayah ini belum mempunyai akun yang aktif.".to_owned()]));
    }
    if cards.count == 0 {
        return Err(Failure::refused(vec![
            "Tidak ada kartu baru: semua akun itu sudah ada, dan kartunya tetap berlaku.".to_owned(),
            "Satu kartu yang hilang diganti di halaman Akun. Kalau PDF-nya hilang, pakai Ganti semua kartu."
                .to_owned(),
        ]));
    }
    let name = region.map_or_else(|| "akun".to_owned(), |region| region.to_string());
    let disposition = format!("attachment; filename=\"kartu-{name}.pdf\"");
    Ok(([(CONTENT_TYPE, "application/pdf".to_owned()), (CONTENT_DISPOSITION, disposition)], cards.pdf)
        .into_response())
}

/// Some accounts may have their new codes already, and only the same key prints those.
fn retry_page(posted: &FormPost, key: uuid::Uuid, failure: Failure) -> Response {
    let kept = |name| posted.all(name).into_iter().map(move |value| Field::hidden(name, value));
    let fields = ["wilayah", "langkah", "yakin", "akun"].into_iter().flat_map(kept).collect();
    let (status, mut blocks) = (failure.status, failure.blocks());
    blocks.extend([
        Block::text("Sebagian akun mungkin sudah mendapat kode baru. Ulangi dari halaman ini, supaya kartunya ikut tercetak."),
        Block::Form(Form::with_key(key, PATH, "Ulangi dan unduh kartu", fields)),
    ]);
    let frame = Frame::signed_in("Kartu belum selesai", &posted.visitor);
    (status, frame.page(vec![Section::new("", blocks)])).into_response()
}
