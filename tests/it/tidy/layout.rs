//! Rules about the file tree: the names of folders and files, and the size of assets.

use super::{no_complaints, project_files};

/// Names that say nothing about what is inside.
const EMPTY_NAMES: &[&str] = &["util", "utils", "common", "helper", "helpers", "misc", "manager"];

const FILE_BYTES_MAX: usize = 256 * 1024;
const ASSETS: &str = "node/assets/";
const ASSETS_BYTES_MAX: usize = 1024 * 1024;

#[test]
fn no_file_has_a_generic_name() {
    let complaints: Vec<String> = project_files()
        .iter()
        .filter(|file| {
            file.path
                .split('/')
                .map(|part| part.split('.').next().unwrap_or(part))
                .any(|name| EMPTY_NAMES.contains(&name))
        })
        .map(|file| format!("{}: call it by what it does", file.path))
        .collect();
    no_complaints("no drawer for everything:", &complaints);
}

#[test]
fn files_stay_within_their_byte_limits() {
    let files = project_files();
    let mut complaints: Vec<String> = files
        .iter()
        .filter(|file| file.bytes.len() > FILE_BYTES_MAX && !file.path.starts_with(ASSETS))
        .map(|file| format!("{}: {} bytes, at most {FILE_BYTES_MAX}", file.path, file.bytes.len()))
        .collect();
    let assets_bytes: usize =
        files.iter().filter(|file| file.path.starts_with(ASSETS)).map(|file| file.bytes.len()).sum();
    if assets_bytes > ASSETS_BYTES_MAX {
        complaints.push(format!("{ASSETS}: {assets_bytes} bytes together, at most {ASSETS_BYTES_MAX}"));
    }
    no_complaints("every clone carries every file permanently:", &complaints);
}
