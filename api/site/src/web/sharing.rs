//! A region's result for use elsewhere: a page for an iframe on another site, and one for television.

use askama::Template;

use super::frame::Frame;
use super::number::omitted;
use super::options;
use super::summary::Summary;

/// Maximum number of ballot options that the page for television shows.
const SCREEN_OPTIONS_MAX: usize = 8;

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
    /// Number of options that did not fit on the screen.
    others: usize,
}

impl ScreenPage {
    pub(super) fn of(mut region: Summary) -> Self {
        let others = omitted(&region.options, SCREEN_OPTIONS_MAX);
        region.options = options::most_voted(region.options, SCREEN_OPTIONS_MAX, |option| option.count);
        Self { frame: Frame { preview: None, ..region.frame.clone() }, region, others }
    }
}
