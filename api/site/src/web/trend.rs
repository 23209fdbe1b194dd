//! The trend page. It shows how vote shares, the lead and the counting progress changed over time, as SVG charts and as
//! a table.

use api_reads::ports::{ReadError, StateView};
use api_reads::standing::{Contestant, Outlet, Standing};
use askama::Template;
use tally::contest::Contest;
use tally::ids::LogTime;
use tally::region::RegionCode;

use super::datetime::{self, Zone};
use super::frame::{Conditions, Frame};
use super::number::{Share, percent, points_between};
use super::options;
use super::summary::Summary;
use crate::trend::{Point, Trends};

/// Maximum lines in a chart. The contenders with the most votes are drawn.
const LINES_MAX: usize = 6;
const TABLE_ROWS_MAX: usize = 12;
/// Width and height of the chart in its own coordinates. One unit is 0.01 %, so this value stands for 100 %.
const WHOLE: i64 = 10_000;
/// Possible distances between grid lines, in hundredths of a percent.
const GRID_STEPS: [i64; 7] = [50, 100, 200, 500, 1_000, 2_500, 5_000];
const GRID_LINES_MAX: i64 = 6;
/// The height of a line's label, in chart coordinates.
const LABEL_HEIGHT: i64 = 550;
const TICKS_MAX: u64 = 4;
/// The publisher does not cache this page, so readers poll it less often than the others.
const POLL_MS_MIN: u32 = 60_000;

#[derive(Template)]
#[template(path = "trend.html")]
pub(super) struct TrendPage {
    frame: Frame,
    region: Summary,
    /// The parties or candidates in the legend, in ballot order.
    legend: Vec<Contender>,
    /// For each tick on the time axis: its distance from the left, and its label.
    ticks: Vec<(String, String)>,
    charts: Vec<Chart>,
    first_time: String,
    last_time: String,
    rows: Vec<TableRow>,
}

struct Chart {
    heading: String,
    /// For each grid line: its distance from the top, and its label.
    grid: Vec<(String, String)>,
    lines: Vec<Line>,
}

struct Line {
    points: String,
    /// Distance from the top of the chart to the line's last point.
    end: String,
    label: String,
    /// Like `end`, but moved clear of the other labels.
    label_place: String,
    /// The contender's colour. `None` for the lines that show the lead or the counting progress.
    color: Option<String>,
}

struct TableRow {
    time: String,
    progress: String,
    shares: Vec<String>,
    lead: String,
}

/// A party or candidate. `positions` are the indexes of its votes in `Point::votes`.
struct Contender {
    number: String,
    name: String,
    color: String,
    positions: Vec<usize>,
    votes_now: u64,
}

impl Contender {
    fn votes(&self, point: &Point) -> u64 {
        self.positions.iter().filter_map(|position| point.votes.get(*position)).sum()
    }

    fn share(&self, point: &Point) -> i64 {
        Share::of(self.votes(point), all_votes(point)).map_or(0, Share::basis_points)
    }
}

fn all_votes(point: &Point) -> u64 {
    point.votes.iter().sum()
}

/// Renders the page; `None` where there is no such region.
pub(super) fn render(
    view: &dyn StateView,
    trends: &Trends,
    contest: &Contest,
    code: RegionCode,
    conditions: Conditions,
) -> Result<Option<TrendPage>, ReadError> {
    let Some(standing) = Standing::read(view, Outlet::Trend, contest, code)? else { return Ok(None) };
    let region = Summary::of(view, &standing, conditions);
    let mut points = trends.points(view, contest.id, code)?;
    points.retain(|point| all_votes(point) > 0);
    let newest = points.last().cloned().unwrap_or_default();
    let plotted = contenders(&standing);
    let mut ranked: Vec<&Contender> = plotted.iter().collect();
    ranked.sort_by_key(|contender| std::cmp::Reverse(contender.votes_now));
    let pair = ranked.first().copied().zip(ranked.get(1).copied());
    let lead = |point: &Point| pair.map_or(0, |(one, two)| one.share(point) - two.share(point));
    let progress = |point: &Point| Share::of_progress(point.stations, standing.progress().stations());
    let line = |of, value: &dyn Fn(&Point) -> i64| (of, points.iter().map(value).collect());
    let shares = plotted.iter().map(|one| line(Some(one), &|point| one.share(point))).collect();
    let mut charts = vec![chart("Perolehan suara (%)".to_owned(), &points, shares)];
    charts.extend(pair.map(|(one, two)| {
        let heading = format!("Selisih {} dari {} (poin persen)", one.name, two.name);
        chart(heading, &points, vec![line(None, &lead)])
    }));
    let counted = line(None, &|point| progress(point).map_or(0, Share::basis_points));
    charts.push(chart("TPS yang dijumlahkan (%)".to_owned(), &points, vec![counted]));
    let time = |at: LogTime| datetime::format(at, Zone::of(code));
    let row = |point: &Point| TableRow {
        time: time(point.at),
        progress: progress(point).map(Share::text).unwrap_or_default(),
        shares: plotted.iter().map(|one| percent(one.votes(point), all_votes(point))).collect(),
        lead: points_between(lead(point)),
    };
    let rows = points.iter().rev().step_by(points.len().div_ceil(TABLE_ROWS_MAX).max(1)).map(row).collect();
    let title = format!("Tren: {}", region.frame.title);
    let data_address = Some(format!("/api/v1/trend/{}/{code}", contest.id));
    let next_poll_ms = conditions.next_poll_ms.max(POLL_MS_MIN);
    let span = (points.first().map_or(LogTime(0), |point| point.at), newest.at);
    let ticks = datetime::ticks(span, Zone::of(code), TICKS_MAX, '.').into_iter();
    Ok(Some(TrendPage {
        ticks: ticks.map(|(at, label)| (length(place_in_time(at, span)), label)).collect(),
        frame: Frame { title, next_poll_ms, data_address, ..region.frame.clone() },
        charts,
        first_time: time(span.0),
        last_time: time(newest.at),
        rows,
        legend: plotted,
        region,
    }))
}

/// The contenders with the most votes, in the order of the ballot.
fn contenders(standing: &Standing) -> Vec<Contender> {
    let contender = |one: &Contestant| Contender {
        number: one.head.number.clone(),
        name: one.head.label.short_name.clone(),
        color: one.head.label.color.clone(),
        positions: one.positions().collect(),
        votes_now: standing.count().score(one).votes,
    };
    let all = standing.contestants().iter().map(contender).collect();
    options::most_voted(all, LINES_MAX, |contender| contender.votes_now)
}

/// Converts the fraction `part / whole` to a chart coordinate. Returns the largest coordinate if `whole` is zero.
fn scaled(part: i64, whole: i64) -> i64 {
    part.saturating_mul(WHOLE).checked_div(whole).unwrap_or(WHOLE)
}

fn place_in_time(at: LogTime, (begin, end): (LogTime, LogTime)) -> i64 {
    let since_begin = |time: LogTime| i64::try_from(datetime::elapsed_ms(begin, time)).unwrap_or(0);
    scaled(since_begin(at), since_begin(end))
}

/// A chart coordinate as an SVG length.
fn length(place: i64) -> String {
    format!("{}.{:02}%", place / 100, place % 100)
}

/// Moves labels apart that would overlap, as in a close race. They keep their order, and none falls below the chart.
fn spread(mut places: Vec<i64>) -> Vec<i64> {
    let mut from_top: Vec<&mut i64> = places.iter_mut().collect();
    from_top.sort();
    let (mut least, mut most) = (0, WHOLE);
    for place in &mut from_top {
        **place = least.max(**place);
        least = **place + LABEL_HEIGHT;
    }
    for place in from_top.into_iter().rev() {
        *place = most.min(*place);
        most = *place - LABEL_HEIGHT;
    }
    places
}

/// Draws a chart of values over time, one line per element of `lines`. Values are in hundredths of a percent. The value
/// axis always includes zero.
fn chart(heading: String, points: &[Point], lines: Vec<(Option<&Contender>, Vec<i64>)>) -> Chart {
    let values = || lines.iter().flat_map(|(_, values)| values).copied();
    let (least, most) = (values().fold(0, i64::min), values().fold(1, i64::max));
    let fits = |step: &i64| most - least < step * GRID_LINES_MAX;
    let step = GRID_STEPS.into_iter().find(fits).unwrap_or(WHOLE);

    let (lowest, highest) = (least.div_euclid(step), -(-most).div_euclid(step));
    let (top, height) = (highest * step, (highest - lowest) * step);
    let y = |value: i64| scaled(top - value, height);
    let span = points.first().zip(points.last()).map(|(first, last)| (first.at, last.at)).unwrap_or_default();
    let xs: Vec<i64> = points.iter().map(|point| place_in_time(point.at, span)).collect();
    let label = |value: i64| {
        points_between(value).trim_start_matches('+').trim_end_matches('0').trim_end_matches(',').to_owned()
    };
    let grid = (lowest..=highest).map(|steps| steps * step).map(|value| (length(y(value)), label(value)));
    let point = |(x, value): (&i64, &i64)| format!("{x},{}", y(*value));
    let end = |values: &[i64]| y(values.last().copied().unwrap_or(0));
    let label_places = spread(lines.iter().map(|(_, values)| end(values)).collect());
    let line = |((of, values), label_place): ((Option<&Contender>, Vec<i64>), i64)| Line {
        points: xs.iter().zip(&values).map(point).collect::<Vec<_>>().join(" "),
        end: length(end(&values)),
        label_place: length(label_place),
        label: of.map(|contender| contender.number.clone()).unwrap_or_default(),
        color: of.map(|contender| contender.color.clone()),
    };
    Chart { heading, grid: grid.collect(), lines: lines.into_iter().zip(label_places).map(line).collect() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_of_a_close_race_do_not_overlap() {
        assert_eq!(spread(vec![1_685, 1_750, 1_560, 7_000]), [2_110, 2_660, 1_560, 7_000]);
        assert_eq!(spread(vec![10_000, 9_900, 10_000]), [9_450, 8_900, 10_000]);
    }

    #[test]
    fn chart_axis_spans_zero_when_the_lead_changes() {
        let points = [1_000, 2_000, 5_000].map(|time| Point { at: LogTime(time), ..Point::default() });
        let chart = chart(String::new(), &points, vec![(None, vec![-1_000, 0, 3_000])]);
        assert_eq!(chart.lines[0].points, "0,10000 2500,7500 10000,0");
        let labels: Vec<&str> = chart.grid.iter().map(|(_, label)| label.as_str()).collect();
        assert_eq!(labels, ["\u{2212}10", "0", "10", "20", "30"]);
    }
}
