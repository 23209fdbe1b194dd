//! Appends entries to the stored log.
//!
//! Invariant: the end of the log moves only after the entries are durable. Each append replaces one open file, so the
//! number of files does not grow with the number of appends, even with a key that cannot delete.

use std::time::Duration;

use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use store::backup::{LogBatch, LogLink};
use tokio::time::timeout;

use crate::catalog::Summary;
use crate::log_files::{Continuation, FileKind, LogFile, LogFolder};
use crate::log_survey::discontinuity;
use crate::medium::Medium;

/// An open file is sealed at this size.
const FILE_BYTES_MAX: usize = 1024 * 1024;
/// It is also sealed after this many writes, or this many bytes in all of them. A versioned bucket keeps each write.
const WRITES_MAX: usize = 300;
const WRITTEN_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Longest wait for the store. The next round then sends the entries again, on another connection.
const STORE_MAX: Duration = Duration::from_secs(30);
/// Longest wait for the removal of an open file. `prune` removes one that stays.
const REMOVAL_MAX: Duration = Duration::from_secs(2);

pub(crate) struct LogWriter<D: Medium> {
    pub(crate) folder: LogFolder<D>,
    /// The content of the open file. Without entries, there is no such file yet.
    batch: LogBatch,
    writes: usize,
    written_bytes: usize,
}

/// An empty batch that follows a full backup.
pub(crate) const fn after_backup(
    epoch: u64,
    previous: LogLink,
    Summary { cluster, log_time }: Summary,
) -> LogBatch {
    LogBatch { cluster, epoch, previous, log_time, entries: Vec::new() }
}

/// The batch that the next entries are added to, if `file` holds `batch`.
fn continued(file: LogFile, batch: LogBatch) -> LogBatch {
    if file.is_sealed() { LogBatch { previous: batch.last(), entries: Vec::new(), ..batch } } else { batch }
}

impl<D: Medium> LogWriter<D> {
    /// Reads the log after the empty `batch`, and continues where it ends or breaks. So damaged entries are fetched
    /// again. The inner error names a file of another history.
    pub(crate) async fn resume(
        folder: LogFolder<D>,
        mut batch: LogBatch,
    ) -> Result<Result<Self, String>, Failure> {
        // A full backup may be newer than the log. The cluster may still have the entries between them.
        if let Some((file, end)) = folder.end().await?
            && end.last().id.index <= batch.last().id.index
        {
            return Ok(Ok(Self::new(folder, continued(file, end))));
        }
        loop {
            let last = batch.last();
            match folder.after(last.id.index).await? {
                Continuation::Batch(file, next)
                    if next.link(last.id.index).is_some_and(|link| link.matches(last)) =>
                {
                    batch = continued(file, next);
                }
                Continuation::Batch(file, _) => {
                    return Ok(Err(discontinuity(&folder.key(file), last.id.index)));
                }
                Continuation::Fault(fault) => {
                    print_error(&text!(
                        "peringatan: {fault}; entrinya diambil lagi",
                        "warning: {fault}; fetching the entries again"
                    ));
                    break;
                }
                Continuation::End | Continuation::Gap(_) => break,
            }
        }
        Ok(Ok(Self::new(folder, batch)))
    }

    const fn new(folder: LogFolder<D>, batch: LogBatch) -> Self {
        Self { folder, batch, writes: 0, written_bytes: 0 }
    }

    /// The newest stored entries. Its last entry and its time are the end of the log.
    pub(crate) const fn batch(&self) -> &LogBatch {
        &self.batch
    }

    /// Stores entries that follow [`Self::batch`].
    pub(crate) async fn append(&mut self, next: &LogBatch) -> Result<(), Failure> {
        if next.entries.is_empty() {
            return Ok(());
        }
        let mut grown = self.batch.clone();
        if grown.entries.is_empty() {
            // The node may know a chain hash that the stored log lacks.
            grown.previous.chain = grown.previous.chain.or(next.previous.chain);
        }
        grown.entries.extend_from_slice(&next.entries);
        grown.log_time = grown.log_time.max(next.log_time);
        let bytes = grown.encode();
        let open = LogFile { first: grown.previous.id.next_index(), kind: FileKind::Open };
        // Readers may ignore an open file beside a sealed one, even a damaged one.
        let is_full = bytes.len() >= FILE_BYTES_MAX
            || self.writes >= WRITES_MAX
            || self.written_bytes + bytes.len() >= WRITTEN_BYTES_MAX
            || self.folder.has_sealed(open.first);
        if !is_full {
            self.write(open, &bytes).await?;
            self.writes += 1;
            self.written_bytes += bytes.len();
            self.batch = grown;
            return Ok(());
        }
        // A write that fails may still arrive, so the next attempt must seal too.
        self.writes = WRITES_MAX;
        let sealed = LogFile { kind: FileKind::Sealed { last: grown.last().id.index }, ..open };
        self.write(sealed, &bytes).await?;
        if !self.batch.entries.is_empty() {
            drop(timeout(REMOVAL_MAX, self.folder.remove(open)).await);
        }
        self.begin(continued(sealed, grown));
        Ok(())
    }

    /// Records that the entries up to a later full backup are lost, and continues after it.
    pub(crate) async fn skip_to(&mut self, next: LogBatch) -> Result<(), Failure> {
        let kind = FileKind::Gap { last: next.last().id.index };
        self.write(LogFile { first: self.batch.last().id.next_index(), kind }, b"1\n").await?;
        self.begin(next);
        Ok(())
    }

    fn begin(&mut self, batch: LogBatch) {
        self.batch = batch;
        self.writes = 0;
        self.written_bytes = 0;
    }

    async fn write(&self, file: LogFile, bytes: &[u8]) -> Result<(), Failure> {
        timeout(STORE_MAX, self.folder.write(file, bytes)).await.map_err(|_| {
            let key = self.folder.key(file);
            Failure::unavailable(text!(
                "{key}: penyimpanan tidak menjawab",
                "{key}: the store does not answer"
            ))
        })?
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use store::backup::BatchEntry;
    use store::{LogId, MemoryDisk, Payload};
    use tally::ids::LogTime;

    use super::*;
    use crate::log_survey::{LogSurvey, surplus};

    type Place = crate::Place<MemoryDisk>;

    fn place() -> Place {
        let disk = MemoryDisk::new();
        disk.store("FORMAT", b"").unwrap();
        Place::on(disk)
    }

    fn backup(index: u64) -> LogBatch {
        after_backup(
            1,
            LogLink::at(LogId { term: 1, index }),
            Summary { cluster: [0; 16], log_time: LogTime(index) },
        )
    }

    async fn folder(place: &Place) -> LogFolder<MemoryDisk> {
        LogFolder::open(place, "1-00000001".parse().unwrap()).await.unwrap()
    }

    async fn resume(place: &Place, index: u64) -> LogWriter<MemoryDisk> {
        LogWriter::resume(folder(place).await, backup(index)).await.unwrap().unwrap()
    }

    /// Appends one entry of `bytes` at a time, up to the index `last`.
    async fn fill(writer: &mut LogWriter<MemoryDisk>, last: u64, bytes: usize) {
        while writer.batch().last().id.index < last {
            let payload = Payload::Proposal(Bytes::from(vec![7; bytes]));
            let entries = vec![BatchEntry { term: 1, payload, state_hash: None }];
            writer.append(&LogBatch { entries, ..writer.batch().clone() }).await.unwrap();
        }
    }

    async fn faults(place: &Place) -> Vec<String> {
        LogSurvey::of(&folder(place).await, &[], true).await.unwrap().faults
    }

    #[tokio::test]
    async fn appends_share_a_file_across_restarts() {
        let place = place();
        fill(&mut resume(&place, 10).await, 20, 10).await;
        // The newest full backup is later than the log.
        let mut writer = resume(&place, 25).await;
        assert_eq!(writer.batch().last().id.index, 20);
        fill(&mut writer, 330, 10).await;
        let files: Vec<_> =
            folder(&place).await.files.into_keys().map(|file| (file.first, file.last())).collect();
        assert_eq!(files, [(11, Some(321)), (322, None)]);
    }

    #[tokio::test]
    async fn damaged_and_missing_files_are_found_and_then_fetched_again() {
        const THIRD: usize = FILE_BYTES_MAX / 3 + 1;
        for is_missing in [false, true] {
            let place = place();
            fill(&mut resume(&place, 10).await, 20, THIRD).await;
            let stored = folder(&place).await;
            let second = LogFile { first: 14, kind: FileKind::Sealed { last: 16 } };
            if is_missing {
                assert!(stored.remove(second).await.unwrap());
            } else {
                stored.write(second, b"rot").await.unwrap();
            }
            assert!(matches!(folder(&place).await.after(13).await.unwrap(), Continuation::Fault(_)));
            assert_eq!(faults(&place).await.len(), 1);
            let mut writer = resume(&place, 10).await;
            assert_eq!(writer.batch().last().id.index, 13);
            fill(&mut writer, 22, THIRD).await;
            assert_eq!(faults(&place).await, [""; 0]);
            assert_eq!(resume(&place, 10).await.batch().last().id.index, 22);
        }
    }

    #[tokio::test]
    async fn entries_of_a_second_follower_count_beside_a_sealed_file() {
        let place = place();
        let [mut first, mut second] = [resume(&place, 10).await, resume(&place, 10).await];
        first.writes = WRITES_MAX;
        fill(&mut first, 11, 10).await;
        fill(&mut second, 13, 10).await;
        assert_eq!(resume(&place, 10).await.batch().last().id.index, 13);
        assert_eq!(surplus(&folder(&place).await, 10).await.unwrap(), []);
        assert_eq!(faults(&place).await, [""; 0]);
        // Its next entry has another payload, as in another history.
        fill(&mut first, 13, 20).await;
        second.writes = WRITES_MAX;
        fill(&mut second, 14, 10).await;
        fill(&mut first, 14, 20).await;
        assert_eq!(faults(&place).await.len(), 1);
    }

    #[tokio::test]
    async fn gap_is_no_fault_and_is_pruned_with_the_backups_before_it() {
        let place = place();
        let mut writer = resume(&place, 10).await;
        fill(&mut writer, 12, 10).await;
        writer.skip_to(backup(30)).await.unwrap();
        fill(&mut writer, 32, 10).await;
        assert_eq!(faults(&place).await, [""; 0]);
        let stored = folder(&place).await;
        assert!(matches!(stored.after(12).await.unwrap(), Continuation::Gap(30)));
        for (oldest, removed) in [(10, &[][..]), (11, &[]), (30, &[11, 13]), (31, &[11, 13])] {
            let files = surplus(&stored, oldest).await.unwrap();
            assert_eq!(files.iter().map(|file| file.first).collect::<Vec<_>>(), removed, "{oldest}");
        }
    }
}
