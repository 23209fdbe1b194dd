//! The link preview of a region's page, which messaging apps show.

use api_reads::notices::NoticeKind;
use api_reads::standing::Standing;

use super::frame::Preview;
use super::options::{self, OptionLine};

const PREVIEW_OPTIONS_MAX: usize = 4;
const PREVIEW_NAME_CHARS_MAX: usize = 36;

/// Truncates `text` to `chars_max` characters. A truncated text ends in "...".
fn shortened(text: &str, chars_max: usize) -> String {
    if text.chars().count() <= chars_max {
        return text.to_owned();
    }
    let kept: String = text.chars().take(chars_max - 3).collect();
    format!("{}...", kept.trim_end())
}

/// The preview's text and picture. The layout adds the notices to the text.
pub(super) fn of(standing: &Standing, options: &[OptionLine], site_url: &str) -> Preview {
    let named = options::most_voted(options.iter().collect(), PREVIEW_OPTIONS_MAX, |option| option.count);
    let named = named.into_iter().filter(|option| option.count > 0);
    let shares = named.map(|option| {
        let name = shortened(&option.short_name, PREVIEW_NAME_CHARS_MAX);
        format!(" {}. {name}: {}.", option.number, option.percent)
    });
    let shares: String = shares.collect();
    let others = options::omission(options.len(), PREVIEW_OPTIONS_MAX).filter(|_| !shares.is_empty());
    let others = others.map(|note| format!(" {note}.")).unwrap_or_default();
    let description = format!("{}.{shares}{others}", standing.progress().sentence());
    // Messaging apps cache pictures by URL. An amendment changes the picture, so it must also change the URL.
    let marked = options.iter().filter(|option| option.disqualified.is_some());
    let mut marks: Vec<String> =
        marked.map(|option| format!("-{}-{}", option.number, option.count)).collect();
    let amendments =
        [NoticeKind::Partial, NoticeKind::Closed, NoticeKind::Disqualified, NoticeKind::Dissolved]
            .into_iter();
    marks.extend(
        amendments.filter(|kind| standing.notices().has(*kind)).map(|kind| format!("-{}", kind.name())),
    );
    let (id, code, index) = (standing.contest().id, standing.code(), standing.index());
    Preview {
        description,
        picture: Some(format!("{site_url}/gambar/{id}/{code}.png?v={index}{}", marks.concat())),
    }
}
