//! Takes the follower's full backups and runs its checks, on a thread of their own.
//!
//! Invariant: one job runs at a time, and none delays the log.

use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use api_contract::client::Backoff;
use api_contract::dto::roles::NodeRole;
use cluster::{Clock as _, SystemClock};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use serde_json::Value;
use store::backup::LogLink;
use tally::ids::LogTime;

use super::Order;
use super::check::{Checker, Verdict};
use crate::catalog::HistoryId;
use crate::http::{nodes, shares_device, statuses};
use crate::place::Place;
use crate::take::Terms;
use crate::{prune, single};

/// A full backup is also due after this much log, which is a few hundred thousand forms.
const LOG_BYTES_MAX: usize = 128 * 1024 * 1024;
/// The pause after a backup. It doubles with each failure.
const BACKOFF: Backoff = Backoff::new(2_000, 5 * 60_000);
/// One failure may be another command's lock, or a change of leader.
const FAILURES_MIN: u32 = 3;
const CHECK_INTERVAL: Duration = Duration::from_secs(15);
/// Each request to a bucket has a price.
const BUCKET_CHECK_INTERVAL: Duration = Duration::from_mins(1);

/// What the nodes have said of themselves.
#[derive(Clone, Default)]
pub(super) struct Surroundings {
    /// The URLs of the members that the operator has not named.
    pub(super) others: Vec<String>,
    pub(super) is_beside_node: bool,
}

pub(super) enum Done {
    Backup(Result<HistoryId, Failure>),
    Check(HistoryId, Verdict, Option<Surroundings>),
}

pub(super) struct Upkeep {
    order: Order,
    is_json: bool,
    running: Option<JoinHandle<(Done, Checker)>>,
    checker: Checker,
    check_at: Instant,
    /// `None` until the follower knows how old the newest backup is.
    due_at: Option<Instant>,
    /// Whether the follower needs the next backup.
    pub(super) is_awaited: bool,
    not_before: Instant,
    backoff: Backoff,
    /// The number of backups that failed in a row, and the last cause.
    failures: (u32, String),
    pub(super) log_bytes: usize,
}

impl Upkeep {
    pub(super) fn new(order: &Order, output: &Output) -> Self {
        Self {
            order: order.clone(),
            is_json: output.json(),
            running: None,
            checker: Checker::default(),
            check_at: Instant::now(),
            due_at: None,
            is_awaited: false,
            not_before: Instant::now(),
            backoff: BACKOFF,
            failures: (0, String::new()),
            log_bytes: 0,
        }
    }

    /// Schedules the next backup, given the time of the newest.
    pub(super) fn schedule_after(&mut self, newest: LogTime) {
        let age = Duration::from_millis(SystemClock.now().0.saturating_sub(newest.0));
        let due_at = Instant::now() + self.order.full_every.saturating_sub(age);
        self.due_at = Some(self.due_at.map_or(due_at, |earlier| earlier.min(due_at)));
    }

    /// Makes a backup due, while the log goes on.
    pub(super) fn back_up_soon(&mut self) {
        self.due_at = Some(Instant::now());
    }

    pub(super) fn check_soon(&mut self) {
        self.check_at = Instant::now();
    }

    /// Why full backups keep failing.
    pub(super) fn failure(&self) -> Option<&str> {
        (self.failures.0 >= FAILURES_MIN).then_some(&self.failures.1)
    }

    /// Returns a job that has ended.
    pub(super) fn collect(&mut self) -> Option<Done> {
        let joined = self.running.take_if(|thread| thread.is_finished())?.join();
        let done;
        (done, self.checker) =
            joined.unwrap_or_else(|_| (Done::Backup(Err(Failure::failed("panic"))), Checker::default()));
        if let Done::Backup(result) = &done {
            self.note(result.as_ref().err());
        }
        Some(done)
    }

    /// Starts a job that is due. `position` is the end of the stored log, and `preferred` the node that serves it.
    pub(super) fn start(
        &mut self,
        position: Option<(HistoryId, LogLink)>,
        preferred: &str,
        surroundings: &Surroundings,
    ) {
        let now = Instant::now();
        let is_due =
            self.is_awaited || self.log_bytes >= LOG_BYTES_MAX || self.due_at.is_some_and(|at| at <= now);
        let is_backup = is_due && now >= self.not_before;
        let position = position.filter(|_| !is_backup && now >= self.check_at);
        if self.running.is_some() || (!is_backup && position.is_none()) {
            return;
        }
        let is_bucket = node_client::transfer::bucket_address(&self.order.dir).is_some();
        self.check_at = now + if is_bucket { BUCKET_CHECK_INTERVAL } else { CHECK_INTERVAL };
        let (order, preferred, surroundings) =
            (self.order.clone(), preferred.to_owned(), surroundings.clone());
        let (output, mut checker) = (Output::new(self.is_json), std::mem::take(&mut self.checker));
        let work = move || {
            let done = match position {
                Some((history, end)) => check(&order, &mut checker, history, end, &surroundings),
                None => Done::Backup(take_and_prune(&order, &preferred, &surroundings, &output)),
            };
            (done, checker)
        };
        match std::thread::Builder::new().name("upkeep".to_owned()).spawn(work) {
            Ok(thread) => self.running = Some(thread),
            Err(error) => self.note(Some(&Failure::failed(error.to_string()))),
        }
    }

    fn note(&mut self, failure: Option<&Failure>) {
        let now = Instant::now();
        self.is_awaited = false;
        if failure.is_none() {
            self.backoff.reset();
        }
        let pause = Duration::from_millis(self.backoff.next_ms());
        self.not_before = now + pause;
        let Some(failure) = failure else {
            (self.due_at, self.check_at) = (Some(now + self.order.full_every), now);
            (self.log_bytes, self.failures.0) = (0, 0);
            return;
        };
        let seconds = pause.as_secs();
        print_error(&text!(
            "peringatan: cadangan penuh gagal, dicoba lagi dalam {seconds} detik: {failure}",
            "warning: a full backup failed, and is tried again in {seconds} s: {failure}"
        ));
        self.due_at = Some(now);
        self.failures = (self.failures.0.saturating_add(1), failure.to_string());
    }
}

/// Asks the nodes for their devices and their members. `None` if no node answers.
pub(super) async fn look_around(order: &Order, place: &Place, known: &Surroundings) -> Option<Surroundings> {
    let nodes = nodes(&order.operator, &known.others).ok()?;
    let statuses = statuses(&nodes).await;
    let newest = statuses.iter().flatten().max_by_key(|status| status.index)?;
    let named = statuses.iter().zip(&nodes).filter(|(_, node)| !known.others.contains(&node.base));
    let named: Vec<u64> = named.filter_map(|(status, _)| Some(status.as_ref()?.node)).collect();
    // The peers' port serves those who have a certificate.
    let has_certificate = nodes.iter().any(|node| node.base.starts_with("https:"));
    let others = newest
        .nodes
        .iter()
        .filter(|member| has_certificate && member.role != NodeRole::Edge && !named.contains(&member.id));
    Some(Surroundings {
        others: others.map(|member| format!("https://{}", member.peer_address)).collect(),
        // A node that is down still needs its space.
        is_beside_node: shares_device(&statuses, place.device().as_deref())
            || (known.is_beside_node && statuses.contains(&None)),
    })
}

fn check(
    order: &Order,
    checker: &mut Checker,
    history: HistoryId,
    end: LogLink,
    known: &Surroundings,
) -> Done {
    let done = Place::with(&order.dir, async |place| {
        Ok(Done::Check(
            history,
            checker.check(place, history, end).await,
            look_around(order, place, known).await,
        ))
    });
    done.unwrap_or_else(|failure| Done::Check(history, Verdict::Blocked(failure.text), None))
}

fn take_and_prune(
    order: &Order,
    preferred: &str,
    surroundings: &Surroundings,
    output: &Output,
) -> Result<HistoryId, Failure> {
    let print = |event: &str, (mut value, line): (Value, String)| {
        value["event"] = event.into();
        output.line(&value, || line);
    };
    let history = Place::with(&order.dir, async |place| {
        let mut nodes = nodes(&order.operator, &surroundings.others)?;
        nodes.sort_by_key(|node| node.base != preferred);
        place.is_beside_node = surroundings.is_beside_node;
        // The follower holds the lease, so the directory is its own even without `FORMAT`.
        if place.bucket.is_none() && !place.has_format_file() {
            place.adopt_remains()?;
        }
        let taken = single::take_state(place, &nodes, Terms::default(), output).await?;
        single::confirm(place, &nodes, &taken).await;
        print("backup", single::describe(place, &taken, None, output));
        Ok(taken.history)
    })?;
    let Some(keep) = order.keep else { return Ok(history) };
    let pruning = prune::Order { keep, given_up: &[], dry_run: false };
    match Place::with(&order.dir, async |place| prune::run(place, pruning, output).await) {
        Ok(pruned) => print("prune", pruned),
        Err(failure) => print_error(&text!(
            "peringatan: cadangan lama tidak dihapus: {failure}",
            "warning: old backups are not pruned: {failure}"
        )),
    }
    Ok(history)
}
