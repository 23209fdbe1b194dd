//! The `--columns` file, which maps another feed's columns to stations and boxes.

use std::collections::BTreeMap;
use std::path::Path;

use node_client::table_file::read_text;
use node_setup::failure::Failure;
use serde::Deserialize;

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
        let text = read_text(path, FILE_BYTES_MAX)?;
        toml::from_str(&text).map_err(|error| Failure::usage(format!("{}: {error}", path.display())))
    }
}
