//! The votes of one option or contestant, and their share.

use api_contract::dto::results::Totals;

use crate::number::{Share, percent};

/// The votes of one option or contestant. Every counted form gives them.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Score {
    /// The votes that count, after disqualifications.
    pub votes: u64,
    pub on_forms: u64,
    /// The votes that count, of all options together.
    whole: u64,
}

impl Score {
    /// The sum of the options at `positions`. Without totals, it is 0.
    pub(super) fn of(totals: Option<&Totals>, positions: impl Iterator<Item = usize>) -> Self {
        let mut score = Self { votes: 0, on_forms: 0, whole: 0 };
        if let Some(totals) = totals {
            score.whole = totals.counted().sum();
            for position in positions {
                score.votes += totals.counted().at(position);
                score.on_forms += totals.votes.at(position);
            }
        }
        score
    }

    /// The share of the votes that count; `None` before the first vote.
    pub fn share(&self) -> Option<Share> {
        Share::of(self.votes, self.whole)
    }

    /// [`Self::share`] as text.
    pub fn percent(&self) -> String {
        percent(self.votes, self.whole)
    }
}
