//! A tile map of the nation: one square per province, near its geographic position, and one for votes abroad.
//!
//! All squares have the same size. Each shows the leading contestant's ballot number and colour, and the progress of
//! the count. A province without a tile still appears in the table.

use std::ops::Range;

use api_reads::number::{Share, UNKNOWN};
use api_reads::standing::{Child, Contestant, Standing};

use super::canvas::is_dark;

/// The region code of the votes abroad. They do not count as a province.
const ABROAD: &str = "99";
/// `SIDE` is the side length of a tile, and `INNER` is the side length of its visible part. Both are in SVG units.
const SIDE: u32 = 48;
const INNER: u64 = 46;
/// The map has a western and an eastern half. Each entry is one half's range of columns and number of rows. On phones
/// the halves are stacked, so that names stay legible.
const HALVES: [(Range<u32>, u32); 2] = [(0..7, 7), (7..13, 6)];
/// Maximum letters per line of a province's name. A longer line is squeezed to fit the square.
const LETTERS_MAX: usize = 7;

/// Province code, short name as used in the press, column and row.
const PLACES: [(&str, &str, u32, u32); 39] = [
    ("11", "Aceh", 0, 0),
    ("12", "Sumut", 1, 1),
    ("14", "Riau", 2, 1),
    ("21", "Kepri", 3, 1),
    ("13", "Sumbar", 1, 2),
    ("15", "Jambi", 2, 2),
    ("17", "Bengkulu", 1, 3),
    ("16", "Sumsel", 2, 3),
    ("19", "Babel", 3, 3),
    ("18", "Lampung", 2, 4),
    ("31", "Jakarta", 4, 4),
    ("36", "Banten", 3, 5),
    ("32", "Jabar", 4, 5),
    ("33", "Jateng", 5, 5),
    ("35", "Jatim", 6, 5),
    ("34", "DIY", 5, 6),
    ("51", "Bali", 7, 5),
    ("52", "NTB", 8, 5),
    ("53", "NTT", 9, 5),
    ("65", "Kaltara", 6, 0),
    ("61", "Kalbar", 5, 1),
    ("64", "Kaltim", 6, 1),
    ("62", "Kalteng", 5, 2),
    ("63", "Kalsel", 6, 2),
    ("75", "Gorontalo", 8, 1),
    ("71", "Sulut", 9, 1),
    ("72", "Sulteng", 8, 2),
    ("76", "Sulbar", 7, 3),
    ("73", "Sulsel", 8, 3),
    ("74", "Sultra", 9, 3),
    ("82", "Malut", 10, 0),
    ("81", "Maluku", 10, 3),
    ("96", "Papua Barat Daya", 11, 1),
    ("92", "Papua Barat", 11, 2),
    ("91", "Papua", 12, 2),
    ("94", "Papua Tengah", 11, 4),
    ("95", "Papua Pegunungan", 12, 3),
    ("93", "Papua Selatan", 12, 4),
    ("99", "Luar negeri", 0, 6),
];

pub(super) struct TileMap {
    pub(super) halves: Vec<Half>,
    /// Whether the tiles show the leading contestants.
    pub(super) has_leaders: bool,
    pub(super) legend: Vec<LegendLine>,
}

pub(super) struct Half {
    pub(super) width: u32,
    pub(super) height: u32,
    pub(super) tiles: Vec<Tile>,
}

/// One province.
pub(super) struct Tile {
    pub(super) address: String,
    /// The lines of the province's name, each as (text, baseline, whether the text is narrowed to fit the tile).
    pub(super) name: Vec<(&'static str, u32, bool)>,
    /// A text with the province's name, its reporting progress and its leading contestant.
    pub(super) title: String,
    pub(super) left: u32,
    pub(super) top: u32,
    /// `filled` and `progress` both show the share of stations in the sums: `filled` as the height of the tile's
    /// filled part, `progress` in whole percent.
    pub(super) filled: u64,
    pub(super) progress: u64,
    /// The leading contestant's ballot number, or a word for a tie.
    pub(super) mark: String,
    pub(super) color: Option<String>,
    pub(super) is_dark: bool,
}

/// A legend entry for a contestant that leads in at least one tile.
pub(super) struct LegendLine {
    pub(super) number: String,
    pub(super) name: String,
    pub(super) color: String,
    pub(super) places: String,
}

/// The map for a page whose children are provinces; `None` if fewer than two have a tile. Without `with_leaders`, the
/// map shows only the progress.
pub(super) fn map(standing: &Standing, with_leaders: bool) -> Option<TileMap> {
    let placed = standing.children().iter().filter_map(|child| {
        let own = child.place.code();
        Some((child, PLACES.iter().find(|(code, ..)| *code == own)?))
    });
    let provinces: Vec<_> = placed.collect();
    let leaders = |child: &Child| if with_leaders { standing.leaders(&child.count) } else { Vec::new() };
    let half = |(columns, rows): &(Range<u32>, u32)| {
        let own = provinces.iter().filter(|(_, (_, _, column, _))| columns.contains(column));
        let tiles = own.map(|(child, (code, name, column, row))| Tile {
            address: format!("/{}/{code}", standing.contest().id),
            left: (column - columns.start) * SIDE,
            top: row * SIDE,
            ..tile(child, name, &leaders(child))
        });
        Half { width: (columns.end - columns.start) * SIDE, height: rows * SIDE, tiles: tiles.collect() }
    };
    let sole_leaders: Vec<(&str, usize)> = (provinces.iter())
        .filter_map(|(child, (code, ..))| match leaders(child)[..] {
            [only] => Some((*code, only.head.position)),
            _ => None,
        })
        .collect();
    (provinces.len() > 1).then(|| TileMap {
        halves: HALVES.iter().map(half).filter(|half| !half.tiles.is_empty()).collect(),
        has_leaders: with_leaders && !standing.contestants().is_empty(),
        legend: standing.contestants().iter().filter_map(|list| legend_line(list, &sole_leaders)).collect(),
    })
}

fn legend_line(list: &Contestant, sole_leaders: &[(&str, usize)]) -> Option<LegendLine> {
    let led = sole_leaders.iter().filter(|(_, position)| *position == list.head.position);
    let (abroad, home): (Vec<_>, Vec<_>) = led.map(|(code, _)| *code).partition(|code| *code == ABROAD);
    let places = match (home.len(), abroad.is_empty()) {
        (0, true) => return None,
        (0, false) => "luar negeri".to_owned(),
        (count, true) => format!("{count} provinsi"),
        (count, false) => format!("{count} provinsi dan luar negeri"),
    };
    let (name, color) = (list.head.label.short_name.clone(), list.head.label.color.clone());
    Some(LegendLine { number: list.head.number.clone(), name, color, places })
}

/// Builds a province's tile. The caller sets its position.
fn tile(child: &Child, name: &'static str, leaders: &[&Contestant]) -> Tile {
    let progress = child.count.progress();
    let part_of =
        |whole: u64| (whole * progress.counted()).checked_div(progress.stations()).unwrap_or(0).min(whole);
    let done = progress.share().map_or_else(|| "0%".to_owned(), Share::text);
    let mut title = format!("{}: {done}, {}", child.name, progress.counts());
    let (mark, color) = match leaders {
        [] => (UNKNOWN.to_owned(), None),
        [only] => {
            title = format!(
                "{title}; nomor {} unggul dengan {}",
                only.head.number,
                child.count.score(only).percent()
            );
            (only.head.number.clone(), Some(only.head.label.color.clone()))
        }
        _ => ("seri".to_owned(), None),
    };
    let lines =
        name.split_once(' ').map_or_else(|| vec![(name, 37)], |(one, two)| vec![(one, 31), (two, 41)]);
    Tile {
        address: String::new(),
        name: lines.into_iter().map(|(text, baseline)| (text, baseline, text.len() > LETTERS_MAX)).collect(),
        title,
        left: 0,
        top: 0,
        filled: part_of(INNER),
        progress: part_of(100),
        mark,
        is_dark: color.as_deref().is_some_and(is_dark),
        color,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_province_of_2024_has_its_own_tile() {
        let codes: BTreeSet<&str> = PLACES.iter().map(|(code, ..)| *code).collect();
        let names: BTreeSet<&str> = PLACES.iter().map(|(_, names, ..)| *names).collect();
        let places: BTreeSet<(u32, u32)> = PLACES.iter().map(|(_, _, column, row)| (*column, *row)).collect();
        assert_eq!((codes.len(), names.len(), places.len()), (39, 39, 39));
        assert!(places.iter().all(|(column, row)| *column < HALVES[1].0.end
            && *row < HALVES[usize::from(*column >= HALVES[1].0.start)].1));
    }
}
