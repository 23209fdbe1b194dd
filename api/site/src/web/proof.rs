//! "Periksa sendiri": the proof that a station's form is in the transparency log and in the totals.
//!
//! Checkpoints change every second, so this page is rendered on request and is separate from the station's cached page.
//! It embeds the proof files, and `periksa.js` compares them with the numbers that the page shows.

use api_contract::ballot::ballot;
use api_contract::dto::text::{grouped, station_name};
use api_reads::closed::ContestView;
use api_reads::elections;
use api_reads::notices::Notices;
use api_reads::ports::{ReadError, StateView};
use askama::Template;
use tally::contest::Contest;
use tally::ids::{ContestId, hex};
use tally::log::Entry;
use tally::region::StationCode;
use tally::station::{Event, EventKind};
use transparency::reader::{self, Lookup};
use transparency::totals::Sums;

use super::datetime::{self, Zone};
use super::form::{self, Paper};
use super::frame::{Conditions, Frame};
use super::labels;
use super::navigation::{self, Step};
use super::options::COLUMNS_MAX;
use super::seal::{self, Seal};

const NO_FORM: &str = "Formulir TPS ini belum diterima, jadi belum ada yang bisa dibuktikan.";
const UNSEALED: &str = "Perubahan terakhir formulir ini belum disegel. Muat ulang beberapa detik lagi.";
const NO_TOTALS: &str = "Bukti penjumlahan yang memuat perubahan terakhir formulir ini belum terbit. Muat ulang \
    sebentar lagi.";
const WITHDRAWN: &str = "Formulir ini disisihkan, jadi tidak ikut dijumlahkan.";

#[derive(Template)]
#[template(path = "proof.html")]
pub(super) struct ProofPage {
    frame: Frame,
    contest: ContestId,
    contest_name: String,
    above: Vec<Step>,
    name: String,
    code: StationCode,
    /// The proof, or why there is none.
    proof: Result<Proof, &'static str>,
}

struct Proof {
    form: Paper,
    /// The options' identifiers in ballot order, separated by spaces.
    options: String,
    /// Each option's index in a form's votes, in the same order as `options`.
    positions: String,
    revision: u32,
    digest: String,
    photos: Vec<api_contract::dto::stations::HistoryAttachment>,
    /// The entry's position in the transparency log, from 1.
    line: String,
    event: &'static str,
    state: &'static str,
    time: String,
    seal: Seal,
    totals: Result<TotalsChain, &'static str>,
    file: String,
    /// The proof of the log entry that lists the form's photos.
    photos_file: Option<String>,
}

/// The totals of each region that contains the station, from the contest's region down, and then the station's own.
struct TotalsChain {
    time: String,
    steps: Vec<TotalsStep>,
    file: String,
}

struct TotalsStep {
    level: &'static str,
    name: String,
    /// Labelled numbers, in the order that `periksa.js` expects: reported forms, valid votes, then each option's votes.
    /// The votes per option are included only if there are few options.
    numbers: Vec<(String, String)>,
}

/// Renders the page. `None` if there is no such station, or the contest is not held there.
pub(super) fn render(
    view: &dyn StateView,
    code: StationCode,
    id: ContestId,
    conditions: Conditions,
) -> Result<Option<ProofPage>, ReadError> {
    let Some(contest) = elections::find(view, &id)? else { return Ok(None) };
    let view = &*ContestView::of(view, &contest);
    let Some(station) = view.station(code)? else { return Ok(None) };
    let contest = elections::narrowed(view, &contest, code.village());
    if !elections::held_in(view, contest, code.village()) {
        return Ok(None);
    }
    let (name, above) = (station_name(&station), navigation::trail(view, contest, code.village())?);
    let mut frame = Frame::new(format!("Periksa sendiri: {name} \u{2013} {}", contest.name), conditions)
        .by(view.organiser()?);
    frame.notices = Notices::read(view, contest, code.village())?;
    frame.notices.add_station(&station);
    // The proof reaches the signed root through the nation. The page omits the regions above the contest's own, which
    // only repeat its totals.
    let steps = navigation::steps(view, contest, code.village())?;
    let places = steps.into_iter().skip(levels_above(contest)).map(|step| (step.level, step.name));
    let proof = proof(view, contest, code, places.chain([("TPS", name.clone())]).collect())?;
    let contest_name = contest.name.clone();
    Ok(Some(ProofPage { frame, contest: contest.id, contest_name, above, name, code, proof }))
}

fn levels_above(contest: &Contest) -> usize {
    contest.region().ancestry().skip(1).count()
}

fn proof(
    view: &dyn StateView,
    contest: &Contest,
    code: StationCode,
    places: Vec<(&'static str, String)>,
) -> Result<Result<Proof, &'static str>, ReadError> {
    if reader::checkpoint(view)?.is_none() {
        return Ok(Err(seal::NO_LOG));
    }
    let receipt = match reader::receipt(view, (contest.id, code), None, reader::CheckpointChoice::Newest)? {
        Lookup::Found(receipt) => receipt,
        Lookup::Pending => return Ok(Err(UNSEALED)),
        Lookup::Absent => return Ok(Err(NO_FORM)),
    };
    let (entry, zone) = (receipt.entry, Zone::of(code.village()));
    let Some((tally, seal)) = view.tally(&contest.id, code)?.zip(seal::of(view, &receipt.note, zone)?) else {
        return Ok(Err(NO_FORM));
    };
    let (events, choices) = (view.events(&contest.id, code)?, ballot(&contest.options));
    Ok(Ok(Proof {
        form: form::paper(&tally.form, contest),
        options: choices.iter().map(|choice| choice.option.id.as_str()).collect::<Vec<_>>().join(" "),
        positions: choices.iter().map(|choice| choice.position.to_string()).collect::<Vec<_>>().join(" "),
        revision: entry.revision,
        digest: hex(&entry.digest.0),
        photos: api_reads::stations::linked(view, api_reads::stations::photos(&events))?,
        line: grouped(receipt.position + 1),
        event: labels::event(entry.kind),
        state: labels::state(Some(entry.state)),
        time: datetime::format(entry.at, zone),
        seal,
        totals: totals(view, contest, &entry, places)?,
        file: receipt.to_string(),
        photos_file: photos_file(view, &events)?,
    }))
}

/// Finds the last event that lists the form's photos, and returns that event's transparency log proof.
fn photos_file(view: &dyn StateView, events: &[Event]) -> Result<Option<String>, ReadError> {
    let photos = api_reads::stations::photos(events);
    let Some(event) = events.iter().rfind(|event| !photos.is_empty() && event.attachments == photos) else {
        return Ok(None);
    };
    Ok(match reader::event_receipt(view, event)? {
        Lookup::Found(proof) => Some(proof.to_string()),
        Lookup::Pending | Lookup::Absent => None,
    })
}

/// Returns the signed totals of each region that contains the station. If the signed totals do not cover `entry`,
/// returns a message with the reason instead.
fn totals(
    view: &dyn StateView,
    contest: &Contest,
    entry: &Entry,
    places: Vec<(&'static str, String)>,
) -> Result<Result<TotalsChain, &'static str>, ReadError> {
    if entry.kind == EventKind::Withdrawal {
        return Ok(Err(WITHDRAWN));
    }
    let Some(signed) = view.signed_totals().filter(|signed| signed.statement.index >= entry.index) else {
        return Ok(Err(NO_TOTALS));
    };
    let Some(proof) = signed.proof(view, contest.id, entry.station)? else { return Ok(Err(NO_TOTALS)) };
    let proven =
        proof.verify().map_err(|error| ReadError::Store(format!("totals proof is invalid: {error}")))?;
    let sums =
        proven.regions.iter().skip(levels_above(contest)).map(|(_, sums)| sums).chain([&proven.station.sums]);
    let step = |((level, name), sums)| TotalsStep { level, name, numbers: numbers(sums, contest) };
    Ok(Ok(TotalsChain {
        time: datetime::format(proven.statement.at, Zone::of(entry.station.village())),
        steps: places.into_iter().zip(sums).map(step).collect(),
        file: proof.to_string(),
    }))
}

fn numbers(sums: &Sums, contest: &Contest) -> Vec<(String, String)> {
    // The signed sums do not say which forms lack their valid votes, so the step shows the options' votes instead.
    let mut numbers = vec![
        ("TPS masuk".to_owned(), sums.reported.saturating_sub(sums.held)),
        ("Suara semua peserta".to_owned(), sums.totals.votes.iter().sum()),
    ];
    if contest.options.len() <= COLUMNS_MAX {
        numbers.extend(ballot(&contest.options).iter().map(|choice| {
            let votes = sums.totals.votes.get(choice.position).copied().unwrap_or_default();
            (format!("Nomor {}", choice.number()), votes)
        }));
    }
    numbers.into_iter().map(|(label, count)| (label, grouped(count))).collect()
}
