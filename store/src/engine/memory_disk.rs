//! An in-memory disk. In a simulated crash, its files and databases revert to their durable state.
//!
//! Invariant: data that is durable by the contract of [`Disk`] survives [`MemoryDisk::crash`]. All other data is lost.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;

use crate::engine::disk::Space;
use crate::engine::memory::MemoryEngine;
use crate::engine::memory_faults::InjectedFault;
use crate::engine::memory_file::File;
use crate::engine::{Direction, Disk, EngineError, OpenMode, Reader};

/// The only file of an in-memory checkpoint. It has the same suffix as shared table files.
const ROWS_FILE: &str = "rows.sst";

#[derive(Debug, Default)]
struct Contents {
    files: BTreeMap<String, File>,
    databases: BTreeMap<String, MemoryEngine>,
    /// Injected faults, by prefix of the database name.
    faults: Vec<(String, InjectedFault)>,
    /// The next sync of a file with this prefix fails.
    failing: Option<String>,
    failed_flush: Option<String>,
}

impl Contents {
    fn with_faults(&self, path: &str, engine: MemoryEngine) -> MemoryEngine {
        let matching = self.faults.iter().filter(|(begin, _)| path.starts_with(begin.as_str()));
        matching.for_each(|(_, fault)| engine.inject(fault.clone()));
        engine
    }
}

/// An in-memory [`Disk`] that can simulate power loss. Clones share the contents.
#[derive(Clone, Debug)]
pub struct MemoryDisk {
    contents: Arc<Mutex<Contents>>,
    space: Arc<Mutex<Space>>,
    owned: Arc<AtomicBool>,
}

#[derive(Debug)]
pub struct MemoryLock {
    owned: Arc<AtomicBool>,
}

impl Drop for MemoryLock {
    fn drop(&mut self) {
        self.owned.store(false, Ordering::Release);
    }
}

fn inside<'a>(path: &'a str, directory: &str) -> Option<&'a str> {
    path.strip_prefix(directory)?.strip_prefix('/')
}

/// Renames `from` and every path inside it.
fn move_tree<T>(paths: &mut BTreeMap<String, T>, from: &str, to: &str) {
    let moved: Vec<_> =
        paths.extract_if(.., |path, _| path == from || inside(path, from).is_some()).collect();
    paths.extend(moved.into_iter().map(|(path, value)| (path.replacen(from, to, 1), value)));
}

fn missing(path: &str) -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, path.to_owned())
}

fn refused(operation: &'static str, path: &str, why: &str) -> EngineError {
    EngineError { operation, message: format!("{path}: {why}") }
}

impl Default for MemoryDisk {
    fn default() -> Self {
        const PLENTY: Space = Space { free_bytes: 1 << 40, total_bytes: 1 << 41 };
        Self { contents: Arc::default(), space: Arc::new(Mutex::new(PLENTY)), owned: Arc::default() }
    }
}

impl MemoryDisk {
    /// Sets the space that the disk reports. Writes still succeed.
    pub fn set_space(&self, space: Space) {
        *self.space.lock() = space;
    }

    pub fn new() -> Self {
        Self::default()
    }

    /// Simulates a power loss: files and databases revert to their durable state. Drop all stores on this disk first.
    pub fn crash(&self) {
        let mut contents = self.contents.lock();
        contents.files.retain(|_, file| file.durable.is_some());
        for file in contents.files.values_mut() {
            *file = File::flushed(file.durable.take().unwrap_or_default());
        }
        contents.databases.values().for_each(MemoryEngine::crash);
    }

    /// Returns an unlocked handle to the same contents. Use it after the previous owner died holding the lock.
    #[must_use]
    pub fn after_power_loss(&self) -> Self {
        Self { contents: Arc::clone(&self.contents), space: Arc::clone(&self.space), owned: Arc::default() }
    }

    /// An independent copy of the durable state, as a power loss would leave it.
    #[must_use]
    pub fn copy(&self) -> Self {
        self.copy_with(&mut |_, _| 0)
    }

    /// Like [`Self::copy`], but keeps some unsynced data. `survivors(path, count)` returns `n`, and the first `n`
    /// writes or bytes survive. For a database, `count` is the number of unsynced writes. For an unsynced file, `count`
    /// is its length in bytes.
    #[must_use]
    pub fn copy_with(&self, survivors: &mut dyn FnMut(&str, usize) -> usize) -> Self {
        let contents = self.contents.lock();
        let faults = contents.faults.clone();
        let mut copy = Contents { faults, ..Contents::default() };
        for (path, file) in &contents.files {
            let kept = if file.durable.as_ref() == Some(&file.content) {
                file.content.len()
            } else {
                survivors(path, file.content.len())
            };
            let Some(content) = file.torn(kept) else { continue };
            copy.files.insert(path.clone(), File::flushed(content));
        }
        for (path, engine) in &contents.databases {
            let pending = engine.pending();
            let kept = if pending == 0 { 0 } else { survivors(path, pending) };
            copy.databases.insert(path.clone(), engine.copy(kept));
        }
        let space = Arc::new(Mutex::new(*self.space.lock()));
        Self { contents: Arc::new(Mutex::new(copy)), space, owned: Arc::default() }
    }

    /// Injects a fault into all current and future databases whose name starts with `begin`.
    pub fn inject_fault(&self, begin: &str, fault: &InjectedFault) {
        let mut contents = self.contents.lock();
        contents.faults.push((begin.to_owned(), fault.clone()));
        let matching = contents.databases.iter().filter(|(path, _)| path.starts_with(begin));
        matching.for_each(|(_, engine)| engine.inject(fault.clone()));
    }

    /// Fails the next sync of any file whose name starts with `begin`.
    pub fn fail_next_file_sync(&self, begin: &str) {
        self.contents.lock().failing = Some(begin.to_owned());
    }

    /// The database at `path`, so that a test can inject a failure into it.
    pub fn database(&self, path: &str) -> Option<MemoryEngine> {
        self.contents.lock().databases.get(path).cloned()
    }

    fn parse_rows(bytes: &[u8]) -> Option<BTreeMap<Vec<u8>, Bytes>> {
        let mut rows = BTreeMap::new();
        let mut rest = bytes;
        while !rest.is_empty() {
            let (key, after) = Self::parse_part(rest)?;
            let (value, after) = Self::parse_part(after)?;
            rows.insert(key.to_vec(), Bytes::copy_from_slice(value));
            rest = after;
        }
        Some(rows)
    }

    fn parse_part(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
        let (length, rest) = bytes.split_first_chunk::<4>()?;
        rest.split_at_checked(usize::try_from(u32::from_be_bytes(*length)).ok()?)
    }
}

impl Disk for MemoryDisk {
    type Engine = MemoryEngine;
    type Lock = MemoryLock;

    fn root(&self) -> &Path {
        Path::new("memory")
    }

    fn lock(&self) -> io::Result<Option<MemoryLock>> {
        let free = !self.owned.swap(true, Ordering::AcqRel);
        self.contents.lock().failed_flush.take_if(|_| free);
        Ok(free.then(|| MemoryLock { owned: Arc::clone(&self.owned) }))
    }

    fn failed_flush(&self) -> Option<String> {
        self.contents.lock().failed_flush.clone()
    }

    fn list(&self, directory: &str) -> io::Result<Vec<String>> {
        let contents = self.contents.lock();
        let paths = contents.files.keys().chain(contents.databases.keys());
        let child = |path: &String| {
            let rest = if directory.is_empty() { Some(path.as_str()) } else { inside(path, directory) }?;
            Some(rest.split('/').next()?.to_owned())
        };
        let mut names: Vec<String> = paths.filter_map(child).collect();
        names.sort();
        names.dedup();
        Ok(names)
    }

    fn exists(&self, path: &str) -> io::Result<bool> {
        let contents = self.contents.lock();
        let mut paths = contents.files.keys().chain(contents.databases.keys());
        Ok(paths.any(|found| found == path || inside(found, path).is_some()))
    }

    fn read(&self, path: &str) -> io::Result<Option<Bytes>> {
        Ok(self.contents.lock().files.get(path).map(|file| Bytes::copy_from_slice(&file.content)))
    }

    fn size(&self, path: &str) -> io::Result<u64> {
        let contents = self.contents.lock();
        let file = contents.files.get(path).ok_or_else(|| missing(path))?;
        Ok(tally::units::to_u64(file.content.len()))
    }

    fn read_at(&self, path: &str, offset: u64, length: usize) -> io::Result<Bytes> {
        let contents = self.contents.lock();
        let file = contents.files.get(path).ok_or_else(|| missing(path))?;
        let first = usize::try_from(offset).map_err(io::Error::other)?;
        // As on a real disk, a read past the end of the file returns fewer bytes, or none.
        let rest = file.content.get(first..).unwrap_or_default();
        Ok(Bytes::copy_from_slice(rest.get(..length).unwrap_or(rest)))
    }

    fn make_directory(&self, _path: &str) -> io::Result<()> {
        Ok(())
    }

    fn write_whole(&self, path: &str, bytes: &[u8]) -> io::Result<()> {
        self.contents.lock().files.insert(path.to_owned(), File::flushed(bytes.to_vec()));
        Ok(())
    }

    fn write_at(&self, path: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let first = usize::try_from(offset).map_err(io::Error::other)?;
        self.contents.lock().files.entry(path.to_owned()).or_default().write(first, bytes);
        Ok(())
    }

    fn sync_file(&self, path: &str) -> io::Result<()> {
        let mut contents = self.contents.lock();
        if contents.failing.take_if(|begin| path.starts_with(begin.as_str())).is_some() {
            contents.failed_flush = Some(format!("flushing {path} failed: injected"));
            contents.files.entry(path.to_owned()).and_modify(|file| file.dirty.clear());
            return Err(io::Error::other("injected"));
        }
        contents.files.get_mut(path).ok_or_else(|| missing(path))?.flush();
        Ok(())
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let mut contents = self.contents.lock();
        move_tree(&mut contents.files, from, to);
        move_tree(&mut contents.databases, from, to);
        Ok(())
    }

    fn duplicate(&self, from: &str, to: &str) -> io::Result<()> {
        let mut contents = self.contents.lock();
        let copies: Vec<(String, File)> = contents
            .files
            .iter()
            .filter_map(|(path, file)| Some((format!("{to}/{}", inside(path, from)?), file.clone())))
            .collect();
        for (path, file) in copies {
            contents.files.insert(path, File::flushed(file.content));
        }
        Ok(())
    }

    fn space(&self) -> io::Result<Space> {
        Ok(*self.space.lock())
    }

    fn reserve(&self, path: &str, _bytes: u64) -> io::Result<()> {
        if !self.exists(path)? {
            self.write_whole(path, b"reserve")?;
        }
        Ok(())
    }

    fn refer(&self, path: &str, other: &Self, other_path: &str) -> io::Result<()> {
        let content = other.read(other_path)?.ok_or_else(|| missing(other_path))?;
        self.write_whole(path, &content)
    }

    fn remove_tree(&self, path: &str) -> io::Result<()> {
        let mut contents = self.contents.lock();
        contents.files.retain(|found, _| found != path && inside(found, path).is_none());
        contents.databases.retain(|found, _| found != path && inside(found, path).is_none());
        Ok(())
    }

    fn open(&self, path: &str, mode: OpenMode) -> Result<MemoryEngine, EngineError> {
        let mut contents = self.contents.lock();
        let found = contents.databases.get(path).cloned();
        if mode == OpenMode::Create {
            if found.is_some() {
                return Err(refused("create", path, "is there already"));
            }
            let engine = contents.with_faults(path, MemoryEngine::default());
            contents.databases.insert(path.to_owned(), engine.clone());
            return Ok(engine);
        }
        if let Some(engine) = found {
            return Ok(engine);
        }
        let rows_path = format!("{path}/{ROWS_FILE}");
        let file = contents.files.get(&rows_path).ok_or_else(|| refused("open", path, "is not there"))?;
        let rows = Self::parse_rows(&file.content).ok_or_else(|| refused("open", path, "is damaged"))?;
        let engine = contents.with_faults(path, MemoryEngine::with_rows(rows));
        if mode == OpenMode::Open {
            contents.databases.insert(path.to_owned(), engine.clone());
        }
        Ok(engine)
    }

    fn checkpoint(&self, engine: &MemoryEngine, path: &str) -> Result<(), EngineError> {
        let mut bytes = Vec::new();
        let mut part = |data: &[u8]| {
            let length = u32::try_from(data.len()).unwrap_or(u32::MAX);
            bytes.extend_from_slice(&length.to_be_bytes());
            bytes.extend_from_slice(data);
        };
        let faults = engine.faults();
        engine.scan(&[], &[0xff; 64], Direction::Forward, &mut |key, value| {
            if !faults.omits(key) {
                part(key);
                part(value);
            }
            std::ops::ControlFlow::Continue(())
        })?;
        self.write_whole(&format!("{path}/{ROWS_FILE}"), &bytes)
            .map_err(|error| refused("checkpoint", path, &error.to_string()))
    }
}
