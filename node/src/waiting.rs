//! Waits at startup for transient conditions to clear: the clock, an address, a port, a disk.
//!
//! Invariant: a wait logs its cause at once and again each minute, ends at a signal, and has a deadline.

use std::time::Duration;

use node_setup::failure::{Failure, Obstacle};
use node_setup::messages::print_error;
use node_setup::shutdown::Signals;
use node_setup::text;
use tokio::runtime::Runtime;
use tokio::time::Instant;

use crate::supervisor;

const PAUSE: Duration = Duration::from_millis(250);
const REMINDER_INTERVAL: Duration = Duration::from_mins(1);
/// Default limits for waiting at startup: `BRIEF_MAX` for an [`Obstacle::Brief`], and `LASTING_MAX` for an
/// [`Obstacle::Lasting`].
const BRIEF_MAX: Duration = Duration::from_mins(1);
const LASTING_MAX: Duration = Duration::from_hours(24);

/// Why a node does not start.
#[derive(Debug)]
pub enum Halt {
    Signal,
    Failure(Failure),
}

impl From<Failure> for Halt {
    fn from(failure: Failure) -> Self {
        Self::Failure(failure)
    }
}

/// Retries startup steps until they succeed.
#[derive(Debug)]
pub struct Waiter<'r> {
    runtime: &'r Runtime,
    pub limit: Option<Duration>,
    /// The signal handlers, which are installed when startup first has to wait. Until then, a signal ends the process
    /// at once.
    signals: Option<Signals>,
    /// Whether logging is initialised. Until it is, messages go straight to standard error.
    pub logging: bool,
}

impl<'r> Waiter<'r> {
    /// If `limit` is set, it replaces both default timeouts (`BRIEF_MAX` and `LASTING_MAX`).
    pub const fn new(runtime: &'r Runtime, limit: Option<Duration>) -> Self {
        Self { runtime, limit, signals: None, logging: false }
    }

    /// Repeats a step until it succeeds, fails permanently or times out.
    pub fn until<T>(&mut self, mut step: impl FnMut() -> Result<T, Obstacle>) -> Result<T, Halt> {
        let (began, mut reported_at) = (Instant::now(), None::<Instant>);
        loop {
            let waited_s = began.elapsed().as_secs();
            let (failure, default_limit) = match step() {
                Ok(value) => {
                    if reported_at.is_some() {
                        tracing::info!(waited_s, "the start continues");
                    }
                    return Ok(value);
                }
                Err(Obstacle::Final(failure)) => return Err(failure.into()),
                Err(Obstacle::Brief(failure)) => (failure, BRIEF_MAX),
                Err(Obstacle::Lasting(failure)) => (failure, LASTING_MAX),
            };
            let left_s = self.limit.unwrap_or(default_limit).as_secs().saturating_sub(waited_s);
            if left_s == 0 {
                return Err(failure.into());
            }
            // Install the handlers before logging the wait, so that a signal sent after the log line is caught.
            let signals = self.take_signals()?;
            if reported_at.is_none_or(|at| at.elapsed() >= REMINDER_INTERVAL) {
                reported_at = Some(Instant::now());
                self.report(&failure, left_s);
            }
            self.pause(signals)?;
        }
    }

    /// Returns the receiver of stop signals. A signal that arrived since the last wait is still pending in it.
    pub fn into_signals(mut self) -> Result<Signals, Failure> {
        self.take_signals()
    }

    fn take_signals(&mut self) -> Result<Signals, Failure> {
        let _inside = self.runtime.enter();
        self.signals.take().map_or_else(Signals::listen, Ok)
    }

    fn report(&self, failure: &Failure, left_s: u64) {
        supervisor::waiting(&failure.to_string());
        if self.logging {
            tracing::warn!(reason = %failure, left_s, "startup blocked");
        } else {
            print_error(&text!(
                "{failure}; menunggu sampai {left_s} detik",
                "{failure}; waiting up to {left_s} seconds"
            ));
        }
    }

    fn pause(&mut self, mut signals: Signals) -> Result<(), Halt> {
        let signalled = self.runtime.block_on(async { tokio::time::timeout(PAUSE, signals.next()).await });
        self.signals = Some(signals);
        signalled.map_or(Ok(()), |_| Err(Halt::Signal))
    }
}
