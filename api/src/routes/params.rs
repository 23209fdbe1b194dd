//! Query parameters. A known parameter with a malformed value is refused, and an unknown parameter is ignored.

use api_contract::error::Problem;
use api_contract::limits::{LIST_DEFAULT, LIST_MAX, SEARCH_LETTERS_MAX};
use api_reads::ports::{Consistency, ReadOptions};
use axum::extract::{FromRequestParts, Query};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Uri};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use tally::account::Scope;
use tally::region::{RegionCode, StationCode};

use super::{HandlerState, Listener};

pub(super) const INTEGER_MAX: u64 = i64::MAX.unsigned_abs();

/// A request's query parameters, URI and listener.
pub(super) struct Params {
    pairs: Vec<(String, String)>,
    uri: Uri,
    listener: Listener,
}

impl FromRequestParts<HandlerState> for Params {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &HandlerState) -> Result<Self, Problem> {
        let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(&parts.uri)
            .map_err(|_| Problem::invalid_field("query", texts::query_unreadable()))?;
        Ok(Self { pairs, uri: parts.uri.clone(), listener: state.listener })
    }
}

impl Params {
    /// The value of a parameter, if present. Fails if the parameter is repeated.
    pub(super) fn one(&self, name: &str) -> Result<Option<&str>, Problem> {
        let mut values = self.pairs.iter().filter(|(key, _)| key == name).map(|(_, value)| value.as_str());
        let value = values.next();
        if values.next().is_some() {
            return Err(Problem::invalid_field(name, texts::parameter_repeated()));
        }
        Ok(value)
    }

    pub(super) fn number(&self, name: &str, least: u64, most: u64) -> Result<Option<u64>, Problem> {
        let Some(text) = self.one(name)? else { return Ok(None) };
        let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        let number = text.parse().ok().filter(|number| digits && (least..=most).contains(number));
        number.map(Some).ok_or_else(|| Problem::invalid_field(name, texts::not_in_range(least, most)))
    }

    /// `true` or `false`; false if the parameter is absent.
    pub(super) fn flag(&self, name: &str) -> Result<bool, Problem> {
        match self.one(name)? {
            None | Some("false") => Ok(false),
            Some("true") => Ok(true),
            Some(_) => Err(Problem::invalid_field(name, texts::not_a_flag())),
        }
    }

    /// A search text of limited length.
    pub(super) fn words(&self, name: &str) -> Result<Option<&str>, Problem> {
        let text = self.one(name)?;
        if text.is_some_and(|text| text.chars().nth(SEARCH_LETTERS_MAX).is_some()) {
            return Err(Problem::invalid_field(name, texts::too_many_letters(SEARCH_LETTERS_MAX)));
        }
        Ok(text)
    }

    /// The page size of a list.
    pub(super) fn limit(&self) -> Result<usize, Problem> {
        let limit = self.number("limit", 1, LIST_MAX as u64)?;
        Ok(limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(LIST_DEFAULT))
    }

    /// The `region` parameter of a list. Defaults to the caller's region, or to the station's village for a station
    /// account.
    pub(super) fn region(&self, scope: Scope) -> Result<RegionCode, Problem> {
        match (self.one("region")?, scope) {
            (Some(text), _) => {
                RegionCode::parse(text).ok_or_else(|| Problem::invalid_field("region", texts::not_a_region()))
            }
            (None, Scope::Region(region)) => Ok(region),
            (None, Scope::Station(station)) => Ok(station.village()),
        }
    }

    /// Parses the pagination cursor in the `next` parameter as a station code.
    pub(super) fn after_station(&self) -> Result<Option<StationCode>, Problem> {
        self.after(StationCode::parse)
    }

    /// The `next` cursor, converted by `parse`.
    pub(super) fn after<T>(&self, parse: impl FnOnce(&str) -> Option<T>) -> Result<Option<T>, Problem> {
        let wrong = || Problem::invalid_field("next", texts::cursor_wrong());
        self.one("next")?.map(|text| parse(text).ok_or_else(wrong)).transpose()
    }

    /// The `Link` header for the next page (RFC 8288). It keeps all other query parameters.
    pub(super) fn link_after(&self, next: &str) -> Option<HeaderValue> {
        let next = format!("next={}", utf8_percent_encode(next, NON_ALPHANUMERIC));
        let pairs = self.uri.query().unwrap_or_default().split('&');
        let kept = pairs.filter(|pair| !pair.is_empty() && !pair.starts_with("next="));
        let query: Vec<&str> = kept.chain([next.as_str()]).collect();
        HeaderValue::from_str(&format!("<{}?{}>; rel=\"next\"", self.uri.path(), query.join("&"))).ok()
    }

    /// Parses the read options. Consistency defaults to `local` on the `public` listener, and to `linearizable` on
    /// `officer`.
    pub(super) fn read_options(&self) -> Result<ReadOptions, Problem> {
        let max_age_ms = self.number("max_age_ms", 0, INTEGER_MAX)?;
        let min_index = self.number("min_index", 0, INTEGER_MAX)?;
        let consistency = match (self.one("consistency")?, max_age_ms) {
            (None, _) => match self.listener {
                Listener::Public | Listener::Ops => Consistency::Local,
                Listener::Officer => Consistency::Linearizable,
            },
            (Some("local"), _) => Consistency::Local,
            (Some("linearizable"), _) => Consistency::Linearizable,
            (Some("bounded"), Some(max_age_ms)) => Consistency::Bounded { max_age_ms },
            (Some("bounded"), None) => {
                return Err(Problem::invalid_field("max_age_ms", texts::max_age_missing()));
            }
            (Some(_), _) => {
                return Err(Problem::invalid_field("consistency", texts::consistency_unknown()));
            }
        };
        Ok(ReadOptions { consistency, min_index })
    }
}
