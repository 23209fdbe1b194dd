//! Maps cacheable public paths to their renderers.
//!
//! Cached JSON is identical to the response of the route with the same path, because both use the same function.

use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use api_reads::sirekap::SirekapFile;
use api_reads::standing::Outlet;
use bytes::Bytes;
use percent_encoding::percent_decode_str;
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};

use crate::page::{Kind, Page};
use crate::web::{self, Conditions, Subject, Target};

pub(super) const RESULTS: &str = "/api/v1/results/";

/// A cacheable resource.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Source {
    Html(Target),
    /// The results of a region as JSON.
    Json(ContestId, RegionCode),
    Sirekap(SirekapFile),
}

pub(super) struct SourceOutput {
    pub(super) subject: Subject,
    pub(super) version: u64,
    pub(super) page: Page,
}

impl Source {
    /// Parses a path. `None` if it is not cacheable.
    pub(super) fn parse(path: &str) -> Option<Self> {
        let Some(rest) = path.strip_prefix(RESULTS) else {
            let file = SirekapFile::parse(path).map(Self::Sirekap);
            return file.or_else(|| Target::parse(path).map(Self::Html));
        };
        let (contest, region) = rest.split_once('/')?;
        Some(Self::Json(ContestId::parse(contest)?, RegionCode::parse(region)?))
    }

    /// Whether the query string bypasses the cache. That is the case if it asks for fresher data, or for the second or
    /// a later page of a list.
    pub(super) fn bypasses_cache(self, query: Option<&str>) -> bool {
        let options: &[&str] = match self {
            Self::Json(..) => &["consistency", "min_index", "max_age_ms"],
            Self::Html(Target::Anomalies(..)) => &[web::AFTER],
            Self::Html(
                Target::Home
                | Target::Region(..)
                | Target::Station(_)
                | Target::Form(..)
                | Target::Seats(..)
                | Target::Embed(..)
                | Target::Screen(..)
                | Target::Picture(..)
                | Target::About
                | Target::Logo(_)
                | Target::Portrait(..),
            )
            | Self::Sirekap(_) => &[],
        };
        query.is_some_and(|query| has_parameter(query, options))
    }

    /// Whether this is one of the most popular pages: the home page or a national total.
    pub(super) fn is_most_popular(self) -> bool {
        match self {
            Self::Html(Target::Home) => true,
            Self::Html(Target::Region(_, region)) | Self::Json(_, region) => region == RegionCode::NATION,
            Self::Html(
                Target::Station(_)
                | Target::Form(..)
                | Target::Seats(..)
                | Target::Embed(..)
                | Target::Screen(..)
                | Target::Picture(..)
                | Target::Anomalies(..)
                | Target::About
                | Target::Logo(_)
                | Target::Portrait(..),
            )
            | Self::Sirekap(_) => false,
        }
    }

    /// Whether this is a page of a district, village or station. They are cheap, and too many to cache them all.
    pub(super) fn is_one_of_many(self) -> bool {
        let is_small = |region: RegionCode| region.level() >= Level::District;
        matches!(self, Self::Html(Target::Station(_) | Target::Form(..)))
            || matches!(self, Self::Html(Target::Region(_, region)) | Self::Json(_, region) if is_small(region))
    }

    /// Keeps only the fields of `conditions` that this page shows, so that a change to another field does not
    /// invalidate the page.
    pub(super) const fn relevant_conditions(self, conditions: Conditions) -> Conditions {
        let quiet = Conditions::quiet(0);
        match self {
            Self::Html(
                Target::Home
                | Target::Region(..)
                | Target::Station(_)
                | Target::Form(..)
                | Target::Seats(..)
                | Target::Embed(..)
                | Target::Screen(..),
            ) => conditions,
            Self::Html(Target::Anomalies(..) | Target::Picture(..) | Target::About) => {
                Conditions { next_poll_ms: quiet.next_poll_ms, ..conditions }
            }
            Self::Json(..) => Conditions { stale: quiet.stale, ..conditions },
            Self::Html(Target::Logo(_) | Target::Portrait(..)) | Self::Sirekap(_) => quiet,
        }
    }

    /// Renders the resource. `None` if it does not exist.
    pub(super) fn render(
        self,
        view: &dyn StateView,
        conditions: Conditions,
    ) -> Result<Option<SourceOutput>, ReadError> {
        match self {
            Self::Html(target) => {
                let Some(rendered) = web::render(view, target, conditions)? else { return Ok(None) };
                let version = version(view, rendered.subject)?;
                let page = match target.kind() {
                    kind if matches!(kind, Kind::Picture | Kind::Asset(_)) => {
                        Page::plain(kind, rendered.body)
                    }
                    kind => Page::compressed(kind, rendered.body),
                };
                Ok(Some(SourceOutput { subject: rendered.subject, version, page }))
            }
            Self::Json(contest, region) => {
                let Some(contest) = elections::find(view, &contest)? else { return Ok(None) };
                json(view, &contest, region, conditions)
            }
            Self::Sirekap(file) => sirekap(view, file),
        }
    }
}

/// Whether the query has a parameter with one of `names`, percent-encoded or not. Values and other parameters are
/// ignored.
pub fn has_parameter(query: &str, names: &[&str]) -> bool {
    let written = |pair: &str| {
        let name = pair.split('=').next().unwrap_or_default();
        names.iter().any(|known| percent_decode_str(name).eq(known.bytes()))
    };
    !names.is_empty() && query.split('&').any(written)
}

fn sirekap(view: &dyn StateView, file: SirekapFile) -> Result<Option<SourceOutput>, ReadError> {
    let Some(value) = file.read(view)? else { return Ok(None) };
    let subject = match file {
        SirekapFile::Options(_)
        | SirekapFile::HeadOptions(_)
        | SirekapFile::Regions(..)
        | SirekapFile::NationalConstituencies(_)
        | SirekapFile::Candidates { .. } => Subject::MasterData,
        SirekapFile::Results(contest, region)
        | SirekapFile::HeadResults(contest, region)
        | SirekapFile::Council(contest, region)
        | SirekapFile::Constituency(contest, region) => Subject::Region(contest, region),
        SirekapFile::Station(contest, station) | SirekapFile::HeadStation(contest, station) => {
            Subject::Form(contest, station)
        }
    };
    let page = Page::compressed(Kind::Json, Bytes::from(value.to_string()));
    Ok(Some(SourceOutput { subject, version: version(view, subject)?, page }))
}

fn json(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
    conditions: Conditions,
) -> Result<Option<SourceOutput>, ReadError> {
    let Some(mut results) = api_reads::results::read(view, Outlet::Results, contest, region)? else {
        return Ok(None);
    };
    results.next_poll_ms = conditions.next_poll_ms;
    let body = serde_json::to_vec(&results)
        .map_err(|error| ReadError::Store(format!("cannot serialize results: {error}")))?;
    let page = Page::compressed(Kind::Json, Bytes::from(body));
    let subject = Subject::Region(contest.id, region);
    Ok(Some(SourceOutput { subject, version: results.as_of.version, page }))
}

/// Counts the changes to the stored data of `subject`. A page is unchanged as long as this counter and the master data
/// are unchanged.
pub(super) fn version(view: &dyn StateView, subject: Subject) -> Result<u64, ReadError> {
    match subject {
        Subject::Nothing | Subject::MasterData => Ok(0),
        Subject::Region(contest, region) => {
            Ok(elections::aggregate(view, &contest, region)?.map_or(0, |aggregate| aggregate.version))
        }
        Subject::Form(contest, station) => {
            // The page also shows the station's other ballots, so the version adds up the event counts of all ballots.
            // Counts only grow, so any change raises the version.
            let mut version = view.complaint_counts(&contest, station)?.version();
            if version > 0 {
                let complaints = view.complaints(&contest, station)?;
                version += complaints.iter().map(|(_, one)| u64::from(one.text_state.number())).sum::<u64>();
            }
            for other in view.catalog().contests_in(station.village()) {
                let events = view.tally(&other.id, station)?.map_or(0, |tally| tally.events);
                version += u64::from(events);
            }
            Ok(version)
        }
    }
}

#[cfg(test)]
mod tests {
    use tally::command::{FormStep, Principal};
    use tally::complaint::{ComplaintKind, NewComplaint};

    use super::*;
    use api_reads::fixture::{Country, form, ppwp, station_codes};
    use api_reads::ports::Queries as _;

    #[test]
    fn cache_bypass_depends_on_query_parameter_names_not_values() {
        let results = Source::parse("/api/v1/results/ppwp/0").unwrap();
        for query in ["min_index=7", "x=1&consistency", "%6din_index=7", "max_age%5fms=1&", "&&min%5Findex"] {
            assert!(results.bypasses_cache(Some(query)), "{query}");
        }
        for query in
            ["", "x=%41", "%41=1", "x=min_index", "xmin_index=7", "min_index%00=7", "=consistency", "%=%"]
        {
            assert!(!results.bypasses_cache(Some(query)), "{query}");
        }
        assert!(
            !Source::parse("/ppwp/0").unwrap().bypasses_cache(Some("min_index=7")),
            "a page has no such options"
        );
    }

    #[test]
    fn complaint_invalidates_station_page_but_not_region_page() {
        let country = Country::new();
        let (contest, station) = (ppwp(), station_codes()[0]);
        country.report(station, form([100, 40, 27]));
        let versions = || {
            let view = country.local().unwrap();
            let subjects = [Subject::Form(contest, station), Subject::Region(contest, station.village())];
            subjects.map(|subject| version(&*view, subject).unwrap())
        };
        let [page, village] = versions();
        let complaint = NewComplaint {
            kind: ComplaintKind::Other,
            field: None,
            read: None,
            text: "<b>foto</b>".to_owned(),
        };
        country.accept(Principal::Public, FormStep::Complain { revision: 1, complaint }.on(contest, station));
        assert_eq!(versions(), [page + 1, village]);
        let view = country.local().unwrap();
        let target = Source::Html(Target::Form(station, contest));
        let made = target.render(&*view, Conditions::quiet(0)).unwrap().unwrap();
        let text = String::from_utf8(made.page.body().to_vec()).unwrap();
        assert!(text.contains("Laporan 1: Lainnya") && text.contains("sebelum disetujui petugas"), "{text}");
    }
}
