//! The official result of 2024 (decree KPU 360/2024) per province. The demo's forms add up to this result.
//!
//! Invariant: the provinces add up to the nation. If the source gives one result for several provinces, its votes are
//! divided in proportion to their station counts, by the largest remainder method.

use super::apportion::by_largest_remainder;
use super::register::{BrokenAsset, Register};

const OFFICIAL_RESULTS: &str = include_str!("../../assets/official-results.csv");
/// Number of candidate pairs on the ballot of 2024.
pub(super) const OPTIONS: usize = 3;

/// Votes of each option, in the order of the ballot.
pub(super) type Votes = [u64; OPTIONS];

/// The official votes of each province, in the order of `register.provinces`.
pub(super) fn per_province(register: &Register) -> Result<Vec<Votes>, BrokenAsset> {
    let mut votes = vec![[0; OPTIONS]; register.provinces.len()];
    for (codes, row) in rows()? {
        let places: Vec<usize> = (0_usize..)
            .zip(&register.provinces)
            .filter(|(_, province)| codes.contains(&province.code))
            .map(|(place, _)| place)
            .collect();
        let weights: Vec<u64> = places
            .iter()
            .filter_map(|place| register.provinces.get(*place).map(|province| province.stations))
            .collect();
        for (option, total) in row.into_iter().enumerate() {
            for (place, part) in places.iter().zip(by_largest_remainder(total, &weights)) {
                if let Some(figure) = votes.get_mut(*place).and_then(|row| row.get_mut(option)) {
                    *figure = part;
                }
            }
        }
    }
    Ok(votes)
}

/// Parses the built-in table of official results. Returns each row's province codes and votes, and skips the national
/// row.
fn rows() -> Result<Vec<(Vec<u64>, Votes)>, BrokenAsset> {
    let mut rows = Vec::new();
    for line in OFFICIAL_RESULTS.lines().skip(1) {
        let broken = || BrokenAsset { file: "official-results.csv", what: line.to_owned() };
        let mut cells = line.split(',');
        let codes = cells.next().ok_or_else(broken)?;
        let mut votes = [0; OPTIONS];
        for figure in &mut votes {
            *figure = cells.next().and_then(|cell| cell.parse().ok()).ok_or_else(broken)?;
        }
        if codes != "0" {
            let codes: Option<Vec<u64>> = codes.split('+').map(|code| code.parse().ok()).collect();
            rows.push((codes.ok_or_else(broken)?, votes));
        }
    }
    Ok(rows)
}

pub(super) fn add(sum: &mut Votes, votes: &[u32]) {
    for (total, vote) in sum.iter_mut().zip(votes) {
        *total += u64::from(*vote);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn province_votes_add_up_to_national_result() {
        let register = Register::shipped().unwrap();
        let provinces = per_province(&register).unwrap();
        let sum = |option: usize| provinces.iter().map(|votes| votes[option]).sum::<u64>();
        assert_eq!([sum(0), sum(1), sum(2)], [40_971_906, 96_214_691, 27_040_878]);
        assert!(provinces.iter().flatten().all(|figure| *figure > 0));
    }

    #[test]
    fn splitting_a_result_among_provinces_loses_no_votes() {
        let register = Register::shipped().unwrap();
        let provinces = per_province(&register).unwrap();
        let shared: Vec<&Votes> = register
            .provinces
            .iter()
            .zip(&provinces)
            .filter(|(province, _)| [65, 74, 81, 92].contains(&province.code))
            .map(|(_, votes)| votes)
            .collect();
        assert_eq!(shared.len(), 4);
        assert_eq!(shared.iter().map(|votes| votes[0]).sum::<u64>(), 699_666);
        assert_eq!(shared.iter().map(|votes| votes[2]).sum::<u64>(), 449_138);
    }
}
