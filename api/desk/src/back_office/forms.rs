//! The list of forms, filtered by contest, region, state and flag. Reviewers work from it, and it can be exported.
//!
//! The page and the export use the same filter. A truncated export is marked as such.

use api_contract::dto::forms::{FormEntry, Forms};
use api_site::export::Value;
use api_site::web::{state_words, when};
use axum::response::Response;

use super::blocks::{Block, Field, Form, Kind, Row, Section, Table, columns};
use super::contests::Menu;
use super::exports;
use super::failure::Failure;
use super::frame::{self, Frame};
use super::places::Place;
use super::urls::{self, escaped, parameter};
use super::visitor::Visitor;

/// Forms on one page.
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

struct FormListFilter {
    contest: String,
    region: String,
    caption: String,
    query: String,
}

impl FormListFilter {
    fn read(visitor: &Visitor, contests: &Menu, place: &Place) -> Self {
        let contest = contests.chosen.clone();
        let (region, caption) = (place.code.clone(), format!("{}: {}", contests.name(), place.name));
        let chosen = |name: &str| if visitor.query_value(name) == "ya" { "true" } else { "" };
        let query = [
            parameter("region", &region),
            parameter("state", visitor.query_value("keadaan")),
            parameter("rule", &visitor.query_value("aturan").to_uppercase()),
            parameter("flagged", chosen("bertanda")),
            parameter("approval_pending", chosen("setuju")),
        ];
        Self { contest, region, caption, query: query.concat() }
    }

    fn path(&self, limit: usize, next: Option<&str>) -> String {
        let next = parameter("next", next.unwrap_or_default());
        format!("/api/v1/tallies/{}?limit={limit}{}{next}", escaped(&self.contest), self.query)
    }
}

/// `GET /meja/formulir`.
pub(super) async fn list(visitor: Visitor) -> Result<Response, Failure> {
    let place = Place::read(&visitor).await?;
    let contests = Menu::read(&visitor, &place.code).await?;
    let criteria = FormListFilter::read(&visitor, &contests, &place);
    let title = "Formulir";
    let filter = filter(&visitor, &contests, &place);
    if criteria.contest.is_empty() {
        let frame = Frame::signed_in(title, &visitor);
        return Ok(frame::page(frame, title, vec![Section::new("", vec![Block::Form(filter)])]));
    }
    if let Some(file) = exports::requested(&visitor).await? {
        let export = exports::read_all::<Forms>(&visitor, |limit, next| criteria.path(limit, next)).await?;
        let name = format!("formulir-{}-{}", criteria.contest, criteria.region);
        return file.write(&table(&criteria, export.rows, false), &name, export.index, export.cut).await;
    }
    let next = Some(visitor.query_value("lanjut")).filter(|next| !next.is_empty());
    let answer = visitor.client.read::<Forms>(criteria.path(PAGE, next)).await?;
    let (node, index) = (answer.node, answer.index);
    let mut blocks = vec![Block::Table(table(&criteria, answer.value.forms, visitor.is(&["reviewer"])))];
    blocks.extend(urls::next_page_link(&visitor, answer.value.next.as_deref()));
    blocks.push(exports::links(&visitor));
    let sections = vec![Section::new("Saring", vec![Block::Form(filter)]), Section::new("", blocks)];
    Ok(frame::page(Frame::signed_in(title, &visitor).read_at(node, index), title, sections))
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
        Field::new("aturan", "Aturan", Kind::Text)
            .optional()
            .with_value(visitor.query_value("aturan"))
            .with_hint("misalnya R14"),
        Field::choice("setuju", "Koreksi besar", &APPROVAL, visitor.query_value("setuju")),
    ];
    Form::query("/meja/formulir", fields)
}

/// With `blind`, forms that await a reading link straight to the reading page, which hides their numbers.
fn table(criteria: &FormListFilter, forms: Vec<FormEntry>, blind: bool) -> Table {
    let rows = forms.into_iter().map(|form| {
        let at = form.updated_at.as_deref().map_or(Value::Unknown, |at| when(at, &form.station).into());
        let state = if form.approval_pending {
            format!("{}, menunggu persetujuan", state_words(&form.state))
        } else {
            state_words(&form.state).to_owned()
        };
        let page = if blind && !form.seen && matches!(form.state.as_str(), "reported" | "disputed" | "held") {
            "/baca"
        } else {
            ""
        };
        let address = Some(format!("/meja/formulir/{}/{}{page}", criteria.contest, form.station));
        let cells = vec![
            form.station.into(),
            form.name.into(),
            form.village.into(),
            state.into(),
            u64::from(form.revision).into(),
            form.rules.join(" ").into(),
            at,
        ];
        Row { cells, address, pick: None }
    });
    Table {
        caption: criteria.caption.clone(),
        columns: columns(&[
            "Kode TPS",
            "TPS",
            "Kelurahan/Desa",
            "Status",
            "#Revisi",
            "Tanda",
            "Terakhir berubah",
        ]),
        rows: rows.collect(),
        empty: "Tidak ada formulir seperti itu di bagian ini.".to_owned(),
    }
}
