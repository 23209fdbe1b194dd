//! Collects the checkers' violations.
//!
//! Invariant: violations survive a run that panics or never ends.

use std::panic;
use std::sync::Arc;

use parking_lot::Mutex;

use super::moment::reached_ms;

/// The checker under whose name a panic is reported.
const PANIC_CHECKER: &str = "words";

/// The violations in order, each as checker name and message. Clones share the list.
#[derive(Clone, Debug, Default)]
pub(super) struct Violations(Arc<Mutex<Vec<(&'static str, String)>>>);

impl Violations {
    /// Adds a violation. Only each checker's first one is kept.
    pub(super) fn add(&self, checker: &'static str, what: &str) {
        let mut violations = self.0.lock();
        if !violations.iter().any(|(before, _)| *before == checker) {
            violations.push((checker, format!("at {} ms: {what}", reached_ms())));
        }
    }

    pub(super) fn list(&self) -> Vec<(&'static str, String)> {
        self.0.lock().clone()
    }

    /// Records every later panic of this process as a violation. A panic ends only its own task, so it could otherwise
    /// go unnoticed or show only as a livelock.
    pub(super) fn record_panics(&self) {
        let (violations, before) = (self.clone(), panic::take_hook());
        panic::set_hook(Box::new(move |panic| {
            let what = panic.payload_as_str().unwrap_or("it does not say why");
            let at = panic.location().map(|at| format!(" ({}:{})", at.file(), at.line())).unwrap_or_default();
            violations.add(PANIC_CHECKER, &format!("a panic: {what}{at}"));
            before(panic);
        }));
    }
}

/// Whether a violation is a panic in the source code of openraft, or of validit, which checks openraft's invariants.
pub(super) fn is_openraft_panic(checker: &str, what: &str) -> bool {
    let Some((_, place)) = what.rsplit_once(" (") else { return false };
    checker == PANIC_CHECKER && (place.contains("/openraft") || place.contains("/validit"))
}
