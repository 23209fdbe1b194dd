//! PDF output of tables: A4 landscape, with headings, a page number and a source line on every page.
//!
//! It uses the standard PDF fonts, and `glyphs` for the letters that they lack. The text is selectable and searchable.
#![expect(clippy::float_arithmetic, reason = "page coordinates are points, not counts")]

use std::io::Write as _;
use std::rc::Rc;

use api_contract::words::imprint;
use flate2::Compression;
use flate2::write::ZlibEncoder;
use pdf_writer::{Content, Filter, Name, Pdf, Rect, Ref, Str};

use super::glyphs::{Glyphs, Weight};
use super::pdf_columns::{self, GAP, Slot};
use super::pdf_letters::{SIZE, ansi, width};
use super::sheet::{ExportError, Sheet, Value, failed};
use crate::wrap::wrap;

/// A4 landscape, in points.
const PAGE_WIDTH: f32 = 842.0;
const PAGE_HEIGHT: f32 = 595.0;
const MARGIN: f32 = 36.0;
const LINE: f32 = 13.0;
const TITLE_SIZE: f32 = 14.0;
const LOGO_SIDE: f32 = 28.0;
/// The lines of a page for the source line, the notes and the rows together.
const LINES_PER_PAGE: usize = 34;

const PLAIN: Name<'static> = Name(b"P");
const BOLD: Name<'static> = Name(b"B");
const LOGO: Name<'static> = Name(b"L");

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
    let mut next = Ref::new(1);
    let [catalog, tree, plain, bold] = [(); 4].map(|()| next.bump());
    let mut pdf = Pdf::new();
    pdf.catalog(catalog).pages(tree);
    for (font, base) in [(plain, b"Helvetica".as_slice()), (bold, b"Helvetica-Bold")] {
        pdf.type1_font(font).base_font(Name(base)).encoding_predefined(Name(b"WinAnsiEncoding"));
    }
    let logo = sheets.first().and_then(|sheet| sheet.organiser.logo.as_ref());
    // A logo that cannot be decoded must not keep the results from being printed.
    let logo = logo.and_then(|logo| image::load_from_memory(&logo.bytes).ok());
    let logo = logo.map(|logo| write_image(&mut pdf, next.bump(), &logo.into_rgb8())).transpose()?;
    let (mut glyphs, mut kids) = (Glyphs::default(), Vec::with_capacity(pages.len()));
    for (position, shown) in pages.iter().enumerate() {
        let mut pen = Pen { content: Content::new(), glyphs: &mut glyphs, has_logo: logo.is_some() };
        pen.page(shown, position + 1, pages.len());
        let (page, content) = (next.bump(), next.bump());
        pdf.stream(content, &deflate(&pen.content.finish())?).filter(Filter::FlateDecode);
        kids.push((page, content));
    }
    let others = glyphs.write(&mut pdf, &mut next);
    for (page, content) in &kids {
        let mut written = pdf.page(*page);
        written.parent(tree).media_box(Rect::new(0.0, 0.0, PAGE_WIDTH, PAGE_HEIGHT)).contents(*content);
        let others = others.iter().map(|(name, font)| (Name(name.as_bytes()), *font));
        let mut resources = written.resources();
        resources.fonts().pair(PLAIN, plain).pair(BOLD, bold).pairs(others);
        if let Some(logo) = logo {
            resources.x_objects().pair(LOGO, logo);
        }
    }
    let count = i32::try_from(kids.len()).unwrap_or(i32::MAX);
    pdf.pages(tree).kids(kids.into_iter().map(|(page, _)| page)).count(count);
    Ok(pdf.finish())
}

fn deflate(bytes: &[u8]) -> Result<Vec<u8>, ExportError> {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes).map_err(failed)?;
    encoder.finish().map_err(failed)
}

fn write_image(pdf: &mut Pdf, id: Ref, pixels: &image::RgbImage) -> Result<Ref, ExportError> {
    let samples = deflate(pixels)?;
    let side = |pixels: u32| i32::try_from(pixels).map_err(failed);
    let mut image = pdf.image_xobject(id, &samples);
    image.width(side(pixels.width())?).height(side(pixels.height())?).bits_per_component(8);
    image.filter(Filter::FlateDecode);
    image.color_space().device_rgb();
    Ok(id)
}

/// Draws one page.
struct Pen<'a> {
    content: Content,
    glyphs: &'a mut Glyphs,
    has_logo: bool,
}

impl Pen<'_> {
    fn page(&mut self, Page { sheet, layout, lines }: &Page<'_>, page: usize, pages: usize) {
        let mut line = PAGE_HEIGHT - MARGIN - TITLE_SIZE;
        let mut left = MARGIN;
        if self.has_logo {
            let place = [LOGO_SIDE, 0.0, 0.0, LOGO_SIDE, left, line - 5.0];
            self.content.save_state().transform(place).x_object(LOGO).restore_state();
            left += LOGO_SIDE + GAP;
        }
        self.text(Weight::Bold, TITLE_SIZE, (left, line), &sheet.title);
        line -= LINE * 0.3;
        for text in &layout.head {
            line -= LINE;
            self.text(Weight::Plain, SIZE, (MARGIN, line), text);
        }
        line -= LINE * 1.6;
        // A page that has only endnotes needs no headings.
        if !matches!(lines.first(), Some(Line::Text(..))) {
            line += LINE;
            for cells in &layout.headings {
                line -= LINE;
                self.cells(Weight::Bold, (sheet, &layout.slots), line, cells);
            }
        }
        line -= 4.0;
        self.content.set_line_width(0.6).move_to(MARGIN, line).line_to(PAGE_WIDTH - MARGIN, line).stroke();
        for shown in lines {
            line -= LINE;
            match shown {
                Line::Cells(cells) => self.cells(Weight::Plain, (sheet, &layout.slots), line, cells),
                Line::Text(weight, text) => self.text(*weight, SIZE, (MARGIN, line), text),
            }
        }
        self.text(Weight::Plain, SIZE, (MARGIN, MARGIN - LINE), &format!("Halaman {page} dari {pages}"));
    }

    /// Draws one line of a row. Numbers stand at the right of their column.
    fn cells(&mut self, weight: Weight, (sheet, slots): (&Sheet, &[Slot]), line: f32, cells: &[String]) {
        let mut left = MARGIN;
        for (slot, text) in slots.iter().zip(cells) {
            let indent =
                if sheet.columns[slot.position].numeric { slot.width - width(weight, text) } else { 0.0 };
            if !text.is_empty() {
                self.text(weight, SIZE, (left + indent, line), text);
            }
            left += slot.width + GAP;
        }
    }

    /// Draws a text. A letter that no font has becomes a question mark.
    fn text(&mut self, weight: Weight, size: f32, (left, line): (f32, f32), words: &str) {
        let font = if weight == Weight::Bold { BOLD } else { PLAIN };
        self.content.begin_text().set_font(font, size).next_line(left, line);
        let mut run = Vec::new();
        for letter in words.chars() {
            let byte = ansi(letter);
            if let Some((other, code)) = byte.is_none().then(|| self.glyphs.code(weight, letter)).flatten() {
                self.content.show(Str(&std::mem::take(&mut run)));
                self.content.set_font(Name(other.as_bytes()), size).show(Str(&[code])).set_font(font, size);
            } else {
                run.push(byte.unwrap_or(b'?'));
            }
        }
        self.content.show(Str(&run)).end_text();
    }
}
