//! The PostgreSQL side of the write benchmark. `postgres.sh` starts the servers and generates the load.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use tokio::process::Command;

/// Names of the two PostgreSQL workloads. `round` returns their rates in this order.
pub(crate) const LOADS: [&str; 2] = ["only inserts", "keeps the sums"];

/// Runs one round on new servers. Returns the forms per second for each of [`LOADS`].
pub(crate) async fn round(parent: &Path, time: Duration, clients: usize, form: &str) -> [f64; 2] {
    let (folder, port) = (tempfile::tempdir_in(parent).unwrap(), kit::ports::free(1).unwrap());
    let mut script = Command::new("bash");
    script.args(["-c", include_str!("postgres.sh"), "postgres.sh"]).arg(folder.path());
    script.args([port.to_string(), time.as_secs().to_string(), clients.to_string(), form.to_owned()]);
    let output = script.stdin(Stdio::null()).output().await.expect("bash starts");
    let rates: Vec<f64> = String::from_utf8_lossy(&output.stdout).lines().flat_map(str::parse).collect();
    let why = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "PostgreSQL failed; make setup installs it: {why}");
    rates.try_into().expect("one rate for each load")
}
