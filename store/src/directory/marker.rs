//! The `FORMAT` file, which holds the format version of the data. It is written last when a data directory is created,
//! and read first when one is opened.

use super::{SNAPSHOTS, contents, damaged_file, line, place};
use crate::codec::CodecError;
use crate::engine::Disk;
use crate::error::StoreError;

/// Format version of the data directory. This build writes this version and cannot read newer ones.
pub const DATA_FORMAT: u32 = 1;

pub(super) const FILE: &str = "FORMAT";
const PREFIX: &str = "rakit data format ";

pub(super) fn text() -> Vec<u8> {
    line::write(&format!("{PREFIX}{DATA_FORMAT}"))
}

/// Refuses data that is missing, incomplete, or from a newer release.
pub(crate) fn check<D: Disk>(disk: &D) -> Result<(), StoreError> {
    let dir = place(disk);
    let text = disk.read(FILE).map_err(StoreError::file(format!("reading {FILE} in {dir}")))?;
    let Some(text) = text else {
        let found = contents(disk)?;
        return Err(if found.is_empty() {
            StoreError::Missing { dir }
        } else if found.iter().any(|name| name == SNAPSHOTS) {
            // The snapshots directory is created only after a successful open, and an open needs `FORMAT`. So `FORMAT`
            // has been lost.
            StoreError::FileMissing { dir, file: FILE }
        } else {
            StoreError::Incomplete { dir }
        });
    };
    let number = line::read(&text).and_then(|text| text.strip_prefix(PREFIX)?.parse::<u32>().ok());
    match number {
        Some(1..=DATA_FORMAT) => Ok(()),
        Some(found) if found > DATA_FORMAT => Err(StoreError::Newer { dir, found, known: DATA_FORMAT }),
        Some(_) | None => Err(damaged_file(disk, FILE, CodecError::Checksum)),
    }
}
