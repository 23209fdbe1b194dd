//! A region's result for other sites: the text of a link preview, a page for frames, and one for television.

use askama::Template;
use tally::region::RegionCode;

use super::frame::{Frame, Preview};
use super::options::{self, OptionLine};
use super::region::RegionPage;

/// Most options in a preview and in its picture.
const PREVIEW_OPTIONS_MAX: usize = 4;
const PREVIEW_NAME_CHARS_MAX: usize = 36;
/// Most options on a television screen.
const SCREEN_OPTIONS_MAX: usize = 8;

/// The options that a preview names, in the order of the ballot.
pub(super) fn previewed(options: &[OptionLine]) -> Vec<&OptionLine> {
    options::most_voted(options.iter().collect(), PREVIEW_OPTIONS_MAX, |option| option.count)
}

/// A text of at most `chars_max` characters; dots mark a cut.
fn shortened(text: &str, chars_max: usize) -> String {
    if text.chars().count() <= chars_max {
        return text.to_owned();
    }
    let kept: String = text.chars().take(chars_max.saturating_sub(3)).collect();
    format!("{}...", kept.trim_end())
}

/// The link preview of a region's page. `site` is the public site's base URL.
pub(super) fn preview(page: &RegionPage, site: &str, code: RegionCode) -> Preview {
    let shares = previewed(&page.options).into_iter().filter(|option| option.count > 0).map(|option| {
        format!(
            " {}. {}: {}.",
            option.number,
            shortened(&option.short_name, PREVIEW_NAME_CHARS_MAX),
            option.percent
        )
    });
    let description = format!("{} TPS masuk.{}", page.progress.percent, shares.collect::<String>());
    // Messaging apps cache pictures by URL, so each version gets its own.
    let marked = page.options.iter().filter(|option| option.disqualified.is_some());
    let marks: Vec<String> = marked.map(|option| format!("-{}-{}", option.number, option.count)).collect();
    let picture =
        format!("{site}/gambar/{}/{code}.png?v={}{}", page.contest, page.frame.index, marks.concat());
    Preview { description, picture: Some(picture) }
}

/// The page that other sites put into a frame.
#[derive(Template)]
#[template(path = "embed.html")]
pub(super) struct EmbedPage {
    frame: Frame,
    region: RegionPage,
    code: RegionCode,
}

impl EmbedPage {
    pub(super) fn of(region: RegionPage, code: RegionCode) -> Self {
        Self { frame: Frame { preview: None, ..region.frame.clone() }, region, code }
    }
}

/// The result in 16:9, without controls.
#[derive(Template)]
#[template(path = "screen.html")]
pub(super) struct ScreenPage {
    frame: Frame,
    region: RegionPage,
    /// Options that did not fit.
    others: usize,
}

impl ScreenPage {
    pub(super) fn of(mut region: RegionPage) -> Self {
        let others = region.options.len().saturating_sub(SCREEN_OPTIONS_MAX);
        region.options = options::most_voted(region.options, SCREEN_OPTIONS_MAX, |option| option.count);
        Self { frame: Frame { preview: None, ..region.frame.clone() }, region, others }
    }
}
