//! A region's page: progress, a bar per option, and a table of its children.

use std::sync::Arc;

use api_contract::dto::seats::SeatsPage;
use api_contract::dto::text::grouped;
use api_contract::limits::WORKBOOK_STATIONS_MAX;
use api_reads::closed::ContestView;
use api_reads::ports::{ReadError, StateView};
use api_reads::standing::{BallotLine, Figure, Outlet, Phrase, Progress, Standing};
use askama::Template;
use tally::amendment::Subject;
use tally::contest::Contest;
use tally::election::Constituency;
use tally::region::{Level, RegionCode};

use super::amendments::{self, Entry};
use super::children::{self, ChildRow};
use super::closed;
use super::comparison::{self, Comparison};
use super::frame::{Conditions, Frame};
use super::hemicycle::Hemicycle;
use super::navigation::{self, Choice, Step};
use super::number::Share;
use super::summary::Summary;
use super::tiles::{self, TileMap};
use super::{labels, seats};

/// Maximum number of constituencies listed; the DPR has 84. If a region has more, its page lists none, and visitors
/// must pick a smaller region.
const CONSTITUENCIES_MAX: usize = 100;
/// A longer list of constituencies is folded.
const OPEN_CONSTITUENCIES_MAX: usize = 12;
/// The height that an iframe needs on a phone: for its texts, and for each bar. It scrolls beyond the maximum.
const EMBED_TEXT_PIXELS: usize = 500;
const EMBED_BAR_PIXELS: usize = 82;
const EMBED_PIXELS_MAX: usize = 1_000;

#[derive(Template)]
#[template(path = "region.html")]
pub(super) struct RegionPage {
    frame: Frame,
    region: Summary,
    /// The last breadcrumb.
    name: String,
    /// URL of the trend page.
    trend: Option<String>,
    comparison: Option<Comparison>,
    /// The address of the list of closed contests, if there are any.
    closed: Option<&'static str>,
    choices: Vec<Choice>,
    /// The breadcrumbs.
    above: Vec<Step>,
    level: Option<&'static str>,
    /// Whether the page covers its whole contest.
    is_top: bool,
    /// The length of the progress bar.
    meter: String,
    marks: Vec<Mark>,
    has_candidates: bool,
    /// Name and URL of each constituency, and its seats if the page has a hemicycle.
    constituencies: Vec<(String, String, Option<u32>)>,
    hemicycle: Option<Hemicycle>,
    /// URL of the seat estimate, unless the page shows it.
    seats: Option<String>,
    figures: Vec<Figure>,
    columns: Vec<BallotLine>,
    children_word: &'static str,
    children: Vec<ChildRow>,
    children_are_stations: bool,
    map: Option<TileMap>,
    files: Vec<FileLink>,
    /// The HTML that embeds the result in another site.
    snippet: String,
    /// Name and URL of each withdrawn station.
    withdrawn: Vec<(String, String)>,
    amendments: Vec<Entry>,
}

struct FileLink {
    address: String,
    name: &'static str,
    what: &'static str,
}

/// A number of forms in some state, below the progress bar.
struct Mark {
    class: &'static str,
    text: String,
    /// Whether the mark links to the list of flagged and held forms.
    is_listed: bool,
}

/// Renders the page of a region in a contest. `None` if there is no such region, or the contest is not held there.
pub(super) fn render(
    view: &dyn StateView,
    contest: &Contest,
    code: RegionCode,
    conditions: Conditions,
) -> Result<Option<RegionPage>, ReadError> {
    let view = &*ContestView::of(view, contest);
    let Some(standing) = Standing::read(view, Outlet::Page, contest, code)? else { return Ok(None) };
    let region = Summary::of(view, &standing, conditions);
    let is_whole = !region.is_one_of_several;
    let mut above = navigation::trail(view, contest, code)?;
    if is_whole {
        above.pop();
    }
    let has_own_trend = is_whole || api_reads::elections::covering(view, contest, code).options.is_empty();
    let top = navigation::top(view, contest);
    let is_top = code.contains(top);
    let level = (!is_top).then(|| labels::level(code.level()));
    let estimate = estimate(view, &standing)?;
    let option_labels: Vec<_> =
        estimate.iter().flat_map(|_| standing.lines()).map(|line| line.label.clone()).collect();
    let hemicycle = estimate.as_ref().and_then(|estimate| Hemicycle::of(estimate, &option_labels));
    let constituencies = constituencies(
        standing.constituencies().unwrap_or_default(),
        estimate.as_ref().filter(|_| hemicycle.is_some()),
    );
    let seats = if hemicycle.is_some() { None } else { seats::address(view, contest, code)? };
    Ok(Some(RegionPage {
        frame: region.frame.clone(),
        name: region.name.clone(),
        trend: navigation::trend_address(view, contest, code).filter(|_| has_own_trend),
        comparison: if is_whole { comparison::read(view, contest, code, &region.options)? } else { None },
        choices: navigation::choices(view, contest, code, |other| navigation::region_address(other, code)),
        above,
        level: if is_whole { level } else { Some("Daerah pemilihan") },
        is_top: is_top && is_whole,
        meter: standing.progress().share().map_or_else(|| "0%".to_owned(), Share::length),
        marks: marks(standing.progress(), contest),
        has_candidates: region.options.iter().any(|line| !line.candidates.is_empty()),
        constituencies,
        hemicycle,
        seats,
        figures: standing.count().figures(),
        columns: children::columns(&standing).to_vec(),
        children_word: labels::children(code.level()),
        children_are_stations: code.level() == Level::Village,
        children: children::rows(view, &standing),
        map: tiles::map(&standing, top, view.maps_leaders()).filter(|_| is_whole),
        files: files(&standing),
        snippet: snippet(&view.site_url(), &region),
        withdrawn: amendments::withdrawn_stations(view, code)?,
        amendments: history(view, contest, code)?,
        closed: closed::has_any(view).then_some("/tentang#sebelumnya"),
        region,
    }))
}

/// The region's amendments. A page that covers the whole contest also gets the contest's amendments.
fn history(view: &dyn StateView, contest: &Contest, code: RegionCode) -> Result<Vec<Entry>, ReadError> {
    let whole = code.contains(contest.region()).then_some(Subject::Contest(contest.id));
    let subjects: Vec<Subject> = whole.into_iter().chain([Subject::Region(code)]).collect();
    amendments::entries(view, &subjects, &code.to_string())
}

/// The seats of the council that exactly this region elects. `None` if the estimate lacks a constituency: only the page
/// of the seats explains that.
fn estimate(view: &dyn StateView, standing: &Standing) -> Result<Option<SeatsPage>, ReadError> {
    let is_listed = standing.constituencies().is_some_and(|parts| parts.len() <= CONSTITUENCIES_MAX);
    if !is_listed {
        return Ok(None);
    }
    let estimate = api_reads::seats::read_brief(view, standing.contest().id, standing.code())?;
    Ok(estimate.filter(|estimate| estimate.missing.is_empty()))
}

fn constituencies(
    parts: &[Arc<Constituency>],
    estimate: Option<&SeatsPage>,
) -> Vec<(String, String, Option<u32>)> {
    let listed = if parts.len() > CONSTITUENCIES_MAX { &[] } else { parts };
    let line = |part: &Contest| {
        let own =
            estimate.and_then(|all| all.constituencies.iter().find(|one| one.contest == part.id.as_str()));
        (part.name.clone(), navigation::region_address(part, part.region()), own.map(|own| own.seats))
    };
    listed.iter().map(|part| line(&part.contest)).collect()
}

fn snippet(site_url: &str, region: &Summary) -> String {
    let height = (EMBED_TEXT_PIXELS + EMBED_BAR_PIXELS * region.options.len()).min(EMBED_PIXELS_MAX);
    let source = format!("{site_url}/sisip{}", region.address);
    format!("<iframe src=\"{source}\" title=\"Hasil sementara\" width=\"100%\" height=\"{height}\"></iframe>")
}

fn files(standing: &Standing) -> Vec<FileLink> {
    const FILES: [(&str, &str, &str); 6] = [
        ("people.xlsx", "Excel", "satu baris tiap TPS"),
        ("people.csv", "CSV titik koma", "untuk Excel Indonesia"),
        ("csv", "CSV koma", "untuk program"),
        ("json", "JSON", "satu entri tiap TPS"),
        ("pdf", "PDF", "untuk dicetak"),
        ("cdf.json", "NIST CDF", "SP 1500-100"),
    ];
    let fits_workbook = standing.progress().stations() <= WORKBOOK_STATIONS_MAX;
    let files = FILES.into_iter().filter(|(ending, ..)| *ending != "people.xlsx" || fits_workbook);
    let link = |(ending, name, what): (&str, &'static str, &'static str)| FileLink {
        address: format!("/api/v1/exports/{}/{}.{ending}", standing.contest().id, standing.code()),
        name,
        what,
    };
    files.map(link).collect()
}

fn marks(progress: &Progress, contest: &Contest) -> Vec<Mark> {
    // Without held forms, the missing ones are plainly the rest.
    let missing = if progress.held() > 0 { progress.missing() } else { 0 };
    let marks = [
        (progress.held(), "ditahan, tidak dijumlahkan", "mark held", true),
        (missing, "belum masuk", "mark", false),
        (progress.flagged(), "ditandai", "mark flagged", true),
        (
            progress.partial(),
            if contest.status.short_form { "formulir ringkas" } else { "belum lengkap" },
            "mark",
            false,
        ),
        (progress.certified(), "disahkan", "mark certified", false),
    ];
    let mark = |(count, words, class, is_listed): (u64, &str, &'static str, bool)| {
        (count > 0).then(|| Mark { class, text: format!("{} {words}", grouped(count)), is_listed })
    };
    marks.into_iter().filter_map(mark).collect()
}
