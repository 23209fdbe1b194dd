//! The table of a region's direct children.
//!
//! Rows are in code order and include children without forms, so that gaps are visible.

use api_contract::ballot::ballot;
use api_contract::dto::results::{ResultChild, ResultRegionLine, ResultStationLine, ResultsPage, Totals};
use api_contract::dto::text::grouped;
use api_contract::words::count_kind_label;
use api_reads::elections;
use api_reads::ports::StateView;
use tally::contest::Contest;
use tally::region::RegionCode;
use tally::station::TallyState;

use super::labels;
use super::number::{Share, percent};
use super::options::{COLUMNS_MAX, List, leaders, votes_at, votes_sum};
use api_contract::labels::labels;

/// Placeholder for a cell with nothing counted.
const NOTHING: &str = "\u{2013}";

pub(super) struct Child {
    pub(super) name: String,
    pub(super) address: String,
    pub(super) cells: Vec<Cell>,
    /// The leading option's name and share. Set if the ballot has too many options to give each a column.
    pub(super) leader: Option<Cell>,
    pub(super) votes: String,
    /// A region's progress or a station's state.
    pub(super) status: String,
    /// For a region, the share of stations that have reported.
    pub(super) share: Option<String>,
    pub(super) complete: bool,
    /// Warnings shown with the row.
    pub(super) marks: Vec<String>,
}

/// A table cell that shows the votes for one option.
#[derive(Default)]
pub(super) struct Cell {
    /// The option's votes. In the column that shows who leads, this is the leading option's name instead.
    pub(super) detail: String,
    /// The length and colour of the bar that shows the option's share of the votes.
    pub(super) bar: Option<(String, String)>,
    pub(super) percent: String,
    pub(super) leading: bool,
}

pub(super) fn rows(
    view: &dyn StateView,
    page: &ResultsPage,
    contest: &Contest,
    lists: &[List<'_>],
) -> Vec<Child> {
    let (choices, labels) = (ballot(&contest.options).into_iter(), labels(&contest.options));
    let column = |position: usize| Some((position, labels.get(position)?.color.as_str()));
    let order: Vec<(usize, &str)> = choices.filter_map(|choice| column(choice.position)).collect();
    let target =
        |code: &str| RegionCode::parse(code).map_or(contest, |code| elections::narrowed(view, contest, code));
    let row = |child: &ResultChild| {
        let (row, totals) = match child {
            ResultChild::Region(line) => (
                Child { name: page.label(line), ..region_row(line, target(&line.code), &order) },
                Some(&line.totals),
            ),
            ResultChild::Station(line) => {
                (station_row(line, target(&page.region.code), &order), line.totals.as_ref())
            }
        };
        Child { leader: (order.len() > COLUMNS_MAX).then(|| leader(lists, totals)), ..row }
    };
    page.children.iter().map(row).collect()
}

/// The party or candidate with the most votes, and its share.
fn leader(lists: &[List<'_>], totals: Option<&Totals>) -> Cell {
    let Some(totals) = totals else { return Cell::nothing() };
    let leaders = leaders(lists, totals);
    let Some(first) = leaders.first() else { return Cell::nothing() };
    let cell = Cell::of(first.votes(totals), votes_sum(totals), &first.label.color);
    if leaders.len() == 1 {
        return Cell { detail: first.label.short_name.clone(), ..cell };
    }
    let numbers: Vec<String> = leaders.iter().map(|list| list.head.number()).collect();
    Cell { detail: format!("Seri: nomor {}", numbers.join(", ")), bar: None, ..cell }
}

impl Cell {
    fn nothing() -> Self {
        Self { percent: NOTHING.to_owned(), ..Self::default() }
    }

    fn of(votes: u64, whole: u64, color: &str) -> Self {
        let bar = Share::of(votes, whole).map(|share| (share.length(), color.to_owned()));
        Self { detail: grouped(votes), bar, percent: percent(votes, whole), leading: false }
    }
}

fn region_row(line: &ResultRegionLine, contest: &Contest, order: &[(usize, &str)]) -> Child {
    let progress = &line.progress;
    let mark = |count: u64, word| (count > 0).then(|| format!("{} {word}", grouped(count)));
    let marks = [mark(progress.held, "ditahan"), mark(progress.flagged, "ditandai")];
    Child {
        name: line.name.clone(),
        leader: None,
        address: format!("/{}/{}", contest.id, line.code),
        cells: cells(Some(&line.totals), order),
        votes: grouped(if order.is_empty() { line.totals.valid } else { votes_sum(&line.totals) }),
        status: format!("{} dari {}", grouped(progress.reported), grouped(progress.stations)),
        share: Share::of_progress(progress.reported, progress.stations).map(Share::text),
        complete: progress.stations > 0 && progress.reported == progress.stations,
        marks: marks.into_iter().flatten().collect(),
    }
}

fn station_row(line: &ResultStationLine, contest: &Contest, order: &[(usize, &str)]) -> Child {
    let state = TallyState::ALL.into_iter().find(|state| state.name() == line.state);
    let flags = (line.flags > 0).then(|| format!("{} tanda", grouped(line.flags)));
    let kind = line.count_kind.as_deref().map(|kind| count_kind_label(Some(kind)).to_owned());
    let marks = kind.into_iter().chain(flags).collect();
    let totals = line.totals.as_ref();
    Child {
        name: line.name.clone(),
        leader: None,
        address: format!("/tps/{}/{}", line.code, contest.id),
        cells: cells(totals, order),
        votes: totals.map_or_else(|| NOTHING.to_owned(), |totals| grouped(votes_sum(totals))),
        status: labels::state(state).to_owned(),
        share: None,
        complete: totals.is_some(),
        marks,
    }
}

/// A cell for each option, or none at all when the ballot is too long for a table.
fn cells(totals: Option<&Totals>, order: &[(usize, &str)]) -> Vec<Cell> {
    if order.len() > COLUMNS_MAX {
        return Vec::new();
    }
    let most = order.iter().filter_map(|(position, _)| Some(votes_at(totals?, *position))).max();
    let cell = |(position, color): &(usize, &str)| {
        let Some(totals) = totals else { return Cell::nothing() };
        let votes = votes_at(totals, *position);
        Cell { leading: votes > 0 && Some(votes) == most, ..Cell::of(votes, votes_sum(totals), color) }
    };
    order.iter().map(cell).collect()
}
