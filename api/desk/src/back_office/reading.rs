//! The second reading: a reviewer types the numbers from the photo into empty boxes, then gets the next form.
//!
//! Invariant: the page never shows the numbers of an earlier reading. After an error it keeps what the reviewer typed.

use api_contract::client::Call;
use api_contract::dto::forms::{FormEntry, Forms};
use api_contract::dto::steps::Reviewed;
use axum::extract::Path;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::{Method, StatusCode};
use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use tally::rules::PHOTOS_FOLLOW;

use super::blocks::{Block, Field, Form, Group, Kind, Link, Section, Side};
use super::failure::Failure;
use super::form_details::{FormDetails, load, photos};
use super::frame::{self, Notice};
use super::places::region_of;
use super::session::FormPost;
use super::steps::Rights;
use super::urls::{escaped, parameter};
use super::visitor::Visitor;
use super::{paper, shown, sums};

/// Maximum list pages that are scanned for the next form.
const LIST_PAGES_MAX: usize = 8;
/// Name of a checkbox. The reviewer ticks it to confirm typed numbers that do not add up.
const CONFIRMATION: &str = "yakin";

/// Whether the account can review a listed form. It cannot if it wrote or reviewed this revision, or if the form's
/// photos have not arrived yet.
pub(super) fn can_be_read(form: &FormEntry) -> bool {
    !form.seen && !form.rules.contains(&PHOTOS_FOLLOW.to_string())
}

/// `GET /meja/formulir/{contest}/{station}/baca`.
pub(super) async fn page(
    Path((contest, station)): Path<(String, String)>,
    visitor: Visitor,
) -> Result<Response, Failure> {
    let details = load(&visitor, &contest, &station).await?;
    if !Rights::read(&visitor, &details.tally).await?.is_some_and(|rights| rights.reads) {
        let address = format!("/meja/formulir/{}/{}?pesan=terbaca", details.contest.id, details.station.code);
        return Ok(Redirect::to(&address).into_response());
    }
    let (key, revision) = (uuid::Uuid::new_v4(), details.tally.revision);
    let index = shown::index_of(&details.tally);
    let attempt = Attempt { key, revision, index, notice: None, faults: Vec::new(), confirmation: None };
    Ok(render(details, attempt, |_| String::new()))
}

/// The state of the page on which a reviewer retypes a form. It excludes the numbers that the reviewer typed.
struct Attempt {
    /// Idempotency key: a reading resubmitted with the same key and revision is stored once.
    key: uuid::Uuid,
    revision: u32,
    index: u64,
    notice: Option<String>,
    /// The validation errors. Each is the JSON pointer of a box or section, with its message.
    faults: Vec<(String, String)>,
    confirmation: Option<Field>,
}

fn render(details: FormDetails, attempt: Attempt, typed: impl Fn(&str) -> String) -> Response {
    let FormDetails { contest, boxes, station, tally, mut frame } = details;
    let Attempt { key, revision, index, notice, faults, confirmation } = attempt;
    let address = format!("/meja/formulir/{}/{}", contest.id, station.code);
    let hidden = vec![Field::hidden("revisi", revision.to_string()), shown::field(index)];
    let mut form = Form::with_key(key, format!("{address}/baca"), "Kirim bacaan", hidden);
    form.sums = serde_json::to_string(&sums::of(&contest)).unwrap_or_default();
    form.groups.extend(paper::groups(&contest, boxes, typed));
    paper::mark(&mut form.groups, &faults);
    form.groups.extend(confirmation.map(|field| Group { heading: String::new(), fields: vec![field] }));
    let place: Vec<&str> = station.path.iter().skip(1).map(|step| step.name.as_str()).collect();
    let text = format!(
        "{}. Isi angka seperti tertulis di formulir. Bagian yang tidak ada dibiarkan kosong. Bacaan sebelumnya sengaja \
         tidak ditampilkan.",
        place.join(" \u{203a} ")
    );
    let links = vec![Link::new(format!("{address}/berikut"), "Lewati formulir ini")];
    let source = if !tally.attachments.is_empty() {
        photos(&tally)
    } else if tally.flags.iter().any(|flag| flag.rule == PHOTOS_FOLLOW.to_string()) {
        vec![Block::warning("Foto formulir ini masih menyusul. Lewati dulu, atau baca dari kertas.")]
    } else {
        vec![Block::warning("Formulir ini tidak punya foto. Baca dari formulir kertas atau salinan saksi.")]
    };
    let reading = if tally.state == "disputed" { "Bacaan penentu" } else { "Bacaan kedua" };
    let sections = vec![
        Section::new("Foto formulir", source).on(Side::Photo),
        Section::new(reading, vec![Block::Text(text), Block::Form(form), Block::Links(links)])
            .on(Side::Numbers),
    ];
    frame.notice = notice.map(Notice::error).or(frame.notice);
    let heading = format!("{reading}: {}", frame.title);
    frame::page_with_script(frame, &heading, sections)
}

/// The checkbox that a reviewer ticks to confirm the typed numbers even though they do not add up. Its value is the
/// digest of the typed form, so the reviewer must confirm again after changing a number.
fn confirmation(form: &serde_json::Value) -> Field {
    let label = "Sudah saya cocokkan: di formulir memang tertulis angka ini, walaupun jumlahnya tidak cocok";
    Field::new(CONFIRMATION, label, Kind::Check).optional().with_value(hex(&Sha256::digest(form.to_string())))
}

/// `POST /meja/formulir/{contest}/{station}/baca`.
pub(super) async fn send(
    Path((contest, station)): Path<(String, String)>,
    posted: FormPost,
) -> Result<Response, Failure> {
    let details = load(&posted.visitor, &contest, &station).await?;
    let typed = |pointer: &str| posted.text(pointer).to_owned();
    let form = paper::filled(&details.contest, details.boxes, typed);
    let revision = posted.revision()?;
    let key = posted.key()?;
    let faults = sums::faults(&sums::of(&details.contest), typed);
    let confirmation = (!faults.is_empty()).then(|| confirmation(&form));
    let index = shown::index(&posted)?;
    let mut attempt = Attempt { key, revision, index, notice: None, faults, confirmation };
    if attempt.confirmation.as_ref().is_some_and(|field| field.value != posted.text(CONFIRMATION)) {
        let text = "Belum dikirim: ada jumlah yang tidak cocok. Periksa kotak yang ditandai. Kalau memang begitu di \
                    formulir, centang pernyataan di bawah lalu kirim lagi.";
        attempt.notice = Some(text.to_owned());
        return Ok((StatusCode::UNPROCESSABLE_ENTITY, render(details, attempt, typed)).into_response());
    }
    let path = format!("/api/v1/tallies/{}/{}/reviews", details.contest.id, details.station.code);
    let call =
        Call::new(Method::POST, path).with_json(&serde_json::json!({ "form": form }))?.with_key(key)?;
    let failure =
        match posted.visitor.client.call::<Reviewed>(&shown::if_unchanged(call, &posted, revision)?).await {
            Ok(reviewed) => {
                return Ok(redirect_after_reading(&posted.visitor, &details, revision, &reviewed.value).await);
            }
            Err(error) => Failure::from(error),
        };
    if failure.needs_sign_in {
        return Err(failure);
    }
    if !failure.is_outcome_unknown {
        (attempt.key, attempt.revision) = (uuid::Uuid::new_v4(), details.tally.revision);
        attempt.index = shown::index_of(&details.tally);
    }
    let mut faults = paper::box_faults(&failure, typed);
    let text = if faults.is_empty() {
        failure.text()
    } else {
        "Belum dikirim: perbaiki kotak yang ditandai.".to_owned()
    };
    faults.append(&mut attempt.faults);
    Ok((failure.status, render(details, Attempt { notice: Some(text), faults, ..attempt }, typed))
        .into_response())
}

/// Redirects after a reading is stored: to the next form, or to a page with both readings if they conflict.
async fn redirect_after_reading(
    visitor: &Visitor,
    details: &FormDetails,
    revision: u32,
    reviewed: &Reviewed,
) -> Response {
    let (contest, station) = (&details.contest.id, &details.station.code);
    // If a third reading equals the second, its values are stored as a new revision of the form.
    let address = match (reviewed.differences.is_empty(), reviewed.receipt.revision > revision) {
        (true, _) => next_address(visitor, contest, station, "sesuai").await,
        (false, true) => next_address(visitor, contest, station, "menentukan").await,
        (false, false) => format!("/meja/formulir/{contest}/{station}?pesan=berbeda"),
    };
    Redirect::to(&address).into_response()
}

/// `GET /meja/formulir/{contest}/{station}/berikut`.
pub(super) async fn next(Path((contest, station)): Path<(String, String)>, visitor: Visitor) -> Redirect {
    Redirect::to(&next_address(&visitor, &escaped(&contest), &station, "").await)
}

/// Returns the URL of the next unread form in the account's region. If there is none, returns the URL of the list of
/// reported forms.
async fn next_address(visitor: &Visitor, contest: &str, station: &str, message: &str) -> String {
    let region = region_of(&visitor.account.scope);
    let mut after = Some(station.to_owned());
    for _ in 0..LIST_PAGES_MAX {
        let Some(cursor) = after else { break };
        let cursor = parameter("next", &cursor);
        let path = format!("/api/v1/tallies/{contest}?region={region}&state=reported&limit=20{cursor}");
        // Ignore an error: the reading is already stored, and an error page would suggest that it was not.
        let Ok(page) = visitor.client.read::<Forms>(path).await else { break };
        if let Some(form) = page.value.forms.iter().find(|form| can_be_read(form)) {
            return format!("/meja/formulir/{contest}/{}/baca?pesan={message}", form.station);
        }
        after = page.value.next;
    }
    format!("/meja/formulir?pemilihan={contest}&keadaan=reported&pesan={message}")
}
