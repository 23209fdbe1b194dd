//! Detects files that are deleted while the log is open. Writes to such a file succeed, but are lost at the next start.

use std::io;

use super::Log;
use crate::directory;
use crate::engine::{Disk as _, Engine};

impl<E: Engine> Log<E> {
    /// Checks the files that a restart needs, and returns the first missing one. Call it from a thread that may block.
    pub fn missing_file(&self) -> io::Result<Option<String>> {
        let disk = &self.shared.disk;
        let segments = || self.shared.ends.lock().segments.needed_files();
        for name in directory::FIXED_FILES {
            if !disk.exists(name)? {
                return Ok(Some(name.to_owned()));
            }
        }
        for name in segments() {
            // A missing segment counts only if it is still needed. A concurrent purge may have recycled it.
            if !disk.exists(&name)? && segments().contains(&name) {
                return Ok(Some(name));
            }
        }
        Ok(None)
    }
}
