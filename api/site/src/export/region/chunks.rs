//! Selects the writer for the requested format, and yields the file in chunks.

use std::sync::Arc;

use api_reads::ports::StateView;
use api_reads::standing::Standing;

use super::columns::Columns;
use super::order::{Format, Order};
use super::{cdf, sheet, stations, writer};
use crate::export::pdf;
use crate::export::sheet::{ExportError, failed};

pub(super) struct Source {
    pub(super) view: Arc<dyn StateView>,
    pub(super) standing: Standing,
}

pub(super) enum Chunks {
    Whole(Vec<u8>),
    Stations(Box<writer::StationsWriter>),
}

impl Chunks {
    pub(super) fn of(source: Source, order: Order) -> Result<Self, ExportError> {
        let Source { view, standing } = source;
        let kind = match order.format {
            Format::Csv => writer::Kind::Csv(Columns::Programs),
            Format::PeopleCsv => writer::Kind::Csv(Columns::People),
            Format::Register => writer::Kind::Csv(Columns::Register),
            Format::Json => writer::Kind::Json,
            Format::Xlsx => writer::Kind::Xlsx(Columns::Programs),
            Format::PeopleXlsx => writer::Kind::Xlsx(Columns::People),
            Format::Pdf => return pdf::bytes(&sheet::parts(&standing)).map(Self::Whole),
            Format::Cdf => {
                let report = serde_json::to_vec(&cdf::report(&standing)).map_err(failed)?;
                return if order.packed { writer::packed(&report) } else { Ok(report) }.map(Self::Whole);
            }
        };
        let areas = stations::Areas::below(view, Arc::new(standing.contest().clone()), standing.code())?;
        let writer = writer::StationsWriter::new(areas, &standing, kind, order.packed)?;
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
