//! Measures the disk's flush latency at startup.
//!
//! Invariant: the probe ends soon after [`TIME_MAX`]. It writes a file of one block and removes it. If a crash leaves
//! the file behind, the next probe reuses it. If the disk is full, the probe gives no result. The node starts anyway,
//! because it can still vote.

use std::fs::{self, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::time::Duration;

use crate::clock::Stopwatch;

const FILE: &str = "flush-probe";
const BLOCK: [u8; 4096] = [0x5a; 4096];
const ROUNDS: usize = 20;
const FLUSHES: usize = 5;
/// The probe starts no new flush after this time. A flush that has already started still finishes.
const TIME_MAX: Duration = Duration::from_millis(250);

/// Estimates the worst flush time of an otherwise idle disk. Runs a few rounds of flushes, scores each round by its
/// slowest flush, and returns the best score. Stops early once a round's score is at most `enough`. Returns `None` if
/// the disk has no space for one block.
///
/// # Errors
/// Any I/O error other than a full disk.
pub fn slowest_flush(directory: &Path, enough: Duration) -> io::Result<Option<Duration>> {
    let path = directory.join(FILE);
    let measured = measure(&path, enough);
    match fs::remove_file(&path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        Ok(()) | Err(_) => {}
    }
    match measured {
        Err(error) if matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) => {
            Ok(None)
        }
        measured => measured.map(Some),
    }
}

fn measure(path: &Path, enough: Duration) -> io::Result<Duration> {
    let file = OpenOptions::new().create(true).truncate(false).write(true).open(path)?;
    let began = Stopwatch::start();
    let mut best: Option<Duration> = None;
    for _ in 0..ROUNDS {
        let mut slowest = Duration::ZERO;
        for _ in 0..FLUSHES {
            if began.elapsed() >= TIME_MAX {
                // Time is up. Prefer the result of a complete round: this partial round may have missed the slow
                // flushes.
                return Ok(best.unwrap_or(slowest));
            }
            let flush = Stopwatch::start();
            file.write_all_at(&BLOCK, 0)?;
            file.sync_data()?;
            slowest = slowest.max(flush.elapsed());
        }
        best = Some(best.map_or(slowest, |best| best.min(slowest)));
        if slowest <= enough {
            break;
        }
    }
    Ok(best.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probe_measures_flush_and_removes_its_file() {
        let directory = tempfile::tempdir().unwrap();
        assert!(slowest_flush(directory.path(), Duration::ZERO).unwrap().unwrap() > Duration::ZERO);
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 0);
        assert!(slowest_flush(&directory.path().join("nowhere"), Duration::ZERO).is_err());
    }

    #[test]
    fn probe_write_on_full_disk_fails_with_storage_full() {
        // On Linux, every write to this file fails with "no space".
        assert_eq!(
            measure(Path::new("/dev/full"), Duration::ZERO).unwrap_err().kind(),
            io::ErrorKind::StorageFull
        );
    }
}
