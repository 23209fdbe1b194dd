//! One round of a follower: it stores the next entries, or finds the history that the cluster continues.
//!
//! Invariant: the stored files are the follower's only state, so it may be killed at any time. It appends only to a
//! history whose ends the cluster has. For any other cluster it asks for a full backup, which begins a new history.

use node_setup::failure::Failure;
use node_setup::text;
use store::backup::LogBatch;
use tally::ids::LogTime;

use super::nodes::{Nodes, Reading};
use super::writer::{LogWriter, after_backup};
use crate::catalog::{Catalog, History, HistoryId, Lineage, StoredBackup, parse_backup_name};
use crate::log_files::LogFolder;
use crate::medium::Medium;
use crate::place::Place;
use crate::source::Source;

/// A cluster that lacks the last stored entry for this many rounds is not just slow.
const DOUBTS_MAX: u32 = 5;

pub(crate) enum Step {
    /// These entries are durable. There are none if the backup is current.
    Stored(LogBatch),
    /// The log is open. Its newest full backup has this time.
    Opened(LogTime),
    /// The cluster has purged these entries, and the log goes on after them.
    Gap {
        first: u64,
        last: u64,
    },
    NeedsFullBackup,
    Waiting,
}

pub(crate) enum Setback {
    /// The next round tries again.
    Passing(Failure),
    Final(Failure),
}

impl From<Failure> for Setback {
    fn from(failure: Failure) -> Self {
        Self::Passing(failure)
    }
}

pub(crate) struct Follower<S, D: Medium> {
    pub(crate) nodes: Nodes<S>,
    pub(crate) place: Place<D>,
    writer: Option<LogWriter<D>>,
    /// The cluster and epoch that the nodes have shown last.
    pub(crate) lineage: Option<Lineage>,
    /// The history of the follower's last full backup.
    pub(crate) own: Option<HistoryId>,
    /// The newest full backup whose end the cluster is known to have.
    proved_backup: String,
    doubts: u32,
}

impl<S: Source, D: Medium> Follower<S, D> {
    pub(crate) fn new(sources: Vec<S>, place: Place<D>) -> Self {
        Self {
            nodes: Nodes::new(sources),
            place,
            writer: None,
            lineage: None,
            own: None,
            proved_backup: String::new(),
            doubts: 0,
        }
    }

    /// The history that it writes, and the newest stored entries.
    pub(crate) fn position(&self) -> Option<(HistoryId, &LogBatch)> {
        self.writer.as_ref().map(|writer| (writer.folder.history, writer.batch()))
    }

    /// Forgets the end of the log, so that the next round reads it again.
    pub(crate) fn close(&mut self) {
        self.writer = None;
    }

    pub(crate) const fn keep_room(&mut self, is_beside_node: bool) {
        self.place.is_beside_node = is_beside_node;
        if let Some(writer) = &mut self.writer {
            writer.folder.place.is_beside_node = is_beside_node;
        }
    }

    /// Without `may_open`, a log that cannot go on waits for the full backup that is being taken.
    pub(crate) async fn round(&mut self, may_open: bool) -> Result<Step, Setback> {
        let reading = self.nodes.read(self.writer.as_ref().map(LogWriter::batch)).await;
        self.doubts = if matches!(reading, Reading::Behind(_)) { self.doubts + 1 } else { 0 };
        let has_entries = matches!(&reading, Reading::Entries(batch) if !batch.entries.is_empty());
        if has_entries && !self.has_newest_backup().await? {
            self.close();
        }
        let lineage = match (reading, &mut self.writer) {
            (Reading::Entries(batch), Some(writer)) => {
                writer.append(&batch).await?;
                return Ok(Step::Stored(batch));
            }
            (Reading::Failed(why), _) => return Err(Failure::unavailable(why).into()),
            (Reading::Behind(_), _) if self.doubts < DOUBTS_MAX => return Ok(Step::Waiting),
            (Reading::Entries(_), None) => return Ok(Step::Waiting),
            (
                Reading::Break(lineage)
                | Reading::Behind(lineage)
                | Reading::LaterEpoch(lineage)
                | Reading::Other(lineage),
                _,
            ) => lineage,
        };
        self.lineage = Some(lineage);
        if may_open { self.open(lineage).await } else { Ok(Step::Waiting) }
    }

    /// Whether the cluster has the end of the open history's newest full backup. A clone may have added one since the
    /// log was opened.
    async fn has_newest_backup(&mut self) -> Result<bool, Setback> {
        let Some((id, batch)) = self.position() else { return Ok(true) };
        let lineage = Lineage { cluster: batch.cluster, epoch: batch.epoch };
        let backups = self.place.files("backups").await?.into_iter().filter_map(|(file, _)| {
            let name = file.strip_suffix(".manifest")?;
            let (history, link) = parse_backup_name(name, None);
            (history == id).then(|| StoredBackup { id: name.to_owned(), link, summary: None })
        });
        let newest = backups.max_by_key(|backup| backup.link.id.index);
        let Some(newest) = newest.filter(|backup| backup.id != self.proved_backup) else { return Ok(true) };
        let name = newest.id.clone();
        let catalog =
            Catalog { histories: [(id, History { backups: vec![newest], ..History::new(id) })].into() };
        let is_continued = self.continued(&catalog, lineage, Some(id)).await?.is_some();
        if is_continued {
            self.proved_backup = name;
        }
        Ok(is_continued)
    }

    async fn open(&mut self, lineage: Lineage) -> Result<Step, Setback> {
        let mut place = self.place.afresh()?;
        place.fetch_manifests().await?;
        let before = self.writer.take();
        if !place.has_format_file() {
            return Ok(Step::NeedsFullBackup);
        }
        let directory = place.open().await?;
        let catalog = place.catalog(&directory).await?;
        let Some(history) = self.continued(&catalog, lineage, self.own).await? else {
            return Ok(Step::NeedsFullBackup);
        };
        let newest = history.backups.last().and_then(|backup| Some((backup.link, backup.summary?)));
        let Some((link, summary)) = newest else { return Ok(Step::NeedsFullBackup) };
        let start = after_backup(lineage.epoch, link, summary);
        if let Some(mut writer) = before.filter(|writer| writer.folder.history == history.id) {
            // The cluster has this history's end, but could not continue its log.
            let (first, last) = (writer.batch().end() + 1, link.id.index);
            let step = if last >= first {
                writer.skip_to(start).await.map(|()| Step::Gap { first, last })?
            } else {
                Step::NeedsFullBackup
            };
            self.writer = Some(writer);
            return Ok(step);
        }
        place.raise_format().await?;
        let resumed = LogWriter::resume(LogFolder::open(&self.place, history.id).await?, start).await?;
        self.writer = Some(resumed.map_err(|why| {
            Failure::failed(text!("{why}; pakai direktori lain", "{why}; use another directory"))
        })?);
        Ok(Step::Opened(summary.log_time))
    }

    /// The history that a node proves to continue. A slow node cannot, so all are asked.
    async fn continued<'a>(
        &self,
        catalog: &'a Catalog,
        lineage: Lineage,
        own: Option<HistoryId>,
    ) -> Result<Option<&'a History>, Setback> {
        let mut outcome = Err(Failure::unavailable(String::new()));
        for source in self.nodes.in_turn() {
            match source.standing(lineage, catalog).await {
                Ok(standing) => {
                    standing.refuse_other_cluster(catalog).map_err(Setback::Final)?;
                    if let Some(history) = standing.continued(catalog, own) {
                        return Ok(Some(history));
                    }
                    outcome = Ok(None);
                }
                Err(failure) => outcome = outcome.or(Err(failure)),
            }
        }
        Ok(outcome?)
    }
}
