//! Detects files that are deleted while the log is open. Writes to such a file succeed, but are lost at the next start.

use std::io;

use super::Log;
use super::segments::Appender;
use crate::directory::{self, LOG};
use crate::engine::{Disk as _, Engine};

impl<E: Engine> Log<E> {
    /// Checks the files that a restart needs, and returns the first missing one. Call it from a thread that may block.
    pub fn missing_file(&self) -> io::Result<Option<String>> {
        let disk = &self.shared.disk;
        let segments = || self.shared.ends.lock().segments.as_ref().map(Appender::needed_files);
        for name in directory::FIXED_FILES {
            if !disk.exists(name)? {
                return Ok(Some(name.to_owned()));
            }
        }
        let Some(needed) = segments() else {
            let has_log = disk.list(LOG)?.iter().any(|name| name.strip_suffix(".log").is_some());
            return Ok((!has_log).then(|| format!("{LOG}/*.log")));
        };
        for name in needed {
            // A missing segment counts only if it is still needed. A concurrent purge may have recycled it.
            if !disk.exists(&name)? && segments().is_some_and(|needed| needed.contains(&name)) {
                return Ok(Some(name));
            }
        }
        Ok(None)
    }
}
