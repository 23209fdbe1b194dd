//! The search page, "Cari TPS". It works without JavaScript.
//!
//! The query is echoed escaped, and every link leads to a page that exists in the same view.

use std::ops::Range;

use api_contract::dto::search::{
    ConstituencyResult, OptionResult, SearchPage as SearchResults, SearchResult,
};
use api_contract::limits::{LIST_MAX, SEARCH_DEFAULT};
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use askama::Template;
use tally::region::RegionCode;

use super::frame::{Conditions, Frame};
use super::labels;
use super::navigation::latest_contest;

/// The query parameter with the number of the page of matches, from 1.
pub(super) const PAGE: &str = "halaman";
const PAGES_MAX: usize = LIST_MAX / SEARCH_DEFAULT;

#[derive(Template)]
#[template(path = "search.html")]
pub(super) struct SearchPage {
    pub(super) frame: Frame,
    text: String,
    has_query: bool,
    is_indexing: bool,
    lines: Vec<Line>,
    options: Vec<OptionResult>,
    constituencies: Vec<ConstituencyResult>,
    notice: Option<String>,
    number: usize,
    has_next: bool,
}

impl SearchPage {
    /// The URL of another page of the same query.
    fn address(&self, number: usize) -> String {
        let text = percent_encoding::utf8_percent_encode(&self.text, percent_encoding::NON_ALPHANUMERIC);
        format!("/cari?q={text}&{PAGE}={number}")
    }
}

struct Line {
    name: String,
    kind: &'static str,
    code: String,
    path: String,
    address: String,
}

/// Parses the number of a page. Anything but a number means the first page.
pub(super) fn page_number(text: Option<&str>) -> usize {
    text.and_then(|text| text.parse().ok()).unwrap_or(1).clamp(1, PAGES_MAX)
}

/// The positions of a page's matches, and of one more that shows whether another page follows.
pub(super) const fn positions(number: usize) -> Range<usize> {
    (number - 1) * SEARCH_DEFAULT..number * SEARCH_DEFAULT + 1
}

/// Builds the page for a query. `found` is `None` until the search index is built.
pub(super) fn page(
    view: &dyn StateView,
    text: String,
    number: usize,
    found: Option<SearchResults>,
    conditions: Conditions,
) -> Result<SearchPage, ReadError> {
    let has_query = !text.trim().is_empty();
    let is_indexing = found.is_none() && has_query;
    let line = |result: SearchResult| {
        let region = RegionCode::parse(&result.code);
        let address = match region {
            None => format!("/tps/{}", result.code),
            Some(region) => latest_contest(view, region)?.map_or_else(
                || "/".to_owned(),
                |contest| format!("/{}/{}", elections::covering(view, contest, region).id, result.code),
            ),
        };
        let mut names: Vec<String> = result.path.into_iter().skip(1).map(|step| step.name).collect();
        // Many stations have the same number, so put the village's name before the station's name.
        let village = names.pop_if(|_| region.is_none());
        names.reverse();
        Ok(Line {
            kind: region.map_or("TPS", |region| labels::level(region.level())),
            path: names.join(", "),
            name: village
                .map_or_else(|| result.name.clone(), |village| format!("{village}, {}", result.name)),
            code: result.code,
            address,
        })
    };
    let SearchResults { results, mut options, mut constituencies, notice } = found.unwrap_or_default();
    let has_next =
        number < PAGES_MAX && results.len().max(options.len()).max(constituencies.len()) > SEARCH_DEFAULT;
    options.truncate(SEARCH_DEFAULT);
    constituencies.truncate(SEARCH_DEFAULT);
    let lines = results.into_iter().take(SEARCH_DEFAULT).map(line).collect::<Result<_, ReadError>>()?;
    let title = if has_query { format!("{text} \u{2013} Cari TPS") } else { "Cari TPS".to_owned() };
    let frame = Frame::new(title, conditions);
    Ok(SearchPage {
        frame,
        text,
        has_query,
        is_indexing,
        lines,
        options,
        constituencies,
        notice,
        number,
        has_next,
    })
}
