//! The search page, "Cari TPS". It works without JavaScript.
//!
//! The query is echoed escaped, and every link leads to a page that exists in the same view.

use api_contract::dto::search::{OptionResult, SearchPage as SearchResults, SearchResult};
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use askama::Template;
use tally::region::RegionCode;

use super::frame::{Conditions, Frame};
use super::labels;
use super::navigation::latest_contest;

#[derive(Template)]
#[template(path = "search.html")]
pub(super) struct SearchPage {
    pub(super) frame: Frame,
    text: String,
    has_query: bool,
    is_indexing: bool,
    lines: Vec<Line>,
    options: Vec<OptionResult>,
}

struct Line {
    name: String,
    kind: &'static str,
    code: String,
    path: String,
    address: String,
}

/// Builds the page for a query. `found` is `None` until the search index is built.
pub(super) fn page(
    view: &dyn StateView,
    text: String,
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
    let (results, options) = found.map(|found| (found.results, found.options)).unwrap_or_default();
    let lines = results.into_iter().map(line).collect::<Result<_, ReadError>>()?;
    let title = if has_query { format!("{text} \u{2013} Cari TPS") } else { "Cari TPS".to_owned() };
    Ok(SearchPage { frame: Frame::new(title, conditions), text, has_query, is_indexing, lines, options })
}
