//! Anonymous temporary files for exports, and for uploads that await their virus scan.
//!
//! Invariant: a file is deleted when its last handle closes, even if the process is killed. Nothing else opens it.
//! File I/O must not delay the flushes of the Raft log, or block the threads that serve forms.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::Duration;

use api_reads::ports::{AttachmentError, Content, Scratch, ScratchFile};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use node_setup::failure::Failure;
use rustix::fs::{Advice, fadvise};
use tally::units;
use tokio::runtime::Handle;
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::{Instant, sleep_until};

const DIRECTORY: &str = "scratch";
const PART_BYTES_MAX: usize = 1024 * 1024;
/// A file of this age is written to disk, and so is each later part of it. Otherwise the kernel writes thousands of
/// uploads in one burst, and the log's flushes wait behind it. Most files are closed sooner, and never reach the disk.
const WRITEBACK_AGE: Duration = Duration::from_secs(5);

/// The folder in which anonymous temporary files are created.
#[derive(Debug)]
pub struct ScratchFolder {
    directory: PathBuf,
}

struct AnonymousFile {
    /// `None` only while it is dropped.
    file: Option<Arc<File>>,
    size: u64,
    /// When the file reaches `WRITEBACK_AGE`.
    writeback_at: Instant,
    first_writeback: JoinHandle<()>,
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
    let done = spawn_blocking(work).await.map_err(|error| failed(&error))?;
    done.map_err(|error| {
        let full = error.kind() == io::ErrorKind::StorageFull;
        if full { AttachmentError::DiskFull } else { failed(&error) }
    })
}

/// Starts writing the file to disk from `offset` on, and does not wait for the end.
fn start_writeback(file: &File, offset: u64) {
    // This advice also evicts clean pages, so callers pass only a range that they have just written.
    // `sync_file_range` would evict none, but needs unsafe code.
    if let Err(error) = fadvise(file, offset, None, Advice::DontNeed) {
        tracing::debug!(%error, "cannot start the writeback of a temporary file");
    }
}

async fn start_writeback_at(time: Instant, file: Weak<File>) {
    sleep_until(time).await;
    spawn_blocking(move || {
        if let Some(file) = file.upgrade() {
            start_writeback(&file, 0);
        }
    });
}

impl Scratch for ScratchFolder {
    fn begin(&self) -> BoxFuture<'_, Result<Box<dyn ScratchFile>, AttachmentError>> {
        Box::pin(async {
            let directory = self.directory.clone();
            let file = Arc::new(on_disk(move || tempfile::tempfile_in(directory)).await?);
            let writeback_at = Instant::now() + WRITEBACK_AGE;
            let first_writeback = tokio::spawn(start_writeback_at(writeback_at, Arc::downgrade(&file)));
            let waiting: Box<dyn ScratchFile> =
                Box::new(AnonymousFile { file: Some(file), size: 0, writeback_at, first_writeback });
            Ok(waiting)
        })
    }
}

impl AnonymousFile {
    async fn with_file<T: Send + 'static>(
        &self,
        work: impl FnOnce(&File) -> io::Result<T> + Send + 'static,
    ) -> Result<T, AttachmentError> {
        let file = self.file.clone();
        on_disk(move || work(file.as_deref().ok_or(io::ErrorKind::NotFound)?)).await
    }
}

impl Drop for AnonymousFile {
    /// Closes the file on a blocking thread, because closing waits for its writeback and frees its blocks.
    fn drop(&mut self) {
        self.first_writeback.abort();
        if let (Some(file), Ok(runtime)) = (self.file.take(), Handle::try_current()) {
            runtime.spawn_blocking(move || drop(file));
        }
    }
}

impl ScratchFile for AnonymousFile {
    fn write(&mut self, bytes: Bytes) -> BoxFuture<'_, Result<(), AttachmentError>> {
        Box::pin(async move {
            let (place, length) = (self.size, units::to_u64(bytes.len()));
            let is_old = Instant::now() >= self.writeback_at;
            let written = self.with_file(move |file| {
                file.write_all_at(&bytes, place)?;
                if is_old {
                    start_writeback(file, place);
                }
                Ok(())
            });
            written.await?;
            self.size = place + length;
            Ok(())
        })
    }
}

impl Content for AnonymousFile {
    fn read(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>> {
        let left = usize::try_from(self.size.saturating_sub(offset)).unwrap_or(usize::MAX);
        let length = length.min(PART_BYTES_MAX).min(left);
        Box::pin(self.with_file(move |file| {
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

    /// A runtime whose blocking tasks run in order, on one thread.
    fn with_one_blocking_thread(test: impl Future<Output = ()>) {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        runtime.max_blocking_threads(1).thread_keep_alive(Duration::from_hours(1));
        runtime.enable_time().start_paused(true).build().unwrap().block_on(test);
    }

    #[test]
    fn scratch_file_is_closed_on_a_blocking_thread() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().canonicalize().unwrap();
        let open_files = || {
            let links = std::fs::read_dir("/proc/self/fd").unwrap().flatten();
            links.filter(|link| link.path().read_link().is_ok_and(|file| file.starts_with(&path))).count()
        };
        with_one_blocking_thread(async {
            let file = ScratchFolder::open(&path).unwrap().begin().await.unwrap();
            let (release, released) = std::sync::mpsc::channel::<()>();
            spawn_blocking(move || released.recv());
            drop(file);
            assert_eq!(open_files(), 1, "the blocking thread is busy");
            drop(release);
            on_disk(|| Ok(())).await.unwrap();
            assert_eq!(open_files(), 0);
        });
    }

    #[test]
    fn old_file_leaves_no_dirty_pages() {
        const PART: usize = 2 * PART_BYTES_MAX;
        let folder = tempfile::tempdir().unwrap();
        with_one_blocking_thread(async {
            let mut file = ScratchFolder::open(folder.path()).unwrap().begin().await.unwrap();
            file.write(vec![1; PART].into()).await.unwrap();
            sleep_until(Instant::now() + 2 * WRITEBACK_AGE).await;
            file.write(vec![2; PART].into()).await.unwrap();
            assert_eq!(file.read(units::to_u64(PART) - 1, 2).await.unwrap(), &[1, 2][..]);
            drop(file);
            // The kernel counts the dirty bytes of a deleted file for the thread that closes it.
            let counters = on_disk(|| std::fs::read_to_string("/proc/thread-self/io")).await.unwrap();
            assert!(counters.contains("cancelled_write_bytes: 0\n"), "{counters}");
        });
    }
}
