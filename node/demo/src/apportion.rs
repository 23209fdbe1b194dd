//! Integer apportionment (cumulative and largest remainder) and deterministic random draws.
//!
//! Invariant: parts add up exactly to the whole, whatever the weights. Only integer arithmetic is used, so every
//! machine gets the same result.

/// Returns `total * part / whole`, rounded down. To split `total` in proportion to weights, call this with each running
/// sum of the weights as `part`, and subtract consecutive results. The differences add up to `total`, and each is
/// within 1 of its exact share.
pub(super) fn share(total: u64, part: u64, whole: u64) -> u64 {
    let product = u128::from(total) * u128::from(part);
    product.checked_div(u128::from(whole)).and_then(|figure| u64::try_from(figure).ok()).unwrap_or(0)
}

/// Divides `total` by weights with the largest remainder method. On a tie the earlier weight wins. The parts add up to
/// `total` if any weight is above zero.
pub(super) fn by_largest_remainder(total: u64, weights: &[u64]) -> Vec<u64> {
    let whole: u64 = weights.iter().sum();
    let mut shares: Vec<u64> = weights.iter().map(|weight| share(total, *weight, whole)).collect();
    let given: u64 = shares.iter().sum();
    let mut remainders: Vec<(u128, usize)> = weights
        .iter()
        .enumerate()
        .map(|(place, weight)| {
            let product = u128::from(total) * u128::from(*weight);
            (product.checked_rem(u128::from(whole)).unwrap_or(0), place)
        })
        .collect();
    remainders.sort_by(|left, right| right.0.cmp(&left.0).then(left.1.cmp(&right.1)));
    let left = usize::try_from(total - given).unwrap_or(usize::MAX);
    for (_, place) in remainders.iter().take(left) {
        if let Some(part) = shares.get_mut(*place) {
            *part += 1;
        }
    }
    shares
}

/// A pseudo-random number that depends only on `seed`, `name` and `purpose`.
pub(super) fn draw(seed: u64, name: u64, purpose: u64) -> u64 {
    let start = seed
        .wrapping_add(name.wrapping_mul(0x9e37_79b9_7f4a_7c15))
        .wrapping_add(purpose.wrapping_mul(0xd1b5_4a32_d192_ed03));
    // Apply the splitmix64 finaliser twice, so that consecutive values of `name` give unrelated results.
    mix(mix(start))
}

/// A number from `low` to `high`, both included.
pub(super) fn draw_between(seed: u64, name: u64, purpose: u64, (low, high): (u64, u64)) -> u64 {
    low + draw(seed, name, purpose) % (high - low + 1)
}

fn mix(value: u64) -> u64 {
    let value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}

/// A step that is coprime to `length` and near 0.618 times `length`. Stepping by it modulo `length` visits every
/// position once, and consecutive visits are spread over the whole range.
pub(super) fn golden_step(length: u64) -> u64 {
    let start = share(length, 618, 1000).max(1);
    (start..=start + length).find(|step| greatest_common_divisor(*step, length) == 1).unwrap_or(1)
}

fn greatest_common_divisor(left: u64, right: u64) -> u64 {
    let (mut left, mut right) = (left, right);
    while let Some(rest) = left.checked_rem(right) {
        (left, right) = (right, rest);
    }
    left
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounded_shares_add_up_to_total() {
        let weights = [3_u64, 0, 7, 1, 900, 12];
        let whole: u64 = weights.iter().sum();
        let mut before = 0;
        let mut parts = Vec::new();
        for weight in weights {
            parts.push(share(1_000_003, before + weight, whole) - share(1_000_003, before, whole));
            before += weight;
        }
        assert_eq!(parts.iter().sum::<u64>(), 1_000_003);
        assert_eq!(parts[1], 0);
    }

    #[test]
    fn leftover_units_go_to_largest_remainders() {
        assert_eq!(by_largest_remainder(10, &[1, 1, 1]), [4, 3, 3]);
        assert_eq!(by_largest_remainder(7, &[5, 3, 1]), [4, 2, 1]);
        assert_eq!(by_largest_remainder(0, &[5, 3]), [0, 0]);
        assert_eq!(by_largest_remainder(5, &[]), [0; 0]);
    }

    #[test]
    fn golden_ratio_stride_visits_every_index() {
        for length in [1_u64, 2, 3, 10, 617, 1000, 3205] {
            let step = golden_step(length);
            let mut places: Vec<u64> = (0..length).map(|turn| turn * step % length).collect();
            places.sort_unstable();
            assert_eq!(places, (0..length).collect::<Vec<_>>(), "length {length}");
        }
    }

    #[test]
    fn random_draws_are_distinct_and_within_bounds() {
        let draws: std::collections::BTreeSet<u64> = (0..1000).map(|name| draw(7, name, 1)).collect();
        assert_eq!(draws.len(), 1000);
        assert!((0..1000).all(|name| (5..=9).contains(&draw_between(7, name, 2, (5, 9)))));
    }
}
