//! Remembers how far a continuous backup has come that the state does not name: before feature level 11, or if the
//! follower runs 0.5.0.
//!
//! Invariant: the time survives a restart, so a dead follower stays visible. A node that never had a report has none.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use node_setup::durable::{self, Access};
use parking_lot::Mutex;
use tally::ids::LogTime;

const FILE: &str = "FOLLOWED";
const PREFIX: &str = "rakit followed 1 ";
/// The file is written at most this often. After a restart, the lag is overstated by this much until the next report.
const SAVE_INTERVAL: Duration = Duration::from_secs(15);

pub(super) struct BackupProgress {
    path: PathBuf,
    stored: Mutex<Option<LogTime>>,
    /// When the file was written. Held during changes, so that readers of `stored` never wait for the disk.
    saved_at: Mutex<Option<Instant>>,
}

impl BackupProgress {
    /// Reads the file in a data directory. An unreadable one counts as a backup that is behind.
    pub(super) fn open(data: &Path) -> Self {
        let path = data.join(FILE);
        let parse = |bytes: Vec<u8>| {
            let time =
                str::from_utf8(&bytes).ok().and_then(|line| line.strip_prefix(PREFIX)?.strip_suffix('\n'));
            LogTime(time.and_then(|time| time.parse().ok()).unwrap_or(0))
        };
        let stored = durable::read(&path).map_or(Some(LogTime(0)), |bytes| bytes.map(parse));
        Self { path, stored: Mutex::new(stored), saved_at: Mutex::default() }
    }

    /// How far the backup is behind the log time `now`, in milliseconds. `None` if no follower is expected.
    pub(super) fn lag_ms(&self, now: LogTime) -> Option<u64> {
        self.stored.lock().map(|stored| now.0.saturating_sub(stored.0))
    }

    /// Records a report. Of several followers, the one that is furthest counts. May block on the disk.
    pub(super) fn advance(&self, time: LogTime) -> std::io::Result<()> {
        let mut saved_at = self.saved_at.lock();
        let time = self.stored.lock().map_or(time, |stored| stored.max(time));
        *self.stored.lock() = Some(time);
        if saved_at.is_none_or(|at| at.elapsed() >= SAVE_INTERVAL) {
            durable::write(&self.path, format!("{PREFIX}{}\n", time.0).as_bytes(), Access::Everyone)?;
            *saved_at = Some(Instant::now());
        }
        Ok(())
    }

    /// Expects no follower until the next report. Blocks on the disk.
    pub(super) fn forget(&self) -> std::io::Result<()> {
        let mut saved_at = self.saved_at.lock();
        durable::remove(&self.path)?;
        *self.stored.lock() = None;
        *saved_at = None;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_survives_a_restart_until_it_is_forgotten() {
        let data = tempfile::tempdir().unwrap();
        let lag_after_restart = || BackupProgress::open(data.path()).lag_ms(LogTime(9_000));
        assert_eq!(lag_after_restart(), None);
        let progress = BackupProgress::open(data.path());
        progress.advance(LogTime(7_000)).unwrap();
        progress.advance(LogTime(5_000)).unwrap();
        assert_eq!(std::fs::read(data.path().join("FOLLOWED")).unwrap(), b"rakit followed 1 7000\n");
        assert_eq!([progress.lag_ms(LogTime(9_000)), lag_after_restart()], [Some(2_000); 2]);
        durable::write(&data.path().join(FILE), b"rakit followed 1 70", Access::Owner).unwrap();
        assert_eq!(lag_after_restart(), Some(9_000), "a damaged file raises the alarm");
        progress.forget().unwrap();
        assert_eq!([progress.lag_ms(LogTime(9_000)), lag_after_restart()], [None; 2]);
    }
}
