//! Withdraws personal data from the public site: the form with its reason, and the photos that a form's page offers for it.

use std::collections::BTreeSet;

use api_contract::client::Call;
use api_contract::dto::stations::TallyPage;
use api_contract::dto::steps::WithdrawalBody;
use axum::extract::Path;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::Method;
use tally::account::Role;

use super::blocks::{Block, Field, Form, Kind, Link, Section};
use super::failure::Failure;
use super::form_details::named_photos;
use super::session::FormPost;
use super::urls::escaped;
use super::visitor::Visitor;

/// Lists every photo of the form's history that is not withdrawn, for an account that may withdraw it.
pub(super) fn photo_section(visitor: &Visitor, tally: &TallyPage) -> Option<Section> {
    let role = Role::parse(&visitor.account.role)?;
    let (mut photos, mut known) = (Vec::new(), BTreeSet::new());
    let earlier =
        tally.history.iter().rev().map(|event| (event.attachments.as_slice(), Some(event.revision)));
    for (named, revision) in [(named_photos(tally), None)].into_iter().chain(earlier) {
        for (number, photo) in (1_u32..).zip(named) {
            if photo.url.is_some() && known.insert(&photo.sha256) {
                let label = revision.map_or_else(
                    || format!("Lampiran {number}"),
                    |revision| format!("Foto lama {number} dari revisi {revision}"),
                );
                photos.push((photo.sha256.as_str(), label));
            }
        }
    }
    if photos.is_empty() || !role.withdraws_attachments() || !visitor.covers(&tally.station) {
        return None;
    }
    let links = photos.iter().map(|(sha256, label)| Link::new(format!("/meja/lampiran/{sha256}"), label));
    let options = photos.iter().map(|(sha256, label)| (*sha256, label.as_str()));
    let options: Vec<_> = [("", "Pilih foto")].into_iter().chain(options).collect();
    let action = format!("/meja/formulir/{}/{}/tarik", tally.contest, tally.station);
    let blocks = vec![
        Block::text(
            "Hanya untuk foto yang tidak boleh tampil, misalnya KTP. Berkasnya dihapus; angkanya tetap berlaku.",
        ),
        Block::Links(links.collect()),
        form(action, "Tarik foto", Some(Field::choice("foto", "Foto", &options, ""))),
    ];
    Some(Section::new("Tarik foto", blocks))
}

/// `POST /meja/formulir/{contest}/{station}/tarik`.
pub(super) async fn photo(
    Path((contest, station)): Path<(String, String)>,
    posted: FormPost,
) -> Result<Response, Failure> {
    let path = format!("/api/v1/attachments/{}/withdrawal", escaped(posted.text("foto")));
    send(&posted, Call::new(Method::POST, path)).await?;
    let address = format!("/meja/formulir/{}/{}?pesan=foto-ditarik", escaped(&contest), escaped(&station));
    Ok(Redirect::to(&address).into_response())
}

/// `choice` selects what is withdrawn, if the page has several things.
pub(super) fn form(action: String, button: &str, choice: Option<Field>) -> Block {
    let reason = Field::new("sebab", "Alasan penarikan", Kind::Lines).with_hint(
        "Penarikan tidak dapat dibatalkan. Alasannya masuk log audit; jangan salin data pribadinya.",
    );
    let fields = choice.into_iter().chain([reason]).collect();
    Block::Form(Form { is_dangerous: true, ..Form::post(action, button, fields) })
}

/// Sends `call` with the reason that [`form`] has posted.
pub(super) async fn send(posted: &FormPost, call: Call) -> Result<(), Failure> {
    let body = WithdrawalBody { reason: posted.text("sebab").to_owned() };
    posted.visitor.client.call_without_result(&call.with_json(&body)?.with_key(posted.key()?)?).await?;
    Ok(())
}
