//! Back office pages that show the audit log with the steps on forms, and that look up one write by its log index or idempotency key.
//!
//! A page shows the newest lines first. An export begins with the same lines, and goes further back. A truncated page or export carries a
//! note that says so.

use api_contract::dto::audit::{AuditLine, AuditPage};
use api_contract::dto::changes::Changes;
use api_contract::dto::requests::RequestFound;
use api_contract::dto::session::Account;
use api_reads::ports::AuditPosition;
use api_site::export::Value;
use api_site::web::{event_words, when};
use axum::response::Response;
use tally::station::EventKind;

use super::blocks::{Block, Field, Form, Row, Section, Table, columns};
use super::failure::Failure;
use super::frame::Frame;
use super::urls::{self, escaped, parameter};
use super::visitor::Visitor;
use super::{audit_labels, exports};

/// Number of audit lines shown per page.
const SHOWN: usize = 100;
/// Maximum number of audit lines that are read from one range of log indexes.
const LINES_MAX: usize = 10_000;
/// Audit lines per API call.
const PAGE: usize = 1_000;
/// Maximum number of API calls for one page or file. With a filter, they scan a million lines.
const CALLS_MAX: usize = 400;

/// Returns the audit lines in the index range `(after, upto]` that match the user's filter, and whether the result was
/// truncated. Each API call uses up one of `calls`.
async fn lines(
    visitor: &Visitor,
    after: u64,
    upto: u64,
    calls: &mut usize,
) -> Result<(Vec<AuditLine>, bool), Failure> {
    let account = parameter("account", &visitor.query_value("akun").trim().to_lowercase());
    let filter = account + &parameter("event", visitor.query_value("kejadian"));
    let mut next = Some(AuditPosition { index: after, item: u16::MAX, number: u32::MAX }.to_string());
    let mut records = Vec::new();
    while let Some(place) = next.as_ref().filter(|_| *calls > 0 && records.len() < LINES_MAX) {
        let path = format!("/api/v1/audit?forms=true&until={upto}&limit={PAGE}&next={place}{filter}");
        let page = visitor.client.read::<AuditPage>(path).await?.value;
        records.extend(page.records);
        (next, *calls) = (page.next, *calls - 1);
    }
    Ok((records, next.is_some()))
}

/// Reads the audit lines in the index range `(floor, upto]` that match the user's filter, newest first. The API reads
/// only forwards, so this function steps backwards through index ranges (windows) of growing size. It stops after
/// `CALLS_MAX` calls, or once the number of lines exceeds `wanted`.
///
/// Returns the lines, the exclusive lower bound of the range that was read, and whether a window was truncated.
async fn newest_lines(
    visitor: &Visitor,
    floor: u64,
    upto: u64,
    wanted: usize,
) -> Result<(Vec<AuditLine>, u64, bool), Failure> {
    let (mut found, mut after, mut size, mut is_cut, mut calls) = (Vec::new(), upto, 1_u64, false, CALLS_MAX);
    while after > floor && found.len() <= wanted && calls > 0 {
        let from = after.saturating_sub(size).max(floor);
        let (window, cut) = lines(visitor, from, after, &mut calls).await?;
        if cut && (size > 1 || calls == 0) {
            size = (size / 16).max(1);
            continue;
        }
        found.extend(window.into_iter().rev());
        (after, size, is_cut) = (from, size.saturating_mul(4), is_cut || cut);
    }
    Ok((found, after, is_cut))
}

/// Parses a log index from the query, ignoring thousands separators. `None` if it is empty.
fn index_parameter(visitor: &Visitor, name: &str) -> Result<Option<u64>, Failure> {
    match visitor.query_value(name).replace('.', "").as_str() {
        "" => Ok(None),
        text => {
            text.parse().map(Some).map_err(|_| Failure::bad_request("Nomor indeks terdiri dari angka saja."))
        }
    }
}

/// `GET /meja/catatan`.
pub(super) async fn page(visitor: Visitor) -> Result<Response, Failure> {
    let me = visitor.client.read::<Account>("/api/v1/me").await?;
    let newest = me.index.unwrap_or_default();
    let upto = index_parameter(&visitor, "sampai")?.unwrap_or(newest).min(newest);
    let floor = index_parameter(&visitor, "dari")?.map(|from| from.saturating_sub(1));
    // The cursor is `INDEX-COUNT`: a log index, and the number of lines at that index that were shown on earlier pages.
    let cursor = visitor.query_value("lanjut").split_once('-');
    let cursor =
        cursor.and_then(|(index, shown)| Some((index.parse::<u64>().ok()?, shown.parse::<usize>().ok()?)));
    let (upto, skipped) = cursor.map_or((upto, 0), |(index, shown)| (index.min(upto), shown.min(LINES_MAX)));
    if let Some(file) = exports::requested(&visitor).await? {
        let floor = floor.unwrap_or(0);
        let (records, after, cut) = newest_lines(&visitor, floor, upto, LINES_MAX).await?;
        let table =
            table(records.iter().map(if file.is_for_print() { page_row } else { file_row }), after, upto);
        return file.write(&table, "log-audit", newest, cut || after > floor).await;
    }
    let (floor, wanted) = (floor.unwrap_or(0), skipped + SHOWN);
    let (records, after, cut) = newest_lines(&visitor, floor, upto, wanted).await?;
    let (after, next) = match records.get(wanted).map(|line| line.index) {
        Some(index) => {
            let shown = records.iter().take(wanted).filter(|line| line.index == index).count();
            (index.saturating_sub(1), Some(format!("{index}-{shown}")))
        }
        None => (after, (after > floor).then(|| format!("{after}-0"))),
    };
    let steps = EventKind::ALL.map(|kind| (format!("form_{}", kind.name()), event_words(kind.name())));
    let events: Vec<_> = [("", "Semua kejadian")]
        .into_iter()
        .chain(steps.iter().map(|(name, label)| (name.as_str(), *label)))
        .chain(audit_labels::EVENTS)
        .collect();
    let fields = vec![
        visitor.query_field("akun", "Akun atau kode TPS").optional(),
        Field::choice("kejadian", "Kejadian", &events, visitor.query_value("kejadian")),
        visitor.query_field("dari", "Dari indeks").optional(),
        visitor.query_field("sampai", "Sampai indeks").optional(),
    ];
    let mut blocks = vec![Block::Form(Form::query("/meja/catatan", fields))];
    if cut {
        let text = "Satu indeks memuat terlalu banyak baris; sebagian tidak terbaca di sini.";
        blocks.push(Block::warning(text));
    }
    blocks.push(Block::Table(table(records.iter().take(wanted).skip(skipped).map(page_row), after, upto)));
    if let Some(next) = next {
        blocks.push(Block::link(urls::with_parameter(&visitor, "lanjut", &next), "Yang lebih lama"));
    }
    blocks.push(exports::links(&visitor));
    let frame = Frame::signed_in("Log audit", &visitor).read_at(me.node, me.index);
    Ok(frame.page(vec![Section::new("", blocks)]))
}

fn row(line: &AuditLine, actor: &str, event: &str, detail: fn(&str, &str) -> String) -> Row {
    let details: Vec<String> = line.details.iter().map(|(name, value)| detail(name, value)).collect();
    Row::new(vec![
        Value::Text(when(&line.at, "0")),
        actor.into(),
        event.into(),
        line.subject.clone().unwrap_or_default().into(),
        details.join(", ").into(),
        line.index.into(),
    ])
}

/// A row of a CSV or XLSX file. It keeps the API's untranslated names, because programs read them.
fn file_row(line: &AuditLine) -> Row {
    row(line, &line.actor, &line.event, |name, value| format!("{name}={value}"))
}

fn page_row(line: &AuditLine) -> Row {
    row(line, audit_labels::actor(&line.actor), audit_labels::event(&line.event), audit_labels::detail)
}

fn table(rows: impl Iterator<Item = Row>, after: u64, upto: u64) -> Table {
    Table {
        caption: format!("Log audit, indeks {} sampai {upto}, yang terbaru di atas", after + 1),
        columns: columns(&["Waktu", "Pelaku", "Kejadian", "Tentang", "Rincian", "#Indeks"]),
        rows: rows.collect(),
        empty: "Tidak ada catatan seperti itu di jendela indeks ini.".to_owned(),
    }
}

/// `GET /meja/transaksi`.
pub(super) async fn transaction(visitor: Visitor) -> Result<Response, Failure> {
    let by_index = vec![visitor.query_field("indeks", "Nomor indeks pada tanda terima")];
    let by_key = vec![
        visitor.query_field("kunci-lama", "Kunci permintaan (UUID)"),
        visitor.query_field("akun", "Akun").optional().with_hint("kosong = akun ini"),
    ];
    let forms = vec![
        Block::Form(Form::query("/meja/transaksi", by_index)),
        Block::Form(Form::query("/meja/transaksi", by_key)),
    ];
    let mut sections = vec![Section::new("Cari", forms)];
    if let Some(index) = index_parameter(&visitor, "indeks")? {
        sections.push(by_index_section(&visitor, index).await?);
    }
    if !visitor.query_value("kunci-lama").is_empty() {
        sections.push(by_key_section(&visitor).await?);
    }
    Ok(Frame::signed_in("Cek kiriman", &visitor).page(sections))
}

async fn by_index_section(visitor: &Visitor, index: u64) -> Result<Section, Failure> {
    let path = format!("/api/v1/changes?after={}&limit=1", index.saturating_sub(1));
    let changes = visitor.client.read::<Changes>(path).await?.value.changes;
    let rows = changes.iter().filter(|change| change.index == index).map(|change| Row {
        cells: vec![
            change.station.as_str().into(),
            change.contest.as_str().into(),
            event_words(&change.kind).into(),
            change.revision.into(),
            when(&change.at, &change.station).into(),
            change.digest.as_str().into(),
        ],
        address: Some(format!("/meja/formulir/{}/{}", change.contest, change.station)),
        pick: None,
    });
    let table = Table {
        caption: format!("Yang tersimpan pada indeks {index}"),
        columns: columns(&["Kode TPS", "Pemilihan", "Kejadian", "#Revisi", "Waktu", "Sidik data"]),
        rows: rows.collect(),
        empty: "Tidak ada perubahan formulir pada indeks ini.".to_owned(),
    };
    Ok(Section::new("Hasil", vec![Block::Table(table)]))
}

async fn by_key_section(visitor: &Visitor) -> Result<Section, Failure> {
    let account = parameter("account", visitor.query_value("akun"));
    let path = format!("/api/v1/requests/{}?{account}", escaped(visitor.query_value("kunci-lama")));
    let request = visitor.client.read::<RequestFound>(path).await?.value;
    let outcome = match request.outcome.as_str() {
        "tallied" => "Tersimpan sebagai perubahan formulir",
        "refused" => "Ditolak; tidak ada yang berubah",
        "defined" => "Data induk disimpan",
        _ => "Dikerjakan",
    };
    let mut pairs = vec![("Akun", request.username), ("Kunci", request.key), ("Jawaban", outcome.to_owned())];
    pairs.extend(request.code.map(|code| ("Kode penolakan", code)));
    pairs.extend(request.index.map(|index| ("Indeks", index.to_string())));
    let mut blocks = vec![Block::pairs(pairs)];
    if let Some((contest, station)) = request.contest.zip(request.station) {
        let address = format!("/meja/formulir/{contest}/{station}");
        blocks.push(Block::link(address, format!("Formulir TPS {station}")));
    }
    Ok(Section::new("Hasil", blocks))
}
