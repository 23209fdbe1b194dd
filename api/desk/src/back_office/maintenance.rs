//! The maintenance page: shows and uploads master data, re-renders pages and rescans attachments.
//!
//! Actions that affect only one node name that node.

use api_contract::client::Call;
use api_contract::dto::attachments::Rescanned;
use api_contract::dto::catalog::CatalogPage;
use api_contract::dto::regions::{RegionChild, RegionPage};
use api_contract::dto::text::grouped;
use api_contract::dto::upkeep::PagesReloaded;
use api_site::export::Value;
use api_site::web::when;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::Method;
use tally::units::to_u64;

use super::blocks::{Block, Field, Form, Kind, Link, Row, Section, Table, columns};
use super::failure::{Failure, optional};
use super::frame::Frame;
use super::places::Place;
use super::session::FormPost;
use super::visitor::Visitor;
use super::{amendments, card_sheets, election, organiser, urls};

/// Number of contests shown per page.
const CONTESTS_MAX: usize = 50;

/// `GET /meja/perawatan`.
pub(super) async fn page(visitor: Visitor) -> Result<Response, Failure> {
    let rescanned = visitor.client.read::<Rescanned>("/api/v1/attachments/rescan").await?;
    let mut sections = vec![contests(&visitor).await?, regions(&visitor).await?];
    if visitor.is(&["super_admin"]) {
        sections.insert(0, Section::new("Menyiapkan pemilihan", vec![first_steps()]));
        sections.push(super::master::upload_section(uuid::Uuid::new_v4()));
    }
    let node = rescanned.node.unwrap_or_default();
    let text = format!("Simpul {node} membuat ulang semua halaman publiknya. Pembaca tetap dilayani.");
    let reload = vec![Block::Text(text), step_form("halaman", "Buat ulang halaman")];
    sections.push(Section::new("Halaman yang sudah dibuat", reload));
    sections.push(rescan_section(node, &rescanned.value));
    let frame = Frame::signed_in("Data dan perawatan", &visitor);
    Ok(frame.read_at(rescanned.node, rescanned.index).page(sections))
}

/// The links to the steps that prepare an election, in their order.
pub(super) fn first_steps() -> Block {
    let steps = [
        (election::PATH, "Muat pemilihan"),
        (organiser::PATH, "Penyelenggara dan logo"),
        (card_sheets::PATH, "Kartu"),
    ];
    Block::Links(steps.map(|(address, label)| Link::new(address, label)).into())
}

fn step_form(what: &str, button: &str) -> Block {
    Block::Form(Form::post("/meja/perawatan", button, vec![Field::hidden("langkah", what)]))
}

async fn contests(visitor: &Visitor) -> Result<Section, Failure> {
    let cursor = urls::parameter("next", visitor.query_value("lanjut"));
    let path = format!("/api/v1/catalog/0?limit={CONTESTS_MAX}{cursor}");
    let CatalogPage { contests, next } = visitor.client.read(path).await?.value;
    let amends = visitor.is(&["super_admin"]);
    let rows = contests.iter().map(|contest| Row {
        cells: vec![
            contest.id.as_str().into(),
            contest.name.as_str().into(),
            contest.kind.as_str().into(),
            contest.region.as_str().into(),
            to_u64(contest.option_count).into(),
            contest.poll_day.as_deref().into(),
        ],
        address: Some(if amends {
            amendments::contest_path(&contest.id)
        } else {
            format!("/meja/rekap?pemilihan={}&wilayah={}", contest.id, contest.region)
        }),
        pick: None,
    });
    let table = Table {
        caption: "Pemilihan yang dimuat".to_owned(),
        columns: columns(&["Kode", "Nama", "Jenis", "Wilayah", "#Pilihan", "Hari pemungutan suara"]),
        rows: rows.collect(),
        empty: "Belum ada pemilihan.".to_owned(),
    };
    let mut blocks = vec![Block::Table(table)];
    blocks.extend(urls::next_page_link(visitor, next.as_deref()));
    if amends {
        let text = "Buka sebuah pemilihan untuk membatalkan calon atau menutup penghitungannya.";
        blocks.extend((!contests.is_empty()).then(|| Block::text(text)));
        let path = format!("/api/v1/catalog/0?retired=true&limit={CONTESTS_MAX}");
        let closed = visitor.client.read::<CatalogPage>(path).await?.value.contests.into_iter();
        let links = closed
            .map(|one| Link::new(amendments::contest_path(&one.id), format!("Sudah ditutup: {}", one.name)));
        blocks.push(Block::Links(links.collect()));
    }
    Ok(Section::new("Pemilihan", blocks))
}

async fn regions(visitor: &Visitor) -> Result<Section, Failure> {
    let place = Place::read(visitor).await?;
    let mut blocks = vec![Block::Form(Form::query("/meja/perawatan", place.fields().into()))];
    let path = format!("/api/v1/regions/{}", urls::escaped(&place.code));
    let Some(answer) = optional(visitor.client.read::<RegionPage>(path).await)? else {
        // No master data is loaded yet, or no region has this code.
        blocks.push(Block::text("Wilayah ini belum dimuat."));
        return Ok(Section::new("Wilayah dan TPS", blocks));
    };
    let (page, amends) = (answer.value, visitor.is(&["super_admin"]));
    let rows = page.children.into_iter().map(|child| match child {
        RegionChild::Region(line) => Row::linked(
            format!("/meja/perawatan?wilayah={}", line.code),
            vec![line.code.into(), line.name.into(), line.stations.into(), Value::Unknown],
        ),
        RegionChild::Station(line) => {
            let address = amends.then(|| format!("{}?kode={}", amendments::STATION_PATH, line.code));
            Row {
                address,
                ..Row::new(vec![line.code.into(), line.name.into(), Value::Count(1), line.registered.into()])
            }
        }
    });
    blocks.push(Block::Table(Table {
        caption: format!("{}: {} TPS", page.name, grouped(page.stations)),
        columns: columns(&["Kode", "Nama", "#TPS", "#Pemilih terdaftar"]),
        rows: rows.collect(),
        empty: "Belum ada yang dimuat di bawahnya.".to_owned(),
    }));
    if amends {
        let code = Field::new("kode", "Tarik atau pulihkan TPS", Kind::Text)
            .with_hint("kode TPS, atau pilih TPS di tabel desanya");
        blocks.push(Block::Form(Form {
            button: "Buka TPS".to_owned(),
            ..Form::query(amendments::STATION_PATH, vec![code])
        }));
    }
    Ok(Section::new("Wilayah dan TPS", blocks))
}

fn rescan_section(node: u64, progress: &Rescanned) -> Section {
    let state = match progress.state.as_str() {
        "running" => "sedang berjalan",
        "done" => "selesai",
        "failed" => "gagal",
        _ => "belum pernah sejak simpul ini dijalankan",
    };
    let mut pairs = vec![("Status", state.to_owned())];
    if progress.state != "never" {
        pairs.push(("Diperiksa", grouped(progress.scanned)));
        pairs.push(("Terinfeksi, tidak disajikan lagi", grouped(progress.infected)));
    }
    pairs.extend(progress.began_at.as_deref().map(|at| ("Dimulai", when(at, "0"))));
    pairs.extend(progress.ended_at.as_deref().map(|at| ("Selesai", when(at, "0"))));
    pairs.extend(progress.engine.clone().map(|engine| ("Mesin", engine)));
    pairs.extend(progress.failure.clone().map(|failure| ("Sebab gagal", failure)));
    let text = format!("Semua lampiran di simpul {node} diperiksa lagi dengan tanda virus terbaru.");
    let blocks = vec![Block::Text(text), Block::pairs(pairs), step_form("virus", "Periksa ulang lampiran")];
    Section::new("Periksa virus", blocks)
}

/// `POST /meja/perawatan`.
pub(super) async fn begin(posted: FormPost) -> Result<Response, Failure> {
    let client = &posted.visitor.client;
    match posted.text("langkah") {
        "halaman" => {
            let call = Call::new(Method::POST, "/api/v1/pages/reload");
            client.call::<PagesReloaded>(&call).await?;
        }
        "virus" => {
            client.rescan().await?;
        }
        _ => return Err(Failure::unreadable()),
    }
    Ok(Redirect::to("/meja/perawatan?pesan=dimulai").into_response())
}
