//! The list of forms, filtered by contest, region, state and flag. Reviewers work from it, and it can be exported.
//!
//! The page and the export use the same filter. A truncated export is marked as such.

use api_contract::dto::forms::{FormEntry, Forms, OfficerContact};
use api_site::export::Value;
use api_site::web::{state_words, when};
use axum::response::Response;

use super::blocks::{Block, Field, Form, Row, Section, Table, columns};
use super::contests::Menu;
use super::exports;
use super::failure::Failure;
use super::frame::Frame;
use super::places::Place;
use super::urls::{self, escaped, parameter};
use super::visitor::Visitor;

const PAGE: usize = 100;

const STATES: [(&str, &str); 7] = [
    ("", "Semua status"),
    ("absent", "Belum masuk"),
    ("reported", "Diterima, belum dibaca dua kali"),
    ("disputed", "Tidak sesuai"),
    ("held", "Ditahan"),
    ("reviewed", "Sesuai"),
    ("certified", "Disahkan"),
];

/// The user's filter as query parameters of the API.
fn api_query(visitor: &Visitor, place: &Place) -> String {
    let chosen = |name: &str| if visitor.query_value(name) == "ya" { "true" } else { "" };
    let query = [
        parameter("region", &place.code),
        parameter("state", visitor.query_value("keadaan")),
        parameter("rule", &visitor.query_value("aturan").to_uppercase()),
        parameter("flagged", chosen("bertanda")),
        parameter("approval_pending", chosen("setuju")),
    ];
    query.concat()
}

/// `GET /meja/formulir`.
pub(super) async fn list(visitor: Visitor) -> Result<Response, Failure> {
    let place = Place::read(&visitor).await?;
    let contests = Menu::read(&visitor, &place.code).await?;
    let frame = Frame::signed_in("Formulir", &visitor);
    let filter = filter(&visitor, &contests, &place);
    if contests.chosen.is_empty() {
        return Ok(frame.page(vec![Section::new("", vec![Block::Form(filter)])]));
    }
    let (contest, query) = (escaped(&contests.chosen), api_query(&visitor, &place));
    let path = |limit: usize, next: &str| {
        format!("/api/v1/tallies/{contest}?limit={limit}{query}{}", parameter("next", next))
    };
    if let Some(file) = exports::requested(&visitor).await? {
        let export = exports::read_all(&visitor, path, |page: Forms| (page.forms, page.next)).await?;
        let name = format!("formulir-{}-{}", contests.chosen, place.code);
        let table = table(&contests, &place, export.rows, false);
        return file.write(&table, &name, export.index, export.cut).await;
    }
    let answer = visitor.client.read::<Forms>(path(PAGE, visitor.query_value("lanjut"))).await?;
    let table = table(&contests, &place, answer.value.forms, visitor.is(&["reviewer"]));
    let mut blocks = vec![Block::Table(table)];
    blocks.extend(urls::next_page_link(&visitor, answer.value.next.as_deref()));
    blocks.push(exports::links(&visitor));
    let sections = vec![Section::new("Saring", vec![Block::Form(filter)]), Section::new("", blocks)];
    Ok(frame.read_at(answer.node, answer.index).page(sections))
}

fn filter(visitor: &Visitor, contests: &Menu, place: &Place) -> Form {
    const FLAGS: [(&str, &str); 2] = [("", "Dengan atau tanpa tanda"), ("ya", "Hanya yang ditandai")];
    const APPROVAL: [(&str, &str); 2] = [("", "Semua"), ("ya", "Menunggu persetujuan koreksi")];
    let [region, search] = place.fields();
    let fields = vec![
        contests.field(),
        region,
        search,
        Field::choice("keadaan", "Status", &STATES, visitor.query_value("keadaan")),
        Field::choice("bertanda", "Tanda", &FLAGS, visitor.query_value("bertanda")),
        visitor.query_field("aturan", "Aturan").optional().with_hint("misalnya R14"),
        Field::choice("setuju", "Koreksi besar", &APPROVAL, visitor.query_value("setuju")),
    ];
    Form::query("/meja/formulir", fields)
}

/// Whom to call about a missing form.
fn officers(officers: &[OfficerContact]) -> Value {
    let contacts =
        officers.iter().map(|officer| format!("{} {}", officer.holder, officer.phone).trim().to_owned());
    contacts.collect::<Vec<_>>().join("; ").into()
}

/// Builds the table of forms. If `blind` is set, each unread form links directly to its second-reading page. The
/// reviewer then does not see the form's counts before reading it.
fn table(contests: &Menu, place: &Place, forms: Vec<FormEntry>, blind: bool) -> Table {
    let has_officers = forms.iter().any(|form| !form.officers.is_empty());
    let rows = forms.into_iter().map(|form| {
        let at = form.updated_at.as_deref().map_or(Value::Unknown, |at| when(at, &form.station).into());
        let state = if form.approval_pending {
            format!("{}, menunggu persetujuan", state_words(&form.state))
        } else {
            state_words(&form.state).to_owned()
        };
        let is_unread = !form.seen && matches!(form.state.as_str(), "reported" | "disputed" | "held");
        let page = if blind && is_unread { "/baca" } else { "" };
        let address = format!("/meja/formulir/{}/{}{page}", contests.chosen, form.station);
        let mut cells = vec![
            form.station.into(),
            form.name.into(),
            form.village.into(),
            state.into(),
            form.revision.into(),
            form.rules.join(" ").into(),
            at,
        ];
        cells.extend(has_officers.then(|| officers(&form.officers)));
        Row::linked(address, cells)
    });
    Table {
        caption: format!("{}: {}", contests.name(), place.name),
        columns: columns(&[
            "Kode TPS",
            "TPS",
            "Kelurahan/Desa",
            "Status",
            "#Revisi",
            "Tanda",
            "Terakhir berubah",
        ])
        .into_iter()
        .chain(columns(if has_officers { &["Petugas"] } else { &[] }))
        .collect(),
        rows: rows.collect(),
        empty: "Tidak ada formulir seperti itu di bagian ini.".to_owned(),
    }
}
