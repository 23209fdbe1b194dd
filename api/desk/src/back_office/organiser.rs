//! The organiser's name, contact, terms and logo.

use api_contract::dto::organiser::{OrganiserBody, OrganiserPage};
use axum::response::{IntoResponse as _, Redirect, Response};

use super::blocks::{Block, Field, Form, FormMethod, Kind, Section};
use super::commands;
use super::failure::Failure;
use super::file_post::FilePost;
use super::frame::Frame;
use super::visitor::Visitor;

pub(super) const PATH: &str = "/meja/penyelenggara";
const SHOWN: &str = "-tampil";

/// `GET /meja/penyelenggara`.
pub(super) async fn page(visitor: Visitor) -> Result<Response, Failure> {
    visitor.require_super_admin()?;
    let stored: OrganiserPage = visitor.client.read("/api/v1/organiser").await?.value;
    let texts = [
        ("nama", "Nama penyelenggara", stored.name.unwrap_or_default(), "Tampil di halaman, kartu, dan PDF"),
        ("kontak", "Kontak untuk warga", stored.contact.unwrap_or_default(), "Telepon, surel, atau alamat"),
        ("petugas", "Sebutan petugas di TPS", stored.officer_term, "Misalnya saksi atau relawan"),
        ("bantuan", "Yang dihubungi petugas", stored.helpdesk, "Misalnya PPK atau posko"),
    ];
    let mut fields = Vec::new();
    for (name, label, value, hint) in texts {
        fields.push(Field::hidden(&format!("{name}{SHOWN}"), &value));
        fields.push(Field::new(name, label, Kind::Text).optional().with_value(value).with_hint(hint));
    }
    fields.push(
        Field::new("logo", "Logo", Kind::File)
            .optional()
            .with_hint("JPEG atau PNG. Kosong: logo tidak berubah"),
    );
    fields.extend(
        stored.logo.map(|_| Field::new("hapus", "Hapus logo", Kind::Check).optional().with_value("ya")),
    );
    let form = Form { method: FormMethod::Multipart, ..Form::post(PATH, "Simpan", fields) };
    Ok(Frame::signed_in("Penyelenggara", &visitor).page(vec![Section::new("", vec![Block::Form(form)])]))
}

/// `POST /meja/penyelenggara`. It sends only what the user has changed, so an old page undoes nothing.
pub(super) async fn send(post: FilePost) -> Result<Response, Failure> {
    let posted = &post.posted;
    let [name, contact, officer_term, helpdesk] = ["nama", "kontak", "petugas", "bantuan"].map(|name| {
        Some(posted.text(name).to_owned()).filter(|text| text != posted.text(&format!("{name}{SHOWN}")))
    });
    let texts = OrganiserBody { name, contact, officer_term, helpdesk, logo: None };
    let logo = post.file("logo").map(Vec::from).or_else(|| (!posted.text("hapus").is_empty()).then(Vec::new));
    commands::run(&posted.visitor, move |commands, session| commands.organiser(session, texts, logo)).await?;
    Ok(Redirect::to(&format!("{PATH}?pesan=data-diubah")).into_response())
}
