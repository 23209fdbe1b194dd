//! Takes the follower's full backups, on a thread of their own.
//!
//! Invariant: at most one runs at a time, and none delays the log. They bound the log that a restore must apply.

use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use api_contract::client::Backoff;
use cluster::{Clock as _, SystemClock};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use serde_json::Value;
use tally::ids::LogTime;

use super::Arguments;
use crate::cli::backup::place::Place;
use crate::cli::backup::{list, take};

/// A full backup is also due after this much log, which is a few hundred thousand forms.
const LOG_BYTES_MAX: usize = 128 * 1024 * 1024;
/// The pause after a backup. It doubles with each failure.
const BACKOFF: Backoff = Backoff::new(2_000, 5 * 60_000);

pub(super) struct FullBackups {
    arguments: Arguments,
    is_json: bool,
    running: Option<JoinHandle<Result<(), Failure>>>,
    /// `None` until the follower knows how old the newest backup is.
    due_at: Option<Instant>,
    /// Whether the log cannot continue before the next backup.
    is_awaited: bool,
    not_before: Instant,
    backoff: Backoff,
    log_bytes: usize,
}

impl FullBackups {
    pub(super) fn new(arguments: &Arguments, output: &Output) -> Self {
        Self {
            arguments: arguments.clone(),
            is_json: output.json(),
            running: None,
            due_at: None,
            is_awaited: false,
            not_before: Instant::now(),
            backoff: BACKOFF,
            log_bytes: 0,
        }
    }

    fn interval(&self) -> Duration {
        Duration::from_mins(self.arguments.full_every.into())
    }

    /// Schedules the next backup, given the time of the newest.
    pub(super) fn schedule_after(&mut self, newest: LogTime) {
        let age = Duration::from_millis(SystemClock.now().0.saturating_sub(newest.0));
        self.due_at = Some(Instant::now() + self.interval().saturating_sub(age));
    }

    /// Makes a backup due, because the log needs it.
    pub(super) const fn request(&mut self) {
        self.is_awaited = true;
    }

    pub(super) const fn is_awaited(&self) -> bool {
        self.is_awaited
    }

    pub(super) const fn count_log(&mut self, bytes: usize) {
        self.log_bytes = self.log_bytes.saturating_add(bytes);
    }

    /// Collects a backup that has ended, or starts one that is due, preferably from `node`. Returns whether one has
    /// just been stored.
    pub(super) fn advance(&mut self, node: &str, allows_scheduled: bool) -> bool {
        let now = Instant::now();
        if let Some(thread) = self.running.take_if(|thread| thread.is_finished()) {
            return self.collect(thread.join().unwrap_or_else(|_| Err(Failure::failed("panic"))));
        }
        let is_scheduled = self.log_bytes >= LOG_BYTES_MAX || self.due_at.is_some_and(|at| at <= now);
        let is_due = self.is_awaited || (is_scheduled && allows_scheduled);
        if is_due && self.running.is_none() && now >= self.not_before {
            let arguments = self.arguments.clone();
            let node = node.to_owned();
            let output = Output::new(self.is_json);
            let thread = std::thread::Builder::new().name("full-backup".to_owned());
            match thread.spawn(move || take_and_prune(&arguments, &node, &output)) {
                Ok(thread) => self.running = Some(thread),
                Err(error) => return self.collect(Err(Failure::failed(error.to_string()))),
            }
        }
        false
    }

    fn collect(&mut self, result: Result<(), Failure>) -> bool {
        let now = Instant::now();
        self.is_awaited = false;
        if result.is_ok() {
            self.backoff.reset();
        }
        let pause = Duration::from_millis(self.backoff.next_ms());
        self.not_before = now + pause;
        if let Err(failure) = result {
            let seconds = pause.as_secs();
            print_error(&text!(
                "peringatan: cadangan penuh gagal, dicoba lagi dalam {seconds} detik: {failure}",
                "warning: a full backup failed, and is tried again in {seconds} s: {failure}"
            ));
            return false;
        }
        self.due_at = Some(now + self.interval());
        self.log_bytes = 0;
        true
    }
}

fn take_and_prune(arguments: &Arguments, node: &str, output: &Output) -> Result<(), Failure> {
    let print = |event: &str, (mut value, line): (Value, String)| {
        value["event"] = event.into();
        output.line(&value, || line);
    };
    let request =
        take::Request { operator: &arguments.operator, photos: None, may_be_stale: false, node: Some(node) };
    print("backup", Place::with(&arguments.dir, |place| take::run(place, &request, output))?);
    let Some(keep) = arguments.keep else { return Ok(()) };
    match Place::with(&arguments.dir, |place| list::prune(place, keep, false)) {
        Ok(pruned) => print("prune", pruned),
        Err(failure) => print_error(&text!(
            "peringatan: cadangan lama tidak dihapus: {failure}",
            "warning: old backups are not pruned: {failure}"
        )),
    }
    Ok(())
}
