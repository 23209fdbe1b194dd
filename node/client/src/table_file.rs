//! Reads a table file that the operator named, and reports its errors in the operator's language.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use api_loading::commands::UNPACKED_BYTES_MAX;
use node_setup::failure::Failure;
use node_setup::messages::{language, print_error};
use node_setup::text;
use parking_lot::Mutex;
use table::{Cause, Fault, Header, Input, Position, Row, Shape, SumLines, Table};

use crate::output::Output;

/// Maximum number of errors listed in one failure message.
const FAULTS_MAX: usize = 20;
/// The number of rows that are searched for columns without a heading.
const SAMPLE_ROWS: usize = 100;

/// An open table. It can be read more than once.
pub struct TableFile {
    /// The file's path, for messages.
    pub name: String,
    input: Input,
    /// The lines of sums in the last pass that reached the end of the table.
    sums: Arc<Mutex<SumLines>>,
    /// The rows that the caller has skipped as sums.
    skipped: Mutex<BTreeSet<Position>>,
}

/// The text of an error's cause, in the language that the environment selects.
pub fn localised(cause: &Cause) -> &str {
    cause.text(language())
}

/// Converts an error in a table into a usage failure that names the file.
pub fn failure(name: impl std::fmt::Display, fault: &Fault) -> Failure {
    Failure::usage(format!("{name}: {}", localised(&fault.message())))
}

/// Prints the faults of files with their line breaks, which a failure's own message loses. Returns the failure that ends the
/// command.
pub fn print_faults(faults: impl IntoIterator<Item = Failure>) -> Failure {
    for fault in faults {
        print_error(&fault.text);
    }
    Failure::usage(text!("Tidak ada yang disimpan", "Nothing was stored"))
}

/// Reads up to `bytes_max` bytes of text from a file, whatever its encoding.
pub fn read_text(path: &Path, bytes_max: u64) -> Result<String, Failure> {
    text_of(path, Input::open(path), bytes_max)
}

/// Like [`read_text`], for a file that a browser has sent under the name `path`.
pub fn uploaded_text(path: &Path, bytes: &[u8], bytes_max: u64) -> Result<String, Failure> {
    text_of(path, Input::of_bytes(bytes.to_vec(), UNPACKED_BYTES_MAX), bytes_max)
}

fn text_of(path: &Path, input: Result<Input, Fault>, bytes_max: u64) -> Result<String, Failure> {
    let input = input.map_err(|fault| failure(path.display(), &fault))?;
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

    /// Opens a table that a browser has sent.
    pub fn uploaded(name: &str, bytes: &[u8]) -> Result<Self, Failure> {
        Self::of(name.to_owned(), Input::of_bytes(bytes.to_vec(), UNPACKED_BYTES_MAX))
    }

    fn of(name: String, input: Result<Input, Fault>) -> Result<Self, Failure> {
        let input = input.and_then(Input::into_rows).map_err(|fault| failure(&name, &fault))?;
        Ok(Self { name, input, sums: Arc::default(), skipped: Mutex::default() })
    }

    /// Keeps only the sheets with these names. Keeps all if `names` is empty.
    pub fn with_sheets(self, names: &[String]) -> Result<Self, Failure> {
        let input = self.input.with_sheets(names).map_err(|fault| failure(&self.name, &fault))?;
        Ok(Self { input, ..self })
    }

    pub fn failure(&self, fault: &Fault) -> Failure {
        failure(&self.name, fault)
    }

    /// Reads the rows from the start of the file.
    pub fn table(&self, shape: &Shape) -> Result<Table, Failure> {
        let table = api_loading::open(&self.input, shape).map_err(|fault| self.failure(&fault))?;
        let sums = Arc::clone(&self.sums);
        Ok(table.on_sums(move |lines| *sums.lock() = lines))
    }

    /// If the file is a JSON export, returns its metadata field `name`.
    pub fn fact(&self, name: &str) -> Option<&str> {
        self.input.fact(name)
    }

    /// The header that matches best, even if it is invalid.
    pub fn header(&self, shape: &Shape) -> Option<Header> {
        shape.header(&self.input)
    }

    /// Returns notes that tell the operator which sheets and columns are ignored when the file is read with `shape`.
    pub fn notes(&self, shape: &Shape) -> Vec<String> {
        self.notes_except(shape, &[])
    }

    /// Like [`Self::notes`], for a caller that also reads the columns at these positions.
    pub fn notes_except(&self, shape: &Shape, read: &[usize]) -> Vec<String> {
        let Ok(table) = Table::open(&self.input, shape) else { return Vec::new() };
        let mut notes = Vec::new();
        if !table.skipped_sheets().is_empty() {
            let names = table.skipped_sheets().join(", ");
            notes.push(text!(
                "lembar yang tidak dibaca, karena judul kolomnya lain: {names}",
                "sheets that are not read, because they have other headings: {names}"
            ));
        }
        let unused = table.header().unused_columns().filter(|(position, _)| !read.contains(position));
        let unused: Vec<(usize, String)> = unused.map(|(at, name)| (at, table::normalised(name))).collect();
        let sample: Vec<Row> = table.keyed_by(|_| true).take(SAMPLE_ROWS).flatten().collect();
        let shown = |(position, name): (usize, String)| {
            if !name.is_empty() {
                return Some(name);
            }
            let number = position + 1;
            let is_filled = sample.iter().any(|row| !row.at(position).is_empty());
            is_filled.then(|| text!("kolom ke-{number} (tanpa judul)", "number {number} (no heading)"))
        };
        let names = unused.into_iter().filter_map(shown).take(FAULTS_MAX).collect::<Vec<_>>().join(", ");
        if !names.is_empty() {
            notes.push(text!("kolom yang tidak dibaca: {names}", "columns that are not read: {names}"));
        }
        notes.into_iter().map(|note| format!("{}: {note}", self.name)).collect()
    }

    /// Adds a row that the caller has recognised as a sum to those that [`Self::report_sums`] names.
    pub fn skip_sum(&self, row: &Row) {
        self.skipped.lock().insert(row.position());
    }

    /// Names the lines that were skipped as sums, and warns of those that differ from their rows. Call it after the table
    /// has been read.
    pub fn report_sums(&self, output: &Output) {
        let (name, mut sums) = (&self.name, self.sums.lock().clone());
        for position in &*self.skipped.lock() {
            sums.add(*position);
        }
        let SumLines { count, positions, wrong } = sums;
        let mut lines: Vec<String> = positions.iter().map(|at| localised(&at.text()).to_owned()).collect();
        if usize::try_from(count) != Ok(lines.len()) {
            lines.push(text!("... ({count} seluruhnya)", "... ({count} in all)"));
        }
        if !lines.is_empty() {
            let lines = lines.join(", ");
            output
                .note(&text!("{name}: dilewati sebagai jumlah: {lines}", "{name}: skipped as sums: {lines}"));
        }
        for fault in &wrong {
            output.warn(&self.failure(fault).text);
        }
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
            let visited = row.and_then(|row| {
                row.check().and_then(|()| visit(&row)).map_err(|fault| row.header().locate(fault))
            });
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
