//! Disturbances that overlap a fault: a flood of readers, a backup, or slow links.
//!
//! Invariant: a disturbance and its fault never wait for each other. A disturbance ends on drop.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use api_contract::client::Call;
use chaos_checkers::rng::Rng;
use futures_util::future::join_all;
use http::Method;
use kit::wait::poll_every;
use tokio::time::sleep;

use crate::fleet::Fleet;
use crate::record::Record;
use crate::transport::HttpClient;
use crate::{RunError, country, harness, operator};

/// Number of readers in a flood. Each sends requests back to back.
const READERS: usize = 48;
const FIRST_ANSWER_MAX: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Maximum number of attempts to take a backup. A node failure can interrupt an attempt. By the last attempt, all nodes
/// are running again.
const BACKUP_ATTEMPTS: u32 = 6;
const BACKUP_PAUSE: Duration = Duration::from_secs(2);
/// Exit code of `rakit` when the cluster is unavailable.
const UNAVAILABLE: i32 = 4;

/// A disturbance that overlaps a fault.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Disturbance {
    /// Many clients read the public pages from all nodes.
    Flood,
    Backup,
    /// The links of the node at this position are slow.
    SlowLines(usize),
}

impl Disturbance {
    /// Draws a disturbance with a probability of `percent`. Slow links need a fleet with proxies.
    pub(super) fn draw(percent: u64, fleet: &Fleet, rng: &mut Rng) -> Option<Self> {
        let something = rng.percent(percent);
        let place = rng.index(fleet.members().len());
        let kinds = [Self::Flood, Self::Backup, Self::SlowLines(place)];
        let count = if fleet.links().is_ok() { kinds.len() } else { kinds.len() - 1 };
        let kind = kinds.get(rng.index(count)).copied();
        kind.filter(|_| something)
    }

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Flood => "flood of readers",
            Self::Backup => "backup",
            Self::SlowLines(_) => "slow lines",
        }
    }
}

/// A flood of readers. They run on their own thread, so they do not delay the clients whose results are checked.
pub(super) struct Flood {
    stop: Arc<AtomicBool>,
    answered: Arc<AtomicU64>,
}

impl Flood {
    pub(super) fn begin(readers: Vec<HttpClient>) -> Result<Self, RunError> {
        let (stop, answered) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let flood = Self { stop: Arc::clone(&stop), answered: Arc::clone(&answered) };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(harness)?;
        std::thread::Builder::new()
            .name("flood".to_owned())
            .spawn(move || {
                let reading =
                    readers.iter().cycle().take(READERS).map(|reader| read_loop(reader, &stop, &answered));
                runtime.block_on(join_all(reading));
            })
            .map_err(harness)?;
        Ok(flood)
    }

    /// Waits until any reader gets an answer; false on timeout. A short fault may end before the first answer.
    pub(super) async fn is_answered(&self) -> bool {
        let answered = async || (self.answered.load(Ordering::Relaxed) > 0).then_some(());
        poll_every(POLL_INTERVAL, FIRST_ANSWER_MAX, answered).await.is_some()
    }
}

impl Drop for Flood {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

async fn read_loop(reader: &HttpClient, stop: &AtomicBool, answered: &AtomicU64) {
    let contest = country::CONTEST;
    let pages = ["/".to_owned(), format!("/{contest}/0"), format!("/api/v1/results/{contest}/0")];
    for page in pages.iter().cycle() {
        if stop.load(Ordering::Relaxed) {
            return;
        }
        if reader.send(&Call::new(Method::GET, page.clone())).await.is_ok() {
            answered.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// A backup in progress.
pub(super) struct Backup {
    directory: PathBuf,
    rakit: PathBuf,
    command: tokio::process::Command,
}

impl Backup {
    /// Builds the command that backs up the cluster into a new directory. Does not run the command.
    pub(super) fn of(fleet: &Fleet, number: usize) -> Self {
        let directory = fleet.folder().join(format!("backup-{number}"));
        let command = fleet.command(&["--json", "backup", &directory.display().to_string()]);
        Self { directory, rakit: fleet.rakit().to_owned(), command }
    }

    /// Takes the backup, and retries if the source node dies. Records a violation if the backup fails or does not
    /// verify.
    pub(super) async fn take(self, record: &Record) -> Result<(), RunError> {
        let Self { directory, rakit, mut command } = self;
        let mut taken = operator::run(&mut command).await?;
        for _ in 1..BACKUP_ATTEMPTS {
            if taken.code != UNAVAILABLE {
                break;
            }
            sleep(BACKUP_PAUSE).await;
            taken = operator::run(&mut command).await?;
        }
        if !taken.done() {
            record.checked("backup", Some(format!("no backup: exit {}: {}", taken.code, taken.reason())));
            return Ok(());
        }
        let shown = directory.display().to_string();
        let verified = operator::run(&mut kit::command::rakit(&rakit, ["backup", "verify", &shown])).await?;
        let violation = (!verified.done())
            .then(|| format!("a backup that was taken does not verify: {}", verified.reason()));
        record.checked("backup", violation);
        // Delete the backup, or repeated backups would fill the disk.
        std::fs::remove_dir_all(&directory).map_err(harness)
    }
}
