//! Search hits with their names and paths.

use api_contract::dto::search::{SearchPage, SearchResult};
use api_contract::dto::text::station_name;
use tally::region::{RegionCode, StationCode};

use super::regions::{path_above, path_to};
use crate::ports::{ReadError, StateView};

/// Adds names to the search hits. Omits hits that are missing from the view.
pub fn page(view: &dyn StateView, matches: &[SearchMatch]) -> Result<SearchPage, ReadError> {
    let mut results = Vec::with_capacity(matches.len());
    for hit in matches {
        results.extend(match hit {
            SearchMatch::Region(code) => region(view, *code)?,
            SearchMatch::Station(code) => station(view, *code)?,
        });
    }
    Ok(SearchPage { results, ..SearchPage::default() })
}

fn region(view: &dyn StateView, code: RegionCode) -> Result<Option<SearchResult>, ReadError> {
    let Some(region) = view.region(code)? else { return Ok(None) };
    let path = path_above(view, code)?;
    let kind = SearchResult::REGION.to_owned();
    Ok(Some(SearchResult { kind, code: code.to_string(), name: region.name, path }))
}

fn station(view: &dyn StateView, code: StationCode) -> Result<Option<SearchResult>, ReadError> {
    let Some(station) = view.station(code)? else { return Ok(None) };
    let path = path_to(view, code.village())?;
    let (code, name) = (code.to_string(), station_name(&station));
    Ok(Some(SearchResult { kind: SearchResult::STATION.to_owned(), code, name, path }))
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SearchMatch {
    Region(RegionCode),
    /// A station that exists.
    Station(StationCode),
}
