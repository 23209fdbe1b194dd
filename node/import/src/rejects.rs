//! Collects refused rows for three outputs: the terminal, `--json`, and a file that the operator can correct and import
//! again.
//!
//! Invariant: the file has every refused row. Only the first `LISTED_MAX` rejects are kept in memory.

use std::fs::File;
use std::io;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use api_loading::Change;
use node_client::table_file::localised;
use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;
use table::{Fault, Row};

/// Maximum number of refused rows kept in memory for the `--json` output.
const LISTED_MAX: usize = 10_000;

#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Reject {
    /// The sheet, if the workbook has several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sheet: Option<String>,
    pub line: u64,
    /// The row's station, region or account, as written in the file.
    pub key: String,
    /// The column that caused the refusal, if any.
    pub column: Option<String>,
    pub value: Option<String>,
    pub expected: String,
    /// The differences between the row and the stored form.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<Change>,
    #[serde(skip)]
    pub message: String,
    /// Whether an earlier reject's message covers this row too, so that the terminal leaves it out.
    #[serde(skip)]
    pub is_repeat: bool,
}

impl Reject {
    pub fn of(row: &Row, fault: &Fault) -> Self {
        let (column, value) = fault.cell.as_deref().cloned().unzip();
        let key: String = row.cell(0).chars().filter(|letter| !letter.is_control()).take(64).collect();
        let message = localised(&row.header().locate(fault.clone()).message()).to_owned();
        let message = if key.is_empty() || value.as_ref() == Some(&key) {
            message
        } else {
            format!("{message} [{key}]")
        };
        let expected = localised(&fault.cause).to_owned();
        Self {
            sheet: row.header().sheet().map(str::to_owned),
            line: fault.line.unwrap_or(row.line()),
            key,
            column,
            value,
            expected,
            differences: Vec::new(),
            message,
            is_repeat: false,
        }
    }
}

pub struct Rejects {
    /// Paths to try for the rejects file, in order of preference. If empty, no file is written.
    paths: Vec<PathBuf>,
    file: Option<(PathBuf, csv::Writer<File>)>,
    /// The headings that were written last.
    names: Vec<String>,
    listed: Vec<Reject>,
    count: u64,
}

fn unwritable(error: impl std::fmt::Display) -> Failure {
    Failure::failed(text!(
        "berkas baris yang ditolak tidak dapat ditulis: {error}; pilih tempatnya dengan --rejects",
        "the file of rejects cannot be written: {error}; choose its place with --rejects"
    ))
}

/// Creates the rejects file. Only the owner can read it, because account rows contain passwords.
fn create(path: &Path) -> io::Result<File> {
    File::options().write(true).create(true).truncate(true).mode(0o600).open(path)
}

impl Rejects {
    /// The rejects file is written to `chosen`, if given. Otherwise it goes next to the input table or, failing that,
    /// into the current directory. A dry run writes the file only if `chosen` is given.
    pub fn new(table: &Path, chosen: Option<&Path>, dry_run: bool) -> Result<Self, Failure> {
        if chosen
            .and_then(|path| path.canonicalize().ok())
            .is_some_and(|path| table.canonicalize().ok() == Some(path))
        {
            return Err(Failure::usage(text!(
                "--rejects akan menimpa berkas yang dimuat; pilih nama lain",
                "--rejects would overwrite the file to load; choose another name"
            )));
        }
        let name = Path::new(table.file_name().unwrap_or_default()).with_extension("rejects.csv");
        // The table may be a pipe or on a read-only disk, so the current directory is the fallback.
        let sibling = (table.is_file() && !table.starts_with("/dev")).then(|| table.with_file_name(&name));
        let paths = match chosen {
            Some(path) => vec![path.to_owned()],
            None if dry_run => Vec::new(),
            None => sibling.into_iter().chain([name]).collect(),
        };
        Ok(Self { paths, file: None, names: Vec::new(), listed: Vec::new(), count: 0 })
    }

    pub fn add(&mut self, row: &Row, fault: &Fault) -> Result<(), Failure> {
        self.add_rows(std::slice::from_ref(row), Reject::of(row, fault))
    }

    /// Records one form as rejected, and writes its rows to the rejects file, if there is one.
    pub fn add_rows(&mut self, rows: &[Row], reject: Reject) -> Result<(), Failure> {
        if let (None, Some(row)) = (&self.file, rows.first()) {
            self.file = self.begin(row).map_err(unwritable)?;
        }
        if let Some((_, writer)) = &mut self.file {
            for row in rows {
                // Sheets may order their columns differently.
                if self.names != row.header().names {
                    self.names.clone_from(&row.header().names);
                    writer.write_record(row.reject_header()).map_err(unwritable)?;
                }
                writer.write_record(row.reject(&reject.message)).map_err(unwritable)?;
            }
        }
        self.count += 1;
        if self.listed.len() < LISTED_MAX {
            self.listed.push(reject);
        }
        Ok(())
    }

    fn begin(&self, row: &Row) -> io::Result<Option<(PathBuf, csv::Writer<File>)>> {
        let mut attempts = self.paths.iter().map(|path| create(path).map(|file| (path.clone(), file)));
        let Some(first) = attempts.next() else { return Ok(None) };
        let (path, mut file) = first.or_else(|error| attempts.next().unwrap_or(Err(error)))?;
        io::Write::write_all(&mut file, "\u{feff}".as_bytes())?;
        // Use the input's separator: it decides whether a dot in a number is a decimal point or groups thousands.
        let writer =
            csv::WriterBuilder::new().delimiter(row.header().separator).flexible(true).from_writer(file);
        Ok(Some((path, writer)))
    }

    pub const fn count(&self) -> u64 {
        self.count
    }

    /// Returns the rejects kept in memory, sorted by line, and the path of the file that has all rejects.
    pub fn finish(mut self) -> Result<(Vec<Reject>, Option<PathBuf>), Failure> {
        self.listed.sort_by_key(|reject| reject.line);
        let path = self.file.map(|(path, mut writer)| writer.flush().map(|()| path)).transpose();
        Ok((self.listed, path.map_err(unwritable)?))
    }
}
