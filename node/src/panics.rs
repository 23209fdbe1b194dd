//! Logs and counts every panic of the process.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::sync::atomic::{AtomicU64, Ordering};

static COUNT: AtomicU64 = AtomicU64::new(0);

/// Panics in any thread or task since the process started, whether or not they were caught.
pub fn count() -> u64 {
    COUNT.load(Ordering::Relaxed)
}

/// Replaces the default hook, whose lines are not in the log's format. Call it once logging works.
pub(crate) fn install_hook() {
    std::panic::set_hook(Box::new(|panic| {
        COUNT.fetch_add(1, Ordering::Relaxed);
        let backtrace =
            Some(Backtrace::capture()).filter(|trace| trace.status() == BacktraceStatus::Captured);
        tracing::error!(
            thread = std::thread::current().name(),
            location = panic.location().map(tracing::field::display),
            cause = panic.payload_as_str(),
            backtrace = backtrace.map(tracing::field::display),
            "a thread panicked; report this bug"
        );
        // Some panics end the process at once, which would lose the queued line.
        node_setup::stderr::drain();
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn panic_in_another_thread_is_counted() {
        let default = std::panic::take_hook();
        install_hook();
        let before = count();
        let ended = std::thread::spawn(|| panic!("test")).join();
        std::panic::set_hook(default);
        assert!(ended.is_err() && count() > before);
    }
}
