//! Finds, lists and changes files.

use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

pub fn text(path: &Path) -> &str {
    path.to_str().expect("test paths are UTF-8")
}

/// A file or folder of the project, by its path from the root.
pub fn project(path: &str) -> PathBuf {
    crate::releases::folder().parent().expect("tests/ lies in the workspace").join(path)
}

/// All files below a folder, sorted by path.
pub fn files_below(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<_> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths.into_iter().flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}

/// Copies a node's data and certificates into the folder `to`.
pub fn copy_node(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    let parts = ["data", "tls"].map(|part| from.join(part));
    assert!(std::process::Command::new("cp").arg("-r").args(parts).arg(to).status().unwrap().success());
}

/// Creates or replaces a file without syncing it.
pub fn write_bytes(file: &Path, bytes: &[u8]) {
    File::create(file).unwrap().write_all(bytes).unwrap();
}

pub fn flip_bits(file: &Path, offset: u64, mask: u8) {
    let file = File::options().read(true).write(true).open(file).unwrap();
    let mut byte = [0];
    file.read_exact_at(&mut byte, offset).unwrap();
    file.write_all_at(&[byte[0] ^ mask], offset).unwrap();
}
