//! Copies the photos that the nodes store, on a thread of its own, so that they never delay the log.
//!
//! Invariant: a photo is stored only if it has the hash in its name. Photos of new entries are copied at once. A
//! comparison with a node's disk finds the others: older ones, those of a gap, and those whose copy failed.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bucket::Bucket;
use futures_util::{StreamExt as _, stream};
use http::StatusCode;
use node_client::operator::block_on;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use store::Payload;
use store::backup::LogBatch;
use tally::ids::{AttachmentId, hex};
use tokio::sync::{Notify, mpsc};

use super::{Arguments, nodes};
use crate::attachment_files::{ATTACHMENTS, names};
use crate::cli::backup::attachments::{TRANSFERS_MAX, is_intact};
use crate::cli::backup::log_files::store_file;
use crate::cli::backup::place::Place;
use crate::cli::backup::source::Source;

const PATH: &str = "/api/v1/backup/attachments";
/// Photos that wait for their copy: 3 MiB of ids. A comparison finds those beyond.
const QUEUE_MAX: usize = 100_000;
/// Photos that are taken from the queue together.
const ROUND_MAX: usize = 256;
/// Pause between two comparisons, each of which lists all photos.
const COMPARISON_PAUSE: Duration = Duration::from_mins(1);
/// How long the follower trusts the answer to where the cluster stores photos.
const STORAGE_INTERVAL: Duration = Duration::from_mins(1);

pub(super) struct PhotoCopier {
    queue: mpsc::Sender<AttachmentId>,
    comparison: Arc<Notify>,
    /// When the last warning about a full queue was printed.
    warned_at: Option<Instant>,
}

impl PhotoCopier {
    /// Starts the thread, which begins with a comparison.
    pub(super) fn start(arguments: &Arguments) -> Result<Self, Failure> {
        let (queue, waiting) = mpsc::channel(QUEUE_MAX);
        let copier = Self { queue, comparison: Arc::default(), warned_at: None };
        let comparison = Arc::clone(&copier.comparison);
        let arguments = arguments.clone();
        let work = move || {
            block_on(async {
                tokio::join!(copy_new(&arguments, waiting, &comparison), compare(&arguments, &comparison));
                Ok(())
            })
            .unwrap_or_else(|failure| warn(&failure));
        };
        let thread = std::thread::Builder::new().name("photos".to_owned()).spawn(work);
        thread.map_err(|error| Failure::failed(error.to_string()))?;
        copier.compare();
        Ok(copier)
    }

    pub(super) fn compare(&self) {
        self.comparison.notify_one();
    }

    /// Queues the photos that the entries name.
    pub(super) fn copy_for(&mut self, batch: &LogBatch) {
        for entry in &batch.entries {
            let Payload::Proposal(frame) = &entry.payload else { continue };
            // A newer release may have written the entry.
            let is_queued = store::codec::decode_proposal(frame).is_ok_and(|proposal| {
                let named = cluster::attachments::referenced_by(&proposal.items);
                named.into_iter().all(|id| self.queue.try_send(id).is_ok())
            });
            if !is_queued {
                self.compare();
            }
        }
        if self.queue.capacity() == 0 && self.warned_at.is_none_or(|at| at.elapsed() >= COMPARISON_PAUSE) {
            self.warned_at = Some(Instant::now());
            warn(&Failure::unavailable(text!(
                "lebih dari {QUEUE_MAX} foto menunggu",
                "over {QUEUE_MAX} photos are waiting"
            )));
        }
    }
}

fn warn(failure: &Failure) {
    print_error(&text!(
        "peringatan: sebagian foto belum tersalin, dan dicoba lagi: {failure}",
        "warning: some photos are not copied yet, and are tried again: {failure}"
    ));
}

async fn copy_new(arguments: &Arguments, mut waiting: mpsc::Receiver<AttachmentId>, comparison: &Notify) {
    let mut session: Option<(Session, Instant)> = None;
    let mut bucket = None;
    let mut ids = Vec::new();
    while waiting.recv_many(&mut ids, ROUND_MAX).await > 0 {
        if session.as_ref().is_none_or(|(_, opened)| opened.elapsed() >= STORAGE_INTERVAL) {
            session = Session::open(arguments).ok().map(|session| (session, Instant::now()));
            let before = bucket.take();
            for source in session.iter().flat_map(|(session, _)| &session.sources) {
                bucket = if bucket.is_some() { bucket } else { source.photo_bucket().await };
            }
            if let Some(url) = bucket.as_ref().filter(|_| before.is_none()) {
                print_error(&crate::cli::backup::take::photos_in_bucket(url));
            }
        }
        let is_done = match &session {
            Some((session, _)) => bucket.is_some() || session.copy_all(&ids).await.is_ok(),
            None => false,
        };
        if !is_done {
            comparison.notify_one();
        }
        ids.clear();
    }
}

async fn compare(arguments: &Arguments, comparison: &Notify) {
    // The nodes take turns, because one of them may lack photos.
    for turn in 0_usize.. {
        comparison.notified().await;
        let compared = async { Session::open(arguments)?.compare(turn).await };
        if let Err(failure) = compared.await {
            warn(&failure);
            comparison.notify_one();
        }
        tokio::time::sleep(COMPARISON_PAUSE).await;
    }
}

/// Connections to the nodes and to the backups.
struct Session {
    sources: Vec<Source>,
    /// The node that answered last.
    preferred: Cell<usize>,
    root: PathBuf,
    bucket: Option<Bucket>,
}

fn folder_of(id: AttachmentId) -> String {
    format!("{ATTACHMENTS}/{}/", &hex(&id.0)[..3])
}

impl Session {
    fn open(arguments: &Arguments) -> Result<Self, Failure> {
        Ok(Self {
            sources: nodes::sources(&arguments.operator)?,
            preferred: Cell::new(0),
            root: arguments.dir.clone(),
            bucket: Place::new(&arguments.dir)?.bucket()?,
        })
    }

    /// The body from the first node that has `path`. `None` only if every node says that it lacks it.
    async fn get(&self, path: &str) -> Result<Option<bytes::Bytes>, Failure> {
        let mut outcome = Ok(None);
        let count = self.sources.len();
        let first = self.preferred.get();
        for place in (0..count).map(|step| (first + step) % count) {
            let source = &self.sources[place];
            match source.get(path).await {
                Ok(answer) if answer.status() == StatusCode::OK => {
                    self.preferred.set(place);
                    return Ok(Some(answer.into_body()));
                }
                Ok(answer) if answer.status() == StatusCode::NOT_FOUND => {}
                Ok(answer) => outcome = Err(source.refused(&answer)),
                Err(failure) => outcome = Err(failure),
            }
        }
        outcome
    }

    /// Copies the photos that the backups lack. Tries all, and returns the last failure.
    async fn copy_all(&self, ids: &[AttachmentId]) -> Result<(), Failure> {
        let copies = stream::iter(ids).map(|id| self.copy(*id)).buffer_unordered(TRANSFERS_MAX);
        copies.fold(Ok(()), async |outcome, copied| copied.and(outcome)).await
    }

    async fn copy(&self, id: AttachmentId) -> Result<(), Failure> {
        let name = hex(&id.0);
        let key = folder_of(id) + &name;
        let is_stored = match &self.bucket {
            Some(bucket) => bucket.size(&key).await?.is_some(),
            None => self.root.join(&key).exists(),
        };
        if is_stored {
            return Ok(());
        }
        // No node has a photo that is lost. `restore` counts those.
        let Some(file) = self.get(&format!("{PATH}/{name}")).await? else { return Ok(()) };
        if !is_intact(&name, &file) {
            return Err(Failure::failed(text!(
                "foto {name} tiba dalam keadaan rusak",
                "photo {name} arrived damaged"
            )));
        }
        store_file(self.bucket.as_ref(), &self.root, &key, &file).await
    }

    async fn stored_names(&self, folder: &str) -> Result<BTreeSet<String>, Failure> {
        if let Some(bucket) = &self.bucket {
            return Ok(bucket.entries(folder).await?.files.into_iter().map(|file| file.name).collect());
        }
        let names =
            names(&self.root.join(folder)).map_err(|error| Failure::failed(format!("{folder}: {error}")))?;
        Ok(names.into_iter().collect())
    }

    /// Copies what a node has and the backups lack. Tries all, and returns the last failure.
    async fn compare(&self, turn: usize) -> Result<(), Failure> {
        self.preferred.set(turn % self.sources.len());
        let mut outcome = Ok(());
        let mut after: Option<AttachmentId> = None;
        // A folder can span many pages, and is listed once.
        let mut listed = String::new();
        let mut stored = BTreeSet::new();
        loop {
            let query = after.map(|id| format!("?next={}", hex(&id.0))).unwrap_or_default();
            let page = self.get(&format!("{PATH}{query}")).await?.unwrap_or_default();
            let ids: Vec<AttachmentId> = page.as_chunks::<32>().0.iter().copied().map(AttachmentId).collect();
            if ids.last().copied() <= after {
                return outcome;
            }
            after = ids.last().copied();
            let mut lacking = Vec::new();
            for shard in ids.chunk_by(|left, right| folder_of(*left) == folder_of(*right)) {
                if listed != folder_of(shard[0]) {
                    listed = folder_of(shard[0]);
                    stored = self.stored_names(&listed).await?;
                }
                lacking.extend(shard.iter().filter(|id| !stored.contains(&hex(&id.0))));
            }
            outcome = self.copy_all(&lacking).await.and(outcome);
        }
    }
}
