//! `rakit backup follow`: copies the cluster's log into the backups every second, takes the full backups, and checks
//! and repairs what it has stored.
//!
//! Invariant: it reports a log time only after a check has found that history restorable. It ends by itself only if the
//! place belongs to another cluster.

pub(crate) mod check;
pub(crate) mod follower;
mod nodes;
pub(crate) mod photos;
mod reports;
mod upkeep;
mod writer;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use node_client::operator::Operator;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::shutdown::Signals;
use node_setup::text;
use serde_json::json;
use store::backup::{BATCH_BYTES_MAX, BackupDirectory, LogBatch};
use store::{RocksDisk, StoreError};
use tally::followers::{NAME_BYTES_MAX, is_name_byte};
use tally::ids::LogTime;

use self::check::Verdict;
use self::follower::{Follower, Setback, Step};
use self::photos::PhotoCopier;
use self::reports::Report;
pub use self::reports::{expected, unfollow};
use self::upkeep::{Done, Surroundings, Upkeep, look_around};
use crate::catalog::HistoryId;
use crate::http::Node;
use crate::lease::Lease;
use crate::log_survey::gap_line;
use crate::place::Place;
use crate::{lock, photo_files, refused};

/// Interval between two reads of the log. Each read that finds entries costs one write.
const ROUND: Duration = Duration::from_secs(1);
const REPORT_INTERVAL: Duration = Duration::from_secs(2);
/// A lasting failure is printed once in this time.
const WARNING_INTERVAL: Duration = Duration::from_secs(30);
const RELEASE_MAX: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub struct Order {
    pub dir: PathBuf,
    /// `None` for one that is made from the machine and the place.
    pub name: Option<String>,
    pub full_every: Duration,
    pub keep: Option<u32>,
    pub has_photos: bool,
    /// The data directory of a node on this machine. Its photos need no download.
    pub data: Option<PathBuf>,
    pub operator: Operator,
}

pub fn run(order: &Order, output: &Output) -> Result<(), Failure> {
    order.data.as_deref().map(photo_files::require_data_directory).transpose()?;
    lock::leave_signals_to_caller();
    Place::with(&order.dir, async |place| {
        let mut signals = Signals::listen()?;
        let mut session = tokio::select! {
            _ = signals.next() => return Ok(()),
            session = Box::pin(Session::begin(order, place, output)) => session?,
        };
        let ended = tokio::select! {
            _ = signals.next() => Ok(()),
            failure = Box::pin(session.follow()) => Err(failure),
        };
        tokio::time::timeout(RELEASE_MAX, session.lease.release()).await.ok();
        lock::wait_until_free().await;
        ended
    })
}

/// A bucket's address, or `HOST:DIRECTORY`.
fn default_name(place: &Place) -> String {
    let name = if place.bucket.is_some() {
        place.name.display().to_string()
    } else {
        let dir = std::path::absolute(place.dir()).unwrap_or_default();
        format!("{}:{}", rustix::system::uname().nodename().to_string_lossy(), Path::new(&dir).display())
    };
    let name: Vec<char> =
        name.bytes().map(|byte| if is_name_byte(byte) { byte.into() } else { '_' }).collect();
    name[name.len().saturating_sub(NAME_BYTES_MAX)..].iter().collect()
}

/// Refuses a place that cannot take backups.
async fn prepare(place: &mut Place) -> Result<(), Failure> {
    place.fetch_manifests().await?;
    if place.bucket.is_some() {
        return Ok(());
    }
    place.require_format()?;
    place.create().map_err(|error| Failure::unavailable(format!("{}: {error}", place.dir().display())))?;
    place.adopt_remains()?;
    match BackupDirectory::open_or_create(place.disk.clone()) {
        // Another command is adding a full backup.
        Ok(_) | Err(StoreError::Locked { .. }) => Ok(()),
        Err(error) => Err(refused(&error)),
    }
}

struct Session<'a> {
    order: &'a Order,
    output: &'a Output,
    name: String,
    follower: Follower<Node, RocksDisk>,
    lease: Lease,
    upkeep: Upkeep,
    photos: Option<PhotoCopier>,
    surroundings: Surroundings,
    /// The last check that came to a verdict.
    checked: Option<(HistoryId, Verdict)>,
    /// When the stored log last had all entries.
    current_at: Instant,
    reported_at: Option<Instant>,
    warned_at: Option<Instant>,
    /// Whether the last message said that the follower works.
    is_announced: bool,
}

impl<'a> Session<'a> {
    async fn begin(order: &'a Order, place: &mut Place, output: &'a Output) -> Result<Self, Failure> {
        let nodes = crate::http::nodes(&order.operator, &[])?;
        prepare(place).await?;
        let mut session = Self {
            order,
            output,
            name: order.name.clone().unwrap_or_else(|| default_name(place)),
            follower: Follower::new(nodes, place.shared()),
            lease: Lease::acquire(place).await?,
            upkeep: Upkeep::new(order, output),
            photos: None,
            surroundings: Surroundings::default(),
            checked: None,
            current_at: Instant::now(),
            reported_at: None,
            warned_at: None,
            is_announced: false,
        };
        session.surround(look_around(order, place, &Surroundings::default()).await);
        Ok(session)
    }

    async fn follow(&mut self) -> Failure {
        loop {
            let next_round = tokio::time::Instant::now() + ROUND;
            let done = self.upkeep.collect();
            self.collect(done);
            self.report();
            match self.round().await {
                Ok(true) => continue,
                Ok(false) => {}
                Err(Setback::Passing(failure)) => {
                    self.warn(&text!(
                        "peringatan: log tidak tersalin: {failure}",
                        "warning: the log is not copied: {failure}"
                    ));
                    // The operator may have renewed the certificate, or added a node to the context file.
                    self.surround(None);
                }
                Err(Setback::Final(failure)) => return failure,
            }
            tokio::time::sleep_until(next_round).await;
        }
    }

    /// Returns whether the next round should begin at once.
    async fn round(&mut self) -> Result<bool, Setback> {
        self.lease.renew().await?;
        let step = self.follower.round(!self.upkeep.is_awaited).await;
        self.upkeep.is_awaited |= matches!(step, Ok(Step::NeedsFullBackup));
        let position = self.follower.position().map(|(history, batch)| (history, batch.last()));
        let preferred = self.follower.nodes.in_turn().next().map_or("", |node| &node.base);
        self.upkeep.start(position, preferred, &self.surroundings);
        match step? {
            Step::Stored(batch) => return Ok(self.note_stored(&batch)),
            Step::Opened(newest) => {
                self.upkeep.schedule_after(newest);
                if self.photos.is_none() && self.order.has_photos {
                    self.photos = Some(PhotoCopier::start(self.order, &self.surroundings)?);
                }
            }
            Step::Gap { first, last } => {
                let epoch = position.map(|(history, _)| history.epoch);
                self.output
                    .line(&json!({"event": "gap", "epoch": epoch, "first": first, "last": last}), || {
                        gap_line(first, last)
                    });
            }
            Step::NeedsFullBackup | Step::Waiting => return Ok(false),
        }
        self.is_announced = false;
        self.upkeep.check_soon();
        Ok(true)
    }

    /// Returns whether the node has more entries.
    fn note_stored(&mut self, batch: &LogBatch) -> bool {
        let bytes: usize = batch.entries.iter().map(|entry| entry.payload.size()).sum();
        self.upkeep.log_bytes = self.upkeep.log_bytes.saturating_add(bytes);
        if let Some(photos) = &self.photos {
            photos.copy_for(batch);
        }
        if let Some((history, _)) = self.follower.position()
            && !std::mem::replace(&mut self.is_announced, true)
        {
            let index = batch.end();
            let value = json!({"event": "following", "history": history.to_string(), "epoch": batch.epoch, "index": index});
            self.output.line(&value, || {
                text!(
                    "mengikuti log riwayat {history} pada indeks {index}",
                    "following the log of history {history} at index {index}"
                )
            });
        }
        let has_more = bytes >= BATCH_BYTES_MAX / 2
            || batch.entries.last().is_some_and(|last| last.state_hash.is_none());
        if !has_more {
            self.current_at = Instant::now();
        }
        has_more
    }

    fn collect(&mut self, done: Option<Done>) {
        match done {
            Some(Done::Backup(Ok(history))) => {
                self.follower.own = Some(history);
                if self.follower.position().is_some_and(|(written, _)| written != history) {
                    self.follower.close();
                }
                if let Some(photos) = &self.photos {
                    photos.compare();
                }
            }
            Some(Done::Check(history, verdict, surroundings)) => {
                self.surround(surroundings);
                self.note_verdict(history, verdict);
            }
            Some(Done::Backup(Err(_))) | None => {}
        }
    }

    fn note_verdict(&mut self, history: HistoryId, verdict: Verdict) {
        match &verdict {
            Verdict::Unsettled => return self.upkeep.check_soon(),
            Verdict::Restorable => {}
            Verdict::Blocked(why) => self.warn(&text!("peringatan: {why}", "warning: {why}")),
            Verdict::Broken(why) => {
                print_error(&text!(
                    "peringatan: cadangan ini tidak dapat dipulihkan, jadi diambil lagi: {why}",
                    "warning: this backup cannot be restored, so it is taken again: {why}"
                ));
                // Opening the log fetches its damaged entries again. If that was no repair, a full backup follows.
                if matches!(self.checked, Some((_, Verdict::Broken(_)))) {
                    self.upkeep.back_up_soon();
                } else {
                    self.follower.close();
                }
            }
        }
        self.checked = Some((history, verdict));
    }

    /// Connects to the nodes afresh.
    fn surround(&mut self, found: Option<Surroundings>) {
        if let Some(found) = found {
            self.surroundings = found;
        }
        self.follower.keep_room(self.surroundings.is_beside_node);
        if let Ok(nodes) = crate::http::nodes(&self.order.operator, &self.surroundings.others) {
            self.follower.nodes.replace(nodes);
        }
        if let Some(photos) = &self.photos {
            photos.surround(&self.surroundings);
        }
    }

    fn report(&mut self) {
        let Some(lineage) = self.follower.lineage else { return };
        let position = self
            .follower
            .position()
            .filter(|(_, batch)| batch.cluster == lineage.cluster && batch.epoch == lineage.epoch);
        let verdict = self
            .checked
            .as_ref()
            .filter(|(checked, _)| position.is_none_or(|(history, _)| history == *checked));
        let (log_time, failure) = match (position, verdict.map(|(_, verdict)| verdict)) {
            (_, Some(Verdict::Broken(why))) => (LogTime(0), Some(why.as_str())),
            (Some((_, batch)), Some(Verdict::Blocked(why))) => (batch.log_time, Some(why.as_str())),
            (Some((_, batch)), Some(Verdict::Restorable)) => (batch.log_time, None),
            // The first check follows at once.
            (Some(_), _) => return,
            // Reporting that nothing is stored raises the alarm, so a first backup that keeps failing is noticed.
            (None, _) => (LogTime(0), None),
        };
        if self.reported_at.is_some_and(|at| at.elapsed() < REPORT_INTERVAL) {
            return;
        }
        let report = Report {
            name: &self.name,
            lineage,
            log_time,
            behind: self.current_at.elapsed(),
            photos: self.photos.as_ref().map_or(Duration::ZERO, PhotoCopier::lag),
            failure: self.upkeep.failure().or(failure),
            device: self.follower.place.device(),
        };
        report.send(&self.follower.nodes);
        self.reported_at = Some(Instant::now());
    }

    fn warn(&mut self, warning: &str) {
        if self.warned_at.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL) {
            print_error(warning);
            self.warned_at = Some(Instant::now());
            self.is_announced = false;
        }
    }
}
