//! The table of a region's direct children.
//!
//! Rows are in code order and include children without forms, so that gaps are visible.

use api_contract::dto::text::grouped;
use api_contract::words;
use api_reads::elections;
use api_reads::number::UNKNOWN;
use api_reads::ports::StateView;
use api_reads::standing::{BallotLine, Child, Count, Place, Score, Standing};
use tally::shares::FigureKind;

use super::labels;
use super::number::Share;
use super::options::COLUMNS_MAX;

pub(super) struct ChildRow {
    pub(super) name: String,
    pub(super) address: String,
    pub(super) cells: Vec<Cell>,
    /// The leading option's name and share. Set if the ballot has too many options to give each a column.
    pub(super) leader: Option<Cell>,
    pub(super) votes: String,
    /// A region's progress or a station's state.
    pub(super) status: String,
    /// For a region, the share of stations that are in its sums.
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

/// The options that get a column each; none if the ballot is too long for a table.
pub(super) fn columns(standing: &Standing) -> &[BallotLine] {
    if standing.lines().len() > COLUMNS_MAX { &[] } else { standing.lines() }
}

pub(super) fn rows(view: &dyn StateView, standing: &Standing) -> Vec<ChildRow> {
    standing.children().iter().map(|child| row(view, standing, child)).collect()
}

fn row(view: &dyn StateView, standing: &Standing, child: &Child) -> ChildRow {
    let (contest, count, progress) = (standing.contest(), &child.count, child.count.progress());
    let mark = |count: u64, word| (count > 0).then(|| format!("{} {word}", grouped(count)));
    let (name, address, status, share, marks) = match child.place {
        Place::Region { code, .. } => (
            standing.label(child),
            format!("/{}/{code}", elections::narrowed(view, contest, code).id),
            progress.fraction(),
            progress.share().map(Share::text),
            [mark(progress.held(), "ditahan"), mark(progress.flagged(), "ditandai")],
        ),
        Place::Station { code, state, flags, count_kind, .. } => (
            child.name.clone(),
            format!("/tps/{code}/{}", elections::narrowed(view, contest, code.village()).id),
            labels::state(state).to_owned(),
            None,
            [count_kind.map(|kind| words::count_kind(kind).to_owned()), mark(flags, "tanda")],
        ),
    };
    let votes = match count.on_forms() {
        None => UNKNOWN.to_owned(),
        // An election without parties has no options of its own.
        Some(_) if standing.lines().is_empty() => count.figure(FigureKind::Valid).to_string(),
        Some(_) => grouped(count.votes()),
    };
    ChildRow {
        name,
        address,
        cells: cells(count, columns(standing)),
        leader: (standing.lines().len() > COLUMNS_MAX).then(|| leader(standing, count)),
        votes,
        status,
        share,
        complete: progress.is_complete(),
        marks: marks.into_iter().flatten().collect(),
    }
}

/// The party or candidate with the most votes, and its share.
fn leader(standing: &Standing, count: &Count) -> Cell {
    let leaders = standing.leaders(count);
    let Some(first) = leaders.first() else { return Cell::nothing() };
    let cell = Cell::of(count.score(first), &first.head);
    if leaders.len() == 1 {
        return Cell { detail: first.head.label.short_name.clone(), ..cell };
    }
    let numbers: Vec<&str> = leaders.iter().map(|one| one.head.number.as_str()).collect();
    Cell { detail: format!("Seri: nomor {}", numbers.join(", ")), bar: None, ..cell }
}

fn cells(count: &Count, columns: &[BallotLine]) -> Vec<Cell> {
    let most = columns.iter().map(|line| count.option(line.position).votes).max().filter(|most| *most > 0);
    let cell = |line: &BallotLine| {
        let score = count.option(line.position);
        let cell = Cell { leading: Some(score.votes) == most, ..Cell::of(score, line) };
        if count.on_forms().is_some() { cell } else { Cell::nothing() }
    };
    columns.iter().map(cell).collect()
}

impl Cell {
    fn nothing() -> Self {
        Self { percent: UNKNOWN.to_owned(), ..Self::default() }
    }

    fn of(score: Score, line: &BallotLine) -> Self {
        let bar = score.share().map(|share| (share.length(), line.label.color.clone()));
        Self { detail: grouped(score.votes), bar, percent: score.percent(), leading: false }
    }
}
