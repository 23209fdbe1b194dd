//! A station's page: its votes as bars and its form in the paper's layout, with state, flags and history.
//!
//! Figures appear as on paper. An unknown value is a dash, never a zero.

use api_contract::ballot::ballot;
use api_contract::dto::flags::{Flag, Subject};
use api_contract::dto::results::Totals;
use api_contract::dto::stations::HistoryAttachment;
use api_contract::dto::text::{grouped, station_name};
use api_reads::closed::ContestView;
use api_reads::elections;
use api_reads::notices::Notices;
use api_reads::ports::{ReadError, StateView};
use api_reads::standing::Contestant;
use api_reads::stations::{linked, photos};
use askama::Template;
use tally::contest::Contest;
use tally::form::{Form, People};
use tally::ids::hex;
use tally::region::StationCode;
use tally::station::{CountKind, Event, EventKind, Station, StationKind, Tally};

use super::amendments::{self, Entry};
use super::complaints::{self, ComplaintLine};
use super::datetime::{self, Zone};
use super::frame::{Conditions, Frame, Preview};
use super::navigation::{self, Choice, Step};
use super::number::omitted;
use super::options::COLUMNS_MAX;
use super::station_bars::{self, Bar};
use super::{corrections, labels, paper};

/// Maximum number of history entries shown. Older ones are in the JSON.
const HISTORY_MAX: usize = 50;
const UNKNOWN: &str = "\u{2013}";

#[derive(Template)]
#[template(path = "form.html")]
pub(super) struct FormPage {
    frame: Frame,
    contest: String,
    contest_name: String,
    receipt_script: &'static str,
    choices: Vec<Choice>,
    above: Vec<Step>,
    name: String,
    code: String,
    /// `None` for an ordinary station.
    kind: Option<&'static str>,
    registered: Option<String>,
    revision: u32,
    time: Option<String>,
    state: &'static str,
    state_class: &'static str,
    state_meaning: &'static str,
    partial: bool,
    /// The label of the last count that was not a regular one, such as a recount. `None` if all counts were regular.
    count_kind: Option<&'static str>,
    flags: Vec<FlagLine>,
    form: Option<Paper>,
    bars: Vec<Bar>,
    /// What the last correction changed, if the form is a corrected one.
    correction: Vec<String>,
    photos: Vec<HistoryAttachment>,
    history: Vec<EventLine>,
    older: usize,
    complaints: Vec<ComplaintLine>,
    complaints_older: usize,
    /// URL of the complaint page, once a form exists.
    complain_address: Option<String>,
    amendments: Vec<Entry>,
}

struct FlagLine {
    severity: &'static str,
    class: &'static str,
    message: String,
}

/// The form's numbers, grouped into the same sections as on the paper form.
pub(super) struct Paper {
    pub(super) voters: Vec<PeopleRow>,
    pub(super) ballots: Vec<CountRow>,
    pub(super) disabled: PeopleRow,
    pub(super) votes: Vec<VotesRow>,
    pub(super) sums: Vec<CountRow>,
}

pub(super) struct PeopleRow {
    pub(super) name: &'static str,
    pub(super) male: String,
    pub(super) female: String,
    pub(super) total: String,
    pub(super) sum: bool,
}

pub(super) struct CountRow {
    pub(super) name: &'static str,
    pub(super) count: String,
}

pub(super) struct VotesRow {
    pub(super) number: String,
    pub(super) name: String,
    pub(super) count: String,
}

struct EventLine {
    kind: &'static str,
    count_kind: Option<&'static str>,
    revision: u32,
    state: &'static str,
    time: String,
    /// The role's API name.
    role: &'static str,
    digest: String,
    digest_short: String,
    sentences: Vec<String>,
    /// The photos that the event took off the form.
    replaced: Vec<HistoryAttachment>,
    reason: Option<String>,
}

/// Renders a station's form in a contest. `None` if there is no such station, or the contest is not held there.
pub(super) fn render(
    view: &dyn StateView,
    contest: &Contest,
    code: StationCode,
    conditions: Conditions,
) -> Result<Option<FormPage>, ReadError> {
    let view = &*ContestView::of(view, contest);
    let takes_part = elections::held_in(view, contest, code.village()) && !contest.leaves_out(code);
    let Some(station) = view.station(code)?.filter(|_| takes_part) else { return Ok(None) };
    let tally = view.tally(&contest.id, code)?;
    let events = view.events(&contest.id, code)?;
    let zone = Zone::of(code.village());
    let name = station_name(&station);
    let above = navigation::trail(view, contest, code.village())?;
    let mut choices =
        navigation::choices(view, contest, code.village(), |other| format!("/tps/{code}/{}", other.id));
    let contests = view.catalog().contests_at(code);
    choices.retain(|choice| contests.iter().any(|other| other.id == choice.contest));
    let village = above.last().map(|step| step.name.as_str()).unwrap_or_default();
    let mut frame =
        Frame::new(format!("{name}, {village} \u{2013} {}", contest.name), conditions).by(view.organiser()?);
    frame.next_poll_ms = conditions.next_poll_ms;
    frame.data_address = Some(format!("/api/v1/stations/{code}/{}", contest.id));
    frame.index = events.last().map_or(0, |event| event.index);
    frame.notices = Notices::read(view, contest, code.village())?;
    frame.notices.add_station(&station);
    let withdrawn = station.withdrawal.map(amendments::withdrawn_state);
    for choice in &mut choices {
        let other = view.tally(&choice.contest, code)?;
        frame.index = frame.index.max(other.as_ref().map_or(0, |tally| tally.index));
        choice.state =
            Some(withdrawn.map_or_else(|| labels::state(other.map(|tally| tally.state)), |(state, _)| state));
    }
    let kept = tally.as_ref().map(|tally| tally.state);
    let is_undone = events.last().is_some_and(Event::undoes_report);
    let meaning = if is_undone { labels::UNDONE_MEANING } else { labels::state_meaning(kept) };
    let (state, state_meaning) = withdrawn.unwrap_or((labels::state(kept), meaning));
    let contestants = Contestant::all(contest, &view.profiles(&contest.id)?);
    frame.preview = Some(preview(tally.as_ref(), contest, &contestants, state_meaning));
    let complaint_rows = view.complaints(&contest.id, code)?;
    let (complaints, complaints_older) = complaints::lines(&complaint_rows, contest, zone);
    let subject = tally::amendment::Subject::Station(code);
    let last_form = events.iter().rposition(|event| event.form.is_some()).filter(|_| tally.is_some());
    let correction = last_form.filter(|position| events[*position].kind == EventKind::Correction);
    Ok(Some(FormPage {
        frame,
        contest: contest.id.to_string(),
        receipt_script: &super::assets::RECEIPT_SCRIPT.address,
        contest_name: contest.name.clone(),
        choices,
        above,
        name,
        code: code.to_string(),
        kind: (station.kind != StationKind::Home).then(|| labels::station_kind(station.kind)),
        registered: station.registered.map(|voters| grouped(u64::from(voters))),
        revision: tally.as_ref().map_or(0, |tally| tally.revision),
        time: tally.as_ref().map(|tally| datetime::format(tally.at, zone)),
        state,
        state_class: kept.map_or("absent", |state| state.name()),
        state_meaning,
        partial: !contest.status.short_form && tally.as_ref().is_some_and(|tally| tally.form.partial()),
        count_kind: api_reads::stations::count_kind(&events).map(api_contract::words::count_kind),
        flags: flag_lines(tally.as_ref(), contest, &station),
        form: tally.as_ref().map(|tally| paper(&tally.form, contest)),
        bars: tally
            .as_ref()
            .map_or_else(Vec::new, |tally| station_bars::bars(&tally.form, contest, &contestants)),
        correction: correction.map_or_else(Vec::new, |position| {
            corrections::sentences(&events, position, contest, &contestants)
        }),
        photos: linked(view, photos(&events))?,
        older: omitted(&events, HISTORY_MAX),
        history: history(view, &events, contest, &contestants, zone)?,
        complaints,
        complaints_older,
        complain_address: (tally.is_some() && !contest.status.retired)
            .then(|| format!("/lapor/{code}/{}", contest.id)),
        amendments: amendments::entries(view, &[subject], &code.to_string())?,
    }))
}

fn preview(
    tally: Option<&Tally>,
    contest: &Contest,
    contestants: &[Contestant],
    state_meaning: &str,
) -> Preview {
    let short = tally.filter(|_| contestants.len() <= COLUMNS_MAX);
    let votes = short.map(|tally| {
        format!(
            "Suara menurut nomor urut {}. ",
            votes_line(&Totals::of_form(&tally.form, contest), contestants)
        )
    });
    Preview { description: format!("{}{state_meaning}", votes.unwrap_or_default()), picture: None }
}

fn flag_lines(tally: Option<&Tally>, contest: &Contest, station: &Station) -> Vec<FlagLine> {
    let Some(tally) = tally else { return Vec::new() };
    let subject = Subject { form: &tally.form, contest, station };
    let line = |flag: &tally::rules::Flag| FlagLine {
        severity: labels::severity(flag.severity),
        class: flag.severity.name(),
        message: Flag::of(flag, subject).page_message(tally.approval_pending).to_owned(),
    };
    tally.flags.iter().map(line).collect()
}

/// Arranges a form's boxes in the paper's layout.
pub(super) fn paper(form: &Form, contest: &Contest) -> Paper {
    let turnout = form.turnout;
    let ballots = form.ballots;
    let votes = ballot(&contest.options).into_iter().map(|choice| VotesRow {
        number: choice.number(),
        name: choice.box_name(),
        count: format_count(form.votes.get(choice.position).copied()),
    });
    let [registered, dpt, dptb, dpk, all, disabled] = paper::PEOPLE.map(|(_, _, name)| name);
    let [received, used, returned, unused] = paper::ballots(&contest.kind).map(|(_, name)| name);
    let [valid, invalid, total] = paper::SUMS.map(|(_, name)| name);
    let all = people(all, turnout.map(|part| part.total));
    Paper {
        voters: vec![
            PeopleRow { total: format_count(form.voter_list()), ..people(registered, form.registered) },
            people(dpt, turnout.map(|part| part.dpt)),
            people(dptb, turnout.map(|part| part.dptb)),
            people(dpk, turnout.map(|part| part.dpk)),
            PeopleRow { total: format_count(form.voted()), sum: true, ..all },
        ],
        ballots: vec![
            count(received, ballots.map(|part| part.received)),
            count(used, ballots.map(|part| part.used)),
            count(returned, ballots.map(|part| part.returned)),
            count(unused, ballots.map(|part| part.unused)),
        ],
        disabled: people(disabled, form.disabled),
        votes: votes.collect(),
        sums: vec![count(valid, form.valid), count(invalid, form.invalid), count(total, form.total)],
    }
}

fn format_count(count: Option<u32>) -> String {
    count.map_or_else(|| UNKNOWN.to_owned(), |count| grouped(u64::from(count)))
}

fn people(name: &'static str, people: Option<People>) -> PeopleRow {
    PeopleRow {
        name,
        male: format_count(people.map(|people| people.male)),
        female: format_count(people.map(|people| people.female)),
        total: format_count(people.map(|people| people.total)),
        sum: false,
    }
}

fn count(name: &'static str, count: Option<u32>) -> CountRow {
    CountRow { name, count: format_count(count) }
}

fn history(
    view: &dyn StateView,
    events: &[Event],
    contest: &Contest,
    contestants: &[Contestant],
    zone: Zone,
) -> Result<Vec<EventLine>, ReadError> {
    let line = |(position, event): (usize, &Event)| {
        let digest = hex(&event.digest.0);
        Ok(EventLine {
            kind: if event.is_undo() { labels::undo(event.kind) } else { labels::event(event.kind) },
            count_kind: (event.count_kind.is_irregular() || event.count_kind == CountKind::Unmarked)
                .then(|| api_contract::words::count_kind(event.count_kind)),
            revision: event.revision,
            state: labels::state(Some(event.state).filter(|_| !event.undoes_report())),
            time: datetime::format(event.at, zone),
            role: event.role.name(),
            digest_short: digest.get(..12).unwrap_or_default().to_owned(),
            digest,
            sentences: corrections::sentences(events, position, contest, contestants),
            replaced: linked(view, &corrections::replaced_photos(events, position))?,
            reason: event.reason.clone(),
        })
    };
    events.iter().enumerate().rev().take(HISTORY_MAX).map(line).collect()
}

/// Each contestant's votes on one line, as the form has them.
fn votes_line(totals: &Totals, contestants: &[Contestant]) -> String {
    let votes = |one: &Contestant| format!("{}: {}", one.head.number, grouped(one.score(totals).on_forms));
    contestants.iter().map(votes).collect::<Vec<_>>().join(", ")
}
