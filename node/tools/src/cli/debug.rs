//! `rakit debug bundle`: collects diagnostics for remote support in one file.
//!
//! Invariant: the bundle holds no key, token, password, account, form or personal name. Its only sources are the ops
//! listeners, the settings (which hold paths to secrets, not the secrets) and a node's log. Account names appear in the
//! log at known positions, and are redacted there.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use api_contract::client::Transport as _;
use bytes::Bytes;
use clap::Subcommand;
use flate2::Compression;
use flate2::write::GzEncoder;
use http::{Request, Response};
use node_client::download::write_failure;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_client::transport::HttpTransport;
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::{settings, text};
use serde_json::json;
use tally::units;
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::process::Command;

/// Timeout of one request. A timeout is recorded in the bundle.
const ANSWER_MAX: Duration = Duration::from_secs(5);
/// Paths requested from each ops listener, and their file names in the bundle.
const ENDPOINTS: [(&str, &str); 5] = [
    ("/api/v1/cluster", "cluster.json"),
    ("/readyz?verbose", "readyz.txt"),
    ("/metrics", "metrics.txt"),
    ("/api/v1/state-hash/points", "state-hash-points.json"),
    ("/api/v1/cluster/epochs", "epochs.json"),
];

/// Limits for the tail of a node's log, in lines and bytes.
const JOURNAL_LINES_MAX: usize = 5_000;
const JOURNAL_BYTES_MAX: u64 = 2 * 1024 * 1024;
/// Text that precedes an account name in a node's log: in the `account` field and in the paths of slow requests.
const BEFORE_ACCOUNTS: [&str; 4] = ["account=", "\"account\":\"", "/accounts/", "/meja/akun/"];

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Collect diagnostics for support in one file, without secrets
    /// | Mengumpulkan data diagnosis dalam satu berkas, tanpa rahasia
    Bundle {
        /// File for the bundle (tar, gzip)
        /// | Berkas hasil (tar, gzip)
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
        /// Settings file of a local node, whose effective settings are included; may be repeated
        /// | Berkas pengaturan simpul di mesin ini, disertakan seperti yang berlaku; boleh berulang
        #[arg(long, value_name = "FILE")]
        config: Vec<PathBuf>,
        /// The systemd unit of the local node; the last lines of its log are included
        /// | Unit systemd yang menjalankan simpul di mesin ini; baris terakhir catatannya disertakan
        #[arg(long, value_name = "UNIT", default_value = "rakit")]
        unit: String,
        #[command(flatten)]
        operator: Operator,
    },
    /// Sample where a running node spends its processor time
    /// | Mengambil sampel pemakaian prosesor simpul yang berjalan
    Profile(super::profile::Arguments),
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    let (out, config, unit, operator) = match verb {
        Verb::Bundle { out, config, unit, operator } => (out, config, unit, operator),
        Verb::Profile(arguments) => return super::profile::run(arguments, output),
    };
    let mut entries = vec![("machine.json".to_owned(), machine())];
    for (position, file) in config.iter().enumerate() {
        let name = format!("settings-{}.toml", position + 1);
        let shown = settings::load(file, &[]).map_err(|failure| failure.to_string());
        let shown = shown.and_then(|loaded| toml::to_string(&loaded).map_err(|error| error.to_string()));
        entries.push((name, shown.unwrap_or_else(|why| why).into_bytes()));
    }
    entries.push(("journal.txt".to_owned(), block_on(async { Ok(journal(unit).await) })?));
    entries.extend(block_on(collect_responses(operator))?);
    let shown = out.display();
    let failed = |error| write_failure(out, &error);
    let packed = pack(&entries).map_err(failed)?;
    durable::write(out, &packed, Access::Owner).map_err(failed)?;
    let names: Vec<&str> = entries.iter().map(|(name, _)| name.as_str()).collect();
    output.answer(&json!({"file": out, "entries": names}), || {
        let count = names.len();
        text!(
            "{shown}: {count} berkas, tanpa rahasia; lihat isinya dengan tar -tzf sebelum dikirim",
            "{shown}: {count} files, no secrets; look with tar -tzf before you send it"
        )
    });
    Ok(())
}

/// Fetches `ENDPOINTS` from each ops listener. A failed request yields its error text instead of a response.
async fn collect_responses(operator: &Operator) -> Result<Vec<(String, Vec<u8>)>, Failure> {
    let (mut entries, transport) = (Vec::new(), operator.transport()?);
    for (position, (_, url)) in operator.endpoints()?.into_iter().enumerate() {
        for (path, name) in ENDPOINTS {
            let bytes = fetch(&transport, &format!("{url}{path}")).await;
            let bytes = bytes.unwrap_or_else(|why| format!("{url}{path}: {why}\n").into());
            entries.push((format!("node-{}/{name}", position + 1), bytes.to_vec()));
        }
    }
    Ok(entries)
}

async fn fetch(transport: &HttpTransport, url: &str) -> Result<Bytes, String> {
    let request = Request::get(url).body(Bytes::new()).map_err(|error| error.to_string())?;
    let answer = tokio::time::timeout(ANSWER_MAX, transport.send(url, request)).await;
    let answer = answer.map_err(|_| text!("tidak ada jawaban", "no answer"))?;
    answer.map(Response::into_body).map_err(|error| error.text)
}

/// The tail of the local node's systemd journal, or the reason why it is unavailable.
async fn journal(unit: &str) -> Vec<u8> {
    let mut command = Command::new("journalctl");
    command.args([format!("--unit={unit}"), format!("--lines={JOURNAL_LINES_MAX}")]);
    // Newest first, so that the limit cuts off the oldest lines.
    command.args(["--reverse", "--no-pager", "--output=short-iso"]);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    let printed = async {
        let mut child = command.spawn()?;
        let mut printed = read(child.stdout.take()).await?;
        printed.extend(read(child.stderr.take()).await?);
        std::io::Result::Ok(printed)
    };
    let printed = match tokio::time::timeout(ANSWER_MAX, printed).await {
        Ok(Ok(printed)) => String::from_utf8_lossy(&printed).into_owned(),
        Ok(Err(error)) => format!("journalctl: {error}"),
        Err(_) => text!("journalctl: tidak ada jawaban", "journalctl: no answer"),
    };
    let lines = printed.lines().rev().map(|line| without_accounts(line) + "\n");
    lines.collect::<String>().into_bytes()
}

async fn read(from: Option<impl AsyncRead + Unpin>) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if let Some(from) = from {
        from.take(JOURNAL_BYTES_MAX).read_to_end(&mut bytes).await?;
    }
    Ok(bytes)
}

fn without_accounts(line: &str) -> String {
    let mut line = line.to_owned();
    for before in BEFORE_ACCOUNTS {
        let mut pieces = line.split(before);
        let mut kept = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let name = piece.find([' ', '/', '"']).unwrap_or(piece.len());
            kept.extend([before, "***", piece.get(name..).unwrap_or_default()]);
        }
        line = kept;
    }
    line
}

/// Describes the local machine: its kernel, cores and memory, and the release of this program.
fn machine() -> Vec<u8> {
    let read = |path: &str| std::fs::read_to_string(path).unwrap_or_default();
    let memory = read("/proc/meminfo").lines().next().unwrap_or_default().to_owned();
    let cores = std::thread::available_parallelism().map_or(0, std::num::NonZero::get);
    let machine = json!({
        "release": env!("CARGO_PKG_VERSION"),
        "kernel": read("/proc/version").trim(),
        "cores": cores,
        "memory": memory,
        "load": read("/proc/loadavg").trim(),
    });
    serde_json::to_vec_pretty(&machine).unwrap_or_default()
}

fn pack(entries: &[(String, Vec<u8>)]) -> std::io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
    for (name, bytes) in entries {
        let mut header = tar::Header::new_gnu();
        header.set_size(units::to_u64(bytes.len()));
        header.set_mode(0o644);
        header.set_cksum();
        archive.append_data(&mut header, format!("rakit-bundle/{name}"), bytes.as_slice())?;
    }
    let mut encoder = archive.into_inner()?;
    encoder.flush()?;
    encoder.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn account_names_are_redacted_from_log_lines() {
        let cases = [
            (
                "INFO api: all pages are rendered anew account=budi",
                "INFO api: all pages are rendered anew account=***",
            ),
            (r#"{"fields":{"account":"budi","left":1}}"#, r#"{"fields":{"account":"***","left":1}}"#),
            (
                "path=\"/api/v1/accounts/budi/reset\" status=200",
                "path=\"/api/v1/accounts/***/reset\" status=200",
            ),
            ("path=\"/meja/akun/budi\" status=200", "path=\"/meja/akun/***\" status=200"),
            ("leader=2", "leader=2"),
        ];
        for (line, expected) in cases {
            assert_eq!(without_accounts(line), expected);
        }
    }
}
