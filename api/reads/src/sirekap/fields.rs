//! Values that several of Sirekap's files share.

use api_contract::demo;
use api_contract::dto::form::Votes;
use api_contract::dto::text::{day, local_seconds};
use api_contract::words;
use serde_json::{Map, Value, json};
use tally::calendar::{Day, Zone};
use tally::contest::Contest;
use tally::ids::LogTime;
use tally::station::CountKind;

use crate::notices::{NoticeKind, Notices};
use crate::standing::{Count, Progress, Standing};

/// Formats a time as Sirekap does: Jakarta time, to the second. Before the first form arrives, `at` is `None` and the
/// start of the poll day is used, so that all nodes agree. If the contest has no poll day, the start of the Unix epoch
/// is used.
pub(super) fn timestamp(at: Option<LogTime>, contest: &Contest) -> Value {
    let poll = || format!("{} 00:00:00", day(contest.poll_day.unwrap_or(Day(0))));
    Value::String(at.and_then(|at| local_seconds(at, Zone::West)).unwrap_or_else(poll))
}

pub(super) fn votes(votes: &Votes) -> Map<String, Value> {
    votes.0.iter().map(|(option, votes)| (option.clone(), Value::from(*votes))).collect()
}

/// The votes of a table's entry; `None` until its first form arrives, and for a station whose form is held.
pub(super) fn entry_votes(count: &Count) -> Option<&Votes> {
    count.on_forms().filter(|_| count.progress().received() > 0)
}

/// Percentage of stations whose forms are in the sums, to two decimals.
#[expect(
    clippy::float_arithmetic,
    reason = "the files of 2024 hold fractions; nothing is computed from them"
)]
pub(super) fn percent(progress: &Progress) -> Value {
    let hundredths = (progress.counted() * 10_000).checked_div(progress.stations()).unwrap_or(0).min(10_000);
    Value::from(f64::from(u16::try_from(hundredths).unwrap_or(10_000)) / 100.0)
}

/// The object `progres`. Clients print it beside the votes, so it leaves out held forms.
pub(super) fn progress(progress: &Progress) -> Map<String, Value> {
    let counts = [("total", progress.stations()), ("progres", progress.counted())];
    counts.into_iter().map(|(name, count)| (name.to_owned(), Value::from(count))).collect()
}

/// The value of `psu`: the kind of count, such as a recount. For a region, `kind` is `None`.
pub(super) fn count_kind(kind: Option<CountKind>) -> Value {
    Value::from(words::count_kind(kind.unwrap_or_default()))
}

/// Completes a table's entry for a region, a station or a constituency. `status_progress` tells a client that there is a
/// form to fetch, so it is true for a held form too.
pub(super) fn entry(mut entry: Map<String, Value>, progress: &Progress, kind: Option<CountKind>) -> Value {
    entry.insert("psu".to_owned(), count_kind(kind));
    entry.insert("status_progress".to_owned(), Value::from(progress.received() > 0));
    Value::Object(entry)
}

pub(super) fn with_percent(mut votes: Map<String, Value>, progress: &Progress) -> Map<String, Value> {
    votes.insert("persen".to_owned(), percent(progress));
    votes
}

/// Builds a Sirekap file of sums. Omits the key `psu` (the kind of count), because only some of these files have it.
pub(super) fn sums_file(
    standing: &Standing,
    chart: Map<String, Value>,
    table: Map<String, Value>,
) -> Map<String, Value> {
    let fields = [
        ("ts", timestamp(standing.updated_at(), standing.contest())),
        ("mode", Value::from("hhcw")),
        ("chart", Value::Object(chart)),
        ("table", Value::Object(table)),
        ("progres", Value::Object(progress(standing.progress()))),
    ];
    let mut file = fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    add_notices(&mut file, standing.notices());
    file
}

/// Adds the notices to a file with votes. Strict clients refuse unknown keys, and no file of Sirekap is official. So the
/// list is left out while it would say nothing else.
pub(super) fn add_notices(file: &mut Map<String, Value>, notices: &Notices) {
    if notices.has(NoticeKind::Demo) {
        file.insert("demo".to_owned(), demo::NOTICE.into());
    }
    if notices.has_amendment() || notices.has(NoticeKind::Rehearsal) {
        file.insert("notices".to_owned(), json!(notices.to_wire()));
    }
}
