//! A region's result as a PNG, for link previews. Integer arithmetic only, so all nodes make the same bytes.

use api_reads::ports::ReadError;
use bytes::Bytes;
use image::codecs::png::{CompressionType, FilterType, PngEncoder};
use image::{Rgb, RgbImage};
use noto_sans_mono_bitmap::{FontWeight, RasterHeight, get_raster, get_raster_width};

use super::options::OptionLine;
use super::region::RegionPage;
use super::sharing::{previewed, shortened};

/// The 1.91 to 1 of link previews. Small, because they are shown small and the font is a bitmap.
pub(super) const WIDTH: u32 = 720;
pub(super) const HEIGHT: u32 = 378;
const MARGIN: u32 = 24;
const RIGHT: u32 = WIDTH - MARGIN;
const BAR_WIDTH: u32 = RIGHT - MARGIN;
/// Where the names of options end and their shares begin.
const SHARE_LEFT: u32 = RIGHT - 124;
const HEADER_HEIGHT: u32 = 80;
const FOOTER_TOP: u32 = HEIGHT - 64;
const ROW_HEIGHT: usize = 54;

const PAPER: Rgb<u8> = Rgb([0xff, 0xff, 0xff]);
const BRAND: Rgb<u8> = Rgb([0x12, 0x46, 0x4f]);
const INK: Rgb<u8> = Rgb([0x1d, 0x26, 0x29]);
const TRACK: Rgb<u8> = Rgb([0xec, 0xea, 0xe4]);
const BAR: Rgb<u8> = Rgb([0x2b, 0x7a, 0x83]);
const NOTICE: Rgb<u8> = Rgb([0xfd, 0xf3, 0xd8]);

type Font = (FontWeight, RasterHeight);
const LARGE: Font = (FontWeight::Bold, RasterHeight::Size32);
const SMALL: Font = (FontWeight::Regular, RasterHeight::Size24);
const SMALL_BOLD: Font = (FontWeight::Bold, RasterHeight::Size24);

struct Canvas(RgbImage);

impl Canvas {
    /// Blends a colour into a pixel, with an opacity from 0 to 255.
    fn paint(&mut self, (x, y): (u32, u32), color: Rgb<u8>, cover: u8) {
        let Some(pixel) = self.0.get_pixel_mut_checked(x, y) else { return };
        let part = |value: u8, weight: u8| u16::from(value).saturating_mul(weight.into());
        for (channel, ink) in pixel.0.iter_mut().zip(color.0) {
            *channel =
                u8::try_from(part(ink, cover).saturating_add(part(*channel, !cover)) / 255).unwrap_or(ink);
        }
    }

    fn fill(&mut self, (left, top): (u32, u32), (width, height): (u32, u32), color: Rgb<u8>) {
        for y in top..top.saturating_add(height).min(HEIGHT) {
            for x in left..left.saturating_add(width).min(WIDTH) {
                self.0.put_pixel(x, y, color);
            }
        }
    }

    /// Writes one line that ends before `right`.
    fn write(
        &mut self,
        (left, top, right): (u32, u32, u32),
        (weight, size): Font,
        color: Rgb<u8>,
        text: &str,
    ) {
        let advance = get_raster_width(weight, size);
        let chars_max =
            usize::try_from(right.saturating_sub(left)).ok().and_then(|width| width.checked_div(advance));
        let text = shortened(text, chars_max.unwrap_or(0));
        for (left, character) in (left..).step_by(advance).zip(text.chars()) {
            let character = match character {
                '\u{2010}'..='\u{2015}' => '-',
                '\u{2018}' | '\u{2019}' => '\'',
                '\u{a0}' => ' ',
                other => other,
            };
            let Some(glyph) = get_raster(character, weight, size).or_else(|| get_raster('?', weight, size))
            else {
                continue;
            };
            for (y, row) in (top..).zip(glyph.rows()) {
                for (x, cover) in (left..).zip(row.iter()).filter(|(_, cover)| **cover > 0) {
                    self.paint((x, y), color, *cover);
                }
            }
        }
    }

    fn option(&mut self, top: u32, option: &OptionLine, all_votes: u64) {
        let mark = if option.count == 0 && option.disqualified.is_some() { "(dibatalkan) " } else { "" };
        let name = format!("{}. {mark}{}", option.number, option.name);
        self.write((MARGIN, top.saturating_add(6), SHARE_LEFT), SMALL_BOLD, INK, &name);
        self.write((SHARE_LEFT, top, WIDTH), LARGE, INK, &format!("{:>8}", option.percent));
        let length = option.count.saturating_mul(BAR_WIDTH.into()).checked_div(all_votes).unwrap_or(0);
        let corner = (MARGIN, top.saturating_add(34));
        self.fill(corner, (BAR_WIDTH, 12), TRACK);
        self.fill(corner, (u32::try_from(length).unwrap_or(0), 12), BAR);
    }
}

/// Draws the picture.
pub(super) fn png(page: &RegionPage) -> Result<Bytes, ReadError> {
    let mut canvas = Canvas(RgbImage::from_pixel(WIDTH, HEIGHT, PAPER));
    canvas.fill((0, 0), (WIDTH, HEADER_HEIGHT), BRAND);
    canvas.write((MARGIN, 10, RIGHT), SMALL, PAPER, &page.contest_name);
    canvas.write((MARGIN, 38, RIGHT), LARGE, PAPER, &page.name);
    let all_votes = page.options.iter().map(|option| option.count).fold(0, u64::saturating_add);
    for (top, option) in (HEADER_HEIGHT + 10..).step_by(ROW_HEIGHT).zip(previewed(&page.options)) {
        canvas.option(top, option, all_votes);
    }
    canvas.fill((0, FOOTER_TOP), (WIDTH, HEIGHT), NOTICE);
    let state = format!("{} TPS masuk, {}", page.progress.percent, page.state_time);
    canvas.write((MARGIN, FOOTER_TOP + 8, RIGHT), SMALL_BOLD, INK, &state);
    canvas.write((MARGIN, FOOTER_TOP + 34, RIGHT), SMALL, INK, page.frame.caveat());
    let mut bytes = Vec::new();
    let encoder = PngEncoder::new_with_quality(&mut bytes, CompressionType::Level(3), FilterType::NoFilter);
    canvas
        .0
        .write_with_encoder(encoder)
        .map_err(|error| ReadError::Store(format!("cannot encode the picture: {error}")))?;
    Ok(bytes.into())
}
