//! Anonymous temporary files for exports, and for uploads that await their virus scan.
//!
//! Invariant: a file is deleted when its last handle closes, even if the process is killed. Nothing else opens it.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use api_reads::ports::{AttachmentError, Content, Scratch, ScratchFile};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use node_setup::failure::Failure;
use tally::units;

const DIRECTORY: &str = "scratch";
const PART_BYTES_MAX: usize = 1024 * 1024;

/// The folder in which anonymous temporary files are created.
#[derive(Debug)]
pub struct ScratchFolder {
    directory: PathBuf,
}

struct AnonymousFile {
    file: Arc<File>,
    size: u64,
}

impl ScratchFolder {
    /// Creates the folder in a data directory. Removes leftovers, which occur on file systems without anonymous files.
    pub fn open(data: &Path) -> Result<Self, Failure> {
        let directory = data.join(DIRECTORY);
        let failed = |error: io::Error| {
            let shown = directory.display();
            Failure::precondition(format!("{shown}: {error}"))
        };
        match std::fs::remove_dir_all(&directory) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(failed(error)),
            Ok(()) | Err(_) => {}
        }
        std::fs::create_dir(&directory).map_err(failed)?;
        Ok(Self { directory })
    }
}

async fn on_disk<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, AttachmentError> {
    let failed = |error: &dyn std::fmt::Display| AttachmentError::Store(error.to_string());
    let done = tokio::task::spawn_blocking(work).await.map_err(|error| failed(&error))?;
    done.map_err(|error| {
        let full = error.kind() == io::ErrorKind::StorageFull;
        if full { AttachmentError::DiskFull } else { failed(&error) }
    })
}

impl Scratch for ScratchFolder {
    fn begin(&self) -> BoxFuture<'_, Result<Box<dyn ScratchFile>, AttachmentError>> {
        Box::pin(async {
            let directory = self.directory.clone();
            let file = on_disk(move || tempfile::tempfile_in(directory)).await?;
            let waiting: Box<dyn ScratchFile> = Box::new(AnonymousFile { file: Arc::new(file), size: 0 });
            Ok(waiting)
        })
    }
}

impl ScratchFile for AnonymousFile {
    fn write(&mut self, bytes: Bytes) -> BoxFuture<'_, Result<(), AttachmentError>> {
        Box::pin(async move {
            let (file, place) = (Arc::clone(&self.file), self.size);
            let length = units::to_u64(bytes.len());
            on_disk(move || file.write_all_at(&bytes, place)).await?;
            self.size = place + length;
            Ok(())
        })
    }
}

impl Content for AnonymousFile {
    fn read(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>> {
        let file = Arc::clone(&self.file);
        let left = usize::try_from(self.size.saturating_sub(offset)).unwrap_or(usize::MAX);
        let length = length.min(PART_BYTES_MAX).min(left);
        Box::pin(on_disk(move || {
            let mut bytes = vec![0; length];
            file.read_exact_at(&mut bytes, offset)?;
            Ok(Bytes::from(bytes))
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn scratch_file_is_readable_without_a_directory_entry() {
        let folder = tempfile::tempdir().unwrap();
        let left_over = folder.path().join(DIRECTORY).join("left-over");
        std::fs::create_dir_all(&left_over).unwrap();
        let scratch = ScratchFolder::open(folder.path()).unwrap();
        let mut waiting = scratch.begin().await.unwrap();
        waiting.write(Bytes::from_static(b"ab")).await.unwrap();
        waiting.write(Bytes::from_static(b"cde")).await.unwrap();
        assert_eq!(waiting.read(1, 3).await.unwrap(), &b"bcd"[..]);
        assert_eq!(waiting.read(3, 100).await.unwrap(), &b"de"[..]);
        assert_eq!(waiting.read(5, 100).await.unwrap(), &b""[..]);
        let names = std::fs::read_dir(folder.path().join(DIRECTORY)).unwrap().count();
        assert_eq!(names, 0, "neither the old one nor this one has a name");
    }
}
