//! Draws boxes and text into a PNG.
//!
//! Drawing glyphs needs only basic floating-point operations, whose results IEEE 754 defines exactly. So all nodes
//! produce the same bytes.
#![expect(
    clippy::float_arithmetic,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    clippy::cast_precision_loss,
    reason = "coordinates are pixels of a small picture, not counts"
)]

use ab_glyph::{Font as _, FontRef, ScaleFont as _, point};
use image::codecs::png::{CompressionType, FilterType, PngEncoder};
use image::{ImageError, ImageFormat, Rgb, RgbImage, imageops};

pub(super) const PAPER: Rgb<u8> = Rgb([0xff, 0xff, 0xff]);
pub(super) const INK: Rgb<u8> = Rgb([0x1d, 0x26, 0x29]);
pub(super) const QUIET: Rgb<u8> = Rgb([0x55, 0x62, 0x6a]);
pub(super) const TRACK: Rgb<u8> = Rgb([0xec, 0xea, 0xe4]);
pub(super) const DEMO: Rgb<u8> = Rgb([0x6b, 0x21, 0x8c]);

/// A text style: font, size, colour and alignment.
#[derive(Clone, Copy)]
pub(super) struct Pen {
    font: &'static [u8],
    /// The height of a line, in pixels.
    size: u8,
    color: Rgb<u8>,
    is_flush_right: bool,
}

impl Pen {
    pub(super) const fn regular(size: u8, color: Rgb<u8>) -> Self {
        Self { font: notosans::REGULAR_TTF, size, color, is_flush_right: false }
    }

    pub(super) const fn bold(size: u8, color: Rgb<u8>) -> Self {
        Self { font: notosans::BOLD_TTF, ..Self::regular(size, color) }
    }

    pub(super) const fn flush_right(self) -> Self {
        Self { is_flush_right: true, ..self }
    }

    /// The width of a text, in whole pixels.
    pub(super) fn width(self, text: &str) -> u32 {
        let Ok(font) = FontRef::try_from_slice(self.font) else { return 0 };
        let font = font.as_scaled(f32::from(self.size));
        text.chars().map(|letter| font.h_advance(font.glyph_id(letter))).sum::<f32>().ceil() as u32
    }

    /// Breaks a text at spaces into lines that are at most `width` pixels wide.
    pub(super) fn wrap(self, text: &str, width: u32) -> Vec<String> {
        crate::wrap::wrap(text, |line| self.width(line) <= width)
    }
}

/// Parses `#RRGGBB`; grey for anything else.
pub(super) fn rgb(color: &str) -> Rgb<u8> {
    let number = color.strip_prefix('#').and_then(|hex| u32::from_str_radix(hex, 16).ok());
    number.map(u32::to_be_bytes).map_or(QUIET, |[_, red, green, blue]| Rgb([red, green, blue]))
}

/// Whether white text on this colour has more contrast than black. Squaring each channel approximates sRGB's gamma.
pub(super) fn is_dark(color: &str) -> bool {
    let channels = rgb(color).0.map(u32::from).into_iter().zip([2_126, 7_152, 722]);
    channels.map(|(value, weight)| value * value * weight).sum::<u32>() < 255 * 255 * 2_100
}

pub(super) struct Canvas {
    image: RgbImage,
    /// The lines as they were drawn, because a test cannot read pixels.
    #[cfg(test)]
    pub(super) texts: Vec<String>,
}

impl Canvas {
    pub(super) fn new(width: u32, height: u32) -> Self {
        Self {
            image: RgbImage::from_pixel(width, height, PAPER),
            #[cfg(test)]
            texts: Vec::new(),
        }
    }

    pub(super) fn fill(&mut self, (left, top): (u32, u32), (width, height): (u32, u32), color: Rgb<u8>) {
        for y in top..(top + height).min(self.image.height()) {
            for x in left..(left + width).min(self.image.width()) {
                self.image.put_pixel(x, y, color);
            }
        }
    }

    /// Draws a PNG as a square. Draws nothing if it cannot be decoded.
    pub(super) fn place(&mut self, (left, top): (u32, u32), side: u32, png: &[u8]) {
        if let Ok(picture) = image::load_from_memory_with_format(png, ImageFormat::Png) {
            let square = imageops::thumbnail(&picture.into_rgb8(), side, side);
            imageops::replace(&mut self.image, &square, left.into(), top.into());
        }
    }

    /// Writes one line between `left` and `right`. Text that is too long is truncated with an ellipsis.
    pub(super) fn write(&mut self, (left, baseline, right): (u32, u32, u32), pen: Pen, text: &str) {
        let Ok(font) = FontRef::try_from_slice(pen.font) else { return };
        let font = font.as_scaled(f32::from(pen.size));
        let advance = |letter: char| font.h_advance(font.glyph_id(letter));
        let (mut letters, space) = (text.chars().collect::<Vec<_>>(), (right - left) as f32);
        let mut width: f32 = letters.iter().copied().map(advance).sum();
        if width > space {
            width += advance('\u{2026}');
            while let Some(last) = letters.pop_if(|_| width > space) {
                width -= advance(last);
            }
            letters.push('\u{2026}');
        }
        #[cfg(test)]
        self.texts.push(letters.iter().collect());
        let mut x = if pen.is_flush_right { right as f32 - width } else { left as f32 };
        for letter in letters {
            let glyph =
                font.glyph_id(letter).with_scale_and_position(font.scale(), point(x, baseline as f32));
            if let Some(outline) = font.outline_glyph(glyph) {
                let corner = outline.px_bounds().min;
                outline.draw(|x, y, cover| {
                    self.blend((corner.x as u32 + x, corner.y as u32 + y), pen.color, cover);
                });
            }
            x += advance(letter);
        }
    }

    /// Blends `color` into a pixel. The opacity is rounded to 16 steps, which looks smooth and keeps the PNG small.
    fn blend(&mut self, (x, y): (u32, u32), color: Rgb<u8>, cover: f32) {
        let Some(pixel) = self.image.get_pixel_mut_checked(x, y) else { return };
        let cover = ((cover * 16.0 + 0.5) as u16).min(16);
        for (channel, ink) in pixel.0.iter_mut().zip(color.0) {
            *channel = ((u16::from(ink) * cover + u16::from(*channel) * (16 - cover)) / 16) as u8;
        }
    }

    pub(super) fn png(&self) -> Result<Vec<u8>, ImageError> {
        let mut bytes = Vec::new();
        let encoder =
            PngEncoder::new_with_quality(&mut bytes, CompressionType::Level(3), FilterType::NoFilter);
        self.image.write_with_encoder(encoder).map(|()| bytes)
    }
}
