//! Reads forms from a table. Rakit's own column names and a mapping take the same path.
//!
//! Invariant: forms come only from a [`Feed`], and a feed exists only for a file whose every line and column is explained.
//! A station's form is made from all of its rows, wherever they stand, or the station has none.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

mod forms;
mod groups;
mod layout;
pub(super) mod marks;
mod numbering;
mod order;
mod places;
mod strays;
mod unread;

use std::collections::BTreeSet;

use node_client::client::Client;
use node_client::table_file::{TableFile, localised};
use node_setup::failure::Failure;
use table::{Fault, Row};
use tally::region::StationCode;

use forms::Reader;
pub use forms::{Content, Entry};
use groups::Groups;
pub use layout::Layout;
use layout::Selection;
pub use marks::Origin;
pub use numbering::Numbering;
use order::Jumps;
pub use places::{PlaceReport, with_place_columns};
use strays::Strays;
use unread::UnreadColumns;

use crate::places::register::CodedPlaces;

/// Memory for the rows of stations whose last row has not been read yet. A file that needs more is read several times.
/// As much again serves for sorting a scattered file.
const WAITING_BYTES_MAX: usize = 128 << 20;

/// The forms of a file, before any is sent.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    pub forms: u64,
    /// Stations abroad that have a form.
    pub abroad: BTreeSet<StationCode>,
}

impl Survey {
    /// Adds a row that is a whole form. `None` if the row is malformed.
    fn with_row(mut self, reader: Reader<'_>, station: Option<StationCode>, row: &Row) -> Option<Self> {
        reader.check(row).ok()?;
        self.forms = self.forms.saturating_add(1);
        let has_form = |entry: &Entry| matches!(entry.content, Content::Form(..));
        let is_form = || reader.entries(vec![row.clone()]).iter().any(has_form);
        self.abroad.extend(station.filter(|station| station.abroad() && is_form()));
        Some(self)
    }
}

/// A file of forms that has been checked to its end.
pub struct Feed<'f> {
    file: &'f TableFile,
    pub layout: &'f Layout,
    pub origin: Origin,
    /// A warning for each column of votes that the mapping leaves out.
    pub warnings: Vec<String>,
    /// Known if each station has one well-formed row, as in most files. Other files need another pass.
    pub(crate) survey: Option<Survey>,
    groups: Groups,
    /// The memory for sorting the stations; 0 if the file keeps its order.
    sorting_bytes_max: usize,
    strays: Strays,
    /// The stations of a table that has a row for each box.
    stations: BTreeSet<StationCode>,
}

impl<'f> Feed<'f> {
    /// Reads the whole file. Fails if a line may be the header of other columns, or if a column has votes that would be
    /// lost.
    pub fn check(file: &'f TableFile, layout: &'f Layout) -> Result<Self, Failure> {
        Self::check_within(file, layout, WAITING_BYTES_MAX)
    }

    /// Like [`Self::check`], with another limit for the memory of waiting rows.
    pub fn check_within(file: &'f TableFile, layout: &'f Layout, bytes_max: usize) -> Result<Self, Failure> {
        let failure = |fault: Fault| file.failure(&fault);
        layout.check_numbering(file)?;
        let table = file.table(&layout.shape)?;
        layout.check_parts(table.header()).map_err(failure)?;
        let mut unread = UnreadColumns::of(table.header(), layout);
        let (mut origin, mut strays) = (Origin::of(file, &layout.contest), Strays::default());
        let (mut groups, mut jumps) = (Groups::new(bytes_max), Jumps::default());
        let mut stations = BTreeSet::new();
        let mut survey = layout.keyed.is_none().then(Survey::default);
        for row in rows(file, layout)? {
            let (group, row) = row.map_err(failure)?;
            groups.count(group, &row).map_err(failure)?;
            jumps.note(StationCode::new(group));
            origin.note(&row, &layout.contest);
            unread.note(layout, &row);
            let reader = Reader { layout, strays: &strays };
            survey = survey.and_then(|survey| survey.with_row(reader, StationCode::new(group), &row));
            match (&layout.keyed, StationCode::new(group)) {
                (Some(keyed), None) => strays.note(keyed, &row, None),
                (keyed, station) => stations.extend(station.filter(|_| keyed.is_some())),
            }
        }
        groups.forget_single_rows();
        let survey = survey.filter(|_| groups.is_empty());
        let mut warnings = Vec::new();
        for fault in unread.with_votes(table.header(), layout.names_columns) {
            if !layout.names_columns {
                return Err(failure(fault));
            }
            warnings.push(format!("{}: {}", file.name, localised(&fault.message())));
        }
        let sorting_bytes_max = if jumps.is_scattered() { bytes_max } else { 0 };
        Ok(Self { file, layout, origin, warnings, survey, groups, sorting_bytes_max, strays, stations })
    }

    /// Stops a file that has names beside its codes, if they disagree in the cluster's register.
    pub async fn check_names(&self, client: &Client) -> Result<(), Failure> {
        if self.layout.places.has_villages() {
            return Ok(());
        }
        let places = CodedPlaces::read(self.file, &self.layout.shape)?;
        places.check(client, self.file, &self.layout.places.answers, false).await
    }

    /// Where a form has several rows, finds those with a well-formed code that the register lacks. They may belong to
    /// another station. `adds_abroad` says that the import will register the stations abroad.
    pub async fn check_stations(&mut self, client: &Client, adds_abroad: bool) -> Result<(), Failure> {
        let mut stations = std::mem::take(&mut self.stations);
        stations.retain(|station| !(adds_abroad && station.abroad()));
        let Some(keyed) = &self.layout.keyed else { return Ok(()) };
        let unregistered = places::unregistered(client, stations).await?;
        if unregistered.is_empty() {
            return Ok(());
        }
        for row in rows(self.file, self.layout)? {
            let (group, row) = row.map_err(|fault| self.file.failure(&fault))?;
            if let Some(station) = StationCode::new(group).filter(|station| unregistered.contains(station)) {
                self.strays.note(keyed, &row, Some(station));
            }
        }
        Ok(())
    }

    /// The forms, in the order of their last rows, unless the file is scattered. The iterator must not be used after an error.
    pub fn entries(&self) -> impl Iterator<Item = Result<Entry, Failure>> {
        let reader = Reader { layout: self.layout, strays: &self.strays };
        let stations = self.groups.gather(self.file, || rows(self.file, self.layout));
        let stations =
            order::sorted(stations, self.sorting_bytes_max, |rows| rows.iter().map(Row::bytes).sum());
        stations.flat_map(move |rows| match rows {
            Ok(rows) => reader.entries(rows).into_iter().map(Ok).collect(),
            Err(failure) => vec![Err(failure)],
        })
    }
}

/// The rows of data that the mapping does not leave out, each with the number of its group.
fn rows<'f>(
    file: &TableFile,
    layout: &'f Layout,
) -> Result<impl Iterator<Item = Result<(u64, Row), Fault>> + use<'f>, Failure> {
    let rows = file.table(&layout.shape)?.keyed_by(|row| layout.is_data(row));
    let is_left_out = |row: &Row| row.check().is_ok() && layout.selection(row) == Selection::LeftOut;
    let rows = rows.filter(move |row| !row.as_ref().is_ok_and(is_left_out));
    Ok(rows.map(|row| row.and_then(|row| Ok((layout.places.group(&row, layout.keyed.is_some())?, row)))))
}
