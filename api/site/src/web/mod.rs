//! The public HTML pages, in Indonesian. They are rendered on the server and work without JavaScript.
//!
//! A page is rendered from one view and is identical on all nodes at the same log index. Templates escape all external
//! input. No page refers to another host.

mod about;
mod amendments;
mod anomalies;
mod assets;
mod canvas;
mod children;
mod comparison;
mod complaints;
pub mod console;
mod datetime;
mod docs;
mod embedded;
pub mod entry;
mod form;
mod frame;
mod headline;
mod hemicycle;
mod kiosk;
mod labels;
pub mod lapor;
mod navigation;
mod notice;
mod number;
mod options;
mod pages;
pub mod paper;
mod picture;
mod proof;
mod receipt;
mod region;
mod seal;
mod search;
mod seats;
mod sharing;
mod specimen;
mod stand_in;
mod status;
mod target;
mod tiles;
mod trend;
mod verify;

#[cfg(test)]
mod tests;

use api_contract::dto::catalog::default_rank;
use api_contract::dto::text::parse_time;
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use askama::Template;
use bytes::Bytes;
use tally::complaint::{ComplaintKind, ComplaintVerdict};
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode, StationCode};
use tally::station::{EventKind, TallyState};

pub(crate) use amendments::disqualifications;
pub(crate) use assets::PublicFile;
pub use frame::Conditions;
pub use notice::{NOT_FOUND, UNAVAILABLE};
pub(crate) use number::percent;
pub(crate) use pages::refusal_status;
pub use pages::{asset_routes, not_found, nowhere, public_pages};
pub use specimen::specimen;
pub use stand_in::StandIn;
pub use target::Target;

/// URLs of the back office's assets.
#[derive(Clone, Copy, Debug)]
pub struct DeskAssets {
    /// Style sheets.
    pub styles: [&'static str; 3],
    /// The script.
    pub script: &'static str,
    /// The icon.
    pub icon: &'static str,
}

impl DeskAssets {
    /// The URLs of this release.
    pub fn current() -> Self {
        let styles =
            [&assets::STYLE, &assets::DESK_STYLE, &assets::DETAIL_STYLE].map(|asset| asset.address.as_str());
        Self { styles, script: &assets::DESK_SCRIPT.address, icon: &assets::ICON.address }
    }
}

/// The paths of all static assets.
pub fn asset_paths() -> Vec<&'static str> {
    assets::all().into_iter().map(|asset| asset.path).collect()
}

/// The static asset at `path`.
pub(crate) fn public_file(path: &str) -> Option<&'static PublicFile> {
    assets::PUBLIC_FILES.iter().find(|file| file.path == path)
}

/// The Indonesian label for a complaint kind's API name.
pub fn complaint_words(name: &str) -> &'static str {
    ComplaintKind::parse(name).map_or("", complaints::kind_words)
}

/// The Indonesian label for a verdict's API name.
pub fn verdict_words(name: &str) -> &'static str {
    ComplaintVerdict::parse(name).map_or("", complaints::verdict_words)
}

/// The Indonesian label for a form state's API name.
pub fn state_words(name: &str) -> &'static str {
    if name == "withdrawn" {
        return "Ditarik";
    }
    labels::state(TallyState::ALL.into_iter().find(|state| state.name() == name))
}

/// The Indonesian label for the children of a region at `level`.
pub(crate) const fn children_words(level: Level) -> &'static str {
    labels::children(level)
}

/// The pagination parameter. Its value is the station to continue after.
pub(crate) const AFTER: &str = "sesudah";

/// The Indonesian label for a level's API name.
pub fn level_words(name: &str) -> &'static str {
    Level::ALL.into_iter().find(|level| level.name() == name).map_or("", labels::level)
}

/// The Indonesian label for an event's API name.
pub fn event_words(name: &str) -> &'static str {
    EventKind::ALL.into_iter().find(|kind| kind.name() == name).map_or("", labels::event)
}

/// Formats an API timestamp in the time zone of a region or station.
pub fn when(time: &str, place: &str) -> String {
    let region = StationCode::parse(place).map(StationCode::village).or_else(|| RegionCode::parse(place));
    let zone = datetime::Zone::of(region.unwrap_or(RegionCode::NATION));
    parse_time(time).map_or_else(|| time.to_owned(), |time| datetime::format(time, zone))
}

/// The data that a page depends on, used for cache invalidation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Subject {
    /// No particular data, for example while no contest is defined.
    Nothing,
    /// Regions, stations and contests; no form.
    MasterData,
    /// Sums of a region.
    Region(ContestId, RegionCode),
    /// The form of a station.
    Form(ContestId, StationCode),
}

/// A rendered page.
#[derive(Clone, Debug)]
pub struct PageOutput {
    /// The data that it depends on.
    pub subject: Subject,
    /// The HTML, or the picture.
    pub body: Bytes,
}

/// Renders a page. `None` if it does not exist.
pub fn render(
    view: &dyn StateView,
    target: Target,
    conditions: Conditions,
) -> Result<Option<PageOutput>, ReadError> {
    match target {
        Target::Home => {
            let Some(contest) = default_contest(view, RegionCode::NATION) else {
                let body = notice::NOTHING_YET.clone();
                return Ok(Some(PageOutput { subject: Subject::Nothing, body }));
            };
            let contest = elections::covering(view, contest, RegionCode::NATION);
            region_page(view, contest, contest.region(), conditions)
        }
        Target::Region(id, region) => match elections::find(view, &id)? {
            // An election without parties has votes only within a constituency.
            Some(contest) if contest.options.is_empty() => {
                region_page(view, elections::narrowed(view, &contest, region), region, conditions)
            }
            Some(contest) => region_page(view, &contest, region, conditions),
            None => Ok(None),
        },
        Target::Station(station) => match default_contest(view, station.village()) {
            Some(contest) => form_page(view, contest, station, conditions),
            None => Ok(None),
        },
        Target::Anomalies(id, region) => match elections::find(view, &id)? {
            Some(contest) => anomalies_page(view, &contest, (region, None), conditions),
            None => Ok(None),
        },
        Target::Seats(id, region) => {
            let page = seats::render(view, id, region, conditions)?;
            page.map(|page| rendered(Subject::Region(id, region), &page)).transpose()
        }
        Target::Embed(id, code) | Target::Screen(id, code) | Target::Picture(id, code) => {
            let Some(contest) = elections::find(view, &id)? else { return Ok(None) };
            let contest =
                if contest.options.is_empty() { elections::narrowed(view, &contest, code) } else { &contest };
            let subject = Subject::Region(contest.id, code);
            match region::render(view, contest, code, conditions)? {
                Some(page) if matches!(target, Target::Picture(..)) => {
                    Ok(Some(PageOutput { subject, body: picture::png(&page)? }))
                }
                Some(page) if matches!(target, Target::Screen(..)) => {
                    rendered(subject, &sharing::ScreenPage::of(page)).map(Some)
                }
                Some(page) => rendered(subject, &sharing::EmbedPage::of(page, code)).map(Some),
                None => Ok(None),
            }
        }
        Target::About => rendered(Subject::MasterData, &about::page(conditions)).map(Some),
        Target::Form(station, id) => match elections::find(view, &id)? {
            Some(contest) => {
                form_page(view, elections::narrowed(view, &contest, station.village()), station, conditions)
            }
            None => Ok(None),
        },
    }
}

fn default_contest(view: &dyn StateView, region: RegionCode) -> Option<&Contest> {
    let contests = view.catalog().contests_in(region).into_iter().map(AsRef::as_ref);
    contests.min_by_key(|contest: &&Contest| default_rank(contest.region(), &contest.kind))
}

fn region_page(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
    conditions: Conditions,
) -> Result<Option<PageOutput>, ReadError> {
    let page = region::render(view, contest, region, conditions)?;
    page.map(|page| rendered(Subject::Region(contest.id, region), &page)).transpose()
}

/// Renders a region's flagged and held forms, starting after a station.
fn anomalies_page(
    view: &dyn StateView,
    contest: &Contest,
    (region, after): (RegionCode, Option<StationCode>),
    conditions: Conditions,
) -> Result<Option<PageOutput>, ReadError> {
    let page = anomalies::render(view, contest, (region, after), conditions)?;
    page.map(|page| rendered(Subject::Region(contest.id, region), &page)).transpose()
}

fn form_page(
    view: &dyn StateView,
    contest: &Contest,
    station: StationCode,
    conditions: Conditions,
) -> Result<Option<PageOutput>, ReadError> {
    let page = form::render(view, contest, station, conditions)?;
    page.map(|page| rendered(Subject::Form(contest.id, station), &page)).transpose()
}

fn rendered(subject: Subject, page: &impl Template) -> Result<PageOutput, ReadError> {
    let body = page.render().map_err(|error| ReadError::Store(format!("page not rendered: {error}")))?;
    Ok(PageOutput { subject, body: Bytes::from(body) })
}
