//! The flags that all imports share.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use node_client::client::Client;
use node_client::connection::Connection;
use node_client::output::Output;
use node_client::table_file::TableFile;
use node_import::rejects::Rejects;
use node_setup::failure::Failure;
use node_setup::text;
use table::Shape;

#[derive(Debug, Args)]
pub(super) struct Source {
    /// File to load; may be .gz, and a table may be .xlsx or .ods
    /// | Berkas yang dimuat; boleh .gz, dan tabel boleh .xlsx atau .ods
    #[arg(value_name = "FILE")]
    pub(super) file: PathBuf,
    /// Read only this sheet of the workbook; may be repeated. Default: all sheets with the table's header
    /// | Hanya membaca lembar ini dari buku kerja; boleh diulang. Bawaan: semua lembar dengan judul kolom tabel itu
    #[arg(long = "sheet", value_name = "NAME")]
    sheets: Vec<String>,
    #[command(flatten)]
    pub(super) connection: Connection,
    /// Seconds without any answer before the import gives up
    /// | Detik tanpa satu pun jawaban sebelum impor menyerah
    #[arg(long, value_name = "S", default_value_t = 120)]
    pub(super) patience: u64,
    /// Show what would change, and store nothing
    /// | Menampilkan yang akan berubah, tanpa menyimpan
    #[arg(long)]
    pub(super) dry_run: bool,
}

/// The flags shared by imports that can load a table's valid rows and reject the invalid ones.
#[derive(Debug, Args)]
pub(super) struct TableSource {
    #[command(flatten)]
    pub(super) source: Source,
    /// Load the valid rows even if the file has invalid ones
    /// | Memuat baris yang benar dari berkas yang punya baris salah
    #[arg(long)]
    pub(super) partial: bool,
    /// File for the refused rows; default: next to FILE, ending in .rejects.csv
    /// | Berkas untuk baris yang ditolak; bawaan: di samping FILE, berakhiran .rejects.csv
    #[arg(long, value_name = "FILE")]
    pub(super) rejects: Option<PathBuf>,
}

/// Warns that a file has a header and nothing else. That is no error: a periodic import may start with such a file.
pub(super) fn warn_of_no_rows(file: &TableFile, output: &Output) {
    let name = &file.name;
    output.warn(&text!("{name}: berkas ini tidak punya baris data", "{name}: this file has no rows of data"));
}

impl Source {
    /// Opens the file as a table.
    pub(super) fn table(&self) -> Result<TableFile, Failure> {
        TableFile::open(&self.file)?.with_sheets(&self.sheets)
    }

    /// The path of a file that is no table.
    pub(super) fn without_sheets(&self) -> Result<&Path, Failure> {
        self.sheets.is_empty().then_some(self.file.as_path()).ok_or_else(|| {
            Failure::usage(text!(
                "berkas JSON tidak punya lembar; hapus --sheet",
                "a JSON file has no sheets; remove --sheet"
            ))
        })
    }

    pub(super) fn patience(&self) -> Duration {
        Duration::from_secs(self.patience)
    }

    pub(super) fn client(&self) -> Result<Client, Failure> {
        self.connection.officer_for_master_data(self.patience())
    }
}

impl TableSource {
    pub(super) fn rejects(&self) -> Result<Rejects, Failure> {
        Rejects::new(&self.source.file, self.rejects.as_deref(), self.source.dry_run)
    }

    /// Opens the file and reports the sheets and columns that are ignored.
    pub(super) fn open(&self, shape: &Shape, output: &Output) -> Result<(TableFile, Rejects), Failure> {
        let rejects = self.rejects()?;
        let file = self.source.table()?;
        for note in file.notes(shape) {
            output.note(&note);
        }
        Ok((file, rejects))
    }
}
