//! The link preview of a region's page, which messaging apps show.

use super::frame::Preview;
use super::options::{self, OptionLine};

const PREVIEW_OPTIONS_MAX: usize = 4;
const PREVIEW_NAME_CHARS_MAX: usize = 36;

/// The options that a preview names, in the order of the ballot.
pub(super) fn previewed(options: &[OptionLine]) -> Vec<&OptionLine> {
    options::most_voted(options.iter().collect(), PREVIEW_OPTIONS_MAX, |option| option.count)
}

/// Truncates `text` to `chars_max` characters. A truncated text ends in "...".
fn shortened(text: &str, chars_max: usize) -> String {
    if text.chars().count() <= chars_max {
        return text.to_owned();
    }
    let kept: String = text.chars().take(chars_max - 3).collect();
    format!("{}...", kept.trim_end())
}

/// `progress` is the share of stations that reported. `picture` is a URL that ends with the picture's version.
pub(super) fn of(options: &[OptionLine], progress: &str, picture: &str) -> Preview {
    let shares = previewed(options).into_iter().filter(|option| option.count > 0).map(|option| {
        let name = shortened(&option.short_name, PREVIEW_NAME_CHARS_MAX);
        format!(" {}. {name}: {}.", option.number, option.percent)
    });
    let description = format!("{progress} TPS masuk.{}", shares.collect::<String>());
    // Messaging apps cache pictures by URL. A disqualification changes the picture, so it must also change the URL.
    let marked = options.iter().filter(|option| option.disqualified.is_some());
    let marks: Vec<String> = marked.map(|option| format!("-{}-{}", option.number, option.count)).collect();
    Preview { description, picture: Some(format!("{picture}{}", marks.concat())) }
}
