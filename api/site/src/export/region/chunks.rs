//! Selects the writer for the requested format, and yields the file in chunks.

use std::sync::Arc;

use api_contract::dto::results::ResultsPage;
use api_reads::ports::StateView;
use tally::contest::Contest;
use tally::region::RegionCode;

use super::columns::Columns;
use super::order::{Format, Order};
use super::{cdf, sheet, stations, writer};
use crate::export::pdf;
use crate::export::sheet::{ExportError, failed};

pub(super) struct Source {
    pub(super) view: Arc<dyn StateView>,
    pub(super) contest: Arc<Contest>,
    pub(super) page: ResultsPage,
    pub(super) region: RegionCode,
}

/// The footnotes about disqualifications. The first one says that the file's figures ignore all disqualifications. It
/// comes first because a PDF page shows only the first few footnotes.
fn notes(view: &dyn StateView, contest: &Contest, region: RegionCode) -> Vec<String> {
    let mut notes = crate::web::disqualifications(view, contest, region);
    if !notes.is_empty() {
        notes.insert(0, "Angka dalam berkas ini seperti di formulir, sebelum pembatalan.".to_owned());
    }
    notes
}

pub(super) enum Chunks {
    Whole(Vec<u8>),
    Stations(Box<writer::StationsWriter>),
}

impl Chunks {
    pub(super) fn of(source: Source, order: Order) -> Result<Self, ExportError> {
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
                let shares = cdf::shares(&*view, &page, &contest, region)?;
                let report = cdf::report(&page, &contest, &shares, &notes());
                let report = serde_json::to_vec(&report).map_err(failed)?;
                return if order.packed { writer::packed(&report) } else { Ok(report) }.map(Self::Whole);
            }
        };
        let villages = stations::Villages::below(view, contest, region)?;
        let writer = writer::StationsWriter::new(villages, &page, kind, order.packed)?;
        Ok(Self::Stations(Box::new(writer)))
    }

    /// The next chunk, and whether it is the last.
    pub(super) fn next(&mut self) -> Result<(Vec<u8>, bool), ExportError> {
        match self {
            Self::Whole(bytes) => Ok((std::mem::take(bytes), true)),
            Self::Stations(writer) => writer.chunk(),
        }
    }
}
