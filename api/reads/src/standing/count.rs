//! The count of one region or station: its progress, its votes and its figures.

use api_contract::dto::form::Votes;
use api_contract::dto::results::Totals;
use tally::shares::{FigureKind, Ratio, Shares};

use super::contestants::Contestant;
use super::figure::Figure;
use super::progress::Progress;
use super::score::Score;

#[derive(Clone, Debug)]
pub struct Count {
    pub(super) progress: Progress,
    /// `None` for a station without a counted form.
    pub(super) totals: Option<Totals>,
    /// `None` if the outlet shows no figures.
    pub(super) shares: Option<Shares>,
}

impl Count {
    pub const fn progress(&self) -> &Progress {
        &self.progress
    }

    /// The votes by option as the forms have them; `None` for a station without a counted form.
    pub fn on_forms(&self) -> Option<&Votes> {
        self.totals.as_ref().map(|totals| &totals.votes)
    }

    /// All votes that count. Shares are taken of this sum, because a form may lack its valid votes.
    pub fn votes(&self) -> u64 {
        self.totals.as_ref().map_or(0, |totals| totals.counted().sum())
    }

    /// The score of the option at `position` in the contest's list.
    pub fn option(&self, position: usize) -> Score {
        Score::of(self.totals.as_ref(), [position].into_iter())
    }

    /// The score of a party with its candidates, or of a single option.
    pub fn score(&self, contestant: &Contestant) -> Score {
        Score::of(self.totals.as_ref(), contestant.positions())
    }

    /// One figure. It is unknown if forms have arrived, but no counted form gives it.
    pub fn figure(&self, kind: FigureKind) -> Figure {
        let shares = self.shares.unwrap_or_default();
        let sum = |sum: fn(&Totals) -> u64| self.totals.as_ref().map(sum);
        let (name, sum, share) = match kind {
            FigureKind::Valid => ("Suara sah", sum(|totals| totals.valid), Ratio::default()),
            FigureKind::Invalid => ("Suara tidak sah", sum(|totals| totals.invalid), shares.invalid),
            FigureKind::Total => ("Jumlah suara", sum(|totals| totals.total), Ratio::default()),
            FigureKind::Turnout => ("Pengguna hak pilih", sum(|totals| totals.turnout), shares.turnout()),
            FigureKind::Registered => {
                ("Pemilih dalam DPT", sum(|totals| totals.registered), Ratio::default())
            }
        };
        let forms = shares.forms(kind);
        let sum = sum.filter(|_| forms > 0 || self.progress.received() == 0);
        let forms_by_votes = if kind == FigureKind::Turnout { shares.turnout_by_votes.forms } else { 0 };
        Figure { name, sum, forms, counted: self.progress.counted(), share, forms_by_votes }
    }

    /// All figures, in the order in which outlets list them. Votes that a disqualification voids follow the valid votes.
    pub fn figures(&self) -> Vec<Figure> {
        let mut figures = FigureKind::ALL.map(|kind| self.figure(kind)).to_vec();
        let void = self.on_forms().map_or(0, Votes::sum).saturating_sub(self.votes());
        if void > 0 {
            let (name, counted) = ("Suara yang kemudian dibatalkan", self.progress.counted());
            let share = Ratio::default();
            figures.insert(
                1,
                Figure { name, sum: Some(void), forms: counted, counted, share, forms_by_votes: 0 },
            );
        }
        figures
    }

    /// The voters who voted and the voter list, summed over the forms that give both; `None` if they are unknown.
    pub fn voters(&self) -> Option<Ratio> {
        let ratio = self.totals.as_ref().and(self.shares)?.turnout_by_voters;
        (ratio.forms > 0 || self.progress.received() == 0).then_some(ratio)
    }
}
