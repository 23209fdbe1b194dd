//! Checks whether a restore would reach the end of the follower's log.
//!
//! Invariant: the verdict comes from the stored files. Each check looks for every file that the restore needs. Their
//! bytes are read again as often as a budget allows; in a bucket, only by the next full backup.

use std::collections::{BTreeMap, BTreeSet};

use node_setup::failure::{Exit, Failure};
use node_setup::text;
use store::backup::{BackupDirectory, LogLink, object_path};

use crate::catalog::{HistoryId, StoredBackup};
use crate::injected::Bug;
use crate::log_files::{Continuation, LogFile, LogFolder, missing};
use crate::log_survey::{discontinuity, gap_line};
use crate::medium::Medium;
use crate::place::Place;
use crate::point::failed;

/// The bytes that a check reads on average.
const BUDGET_BYTES: u64 = 64 * 1024 * 1024;

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Verdict {
    Restorable,
    /// A full backup and the log, fetched again, repair it.
    Broken(String),
    /// It needs an operator, or a store that answers.
    Blocked(String),
    /// The log is still being fetched.
    Unsettled,
}

/// What was read since the last pass began.
#[derive(Default)]
pub(crate) struct Checker {
    base: String,
    objects: BTreeSet<[u8; 32]>,
    /// Sealed files and their last entries.
    log_files: BTreeMap<LogFile, LogLink>,
    unpaid_bytes: u64,
}

impl Checker {
    pub(crate) async fn check<D: Medium>(
        &mut self,
        place: &mut Place<D>,
        history: HistoryId,
        end: LogLink,
    ) -> Verdict {
        if Bug::UncheckedFollower.is_injected() {
            return Verdict::Restorable;
        }
        self.unpaid_bytes = self.unpaid_bytes.saturating_sub(BUDGET_BYTES);
        let verdict = self.judge(place, history, end).await.unwrap_or_else(|Failure { exit, text }| {
            if exit == Exit::Unavailable { Verdict::Blocked(text) } else { Verdict::Broken(text) }
        });
        if matches!(verdict, Verdict::Broken(_)) {
            *self = Self::default();
        }
        verdict
    }

    async fn judge<D: Medium>(
        &mut self,
        place: &mut Place<D>,
        id: HistoryId,
        end: LogLink,
    ) -> Result<Verdict, Failure> {
        let directory = place.open().await?;
        let catalog = place.catalog(&directory).await?;
        let history = catalog.history(id)?;
        let none = || {
            Failure::failed(text!(
                "riwayat {id} tidak punya cadangan penuh",
                "history {id} has no full backup"
            ))
        };
        let base = history.backups.last().ok_or_else(none)?;
        if self.base != base.id || (self.unpaid_bytes == 0 && place.bucket.is_none()) {
            *self = Self { base: base.id.clone(), ..Self::default() };
        }
        self.check_objects(place, &directory, base).await?;
        place.settings(id).await?;
        if end.id.index < base.link.id.index {
            return Ok(Verdict::Unsettled);
        }
        if !self.check_log(&LogFolder::open(place, id).await?, base.link, end).await? {
            return Ok(Verdict::Unsettled);
        }
        Ok(match (catalog.rivalry(), &catalog.heads()[..]) {
            (Some(rivalry), _) => Verdict::Blocked(rivalry),
            (None, [head]) if head.id != id => {
                let head = head.describe();
                Verdict::Blocked(text!(
                    "pemulihan akan memakai riwayat {head}, bukan {id}",
                    "a restore would take history {head}, not {id}"
                ))
            }
            (None, _) => Verdict::Restorable,
        })
    }

    async fn check_objects<D: Medium>(
        &mut self,
        place: &Place<D>,
        directory: &BackupDirectory<D>,
        base: &StoredBackup,
    ) -> Result<(), Failure> {
        for object in &directory.manifest(&base.id).map_err(failed)?.objects {
            let key = object_path(&object.sha256);
            let mut is_intact = place.size(&key).await? == Some(object.size);
            if is_intact && place.bucket.is_none() && self.objects.insert(object.sha256) {
                self.unpaid_bytes += object.size;
                is_intact = directory.fault(object).map_err(failed)?.is_none();
            }
            if !is_intact {
                return Err(Failure::failed(text!(
                    "{key} tidak ada atau rusak",
                    "{key} is missing or damaged"
                )));
            }
        }
        Ok(())
    }

    /// Follows the log from the entry `link` to `end`, and on to its last file. Returns `false` if it breaks only
    /// after `end`, where the follower is fetching it again.
    async fn check_log<D: Medium>(
        &mut self,
        folder: &LogFolder<D>,
        mut link: LogLink,
        end: LogLink,
    ) -> Result<bool, Failure> {
        self.log_files.retain(|file, _| folder.files.contains_key(file));
        loop {
            let index = link.id.index;
            if let Some((_, last)) =
                self.log_files.iter().find(|(file, last)| file.first <= index + 1 && last.id.index > index)
            {
                link = *last;
                continue;
            }
            let fault = match folder.after(index).await? {
                Continuation::Batch(file, batch)
                    if batch.link(index).is_some_and(|own| own.matches(link)) =>
                {
                    link = batch.last();
                    self.unpaid_bytes += folder.files.get(&file).copied().unwrap_or(0);
                    if file.is_sealed() {
                        self.log_files.insert(file, link);
                    }
                    continue;
                }
                Continuation::Batch(file, _) => discontinuity(&folder.key(file), index),
                Continuation::End if index > end.id.index || link.matches(end) => return Ok(true),
                Continuation::End => missing(folder.history, (index + 1).min(end.id.index), end.id.index),
                Continuation::Gap(last) => gap_line(index + 1, last),
                Continuation::Fault(_) if index >= end.id.index => return Ok(false),
                Continuation::Fault(fault) => fault,
            };
            return Err(Failure::failed(fault));
        }
    }
}
