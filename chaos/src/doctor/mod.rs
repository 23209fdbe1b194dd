//! Finds out which faults this machine allows, by injecting each one.
//!
//! Invariants: a probe touches only its own namespaces, cgroups, mounts and children, all named after this process.
//! Every command has a deadline. Guards clean up after a failure too. A missing capability is reported with the reason,
//! never skipped.

mod clock;
mod command;
mod control_group;
mod disk;
mod network;
mod process;
mod report;
mod shutdown;
mod tools;

use std::io;
use std::path::{Path, PathBuf};

pub(crate) use command::run;
pub(crate) use disk::Mount;
pub use report::{Finding, Report};
pub(crate) use shutdown::without_flush;

/// A scratch directory for probes, and a tag for the names of their resources.
struct Scratch {
    folder: tempfile::TempDir,
    /// Short, unique among running processes; at most 9 bytes, so that interface names fit with it.
    tag: String,
}

impl Scratch {
    fn new() -> io::Result<Self> {
        let folder = tempfile::Builder::new().prefix("rakit-doctor-").tempdir()?;
        Ok(Self { folder, tag: format!("rd{}", std::process::id()) })
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn folder(&self, name: &str) -> Result<PathBuf, String> {
        let path = self.path(name);
        std::fs::create_dir_all(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        Ok(path)
    }
}

/// A probe's result: evidence that the fault works, or the reason why it does not.
type ProbeResult = Result<String, String>;

/// One capability.
struct Probe {
    fault: &'static str,
    /// How tests use it.
    purpose: &'static str,
    run: fn(&Scratch) -> ProbeResult,
}

/// Every probe, in the order of the report.
const PROBES: &[&[Probe]] =
    &[network::PROBES, process::PROBES, control_group::PROBES, clock::PROBES, disk::PROBES, tools::PROBES];

/// Runs all probes in sequence. Takes a few seconds.
///
/// # Errors
/// When the temporary directory cannot be created.
pub fn examine() -> io::Result<Report> {
    let scratch = Scratch::new()?;
    let findings = PROBES
        .iter()
        .flat_map(|group| group.iter())
        .map(|probe| {
            let verdict = (probe.run)(&scratch);
            let available = verdict.is_ok();
            let detail = verdict.unwrap_or_else(|why| why);
            Finding { fault: probe.fault, purpose: probe.purpose, available, detail }
        })
        .collect();
    Ok(Report { findings })
}

/// Runs a clean-up closure on drop.
struct Undo<F: FnMut()>(F);

impl<F: FnMut()> Drop for Undo<F> {
    fn drop(&mut self) {
        (self.0)();
    }
}

/// Writes a kernel control file. The error names the file.
fn write_control(path: &Path, text: &str) -> Result<(), String> {
    use std::io::Write as _;
    std::fs::OpenOptions::new()
        .write(true)
        .open(path)
        .and_then(|mut file| file.write_all(text.as_bytes()))
        .map_err(|error| format!("{}: {error}", path.display()))
}
