//! The back office page of one form: its counts, flags, photos and history, and the actions that the account may take.
//!
//! An action applies to the state that the page shows, and uses the idempotency key embedded in the page.

use api_contract::client::{Call, ClientError};
use api_contract::dto::contests::Contest;
use api_contract::dto::outcome::Moved;
use api_contract::dto::stations::{HistoryEntry, StationPage, TallyPage};
use api_contract::dto::steps::StepBody;
use api_contract::dto::text::grouped;
use api_contract::error::ProblemBody;
use api_contract::limits::JSON_BYTES_MAX;
use api_contract::words::count_kind_label;
use api_site::web::{event_words, level_words, state_words, when};
use axum::body::Body;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Redirect, Response};
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use http::{HeaderValue, Method, Request};
use http_body_util::{BodyExt as _, Limited};
use tower::ServiceExt as _;

use super::blocks::{Block, Row, Section, Side, Table, columns};
use super::failure::Failure;
use super::form_details::{FormDetails, load, named_photos, photos};
use super::session::FormPost;
use super::state::BackOffice;
use super::steps::Rights;
use super::urls::escaped;
use super::visitor::Visitor;
use super::{complaints, paper, shown, withdrawal};

/// Maximum number of history events shown. The API has the older ones.
const HISTORY_MAX: usize = 50;

/// The history of a longer ballot has only the sum of its votes.
const VOTES_LISTED_MAX: usize = 12;

/// A dispute about more boxes gives only their number.
const DIFFERENCES_NAMED_MAX: usize = 2;

/// Identifies a form at a revision.
#[derive(Clone, Copy)]
pub(super) struct Target<'a> {
    pub(super) contest: &'a str,
    pub(super) station: &'a str,
    pub(super) revision: u32,
}

/// `GET /meja/formulir/{contest}/{station}`.
pub(super) async fn page(
    Path((contest, station)): Path<(String, String)>,
    visitor: Visitor,
) -> Result<Response, Failure> {
    let FormDetails { contest, boxes, station, tally, frame } = load(&visitor, &contest, &station).await?;
    let address = format!("/meja/formulir/{}/{}", contest.id, station.code);
    let rights = Rights::read(&visitor, &tally).await?;
    // Until two readings agree, a reviewer who can still read the form must not see its numbers.
    if visitor.is(&["reviewer"])
        && rights.as_ref().is_some_and(|rights| rights.reads)
        && tally.state != "reviewed"
    {
        return Ok(Redirect::to(&format!("{address}/baca")).into_response());
    }
    let mut sections = vec![state(&contest, boxes, &station, &tally)];
    let steps = rights.map(|rights| rights.steps(&visitor, &tally)).unwrap_or_default();
    if !steps.is_empty() {
        sections.push(Section::new("Langkah", steps));
    }
    let photographed = !named_photos(&tally).is_empty();
    if photographed {
        let side = tally.form.as_ref().map(|_| Side::Photo);
        sections.push(Section { side, ..Section::new("Foto formulir", photos(&tally)) });
    }
    if let Some(form) = &tally.form {
        let readings = dispute(&tally).iter().filter_map(|event| event.reading.as_ref()).collect::<Vec<_>>();
        let dispute = (!readings.is_empty()).then(|| paper::differences(&contest, form, &readings));
        let tables = dispute.into_iter().chain(paper::tables(form, &contest)).map(Block::Table).collect();
        sections.push(Section {
            side: photographed.then_some(Side::Numbers),
            ..Section::new("Isi formulir C.Hasil", tables)
        });
    }
    sections.push(Section::new("Riwayat", vec![Block::Table(history(&visitor, &contest, &tally))]));
    sections.extend(complaints::of_form(&visitor, &tally).await?);
    sections.extend(withdrawal::photo_section(&visitor, &tally));
    Ok(frame.page(sections))
}

/// The readings of an open dispute, oldest first. The first is the one that a further reading can confirm.
fn dispute(tally: &TallyPage) -> Vec<&HistoryEntry> {
    // An undone import gives the form a new revision, but the dispute of the earlier one.
    let revision = tally.history.iter().rfind(|event| !event.undone).map(|event| event.revision);
    let is_open = matches!(tally.state.as_str(), "disputed" | "held");
    let readings = tally.history.iter().rev().filter(|event| is_open && event.reading.is_some());
    let mut differing: Vec<_> = readings
        .take_while(|event| Some(event.revision) == revision && event.reading != tally.form)
        .collect();
    differing.reverse();
    differing
}

fn state(contest: &Contest, boxes: paper::Boxes, station: &StationPage, tally: &TallyPage) -> Section {
    let place: Vec<&str> = station.path.iter().skip(1).map(|step| step.name.as_str()).collect();
    let mut pairs = vec![
        ("Status", state_words(&tally.state).to_owned()),
        ("Revisi", tally.revision.to_string()),
        ("Kode TPS", station.code.clone()),
        ("Letak", place.join(" \u{203a} ")),
    ];
    if let Some(kind) = &tally.count_kind {
        pairs.push(("Jenis", count_kind_label(Some(kind)).to_owned()));
    }
    if let Some(level) = &tally.certified_level {
        pairs.push(("Disahkan di tingkat", level_words(level).to_owned()));
    }
    let mut blocks = vec![Block::pairs(pairs)];
    blocks.extend(
        tally.notices.iter().filter(|one| one.kind == "closed").map(|one| Block::warning(one.text.as_str())),
    );
    if boxes == paper::Boxes::All && tally.form.as_ref().is_some_and(paper::is_partial) {
        let text = "Formulir baru terisi sebagian, misalnya karena dikirim lewat SMS. Petugas melengkapinya dengan koreksi.";
        blocks.push(Block::warning(text));
    }
    if tally.approval_pending {
        blocks.push(Block::warning("Koreksi besar menunggu persetujuan orang kedua (R27)."));
    }
    if let Some(event) = dispute(tally).first() {
        let names = paper::names(contest, &event.differences);
        let place = match names.len() {
            ..=DIFFERENCES_NAMED_MAX => format!(": {}", names.join("; ")),
            count => format!(" {count} kotak"),
        };
        blocks.push(Block::Warning(format!(
            "Dua bacaan tidak sesuai pada{place}. Semua bacaan ada di tabel di bawah. Berikutnya: pemeriksa lain \
             membaca formulir ini, atau petugas atau pengesah mengoreksinya."
        )));
    }
    for flag in &tally.flags {
        let message = flag.page_message(tally.approval_pending);
        blocks.push(Block::Text(format!("{}: {message}", flag.rule)));
    }
    Section::new("", blocks)
}

fn history(visitor: &Visitor, contest: &Contest, tally: &TallyPage) -> Table {
    let votes = |entry: &HistoryEntry| {
        let form = entry.reading.as_ref().or(entry.form.as_ref());
        let counts = contest.options.iter().map(|option| form?.votes.of(&option.id));
        let shown = |votes: Option<u64>| votes.map_or_else(|| "\u{2013}".to_owned(), grouped);
        if contest.options.len() > VOTES_LISTED_MAX {
            return format!("jumlah {}", shown(counts.flatten().reduce(u64::saturating_add)));
        }
        counts.map(shown).collect::<Vec<_>>().join(" / ")
    };
    let actor = |entry: &HistoryEntry| {
        let role = visitor.role_label(&entry.role);
        entry.account.as_ref().map_or_else(|| role.to_owned(), |account| format!("{role} ({account})"))
    };
    let changes = |position: usize, entry: &HistoryEntry| {
        let earlier = tally.history[..position].iter().rev().find_map(|earlier| earlier.form.as_ref());
        let forms = earlier.zip(entry.form.as_ref()).filter(|_| entry.kind == "correction");
        forms.map(|(before, after)| paper::changes(contest, before, after)).unwrap_or_default()
    };
    let rows = tally.history.iter().enumerate().rev().take(HISTORY_MAX).map(|(position, entry)| {
        Row::new(vec![
            event_words(&entry.kind).into(),
            entry.revision.into(),
            when(&entry.at, &tally.station).into(),
            actor(entry).into(),
            entry.reason.clone().unwrap_or_default().into(),
            votes(entry).into(),
            changes(position, entry).into(),
            entry.index.into(),
        ])
    });
    Table {
        caption: "Yang terbaru di atas".to_owned(),
        columns: columns(&[
            "Kejadian",
            "#Revisi",
            "Waktu",
            "Oleh",
            "Alasan",
            "Suara",
            "Yang diubah",
            "#Indeks",
        ]),
        rows: rows.collect(),
        empty: "Belum ada formulir dari TPS ini.".to_owned(),
    }
}

/// Holds, releases, certifies or approves a form, with the reason and level that were posted.
pub(super) async fn take_step(
    posted: &FormPost,
    step: &str,
    target: Target<'_>,
    key: uuid::Uuid,
) -> Result<(), Failure> {
    let level = Some(posted.text("tingkat").to_owned()).filter(|level| !level.is_empty());
    let body = StepBody { reason: posted.text("alasan").to_owned(), level };
    let path = format!("/api/v1/tallies/{}/{}/{step}", escaped(target.contest), escaped(target.station));
    let call = shown::if_unchanged(
        Call::new(Method::POST, path).with_json(&body)?.with_key(key)?,
        posted,
        target.revision,
    )?;
    posted.visitor.client.call::<Moved>(&call).await?;
    Ok(())
}

/// `POST /meja/formulir/{contest}/{station}/langkah`.
pub(super) async fn step(
    Path((contest, station)): Path<(String, String)>,
    posted: FormPost,
) -> Result<Response, Failure> {
    let step = posted.text("langkah");
    let message = match step {
        "holds" => "ditahan",
        "releases" => "dilepas",
        "certifications" => "disahkan",
        "approvals" => "disetujui",
        _ => return Err(Failure::unreadable()),
    };
    let target = Target { contest: &contest, station: &station, revision: posted.revision()? };
    take_step(&posted, step, target, posted.key()?).await?;
    let address = format!("/meja/formulir/{}/{}?pesan={message}", escaped(&contest), escaped(&station));
    Ok(Redirect::to(&address).into_response())
}

/// `GET /meja/lampiran/{sha256}`: streams an attachment from the API for display in the back office.
pub(super) async fn attachment(
    State(desk): State<BackOffice>,
    Path(sha256): Path<String>,
    visitor: Visitor,
) -> Result<Response, Failure> {
    let token = visitor.client.token().unwrap_or_default();
    let request = Request::builder()
        .uri(format!("/api/v1/attachments/{}", escaped(&sha256)))
        .header("authorization", format!("Bearer {token}"))
        .body(Body::empty())
        .map_err(|_| Failure::not_found())?;
    let Ok(mut response) = desk.routes.oneshot(request).await;
    if !response.status().is_success() {
        return Err(failure_of(response).await);
    }
    if response.headers().get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"image/")) {
        // Display the image inline. That is safe: the response's content security policy lets no script run.
        response.headers_mut().insert(CONTENT_DISPOSITION, HeaderValue::from_static("inline"));
    }
    Ok(response)
}

async fn failure_of(response: Response) -> Failure {
    let body = Limited::new(response.into_body(), JSON_BYTES_MAX).collect().await;
    let problem = body.ok().and_then(|body| serde_json::from_slice::<ProblemBody>(&body.to_bytes()).ok());
    problem.map_or_else(Failure::not_found, |problem| Failure::from(ClientError::Refused(Box::new(problem))))
}
