//! Notices panics in the harness's own tasks and threads.
//!
//! Invariant: a run in which a proxy, a mirror or a flood panicked never passes. Such a panic ends only its own task,
//! and the run would continue without that part.

use std::panic;
use std::sync::{Once, OnceLock};

static FIRST: OnceLock<String> = OnceLock::new();

/// Records the first later panic of this process.
pub(crate) fn record() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            FIRST.get_or_init(|| panic.to_string().replace('\n', " "));
            before(panic);
        }));
    });
}

/// The place and message of the first recorded panic.
pub(crate) fn first() -> Option<&'static str> {
    FIRST.get().map(String::as_str)
}
