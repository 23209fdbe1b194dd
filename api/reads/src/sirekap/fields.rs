//! Values that several of Sirekap's files share.

use api_contract::dto::results::{ResultsPage, Totals};
use api_contract::dto::text::{day, local_seconds, parse_time};
use api_contract::words::count_kind_label;
use serde_json::{Map, Value};
use tally::calendar::{Day, Zone};
use tally::contest::Contest;
use tally::ids::LogTime;

/// Formats a time as Sirekap does: Jakarta time, to the second. Before the first form arrives, `at` is `None` and the
/// start of the poll day is used, so that all nodes agree. If the contest has no poll day, the start of the Unix epoch
/// is used.
pub(super) fn timestamp(at: Option<LogTime>, contest: &Contest) -> Value {
    let poll = || format!("{} 00:00:00", day(contest.poll_day.unwrap_or(Day(0))));
    Value::String(at.and_then(|at| local_seconds(at, Zone::West)).unwrap_or_else(poll))
}

pub(super) fn votes(totals: &Totals) -> Map<String, Value> {
    totals.votes.0.iter().map(|(option, votes)| (option.clone(), Value::from(*votes))).collect()
}

/// Percentage of stations that have reported, to two decimals.
#[expect(
    clippy::float_arithmetic,
    reason = "the files of 2024 hold fractions; nothing is computed from them"
)]
pub(super) fn percent(reported: u64, stations: u64) -> Value {
    let hundredths = (reported * 10_000).checked_div(stations).unwrap_or(0).min(10_000);
    Value::from(f64::from(u16::try_from(hundredths).unwrap_or(10_000)) / 100.0)
}

/// Adds the progress fields to one entry of a file's `table`. For a station, `kind` is the kind of count, such as a
/// recount. For a region, `kind` is `None`.
pub(super) fn row(mut row: Map<String, Value>, reported: u64, stations: u64, kind: Option<&str>) -> Value {
    row.insert("psu".to_owned(), Value::from(count_kind_label(kind)));
    row.insert("persen".to_owned(), percent(reported, stations));
    row.insert("status_progress".to_owned(), Value::from(reported > 0));
    Value::Object(row)
}

/// Builds a Sirekap file of sums. Omits the key `psu` (the kind of count), because only some of these files have it.
pub(super) fn sums_file(
    page: &ResultsPage,
    contest: &Contest,
    chart: Map<String, Value>,
    table: Map<String, Value>,
) -> Map<String, Value> {
    let progress = serde_json::json!({ "total": page.progress.stations, "progres": page.progress.reported });
    let fields = [
        ("ts", timestamp(page.as_of.at.as_deref().and_then(parse_time), contest)),
        ("mode", Value::from("hhcw")),
        ("chart", Value::Object(chart)),
        ("table", Value::Object(table)),
        ("progres", progress),
    ];
    fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}
