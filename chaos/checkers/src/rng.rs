//! A seeded random number generator.
//!
//! Invariant: a seed gives the same numbers on every machine and in every release.

/// `SplitMix64`.
#[derive(Clone, Debug)]
pub struct Rng(u64);

impl Rng {
    pub const fn new(seed: u64) -> Self {
        Self(seed)
    }

    pub fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// A number below `bound`; 0 for a bound of 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        self.next_u64().checked_rem(bound).unwrap_or(0)
    }

    /// A number from `low` to `high`, both included. `low` must not exceed `high`.
    pub fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.below(high - low + 1)
    }

    /// True with a probability of `times` percent.
    pub fn percent(&mut self, times: u64) -> bool {
        self.below(100) < times
    }

    /// Creates a separate generator for the component `part`. Drawing from it does not change the numbers that other
    /// components get.
    pub fn of(seed: u64, part: u64) -> Self {
        let mut mixed = Self::new(seed ^ part.wrapping_mul(0xd6e8_feb8_6659_fd93));
        Self::new(mixed.next_u64())
    }

    /// A random index into a list of `length` items.
    pub fn index(&mut self, length: usize) -> usize {
        usize::try_from(self.below(length as u64)).unwrap_or(0)
    }

    /// A random item; `None` if the list is empty. Consumes one random number in both cases.
    pub fn pick<'l, T>(&mut self, list: &'l [T]) -> Option<&'l T> {
        list.get(self.index(list.len()))
    }

    /// Like [`Self::pick`], with the item's position.
    pub fn pick_indexed<'l, T>(&mut self, list: &'l [T]) -> Option<(usize, &'l T)> {
        let place = self.index(list.len());
        list.get(place).map(|item| (place, item))
    }

    pub fn coin(&mut self) -> bool {
        self.below(2) == 1
    }

    /// A random string of `length` characters: letters, digits, `-` and `_`.
    pub fn text(&mut self, length: usize) -> String {
        const LETTERS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
        let mut text = String::with_capacity(length);
        while text.len() < length {
            let drawn = self.next_u64().to_be_bytes();
            let letter = |byte: u8| LETTERS.get(usize::from(byte % 64)).copied().map_or('-', char::from);
            text.extend(drawn.map(letter).into_iter().take(length - text.len()));
        }
        text
    }

    pub fn shuffle<T>(&mut self, list: &mut [T]) {
        for last in (1..list.len()).rev() {
            list.swap(last, self.index(last + 1));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Rng;

    #[test]
    fn generator_matches_splitmix64_reference_values() {
        let mut rng = Rng::new(1_234_567);
        assert_eq!(rng.next_u64(), 6_457_827_717_110_365_317);
        assert_eq!(rng.next_u64(), 3_203_168_211_198_807_973);
        let mut list: Vec<u32> = (0..20).collect();
        rng.shuffle(&mut list);
        assert!(!list.is_sorted());
        list.sort_unstable();
        assert_eq!(list, (0..20).collect::<Vec<u32>>());
    }
}
