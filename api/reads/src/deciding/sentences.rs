//! States a rule and the count's position in Indonesian. No sentence declares a winner.

use api_contract::dto::seats::SeatHolders;
use api_contract::dto::text::grouped;

use super::{Decision, Line, Position, Rule, Spread};
use crate::number::Share;

const PART: &str = "Angka ini hanya sebagian dari suara yang menentukan.";

impl Decision {
    /// States the rule. The text is true in every region.
    pub fn rule_text(&self) -> String {
        let text = match self.rule {
            Rule::MajorityAndSpread => {
                "Menang satu putaran perlu lebih dari 50% suara sah nasional, dan sedikitnya 20% di lebih dari \
                 separuh provinsi; jika tidak, ada putaran kedua."
            }
            Rule::MajorityOfTwo => "Dengan dua pasangan calon, menang perlu lebih dari 50% suara sah.",
            Rule::MajorityOrRunoff => {
                "Menang satu putaran perlu lebih dari 50% suara sah se-Jakarta; jika tidak, ada putaran kedua."
            }
            Rule::MajorityAgainstEmptyBox => {
                "Melawan kotak kosong, calon tunggal perlu lebih dari 50% suara sah; jika tidak, pemilihan diulang."
            }
            Rule::MostVotes => "Yang terpilih adalah pasangan calon dengan suara terbanyak.",
            Rule::FourSeats => {
                "Tiap provinsi mendapat 4 kursi DPD, untuk empat calon dengan suara terbanyak."
            }
            Rule::SainteLague { .. } => {
                "Kursi tiap dapil dibagi menurut suara partai (Sainte-Lagu\u{eb}), lalu diisi calonnya yang suaranya \
                 terbanyak."
            }
        };
        if let Rule::SainteLague { threshold_basis_points: threshold @ 1.. } = self.rule {
            return format!("{text} Partai perlu {} suara sah dari semua dapil.", percent(threshold));
        }
        text.to_owned()
    }

    /// States how the count stands against the rule, or that the region holds only a part of the votes.
    pub fn position_text(&self) -> Option<String> {
        if self.is_part {
            return Some(PART.to_owned());
        }
        let text = match self.position.as_ref()? {
            Position::Majority { name, votes, all_votes, spread } => {
                majority(name, *votes, *all_votes, *spread)
            }
            Position::Tie if self.rule == Rule::MostVotes => {
                "suara terbanyak seri. Jika tetap seri, sebaran suara yang lebih merata menentukan."
                    .to_owned()
            }
            Position::Tie => "suara terbanyak seri, dan belum ada yang memenuhi syarat itu.".to_owned(),
            Position::Seats(holders) => seats(holders),
        };
        Some(format!("Hasil sementara: {text}"))
    }

    /// The rule, and then the position if there is one.
    pub fn sentences(&self) -> Vec<String> {
        std::iter::once(self.rule_text()).chain(self.position_text()).collect()
    }
}

impl Line {
    /// The sentence that explains the line.
    pub fn text(self) -> String {
        format!("Garis tegak: {} {}.", self.name, percent(self.basis_points))
    }
}

fn percent(basis_points: u32) -> String {
    Share::from_basis_points(basis_points).text()
}

fn majority(name: &str, votes: u64, all_votes: u64, spread: Option<Spread>) -> String {
    let others = all_votes - votes;
    // Half of an odd total is no whole vote. The distance is rounded up, so that it is never 0.
    let distance = grouped(votes.abs_diff(others).div_ceil(2));
    let margin = match votes.cmp(&others) {
        std::cmp::Ordering::Greater => format!("{distance} suara di atas separuh"),
        std::cmp::Ordering::Equal => "tepat separuh suara".to_owned(),
        std::cmp::Ordering::Less => format!("{distance} suara di bawah separuh"),
    };
    let is_met = votes > others && spread.is_none_or(|spread| spread.reached > spread.provinces / 2);
    let state = if is_met { "memenuhi" } else { "belum memenuhi" };
    let spread = spread.map(|Spread { reached, provinces }| {
        format!(", dan sedikitnya 20% di {reached} dari {provinces} provinsi")
    });
    format!("{name} {state} syarat itu ({margin}{}).", spread.unwrap_or_default())
}

fn seats(holders: &SeatHolders) -> String {
    // Names contain commas before academic degrees.
    let names: Vec<&str> = holders.elected.iter().map(|candidate| candidate.name.as_str()).collect();
    let mut text = if names.is_empty() {
        "belum ada kursi yang terisi.".to_owned()
    } else {
        format!("kursi untuk {}.", names.join("; ").trim_end_matches('.'))
    };
    if !holders.tied.is_empty() {
        let (tied, open) = (holders.tied.len(), holders.open_seats());
        text = format!(
            "{text} {tied} calon seri untuk {open} kursi; sebaran suara yang lebih merata menentukan."
        );
    }
    text
}
