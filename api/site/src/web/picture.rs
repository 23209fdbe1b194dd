//! A region's result as a PNG, for link previews.
//!
//! The footer gets as many lines as the progress and the notices need. The bars share the space that is left.

use api_reads::notices::NoticeKind;
use api_reads::ports::ReadError;
use bytes::Bytes;
use image::Rgb;

use super::canvas::{Canvas, DEMO, INK, PAPER, Pen, QUIET, TRACK, rgb};
use super::options::OptionLine;
use super::preview::{PREVIEW_OPTIONS_MAX, previewed};
use super::summary::Summary;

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
const LOGO_SIDE: u32 = 64;
const FOOTER_LINE: u32 = 24;
const FOOTER_PADDING: u32 = 14;
/// The least and the greatest height of one option with its bar.
const OPTION_HEIGHT_MIN: u32 = 51;
const OPTION_HEIGHT_MAX: u32 = 70;

const BRAND: Rgb<u8> = Rgb([0x12, 0x46, 0x4f]);
const NOTICE: Rgb<u8> = Rgb([0xfd, 0xf3, 0xd8]);

/// Draws one option's name, share and bar. `scale` is the percentage that a whole bar stands for.
fn draw_option(canvas: &mut Canvas, top: u32, option: &OptionLine, scale: u32) {
    let mark = if option.count == 0 && option.disqualified.is_some() { "(dibatalkan) " } else { "" };
    let name = format!("{}. {mark}{}", option.number, option.short_name);
    canvas.write((MARGIN, top + 24, SHARE_LEFT), Pen::bold(30, INK), &name);
    canvas.write((SHARE_LEFT, top + 24, RIGHT), Pen::bold(36, INK).flush_right(), &option.percent);
    let filled = option.share.map_or(0, |share| share.on_scale(scale).basis_points());
    let length = u32::try_from(filled * i64::from(BAR_WIDTH) / 10_000).unwrap_or(0).min(BAR_WIDTH);
    canvas.fill((MARGIN, top + 32), (BAR_WIDTH, 14), TRACK);
    canvas.fill((MARGIN, top + 32), (length, 14), rgb(&option.color));
}

/// Draws the progress and the notices, and returns the y coordinate of the footer's top.
fn draw_footer(canvas: &mut Canvas, summary: &Summary) -> u32 {
    let time = summary.time.as_deref().unwrap_or("belum ada formulir");
    let texts = [
        (Pen::bold(25, INK), format!("{}, {time}", summary.progress.sentence())),
        (Pen::regular(24, QUIET), summary.frame.caveat()),
    ];
    let wrapped =
        texts.map(|(pen, text)| pen.wrap(&text, BAR_WIDTH).into_iter().map(move |line| (pen, line)));
    // One line only: a long name must not displace the bars.
    let imprint = summary.frame.imprint().map(|imprint| (Pen::regular(24, INK), imprint));
    let lines: Vec<(Pen, String)> = wrapped.into_iter().flatten().chain(imprint).collect();
    let height = lines.iter().map(|_| FOOTER_LINE).sum::<u32>() + FOOTER_PADDING;
    let top = HEIGHT.saturating_sub(height);
    canvas.fill((0, top), (WIDTH, HEIGHT), NOTICE);
    for (number, (pen, line)) in (1..).zip(lines) {
        canvas.write((MARGIN, top + 2 + number * FOOTER_LINE, RIGHT), pen, &line);
    }
    top
}

pub(super) fn draw(summary: &Summary) -> Canvas {
    let mut canvas = Canvas::new(WIDTH, HEIGHT);
    canvas.fill((0, 0), (WIDTH, HEADER_HEIGHT), BRAND);
    let mut right = RIGHT;
    // Mark a demo or a rehearsal in the header too, in case an app crops the footer.
    if summary.frame.demo.is_some() {
        right -= 150;
        canvas.fill((right + 10, 0), (WIDTH, HEADER_HEIGHT), DEMO);
        canvas.write((right, 44, RIGHT), Pen::bold(50, PAPER).flush_right(), "DEMO");
        canvas.write((right, 68, RIGHT), Pen::regular(24, PAPER).flush_right(), "angka rekaan");
    } else if summary.frame.notices.has(NoticeKind::Rehearsal) {
        right -= 210;
        canvas.fill((right + 10, 0), (WIDTH, HEADER_HEIGHT), NOTICE);
        canvas.write((right, 44, RIGHT), Pen::bold(44, INK).flush_right(), "LATIHAN");
        canvas.write((right, 68, RIGHT), Pen::regular(24, INK).flush_right(), "bukan hasil");
    }
    let mut left = MARGIN;
    if let Some(logo) = &summary.frame.organiser.logo {
        canvas.place((left, (HEADER_HEIGHT - LOGO_SIDE) / 2), LOGO_SIDE, &logo.bytes);
        left += LOGO_SIDE + 14;
    }
    canvas.write((left, 30, right), Pen::regular(25, PAPER), &summary.contest_name);
    canvas.write((left, 66, right), Pen::bold(42, PAPER), &summary.name);
    let space = draw_footer(&mut canvas, summary).saturating_sub(HEADER_HEIGHT);
    let options = previewed(&summary.options, PREVIEW_OPTIONS_MAX.min((space / OPTION_HEIGHT_MIN) as usize));
    let step = (space / u32::try_from(options.len()).unwrap_or(1).max(1)).min(OPTION_HEIGHT_MAX);
    for (number, option) in (0..).zip(options) {
        draw_option(&mut canvas, HEADER_HEIGHT + number * step + step / 2 - 22, option, summary.axis.scale);
    }
    canvas
}

pub(super) fn png(summary: &Summary) -> Result<Bytes, ReadError> {
    let png = draw(summary).png();
    Ok(png.map_err(|error| ReadError::Store(format!("cannot encode the picture: {error}")))?.into())
}
