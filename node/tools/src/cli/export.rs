//! `rakit export`: downloads a region's results as a file from any node that responds.
//!
//! Invariant: the output path holds either the complete file or its previous contents.

use std::io::Seek as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, ValueEnum};
use node_client::download::{Download, DownloadError, DownloadRequest, Downloads, write_failure};
use node_client::operator::block_on;
use node_client::output::{Output, progress};
use node_client::target::{Listener, Target};
use node_client::transport::HttpTransport;
use node_setup::failure::Failure;
use node_setup::{durable, text};
use serde_json::json;
use tempfile::NamedTempFile;

#[derive(Debug, Args)]
pub struct Arguments {
    /// The contest
    /// | Kontes
    #[arg(value_name = "ID", value_parser = word)]
    contest: String,
    /// Code of the region; 0 is the nation
    /// | Kode wilayah; 0 berarti seluruh Indonesia
    #[arg(value_name = "REGION", default_value = "0", value_parser = word)]
    region: String,
    /// Kind of file; cdf is NIST SP 1500-100
    /// | Jenis berkas; cdf ialah NIST SP 1500-100
    #[arg(long, value_name = "csv|xlsx|pdf|json|cdf|people-csv|people-xlsx|stations", value_enum, default_value_t = Format::Csv, hide_possible_values = true)]
    format: Format,
    /// File to write, "-" for standard output; default: ID-REGION with the format's extension
    /// | Berkas hasil, "-" untuk keluaran standar; tanpa ini ID-REGION dengan akhiran jenisnya
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(flatten)]
    target: Target,
    /// Seconds to wait for the file before the command gives up
    /// | Detik menunggu berkas itu sebelum menyerah
    #[arg(long, value_name = "S", default_value_t = 300, value_parser = clap::value_parser!(u32).range(1..=86_400))]
    patience: u32,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
enum Format {
    Csv,
    Xlsx,
    Pdf,
    Json,
    Cdf,
    PeopleCsv,
    PeopleXlsx,
    Stations,
}

impl Format {
    const fn ending(self) -> &'static str {
        match self {
            Self::Csv => "csv",
            Self::Xlsx => "xlsx",
            Self::Pdf => "pdf",
            Self::Json => "json",
            Self::Cdf => "cdf.json",
            Self::PeopleCsv => "people.csv",
            Self::PeopleXlsx => "people.xlsx",
            Self::Stations => "stations.csv",
        }
    }
}

/// Validates a value that becomes part of a URL and a file name.
fn word(text: &str) -> Result<String, String> {
    let fits = !text.is_empty() && text.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '-');
    fits.then(|| text.to_owned()).ok_or_else(|| "a-z, 0-9, -".to_owned())
}

struct ExportDownload {
    file: NamedTempFile,
    index: Option<u64>,
    bytes: u64,
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let Arguments { contest, region, format, .. } = arguments;
    let to_standard_output = arguments.output.as_deref() == Some(Path::new("-"));
    if to_standard_output && output.json() {
        return Err(Failure::usage(text!(
            "--json dan --output - tidak dapat bersama",
            "--json and --output - do not go together"
        )));
    }
    let name = format!("{contest}-{region}.{}", format.ending());
    let path = arguments.output.clone().unwrap_or_else(|| PathBuf::from(name));
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty() && !to_standard_output);
    let folder = folder.unwrap_or_else(|| Path::new(".")).to_owned();
    let scratch = if to_standard_output { std::env::temp_dir() } else { folder.clone() };
    let fetched = block_on(fetch(arguments, &scratch))?;
    if to_standard_output {
        return copy_to_stdout(fetched);
    }
    let ExportDownload { file, index, bytes } = fetched;
    let write_failure = |error: std::io::Error| write_failure(&path, &error);
    file.as_file().sync_all().map_err(write_failure)?;
    file.persist(&path).map_err(|error| write_failure(error.error))?;
    durable::sync_directory(&folder).map_err(write_failure)?;
    let shown = path.display();
    output.answer(&json!({"file": path, "index": index, "bytes": bytes}), || {
        let index = index.unwrap_or_default();
        text!("{shown}: {bytes} bita, keadaan indeks {index}", "{shown}: {bytes} bytes, as of index {index}")
    });
    Ok(())
}

/// Copies the file to standard output. A closed pipe is not an error.
fn copy_to_stdout(fetched: ExportDownload) -> Result<(), Failure> {
    let mut file = fetched.file.into_file();
    file.rewind().map_err(|error| Failure::failed(error.to_string()))?;
    match std::io::copy(&mut file, &mut std::io::stdout().lock()) {
        Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
            Err(Failure::failed(error.to_string()))
        }
        Ok(_) | Err(_) => Ok(()),
    }
}

async fn fetch(arguments: &Arguments, folder: &Path) -> Result<ExportDownload, Failure> {
    let (endpoints, ca) = arguments.target.endpoints(Listener::Public)?;
    let Arguments { contest, region, format, .. } = arguments;
    let address = format!("/api/v1/exports/{contest}/{region}.{}", format.ending());
    let patience = Duration::from_secs(u64::from(arguments.patience));
    let downloads = Downloads::new(HttpTransport::new(ca.as_deref())?, endpoints, patience);
    let bar = progress(None);
    let wanted = DownloadRequest { address: &address, tag: None, folder, keep_gzip: false, patience };
    let download = downloads.fetch(wanted, |bytes| bar.inc(bytes)).await;
    bar.finish_and_clear();
    let Download { headers, file, .. } = download.map_err(|missed| match missed {
        DownloadError::Status { detail, .. } => Failure::failed(detail),
        DownloadError::TimedOut(why) => Failure::unavailable(text!(
            "berkasnya tidak datang pada waktunya; terakhir: {why}",
            "the file did not come in time; last: {why}"
        )),
        DownloadError::Failed(failure) => failure,
    })?;
    let index = headers.get("rakit-index").and_then(|index| index.to_str().ok()?.parse().ok());
    let bytes = file.as_file().metadata().map_err(|error| write_failure(folder, &error))?.len();
    Ok(ExportDownload { file, index, bytes })
}
