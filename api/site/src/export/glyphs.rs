//! The letters that the standard PDF fonts lack, such as an H with a dot below.
//!
//! Each is drawn from its outline in Noto Sans, as a glyph of a Type 3 font. A file holds only the glyphs that it uses,
//! and maps them back to Unicode, so the text stays searchable.
#![expect(clippy::float_arithmetic, reason = "outlines have coordinates, not counts")]

use std::collections::BTreeMap;
use std::sync::LazyLock;

use ab_glyph::{Font as _, FontRef, GlyphId, OutlineCurve, Point};
use pdf_writer::types::{SystemInfo, UnicodeCmap};
use pdf_writer::{Content, Finish as _, Name, Pdf, Rect, Ref, Str};

/// A Type 3 font has codes of one byte.
const GLYPHS_PER_FONT: usize = 256;
/// A box that contains every glyph, in thousandths of the font size.
const BOUNDS: Rect = Rect { x1: -1_000.0, y1: -1_000.0, x2: 3_000.0, y2: 2_000.0 };

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum Weight {
    Plain,
    Bold,
}

/// A letter that Noto Sans has.
pub(super) struct Glyph {
    font: &'static FontRef<'static>,
    id: GlyphId,
}

impl Glyph {
    pub(super) fn of(weight: Weight, letter: char) -> Option<Self> {
        static FONTS: LazyLock<[Option<FontRef<'static>>; 2]> = LazyLock::new(|| {
            [notosans::REGULAR_TTF, notosans::BOLD_TTF].map(|bytes| FontRef::try_from_slice(bytes).ok())
        });
        let font = FONTS[usize::from(weight == Weight::Bold)].as_ref()?;
        let id = font.glyph_id(letter);
        (id.0 != 0).then_some(Self { font, id })
    }

    /// The factor from the font's units to thousandths of the font size.
    fn scale(&self) -> f32 {
        1_000.0 / self.font.units_per_em().unwrap_or(1_000.0)
    }

    /// The advance, in thousandths of the font size.
    pub(super) fn width(&self) -> f32 {
        self.font.h_advance_unscaled(self.id) * self.scale()
    }

    /// The commands that fill the outline.
    fn drawing(&self) -> Vec<u8> {
        let (mut content, scale) = (Content::new(), self.scale());
        content.start_shape_glyph(self.width(), BOUNDS.x1, BOUNDS.y1, BOUNDS.x2, BOUNDS.y2);
        content.transform([scale, 0.0, 0.0, scale, 0.0, 0.0]);
        let mut pen = None;
        for curve in self.font.outline(self.id).map(|outline| outline.curves).unwrap_or_default() {
            let [from, one, two, to] = cubic(&curve);
            if pen != Some(from) {
                content.move_to(from.x, from.y);
            }
            content.cubic_to(one.x, one.y, two.x, two.y, to.x, to.y);
            pen = Some(to);
        }
        if pen.is_some() {
            content.fill_nonzero();
        }
        content.finish().into_vec()
    }
}

/// The start, the two control points and the end of the same curve as a cubic one.
fn cubic(curve: &OutlineCurve) -> [Point; 4] {
    let towards = |end: Point, control: Point| Point {
        x: (end.x + 2.0 * control.x) / 3.0,
        y: (end.y + 2.0 * control.y) / 3.0,
    };
    match *curve {
        OutlineCurve::Line(from, to) => [from, from, to, to],
        OutlineCurve::Quad(from, control, to) => [from, towards(from, control), towards(to, control), to],
        OutlineCurve::Cubic(from, one, two, to) => [from, one, two, to],
    }
}

/// The glyphs that one file uses. Their number is bounded by that of Noto Sans.
#[derive(Default)]
pub(super) struct Glyphs {
    used: Vec<(char, Glyph)>,
    positions: BTreeMap<(Weight, char), usize>,
}

fn font_name(number: usize) -> String {
    format!("G{number}")
}

impl Glyphs {
    /// The name of the font that shows `letter`, and the letter's code in it. `None` if Noto Sans lacks the letter.
    pub(super) fn code(&mut self, weight: Weight, letter: char) -> Option<(String, u8)> {
        let position = if let Some(position) = self.positions.get(&(weight, letter)) {
            *position
        } else {
            self.used.push((letter, Glyph::of(weight, letter)?));
            self.positions.insert((weight, letter), self.used.len() - 1);
            self.used.len() - 1
        };
        Some((font_name(position / GLYPHS_PER_FONT), u8::try_from(position % GLYPHS_PER_FONT).ok()?))
    }

    /// Writes the fonts, and returns the name and the reference of each. `next` is the first unused reference.
    pub(super) fn write(&self, pdf: &mut Pdf, next: &mut Ref) -> Vec<(String, Ref)> {
        let fonts = self.used.chunks(GLYPHS_PER_FONT).enumerate();
        fonts.map(|(number, glyphs)| (font_name(number), write_font(pdf, next, glyphs))).collect()
    }
}

fn write_font(pdf: &mut Pdf, next: &mut Ref, glyphs: &[(char, Glyph)]) -> Ref {
    let system = SystemInfo { registry: Str(b"Adobe"), ordering: Str(b"Identity"), supplement: 0 };
    let mut unicode = UnicodeCmap::<u8>::new(Name(b"Custom"), system);
    let (mut drawings, mut last) = (Vec::new(), 0);
    for (code, (letter, glyph)) in (0..=u8::MAX).zip(glyphs) {
        let drawing = next.bump();
        pdf.stream(drawing, &glyph.drawing());
        unicode.pair(code, *letter);
        drawings.push((format!("uni{:04X}.{code}", u32::from(*letter)), drawing));
        last = code;
    }
    let (reference, map) = (next.bump(), next.bump());
    pdf.cmap(map, &unicode.finish());
    let names = || drawings.iter().map(|(name, drawing)| (Name(name.as_bytes()), *drawing));
    let mut font = pdf.type3_font(reference);
    font.bbox(BOUNDS).matrix([0.001, 0.0, 0.0, 0.001, 0.0, 0.0]).to_unicode(map);
    font.first_char(0).last_char(last).widths(glyphs.iter().map(|(_, glyph)| glyph.width()));
    font.char_procs().pairs(names());
    font.encoding_custom().differences().consecutive(0, names().map(|(name, _)| name));
    font.finish();
    reference
}
