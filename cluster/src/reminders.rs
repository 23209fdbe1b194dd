//! Limits how often a lasting condition is logged: once when it begins, then once every ten minutes.
//!
//! Invariant: memory is bounded. At most [`KEYS_MAX`] conditions are tracked at a time, and further ones are not
//! logged.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;

use crate::runtime::{self, Instant};

/// Time between two log lines about one condition.
pub(crate) const INTERVAL: Duration = Duration::from_mins(10);
const KEYS_MAX: usize = 64;

/// When each condition was logged last.
#[derive(Debug)]
pub struct Reminders<K>(Mutex<BTreeMap<K, Instant>>);

impl<K> Default for Reminders<K> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Ord> Reminders<K> {
    /// Whether the caller should log the condition now.
    pub fn due(&self, key: K) -> bool {
        let mut logged = self.0.lock();
        logged.retain(|_, at| runtime::since(*at) < INTERVAL);
        let due = logged.len() < KEYS_MAX && !logged.contains_key(&key);
        if due {
            logged.insert(key, runtime::now());
        }
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn repeated_log_message_is_limited_to_once_per_interval() {
        let reminders = Reminders::default();
        assert_eq!([1, 1, 2].map(|key| reminders.due(key)), [true, false, true]);
        assert_eq!((0..1_000).filter(|key| reminders.due(*key)).count(), KEYS_MAX - 2);
        runtime::sleep(INTERVAL).await;
        assert!(reminders.due(1) && reminders.due(999));
    }
}
