//! The PostgreSQL side of the benchmarks. `postgres.sh` starts the servers and generates the load.

use std::ffi::OsStr;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use tokio::process::Command;

/// Names of the two PostgreSQL workloads. `round` returns their rates in this order.
pub(crate) const LOADS: [&str; 2] = ["only inserts", "keeps the sums"];

/// Runs a function of the script on new servers, and returns the two figures that it prints.
async fn run(parent: &Path, words: &[&OsStr]) -> [f64; 2] {
    let (folder, port) = (tempfile::tempdir_in(parent).unwrap(), kit::ports::free(1).unwrap());
    let mut script = Command::new("bash");
    script.args(["-c", include_str!("postgres.sh"), "postgres.sh"]).arg(folder.path());
    script.arg(port.to_string()).args(words).env("LC_ALL", "C");
    let output = script.stdin(Stdio::null()).output().await.expect("bash starts");
    let figures: Vec<f64> = String::from_utf8_lossy(&output.stdout).lines().flat_map(str::parse).collect();
    let why = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "PostgreSQL failed; make setup installs it: {why}");
    figures.try_into().expect("two figures")
}

/// Returns the forms per second for each of [`LOADS`].
pub(crate) async fn round(parent: &Path, time: Duration, clients: usize, form: &str) -> [f64; 2] {
    let (seconds, clients) = (time.as_secs().to_string(), clients.to_string());
    run(parent, &["writes", &seconds, &clients, form].map(OsStr::new)).await
}

/// Returns the seconds that loading a table of forms takes, and those of exporting it.
pub(crate) async fn copy(parent: &Path, regions: &Path, forms: &Path) -> [f64; 2] {
    run(parent, &[OsStr::new("copy"), regions.as_os_str(), forms.as_os_str()]).await
}
