//! A region's result as a PNG, for link previews.
//!
//! The footer gets as many lines as the progress and the notices need. The bars share the space that is left, in
//! columns. A long ballot gets a larger picture of the same shape, so that no contestant is left out.

use api_reads::notices::NoticeKind;
use api_reads::ports::ReadError;
use bytes::Bytes;
use image::Rgb;

use super::canvas::{Canvas, DEMO, INK, PAPER, Pen, QUIET, TRACK, rgb};
use super::options::{NO_COMMON_BALLOT, OptionLine};
use super::summary::Summary;

/// The picture has the 1.91:1 aspect ratio of link previews. Apps display previews at a small size, so a low resolution
/// is enough for a short ballot.
const WIDTH: u32 = 720;
const HEIGHT: u32 = 378;
const MARGIN: u32 = 28;
const BAR_WIDTH: u32 = WIDTH - 2 * MARGIN;
const HEADER_HEIGHT: u32 = 84;
const LOGO_SIDE: u32 = 64;
const FOOTER_LINE: u32 = 24;
const FOOTER_PADDING: u32 = 14;
/// The heights of one option with its bar: the least legible one, the least before another column is added, and the
/// greatest.
const ROW_HEIGHT_MIN: u32 = 24;
const ROW_HEIGHT_EASY: u32 = 32;
const ROW_HEIGHT_MAX: u32 = 70;
/// The columns of the smallest picture. A fourth would leave no space for names.
const COLUMNS: u32 = 3;
const COLUMN_GAP: u32 = 18;
/// The space above the first row and below the last one.
const ROWS_PADDING: u32 = 4;

const BRAND: Rgb<u8> = Rgb([0x12, 0x46, 0x4f]);
const NOTICE: Rgb<u8> = Rgb([0xfd, 0xf3, 0xd8]);

/// The size of a picture with room for a number of columns, and the lines of its footer.
struct Layout {
    width: u32,
    height: u32,
    columns: u32,
    footer: Vec<(Pen, String)>,
}

impl Layout {
    /// The smallest that holds all contestants.
    fn of(summary: &Summary) -> Self {
        let mut layout = Self::with_columns(summary, COLUMNS);
        while ((layout.space() / ROW_HEIGHT_MIN * layout.columns) as usize) < summary.options.len() {
            layout = Self::with_columns(summary, layout.columns + 1);
        }
        layout
    }

    fn with_columns(summary: &Summary, columns: u32) -> Self {
        let width = WIDTH / COLUMNS * columns;
        Self {
            width,
            height: HEIGHT / COLUMNS * columns,
            columns,
            footer: footer(summary, width - 2 * MARGIN),
        }
    }

    const fn right(&self) -> u32 {
        self.width - MARGIN
    }

    fn footer_top(&self) -> u32 {
        self.height.saturating_sub(self.footer.iter().map(|_| FOOTER_LINE).sum::<u32>() + FOOTER_PADDING)
    }

    /// The height that is left for the rows.
    fn space(&self) -> u32 {
        self.footer_top().saturating_sub(HEADER_HEIGHT + 2 * ROWS_PADDING)
    }
}

/// The rectangle of one option.
#[derive(Clone, Copy)]
struct Cell {
    left: u32,
    top: u32,
    width: u32,
    height: u32,
}

/// Draws one option's name, share and bar. `scale` is the percentage that a whole bar stands for.
fn draw_option(
    canvas: &mut Canvas,
    Cell { left, top, width, height }: Cell,
    option: &OptionLine,
    scale: u32,
) {
    let bar_height = (height.saturating_sub(14) / 3).clamp(4, 14);
    let size = height.saturating_sub(bar_height + 2).min(16 + width / 45);
    let top = top + height.saturating_sub(size + bar_height) / 2;
    let pen = |size: u32| Pen::bold(u8::try_from(size).unwrap_or(u8::MAX), INK);
    let (baseline, right) = (top + size * 3 / 4, left + width);
    let share_pen = pen(if width == BAR_WIDTH { size * 6 / 5 } else { size });
    let share_left = right - share_pen.width(&option.percent);
    let mark = if option.count == 0 && option.disqualified.is_some() { "(dibatalkan) " } else { "" };
    let name = format!("{}. {mark}{}", option.number, option.short_name);
    canvas.write((left, baseline, share_left - size / 4), pen(size), &name);
    canvas.write((share_left, baseline, right), share_pen.flush_right(), &option.percent);
    let filled = option.share.map_or(0, |share| share.on_scale(scale).basis_points());
    let length = u32::try_from(filled * i64::from(width) / 10_000).unwrap_or(0).min(width);
    canvas.fill((left, top + size), (width, bar_height), TRACK);
    canvas.fill((left, top + size), (length, bar_height), rgb(&option.color));
}

/// Draws the options between the header and the footer, column by column.
fn draw_options(canvas: &mut Canvas, summary: &Summary, layout: &Layout) {
    let (top, space) = (HEADER_HEIGHT + ROWS_PADDING, layout.space());
    if summary.options.is_empty() {
        let baseline = top + space / 2 + ROW_HEIGHT_MIN / 4;
        canvas.write((MARGIN, baseline, layout.right()), Pen::regular(24, QUIET), NO_COMMON_BALLOT);
    }
    let count = u32::try_from(summary.options.len()).unwrap_or(u32::MAX).max(1);
    let is_easy = |columns: &u32| count.div_ceil(*columns) * ROW_HEIGHT_EASY <= space;
    let columns = (1..layout.columns).find(is_easy).unwrap_or(layout.columns);
    let rows = count.div_ceil(columns);
    let (step, height) =
        ((layout.right() - MARGIN + COLUMN_GAP) / columns, (space / rows).min(ROW_HEIGHT_MAX));
    for (position, option) in (0..).zip(&summary.options) {
        let (left, top) = (MARGIN + position / rows * step, top + position % rows * height);
        draw_option(canvas, Cell { left, top, width: step - COLUMN_GAP, height }, option, summary.axis.scale);
    }
}

/// The progress and the notices, in lines of at most `width` pixels.
fn footer(summary: &Summary, width: u32) -> Vec<(Pen, String)> {
    let time = summary.time.as_deref().unwrap_or("belum ada formulir");
    let texts = [
        (Pen::bold(25, INK), format!("{}, {time}", summary.progress.sentence())),
        (Pen::regular(24, QUIET), summary.frame.caveat()),
    ];
    let wrapped = texts.map(|(pen, text)| pen.wrap(&text, width).into_iter().map(move |line| (pen, line)));
    // One line only: a long name must not displace the bars.
    let imprint = summary.frame.imprint().map(|imprint| (Pen::regular(24, INK), imprint));
    wrapped.into_iter().flatten().chain(imprint).collect()
}

fn draw_footer(canvas: &mut Canvas, layout: &Layout) {
    let top = layout.footer_top();
    canvas.fill((0, top), (layout.width, layout.height), NOTICE);
    for (number, (pen, line)) in (1..).zip(&layout.footer) {
        canvas.write((MARGIN, top + 2 + number * FOOTER_LINE, layout.right()), *pen, line);
    }
}

pub(super) fn draw(summary: &Summary) -> Canvas {
    let layout = Layout::of(summary);
    let (width, edge) = (layout.width, layout.right());
    let mut canvas = Canvas::new(width, layout.height);
    canvas.fill((0, 0), (width, HEADER_HEIGHT), BRAND);
    let mut right = edge;
    // Mark a demo or a rehearsal in the header too, in case an app crops the footer.
    if summary.frame.demo.is_some() {
        right -= 150;
        canvas.fill((right + 10, 0), (width, HEADER_HEIGHT), DEMO);
        canvas.write((right, 44, edge), Pen::bold(50, PAPER).flush_right(), "DEMO");
        canvas.write((right, 68, edge), Pen::regular(24, PAPER).flush_right(), "angka rekaan");
    } else if summary.frame.notices.has(NoticeKind::Rehearsal) {
        right -= 210;
        canvas.fill((right + 10, 0), (width, HEADER_HEIGHT), NOTICE);
        canvas.write((right, 44, edge), Pen::bold(44, INK).flush_right(), "LATIHAN");
        canvas.write((right, 68, edge), Pen::regular(24, INK).flush_right(), "bukan hasil");
    }
    let mut left = MARGIN;
    if let Some(logo) = &summary.frame.organiser.logo {
        canvas.place((left, (HEADER_HEIGHT - LOGO_SIDE) / 2), LOGO_SIDE, &logo.bytes);
        left += LOGO_SIDE + 14;
    }
    canvas.write((left, 30, right), Pen::regular(25, PAPER), &summary.contest_name);
    canvas.write((left, 66, right), Pen::bold(42, PAPER), &summary.name);
    draw_footer(&mut canvas, &layout);
    draw_options(&mut canvas, summary, &layout);
    canvas
}

pub(super) fn png(summary: &Summary) -> Result<Bytes, ReadError> {
    let png = draw(summary).png();
    Ok(png.map_err(|error| ReadError::Store(format!("cannot encode the picture: {error}")))?.into())
}
