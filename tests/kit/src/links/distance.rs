//! The delay, jitter and packet loss of a long link.
//!
//! A proxy cannot drop packets. It delays data by the time that Linux's TCP needs to repair the loss, and all later data
//! waits behind it. The smaller congestion window after a loss is not modelled.

use std::time::Duration;

/// The payload of one TCP segment on Ethernet.
const SEGMENT_BYTES: usize = 1_448;
/// Linux adds at least this to the round trip for its retransmission timeout.
const TIMEOUT_MARGIN: Duration = Duration::from_millis(200);
/// Limit for the losses of one segment in a row.
const LOSSES_MAX: u32 = 6;

/// The properties of a healthy link. The default is a link without delay.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Distance {
    pub round_trip: Duration,
    /// Each direction adds a random delay of up to this.
    pub jitter: Duration,
    /// How many of 1,000 segments are lost, in each direction.
    pub loss_per_mille: u32,
}

impl Distance {
    /// A link without jitter or loss.
    pub const fn of_ms(round_trip_ms: u64) -> Self {
        Self { round_trip: Duration::from_millis(round_trip_ms), jitter: Duration::ZERO, loss_per_mille: 0 }
    }

    /// Draws the delays of one write of `bytes`.
    pub(super) fn transit(self, bytes: usize, random: &mut Random) -> Transit {
        let jitter = self.jitter * random.below(1_001) / 1_000;
        let mut is_lost = || random.below(1_000) < self.loss_per_mille;
        let segments = bytes.div_ceil(SEGMENT_BYTES).max(1);
        let first_lost = (1..=segments).find(|_| is_lost());
        let loss = first_lost.map(|segment| {
            let timeout = self.round_trip + TIMEOUT_MARGIN;
            // A lost retransmission always waits for the timeout, which doubles each time.
            let repeated =
                (0..LOSSES_MAX).take_while(|_| is_lost()).map(|count| timeout * (1 << count)).sum();
            Loss { is_tail: segment == segments, fast: self.round_trip * 5 / 4, timeout, repeated }
        });
        Transit { delay: self.round_trip / 2 + jitter, loss }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Transit {
    /// The one-way delay without a loss.
    pub(super) delay: Duration,
    pub(super) loss: Option<Loss>,
}

/// A lost segment.
#[derive(Clone, Copy, Debug)]
pub(super) struct Loss {
    /// Whether it is the last of its write. The sender then detects the loss only by a later write or by the timeout.
    pub(super) is_tail: bool,
    /// The time from sending a later segment to the fast retransmission (RFC 8985).
    fast: Duration,
    pub(super) timeout: Duration,
    /// The time that lost retransmissions add.
    repeated: Duration,
}

impl Loss {
    /// The delay that the loss adds, if the next segment is sent `gap` after the lost one.
    pub(super) fn repair(self, gap: Duration) -> Duration {
        (gap + self.fast).min(self.timeout) + self.repeated
    }
}

/// The generator `SplitMix64`.
pub(super) struct Random(pub(super) u64);

impl Random {
    pub(super) const fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    fn below(&mut self, limit: u32) -> u32 {
        u32::try_from(self.next() % u64::from(limit)).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOSSY: Distance =
        Distance { jitter: Duration::from_millis(6), loss_per_mille: 10, ..Distance::of_ms(60) };

    #[test]
    fn transits_have_the_configured_delay_jitter_and_loss() {
        let mut random = Random(1);
        let transits: Vec<Transit> = (0..100_000).map(|_| LOSSY.transit(100, &mut random)).collect();
        let delays_ms = || transits.iter().map(|transit| transit.delay.as_millis());
        assert_eq!((delays_ms().min(), delays_ms().max()), (Some(30), Some(36)));
        let lost = transits.iter().filter(|transit| transit.loss.is_some()).count();
        assert!((900..1_100).contains(&lost), "{lost}");
    }

    #[test]
    fn later_segment_repairs_a_loss_before_the_timeout() {
        let mut random = Random(1);
        let loss =
            std::iter::repeat_with(|| LOSSY.transit(100, &mut random)).find_map(|transit| transit.loss);
        let loss = loss.unwrap();
        assert!(loss.is_tail);
        let repair_ms = |gap_ms| loss.repair(Duration::from_millis(gap_ms)).as_millis();
        assert_eq!([0, 50, 1_000].map(repair_ms), [75, 125, 260]);
    }
}
