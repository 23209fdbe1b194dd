//! Checks the headline, which names the leading candidate or party.

use api_contract::dto::text::grouped;

use super::layout::{Layout, percent, progress, progress_words, share, strings, unlogged_counts};
use crate::finding::Mismatch;
use crate::pages::Numbers;

impl Layout<'_> {
    pub(super) fn headline(&self, numbers: &Numbers) -> Result<(), Mismatch> {
        let ((most, leaders), whole) = (self.leaders(numbers), numbers.counted_sum());
        if leaders.is_empty() {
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
        let (stations, _) = unlogged_counts(self.page.block("progres"));
        let done = percent(progress(numbers.counted_forms(), stations));
        let part = if self.is_partial() { ", hanya di sebagian wilayah pemilihan" } else { "" };
        expected.push(format!(", setelah {done} {}{part}.", progress_words(numbers)));
        self.block("ringkas", &expected)
    }
}
