//! The file that holds the gateway's state.
//!
//! The first line has the version. Each further line is one commit: a checksum, a space, and a JSON list of records.
//! The checksum is the list's CRC-32C in eight hexadecimal digits.
//!
//! Invariant: a commit is read whole or not at all. Only the last one can be torn. A bad checksum before a valid line
//! means damage, and the gateway refuses to start. One process at a time locks the directory.

use std::fs::{self, File, OpenOptions};
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use node_setup::durable;
use node_setup::failure::Failure;
use node_setup::text;

use super::state::{Record, State};
use super::unusable;

const HEADER: &[u8] = b"rakit sms journal 1\n";
/// The file is compacted once it has doubled in size and grown by at least this many bytes.
const GROWTH_BYTES_MIN: usize = 8 * 1024 * 1024;
/// Longest interval between compactions. A compaction removes the texts of finished messages, and those texts contain
/// officers' one-time codes.
const COMPACTION_PERIOD: Duration = Duration::from_hours(1);
const LINE_RECORDS_MAX: usize = 1_000;

/// The open journal of a locked directory.
pub(super) struct Journal {
    directory: PathBuf,
    file: File,
    compacted_at: Instant,
    compacted_bytes: usize,
    appended_bytes: usize,
    _lock: File,
}

/// Locks a directory against other gateways until the file is closed.
pub(super) fn lock(directory: &Path) -> Result<File, Failure> {
    let file = File::open(directory).map_err(|error| unusable(directory, &error))?;
    file.try_lock().map_err(|_| {
        let fault = text!(
            "sedang dipakai `rakit sms` lain; tiap gerbang perlu direktorinya sendiri",
            "another `rakit sms` is using it; each gateway needs its own directory"
        );
        unusable(directory, &fault)
    })?;
    Ok(file)
}

fn line_of(records: &[Record]) -> io::Result<Vec<u8>> {
    let json = serde_json::to_vec(records)?;
    Ok([format!("{:08x} ", crc32c::crc32c(&json)).as_bytes(), &json, b"\n"].concat())
}

/// Returns a line's JSON if the line is complete and its checksum matches.
fn verify_line(line: &[u8]) -> Option<&[u8]> {
    let (stated, json) = line.strip_suffix(b"\n")?.split_at_checked(9)?;
    (stated == format!("{:08x} ", crc32c::crc32c(json)).as_bytes()).then_some(json)
}

fn read(path: &Path) -> io::Result<State> {
    let mut state = State::default();
    let mut file = match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(state),
        opened => BufReader::new(opened?),
    };
    let mut line = Vec::new();
    file.read_until(b'\n', &mut line)?;
    if line != HEADER {
        return Err(io::Error::other(text!(
            "bukan jurnal gerbang SMS rilis ini; pakai rilis yang menulisnya, atau --dir lain",
            "not a journal of this release's SMS gateway; use the release that wrote it, or another --dir"
        )));
    }
    let damaged = |number: u64| {
        io::Error::other(text!(
            "baris {number} rusak; periksa diska, simpan salinan, lalu hapus baris itu (docs/operating/sms.md)",
            "line {number} is damaged; check the disk, keep a copy, then delete that line (docs/operating/sms.md)"
        ))
    };
    let mut torn = None;
    for number in 2..u64::MAX {
        line.clear();
        if file.read_until(b'\n', &mut line)? == 0 {
            break;
        }
        match (verify_line(&line), torn) {
            (None, _) => torn = torn.or(Some(number)),
            (Some(_), Some(torn)) => return Err(damaged(torn)),
            (Some(json), None) => {
                for record in serde_json::from_slice::<Vec<Record>>(json).map_err(|_| damaged(number))? {
                    state.apply(record);
                }
            }
        }
    }
    Ok(state)
}

/// Replaces the journal atomically. Returns the new file and its size.
fn rewrite(directory: &Path, state: &State) -> io::Result<(File, usize)> {
    let draft = directory.join("journal.new");
    let mut file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&draft)?;
    file.write_all(HEADER)?;
    let (mut records, mut bytes) = (state.records().peekable(), HEADER.len());
    while records.peek().is_some() {
        let line = line_of(&records.by_ref().take(LINE_RECORDS_MAX).collect::<Vec<_>>())?;
        file.write_all(&line)?;
        bytes += line.len();
    }
    // End with an empty commit line. Damage to the last data line then cannot be mistaken for a torn write.
    file.write_all(&line_of(&[])?)?;
    file.sync_all()?;
    fs::rename(draft, directory.join("journal"))?;
    durable::sync_directory(directory)?;
    Ok((file, bytes))
}

impl Journal {
    /// Creates the directory if needed, locks it, and reads the state from the journal.
    pub(super) fn open(directory: &Path) -> Result<(Self, State), Failure> {
        if !directory.is_dir() {
            durable::create_directory(directory).map_err(|error| unusable(directory, &error))?;
        }
        let (lock, path) = (lock(directory)?, directory.join("journal"));
        let state = read(&path).map_err(|error| unusable(&path, &error))?;
        // Rewriting removes a torn commit, and flushes any commit that an earlier process wrote but did not flush.
        let (file, compacted_bytes) = rewrite(directory, &state).map_err(|error| unusable(&path, &error))?;
        let (directory, compacted_at) = (directory.to_owned(), Instant::now());
        Ok((Self { directory, file, compacted_at, compacted_bytes, appended_bytes: 0, _lock: lock }, state))
    }

    fn failed(&self, error: &io::Error) -> Failure {
        unusable(&self.directory.join("journal"), error)
    }

    /// Appends records and flushes them. After an error the process must end.
    pub(super) fn commit(&mut self, records: &[Record]) -> Result<(), Failure> {
        if records.is_empty() {
            return Ok(());
        }
        let line = line_of(records).map_err(|error| self.failed(&error))?;
        self.appended_bytes += line.len();
        self.file.write_all(&line).and_then(|()| self.file.sync_data()).map_err(|error| self.failed(&error))
    }

    /// Compacts the file if a compaction is due. All changes to `state` must already be committed.
    pub(super) fn compact_if_due(&mut self, state: &State) -> Result<(), Failure> {
        let is_large = self.appended_bytes > self.compacted_bytes.max(GROWTH_BYTES_MIN);
        if is_large || (self.appended_bytes > 0 && self.compacted_at.elapsed() > COMPACTION_PERIOD) {
            let rewritten = rewrite(&self.directory, state);
            (self.file, self.compacted_bytes) = rewritten.map_err(|error| self.failed(&error))?;
            (self.compacted_at, self.appended_bytes) = (Instant::now(), 0);
        }
        Ok(())
    }
}
