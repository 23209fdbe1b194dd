//! A region's result for use elsewhere: a page for an iframe on another site, and one for television.

use api_reads::notices::NoticeKind;
use askama::Template;

use super::frame::Frame;
use super::options::{self, OptionLine};
use super::summary::Summary;

/// Maximum number of contestants that television shows at once: the 24 parties of Aceh. More would be illegible.
const SCREEN_OPTIONS_MAX: usize = 24;

/// The page for an iframe. Its notices come first, because the other site may cut off its end.
#[derive(Template)]
#[template(path = "embed.html")]
pub(super) struct EmbedPage {
    frame: Frame,
    region: Summary,
}

impl EmbedPage {
    pub(super) fn of(region: Summary) -> Self {
        Self { frame: Frame { preview: None, ..region.frame.clone() }, region }
    }
}

/// The page for television: a region's result in 16:9 format, without controls.
#[derive(Template)]
#[template(path = "screen.html")]
pub(super) struct ScreenPage {
    frame: Frame,
    region: Summary,
}

impl ScreenPage {
    pub(super) fn of(region: Summary) -> Self {
        Self { frame: Frame { preview: None, ..region.frame.clone() }, region }
    }

    /// The contestants in parts of similar length, which the screen shows in turn.
    fn parts(&self) -> Vec<&[OptionLine]> {
        let options = &self.region.options;
        let count = options.len().div_ceil(SCREEN_OPTIONS_MAX).max(1);
        options.chunks(options.len().div_ceil(count).max(1)).collect()
    }
}
