//! The one way to retry: [`Backoff`] gives the pauses, and [`Endpoints`] chooses the next node.
//!
//! Invariant: a failed node is not retried before its backoff ends. A node that is not in backoff is tried at once. A
//! draining node is tried only if no other node is available.

use http::HeaderMap;
use http::header::RETRY_AFTER;

use super::ClientSettings;

/// Pauses that double with each failure, up to a limit.
#[derive(Clone, Copy, Debug)]
pub struct Backoff {
    first_ms: u64,
    ms_max: u64,
    failures: u32,
}

impl Backoff {
    pub const fn new(first_ms: u64, ms_max: u64) -> Self {
        Self { first_ms, ms_max, failures: 0 }
    }

    /// Records a failure, and returns the pause before the next attempt.
    pub fn next_ms(&mut self) -> u64 {
        let doubled_ms = self.first_ms.saturating_mul(2_u64.saturating_pow(self.failures));
        self.failures = self.failures.saturating_add(1);
        doubled_ms.min(self.ms_max)
    }

    pub const fn reset(&mut self) {
        self.failures = 0;
    }
}

/// Retry state of one call: each node's backoff and earliest retry time.
pub struct Endpoints {
    states: Vec<Endpoint>,
    turn: usize,
    attempts_max: u32,
}

#[derive(Clone, Copy)]
struct Endpoint {
    backoff: Backoff,
    not_before_ms: u64,
    draining_until_ms: u64,
}

impl Endpoints {
    /// Creates the retry state of a call that begins at the node `preferred`.
    pub fn new(settings: &ClientSettings, preferred: usize) -> Self {
        let backoff = Backoff::new(settings.backoff_first_ms, settings.backoff_ms_max);
        let endpoint = Endpoint { backoff, not_before_ms: 0, draining_until_ms: 0 };
        Self {
            states: vec![endpoint; settings.endpoints.len()],
            turn: preferred,
            attempts_max: settings.attempts_max,
        }
    }

    /// For each node, `times_ms` gives the time until which that node counts as draining.
    pub(super) fn draining_until(mut self, times_ms: impl Iterator<Item = u64>) -> Self {
        for (state, until_ms) in self.states.iter_mut().zip(times_ms) {
            state.draining_until_ms = until_ms;
        }
        self
    }

    /// The next node and the wait before trying it; `None` if there are no nodes.
    pub fn next(&self, now_ms: u64) -> Option<(usize, u64)> {
        let count = self.states.len();
        let in_turn = (0..count).map(|step| (self.turn % count + step) % count);
        let soonest = in_turn.filter_map(|position| {
            let state = self.states.get(position)?;
            let wait_ms = state.not_before_ms.saturating_sub(now_ms);
            Some((position, wait_ms, state.draining_until_ms.saturating_sub(now_ms)))
        });
        // If all nodes are draining, pick the node that began draining earliest, because it will restart first.
        let next = soonest.min_by_key(|(_, wait_ms, draining_ms)| (*wait_ms, *draining_ms));
        next.map(|(position, wait_ms, _)| (position, wait_ms))
    }

    /// Records a failure. The wait is a random 50 to 100 % of the backoff, but at least `Retry-After`. It is endless
    /// after the node's last attempt.
    pub fn failed(&mut self, position: usize, now_ms: u64, retry_after_s: u64, random: u64) {
        self.turn = position + 1;
        let Some(state) = self.states.get_mut(position) else { return };
        let half_ms = state.backoff.next_ms() / 2;
        let jittered_ms = half_ms + random % half_ms.max(1);
        let wait_ms = jittered_ms.max(retry_after_s.saturating_mul(1_000));
        let is_exhausted = state.backoff.failures >= self.attempts_max;
        state.not_before_ms = if is_exhausted { u64::MAX } else { now_ms.saturating_add(wait_ms) };
    }

    /// Whether every node has failed at least once.
    pub fn all_failed(&self) -> bool {
        self.states.iter().all(|state| state.backoff.failures > 0)
    }
}

/// The `Retry-After` of a response, in seconds. Zero if it has none.
pub fn retry_after_s(headers: &HeaderMap) -> u64 {
    let text = headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok());
    text.and_then(|text| text.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoints(count: usize) -> Endpoints {
        let names = (0..count).map(|number| format!("http://{number}")).collect();
        Endpoints::new(&ClientSettings::new(names), 1)
    }

    #[test]
    fn draining_node_is_tried_only_when_no_other_is_available() {
        let mut nodes = Endpoints { turn: 0, ..endpoints(3) }.draining_until([9, 0, 7].into_iter());
        assert_eq!(nodes.next(5), Some((1, 0)));
        nodes.failed(1, 5, 0, 7);
        assert_eq!(nodes.next(5), Some((2, 0)), "its drain period ends first");
        assert_eq!(nodes.next(9), Some((2, 0)), "both are back, and it is its turn");
    }

    #[test]
    fn failed_node_backs_off_while_others_are_tried() {
        let mut nodes = endpoints(3);
        assert_eq!(nodes.next(0), Some((1, 0)));
        nodes.failed(1, 0, 3, 7);
        assert_eq!(nodes.next(0), Some((2, 0)));
        nodes.failed(2, 0, 0, 7);
        assert_eq!(nodes.next(0), Some((0, 0)));
        nodes.failed(0, 0, 0, 7);
        let (position, wait_ms) = nodes.next(0).expect("a node");
        assert_ne!(position, 1, "it asked for three seconds");
        assert!((25..50).contains(&wait_ms), "{wait_ms}");
    }

    #[test]
    fn node_is_not_retried_after_its_last_attempt() {
        let mut nodes = Endpoints { attempts_max: 2, ..endpoints(1) };
        nodes.failed(0, 0, 0, 0);
        assert_eq!(nodes.next(0), Some((0, 25)));
        nodes.failed(0, 0, 0, 0);
        assert_eq!(nodes.next(0), Some((0, u64::MAX)));
    }

    #[test]
    fn backoff_doubles_up_to_limit() {
        let mut nodes = endpoints(1);
        let mut pauses = Vec::new();
        for _ in 0..8 {
            nodes.failed(0, 0, 0, 0);
            pauses.push(nodes.next(0).expect("a node").1);
        }
        assert_eq!(pauses, [25, 50, 100, 200, 400, 800, 1_000, 1_000]);
        assert_eq!(endpoints(0).next(0), None);
    }
}
