//! Project rules that neither the compiler nor a linter checks.
//!
//! Invariant: lists of exceptions may only shrink. An unused exception fails its test.

mod circles;
mod documents;
mod edges;
mod features;
mod layout;
mod levels;
mod sources;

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

/// The paths that Git tracks or would add. `None` without Git, or outside a clone.
fn tracked_paths() -> Option<Vec<String>> {
    let mut git = Command::new("git");
    git.args(["ls-files", "--cached", "--others", "--exclude-standard", "-z"]).current_dir(root());
    let listing = git.output().ok().filter(|listing| listing.status.success())?;
    let listing = String::from_utf8(listing.stdout).expect("paths are UTF-8");
    Some(listing.split_terminator('\0').map(str::to_owned).collect())
}

/// The paths below `folder`, which is empty or ends with a slash. Leaves out those in `ignored`, which begin with one.
fn paths_below(folder: &str, ignored: &[&str]) -> Vec<String> {
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(root().join(folder)).unwrap().map(Result::unwrap) {
        let path = format!("{folder}{}", entry.file_name().display());
        if path == ".git" || ignored.contains(&format!("/{path}").as_str()) {
            continue;
        }
        if entry.path().is_dir() {
            paths.extend(paths_below(&format!("{path}/"), ignored));
        } else {
            paths.push(path);
        }
    }
    paths
}

/// All files of the project, sorted by path.
fn project_files() -> Vec<SourceFile> {
    let root = root();
    let paths = tracked_paths().unwrap_or_else(|| {
        let ignored = std::fs::read_to_string(root.join(".gitignore")).unwrap();
        paths_below("", &ignored.lines().collect::<Vec<_>>())
    });
    let mut files: Vec<SourceFile> = paths
        .into_iter()
        // Skip files that cannot be read: Git may still list a file that was deleted from the working tree.
        .filter_map(|path| Some(SourceFile { bytes: std::fs::read(root.join(&path)).ok()?, path }))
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
