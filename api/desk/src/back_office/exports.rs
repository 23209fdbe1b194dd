//! Exports back office lists as files: fetches all pages of a list and writes the file on a blocking thread.
//!
//! Concurrent exports and rows per file are limited. A truncated file is marked as such.

use std::sync::Arc;

use api_contract::demo;
use api_contract::dto::results::ResultsPage;
use api_contract::limits::LIST_MAX;
use api_site::export::Shape;
use axum::response::Response;
use serde::de::DeserializeOwned;
use tally::ids::ContestId;
use tally::organiser::Organiser;
use tokio::sync::OwnedSemaphorePermit;

use super::blocks::{Block, Link, Table, columns};
use super::failure::Failure;
use super::urls;
use super::visitor::Visitor;

/// Limits on the rows and the API calls for one exported file. Calls need their own limit, because a call may return no
/// rows.
const ROWS_MAX: usize = 10_000;
const CALLS_MAX: usize = 200;

/// Takes one of the slots that limit concurrent exports and uploads, or fails immediately with 503.
pub(super) fn take_slot(visitor: &Visitor) -> Result<OwnedSemaphorePermit, Failure> {
    Arc::clone(&visitor.export_slots).try_acquire_owned().map_err(|_| Failure::overloaded())
}

/// A requested export. It holds one of the slots that limit concurrent exports.
pub(super) struct File {
    shape: Shape,
    is_rehearsal: bool,
    is_demo: bool,
    organiser: Arc<Organiser>,
    _slot: OwnedSemaphorePermit,
}

/// Download links for the current list.
pub(super) fn links(visitor: &Visitor) -> Block {
    let link = |(_, name): (Shape, &str)| {
        Link::new(urls::with_parameter(visitor, "berkas", name), format!("Unduh {}", name.to_uppercase()))
    };
    Block::Links(Shape::ALL.into_iter().map(link).collect())
}

/// The export that the query requests, if any.
pub(super) async fn requested(visitor: &Visitor) -> Result<Option<File>, Failure> {
    let text = visitor.query_value("berkas");
    if text.is_empty() {
        return Ok(None);
    }
    let shape =
        Shape::parse(text).ok_or_else(|| Failure::bad_request("Bentuk berkas: csv, xlsx, atau pdf."))?;
    let slot = take_slot(visitor)?;
    let mut is_rehearsal = visitor.client.status().await?.value.rehearsal.is_some();
    if is_rehearsal && let Some(contest) = ContestId::parse(visitor.query_value("pemilihan")) {
        // A closed contest keeps its real forms through a later rehearsal.
        let results: ResultsPage = visitor.client.read(format!("/api/v1/results/{contest}/0")).await?.value;
        is_rehearsal = results.as_of.rehearsal;
    }
    let organiser = Arc::clone(&visitor.organiser);
    Ok(Some(File { shape, is_rehearsal, is_demo: visitor.is_demo, organiser, _slot: slot }))
}

pub(super) struct ExportRows<R> {
    pub(super) rows: Vec<R>,
    /// Whether the list was truncated.
    pub(super) cut: bool,
    /// The log index at which the list's last page was read.
    pub(super) index: u64,
}

/// Fetches a list page by page. `path` takes a page size and a cursor, which is empty for the first page. `split`
/// returns a page's entries and the next cursor.
pub(super) async fn read_all<P: DeserializeOwned, R>(
    visitor: &Visitor,
    path: impl Fn(usize, &str) -> String,
    split: fn(P) -> (Vec<R>, Option<String>),
) -> Result<ExportRows<R>, Failure> {
    let mut export = ExportRows { rows: Vec::new(), cut: false, index: 0 };
    let mut next = None::<String>;
    for _ in 0..CALLS_MAX {
        let answer = visitor.client.read::<P>(path(LIST_MAX, next.as_deref().unwrap_or_default())).await?;
        export.index = answer.index.unwrap_or(export.index);
        let (rows, more) = split(answer.value);
        export.rows.extend(rows);
        next = more;
        if next.is_none() || export.rows.len() >= ROWS_MAX {
            break;
        }
    }
    export.cut = next.is_some();
    Ok(export)
}

impl File {
    pub(super) fn is_for_print(&self) -> bool {
        self.shape == Shape::Pdf
    }

    /// Writes `table` in the requested file format, with a line that states the source of the data.
    pub(super) async fn write(
        self,
        table: &Table,
        name: &str,
        index: u64,
        cut: bool,
    ) -> Result<Response, Failure> {
        let source = format!("Sumber: Rakit, indeks log {index}. Hasil sementara, bukan hasil resmi.");
        let mut sheet = table.sheet(name, source, cut);
        sheet.organiser = self.organiser;
        if self.is_rehearsal {
            // Mark the export as rehearsal data in its title, and also in an extra column, because a CSV file has no
            // title.
            sheet.title.insert_str(0, "LATIHAN: ");
            sheet.columns.extend(columns(&["Jenis penghitungan"]));
            sheet.rows.iter_mut().for_each(|row| row.push("Latihan".into()));
        }
        if self.is_demo {
            sheet.title.insert_str(0, "DEMO: ");
            sheet.notes.push(demo::NOTICE.to_owned());
            sheet.columns.extend(columns(&["Demo"]));
            sheet.rows.iter_mut().for_each(|row| row.push("Angka rekaan".into()));
        }
        let shape = self.shape;
        // Thousands of rows take a while, so use a blocking thread.
        let written = tokio::task::spawn_blocking(move || sheet.answer(shape)).await;
        let failed = |what: &dyn std::fmt::Display| {
            tracing::error!(%what, "cannot write a back office export");
            Failure::internal("Berkas ini tidak dapat dibuat. Pilih bentuk lain.")
        };
        written.map_err(|error| failed(&error))?.map_err(|error| failed(&error))
    }
}
