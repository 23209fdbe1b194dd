//! Noto Sans in two weights: its glyphs and their widths.

use std::sync::LazyLock;

use ab_glyph::{Font as _, FontRef};
use krilla::text::{Font, GlyphId, KrillaGlyph};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Weight {
    Plain,
    Bold,
}

/// A letter as it is printed, with its glyph and its width in ems.
type Letter = (char, u16, f32);

pub(crate) struct Face {
    pub(crate) font: Font,
    metrics: FontRef<'static>,
    /// The letters of ASCII, which a long table measures millions of times.
    ascii: Vec<Letter>,
}

impl Face {
    pub(crate) fn of(weight: Weight) -> Option<&'static Self> {
        static FACES: LazyLock<[Option<Face>; 2]> =
            LazyLock::new(|| [notosans::REGULAR_TTF, notosans::BOLD_TTF].map(Face::read));
        FACES[usize::from(weight == Weight::Bold)].as_ref()
    }

    fn read(bytes: &'static [u8]) -> Option<Self> {
        let metrics = FontRef::try_from_slice(bytes).ok()?;
        let mut face = Self { font: Font::new(bytes.into(), 0)?, metrics, ascii: Vec::new() };
        face.ascii = ('\0'..='\x7f').map(|letter| face.letter(letter)).collect();
        Some(face)
    }

    /// A letter that the font lacks becomes a question mark.
    fn letter(&self, letter: char) -> Letter {
        if let Some(known) = self.ascii.get(letter as usize) {
            return *known;
        }
        let is_known = !letter.is_control() && self.metrics.glyph_id(letter).0 != 0;
        let other = if letter.is_whitespace() { ' ' } else { '?' };
        let letter = if is_known { letter } else { other };
        let id = self.metrics.glyph_id(letter);
        (letter, id.0, self.metrics.h_advance_unscaled(id) / self.font.units_per_em())
    }

    /// The text as it is printed, and its glyphs.
    pub(crate) fn glyphs(&self, text: &str) -> (String, Vec<KrillaGlyph>) {
        let mut printed = String::with_capacity(text.len());
        let glyph = |(letter, id, advance): Letter| {
            let start = printed.len();
            printed.push(letter);
            KrillaGlyph::new(GlyphId::new(id.into()), advance, 0.0, 0.0, 0.0, start..printed.len(), None)
        };
        let glyphs = text.chars().map(|letter| self.letter(letter)).map(glyph).collect();
        (printed, glyphs)
    }
}

/// The width of a text at this font size.
pub fn width(weight: Weight, size: f32, text: &str) -> f32 {
    Face::of(weight).map_or(0.0, |face| text.chars().map(|letter| face.letter(letter).2).sum::<f32>() * size)
}
