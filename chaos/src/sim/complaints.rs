//! Collects the judges' complaints.
//!
//! Invariant: complaints survive a run that panics or never ends.

use std::panic;
use std::sync::Arc;

use parking_lot::Mutex;

use super::moment::reached_ms;

/// Judge and message of each complaint, in order. Clones share the list.
#[derive(Clone, Debug, Default)]
pub(super) struct Complaints(Arc<Mutex<Vec<(&'static str, String)>>>);

impl Complaints {
    /// Adds a complaint. Only each judge's first one is kept.
    pub(super) fn add(&self, judge: &'static str, what: &str) {
        let mut complaints = self.0.lock();
        if !complaints.iter().any(|(before, _)| *before == judge) {
            complaints.push((judge, format!("at {} ms: {what}", reached_ms())));
        }
    }

    pub(super) fn list(&self) -> Vec<(&'static str, String)> {
        self.0.lock().clone()
    }

    /// Turns every later panic of this process into a complaint. A panic ends only its task, and the rest of the node
    /// may livelock.
    pub(super) fn heed_panics(&self) {
        let (complaints, before) = (self.clone(), panic::take_hook());
        panic::set_hook(Box::new(move |panic| {
            let what = panic.payload_as_str().unwrap_or("it does not say why");
            let at = panic.location().map(|at| format!(" ({}:{})", at.file(), at.line())).unwrap_or_default();
            complaints.add("words", &format!("a panic: {what}{at}"));
            before(panic);
        }));
    }
}
