//! The `--columns` file, which maps another feed's columns to stations and boxes.

use std::collections::BTreeMap;
use std::path::Path;

use node_client::table_file::{read_text, uploaded_text};
use node_setup::failure::Failure;
use node_setup::text;
use serde::Deserialize;
use table::{Column, Shape, heading_key};

const FILE_BYTES_MAX: u64 = 32 << 20;
/// The separator used to join the cells of several columns into one key.
pub(super) const JOINT: &str = " / ";

#[derive(Clone, Debug, Deserialize)]
#[serde(untagged)]
pub enum Names {
    One(String),
    Several(Vec<String>),
}

impl Names {
    pub fn all(&self) -> &[String] {
        match self {
            Self::One(name) => std::slice::from_ref(name),
            Self::Several(names) => names,
        }
    }
}

/// A column mapping. `docs/running/master-data.md` describes the format.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mapping {
    /// The column that holds the station's code. If `village` is set, it holds the station's number within the village
    /// instead.
    pub station: String,
    /// The columns that identify the village. Joined together, their cells must give a key of the `villages` map, the
    /// village's code, or the names in the register from a higher level down to the village.
    pub village: Option<Names>,
    /// Maps the key that the feed uses for a village to that village's code.
    pub villages: BTreeMap<String, String>,
    /// Additional cell values that mean "unknown".
    pub unknown: Vec<String>,
    /// Whether to compute the valid and total votes where the feed lacks them.
    pub compute_sums: bool,
    /// A row filter that maps column names to values. A row is read only if it has all these values.
    pub only: BTreeMap<String, String>,
    /// Set if the feed has one row per box instead of one row per station.
    pub rows: Option<KeyedRows>,
    /// Maps each of Rakit's columns to the names of its source columns in the feed. If `rows` is set, the sources are
    /// the keys of rows instead. The values of several sources are summed. If this is empty, the feed has Rakit's names.
    pub columns: BTreeMap<String, Names>,
}

/// The column mapping of a feed that has one row for each box (number field) of a form. The rows may be in any
/// order.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeyedRows {
    /// The columns that say which box the row belongs to.
    pub key: Names,
    pub count: String,
    /// Rows with one of these keys are skipped. If a row's key is neither listed here nor mapped to a box, its form is
    /// refused.
    #[serde(default)]
    pub ignore: Vec<String>,
    /// Whether the feed omits the rows whose count is 0.
    #[serde(default)]
    pub absent_is_zero: bool,
}

impl Mapping {
    pub fn read(path: &Path) -> Result<Self, Failure> {
        Self::parse(path, &read_text(path, FILE_BYTES_MAX)?)
    }

    /// Reads a file that a browser has sent under the name `path`.
    pub fn uploaded(path: &Path, bytes: &[u8]) -> Result<Self, Failure> {
        Self::parse(path, &uploaded_text(path, bytes, FILE_BYTES_MAX)?)
    }

    fn parse(path: &Path, text: &str) -> Result<Self, Failure> {
        toml::from_str(text).map_err(|error| Failure::usage(format!("{}: {error}", path.display())))
    }

    /// Gives the columns of `shape` the headings that `[columns]` has for them. An empty heading leaves a column out.
    pub fn rename(&self, mut shape: Shape) -> Shape {
        for (name, origins) in &self.columns {
            if let Some(column) = shape.columns.iter_mut().find(|column| is_named(column, name)) {
                let heading = origins.all().first().cloned().unwrap_or_default();
                column.required |= !heading.is_empty();
                column.mapped = Some(heading);
            }
        }
        shape
    }

    /// Refuses an entry of `[columns]` that [`Self::rename`] could apply to none of `shapes`.
    pub fn check_names(&self, shapes: &[&Shape]) -> Result<(), Failure> {
        let columns = || shapes.iter().flat_map(|shape| &shape.columns);
        for (name, origins) in &self.columns {
            if !columns().any(|column| is_named(column, name)) {
                let known = columns().filter_map(|column| column.names.first().cloned());
                let known = known.collect::<Vec<_>>().join(", ");
                return Err(Failure::usage(text!(
                    "--columns: tabel ini tidak punya kolom {name:?}; pilih dari: {known}",
                    "--columns: this table has no column {name:?}; choose from: {known}"
                )));
            }
            if origins.all().len() > 1 {
                return Err(Failure::usage(text!(
                    "--columns: {name:?} tidak dapat dijumlahkan dari beberapa kolom; sebutkan satu",
                    "--columns: {name:?} cannot be added up from several columns; name one"
                )));
            }
        }
        Ok(())
    }
}

fn is_named(column: &Column, name: &str) -> bool {
    column.names.iter().any(|known| heading_key(known) == heading_key(name))
}
