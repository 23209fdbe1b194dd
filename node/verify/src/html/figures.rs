//! Checks the figures below the vote bars, such as the valid votes, with their percentages and bases.

use api_contract::dto::text::grouped;
use tally::shares::{FigureKind, Ratio};

use super::layout::{Layout, percent, share, strings};
use crate::finding::Mismatch;
use crate::pages::Numbers;

impl Layout<'_> {
    pub(super) fn figures(&self, numbers: &Numbers) -> Result<(), Mismatch> {
        let void = numbers.votes.iter().sum::<u64>().saturating_sub(numbers.counted_sum());
        let (shares, plain) = (&numbers.shares, Ratio::default());
        let lines = [
            line(numbers, "Suara sah", FigureKind::Valid, plain),
            if void > 0 { strings!["Suara yang kemudian dibatalkan", grouped(void)] } else { Vec::new() },
            line(numbers, "Suara tidak sah", FigureKind::Invalid, shares.invalid),
            line(numbers, "Jumlah suara", FigureKind::Total, plain),
            line(numbers, "Pengguna hak pilih", FigureKind::Turnout, shares.turnout()),
            line(numbers, "Pemilih dalam DPT", FigureKind::Registered, plain),
        ];
        self.block("jumlah", &lines.concat())
    }
}

/// The number that the page must show for a figure, and its basis if some counted forms lack the figure.
pub(super) fn figure(numbers: &Numbers, kind: FigureKind) -> (String, Option<String>) {
    let [reported, _, _, _, valid, invalid, total, registered, turnout] = numbers.fields;
    let sum = match kind {
        FigureKind::Valid => valid,
        FigureKind::Invalid => invalid,
        FigureKind::Total => total,
        FigureKind::Turnout => turnout,
        FigureKind::Registered => registered,
    };
    match numbers.shares.forms(kind) {
        _ if reported == 0 => (grouped(sum), None),
        0 => (percent(None), None),
        forms => (
            grouped(sum),
            (forms < numbers.counted_forms()).then(|| format!("dari {} formulir", grouped(forms))),
        ),
    }
}

fn line(numbers: &Numbers, name: &str, kind: FigureKind, ratio: Ratio) -> Vec<String> {
    let (number, basis) = figure(numbers, kind);
    let mut texts = strings![name, number];
    let own = share(ratio.part, ratio.whole).map(|share| percent(Some(share)));
    let by_votes = if kind == FigureKind::Turnout { numbers.shares.turnout_by_votes.forms } else { 0 };
    let has_same_basis = ratio.forms == numbers.shares.forms(kind) && by_votes == 0;
    if own.is_none() || has_same_basis {
        texts.extend(own.into_iter().chain(basis));
        return texts;
    }
    texts.extend(basis.into_iter().chain(own));
    if ratio.forms < numbers.counted_forms() {
        texts.push(format!("dari {} formulir yang memuat kedua angkanya", grouped(ratio.forms)));
    }
    texts.extend((by_votes > 0).then(|| format!("{} TPS dihitung dari jumlah suara", grouped(by_votes))));
    texts
}
