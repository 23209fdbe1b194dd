//! The widths and the encoding of letters in a PDF table.
#![expect(clippy::float_arithmetic, reason = "widths are points, not counts")]

use super::glyphs::{Glyph, Weight};

/// The font size of a cell, in points.
pub(super) const SIZE: f32 = 8.5;
/// Helvetica's glyph widths from space to tilde, in thousandths of the font size. Its other glyphs are estimated.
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

/// The width of a text at the cell font size.
pub(super) fn width(weight: Weight, words: &str) -> f32 {
    words.chars().map(|letter| letter_width(weight, letter)).sum()
}

fn letter_width(weight: Weight, letter: char) -> f32 {
    if let Some(glyph) = ansi(letter).is_none().then(|| Glyph::of(weight, letter)).flatten() {
        return glyph.width() * SIZE / 1000.0;
    }
    let place = (letter as usize).checked_sub(usize::from(b' '));
    let plain = place.and_then(|place| WIDTHS.get(place)).copied().unwrap_or(OTHER_WIDTH);
    f32::from(plain) * SIZE / 1000.0 * if weight == Weight::Bold { BOLD_WIDER } else { 1.0 }
}

/// The character in Windows-1252, which is the encoding of the standard fonts.
pub(super) fn ansi(letter: char) -> Option<u8> {
    match letter {
        '\u{2026}' => Some(0x85),
        '\u{2018}' => Some(0x91),
        '\u{2019}' => Some(0x92),
        '\u{201c}' => Some(0x93),
        '\u{201d}' => Some(0x94),
        '\u{2013}' => Some(0x96),
        '\u{2014}' => Some(0x97),
        other => u8::try_from(u32::from(other)).ok().filter(|byte| !(0x80..0xa0).contains(byte)),
    }
}
