//! Checks a page's tiles of regions, and their legend, against the expected numbers.

use api_contract::dto::text::grouped;
use api_contract::shades::shade;
use tally::region::{Level, RegionCode};

use super::layout::{
    ABROAD, Child, Layout, percent, progress, progress_words, same, share, strings, text_at,
};
use crate::finding::Mismatch;
use crate::markup::{ROW, THIN};

/// Below this percentage of its stations, a tile is marked as thin.
const THIN_PERCENT: u64 = 20;

impl Layout<'_> {
    /// Checks the tiles. They may show or omit the leading candidate or party of each region, because an operator can
    /// hide them.
    pub(super) fn map(&self, region: RegionCode, children: &[Child]) -> Result<(), Mismatch> {
        let unit = match region.level() {
            Level::Nation => "provinsi",
            Level::Province => "kabupaten/kota",
            Level::Regency => "kecamatan",
            Level::District | Level::Village => "kelurahan/desa",
        };
        let tiles = |with_leaders| self.tiles(children, unit, with_leaders);
        tiles(true).or_else(|mismatch| tiles(false).map_err(|_| mismatch))
    }

    fn tiles(&self, children: &[Child], unit: &str, with_leaders: bool) -> Result<(), Mismatch> {
        let mut tiles = self.page.block("petak").split(|text| text == ROW);
        same("petak", tiles.next().unwrap_or_default(), &[])?;
        let mut led = Vec::new();
        for shown in tiles {
            let Some(child) = children.iter().find(|child| child.link == text_at(shown, 0)) else {
                return same("petak", shown, &[]);
            };
            let (counted, stations) = (child.numbers.counted_forms(), child.stations);
            let done =
                progress(counted, stations).map_or_else(|| "0%".to_owned(), |done| percent(Some(done)));
            let whole_percent = (counted * 100).checked_div(stations).unwrap_or(0).min(100);
            let shown_title = text_at(shown, if text_at(shown, 1) == THIN { 2 } else { 1 });
            let (name, _) = shown_title.rsplit_once(": ").unwrap_or_default();
            let words = progress_words(&child.numbers);
            let mut title =
                format!("{name}: {done}, {} dari {} {words}", grouped(counted), grouped(stations));
            let (most, leaders) = self.leaders(&child.numbers);
            let (mut color, mut is_thin) = (None, false);
            let mark = match leaders[..] {
                _ if !with_leaders => String::new(),
                [] => "\u{2013}".to_owned(),
                [only] => {
                    let share = |votes| share(votes, child.numbers.counted_sum());
                    let number = only.head.number();
                    color = self.labels.get(only.head.position).map(|label| label.color.clone());
                    let votes = self.lists.iter().map(|list| list.votes(&child.numbers));
                    let second = votes.filter(|votes| *votes < most).max().unwrap_or(0);
                    let margin = share(most).zip(share(second)).map(|(one, two)| one - two);
                    title =
                        format!("{title}; nomor {number} unggul {}", percent(margin).replace('%', " poin"));
                    let margin = margin.and_then(|margin| u64::try_from(margin).ok()).unwrap_or(0);
                    is_thin = whole_percent < THIN_PERCENT;
                    color = color.as_deref().filter(|_| !is_thin).map(|own| shade(own, margin)).or(color);
                    led.push((only.head.position, child.code == ABROAD));
                    number
                }
                _ => "seri".to_owned(),
            };
            let mut expected = strings![&child.link, if is_thin { THIN } else { "" }, title];
            expected.retain(|text| !text.is_empty());
            expected.push(format!("{whole_percent}%"));
            expected.extend(color);
            expected.extend(with_leaders.then_some(mark));
            // The remaining texts are the region's name.
            let is_name = |text: &&String| **text == child.name || !text.contains(char::is_numeric);
            let name = shown.iter().skip(expected.len()).take_while(is_name);
            expected.extend(name.cloned());
            same("petak", shown, &expected)?;
        }
        let mut legend = Vec::new();
        for list in &self.lists {
            let count =
                |is_abroad: bool| led.iter().filter(|one| **one == (list.head.position, is_abroad)).count();
            let home = (count(false) > 0).then(|| format!("{} {unit}", count(false)));
            let places: Vec<String> =
                home.into_iter().chain((count(true) > 0).then(|| "luar negeri".into())).collect();
            if !places.is_empty() {
                legend.extend(strings![list.head.number(), self.name(list.head), places.join(" dan ")]);
            }
        }
        self.block("legenda", &legend)
    }
}
