//! The simulated links: reachability and latency between nodes.
//!
//! Invariant: a link delivers nothing in a direction that is cut, and delivers everything otherwise. TCP retransmits
//! lost segments, so loss appears as delay.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use chaos_checkers::rng::Rng;
use parking_lot::Mutex;

use super::layout::Layout;
use super::moment::now_ms;
use super::trace::Trace;

/// Delay before the first retransmission of a lost segment. It doubles with each further loss.
const RETRANSMIT_MS: u64 = 200;

#[derive(Default)]
struct State {
    cut: BTreeMap<(u64, u64), u32>,
    down: BTreeSet<u64>,
    /// When each node last received data.
    heard_ms: BTreeMap<u64, u64>,
    latency_ms: u64,
    loss_percent: u64,
    layout: Option<Layout>,
}

/// The links of a run. Clones share them.
#[derive(Clone)]
pub(super) struct Links {
    state: Arc<Mutex<State>>,
    rng: Arc<Mutex<Rng>>,
    pub(super) trace: Trace,
}

impl Links {
    pub(super) fn new(rng: Rng, trace: Trace) -> Self {
        let state = Arc::new(Mutex::new(State { latency_ms: 1, ..State::default() }));
        Self { state, rng: Arc::new(Mutex::new(rng)), trace }
    }

    /// Sets the maximum latency, not counting retransmissions, and the percentage of TCP segments that are lost.
    pub(super) fn set_quality(&self, latency_ms: u64, loss_percent: u64) {
        let mut state = self.state.lock();
        (state.latency_ms, state.loss_percent) = (latency_ms.max(1), loss_percent);
    }

    pub(super) fn set_layout(&self, layout: Option<Layout>) {
        self.state.lock().layout = layout;
    }

    /// Draws the one-way delay that the distance between two nodes adds.
    pub(super) fn distance_ms(&self, from: u64, to: u64) -> u64 {
        let layout = self.state.lock().layout;
        layout.map_or(0, |layout| layout.delay_ms(from, to, &mut self.rng.lock()))
    }

    /// The arrival time of data sent now; `None` if the link is cut.
    pub(super) fn due_ms(&self, from: u64, to: u64) -> Option<u64> {
        if self.is_cut(from, to) {
            return None;
        }
        let distance_ms = self.distance_ms(from, to);
        let (state, mut rng) = (self.state.lock(), self.rng.lock());
        let ordinary = rng.between(1, state.latency_ms);
        let mut lost_ms = 0_u64;
        let mut again_ms = RETRANSMIT_MS;
        while again_ms <= 1_600 && rng.percent(state.loss_percent) {
            lost_ms += again_ms;
            again_ms *= 2;
        }
        Some(now_ms() + distance_ms + ordinary + lost_ms)
    }

    pub(super) fn note_arrival(&self, at: u64) {
        self.state.lock().heard_ms.insert(at, now_ms());
    }

    /// Time since a node last received data; `None` if it never did.
    pub(super) fn silent_ms(&self, at: u64) -> Option<u64> {
        let heard_ms = self.state.lock().heard_ms.get(&at).copied()?;
        Some(now_ms() - heard_ms)
    }

    /// Draws a retransmission delay.
    pub(super) fn retransmit_ms(&self) -> u64 {
        self.rng.lock().between(1, RETRANSMIT_MS * 2)
    }

    pub(super) fn is_cut(&self, from: u64, to: u64) -> bool {
        let state = self.state.lock();
        state.cut.contains_key(&(from, to)) || state.down.contains(&from) || state.down.contains(&to)
    }

    /// Cuts links, each in one direction. Cuts are counted: a link that is cut twice must be healed twice.
    pub(super) fn cut(&self, cuts: &BTreeSet<(u64, u64)>) {
        let mut state = self.state.lock();
        for link in cuts {
            *state.cut.entry(*link).or_default() += 1;
        }
    }

    /// Decrements the cut count of each link in `cuts`. A link is healed when its count reaches zero.
    pub(super) fn heal(&self, cuts: &BTreeSet<(u64, u64)>) {
        self.state.lock().cut.retain(|link, count| {
            *count -= u32::from(cuts.contains(link));
            *count > 0
        });
    }

    pub(super) fn heal_all(&self) {
        self.state.lock().cut.clear();
    }

    /// Marks a node as without power: it neither sends nor receives.
    pub(super) fn power_off(&self, node: u64) {
        self.state.lock().down.insert(node);
    }

    pub(super) fn power_on(&self, node: u64) {
        self.state.lock().down.remove(&node);
    }
}
