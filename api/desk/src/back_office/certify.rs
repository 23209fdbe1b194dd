//! Bulk certification: the user selects the forms of a region to certify, by default among those whose readings agree.
//!
//! Each form is certified by a separate API call with its own idempotency key, in the state that the page showed. A
//! form that has changed since then is refused and listed; the others are certified.

use api_contract::dto::forms::{FormEntry, Forms};
use api_site::web::level_words;
use axum::response::{IntoResponse as _, Redirect, Response};
use sha2::{Digest as _, Sha256};

use super::blocks::{Block, Field, Form, Kind, Row, Section, Table, columns};
use super::contests::{self, Menu};
use super::failure::Failure;
use super::form::{Target, take_step};
use super::frame::{self, Frame};
use super::places::Place;
use super::session::FormPost;
use super::urls::{self, escaped, parameter};
use super::visitor::Visitor;
use super::{shown, steps};

/// Forms per page, which is also the limit of one bulk certification.
const PAGE: usize = 100;

/// States in which a form may be certified.
const STATES: [(&str, &str); 3] = [
    ("reviewed", "Sesuai"),
    ("reported", "Belum dibaca dua kali"),
    ("certified", "Sudah disahkan di tingkat lebih rendah"),
];

/// `GET /meja/sahkan`.
pub(super) async fn page(visitor: Visitor) -> Result<Response, Failure> {
    let place = Place::read(&visitor).await?;
    let contests = Menu::read(&visitor, &place.code).await?;
    let contest = &contests.chosen;
    let (state, _) =
        STATES.into_iter().find(|(state, _)| *state == visitor.query_value("keadaan")).unwrap_or(STATES[0]);
    let [region, search] = place.fields();
    let fields = vec![contests.field(), region, search, Field::choice("keadaan", "Status", &STATES, state)];
    let mut sections = vec![Section::new("Saring", vec![Block::Form(Form::query("/meja/sahkan", fields))])];
    let mut frame = Frame::signed_in("Pengesahan", &visitor);
    if !contest.is_empty() {
        let next = parameter("next", visitor.query_value("lanjut"));
        let path = format!(
            "/api/v1/tallies/{contest}?state={state}&region={}&limit={PAGE}{next}",
            escaped(&place.code)
        );
        let answer = visitor.client.read::<Forms>(path).await?;
        frame = frame.read_at(answer.node, answer.index);
        let mut forms = Vec::new();
        for form in answer.value.forms {
            if !steps::lacks_photo(&visitor, contest, &form).await? {
                forms.push(form);
            }
        }
        let mut blocks =
            vec![selection_form(&visitor, &contests, &place, &forms, answer.index.unwrap_or_default())];
        if state == "reported" && !forms.is_empty() {
            let text = "Pemeriksa belum membaca formulir ini. Tunggu bacaannya, atau cocokkan sendiri angkanya dahulu.";
            blocks.insert(0, Block::warning(text));
        } else if state == "reviewed" && forms.is_empty() {
            let address =
                format!("/meja/sahkan?pemilihan={contest}&wilayah={}&keadaan=reported", escaped(&place.code));
            blocks.push(Block::text(
                "Formulir muncul di sini setelah pemeriksa membacanya lagi dan angkanya sesuai.",
            ));
            blocks.push(Block::link(address, "Lihat formulir yang belum dibaca dua kali"));
        }
        blocks.extend(urls::next_page_link(&visitor, answer.value.next.as_deref()));
        sections.push(Section::new("Formulir", blocks));
    }
    Ok(frame::page_with_script(frame, "Pengesahan", sections))
}

/// Builds the checkbox list for bulk certification. It includes only the forms that the account can certify.
fn selection_form(
    visitor: &Visitor,
    contests: &Menu,
    place: &Place,
    forms: &[FormEntry],
    index: u64,
) -> Block {
    let (contest, region) = (&contests.chosen, &place.code);
    let is_ready = |form: &&FormEntry| {
        let levels = steps::levels(visitor, form.certified_level.as_deref());
        visitor.covers(&form.station)
            && !form.approval_pending
            && !steps::awaits_second_person(visitor, form)
            && !levels.is_empty()
    };
    let rows = forms.iter().filter(is_ready).map(|form| Row {
        cells: vec![
            form.station.as_str().into(),
            form.name.as_str().into(),
            form.village.as_str().into(),
            form.revision.into(),
            form.rules.join(" ").into(),
            form.certified_level.as_deref().map_or("", level_words).into(),
        ],
        address: Some(format!("/meja/formulir/{contest}/{}", form.station)),
        pick: Some(format!("{}:{}", form.station, form.revision)),
    });
    let table = Table {
        caption: format!("{}: {}", contests.name(), place.name),
        columns: columns(&["Kode TPS", "TPS", "Kelurahan/Desa", "#Revisi", "Tanda", "Disahkan di tingkat"]),
        rows: rows.collect(),
        empty: "Tidak ada formulir yang siap disahkan di bagian ini.".to_owned(),
    };
    if table.rows.is_empty() {
        return Block::Table(table);
    }
    let fields = vec![
        Field::hidden("pemilihan", contest),
        Field::hidden("wilayah", region),
        shown::field(index),
        Field::choice("tingkat", "Tingkat pengesahan", &steps::levels(visitor, None), ""),
        Field::new("alasan", "Dasar pengesahan", Kind::Text)
            .with_hint("misalnya nomor berita acara rapat pleno; bisa dibaca umum"),
    ];
    let form = Form::post("/meja/sahkan", "Sahkan yang dipilih", fields);
    Block::Form(Form { table: Some(table), is_dangerous: true, ..form })
}

/// `POST /meja/sahkan`.
pub(super) async fn send(posted: FormPost) -> Result<Response, Failure> {
    let (contest, key) = (posted.text("pemilihan").to_owned(), posted.key()?);
    let picked = posted.all("pilih");
    if picked.is_empty() || picked.len() > PAGE {
        return Err(Failure::bad_request("Pilih paling sedikit satu formulir, paling banyak seratus."));
    }
    let mut results = Vec::new();
    let mut done = 0_u64;
    for pick in picked {
        let (station, revision) = pick.split_once(':').ok_or_else(Failure::unreadable)?;
        let revision: u32 = revision.parse().map_err(|_| Failure::unreadable())?;
        let contest = contests::at(&posted.visitor, &contest, station).await?;
        let target = Target { contest: &contest, station, revision };
        match take_step(&posted, "certifications", target, station_key(key, station)).await {
            Ok(()) => done += 1,
            Err(failure) => results.push((station.to_owned(), failure.text())),
        }
    }
    if results.is_empty() {
        let (contest, region) = (escaped(&contest), escaped(posted.text("wilayah")));
        let address = format!("/meja/sahkan?pemilihan={contest}&wilayah={region}&pesan=disahkan");
        return Ok(Redirect::to(&address).into_response());
    }
    let text = format!(
        "{done} formulir disahkan; {} tidak. Yang tidak disahkan tetap seperti semula.",
        results.len()
    );
    let blocks = vec![Block::Warning(text), Block::Pairs(results), Block::link("/meja/sahkan", "Kembali")];
    let frame = Frame::signed_in("Pengesahan", &posted.visitor);
    Ok((http::StatusCode::CONFLICT, frame.page(vec![Section::new("", blocks)])).into_response())
}

/// Derives an idempotency key from the page's key and a station, so that a resubmit certifies nothing twice.
fn station_key(key: uuid::Uuid, station: &str) -> uuid::Uuid {
    let hash = Sha256::new_with_prefix(key.as_bytes()).chain_update(station).finalize();
    uuid::Uuid::from_bytes(hash.first_chunk().copied().unwrap_or_default())
}
