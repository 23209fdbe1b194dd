//! A region's page: progress, a bar per option, and a table of its children.
//!
//! It shows the numbers of `/api/v1/results`, read from one view, so its totals equal the sums of its table's rows.

use std::sync::Arc;

use api_contract::ballot;
use api_contract::dto::results::{self, ResultsPage};
use api_contract::dto::text::{grouped, parse_time};
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use askama::Template;
use tally::amendment::Subject;
use tally::contest::Contest;
use tally::election::Constituency;
use tally::ids::{ContestId, LogTime};
use tally::region::{Level, RegionCode};
use tally::shares::{Ratio, Shares};

use super::amendments::{self, Entry};
use super::children::{self, Child};
use super::comparison::{self, Comparison};
use super::datetime::{self, Zone};
use super::frame::{Conditions, Frame};
use super::headline::{self, Axis, Goal, Headline};
use super::navigation::{self, Choice, Step};
use super::number::Share;
use super::options::{self, COLUMNS_MAX, List, OptionLine, votes_sum};
use super::tiles::{self, TileMap};
use super::{labels, preview, seats};
use api_contract::labels::labels;
use api_contract::limits::WORKBOOK_STATIONS_MAX;

/// Maximum number of constituencies listed; the DPR has 84. If a region has more, its page lists none, and visitors
/// must pick a smaller region.
const CONSTITUENCIES_MAX: usize = 100;

#[derive(Template)]
#[template(path = "region.html")]
pub(super) struct RegionPage {
    pub(super) frame: Frame,
    pub(super) contest: ContestId,
    code: RegionCode,
    pub(super) stations: u64,
    /// URL of the trend page.
    trend: Option<String>,
    comparison: Option<Comparison>,
    pub(super) contest_name: String,
    choices: Vec<Choice>,
    /// The breadcrumbs.
    above: Vec<Step>,
    pub(super) name: String,
    level: Option<&'static str>,
    pub(super) state_time: String,
    pub(super) version: String,
    index: String,
    pub(super) progress: Progress,
    pub(super) options: Vec<OptionLine>,
    pub(super) headline: Option<Headline>,
    pub(super) axis: Axis,
    has_candidates: bool,
    /// Name and URL of each constituency.
    constituencies: Vec<(String, String)>,
    /// URL of the seat estimate.
    seats: Option<String>,
    sums: Vec<SumLine>,
    columns: Vec<Column>,
    pub(super) long_ballot: bool,
    children_word: &'static str,
    children: Vec<Child>,
    children_are_stations: bool,
    map: Option<TileMap>,
    /// URL of the list of flagged forms.
    anomalies: String,
    files: Vec<FileLink>,
    /// Name and URL of each withdrawn station.
    withdrawn: Vec<(String, String)>,
    amendments: Vec<Entry>,
}

struct FileLink {
    address: String,
    name: &'static str,
    what: &'static str,
}

pub(super) struct Progress {
    reported: String,
    stations: String,
    pub(super) percent: String,
    length: String,
    held: Option<String>,
    flagged: Option<String>,
    partial: Option<String>,
    certified: Option<String>,
}

/// A line with a total, shown together with the votes per option.
struct SumLine {
    name: &'static str,
    count: String,
    share: Option<String>,
    /// The number of forms used to compute `share`. `None` if all counted forms are used.
    forms: Option<String>,
}

/// One option's column in the table.
struct Column {
    number: String,
    name: String,
}

/// Renders the page of a region in a contest. `None` if there is no such region, or the contest is not held there.
pub(super) fn render(
    view: &dyn StateView,
    contest: &Contest,
    code: RegionCode,
    conditions: Conditions,
) -> Result<Option<RegionPage>, ReadError> {
    let Some(page) = api_reads::results::read(view, contest, code)? else {
        return Ok(None);
    };
    let mut above = navigation::steps(view, contest, code)?;
    let choices = navigation::choices(view, contest, code, |other| navigation::region_address(other, code));
    let parts = view.catalog().election(&contest.id).map(|election| election.constituencies_in(code));
    let lists = running_lists(contest, parts);
    let long_ballot = contest.options.len() > COLUMNS_MAX;
    let axis = headline::axis(&lists, &page, goal(view, contest, code)?, long_ballot);
    let (options, progress) = (options::lines(&lists, &page.totals, axis.scale), progress(&page.progress));
    // A region may have several constituencies. A page that shows only one of them must not look like the result of the
    // whole region.
    let whole = elections::covering(view, contest, code);
    let partial = parts.is_none() && whole.id != contest.id;
    if !partial {
        above.pop();
    }
    let (contest_name, name) = if partial && code.contains(contest.region()) {
        (whole.name.clone(), contest.name.clone())
    } else {
        (contest.name.clone(), page.region.name.clone())
    };
    let level =
        partial.then_some("Daerah pemilihan").or_else(|| code.parent().map(|_| labels::level(code.level())));
    let time = page.as_of.at.as_deref().and_then(parse_time).unwrap_or(LogTime(0));
    let mut rendered = RegionPage {
        contest: contest.id,
        code,
        stations: page.progress.stations,
        trend: navigation::trend_address(view, contest, code)
            .filter(|_| !partial || whole.options.is_empty()),
        comparison: if partial { None } else { comparison::read(view, contest, code, &options)? },
        frame: frame(view, contest, &page, code, conditions)?,
        contest_name,
        choices,
        above,
        level,
        state_time: datetime::format(time, Zone::of(code)),
        version: grouped(page.as_of.version),
        index: grouped(page.as_of.index),
        headline: headline::headline(&lists, &page.totals, &progress.percent),
        axis,
        progress,
        has_candidates: options.iter().any(|line| !line.candidates.is_empty()),
        options,
        constituencies: constituencies(parts.unwrap_or_default()),
        seats: seats::address(view, contest, code)?,
        sums: sum_lines(&page, api_reads::shares::read(view, &contest.id, code)?),
        columns: columns(contest),
        long_ballot,
        children_word: labels::children(code.level()),
        children_are_stations: code.level() == Level::Village,
        children: children::rows(view, &page, contest, &lists),
        map: tiles::map(&page, if view.maps_leaders() { &lists } else { &[] }).filter(|_| !partial),
        anomalies: format!("/janggal/{}/{code}", contest.id),
        files: files(contest, &page),
        withdrawn: amendments::withdrawn_stations(view, code)?,
        amendments: history(view, contest, code)?,
        name,
    };
    let picture = format!("{}/gambar/{}/{code}.png?v={}", view.site_url(), contest.id, rendered.frame.index);
    rendered.frame.preview = Some(preview::of(&rendered.options, &rendered.progress.percent, &picture));
    Ok(Some(rendered))
}

/// The vote share (majority or threshold) to mark on the bars. `None` if the page shows only part of the result.
fn goal(view: &dyn StateView, contest: &Contest, code: RegionCode) -> Result<Option<Goal>, ReadError> {
    let Some(election) = view.catalog().election(&contest.id) else {
        let is_national = code == RegionCode::NATION && contest.region() == code;
        return Ok((contest.kind == "ppwp" && is_national).then_some(Goal::Majority));
    };
    let threshold =
        api_reads::seats::council(view, election, code)?.map(|seats| seats.plan.threshold_basis_points);
    Ok(threshold.filter(|threshold| *threshold > 0).map(Goal::Threshold))
}

/// A contest's parties or candidates. If `parts` lists constituencies, only the parties that run in one of them.
fn running_lists<'c>(contest: &'c Contest, parts: Option<&[Arc<Constituency>]>) -> Vec<List<'c>> {
    let mut lists = options::lists(contest);
    if let Some(parts) = parts {
        lists.retain(|list| parts.iter().any(|part| part.has_party(list.head.position)));
    }
    lists
}

fn frame(
    view: &dyn StateView,
    contest: &Contest,
    page: &ResultsPage,
    code: RegionCode,
    conditions: Conditions,
) -> Result<Frame, ReadError> {
    Ok(Frame {
        next_poll_ms: conditions.next_poll_ms,
        data_address: Some(format!("/api/v1/results/{}/{code}", contest.id)),
        index: page.as_of.index,
        notices: amendments::notices(view, contest, code)?,
        ..Frame::new(format!("{} \u{2013} {}", page.region.name, contest.name), conditions)
    })
}

/// The region's amendments. A page that covers the whole contest also gets the contest's amendments.
fn history(view: &dyn StateView, contest: &Contest, code: RegionCode) -> Result<Vec<Entry>, ReadError> {
    let whole = code.contains(contest.region()).then_some(Subject::Contest(contest.id));
    let subjects: Vec<Subject> = whole.into_iter().chain([Subject::Region(code)]).collect();
    amendments::entries(view, &subjects, &code.to_string())
}

fn constituencies(parts: &[Arc<Constituency>]) -> Vec<(String, String)> {
    let listed = if parts.len() > CONSTITUENCIES_MAX { &[] } else { parts };
    let contests = listed.iter().map(|part| &part.contest);
    contests.map(|part| (part.name.clone(), navigation::region_address(part, part.region()))).collect()
}

fn files(contest: &Contest, page: &ResultsPage) -> Vec<FileLink> {
    const FILES: [(&str, &str, &str); 6] = [
        ("people.xlsx", "Excel", "satu baris tiap TPS"),
        ("people.csv", "CSV titik koma", "untuk Excel Indonesia"),
        ("csv", "CSV koma", "untuk program"),
        ("json", "JSON", "satu entri tiap TPS"),
        ("pdf", "PDF", "untuk dicetak"),
        ("cdf.json", "NIST CDF", "SP 1500-100"),
    ];
    let offered = |ending: &str| ending != "people.xlsx" || page.progress.stations <= WORKBOOK_STATIONS_MAX;
    let files = FILES.into_iter().filter(|(ending, ..)| offered(ending));
    let link = |(ending, name, what): (&str, &'static str, &'static str)| FileLink {
        address: format!("/api/v1/exports/{}/{}.{ending}", contest.id, page.region.code),
        name,
        what,
    };
    files.map(link).collect()
}

fn progress(progress: &results::Progress) -> Progress {
    let share = Share::of_progress(progress.reported, progress.stations);
    let some = |count: u64| (count > 0).then(|| grouped(count));
    Progress {
        reported: grouped(progress.reported),
        stations: grouped(progress.stations),
        percent: share.map_or_else(|| "\u{2013}".to_owned(), Share::text),
        length: share.map_or_else(|| "0%".to_owned(), Share::length),
        held: some(progress.held),
        flagged: some(progress.flagged),
        partial: some(progress.partial),
        certified: some(progress.certified),
    }
}

fn sum_lines(ResultsPage { totals, progress, .. }: &ResultsPage, shares: Shares) -> Vec<SumLine> {
    let counted = progress.reported.saturating_sub(progress.held);
    let line = |name, count, Ratio { forms, part, whole }| {
        let share = Share::of(part, whole).map(Share::text);
        let forms = share.as_ref().filter(|_| forms < counted).map(|_| grouped(forms));
        SumLine { name, count: grouped(count), share, forms }
    };
    let (plain, void) = (Ratio::default(), totals.votes.sum().saturating_sub(votes_sum(totals)));
    let mut lines = vec![line("Suara sah", totals.valid, plain)];
    lines.extend((void > 0).then(|| line("Suara yang kemudian dibatalkan", void, plain)));
    lines.extend([
        line("Suara tidak sah", totals.invalid, shares.invalid),
        line("Jumlah suara", totals.total, plain),
        line("Pengguna hak pilih", totals.turnout, shares.turnout),
        line("Pemilih dalam DPT", totals.registered, plain),
    ]);
    lines
}

fn columns(contest: &Contest) -> Vec<Column> {
    if contest.options.len() > COLUMNS_MAX {
        return Vec::new();
    }
    let (choices, labels) = (ballot::ballot(&contest.options).into_iter(), labels(&contest.options));
    let name = |position: usize| Some(labels.get(position)?.short_name.clone());
    choices
        .filter_map(|choice| Some(Column { number: choice.number(), name: name(choice.position)? }))
        .collect()
}
