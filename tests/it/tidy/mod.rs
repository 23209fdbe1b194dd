//! Project rules that neither the compiler nor a linter checks.
//!
//! Invariant: lists of exceptions may only shrink. An unused exception fails its test.

mod circles;
mod documents;
mod edges;
mod features;
mod layout;
mod sources;
mod wording;

use std::path::{Path, PathBuf};
use std::process::Command;

/// The root of the workspace.
fn root() -> PathBuf {
    // Read the variable at run time, not at build time: several checkouts may share one target directory.
    let own = std::env::var_os("CARGO_MANIFEST_DIR").expect("cargo tells where the package lies");
    Path::new(&own).parent().expect("tests/ lies in the workspace").to_path_buf()
}

struct SourceFile {
    /// Path from the root, with forward slashes.
    path: String,
    bytes: Vec<u8>,
}

impl SourceFile {
    /// The file as text, or `None` for pictures and archives.
    fn text(&self) -> Option<&str> {
        std::str::from_utf8(&self.bytes).ok()
    }

    fn is(&self, extension: &str) -> bool {
        Path::new(&self.path).extension().is_some_and(|found| found == extension)
    }
}

/// All files that Git tracks or would add, sorted by path.
fn project_files() -> Vec<SourceFile> {
    let root = root();
    let listing = Command::new("git")
        .args(["ls-files", "--cached", "--others", "--exclude-standard", "-z"])
        .current_dir(&root)
        .output()
        .expect("git lists the files of the project");
    assert!(listing.status.success(), "git ls-files: {}", String::from_utf8_lossy(&listing.stderr));
    let mut files: Vec<SourceFile> = String::from_utf8(listing.stdout)
        .expect("paths are UTF-8")
        .split_terminator('\0')
        // Skip files that cannot be read: Git may still list a file that was deleted from the working tree.
        .filter_map(|path| {
            Some(SourceFile { bytes: std::fs::read(root.join(path)).ok()?, path: path.to_owned() })
        })
        .collect();
    files.sort_by(|a, b| a.path.cmp(&b.path));
    files.dedup_by(|a, b| a.path == b.path);
    assert!(files.len() > 50, "only {} files listed: is this a clone of the project?", files.len());
    files
}

/// Fails with all complaints at once, so that one run shows everything to fix.
fn no_complaints(rule: &str, complaints: &[String]) {
    assert!(complaints.is_empty(), "{rule}\n  {}", complaints.join("\n  "));
}
