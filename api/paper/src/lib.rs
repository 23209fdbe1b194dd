//! Writes every PDF of Rakit: tables, cards and the officers' guide.
//!
//! Invariant: a file embeds the glyphs that it uses, so it looks the same everywhere, and its text can be searched. The
//! same drawing gives the same bytes. Lengths are points, and positions count from a page's lower left corner.
#![forbid(unsafe_code)]
#![expect(clippy::float_arithmetic, reason = "lengths are points, not counts")]

mod font;
mod pen;

use std::io;

use krilla::Document;
use krilla::page::PageSettings;

pub use font::{Weight, width};
pub use pen::{Logo, Pen};

/// The sides of an A4 page.
pub const SHORT_SIDE: f32 = 595.0;
pub const LONG_SIDE: f32 = 842.0;

/// A PDF that is being written.
pub struct Paper {
    document: Document,
    width: f32,
    height: f32,
}

impl Paper {
    pub fn portrait() -> Self {
        Self { document: Document::new(), width: SHORT_SIDE, height: LONG_SIDE }
    }

    pub fn landscape() -> Self {
        Self { width: LONG_SIDE, height: SHORT_SIDE, ..Self::portrait() }
    }

    /// Adds a page, and returns the result of `draw`.
    pub fn page<T>(&mut self, draw: impl FnOnce(&mut Pen<'_>) -> T) -> T {
        let settings = PageSettings::from_wh(self.width, self.height).unwrap_or_default();
        let mut page = self.document.start_page_with(settings);
        draw(&mut Pen::new(page.surface(), self.height))
    }

    pub fn finish(self) -> io::Result<Vec<u8>> {
        self.document.finish().map_err(io::Error::other)
    }
}
