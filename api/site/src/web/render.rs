//! Renders the page that a [`Target`] names, and reports which data it depends on.

use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use api_reads::standing::{Outlet, Standing};
use askama::Template;
use bytes::Bytes;
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::organiser::Image;
use tally::region::{RegionCode, StationCode};

use super::frame::Conditions;
use super::navigation::{default_contest, latest_contest, top};
use super::summary::Summary;
use super::target::Target;
use super::{about, anomalies, form, notice, picture, region, seats, sharing};

/// The data that a page depends on, used for cache invalidation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Subject {
    /// No particular data, for example while no contest is defined.
    Nothing,
    /// The page depends on regions, stations and contests, but not on any form.
    MasterData,
    Region(ContestId, RegionCode),
    Form(ContestId, StationCode),
}

#[derive(Clone, Debug)]
pub struct PageOutput {
    /// The data that the page depends on.
    pub subject: Subject,
    /// The page's HTML, or the bytes of an image.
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
                let body = notice::nothing_open(view.organiser()?, &super::closed::links(view)?);
                return Ok(Some(PageOutput { subject: Subject::MasterData, body }));
            };
            let contest = elections::covering(view, contest, RegionCode::NATION);
            region_page(view, contest, top(view, contest), conditions)
        }
        Target::Region(id, region) => match elections::find(view, &id)? {
            // An election without parties has no sums across constituencies. Show the result of the constituency that
            // covers this region instead.
            Some(contest) if contest.options.is_empty() => {
                region_page(view, elections::narrowed(view, &contest, region), region, conditions)
            }
            Some(contest) => region_page(view, &contest, region, conditions),
            None => Ok(None),
        },
        Target::Station(station) => match latest_contest(view, station.village())? {
            Some(contest) => form_page(view, contest, station, conditions),
            None => Ok(None),
        },
        Target::Anomalies(id, region) => anomalies_page(view, id, region, None, conditions),
        Target::Seats(id, region) => {
            output(Subject::Region(id, region), seats::render(view, id, region, conditions)?)
        }
        Target::Embed(id, code) => shared(view, Outlet::Embed, (id, code), conditions, |summary| {
            html(&sharing::EmbedPage::of(summary))
        }),
        Target::Screen(id, code) => shared(view, Outlet::Television, (id, code), conditions, |summary| {
            html(&sharing::ScreenPage::of(summary))
        }),
        Target::Picture(id, code) => {
            shared(view, Outlet::Picture, (id, code), conditions, |summary| picture::png(&summary))
        }
        Target::About => output(Subject::MasterData, Some(about::page(view, conditions)?)),
        Target::Logo(id) => Ok(image(view.organiser()?.logo.iter(), id)),
        Target::Portrait(contest, id) => {
            Ok(image(view.profiles(&contest)?.iter().filter_map(|profile| profile.portrait.as_ref()), id))
        }
        Target::Form(station, id) => match elections::find(view, &id)? {
            Some(contest) => {
                form_page(view, elections::narrowed(view, &contest, station.village()), station, conditions)
            }
            None => Ok(None),
        },
    }
}

fn image<'a>(mut stored: impl Iterator<Item = &'a Image>, id: [u8; 16]) -> Option<PageOutput> {
    let image = stored.find(|image| image.id == id)?;
    Some(PageOutput { subject: Subject::MasterData, body: Bytes::copy_from_slice(&image.bytes) })
}

/// Renders a region's result for use outside the site.
fn shared(
    view: &dyn StateView,
    outlet: Outlet,
    (id, code): (ContestId, RegionCode),
    conditions: Conditions,
    render: impl FnOnce(Summary) -> Result<Bytes, ReadError>,
) -> Result<Option<PageOutput>, ReadError> {
    let Some(contest) = elections::find(view, &id)? else { return Ok(None) };
    let contest =
        if contest.options.is_empty() { elections::narrowed(view, &contest, code) } else { &contest };
    let Some(standing) = Standing::read(view, outlet, contest, code)? else { return Ok(None) };
    let body = render(Summary::of(view, &standing, conditions))?;
    Ok(Some(PageOutput { subject: Subject::Region(contest.id, code), body }))
}

fn region_page(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
    conditions: Conditions,
) -> Result<Option<PageOutput>, ReadError> {
    output(Subject::Region(contest.id, region), region::render(view, contest, region, conditions)?)
}

/// Renders a page of a region's flagged and held forms. `after` is the last station of the previous page.
pub(super) fn anomalies_page(
    view: &dyn StateView,
    id: ContestId,
    region: RegionCode,
    after: Option<StationCode>,
    conditions: Conditions,
) -> Result<Option<PageOutput>, ReadError> {
    let Some(contest) = elections::find(view, &id)? else { return Ok(None) };
    output(Subject::Region(contest.id, region), anomalies::render(view, &contest, region, after, conditions)?)
}

fn form_page(
    view: &dyn StateView,
    contest: &Contest,
    station: StationCode,
    conditions: Conditions,
) -> Result<Option<PageOutput>, ReadError> {
    output(Subject::Form(contest.id, station), form::render(view, contest, station, conditions)?)
}

fn output(subject: Subject, page: Option<impl Template>) -> Result<Option<PageOutput>, ReadError> {
    page.map(|page| Ok(PageOutput { subject, body: html(&page)? })).transpose()
}

pub(super) fn html(page: &impl Template) -> Result<Bytes, ReadError> {
    page.render().map(Bytes::from).map_err(|error| ReadError::Store(format!("page not rendered: {error}")))
}
