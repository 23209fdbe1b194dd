//! Generates one export file.
//!
//! The file shows the state as it was when generation started. The file's size counts against the disk budget until the
//! file has left the cache and its last download has ended. If generation is abandoned, the partial file is deleted.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use api_contract::dto::roles::DiskState;
use api_contract::limits::WORKBOOK_STATIONS_MAX;
use api_reads::elections;
use api_reads::ports::{AttachmentError, ConfirmationTime, Content, Ports, ScratchFile};
use api_reads::standing::Standing;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use tally::units;

use super::chunks::{Chunks, Source};
use super::order::{Format, Order};

pub struct ExportFile {
    pub(super) content: Box<dyn ScratchFile>,
    pub(super) disk_usage: ExportDiskUsage,
    pub(super) tag: String,
    /// The version of the region's sums in this file.
    pub(super) version: u64,
    pub(super) index: u64,
    pub(super) confirmed: ConfirmationTime,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Failure {
    /// The region does not exist, or the contest does not take place there.
    Missing,
    /// The region has more stations than a workbook may hold.
    TooManyStations,
    /// The client's address has too many exports in progress.
    Crowded,
    /// Too many exports are in progress.
    Overloaded,
    /// The disk budget is used up by files that clients are still downloading.
    Unread,
    /// The file is still being generated; a retry will find it.
    NotYet,
    DiskFull,
    /// The store or the disk failed.
    Failed,
}

pub(super) type Outcome = Result<Arc<ExportFile>, Failure>;

/// One file's disk usage, included in the shared total until dropped.
pub struct ExportDiskUsage {
    bytes: u64,
    all: Arc<AtomicU64>,
}

impl ExportDiskUsage {
    pub(super) fn new(all: &Arc<AtomicU64>) -> Self {
        Self { bytes: 0, all: Arc::clone(all) }
    }

    /// Adds `bytes` to the file's usage and the total.
    pub(super) fn add(&mut self, bytes: u64) {
        self.bytes += bytes;
        self.all.fetch_add(bytes, Ordering::Relaxed);
    }
}

impl Drop for ExportDiskUsage {
    fn drop(&mut self) {
        self.all.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

impl ExportFile {
    /// The file size, in bytes.
    pub const fn size(&self) -> u64 {
        self.disk_usage.bytes
    }

    /// The `ETag`, including its quotes.
    pub fn tag(&self) -> &str {
        &self.tag
    }

    /// The log index of the state that the file shows, and when that state was last confirmed to be current.
    pub const fn moment(&self) -> (u64, ConfirmationTime) {
        (self.index, self.confirmed)
    }
}

impl Content for ExportFile {
    fn read(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>> {
        self.content.read(offset, length)
    }
}

/// Opens a view and reads the export's inputs.
fn source(ports: &Ports, order: Order) -> Result<Source, Failure> {
    let view = ports.queries.local().map_err(failed)?;
    let contest = elections::find(&*view, &order.contest).map_err(failed)?.ok_or(Failure::Missing)?;
    let standing = Standing::read(&*view, order.format.outlet(), &contest, order.region).map_err(failed)?;
    let standing = standing.ok_or(Failure::Missing)?;
    let is_workbook = matches!(order.format, Format::Xlsx | Format::PeopleXlsx);
    if is_workbook && standing.progress().stations() > WORKBOOK_STATIONS_MAX {
        return Err(Failure::TooManyStations);
    }
    Ok(Source { view, standing })
}

fn failed(what: impl std::fmt::Display) -> Failure {
    tracing::warn!(%what, "cannot generate an export");
    Failure::Failed
}

fn disk_failure(error: &AttachmentError) -> Failure {
    match error {
        AttachmentError::DiskFull => Failure::DiskFull,
        AttachmentError::Unknown
        | AttachmentError::Refused(_)
        | AttachmentError::Unavailable(_)
        | AttachmentError::Damaged
        | AttachmentError::Bucket(_)
        | AttachmentError::Store(_) => failed(error),
    }
}

/// Runs store reads and compression on a blocking thread.
async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Failure> {
    tokio::task::spawn_blocking(work).await.map_err(failed)
}

/// Whether this node has enough free disk space for non-essential data. Uploads use the same threshold.
fn has_disk_space(ports: &Ports) -> bool {
    let own = ports.queries.freshness().node;
    let status = ports.operations.status();
    status.nodes.iter().find(|node| node.id == own.0).is_none_or(|node| node.disk == DiskState::Plenty)
}

/// Generates the requested file from the current state.
pub async fn make(ports: Ports, order: Order, mut disk_usage: ExportDiskUsage) -> Outcome {
    if !has_disk_space(&ports) {
        return Err(Failure::DiskFull);
    }
    let mut content = ports.scratch.begin().await.map_err(|error| disk_failure(&error))?;
    let source = run_blocking(move || source(&ports, order)).await??;
    let version = source.standing.version();
    let (index, confirmed) = (source.view.index(), source.view.confirmed());
    let mut chunks = run_blocking(move || Chunks::of(source, order)).await?.map_err(failed)?;
    let mut digest = Sha256::new();
    loop {
        let (back, chunk) = run_blocking(move || {
            let chunk = chunks.next();
            (chunks, chunk)
        })
        .await?;
        chunks = back;
        let (bytes, last) = chunk.map_err(failed)?;
        digest.update(&bytes);
        if !bytes.is_empty() {
            disk_usage.add(units::to_u64(bytes.len()));
            content.write(Bytes::from(bytes)).await.map_err(|error| disk_failure(&error))?;
        }
        if last {
            break;
        }
    }
    let digest = digest.finalize();
    let tag = format!("\"{}\"", hex(digest.get(..16).unwrap_or_default()));
    Ok(Arc::new(ExportFile { content, disk_usage, tag, version, index, confirmed }))
}
