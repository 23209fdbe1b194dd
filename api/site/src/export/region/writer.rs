//! Writes a region's stations as a file, in chunks.
//!
//! The chunks concatenate to the file, and only one is in memory at a time.

use std::io::Write as _;

use api_contract::dto::form::Form;
use api_http::packing;
use api_reads::notices::NoticeKind;
use api_reads::ports::ReadError;
use api_reads::standing::Standing;
use csv::{Terminator, WriterBuilder};
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::{Map, json};
use tally::contest::Contest;
use tally::region::Level;
use tally::station::{CountKind, Station, Tally};

use super::columns::{self, Columns, Table};
use super::sheet;
use super::stations::{Village, Villages};
use crate::export::csv_file;
use crate::export::sheet::{ExportError, Value, failed};
use crate::export::workbook::{Style, Workbook};

/// Target chunk size before compression. A chunk may exceed it by the rows of one village.
const CHUNK_BYTES: usize = 512 * 1024;

/// The format of a file that has one entry per station.
#[derive(Clone, Copy, Debug)]
pub(super) enum Kind {
    /// RFC 4180.
    Csv(Columns),
    /// One JSON object, whose `stations` array has an entry for each station.
    Json,
    Xlsx(Columns),
}

pub(super) struct StationsWriter {
    villages: Villages,
    body: Body,
    begun: bool,
    /// Whether each row is marked as rehearsal data. Once the rehearsal has ended, an import refuses such rows.
    rehearsal: bool,
    /// The heading and the text of each column that holds notices. Each row repeats them, because a CSV file has no
    /// title.
    notices: Vec<(Value, Value)>,
    packed: Option<GzEncoder<Vec<u8>>>,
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
    /// Starts a file that lists the stations of `villages`. The file is gzipped if `packed` is true.
    pub(super) fn new(
        villages: Villages,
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
                let mut workbook = Workbook::begin(3, &columns::widths(villages.contest()))?;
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
        Ok(Self { villages, body, begun: false, rehearsal, notices: notice_columns(standing, kind), packed })
    }

    /// The next chunk, and whether it is the last.
    pub(super) fn chunk(&mut self) -> Result<(Vec<u8>, bool), ExportError> {
        let mut plain = Vec::new();
        if !std::mem::replace(&mut self.begun, true) {
            self.begin(&mut plain)?;
        }
        let mut ended = false;
        while plain.len() < CHUNK_BYTES && !ended {
            match self.villages.next()? {
                Some(village) => self.village(&village, &mut plain)?,
                None => ended = true,
            }
        }
        if ended {
            self.end(&mut plain)?;
        }
        let Some(packed) = &mut self.packed else { return Ok((plain, ended)) };
        packed.write_all(&plain).map_err(failed)?;
        if ended {
            packed.try_finish().map_err(failed)?;
        }
        Ok((std::mem::take(packed.get_mut()), ended))
    }

    fn begin(&mut self, out: &mut Vec<u8>) -> Result<(), ExportError> {
        let contest = self.villages.contest();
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

    fn village(&mut self, village: &Village, out: &mut Vec<u8>) -> Result<(), ExportError> {
        let contest = self.villages.contest();
        let rehearsal = self.rehearsal.then_some(CountKind::Rehearsal);
        let kind = |station: &Station| rehearsal.or_else(|| village.kinds.get(&station.code).copied());
        let row = |table: &mut Table, station: &Station, tally: Option<&Tally>| {
            with_notices(table.row(contest, &village.names, station, tally, kind(station)), &self.notices)
        };
        let rows = village.stations.iter().map(|(station, tally)| (station, tally.as_ref()));
        match &mut self.body {
            Body::Csv(table) => {
                write_csv(table.columns, rows.map(|(station, tally)| row(table, station, tally)), out)
            }
            Body::Json { first, .. } => {
                for (station, tally) in rows {
                    if !std::mem::take(first) {
                        out.push(b',');
                    }
                    out.push(b'\n');
                    let mut entry = entry(contest, &village.names, station, tally).map_err(failed)?;
                    entry.extend(kind(station).map(|kind| ("count_kind".to_owned(), kind.name().into())));
                    serde_json::to_writer(&mut *out, &entry).map_err(failed)?;
                }
                Ok(())
            }
            Body::Xlsx(table, workbook) => {
                for (station, tally) in rows {
                    workbook.row(&row(table, station, tally), Style::Plain)?;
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
        records.write_record(row.iter().map(csv_file::cell)).map_err(failed)?;
    }
    records.flush().map_err(failed)
}

fn entry(
    contest: &Contest,
    names: &[String],
    station: &Station,
    tally: Option<&Tally>,
) -> Result<Map<String, serde_json::Value>, serde_json::Error> {
    let mut entry = Map::new();
    entry.insert("station".to_owned(), station.code.to_string().into());
    let levels = Level::ALL.into_iter().map(|level| level.name().to_owned());
    entry.extend(levels.zip(names.iter().map(|name| serde_json::Value::from(name.as_str()))));
    entry.insert("state".to_owned(), tally.map_or("absent", |tally| tally.state.name()).into());
    entry.insert("revision".to_owned(), tally.map_or(0, |tally| tally.revision).into());
    let form = tally.map(|tally| Form::of(&tally.form, contest));
    entry.insert("form".to_owned(), serde_json::to_value(form)?);
    Ok(entry)
}

pub(super) fn packed(bytes: &[u8]) -> Result<Vec<u8>, ExportError> {
    const EFFORT: u32 = 6;
    packing::gzip(bytes, EFFORT).ok_or_else(|| failed("gzip"))
}
