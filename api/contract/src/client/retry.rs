//! Chooses the next node to try, and the backoff before it.
//!
//! Invariant: a failed node is not retried before its backoff ends. A node that is not in backoff is tried at once. A
//! draining node is tried only if no other node is available.

use super::ClientSettings;

/// Retry state of one call: each node's failure count and earliest retry time.
pub(super) struct Endpoints {
    states: Vec<Endpoint>,
    turn: usize,
    first_ms: u64,
    ms_max: u64,
}

#[derive(Clone, Copy, Default)]
struct Endpoint {
    failures: u32,
    not_before_ms: u64,
    draining_until_ms: u64,
}

impl Endpoints {
    /// Creates the retry state of a call. For each node, `draining` gives the time until which that node counts as
    /// draining.
    pub(super) fn new(
        settings: &ClientSettings,
        preferred: usize,
        draining: impl Iterator<Item = u64>,
    ) -> Self {
        let endpoint = |draining_until_ms| Endpoint { draining_until_ms, ..Endpoint::default() };
        Self {
            states: draining.map(endpoint).collect(),
            turn: preferred,
            first_ms: settings.backoff_first_ms,
            ms_max: settings.backoff_ms_max,
        }
    }

    /// The next node and the wait before trying it; `None` if there are no nodes.
    pub(super) fn next(&self, now_ms: u64) -> Option<(usize, u64)> {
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

    /// Records a failure. The backoff doubles each time. The wait is a random 50 to 100 % of the backoff, but at least
    /// `Retry-After`.
    pub(super) fn failed(&mut self, position: usize, now_ms: u64, retry_after_s: u64, random: u64) {
        self.turn = position + 1;
        let Some(state) = self.states.get_mut(position) else { return };
        let doubled = self.first_ms.saturating_mul(1 << state.failures.min(20));
        let pause_ms = doubled.min(self.ms_max).max(1);
        let half_ms = pause_ms / 2;
        let jittered_ms = half_ms + random % half_ms.max(1);
        let wait_ms = jittered_ms.max(retry_after_s.saturating_mul(1_000));
        state.failures += 1;
        state.not_before_ms = now_ms.saturating_add(wait_ms);
    }

    /// Whether every node has failed at least once.
    pub(super) fn all_failed(&self) -> bool {
        self.states.iter().all(|state| state.failures > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoints(count: usize) -> Endpoints {
        let names = (0..count).map(|number| format!("http://{number}")).collect();
        Endpoints::new(&ClientSettings::new(names), 1, std::iter::repeat_n(0, count))
    }

    #[test]
    fn draining_node_is_tried_only_when_no_other_is_available() {
        let settings = ClientSettings::new(Vec::new());
        let mut nodes = Endpoints::new(&settings, 0, [9, 0, 7].into_iter());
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
