//! The rows of totals that end a table for people.
//!
//! Invariant: the totals equal the region's page. So they leave out held forms, although those have rows.

use api_loading::boxes::LEADING_BOXES;
use api_reads::standing::{Contestant, Count, Score, Standing};

use crate::export::sheet::Value;

/// One row of totals: its label, and the votes that it shows.
#[derive(Clone, Copy)]
pub(super) struct TotalsRow {
    pub(super) label: &'static str,
    pub(super) votes: fn(Score) -> u64,
}

impl TotalsRow {
    pub(super) const ON_FORMS: Self = Self { label: "Jumlah", votes: |score| score.on_forms };
    const COUNTED: Self = Self { label: "Jumlah setelah pembatalan", votes: |score| score.votes };

    /// The sum of the forms. If a disqualification changes any votes, a second row has the votes that count.
    pub(super) fn all(standing: &Standing) -> &'static [Self] {
        let mut scores = standing.lines().iter().map(|line| standing.count().option(line.position));
        if scores.any(|score| score.votes != score.on_forms) {
            &[Self::ON_FORMS, Self::COUNTED]
        } else {
            &[Self::ON_FORMS]
        }
    }
}

/// The totals of a table with a row for each station.
pub(super) struct StationTotals {
    rows: &'static [TotalsRow],
    count: Count,
    options: usize,
    /// The sum of each box over the counted forms so far. `None` while none of them gives the box.
    sums: Vec<Option<u64>>,
}

impl StationTotals {
    pub(super) fn new(standing: &Standing) -> Self {
        let options = &standing.contest().options;
        let start = (standing.progress().received() == 0).then_some(0);
        Self {
            rows: TotalsRow::all(standing),
            count: standing.count().clone(),
            options: options.len(),
            sums: vec![start; api_loading::boxes::boxes(options).len()],
        }
    }

    /// Adds the boxes of a counted form.
    pub(super) fn add(&mut self, boxes: &[Value]) {
        for (sum, value) in self.sums.iter_mut().zip(boxes) {
            if let Value::Count(count) = value {
                *sum = Some(sum.unwrap_or(0) + count);
            }
        }
    }

    /// The words that say which forms the totals rest on.
    pub(super) fn basis(&self) -> String {
        let progress = self.count.progress();
        let held = if progress.held() > 0 { ". Formulir yang ditahan tidak dijumlahkan" } else { "" };
        format!("{}{held}.", progress.counts())
    }

    /// Each row's label, and its counts: every box, then the total of each of `parties`.
    pub(super) fn rows(&self, parties: &[Contestant]) -> Vec<(&'static str, Vec<Value>)> {
        let row = |&TotalsRow { label, votes }: &TotalsRow| {
            let mut sums = self.sums.clone();
            for (position, sum) in (0..self.options).zip(sums.iter_mut().skip(LEADING_BOXES)) {
                *sum = Some(votes(self.count.option(position)));
            }
            sums.extend(parties.iter().map(|party| Some(votes(self.count.score(party)))));
            (label, sums.into_iter().map(Value::from).collect())
        };
        self.rows.iter().map(row).collect()
    }
}
