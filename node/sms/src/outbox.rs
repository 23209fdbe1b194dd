//! Hands answers to `gammu-smsd`'s `files` service.
//!
//! An answer is first written to a staging folder that the daemon ignores. The journal then marks it as answered, and
//! the file is moved into the outbox.
//!
//! Invariant: each answer enters the outbox exactly once, as a complete file. After a crash, staged answers that have
//! the journal's mark are moved to the outbox. Answers without the mark are written again.

use std::collections::BTreeSet;
use std::fs::{self, DirEntry, File};
use std::io::{self, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use node_setup::durable;
use node_setup::failure::Failure;

use super::backlog::Backlog;
use super::inbox::{modified_ms, spool_folder};
use super::state::Answer;
use super::{journal, unusable};

/// Limit for the files in the outbox. Further answers wait in the journal.
const FILES_MAX: u64 = 200_000;
/// Maximum number of files in `error/` that are checked when counting the backlog.
const ERROR_FILES_MAX: usize = 10_000;

/// Gammu's outbox, locked against other gateways.
pub(super) struct Outbox {
    spool: PathBuf,
    path: PathBuf,
    staging: PathBuf,
    is_full: bool,
    _lock: File,
}

/// The file name for an answer. It contains the answer's time in UTC. The daemon sends files in name order, and takes
/// the recipient from the text after the third underscore.
fn name_of(answer: &Answer) -> String {
    let at = i64::try_from(answer.at).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    let time = at.unwrap_or_default().strftime("%Y%m%d_%H%M%S");
    format!("OUTC{time}_{:010}_{}_rakit.txt", answer.number, answer.to.as_str())
}

fn outgoing(folder: &Path) -> impl Iterator<Item = DirEntry> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter(|entry| entry.file_name().as_encoded_bytes().starts_with(b"OUT"))
}

impl Outbox {
    /// Opens the outbox, and moves into it the files that an earlier process staged. `unmarked` lists the answers whose
    /// messages the journal has not marked as answered. Their staged files are deleted instead of moved.
    pub(super) fn open<'a>(
        spool: &Path,
        unmarked: impl Iterator<Item = &'a Answer>,
    ) -> Result<Self, Failure> {
        let path = spool_folder(spool, "outbox")?;
        let (lock, staging) = (journal::lock(&path)?, path.join(".staged"));
        durable::create_directory(&staging).map_err(|error| unusable(&staging, &error))?;
        let unmarked: BTreeSet<String> = unmarked.map(name_of).collect();
        for entry in
            outgoing(&staging).filter(|entry| unmarked.contains(&*entry.file_name().to_string_lossy()))
        {
            fs::remove_file(entry.path()).map_err(|error| unusable(&entry.path(), &error))?;
        }
        let outbox = Self { spool: spool.to_owned(), path, staging, is_full: false, _lock: lock };
        outbox.release()?;
        Ok(outbox)
    }

    /// Whether the outbox had reached its file limit at the last call of [`Self::backlog`].
    pub(super) const fn is_full(&self) -> bool {
        self.is_full
    }

    /// Writes answers durably to a staging folder that `gammu-smsd` ignores. After an error, the process must exit.
    pub(super) fn stage(&self, answers: &[&Answer]) -> Result<(), Failure> {
        let write = |answer: &&Answer| {
            let mut file = File::create(self.staging.join(name_of(answer)))?;
            file.write_all(answer.text.as_bytes()).map(|()| file)
        };
        (answers.iter().map(write).collect::<io::Result<Vec<File>>>())
            .and_then(|files| files.iter().try_for_each(File::sync_data))
            .and_then(|()| durable::sync_directory(&self.staging))
            .map_err(|error| unusable(&self.staging, &error))
    }

    /// Moves all staged files into the outbox. Call it only after the journal has marked their messages as answered.
    pub(super) fn release(&self) -> Result<(), Failure> {
        let moved = fs::read_dir(&self.staging).and_then(|entries| {
            let names = entries.map(|entry| Ok(entry?.file_name())).collect::<io::Result<BTreeSet<_>>>()?;
            names.iter().try_for_each(|name| fs::rename(self.staging.join(name), self.path.join(name)))?;
            durable::sync_directory(&self.path)?;
            durable::sync_directory(&self.staging)
        });
        moved.map_err(|error| unusable(&self.staging, &error))
    }

    /// Counts the answers in the outbox, plus the answers that have failed since the modem's last successful send. The
    /// daemon moves each failed answer to `error/`, so with a blocked SIM card the outbox alone would show no backlog.
    pub(super) fn backlog(&mut self) -> Backlog {
        let mut backlog = Backlog::default();
        let first = outgoing(&self.path).inspect(|_| backlog.add(1, None)).min_by_key(DirEntry::file_name);
        backlog.add(0, first.and_then(|entry| entry.metadata().ok()).as_ref().map(modified_ms));
        self.is_full = backlog.count >= FILES_MAX;
        // Moving a file updates the `ctime` of both the file and the destination folder. So the `ctime` of the `sent/`
        // folder is the time of the last successful send.
        let changed = |file: &fs::Metadata| (file.ctime(), file.ctime_nsec());
        let folder_changed = |name: &str| fs::metadata(self.spool.join(name)).ok().as_ref().map(changed);
        let last_success = folder_changed("sent");
        if folder_changed("error") > last_success {
            let errors = self.spool.join("error");
            let failed = outgoing(&errors).take(ERROR_FILES_MAX).filter_map(|entry| entry.metadata().ok());
            for file in failed.filter(|file| Some(changed(file)) > last_success) {
                backlog.add(1, Some(modified_ms(&file)));
            }
        }
        backlog
    }
}
