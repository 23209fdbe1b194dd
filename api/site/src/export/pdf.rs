//! PDF output of tables: A4 landscape, with headings, a page number and a source line on every page.
//!
//! It uses only the standard PDF fonts and their characters. The text is selectable and searchable.
#![expect(clippy::float_arithmetic, reason = "page coordinates are points, not counts")]

use std::io::Write as _;
use std::rc::Rc;

use flate2::Compression;
use flate2::write::ZlibEncoder;
use pdf_writer::{Content, Filter, Name, Pdf, Rect, Ref, Str};

use super::sheet::{ExportError, Sheet, Value, failed};

/// A4 landscape, in points.
const PAGE_WIDTH: f32 = 842.0;
const PAGE_HEIGHT: f32 = 595.0;
const MARGIN: f32 = 36.0;
const LINE: f32 = 13.0;
const SIZE: f32 = 8.5;
const TITLE_SIZE: f32 = 14.0;
const ROWS_PER_PAGE: usize = 33;
/// The gap between columns, in points.
const GAP: f32 = 8.0;
const COLUMN_MAX: f32 = 210.0;
/// Text columns may shrink to this fraction of their width. If that is not enough, numeric columns shrink too.
const TEXT_SHRINK_MIN: f32 = 0.3;
/// Helvetica's glyph widths from space to tilde, in thousandths of the font size. Other glyphs are estimated.
const WIDTHS: [u16; 95] = [
    278, 278, 355, 556, 556, 889, 667, 191, 333, 333, 389, 584, 278, 333, 278, 278, 556, 556, 556, 556, 556,
    556, 556, 556, 556, 556, 278, 278, 584, 584, 584, 556, 1015, 667, 667, 722, 722, 667, 611, 778, 722, 278,
    500, 667, 556, 833, 722, 778, 667, 778, 722, 667, 611, 722, 667, 944, 667, 667, 611, 278, 278, 278, 469,
    556, 333, 556, 556, 500, 556, 556, 278, 556, 556, 222, 222, 500, 222, 833, 556, 556, 556, 556, 333, 500,
    278, 556, 500, 722, 500, 500, 500, 334, 260, 334, 584,
];
const OTHER_WIDTH: u16 = 667;
/// Width of bold text relative to regular text.
const BOLD_WIDER: f32 = 1.07;

const ELLIPSIS: char = '\u{2026}';

const PLAIN: Name<'static> = Name(b"P");
const BOLD: Name<'static> = Name(b"B");

/// One PDF page. It holds a range of a sheet's rows. `last` is true on the sheet's last page.
struct Page<'a> {
    sheet: &'a Sheet,
    layout: Rc<[(f32, f32)]>,
    rows: &'a [Vec<Value>],
    last: bool,
}

fn pages(sheet: &Sheet) -> Vec<Page<'_>> {
    let rows_per_page = ROWS_PER_PAGE.saturating_sub(sheet.notes.len()).max(ROWS_PER_PAGE / 2);
    let layout: Rc<[(f32, f32)]> = column_layout(sheet).into();
    let page = |rows| Page { sheet, layout: Rc::clone(&layout), rows, last: false };
    let mut pages: Vec<Page<'_>> = sheet.rows.chunks(rows_per_page).map(page).collect();
    if pages.is_empty() {
        pages.push(page(&[]));
    }
    if let Some(page) = pages.last_mut() {
        page.last = true;
    }
    pages
}

pub(super) fn bytes(sheets: &[Sheet]) -> Result<Vec<u8>, ExportError> {
    let pages: Vec<Page<'_>> = sheets.iter().flat_map(pages).collect();
    let reference = |number: usize| Ref::new(i32::try_from(number).unwrap_or(i32::MAX));
    let (catalog, tree, plain, bold) = (reference(1), reference(2), reference(3), reference(4));
    let mut pdf = Pdf::new();
    pdf.catalog(catalog).pages(tree);
    for (font, base) in [(plain, b"Helvetica".as_slice()), (bold, b"Helvetica-Bold")] {
        pdf.type1_font(font).base_font(Name(base)).encoding_predefined(Name(b"WinAnsiEncoding"));
    }
    let mut kids = Vec::with_capacity(pages.len());
    for (position, shown) in pages.iter().enumerate() {
        let number = 2 * position + 5;
        let (page, content) = (reference(number), reference(number + 1));
        kids.push(page);
        {
            let mut written = pdf.page(page);
            written.parent(tree).media_box(Rect::new(0.0, 0.0, PAGE_WIDTH, PAGE_HEIGHT)).contents(content);
            written.resources().fonts().pair(PLAIN, plain).pair(BOLD, bold);
        }
        let drawing = draw_page(shown, position + 1, pages.len());
        let mut encoder = ZlibEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(&drawing).map_err(failed)?;
        let compressed = encoder.finish().map_err(failed)?;
        pdf.stream(content, &compressed).filter(Filter::FlateDecode);
    }
    let count = i32::try_from(kids.len()).unwrap_or(i32::MAX);
    pdf.pages(tree).kids(kids).count(count);
    Ok(pdf.finish())
}

/// The left edge and the width of each column. A column fits its longest cell, within the page width.
fn column_layout(sheet: &Sheet) -> Vec<(f32, f32)> {
    let natural_widths = sheet.columns.iter().enumerate().map(|(position, column)| {
        let cells = sheet.rows.iter().filter_map(|row| row.get(position));
        let heading = width(BOLD, &column.name);
        let widest = cells.map(|value| width(PLAIN, &value.shown())).fold(heading, f32::max);
        widest.min(COLUMN_MAX) + GAP
    });
    let natural_widths: Vec<f32> = natural_widths.collect();
    let (words, counts) = shrink_factors(sheet, &natural_widths);
    let mut left = MARGIN;
    let mut columns = Vec::with_capacity(natural_widths.len());
    for (column, wide) in sheet.columns.iter().zip(natural_widths) {
        let wide = wide * if column.numeric { counts } else { words };
        columns.push((left, wide));
        left += wide;
    }
    columns
}

/// Returns the scale factors for text columns and for numeric columns that make the table fit the page. Text columns
/// shrink first, because a number must not be truncated.
fn shrink_factors(sheet: &Sheet, natural_widths: &[f32]) -> (f32, f32) {
    let all = |numeric: bool| -> f32 {
        let columns =
            sheet.columns.iter().zip(natural_widths).filter(|(column, _)| column.numeric == numeric);
        columns.map(|(_, wide)| wide).sum()
    };
    let (words, counts, available) = (all(false), all(true), PAGE_WIDTH - 2.0 * MARGIN);
    let left = (available - counts) / words.max(1.0);
    if left >= TEXT_SHRINK_MIN {
        return (left.min(1.0), 1.0);
    }
    let even = (available / (words + counts).max(1.0)).min(1.0);
    (even, even)
}

fn draw_page(shown: &Page<'_>, page: usize, pages: usize) -> Vec<u8> {
    let Page { sheet, layout, rows, last } = shown;
    let mut content = Content::new();
    let mut line = PAGE_HEIGHT - MARGIN - TITLE_SIZE;
    text(&mut content, BOLD, TITLE_SIZE, MARGIN, line, &sheet.title);
    line -= LINE * 1.3;
    text(&mut content, PLAIN, SIZE, MARGIN, line, &sheet.source);
    for note in sheet.notes.iter().take(ROWS_PER_PAGE / 2) {
        line -= LINE;
        text(&mut content, PLAIN, SIZE, MARGIN, line, note);
    }
    line -= LINE * 1.6;
    for (column, place) in sheet.columns.iter().zip(layout.iter()) {
        cell(&mut content, BOLD, *place, line, &column.name, column.numeric);
    }
    line -= 4.0;
    content.set_line_width(0.6).move_to(MARGIN, line).line_to(PAGE_WIDTH - MARGIN, line).stroke();
    for row in *rows {
        line -= LINE;
        for ((value, column), place) in row.iter().zip(&sheet.columns).zip(layout.iter()) {
            cell(&mut content, PLAIN, *place, line, &value.shown(), column.numeric);
        }
    }
    if let Some(cut) = sheet.cut_line().filter(|_| *last) {
        text(&mut content, BOLD, SIZE, MARGIN, line - LINE, &cut);
    }
    let foot = format!("Halaman {page} dari {pages}");
    text(&mut content, PLAIN, SIZE, MARGIN, MARGIN - LINE, &foot);
    content.finish().into_vec()
}

/// Draws a cell's text, truncated to its column.
fn cell(
    content: &mut Content,
    font: Name<'_>,
    (left, wide): (f32, f32),
    line: f32,
    words: &str,
    numeric: bool,
) {
    let available = wide - GAP;
    let shown = if width(font, words) <= available + 0.1 {
        words.to_owned()
    } else {
        let mut used = letter_width(font, ELLIPSIS);
        let fits = |letter: &char| {
            used += letter_width(font, *letter);
            used <= available
        };
        words.chars().take_while(fits).chain([ELLIPSIS]).collect()
    };
    let indent = if numeric { (available - width(font, &shown)).max(0.0) } else { 0.0 };
    text(content, font, SIZE, left + indent, line, &shown);
}

/// The width of a text at the cell font size.
fn width(font: Name<'_>, words: &str) -> f32 {
    words.chars().map(|letter| letter_width(font, letter)).sum()
}

fn letter_width(font: Name<'_>, letter: char) -> f32 {
    let place = (letter as usize).checked_sub(usize::from(b' '));
    let plain = place.and_then(|place| WIDTHS.get(place)).copied().unwrap_or(OTHER_WIDTH);
    f32::from(plain) * SIZE / 1000.0 * if font == BOLD { BOLD_WIDER } else { 1.0 }
}

fn text(content: &mut Content, font: Name<'_>, size: f32, left: f32, line: f32, words: &str) {
    let bytes: Vec<u8> = words.chars().map(ansi).collect();
    content.begin_text().set_font(font, size).next_line(left, line).show(Str(&bytes)).end_text();
}

/// The character in Windows-1252, or a question mark.
fn ansi(letter: char) -> u8 {
    match letter {
        ELLIPSIS => 0x85,
        '\u{2018}' => 0x91,
        '\u{2019}' => 0x92,
        '\u{201c}' => 0x93,
        '\u{201d}' => 0x94,
        '\u{2013}' => 0x96,
        '\u{2014}' => 0x97,
        other => {
            u8::try_from(u32::from(other)).ok().filter(|byte| !(0x80..0xa0).contains(byte)).unwrap_or(b'?')
        }
    }
}
