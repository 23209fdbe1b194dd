//! Draws text, lines, squares and a logo on a page, in black.

use krilla::geom::{PathBuilder, Point, Rect, Size, Transform};
use krilla::image::Image;
use krilla::paint::{Stroke, StrokeDash};
use krilla::surface::Surface;

use crate::font::{Face, Weight, width};

/// The organiser's logo, which is square.
#[derive(Clone, Debug)]
pub struct Logo(Image);

impl Logo {
    /// `None` if the image cannot be decoded. That must not keep a page from being printed.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let pixels = image::load_from_memory(bytes).ok()?.into_rgba8();
        let (width, height) = pixels.dimensions();
        Some(Self(Image::from_rgba8(pixels.into_raw(), width, height)))
    }
}

pub struct Pen<'a> {
    surface: Surface<'a>,
    /// The page's height. The library counts from the top.
    height: f32,
}

impl<'a> Pen<'a> {
    pub(crate) const fn new(surface: Surface<'a>, height: f32) -> Self {
        Self { surface, height }
    }

    /// Draws one line of text, whose baseline begins at the position.
    pub fn text(&mut self, weight: Weight, size: f32, (left, line): (f32, f32), text: &str) {
        let Some(face) = Face::of(weight).filter(|_| !text.is_empty()) else { return };
        let (text, glyphs) = face.glyphs(text);
        let start = Point::from_xy(left, self.height - line);
        self.surface.draw_glyphs(start, &glyphs, face.font.clone(), &text, size, false);
    }

    /// Like [`Self::text`], but in a smaller size if the text would be wider than `available`.
    pub fn text_within(&mut self, weight: Weight, size: f32, at: (f32, f32), available: f32, text: &str) {
        self.text(weight, size.min(available / width(weight, 1.0, text).max(1.0)), at, text);
    }

    /// Draws a horizontal line.
    pub fn rule(&mut self, (left, line): (f32, f32), length: f32) {
        let mut path = PathBuilder::new();
        path.move_to(left, self.height - line);
        path.line_to(left + length, self.height - line);
        self.draw(path, Some(Stroke { width: 0.6, ..Stroke::default() }));
    }

    /// Draws the dashed outline of a rectangle, which is `[left, bottom, width, height]`.
    pub fn cutting_lines(&mut self, [left, bottom, width, height]: [f32; 4]) {
        let Some(rectangle) = Rect::from_xywh(left, self.height - bottom - height, width, height) else {
            return;
        };
        let mut path = PathBuilder::new();
        path.push_rect(rectangle);
        let dash = Some(StrokeDash { array: vec![2.0, 2.0], offset: 0.0 });
        self.draw(path, Some(Stroke { width: 0.3, dash, ..Stroke::default() }));
    }

    /// Fills the dark cells of a square that has `cells` rows and columns. Row 0 is at the top.
    pub fn grid(
        &mut self,
        side: f32,
        (left, bottom): (f32, f32),
        cells: u8,
        is_dark: impl Fn(u8, u8) -> bool,
    ) {
        // Whole numbers are much shorter to write and to compress than points.
        let mut path = PathBuilder::new();
        for row in 0..cells {
            let mut start = None;
            for column in 0..=cells {
                if column < cells && is_dark(row, column) {
                    start.get_or_insert(column);
                } else if let Some(run) = start
                    .take()
                    .and_then(|start| Rect::from_xywh(start.into(), row.into(), (column - start).into(), 1.0))
                {
                    path.push_rect(run);
                }
            }
        }
        let (scale, top) = (side / f32::from(cells), self.height - bottom - side);
        self.surface.push_transform(&Transform::from_row(scale, 0.0, 0.0, scale, left, top));
        self.draw(path, None);
        self.surface.pop();
    }

    pub fn logo(&mut self, Logo(image): &Logo, side: f32, (left, bottom): (f32, f32)) {
        let Some(square) = Size::from_wh(side, side) else { return };
        self.surface.push_transform(&Transform::from_translate(left, self.height - bottom - side));
        self.surface.draw_image(image.clone(), square);
        self.surface.pop();
    }

    /// Without a stroke, the library fills the path.
    fn draw(&mut self, path: PathBuilder, stroke: Option<Stroke>) {
        let Some(path) = path.finish() else { return };
        self.surface.set_stroke(stroke);
        self.surface.draw_path(&path);
        self.surface.set_stroke(None);
    }
}
