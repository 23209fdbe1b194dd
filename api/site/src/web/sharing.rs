//! A region's result for use elsewhere: a page for an iframe on another site, and one for television.

use api_reads::notices::NoticeKind;
use askama::Template;

use super::frame::Frame;
use super::options;
use super::summary::Summary;

/// Maximum number of contestants that the page for television shows: the 24 parties of Aceh. More would be illegible.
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
    /// Says how many contestants did not fit on the screen.
    others: Option<String>,
}

impl ScreenPage {
    pub(super) fn of(mut region: Summary) -> Self {
        let others = options::omission(region.options.len(), SCREEN_OPTIONS_MAX);
        region.options = options::most_voted(region.options, SCREEN_OPTIONS_MAX, |option| option.count);
        Self { frame: Frame { preview: None, ..region.frame.clone() }, region, others }
    }
}
