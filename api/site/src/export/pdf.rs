//! PDF output of tables: A4 landscape, with headings, a page number and a source line on every page.
#![expect(clippy::float_arithmetic, reason = "page coordinates are points, not counts")]

use std::rc::Rc;

use api_contract::words::imprint;
use paper::{LONG_SIDE as PAGE_WIDTH, Logo, Paper, Pen, SHORT_SIDE as PAGE_HEIGHT, Weight};

use super::pdf_columns::{self, GAP, SIZE, Slot, width};
use super::sheet::{ExportError, Sheet, Value, failed};
use crate::wrap::wrap;

const MARGIN: f32 = 36.0;
const LINE: f32 = 13.0;
const TITLE_SIZE: f32 = 14.0;
const LOGO_SIDE: f32 = 28.0;
/// The lines of a page for the source line, the notes and the rows together.
const LINES_PER_PAGE: usize = 34;

/// What all pages of a table share.
struct Layout {
    /// The lines between the title and the table.
    head: Vec<String>,
    slots: Vec<Slot>,
    headings: Vec<Vec<String>>,
}

enum Line {
    Cells(Vec<String>),
    Text(Weight, String),
}

/// One PDF page. It holds a range of a sheet's rows and endnotes.
struct Page<'a> {
    sheet: &'a Sheet,
    layout: Rc<Layout>,
    lines: Vec<Line>,
}

fn pages(sheet: &Sheet) -> Vec<Page<'_>> {
    let lines_of = |text: &String| wrap(text, |line| width(Weight::Plain, line) <= PAGE_WIDTH - 2.0 * MARGIN);
    let imprint = imprint(&sheet.organiser);
    let mut head: Vec<String> =
        imprint.iter().chain([&sheet.source]).chain(&sheet.notes).flat_map(lines_of).collect();
    // Notes that would take more than half of each page follow the table instead.
    let overflow = head.split_off(head.len().min(LINES_PER_PAGE / 2));
    let endnotes: Vec<String> =
        overflow.into_iter().chain(sheet.endnotes.iter().flat_map(lines_of)).collect();
    let mut ending = Vec::from_iter(sheet.cut_line().map(|cut| Line::Text(Weight::Bold, cut)));
    if !endnotes.is_empty() {
        ending
            .extend([String::new()].into_iter().chain(endnotes).map(|text| Line::Text(Weight::Plain, text)));
    }
    let (tables, mut pages) = (pdf_columns::tables(sheet, PAGE_WIDTH - 2.0 * MARGIN), Vec::new());
    let count = tables.len();
    for (number, slots) in (1..).zip(tables) {
        let mut head = head.clone();
        head.extend((count > 1).then(|| format!("Kolom bagian {number} dari {count}.")));
        let headings =
            pdf_columns::lines(Weight::Bold, &slots, |position| sheet.columns[position].name.clone());
        let lines_max = (LINES_PER_PAGE + 1).saturating_sub(head.len() + headings.len()).max(1);
        let layout = Rc::new(Layout { head, slots, headings });
        let rows = sheet.rows.iter().map(|row| {
            let text = |position: usize| row.get(position).map(Value::shown).unwrap_or_default();
            pdf_columns::lines(Weight::Plain, &layout.slots, text).into_iter().map(Line::Cells).collect()
        });
        let ending = if number == count { std::mem::take(&mut ending) } else { Vec::new() };
        let filled = fill(rows.chain(ending.into_iter().map(|line| vec![line])), lines_max);
        pages.extend(filled.into_iter().map(|lines| Page { sheet, layout: Rc::clone(&layout), lines }));
    }
    pages
}

/// Spreads rows over pages. Only a row that is higher than a page is divided.
fn fill(rows: impl Iterator<Item = Vec<Line>>, lines_max: usize) -> Vec<Vec<Line>> {
    let (mut pages, mut page) = (Vec::new(), Vec::new());
    for row in rows {
        let height = row.len();
        for (number, line) in row.into_iter().enumerate() {
            let needed = if number == 0 { height } else { 1 };
            if !page.is_empty() && page.len() + needed > lines_max {
                pages.push(std::mem::take(&mut page));
            }
            page.push(line);
        }
    }
    pages.push(page);
    pages
}

pub(super) fn bytes(sheets: &[Sheet]) -> Result<Vec<u8>, ExportError> {
    let pages: Vec<Page<'_>> = sheets.iter().flat_map(pages).collect();
    let logo = sheets.first().and_then(|sheet| Logo::decode(&sheet.organiser.logo.as_ref()?.bytes));
    let mut paper = Paper::landscape();
    for (number, page) in (1_usize..).zip(&pages) {
        let footer = format!("Halaman {number} dari {}", pages.len());
        paper.page(|pen| {
            page.draw(pen, logo.as_ref());
            pen.text(Weight::Plain, SIZE, (MARGIN, MARGIN - LINE), &footer);
        });
    }
    paper.finish().map_err(failed)
}

impl Page<'_> {
    fn draw(&self, pen: &mut Pen<'_>, logo: Option<&Logo>) {
        let Self { sheet, layout, lines } = self;
        let mut line = PAGE_HEIGHT - MARGIN - TITLE_SIZE;
        let mut left = MARGIN;
        if let Some(logo) = logo {
            pen.logo(logo, LOGO_SIDE, (left, line - 5.0));
            left += LOGO_SIDE + GAP;
        }
        pen.text_within(Weight::Bold, TITLE_SIZE, (left, line), PAGE_WIDTH - MARGIN - left, &sheet.title);
        line -= LINE * 0.3;
        for text in &layout.head {
            line -= LINE;
            pen.text(Weight::Plain, SIZE, (MARGIN, line), text);
        }
        line -= LINE * 1.6;
        // A page that has only endnotes needs no headings.
        if !matches!(lines.first(), Some(Line::Text(..))) {
            line += LINE;
            for cells in &layout.headings {
                line -= LINE;
                self.draw_cells(pen, Weight::Bold, line, cells);
            }
        }
        line -= 4.0;
        pen.rule((MARGIN, line), PAGE_WIDTH - 2.0 * MARGIN);
        for shown in lines {
            line -= LINE;
            match shown {
                Line::Cells(cells) => self.draw_cells(pen, Weight::Plain, line, cells),
                Line::Text(weight, text) => pen.text(*weight, SIZE, (MARGIN, line), text),
            }
        }
    }

    /// Draws one line of a row. Numbers stand at the right of their column.
    fn draw_cells(&self, pen: &mut Pen<'_>, weight: Weight, line: f32, cells: &[String]) {
        let mut left = MARGIN;
        for (slot, text) in self.layout.slots.iter().zip(cells) {
            let is_numeric = self.sheet.columns[slot.position].numeric;
            let indent = if is_numeric { slot.width - width(weight, text) } else { 0.0 };
            pen.text(weight, SIZE, (left + indent, line), text);
            left += slot.width + GAP;
        }
    }
}
