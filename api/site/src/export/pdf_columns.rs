//! Fits a table's columns to the width of a page.
//!
//! Invariant: nothing is cut. Text is broken into lines, and columns that do not fit follow in a further table, which
//! repeats the leading names.
#![expect(clippy::float_arithmetic, reason = "widths are points, not counts")]

use paper::Weight;

use super::sheet::{Sheet, Value};
use crate::wrap::wrap;

/// The font size of a cell, in points.
pub(super) const SIZE: f32 = 8.0;
/// The gap between columns, in points.
pub(super) const GAP: f32 = 8.0;
/// A longer text is broken even if there is space.
const TEXT_MAX: f32 = 210.0;
/// A shorter text is never broken.
const TEXT_MIN: f32 = 110.0;
/// A column grows until its heading takes about this many lines.
const HEADING_LINES: f32 = 3.0;

/// A column on a page.
#[derive(Clone, Copy, Debug)]
pub(super) struct Slot {
    pub(super) position: usize,
    pub(super) width: f32,
}

/// The width of a text in a cell.
pub(super) fn width(weight: Weight, text: &str) -> f32 {
    paper::width(weight, SIZE, text)
}

/// A column's least width, and the width at which little is broken.
fn measure(sheet: &Sheet, position: usize) -> (f32, f32) {
    let longest_word =
        |weight, text: &str| text.split_whitespace().map(|word| width(weight, word)).fold(0.0, f32::max);
    let heading = &sheet.columns[position].name;
    let mut wanted = width(Weight::Bold, heading);
    let mut least = longest_word(Weight::Bold, heading).max(wanted / HEADING_LINES).min(TEXT_MIN);
    for text in sheet.rows.iter().filter_map(|row| row.get(position)).map(Value::shown) {
        let whole = width(Weight::Plain, &text);
        if whole > least {
            least = least.max(whole.min(TEXT_MIN)).max(longest_word(Weight::Plain, &text));
        }
        wanted = wanted.max(whole);
    }
    (least.min(TEXT_MAX), wanted.min(TEXT_MAX))
}

/// The tables that hold all columns of the sheet, each at most `available` wide.
pub(super) fn tables(sheet: &Sheet, available: f32) -> Vec<Vec<Slot>> {
    let widths: Vec<(f32, f32)> = (0..sheet.columns.len()).map(|position| measure(sheet, position)).collect();
    let least = |table: &[usize]| table.iter().map(|position| widths[*position].0 + GAP).sum::<f32>();
    let names = sheet.columns.iter().take(2).take_while(|column| !column.numeric).count();
    let (mut tables, mut table) = (Vec::new(), (0..names).collect::<Vec<_>>());
    for (position, (needed, _)) in widths.iter().enumerate().skip(names) {
        if least(&table) + needed > available {
            tables.push(std::mem::replace(&mut table, (0..names).collect()));
        }
        table.push(position);
    }
    tables.push(table);
    let widen = |table: Vec<usize>| {
        let missing: f32 = table.iter().map(|position| widths[*position].1 - widths[*position].0).sum();
        let share = ((available + GAP - least(&table)) / missing.max(1.0)).clamp(0.0, 1.0);
        let slot = |position: usize| {
            let (least, wanted) = widths[position];
            Slot { position, width: (wanted - least).mul_add(share, least) }
        };
        table.into_iter().map(slot).collect()
    };
    tables.into_iter().map(widen).collect()
}

/// Breaks the cells of a row, and returns its lines. Each has a text for every slot.
pub(super) fn lines(weight: Weight, slots: &[Slot], text: impl Fn(usize) -> String) -> Vec<Vec<String>> {
    let cells: Vec<Vec<String>> =
        slots.iter().map(|slot| broken(weight, text(slot.position), slot.width)).collect();
    let height = cells.iter().map(Vec::len).max().unwrap_or(0).max(1);
    let line =
        |number: usize| cells.iter().map(|cell| cell.get(number).cloned().unwrap_or_default()).collect();
    (0..height).map(line).collect()
}

fn broken(weight: Weight, text: String, available: f32) -> Vec<String> {
    let fits = |line: &str| width(weight, line) <= available + 0.1;
    if fits(&text) {
        return vec![text];
    }
    let mut lines = Vec::new();
    for line in wrap(&text, fits) {
        // Only a word such as a digest is wider than a column.
        let mut part = String::new();
        for letter in line.chars() {
            if !fits(&format!("{part}{letter}")) {
                lines.push(std::mem::take(&mut part));
            }
            part.push(letter);
        }
        lines.push(part);
    }
    lines
}
