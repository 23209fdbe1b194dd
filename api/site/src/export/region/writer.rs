//! Writes a region's stations as a file, in chunks.
//!
//! The chunks concatenate to the file, and only a few are in memory at a time. A second thread reads the stations ahead.

use std::io::{self, Write as _};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, sync_channel};
use std::thread;

use api_contract::dto::form::Form;
use api_http::packing;
use api_reads::notices::NoticeKind;
use api_reads::ports::ReadError;
use api_reads::standing::Standing;
use csv::{Terminator, WriterBuilder};
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;
use tally::contest::Contest;
use tally::region::Level;
use tally::station::CountKind;

use super::columns::{self, Columns, Table};
use super::sheet;
use super::stations::{Area, Areas, Line};
use crate::export::csv_file;
use crate::export::sheet::{ExportError, Value, failed};
use crate::export::workbook::{Style, Workbook};

/// The format of a file that has one entry per station.
#[derive(Clone, Copy, Debug)]
pub(super) enum Kind {
    /// RFC 4180.
    Csv(Columns),
    /// One JSON object, whose `stations` array has an entry for each station.
    Json,
    Xlsx(Columns),
}

/// The number of batches that may wait for their turn.
const BATCHES_AHEAD: usize = 2;

/// The areas of one chunk, and whether they are the last.
type Batch = Result<(Vec<Area>, bool), ReadError>;

pub(super) struct StationsWriter {
    batches: Receiver<Batch>,
    has_begun: bool,
    rows: Rows,
    packed: Option<GzEncoder<Vec<u8>>>,
}

/// Turns stations into the file's bytes.
struct Rows {
    contest: Arc<Contest>,
    body: Body,
    /// Whether each row is marked as rehearsal data. Once the rehearsal has ended, an import refuses such rows.
    rehearsal: bool,
    /// The heading and the text of each column that holds notices. Each row repeats them, because a CSV file has no
    /// title.
    notices: Vec<(Value, Value)>,
}

enum Body {
    Csv(Table),
    /// `head` is the JSON that precedes the station list. `first` is true until a station has been written.
    Json {
        head: String,
        first: bool,
    },
    Xlsx(Table, Box<Workbook>),
}

impl From<ReadError> for ExportError {
    fn from(error: ReadError) -> Self {
        failed(error)
    }
}

impl StationsWriter {
    /// Starts a file that lists the stations of `areas`. The file is gzipped if `packed` is true.
    pub(super) fn new(
        areas: Areas,
        standing: &Standing,
        kind: Kind,
        packed: bool,
    ) -> Result<Self, ExportError> {
        let body = match kind {
            Kind::Csv(columns) => Body::Csv(Table::new(columns, standing)),
            Kind::Json => {
                let head = json!({
                    "contest": standing.contest().id.as_str(),
                    "region": standing.region(),
                    "as_of": standing.as_of(),
                    "progress": standing.wire_progress(),
                });
                Body::Json { head: serde_json::to_string(&head).map_err(failed)?, first: true }
            }
            Kind::Xlsx(Columns::People) => {
                let mut workbook = Workbook::begin(3, &columns::widths(areas.contest()))?;
                workbook.row(&[Value::Text(sheet::title(standing))], Style::Bold)?;
                workbook.row(&[Value::Text(sheet::source_line(standing))], Style::Plain)?;
                Body::Xlsx(Table::new(Columns::People, standing), Box::new(workbook))
            }
            Kind::Xlsx(columns) => {
                Body::Xlsx(Table::new(columns, standing), Box::new(Workbook::begin(1, &[])?))
            }
        };
        let packed = packed.then(|| GzEncoder::new(Vec::new(), Compression::new(packing::QUICK_EFFORT)));
        let rehearsal = standing.notices().has(NoticeKind::Rehearsal);
        let rows = Rows {
            contest: Arc::clone(areas.contest()),
            body,
            rehearsal,
            notices: notice_columns(standing, kind),
        };
        Ok(Self { batches: read_ahead(areas)?, has_begun: false, rows, packed })
    }

    /// The next chunk, and whether it is the last.
    pub(super) fn chunk(&mut self) -> Result<(Vec<u8>, bool), ExportError> {
        let Self { batches, has_begun, rows, packed } = self;
        let mut plain = Vec::new();
        if !std::mem::replace(has_begun, true) {
            rows.begin(&mut plain)?;
        }
        let (batch, ended) = batches.recv().map_err(|_| failed("reading panicked"))??;
        batch.into_iter().try_for_each(|area| rows.area(&area, &mut plain))?;
        if ended {
            rows.end(&mut plain)?;
        }
        if let Some(packed) = packed {
            packed.write_all(&plain).map_err(failed)?;
            if ended {
                packed.try_finish().map_err(failed)?;
            }
            plain = std::mem::take(packed.get_mut());
        }
        Ok((plain, ended))
    }
}

/// Reads the areas on a thread that inherits this one's low priority. It ends when the receiver is dropped.
fn read_ahead(mut areas: Areas) -> Result<Receiver<Batch>, ExportError> {
    let (sender, receiver) = sync_channel(BATCHES_AHEAD);
    let read = move || {
        loop {
            let batch = areas.batch().map(|batch| (batch, areas.has_ended()));
            let has_more = matches!(batch, Ok((_, false)));
            if sender.send(batch).is_err() || !has_more {
                return;
            }
        }
    };
    thread::Builder::new().spawn(read).map_err(failed)?;
    Ok(receiver)
}

impl Rows {
    fn begin(&mut self, out: &mut Vec<u8>) -> Result<(), ExportError> {
        let contest = &*self.contest;
        let notices = self.notices.iter().map(|(heading, _)| heading.clone());
        let headings = |table: &Table| table.headings(contest).into_iter().chain(notices).collect::<Vec<_>>();
        match &mut self.body {
            Body::Csv(table) => {
                if table.columns == Columns::People {
                    out.extend_from_slice(csv_file::BYTE_ORDER_MARK);
                }
                write_csv(table.columns, [headings(table)], out)
            }
            Body::Json { head, .. } => {
                // Leave the JSON object open; its closing brace follows the stations.
                out.extend_from_slice(head.strip_suffix('}').unwrap_or(head).as_bytes());
                out.extend_from_slice(b",\"stations\":[");
                Ok(())
            }
            Body::Xlsx(table, workbook) => workbook.row(&headings(table), Style::Bold),
        }
    }

    fn area(&mut self, area: &Area, out: &mut Vec<u8>) -> Result<(), ExportError> {
        let contest = &*self.contest;
        let rehearsal = self.rehearsal.then_some(CountKind::Rehearsal);
        let lines = area.lines().map(|line| Line { kind: rehearsal.or(line.kind), ..line });
        let row = |table: &mut Table, line: Line<'_>| with_notices(table.row(contest, line), &self.notices);
        match &mut self.body {
            Body::Csv(table) => write_csv(table.columns, lines.map(|line| row(table, line)), out),
            Body::Json { first, .. } => {
                for line in lines {
                    if !std::mem::take(first) {
                        out.push(b',');
                    }
                    write_entry(contest, line, out).map_err(failed)?;
                }
                Ok(())
            }
            Body::Xlsx(table, workbook) => {
                for line in lines {
                    workbook.row(&row(table, line), Style::Plain)?;
                }
                out.extend(workbook.take());
                Ok(())
            }
        }
    }

    fn end(&mut self, out: &mut Vec<u8>) -> Result<(), ExportError> {
        let last_rows =
            |table: &Table| table.last_rows().into_iter().map(|row| with_notices(row, &self.notices));
        // Move the body out of `self`. The `Body::Json` that replaces it is only a placeholder and is never used.
        match std::mem::replace(&mut self.body, Body::Json { head: String::new(), first: false }) {
            Body::Csv(table) => write_csv(table.columns, last_rows(&table), out)?,
            Body::Json { .. } => out.extend_from_slice(b"\n]}\n"),
            Body::Xlsx(table, mut workbook) => {
                last_rows(&table).try_for_each(|row| workbook.row(&row, Style::Bold))?;
                out.extend(workbook.end()?);
            }
        }
        Ok(())
    }
}

/// The columns for the notices that a file shows in no other place.
fn notice_columns(standing: &Standing, kind: Kind) -> Vec<(Value, Value)> {
    let heading = match kind {
        Kind::Csv(Columns::People) => Some("Catatan"),
        // Programs may rely on the last columns, so this one appears only if an amendment affects the rows.
        Kind::Csv(Columns::Programs) | Kind::Xlsx(Columns::Programs) => {
            standing.notices().has_amendment().then_some("notices")
        }
        // The register holds no results. The other files have the notices in their heads.
        Kind::Csv(Columns::Register) | Kind::Xlsx(Columns::Register | Columns::People) | Kind::Json => None,
    };
    let demo = standing.as_of().demo.map(|notice| ("demo".into(), notice.into()));
    demo.into_iter().chain(heading.map(|heading| (heading.into(), sheet::notices(standing).into()))).collect()
}

fn with_notices(mut row: Vec<Value>, notices: &[(Value, Value)]) -> Vec<Value> {
    row.extend(notices.iter().map(|(_, text)| text.clone()));
    row
}

/// Appends CSV rows to `out`. Excel with Indonesian settings expects semicolons.
fn write_csv(
    columns: Columns,
    rows: impl IntoIterator<Item = Vec<Value>>,
    out: &mut Vec<u8>,
) -> Result<(), ExportError> {
    let mut records = WriterBuilder::new()
        .delimiter(if columns == Columns::People { b';' } else { b',' })
        .terminator(Terminator::CRLF)
        .from_writer(out);
    for row in rows {
        csv_file::write_row(&mut records, &row).map_err(failed)?;
    }
    records.flush().map_err(failed)
}

/// Appends a station's JSON object, on a line of its own.
fn write_entry(contest: &Contest, line: Line<'_>, out: &mut Vec<u8>) -> io::Result<()> {
    let Line { names, station, tally, kind } = line;
    write!(out, "\n{{\"station\":\"{}\"", station.code)?;
    for (level, name) in Level::ALL.into_iter().zip(names) {
        write!(out, ",\"{}\":", level.name())?;
        serde_json::to_writer(&mut *out, name)?;
    }
    let (state, revision) = tally.map_or(("absent", 0), |tally| (tally.state.name(), tally.revision));
    write!(out, ",\"state\":\"{state}\",\"revision\":{revision},\"form\":")?;
    serde_json::to_writer(&mut *out, &tally.map(|tally| Form::of(&tally.form, contest)))?;
    if let Some(kind) = kind {
        write!(out, ",\"count_kind\":\"{}\"", kind.name())?;
    }
    out.write_all(b"}")
}

pub(super) fn packed(bytes: &[u8]) -> Result<Vec<u8>, ExportError> {
    const EFFORT: u32 = 6;
    packing::gzip(bytes, EFFORT).ok_or_else(|| failed("gzip"))
}
