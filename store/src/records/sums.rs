//! The stored state hash and its partial sums by bucket. `machine::hash` computes them.

/// Number of buckets. A bucket is a part of the state that has its own hash sum.
pub const BUCKETS: usize = 64;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct StateSums {
    pub hash: u128,
    /// For each bucket, the sum of its rows' hashes. Only the low 64 bits are kept.
    pub buckets: [u64; BUCKETS],
}

impl Default for StateSums {
    fn default() -> Self {
        Self { hash: 0, buckets: [0; BUCKETS] }
    }
}

#[expect(clippy::cast_possible_truncation, reason = "the high half is dropped on purpose")]
const fn low_half(hash: u128) -> u64 {
    hash as u64
}

impl StateSums {
    /// Subtracts a row's old contribution and adds its new one.
    pub(crate) fn exchange(&mut self, bucket: usize, before: u128, after: u128) {
        self.hash = self.hash.wrapping_sub(before).wrapping_add(after);
        let sum = &mut self.buckets[bucket];
        *sum = sum.wrapping_sub(low_half(before)).wrapping_add(low_half(after));
    }

    /// Whether the wrapping sum of `buckets` equals the low 64 bits of `hash`.
    pub fn is_consistent(&self) -> bool {
        self.buckets.iter().fold(0_u64, |sum, bucket| sum.wrapping_add(*bucket)) == low_half(self.hash)
    }

    pub fn differing(&self, other: &Self) -> Vec<usize> {
        let pairs = self.buckets.iter().zip(&other.buckets).enumerate();
        pairs.filter(|(_, (one, two))| one != two).map(|(bucket, _)| bucket).collect()
    }
}
