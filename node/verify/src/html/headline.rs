//! Checks the headline, which names the leading candidate or party. Also checks the scale and the reference line of the
//! vote bars.

use api_contract::dto::text::grouped;
use tally::region::RegionCode;

use super::layout::{
    ABROAD, COLUMNS_MAX, Child, Layout, WHOLE, percent, progress, share, strings, unlogged_counts,
};
use crate::finding::Mismatch;
use crate::pages::Numbers;

const THRESHOLD: &str = "Garis tegak: ambang batas ";

/// The axis of the vote bars. `scale` is the vote share that a full-length bar represents, and `line` is the position
/// of the reference line. Both are in hundredths of a percent.
#[derive(Clone, Copy)]
pub(super) struct Axis {
    pub(super) scale: u128,
    pub(super) line: Option<u128>,
}

impl Layout<'_> {
    pub(super) fn headline(&self, numbers: &Numbers) -> Result<(), Mismatch> {
        let ((most, leaders), whole) = (self.leaders(numbers), numbers.counted_sum());
        if leaders.is_empty() || !self.page.has_headline {
            return self.block("ringkas", &[]);
        }
        let names: Vec<String> = leaders.iter().map(|list| self.name(list.head)).collect();
        let (mut expected, own) = (strings![names.join(" dan ")], percent(share(most, whole)));
        let votes = self.lists.iter().map(|list| list.votes(numbers));
        match votes.filter(|votes| (1..most).contains(votes)).max() {
            _ if leaders.len() > 1 => expected.push(format!("sama kuat, masing-masing {own}")),
            None => expected.push(format!("meraih {own}")),
            Some(second) => {
                let points = share(most, whole).zip(share(second, whole)).map(|(one, two)| one - two);
                let (margin, points) = (grouped(most - second), percent(points).replace('%', " poin"));
                expected.push(format!("unggul dengan {own}, selisih {margin} suara ({points}) dari"));
                expected.push(match self.with_votes(numbers, second)[..] {
                    [only] => self.name(only.head),
                    _ => "peringkat kedua".to_owned(),
                });
            }
        }
        let ([reported, ..], (stations, _)) = (numbers.fields, unlogged_counts(self.page.block("progres")));
        expected.push(format!(", setelah {} TPS masuk.", percent(progress(reported, stations))));
        self.block("ringkas", &expected)
    }

    /// Checks the notes below the vote bars, and returns the axis that the bars must use. The electoral threshold for
    /// parties is read from the page, because the transparency log does not contain it.
    pub(super) fn axis(
        &self,
        region: RegionCode,
        numbers: &Numbers,
        children: &[Child],
    ) -> Result<Axis, Mismatch> {
        if !self.page.has_headline {
            return self.block("garis", &[]).map(|()| Axis { scale: WHOLE, line: None });
        }
        let (contest, shown) = (self.contest, self.page.block("garis").first());
        let threshold = shown
            .and_then(|note| note.strip_prefix(THRESHOLD)?.replace([',', '%', '.'], "").parse::<u16>().ok());
        let (line, mut notes) = match threshold.filter(|_| self.election.is_some()).map(u128::from) {
            Some(line) => (Some(line), vec![format!("{THRESHOLD}{}.", percent(Some(line)))]),
            None if contest.kind == "ppwp" && [region, contest.region()] == [RegionCode::NATION; 2] => {
                (Some(WHOLE / 2), self.first_round(numbers, children))
            }
            None => (None, Vec::new()),
        };
        let shares = self.lists.iter().filter_map(|list| share(list.votes(numbers), numbers.counted_sum()));
        let longest = shares.chain(line).max().filter(|_| self.lines.len() > COLUMNS_MAX);
        let scale = longest.map_or(WHOLE, |longest| longest.max(1).next_multiple_of(500));
        notes.extend((scale < WHOLE).then(|| format!("Batang penuh: {}% suara.", scale / 100)));
        self.block("garis", &notes).map(|()| Axis { scale, line })
    }

    fn first_round(&self, numbers: &Numbers, children: &[Child]) -> Vec<String> {
        if self.lists.len() < 3 {
            return strings!["Untuk menang perlu lebih dari 50% suara (garis tegak)."];
        }
        let provinces = || children.iter().filter(|child| child.code != ABROAD).map(|child| &child.numbers);
        let all = provinces().count();
        let mut notes = vec![format!(
            "Menang satu putaran perlu lebih dari 50% suara (garis tegak), dan sedikitnya 20% di {} dari {all} provinsi.",
            all / 2 + 1
        )];
        let (most, leaders) = self.leaders(numbers);
        if let [leader] = leaders[..] {
            let has_fifth = |of: &&Numbers| leader.votes(of) >= of.counted_sum().div_ceil(5).max(1);
            let (spread, name) = (provinces().filter(has_fifth).count(), self.name(leader.head));
            let own = percent(share(most, numbers.counted_sum()));
            let not = if spread > all / 2 && most > numbers.counted_sum() / 2 { "" } else { "belum " };
            notes.push(format!(
                "Sejauh ini {name} {not}memenuhi syarat itu: {own} suara, dan sedikitnya 20% di {spread} provinsi."
            ));
        }
        notes
    }
}
