//! A sum that some forms may lack, such as the valid votes.
//!
//! Invariant: the bare number is available only if every counted form gives it. Otherwise each text of a [`Figure`]
//! names the number of forms that it rests on, or shows it as unknown.

use std::fmt;

use api_contract::dto::text::grouped;
use tally::shares::Ratio;

use crate::number::{Share, UNKNOWN};

#[derive(Clone, Copy, Debug)]
pub struct Figure {
    pub(super) name: &'static str,
    /// `None` if the figure is unknown.
    pub(super) sum: Option<u64>,
    /// The number of forms in `sum`.
    pub(super) forms: u64,
    /// The number of counted forms.
    pub(super) counted: u64,
    /// The percentage that goes with the figure; empty if it has none.
    pub(super) share: Ratio,
    /// The number of forms in `share` whose votes stand in for the voters who voted.
    pub(super) forms_by_votes: u64,
}

/// One piece of a figure's text.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Phrase {
    /// The sum, or a dash.
    Number(String),
    Percent(String),
    /// The forms that the pieces before it rest on.
    Basis(String),
}

impl Figure {
    /// The label, in Indonesian.
    pub const fn name(&self) -> &'static str {
        self.name
    }

    /// The sum, if every counted form gives it.
    pub fn complete(&self) -> Option<u64> {
        self.sum.filter(|_| self.forms == self.counted)
    }

    /// Whether some counted forms give the figure and others lack it.
    pub const fn is_partial(&self) -> bool {
        self.sum.is_some() && self.forms != self.counted
    }

    /// The text for a table cell: `195 (1)` for a sum of 195 that rests on one of several forms.
    /// [`Self::CELL_LEGEND`] explains it.
    pub fn cell(&self) -> String {
        if self.is_partial() { format!("{} ({})", self.number(), grouped(self.forms)) } else { self.number() }
    }

    pub const CELL_LEGEND: &str =
        "Dalam kurung: jumlah formulir yang memuat angka itu, kalau tidak semuanya.";

    /// The sum and its percentage, each followed by its basis unless that is all counted forms.
    pub fn phrases(&self) -> Vec<Phrase> {
        let mut phrases = vec![Phrase::Number(self.number())];
        let basis =
            self.is_partial().then(|| Phrase::Basis(format!("dari {} formulir", grouped(self.forms))));
        let percent = Share::of(self.share.part, self.share.whole).map(|share| Phrase::Percent(share.text()));
        if percent.is_none() || (self.share.forms == self.forms && self.forms_by_votes == 0) {
            phrases.extend(percent.into_iter().chain(basis));
            return phrases;
        }
        phrases.extend(basis.into_iter().chain(percent));
        if self.share.forms < self.counted {
            let forms = grouped(self.share.forms);
            phrases.push(Phrase::Basis(format!("dari {forms} formulir yang memuat kedua angkanya")));
        }
        if self.forms_by_votes > 0 {
            let forms = grouped(self.forms_by_votes);
            phrases.push(Phrase::Basis(format!("{forms} TPS dihitung dari jumlah suara")));
        }
        phrases
    }

    fn number(&self) -> String {
        self.sum.map_or_else(|| UNKNOWN.to_owned(), grouped)
    }
}

/// The phrases as one line, without the name: `5, 2,50% (dari 1 formulir)`.
impl fmt::Display for Figure {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.phrases().iter().try_for_each(|phrase| match phrase {
            Phrase::Number(text) => write!(out, "{text}"),
            Phrase::Percent(text) => write!(out, ", {text}"),
            Phrase::Basis(text) => write!(out, " ({text})"),
        })
    }
}
