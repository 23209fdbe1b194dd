//! Bytes that can be read more than once: in memory, or in a file.

use std::fs::File;
use std::io::{self, BufWriter, Read, Write};
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;

/// Readable bytes, in memory or in a file. Cloning is cheap, and each clone has its own read position.
#[derive(Clone, Debug)]
pub(crate) struct Content {
    storage: Arc<Storage>,
    position: u64,
}

#[derive(Debug)]
enum Storage {
    Memory(Vec<u8>),
    File(File),
}

impl Content {
    pub(crate) fn of_bytes(bytes: Vec<u8>) -> Self {
        Self { storage: Arc::new(Storage::Memory(bytes)), position: 0 }
    }

    pub(crate) fn of_file(file: File) -> Self {
        Self { storage: Arc::new(Storage::File(file)), position: 0 }
    }

    /// Creates an empty `Spool`. It uses memory if `self` is in memory, and a temporary file if `self` is a file.
    /// Content in memory must stay in memory, because a node has no directory for temporary files.
    pub(crate) fn spool(&self, bytes_max: u64) -> io::Result<Spool> {
        let target = match *self.storage {
            Storage::Memory(_) => Target::Memory(Vec::new()),
            Storage::File(_) => Target::File(BufWriter::new(tempfile::tempfile()?)),
        };
        Ok(Spool { target, bytes: 0, bytes_max })
    }

    /// The same bytes, to be read from `position` on.
    pub(crate) fn starting_at(&self, position: u64) -> Self {
        Self { position, ..self.clone() }
    }

    fn size(&self) -> io::Result<u64> {
        match &*self.storage {
            Storage::Memory(bytes) => Ok(bytes.len() as u64),
            Storage::File(file) => Ok(file.metadata()?.len()),
        }
    }
}

impl Read for Content {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = match &*self.storage {
            Storage::Memory(bytes) => {
                let rest = usize::try_from(self.position).ok().and_then(|start| bytes.get(start..));
                rest.unwrap_or_default().read(buffer)?
            }
            Storage::File(file) => file.read_at(buffer, self.position)?,
        };
        self.position += count as u64;
        Ok(count)
    }
}

impl io::Seek for Content {
    fn seek(&mut self, target: io::SeekFrom) -> io::Result<u64> {
        let position = match target {
            io::SeekFrom::Start(position) => Some(position),
            io::SeekFrom::End(offset) => self.size()?.checked_add_signed(offset),
            io::SeekFrom::Current(offset) => self.position.checked_add_signed(offset),
        };
        self.position = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}

/// A writer that collects up to `bytes_max` bytes, in memory or in a file.
pub(crate) struct Spool {
    target: Target,
    bytes: u64,
    bytes_max: u64,
}

enum Target {
    Memory(Vec<u8>),
    File(BufWriter<File>),
}

pub(crate) fn too_large(bytes_max: u64) -> io::Error {
    io::Error::new(io::ErrorKind::FileTooLarge, format!("{} MiB", bytes_max >> 20))
}

impl Spool {
    /// The number of bytes written so far.
    pub(crate) const fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(crate) fn finish(self) -> io::Result<Content> {
        match self.target {
            Target::Memory(bytes) => Ok(Content::of_bytes(bytes)),
            Target::File(file) => Ok(Content::of_file(file.into_inner()?)),
        }
    }
}

impl Write for Spool {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.bytes += bytes.len() as u64;
        if self.bytes > self.bytes_max {
            return Err(too_large(self.bytes_max));
        }
        match &mut self.target {
            Target::Memory(memory) => memory.extend_from_slice(bytes),
            Target::File(file) => file.write_all(bytes)?,
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Writes one row of a converted file, on one line.
pub(crate) fn write_row(rows: &mut RowWriter, cells: &[String]) -> io::Result<()> {
    let cells = cells.iter().map(|cell| cell.replace(['\r', '\n'], " "));
    rows.write_record(cells).map_err(|error| {
        // Preserve the I/O error kind: `FileTooLarge` shows the caller that the size limit was reached.
        let kind =
            if let csv::ErrorKind::Io(error) = error.kind() { error.kind() } else { io::ErrorKind::Other };
        io::Error::new(kind, error)
    })
}

/// Writes the rows of a workbook or a JSON list to a spool as CSV.
pub(crate) type RowWriter = csv::Writer<Spool>;
