//! The `Probe` type, and the scratch resources that probes share.

use std::io;
use std::path::PathBuf;

/// A scratch directory for probes, and a tag for the names of their resources.
pub(super) struct Scratch {
    pub(super) folder: tempfile::TempDir,
    /// A name part that is unique among running processes. At most 9 bytes, so that it fits into interface names.
    pub(super) tag: String,
}

impl Scratch {
    pub(super) fn new() -> io::Result<Self> {
        let folder = tempfile::Builder::new().prefix("rakit-doctor-").tempdir()?;
        Ok(Self { folder, tag: format!("rd{}", std::process::id()) })
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(super) fn folder(&self, name: &str) -> Result<PathBuf, String> {
        let path = self.path(name);
        std::fs::create_dir_all(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        Ok(path)
    }
}

/// A probe's result: evidence that the fault works, or the reason why it does not.
pub(super) type ProbeResult = Result<String, String>;

pub(super) struct Probe {
    pub(super) fault: &'static str,
    pub(super) purpose: &'static str,
    pub(super) run: fn(&Scratch) -> ProbeResult,
}
