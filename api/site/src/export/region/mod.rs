//! Exports a region's results as files: a row per station, a printable sheet, or the NIST format.
//!
//! Each file is read from a single view. Files are generated one at a time into unnamed temporary files and cached for
//! later requests, within a total size limit.

mod cdf;
mod columns;
mod generate;
mod service;
mod sheet;
mod stations;
mod writer;

#[cfg(test)]
mod share_tests;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use api_contract::dto::results::ResultsPage;
use api_reads::ports::StateView;
use columns::Columns;
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::{ExportError, pdf};

pub use generate::{ExportDiskUsage, ExportFile, Failure, make};
pub use service::{ExportFreshness, Exports};

const CSV: &str = "text/csv; charset=utf-8; header=present";
const XLSX: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";

/// An export format.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Format {
    /// Stations, RFC 4180.
    Csv,
    /// Stations, Office Open XML.
    Xlsx,
    /// Stations, for a spreadsheet with Indonesian settings.
    PeopleCsv,
    /// Stations, with a title and Indonesian headings.
    PeopleXlsx,
    /// Kinds, names and registered voters of stations.
    Register,
    /// The region's direct children, for printing.
    Pdf,
    /// Stations, JSON.
    Json,
    /// The region and its direct children, NIST SP 1500-100 version 2.
    Cdf,
}

impl Format {
    const ALL: [(Self, &'static str, &'static str); 8] = [
        // Longest extension first, so that `.cdf.json` does not match as `.json`.
        (Self::Cdf, "cdf.json", "application/json"),
        (Self::Json, "json", "application/json"),
        (Self::PeopleCsv, "people.csv", CSV),
        (Self::Register, "stations.csv", CSV),
        (Self::Csv, "csv", CSV),
        (Self::PeopleXlsx, "people.xlsx", XLSX),
        (Self::Xlsx, "xlsx", XLSX),
        (Self::Pdf, "pdf", "application/pdf"),
    ];

    /// Reads `3175.csv`.
    pub fn parse(file: &str) -> Option<(RegionCode, Self)> {
        let (region, ending) = file.split_once('.')?;
        let format = Self::ALL.into_iter().find(|(_, name, _)| *name == ending).map(|(format, ..)| format)?;
        Some((RegionCode::parse(region)?, format))
    }

    /// The file extension.
    pub fn ending(self) -> &'static str {
        Self::ALL.into_iter().find(|(format, ..)| *format == self).map_or("", |(_, ending, _)| ending)
    }

    /// Media type.
    pub fn media_type(self) -> &'static str {
        Self::ALL.into_iter().find(|(format, ..)| *format == self).map_or("", |(.., media_type)| media_type)
    }

    /// Whether the format benefits from gzip.
    pub const fn packs(self) -> bool {
        match self {
            Self::Csv | Self::PeopleCsv | Self::Register | Self::Json | Self::Cdf => true,
            Self::Xlsx | Self::PeopleXlsx | Self::Pdf => false,
        }
    }
}

/// An export request, which is also the cache key.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Order {
    /// The contest or election.
    pub contest: ContestId,
    /// The region to export.
    pub region: RegionCode,
    /// The file format.
    pub format: Format,
    /// Whether the file is gzipped.
    pub packed: bool,
}

/// The inputs of an export.
struct Source {
    view: Arc<dyn StateView>,
    contest: Arc<Contest>,
    page: ResultsPage,
    region: RegionCode,
}

/// The notes about disqualifications. The first one matters most, because a sheet has room for only a few.
fn notes(view: &dyn StateView, contest: &Contest, region: RegionCode) -> Vec<String> {
    let mut notes = crate::web::disqualifications(view, contest, region);
    if !notes.is_empty() {
        notes.insert(0, "Angka dalam berkas ini seperti di formulir, sebelum pembatalan.".to_owned());
    }
    notes
}

/// Yields a file in chunks.
enum Chunks {
    Whole(Vec<u8>),
    Stations(Box<writer::StationsWriter>),
}

impl Chunks {
    fn of(source: Source, order: Order) -> Result<Self, ExportError> {
        let Source { view, contest, page, region } = source;
        let notes = || notes(&*view, &contest, region);
        let kind = match order.format {
            Format::Csv => writer::Kind::Csv(Columns::Programs),
            Format::PeopleCsv => writer::Kind::Csv(Columns::People),
            Format::Register => writer::Kind::Csv(Columns::Register),
            Format::Json => writer::Kind::Json,
            Format::Xlsx => writer::Kind::Xlsx(Columns::Programs),
            Format::PeopleXlsx => writer::Kind::Xlsx(Columns::People),
            Format::Pdf => return pdf::bytes(&sheet::parts(&page, &contest, &notes())).map(Self::Whole),
            Format::Cdf => {
                let shares = cdf::shares(&*view, &page, (&contest, region))?;
                let report = serde_json::to_vec(&cdf::report(&page, &contest, &shares, &notes()));
                let report = report.map_err(|error| ExportError(error.to_string()))?;
                return if order.packed { writer::packed(&report) } else { Ok(report) }.map(Self::Whole);
            }
        };
        let villages = stations::Villages::below(view, contest, region)?;
        let writer = writer::StationsWriter::new(villages, &page, kind, order.packed)?;
        Ok(Self::Stations(Box::new(writer)))
    }

    /// The next chunk, and whether it is the last.
    fn next(&mut self) -> Result<(Vec<u8>, bool), ExportError> {
        match self {
            Self::Whole(bytes) => Ok((std::mem::take(bytes), true)),
            Self::Stations(writer) => writer.chunk(),
        }
    }
}
