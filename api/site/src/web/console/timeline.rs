//! The console's charts of the last five minutes, and its list of events.

use tally::calendar::Zone;
use tally::ids::LogTime;
use texts::text;

use super::cards::UNKNOWN;
use super::events::Event;
use super::history::{Sample, WINDOW_MS};
use super::locale::Locale;
use super::situation::{Situation, Tone};
use crate::web::datetime;

/// Side length of a chart's square coordinate space.
const SIDE: u64 = 1_000;
const TICKS_MAX: u64 = 3;
const EVENTS_SHOWN_MAX: usize = 20;

pub(super) struct Chart {
    pub(super) heading: String,
    pub(super) newest: String,
    /// For each grid line: its distance from the top in percent, and its label.
    pub(super) grid: [(u64, String); 3],
    /// For each tick on the time axis: its distance from the left in percent, and its label.
    pub(super) ticks: Vec<(u64, String)>,
    /// An SVG path, with gaps where there is no value.
    pub(super) path: String,
}

pub(super) fn charts(situation: &Situation) -> [Chart; 3] {
    let locale = situation.locale;
    let forms = text!(locale, "Formulir per menit", "Forms a minute");
    let latency = text!(locale, "Lama menulis di sini, rata-rata (ms)", "Mean write latency here (ms)");
    let lag = text!(locale, "Tertinggal terjauh (entri)", "Largest lag (entries)");
    [
        chart(situation, forms, |sample| Some(sample.forms_per_minute)),
        chart(situation, latency, |sample| sample.write_ms),
        chart(situation, lag, |sample| Some(sample.lag)),
    ]
}

fn chart(
    Situation { locale, now, memory, .. }: &Situation,
    heading: String,
    value: fn(&Sample) -> Option<u64>,
) -> Chart {
    let most = memory.samples.iter().filter_map(value).max().unwrap_or(0);
    let mut round = (1..18).flat_map(|power| [1, 2, 4, 6].map(|digit| digit * 10_u64.pow(power)));
    let top = round.find(|top| *top >= most).unwrap_or(most);
    let begin = LogTime(now.0.saturating_sub(WINDOW_MS));
    let x = |at: LogTime, width: u64| (datetime::elapsed_ms(begin, at) * width / WINDOW_MS).min(width);
    let mut is_drawing = false;
    let steps = memory.samples.iter().filter_map(|sample| {
        let verb = if std::mem::replace(&mut is_drawing, value(sample).is_some()) { 'L' } else { 'M' };
        // `h0` adds a segment of zero length, so that an isolated value is drawn as a dot.
        Some(format!("{verb}{} {}h0", x(sample.at, SIDE), SIDE - value(sample)? * SIDE / top))
    });
    let end = LogTime(now.0.saturating_sub(1_000));
    let ticks = datetime::ticks((begin, end), Zone::West, TICKS_MAX, locale.clock_separator());
    let newest = memory.samples.back().and_then(value);
    Chart {
        heading,
        newest: newest.map_or_else(|| UNKNOWN.to_owned(), |newest| locale.count(newest)),
        grid: [(0, top), (50, top / 2), (100, 0)].map(|(y, value)| (y, locale.count(value))),
        ticks: ticks.into_iter().map(|(at, label)| (x(at, 100), label)).collect(),
        path: steps.collect(),
    }
}

/// The time, severity and description of each recent event, newest first.
pub(super) fn events(
    Situation { locale, now, summary, memory, .. }: &Situation,
) -> Vec<(String, Tone, String)> {
    let events = memory.timeline(&summary.leaderships);
    let line = |(at, event)| {
        let (tone, text) = describe(event, *locale);
        (locale.time(at, *now), tone, text)
    };
    events.into_iter().rev().take(EVENTS_SHOWN_MAX).map(line).collect()
}

fn describe(event: Event, locale: Locale) -> (Tone, String) {
    match event {
        Event::Started => (Tone::Planned, text!(locale, "Simpul ini menyala", "This node started")),
        Event::Leader(id) => (Tone::Planned, text!(locale, "Simpul {id} memimpin", "Node {id} leads")),
        Event::Lost { node, is_planned: true } => (
            Tone::Planned,
            text!(locale, "Simpul {node} berhenti, terencana", "Node {node} stopped as planned"),
        ),
        Event::Lost { node, .. } => {
            (Tone::Bad, text!(locale, "Simpul {node} tidak terjangkau", "Node {node} became unreachable"))
        }
        Event::Reached(id) => (Tone::Good, text!(locale, "Simpul {id} terjangkau", "Node {id} is reachable")),
        Event::Drained(id) => {
            (Tone::Planned, text!(locale, "Simpul {id} diistirahatkan", "Node {id} was drained"))
        }
        Event::Joined(id) => (Tone::Planned, text!(locale, "Simpul {id} bergabung", "Node {id} joined")),
        Event::Left(id) => (Tone::Planned, text!(locale, "Simpul {id} dikeluarkan", "Node {id} was removed")),
        Event::Level(level) => (
            Tone::Planned,
            text!(locale, "Tingkat fitur menjadi {level}", "The feature level rose to {level}"),
        ),
        Event::Accepting(true) => (Tone::Good, text!(locale, "Formulir diterima", "Forms are accepted")),
        Event::Accepting(false) => {
            (Tone::Bad, text!(locale, "Formulir tidak lagi diterima", "Forms are no longer accepted"))
        }
        Event::RolloutBegan => (Tone::Planned, text!(locale, "Pergantian berjalan", "A rollout is running")),
        Event::RolloutHalted => (Tone::Bad, text!(locale, "Pergantian berhenti", "The rollout stopped")),
        Event::RolloutEnded => (Tone::Good, text!(locale, "Pergantian selesai", "The rollout finished")),
    }
}
