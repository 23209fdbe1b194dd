//! Places the nodes at three sites.
//!
//! Invariant: the seed determines the layout. Its distances stay for the whole run, and faults add to them.

use std::fmt;

use chaos_checkers::rng::Rng;

/// The network loses nothing, and no fault begins, before this time.
pub(super) const CALM_MS: u64 = 30_000;

const ROUND_TRIPS_MS: [u64; 3] = [15, 60, 150];
/// A one-way delay varies by up to its length divided by this.
const JITTER_DIVISOR: u64 = 5;

/// Three sites with 1+1+1 or 2+2+1 nodes. Nodes that join later go to each site in turn.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Layout {
    /// The initial nodes at each of the first two sites.
    nodes_per_site: u64,
    /// The round trip between the first two sites.
    near_ms: u64,
    /// The round trip from either to the third.
    far_ms: u64,
}

impl Layout {
    pub(super) fn of(seed: u64, nodes: u64) -> Self {
        let mut rng = Rng::of(seed, 81);
        let [one, other] = [(); 2].map(|()| ROUND_TRIPS_MS[rng.index(ROUND_TRIPS_MS.len())]);
        Self { nodes_per_site: nodes.div_ceil(3), near_ms: one.min(other), far_ms: one.max(other) }
    }

    /// Draws the one-way delay between two nodes.
    pub(super) fn delay_ms(self, from: u64, to: u64, rng: &mut Rng) -> u64 {
        let round_trip_ms = match [from, to].map(|node| (node - 1) / self.nodes_per_site % 3) {
            [one, other] if one == other => return 0,
            [2, _] | [_, 2] => self.far_ms,
            _ => self.near_ms,
        };
        let one_way_ms = round_trip_ms / 2;
        one_way_ms + rng.between(0, one_way_ms / JITTER_DIVISOR)
    }
}

impl fmt::Display for Layout {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { nodes_per_site: each, near_ms, far_ms } = self;
        write!(formatter, "{each}+{each}+1 at {near_ms}, {far_ms} and {far_ms} ms")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn five_nodes_form_two_near_sites_and_a_far_one() {
        let layout = Layout { near_ms: 15, far_ms: 60, ..Layout::of(1, 5) };
        assert_eq!(layout.to_string(), "2+2+1 at 15, 60 and 60 ms");
        let mut rng = Rng::new(1);
        for (from, to, expected) in
            [(1, 2, 0..=0), (3, 4, 0..=0), (2, 3, 7..=8), (5, 1, 30..=36), (4, 5, 30..=36)]
        {
            assert!(expected.contains(&layout.delay_ms(from, to, &mut rng)), "{from} to {to}");
        }
    }
}
