//! Generates one export file.
//!
//! The file shows the state as it was when generation started. If generation is abandoned, the partial file is deleted.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use api_contract::dto::roles::DiskState;
use api_contract::limits::WORKBOOK_STATIONS_MAX;
use api_reads::elections;
use api_reads::ports::{AttachmentError, Ports, ScratchFile};
use api_reads::standing::Standing;
use tokio::sync::oneshot;

use super::chunks::{Chunks, Source};
use super::file::{ExportFile, FileWriter, Moment};
use super::order::{Format, Order};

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

/// What a job needs from the cache to begin its file.
pub struct ExportSlot {
    /// The total size of all export files.
    pub(super) disk_usage: Arc<AtomicU64>,
    pub(super) file_sender: oneshot::Sender<Arc<ExportFile>>,
}

impl ExportSlot {
    pub(super) fn begin(self, content: Box<dyn ScratchFile>, moment: Moment) -> FileWriter {
        let writer = FileWriter::new(content, moment, self.disk_usage);
        drop(self.file_sender.send(Arc::clone(&writer.file)));
        writer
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
pub async fn make(ports: Ports, order: Order, slot: ExportSlot) -> Outcome {
    if !has_disk_space(&ports) {
        return Err(Failure::DiskFull);
    }
    let content = ports.scratch.begin().await.map_err(|error| disk_failure(&error))?;
    let source = run_blocking(move || source(&ports, order)).await??;
    let Source { view, standing } = &source;
    let moment = Moment { version: standing.version(), index: view.index(), confirmed: view.confirmed() };
    let chunks = run_blocking(move || Chunks::of(source, order)).await?.map_err(failed)?;
    let mut writer = slot.begin(content, moment);
    let begin_next = |mut chunks: Chunks| tokio::task::spawn_blocking(move || (chunks.next(), chunks));
    // The next chunk is generated while this one is written.
    let mut next = Some(begin_next(chunks));
    while let Some(task) = next {
        let (chunk, chunks) = task.await.map_err(failed)?;
        let (bytes, last) = chunk.map_err(failed)?;
        next = (!last).then(|| begin_next(chunks));
        if !bytes.is_empty() {
            writer.write(bytes.into()).await.map_err(|error| disk_failure(&error))?;
        }
    }
    Ok(writer.finish())
}
