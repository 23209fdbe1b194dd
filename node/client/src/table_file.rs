//! Reads a table file that the operator named, and reports its errors in the operator's language.

use std::path::Path;

use node_setup::failure::Failure;
use node_setup::messages::language;
use node_setup::text;
use table::{Cause, Fault, Input, Row, Shape, Table};

/// Maximum number of errors listed in one failure message.
const FAULTS_MAX: usize = 20;

/// An open table. It can be read more than once.
pub struct TableFile {
    /// The file's path, for messages.
    pub name: String,
    input: Input,
}

/// The text of an error's cause, in the language that the environment selects.
pub fn localised(cause: &Cause) -> &str {
    cause.text(language())
}

/// Converts an error in a table into a usage failure that names the file.
pub fn failure(name: impl std::fmt::Display, fault: &Fault) -> Failure {
    Failure::usage(format!("{name}: {}", localised(&fault.message())))
}

/// Reads up to `bytes_max` bytes of text from a file, whatever its encoding.
pub fn read_text(path: &Path, bytes_max: u64) -> Result<String, Failure> {
    let input = Input::open(path).map_err(|fault| failure(path.display(), &fault))?;
    std::io::read_to_string(std::io::Read::take(input.text(), bytes_max))
        .map_err(|error| Failure::usage(format!("{}: {error}", path.display())))
}

impl TableFile {
    pub fn open(path: &Path) -> Result<Self, Failure> {
        Self::of(path.display().to_string(), Input::open(path))
    }

    /// Opens a table that is compiled into the program.
    pub fn embedded(name: &str, bytes: &[u8]) -> Result<Self, Failure> {
        Self::of(name.to_owned(), Input::of_bytes(bytes.to_vec(), u64::MAX))
    }

    fn of(name: String, input: Result<Input, Fault>) -> Result<Self, Failure> {
        let input = input.and_then(Input::into_rows).map_err(|fault| failure(&name, &fault))?;
        Ok(Self { name, input })
    }

    pub fn failure(&self, fault: &Fault) -> Failure {
        failure(&self.name, fault)
    }

    /// Reads the rows from the start of the file.
    pub fn table(&self, shape: &Shape) -> Result<Table, Failure> {
        api_loading::open(&self.input, shape).map_err(|fault| self.failure(&fault))
    }

    /// If the file is a JSON export, returns its metadata field `name`.
    pub fn fact(&self, name: &str) -> Option<&str> {
        self.input.fact(name)
    }

    /// The header's line number and column names, even if the header is invalid.
    pub fn header(&self, shape: &Shape) -> Option<(u64, Vec<String>)> {
        shape.header(&self.input)
    }

    /// Returns notes that tell the operator which sheets and columns are ignored when the file is read with `shape`.
    pub fn notes(&self, shape: &Shape) -> Vec<String> {
        let mut notes: Vec<String> = self.input.notes.iter().map(|note| localised(note).to_owned()).collect();
        if let Ok(table) = Table::open(&self.input, shape) {
            let unused: Vec<String> =
                table.header().unused().take(FAULTS_MAX).map(table::normalised).collect();
            if !unused.is_empty() {
                let names = unused.join(", ");
                notes.push(text!("kolom yang tidak dibaca: {names}", "columns that are not read: {names}"));
            }
        }
        notes.into_iter().map(|note| format!("{}: {note}", self.name)).collect()
    }

    /// Calls `visit` for each row. Fails if any row is invalid, and lists the first errors.
    pub fn rows(&self, shape: &Shape, visit: impl FnMut(&Row) -> Result<(), Fault>) -> Result<(), Failure> {
        self.visit_rows(self.table(shape)?, visit)
    }

    /// Like [`Self::rows`], with the caller's own test for a row of data (see [`Table::keyed_by`]).
    pub fn rows_keyed_by(
        &self,
        shape: &Shape,
        has_key: impl Fn(&Row) -> bool,
        visit: impl FnMut(&Row) -> Result<(), Fault>,
    ) -> Result<(), Failure> {
        self.visit_rows(self.table(shape)?.keyed_by(has_key), visit)
    }

    fn visit_rows(
        &self,
        rows: impl Iterator<Item = Result<Row, Fault>>,
        mut visit: impl FnMut(&Row) -> Result<(), Fault>,
    ) -> Result<(), Failure> {
        let mut faults = Vec::new();
        for row in rows {
            let visited = row.and_then(|row| row.check().and_then(|()| visit(&row)));
            faults.extend(visited.err().map(|fault| localised(&fault.message()).to_owned()));
            if faults.len() >= FAULTS_MAX {
                faults.push(text!("baris sesudahnya belum diperiksa", "later lines are not checked yet"));
                break;
            }
        }
        if faults.is_empty() {
            Ok(())
        } else {
            Err(Failure::usage(format!("{}: {}", self.name, faults.join("\n"))))
        }
    }
}
