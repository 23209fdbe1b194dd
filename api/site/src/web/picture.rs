//! A region's result as a PNG, for link previews.

use api_reads::ports::ReadError;
use bytes::Bytes;
use image::Rgb;

use super::canvas::{Canvas, DEMO, INK, PAPER, Pen, QUIET, TRACK, rgb};
use super::options::OptionLine;
use super::preview::previewed;
use super::region::RegionPage;

/// The picture has the 1.91:1 aspect ratio of link previews. Apps display previews at a small size, so a low resolution
/// is enough.
const WIDTH: u32 = 720;
const HEIGHT: u32 = 378;
const MARGIN: u32 = 28;
const RIGHT: u32 = WIDTH - MARGIN;
const BAR_WIDTH: u32 = RIGHT - MARGIN;
/// The x coordinate that separates the options' names from their vote shares.
const SHARE_LEFT: u32 = RIGHT - 130;
const HEADER_HEIGHT: u32 = 84;
const FOOTER_TOP: u32 = HEIGHT - 62;

const BRAND: Rgb<u8> = Rgb([0x12, 0x46, 0x4f]);
const NOTICE: Rgb<u8> = Rgb([0xfd, 0xf3, 0xd8]);

/// Draws one option's name, share and bar. `whole` is the number of votes that a full bar stands for.
fn draw_option(canvas: &mut Canvas, top: u32, option: &OptionLine, whole: u64) {
    let mark = if option.count == 0 && option.disqualified.is_some() { "(dibatalkan) " } else { "" };
    let name = format!("{}. {mark}{}", option.number, option.short_name);
    canvas.write((MARGIN, top + 24, SHARE_LEFT), Pen::bold(30, INK), &name);
    canvas.write((SHARE_LEFT, top + 24, RIGHT), Pen::bold(36, INK).flush_right(), &option.percent);
    let length = (option.count * u64::from(BAR_WIDTH)).checked_div(whole).unwrap_or(0);
    canvas.fill((MARGIN, top + 32), (BAR_WIDTH, 14), TRACK);
    let length = u32::try_from(length).unwrap_or(0).min(BAR_WIDTH);
    canvas.fill((MARGIN, top + 32), (length, 14), rgb(&option.color));
}

pub(super) fn png(page: &RegionPage) -> Result<Bytes, ReadError> {
    let mut canvas = Canvas::new(WIDTH, HEIGHT);
    canvas.fill((0, 0), (WIDTH, HEADER_HEIGHT), BRAND);
    let mut right = RIGHT;
    // On a demo site, put the "DEMO" label in the header too, in case an app crops the footer.
    if page.frame.demo.is_some() {
        right -= 150;
        canvas.fill((right + 10, 0), (WIDTH, HEADER_HEIGHT), DEMO);
        canvas.write((right, 44, RIGHT), Pen::bold(50, PAPER).flush_right(), "DEMO");
        canvas.write((right, 68, RIGHT), Pen::regular(24, PAPER).flush_right(), "angka rekaan");
    }
    canvas.write((MARGIN, 30, right), Pen::regular(25, PAPER), &page.contest_name);
    canvas.write((MARGIN, 66, right), Pen::bold(42, PAPER), &page.name);
    let whole =
        page.options.iter().map(|option| option.count).sum::<u64>() * u64::from(page.axis.scale) / 100;
    let options = previewed(&page.options);
    let step = if options.len() > 3 { 54 } else { 70 };
    for (top, option) in (HEADER_HEIGHT + step / 2 - 17..).step_by(step as usize).zip(options) {
        draw_option(&mut canvas, top, option, whole);
    }
    canvas.fill((0, FOOTER_TOP), (WIDTH, HEIGHT), NOTICE);
    let state = format!("{} TPS masuk, {}", page.progress.percent, page.state_time);
    canvas.write((MARGIN, FOOTER_TOP + 26, RIGHT), Pen::bold(25, INK), &state);
    canvas.write((MARGIN, FOOTER_TOP + 50, RIGHT), Pen::regular(24, QUIET), &page.frame.caveat());
    Ok(canvas.png().map_err(|error| ReadError::Store(format!("cannot encode the picture: {error}")))?.into())
}
