//! Reads the inbox of `gammu-smsd`'s `files` service.
//!
//! A file is named `IN<date>_<time>_<serial>_<sender>_<part>.txt`. The daemon writes each file in place, one per part
//! of a concatenated SMS. The time in the name has no zone, so it is used to order messages but is not sent to the
//! cluster.
//!
//! Invariant: a file is read only after it has stopped changing, and the same sender's later files wait until then. The
//! directory is listed again only after all files of the previous listing were tried.

use std::cmp::Reverse;
use std::collections::{BTreeSet, VecDeque};
use std::fs::{self, File, Metadata};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, UNIX_EPOCH};

use jiff::civil::DateTime;
use node_setup::failure::Failure;
use node_setup::text;
use rustix::fs::Access;
use tally::units;

use super::backlog::Backlog;
use super::log::Warnings;
use super::messages::Message;
use super::sender::Sender;
use super::state::{Identity, Route, is_within};
use super::{now_ms, unusable};

/// Maximum number of file names in one listing of the inbox. If there are more files, the oldest are listed.
const NAMES_MAX: usize = 200_000;
/// Maximum number of messages that are read and committed together.
const BATCH_MAX: usize = 256;
/// Minimum interval between two listings of the inbox directory. After a slow listing, the interval is longer.
const LISTING_PAUSE: Duration = Duration::from_millis(200);
/// How long a file must be unchanged before it is read. An empty file waits longer, because the daemon may have
/// stalled.
const SETTLE_MS: u64 = 1_000;
const EMPTY_SETTLE_MS: u64 = 60_000;
/// Maximum number of messages checked when searching for the message that a part belongs to.
const CANDIDATES_MAX: usize = 64;
/// Maximum number of bytes read from one file. The longest text that a node accepts fits within this limit, even in
/// UTF-16.
const FILE_BYTES_MAX: u64 = 4_096;

/// The fields of a file's name. The parts of a message share sender and serial, but each has its own time.
#[derive(Eq, Ord, PartialEq, PartialOrd)]
struct FileName<'a> {
    sender: &'a str,
    serial: &'a str,
    part: u32,
    /// Seconds on the SMS centre's clock.
    time: i64,
    whole: &'a str,
}

/// The files of one message, in the order of its parts.
pub(super) struct Files {
    sender: Sender,
    names: Vec<String>,
}

/// The inbox directory. Tracks which files from the latest directory listing are still unread.
pub(super) struct Inbox {
    path: PathBuf,
    unread: VecDeque<Files>,
    listed_at: u64,
    next_listing: Instant,
    /// Counts the messages of the current directory listing that were skipped: those that are unreadable, and those
    /// from a sender in `deferred`. A sender is in `deferred` if one of its files is still changing.
    skipped: Backlog,
    deferred: BTreeSet<Sender>,
    warnings: Warnings,
}

impl<'a> FileName<'a> {
    fn parse(whole: &'a str) -> Option<Self> {
        let stem = whole.strip_suffix(".txt").or_else(|| whole.strip_suffix(".bin"))?.strip_prefix("IN")?;
        let (stem, part) = stem.rsplit_once('_')?;
        let mut fields = stem.splitn(4, '_');
        let time = DateTime::strptime("%Y%m%d%H%M%S", [fields.next()?, fields.next()?].concat());
        let time = time.map_or(0, |time| time.duration_since(DateTime::ZERO).as_secs());
        let (serial, sender) = (fields.next()?, fields.next()?);
        Some(Self { sender, serial, part: part.parse().ok()?, time, whole })
    }
}

/// Groups files that have the same sender and serial number into messages. `files` must be sorted by part number.
///
/// The time in a file's name is not enough for this, because a later part can have an earlier time. But the daemon
/// writes a message's parts in order and without a pause. So part N is joined to the part N - 1 that was written most
/// recently before it. If several candidates have the same modification time, the times in the names decide: the
/// nearest earlier one wins.
fn join_parts<'a>(files: &[FileName<'a>], written_ms: impl Fn(&str) -> u64) -> Vec<Vec<&'a str>> {
    let mut messages: Vec<Vec<&str>> = Vec::new();
    let (mut ends, mut previous) = (BTreeSet::<(u64, i64, usize)>::new(), None);
    let has_parts = files.last().is_some_and(|file| file.part > 0);
    for parts in files.chunk_by(|one, other| one.part == other.part) {
        let part = parts.first().map(|file| file.part);
        let mut open = std::mem::take(&mut ends);
        if part.and_then(|part| part.checked_sub(1)) != std::mem::replace(&mut previous, part) {
            open.clear();
        }
        for file in parts {
            let written = if has_parts { written_ms(file.whole) } else { 0 };
            let near = open.range(..=(written, i64::MAX, usize::MAX)).rev().take(CANDIDATES_MAX);
            let end =
                near.min_by_key(|(at, time, _)| (Reverse(*at), *time > file.time, time.abs_diff(file.time)));
            let end = end.or_else(|| open.first()).copied().and_then(|end| open.take(&end));
            let index = end.map_or(messages.len(), |(_, _, index)| index);
            match messages.get_mut(index) {
                Some(names) => names.push(file.whole),
                None => messages.push(vec![file.whole]),
            }
            ends.insert((written, file.time, index));
        }
    }
    messages
}

/// Checks that a folder of the spool exists, and that the gateway may change it.
pub(super) fn spool_folder(spool: &Path, name: &str) -> Result<PathBuf, Failure> {
    let path = spool.join(name);
    let access = rustix::fs::access(path.join("."), Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK);
    access.map_err(|error| {
        let fault = text!(
            "{error}; --gammu harus berisi inbox/ dan outbox/ milik gammu-smsd, yang boleh ditulis pengguna ini",
            "{error}; --gammu must hold gammu-smsd's inbox/ and outbox/, and this user must be able to write to them"
        );
        unusable(&path, &fault)
    })?;
    Ok(path)
}

/// When a file was last written, in milliseconds since 1970.
pub(super) fn modified_ms(metadata: &Metadata) -> u64 {
    metadata.modified().ok().and_then(|at| at.duration_since(UNIX_EPOCH).ok()).map_or(0, units::millis)
}

/// Decodes a file in gammu's `unicode` or `standard` format. A `unicode` file may end with a NUL followed by garbage.
fn decode(bytes: &[u8]) -> String {
    // A byte order mark overrides UTF-8.
    let (text, ..) = encoding_rs::UTF_8.decode(bytes);
    text.split('\0').next().unwrap_or_default().to_owned()
}

impl Inbox {
    pub(super) fn open(spool: &Path) -> Result<Self, Failure> {
        Ok(Self {
            path: spool_folder(spool, "inbox")?,
            unread: VecDeque::new(),
            listed_at: 0,
            next_listing: Instant::now(),
            skipped: Backlog::default(),
            deferred: BTreeSet::new(),
            warnings: Warnings::default(),
        })
    }

    /// Whether the latest listing of the inbox directory has files that still wait to be read.
    pub(super) fn has_unread(&self) -> bool {
        !self.unread.is_empty()
    }

    fn warn(&mut self, kind: &'static str, name: &str, fault: &dyn std::fmt::Display) {
        self.warnings.warn(kind, &format!("{}/{}: {fault}", self.path.display(), name.escape_debug()));
    }

    fn names(&self) -> io::Result<BTreeSet<String>> {
        let mut names = BTreeSet::new();
        for entry in fs::read_dir(&self.path)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with("IN") && entry.file_type().is_ok_and(|kind| kind.is_file()) {
                names.insert(name);
            }
            if names.len() > NAMES_MAX {
                names.pop_last();
            }
        }
        Ok(names)
    }

    fn list(&mut self) {
        let began = Instant::now();
        (self.listed_at, self.skipped, self.deferred) = (now_ms(), Backlog::default(), BTreeSet::new());
        let names = self.names().inspect_err(|error| self.warn("list", "", error)).unwrap_or_default();
        let mut files = Vec::new();
        for name in &names {
            if let Some(file) = FileName::parse(name) {
                files.push(file);
            } else {
                let fault = text!(
                    "bukan berkas SMS; atur InboxFormat = unicode di gammu-smsdrc",
                    "not the file of an SMS; set InboxFormat = unicode in gammu-smsdrc"
                );
                self.warn("name", name, &fault);
                self.skipped.add(1, self.since(name));
            }
        }
        files.sort_unstable();
        let mut unread = Vec::new();
        for files in files.chunk_by(|one, other| (one.sender, one.serial) == (other.sender, other.serial)) {
            let sender = Sender::parse(files.first().map_or("", |first| first.sender));
            for names in join_parts(files, |name| self.since(name).unwrap_or(0)) {
                let names = names.into_iter().map(str::to_owned).collect();
                unread.push(Files { sender: sender.clone(), names });
            }
        }
        unread.sort_unstable_by(|one, other| one.names.cmp(&other.names));
        self.unread = unread.into();
        self.next_listing = began + (began.elapsed() * 5).max(LISTING_PAUSE);
    }

    fn since(&self, name: &str) -> Option<u64> {
        fs::metadata(self.path.join(name)).ok().as_ref().map(modified_ms)
    }

    /// Reads a message, or returns `None` if one of its files may still change. File ages are measured at the time of
    /// the directory listing. If a file was new then, the daemon may have written another part of the message after the
    /// listing.
    fn read(&self, files: &Files) -> io::Result<Option<Message>> {
        let (mut texts, mut arrived_at) = (Vec::new(), None);
        for name in &files.names {
            let (file, mut bytes) = (File::open(self.path.join(name))?, Vec::new());
            (&file).take(FILE_BYTES_MAX).read_to_end(&mut bytes)?;
            let (text, modified) = (decode(&bytes), modified_ms(&file.metadata()?));
            let settle_ms = if text.is_empty() { EMPTY_SETTLE_MS } else { SETTLE_MS };
            let is_recent = (self.listed_at..=now_ms()).contains(&modified);
            if is_recent || is_within(modified, self.listed_at, settle_ms) {
                return Ok(None);
            }
            texts.push(text);
            arrived_at.get_or_insert(modified);
        }
        // Derive the identity only from the file of the message's first part. That file is removed last, so it may be
        // the only one left after a crash.
        let identity = |(name, text): (&String, &String)| Identity::of(&["gammu", name, text]);
        Ok(files.names.first().zip(texts.first()).map(identity).map(|identity| Message {
            identity,
            route: Route::Gammu,
            sender: files.sender.clone(),
            text: texts.concat(),
            // Use the file's modification time, because the time in its name has no zone.
            sent_at: arrived_at,
            segment: None,
        }))
    }

    /// The next messages, oldest first. Their files must be removed before the next call.
    pub(super) fn take(&mut self) -> Vec<(Message, Files)> {
        if self.unread.is_empty() && Instant::now() >= self.next_listing {
            self.list();
        }
        let mut messages = Vec::new();
        for files in self.unread.drain(..self.unread.len().min(BATCH_MAX)).collect::<Vec<_>>() {
            let first = files.names.first().cloned().unwrap_or_default();
            match if self.deferred.contains(&files.sender) { Ok(None) } else { self.read(&files) } {
                Ok(Some(message)) => messages.push((message, files)),
                Ok(None) => {
                    self.skipped.add(1, None);
                    self.deferred.insert(files.sender);
                }
                Err(error) => {
                    self.warn("read", &first, &error);
                    self.skipped.add(1, self.since(&first));
                }
            }
        }
        messages
    }

    /// Removes the files of a message that is in the journal. The first part's file is removed last.
    pub(super) fn remove(&mut self, files: &Files) {
        for name in files.names.iter().rev() {
            if let Err(error) = fs::remove_file(self.path.join(name)) {
                return self.warn("remove", name, &error);
            }
        }
    }

    /// Counts the messages from the last directory listing that are still in the inbox.
    pub(super) fn backlog(&self) -> Backlog {
        let mut backlog = self.skipped;
        let oldest = self.unread.front().and_then(|files| self.since(files.names.first()?));
        backlog.add(self.unread.len(), oldest);
        backlog
    }
}
