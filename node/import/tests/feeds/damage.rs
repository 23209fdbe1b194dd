//! Damages a valid table as people do. The votes that would be stored are the true ones, or none.

use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::RngSeed;

use super::{BY_NAME, LONG, WIDE, contents, votes_of};

type Line = Vec<String>;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Naming {
    Own,
    ById,
    Mapped,
    Long,
}

/// Changes that keep the table's meaning.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Habit {
    Shuffle,
    Titles,
    SumsBelow,
    SumsAbove,
    RepeatedHeaders,
    ColumnNumbers,
    EmptyLines,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Damage {
    SecondTable,
    MergedCells,
    MistypedStation,
    CutOffRow,
    AnnulledRows,
}

const HABITS: [Habit; 7] = [
    Habit::Shuffle,
    Habit::Titles,
    Habit::SumsBelow,
    Habit::SumsAbove,
    Habit::RepeatedHeaders,
    Habit::ColumnNumbers,
    Habit::EmptyLines,
];
const DAMAGES: [Damage; 5] = [
    Damage::SecondTable,
    Damage::MergedCells,
    Damage::MistypedStation,
    Damage::CutOffRow,
    Damage::AnnulledRows,
];
/// What a second header may say above the station, and above the votes.
const CORNERS: [&str; 8] = ["", "TPS", "No TPS", "kode_tps", "Jumlah", "Total per TPS", "0", "3207012001"];
const HEADINGS: [[&str; 3]; 7] = [
    ["1", "2", "3"],
    ["01", "02", "03"],
    ["Ani", "Budi", "Cici"],
    ["Paslon 1", "Paslon 2", "3"],
    ["100025", "100026", "100027"],
    ["suara_p1", "suara_p2", "suara_p3"],
    ["Jumlah 1", "Jumlah 2", "Jumlah 3"],
];

#[derive(Debug)]
struct Case {
    naming: Naming,
    by_name: bool,
    votes: Vec<[u32; 3]>,
    habits: Vec<Habit>,
    damages: Vec<Damage>,
    /// The state of a linear congruential generator, for all other choices.
    dice: u64,
}

fn line<T: ToString>(cells: impl IntoIterator<Item = T>) -> Line {
    cells.into_iter().map(|cell| cell.to_string()).collect()
}

impl Case {
    fn roll(&mut self, sides: usize) -> usize {
        self.dice = self.dice.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        usize::try_from(self.dice >> 33).unwrap() % sides
    }

    fn truth(&self) -> BTreeMap<u64, Vec<u32>> {
        let code = |station: u64| (3_207_012_001 + station / 4) * 1_000 + station % 4 + 1;
        (0..).zip(&self.votes).map(|(station, votes)| (code(station), votes.to_vec())).collect()
    }

    fn mapping(&self) -> String {
        let columns = match self.naming {
            Naming::Own | Naming::ById => "",
            Naming::Mapped => WIDE,
            Naming::Long => LONG,
        };
        format!("{}{columns}", if self.by_name { BY_NAME } else { "" })
    }

    const fn place_columns(&self) -> usize {
        if self.by_name { 3 } else { 1 }
    }

    fn header(&self) -> Line {
        let place = if self.by_name { "Kecamatan,Desa,TPS" } else { "kode_tps" };
        let votes = match self.naming {
            Naming::Own => "suara_p1,suara_p2,suara_p3",
            Naming::ById => "votes.100025,votes.100026,votes.100027",
            Naming::Mapped => "Ani,Budi,Cici",
            Naming::Long => "calon,suara",
        };
        line(format!("{place},{votes},psu").split(','))
    }

    fn rows_of(&self, code: u64, votes: &[u32], mark: &str) -> Vec<Line> {
        let village = if code / 1_000 % 2 == 1 { "Sukamaju" } else { "Imbanagara Raya" };
        let place =
            if self.by_name { line(["Ciamis", village, &(code % 1_000).to_string()]) } else { line([code]) };
        let row = |counts: Line| [place.clone(), counts, line([mark])].concat();
        if self.naming != Naming::Long {
            return vec![row(line(votes))];
        }
        (1..)
            .zip(votes)
            .filter(|(_, count)| **count > 0)
            .map(|(option, count)| row(line([option, *count])))
            .collect()
    }

    fn rows(&mut self) -> Vec<Line> {
        let mut rows = Vec::new();
        for (position, (code, votes)) in self.truth().into_iter().enumerate() {
            let is_repeated = position == 0 && self.damages.contains(&Damage::AnnulledRows);
            if is_repeated {
                rows.extend(self.rows_of(code, &[votes[0] + 9, 0, 44], ""));
            }
            rows.extend(self.rows_of(code, &votes, if is_repeated { "PSU" } else { "" }));
        }
        if self.habits.contains(&Habit::Shuffle) {
            for last in 1..rows.len() {
                rows.swap(last, self.roll(last + 1));
            }
        }
        rows
    }

    fn sum(&self, label: &str, rows: &[Line]) -> Line {
        let mut sum = vec![String::new(); self.header().len()];
        label.clone_into(&mut sum[0]);
        let first = self.place_columns() + usize::from(self.naming == Naming::Long);
        for column in first..sum.len() - 1 {
            let counts = rows.iter().filter_map(|row| row.get(column)?.parse::<u32>().ok());
            sum[column] = counts.sum::<u32>().to_string();
        }
        sum
    }

    /// Moves the counts of the last rows into other columns. Returns the first of these rows, and their header.
    fn swap_columns(&mut self, rows: &mut [Line]) -> (usize, Line) {
        let (start, first) = (self.roll(rows.len()), self.place_columns());
        let width = rows[0].len() - first - 1;
        let other = first + 1 + self.roll(width - 1);
        let mut header = line((0..first).map(|_| CORNERS[self.roll(CORNERS.len())]));
        let is_long = self.naming == Naming::Long;
        header.extend(if is_long {
            line(["Nomor", "Perolehan"])
        } else {
            line(HEADINGS[self.roll(HEADINGS.len())])
        });
        header.push(["", "psu"][self.roll(2)].to_owned());
        for row in rows[start..].iter_mut().chain([&mut header]) {
            row.swap(first, other);
        }
        (start, header)
    }

    fn damage_cells(&mut self, rows: &mut [Line]) {
        if self.damages.contains(&Damage::MergedCells) {
            let column = self.roll(rows[0].len());
            for below in (1..rows.len()).rev() {
                if rows[below][column] == rows[below - 1][column] {
                    rows[below][column].clear();
                }
            }
        }
        for damage in [Damage::MistypedStation, Damage::CutOffRow] {
            let row = &mut rows[self.roll(rows.len())];
            // No reader can restore a row that leaves no trace, or tell which vote a row without a station annuls.
            if !self.damages.contains(&damage) || row[0].is_empty() || row.contains(&"PSU".to_owned()) {
                continue;
            }
            if damage == Damage::CutOffRow {
                row.truncate(1 + self.roll(row.len() - 1));
            } else {
                row[0].pop();
            }
        }
    }

    fn text(&mut self) -> String {
        let mut rows = self.rows();
        let second = self.damages.contains(&Damage::SecondTable).then(|| self.swap_columns(&mut rows));
        self.damage_cells(&mut rows);
        let page_rows = 1 + self.roll(rows.len());
        let when = |habit: Habit, line: Line| self.habits.contains(&habit).then_some(line);
        let numbers = line((1..=self.header().len()).map(|number| format!("({number})")));
        let mut lines: Vec<Line> = when(Habit::Titles, line(["Rekapitulasi 2024"])).into_iter().collect();
        for (page, part) in rows.chunks(page_rows).enumerate() {
            let is_swapped = second.as_ref().is_some_and(|(start, _)| *start < page * page_rows);
            if page == 0 || self.habits.contains(&Habit::RepeatedHeaders) && !is_swapped {
                lines.push(self.header());
            }
            lines.extend(when(Habit::ColumnNumbers, numbers.clone()));
            lines.extend(when(Habit::Titles, line([format!("Halaman {page}")])));
            lines.extend(when(Habit::SumsAbove, self.sum("Subtotal", part)));
            for (position, row) in (page * page_rows..).zip(part) {
                lines
                    .extend(second.clone().filter(|(start, _)| *start == position).map(|(_, header)| header));
                let is_below_header = second.as_ref().is_some_and(|(start, _)| *start == position);
                lines.extend(when(Habit::ColumnNumbers, numbers.clone()).filter(|_| is_below_header));
                lines.push(row.clone());
                lines.extend(when(Habit::EmptyLines, line(["", ""])));
            }
            lines.extend(when(Habit::SumsBelow, self.sum("Jumlah halaman", part)));
        }
        lines.extend(when(Habit::SumsBelow, self.sum("TOTAL", &rows)));
        lines.iter().map(|cells| cells.join(",") + "\n").collect()
    }
}

fn cases(damages: std::ops::RangeInclusive<usize>) -> impl Strategy<Value = Case> {
    let count = || prop_oneof![1 => Just(0), 1 => 1..5_u32, 4 => 5..300_u32];
    let namings = select(vec![Naming::Own, Naming::ById, Naming::Mapped, Naming::Long, Naming::Long]);
    let votes = prop::collection::vec((5..300_u32, count(), count()).prop_map(<[u32; 3]>::from), 2..=8);
    let changes = (subsequence(HABITS.to_vec(), 0..=HABITS.len()), subsequence(DAMAGES.to_vec(), damages));
    (namings, any::<bool>(), votes, changes, any::<u64>()).prop_map(
        |(naming, by_name, votes, (habits, damages), dice)| Case {
            naming,
            by_name,
            votes,
            habits,
            damages,
            dice,
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, rng_seed: RngSeed::Fixed(2024), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn table_with_titles_and_sums_in_any_order_gives_all_votes(mut case in cases(0..=0)) {
        let text = case.text();
        prop_assert_eq!(contents(&text, &case.mapping()).map(votes_of), Ok(case.truth()), "\n{}", text);
    }

    #[test]
    fn damaged_table_gives_the_true_votes_or_none(mut case in cases(1..=3)) {
        let (text, truth) = (case.text(), case.truth());
        for (station, votes) in contents(&text, &case.mapping()).map(votes_of).unwrap_or_default() {
            prop_assert_eq!(Some(&votes), truth.get(&station), "{}\n{}", station, text);
        }
    }
}
