//! Checks a page's map of provinces, and the map's legend, against the expected numbers.

use api_contract::dto::text::grouped;

use super::layout::{ABROAD, Child, Layout, percent, progress, same, share, strings, text_at};
use crate::finding::Mismatch;
use crate::markup::ROW;

impl Layout<'_> {
    /// Checks the map of provinces. The map may show or omit the leading candidate or party of each province, because
    /// an operator can hide them.
    pub(super) fn map(&self, children: &[Child]) -> Result<(), Mismatch> {
        self.tiles(children, true).or_else(|mismatch| self.tiles(children, false).map_err(|_| mismatch))
    }

    fn tiles(&self, children: &[Child], with_leaders: bool) -> Result<(), Mismatch> {
        let mut tiles = self.page.block("petak").split(|text| text == ROW);
        same("petak", tiles.next().unwrap_or_default(), &[])?;
        let mut led = Vec::new();
        for shown in tiles {
            let Some(child) = children.iter().find(|child| child.link == text_at(shown, 0)) else {
                return same("petak", shown, &[]);
            };
            let (counted, stations) = (self.counted(&child.numbers), child.stations);
            let done =
                progress(counted, stations).map_or_else(|| "0%".to_owned(), |done| percent(Some(done)));
            let (name, _) = text_at(shown, 1).rsplit_once(": ").unwrap_or_default();
            let words = self.progress_words(&child.numbers);
            let mut title =
                format!("{name}: {done}, {} dari {} {words}", grouped(counted), grouped(stations));
            let (most, leaders) = self.leaders(&child.numbers);
            let mark = match leaders[..] {
                _ if !with_leaders => String::new(),
                [] => "\u{2013}".to_owned(),
                [only] => {
                    let share = percent(share(most, child.numbers.counted_sum()));
                    title = format!("{title}; nomor {} unggul dengan {share}", only.head.number());
                    led.push((only.head.position, child.code == ABROAD));
                    only.head.number()
                }
                _ => "seri".to_owned(),
            };
            let mut expected = strings![&child.link, title];
            let whole_percent = (counted * 100).checked_div(stations).unwrap_or(0).min(100);
            expected.extend(self.page.has_headline.then(|| format!("{whole_percent}%")));
            if let ([only], true) = (&leaders[..], with_leaders) {
                expected.extend(self.labels.get(only.head.position).map(|label| label.color.clone()));
            }
            expected.extend(with_leaders.then_some(mark));
            // The remaining texts are the province's name.
            let name = shown.iter().skip(expected.len()).take_while(|text| !text.contains(char::is_numeric));
            expected.extend(name.cloned());
            same("petak", shown, &expected)?;
        }
        let mut legend = Vec::new();
        for list in &self.lists {
            let count =
                |is_abroad: bool| led.iter().filter(|one| **one == (list.head.position, is_abroad)).count();
            let home = (count(false) > 0).then(|| format!("{} provinsi", count(false)));
            let places: Vec<String> =
                home.into_iter().chain((count(true) > 0).then(|| "luar negeri".into())).collect();
            if !places.is_empty() {
                legend.extend(strings![list.head.number(), self.name(list.head), places.join(" dan ")]);
            }
        }
        self.block("legenda", &legend)
    }
}
