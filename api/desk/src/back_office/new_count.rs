//! The pages on which a form is typed: `koreksi` corrects a form or enters a missing one, and `ulang` takes an irregular
//! count, such as a revote, or takes back that mark.
//!
//! Invariant: the boxes of an irregular count start empty, because it has a new paper form. After an error the page keeps
//! what was typed.

use api_contract::client::{Call, ClientError};
use api_contract::dto::form::Form as StoredForm;
use api_contract::words;
use axum::extract::Path;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::Method;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use tally::rules::PHOTOS_FOLLOW;
use tally::station::CountKind;

use super::blocks::{Block, Field, Form, Group, Kind, Section, Side};
use super::failure::Failure;
use super::form_details::{FormDetails, load, photos};
use super::frame::{self, Notice};
use super::session::FormPost;
use super::visitor::Visitor;
use super::{paper, shown, sums};

const KINDS: [CountKind; 5] = [
    CountKind::Revote,
    CountKind::DelayedVote,
    CountKind::ContinuedVote,
    CountKind::Recount,
    CountKind::DelayedCount,
];
/// Name of the checkbox with which the user confirms that the form breaks rules. The checkbox's value is the digest of
/// the typed form, followed by the rule IDs.
const CONFIRMATION: &str = "yakin";

/// The state of the page, except for the values that the user typed.
struct Attempt {
    key: uuid::Uuid,
    revision: u32,
    index: u64,
    /// Whether the page was first opened during a rehearsal. If so, the typed form must never enter the real count.
    is_rehearsal: bool,
    faults: Vec<(String, String)>,
    confirmation: Option<String>,
}

fn is_correction(visitor: &Visitor) -> bool {
    visitor.here.ends_with("/koreksi")
}

/// `GET /meja/formulir/{contest}/{station}/koreksi` and `ulang`.
pub(super) async fn page(
    Path((contest, station)): Path<(String, String)>,
    visitor: Visitor,
) -> Result<Response, Failure> {
    if !visitor.is(&["officer", "certifier", "super_admin"]) {
        return Err(Failure::forbidden());
    }
    let details = load(&visitor, &contest, &station).await?;
    let (tally, kind) = (&details.tally, visitor.query_value("jenis"));
    let unmarks = kind == CountKind::Unmarked.name();
    if unmarks && tally.count_kind.is_none() {
        let address = format!("/meja/formulir/{}/{}", tally.contest, tally.station);
        return Ok(Redirect::to(&address).into_response());
    }
    let stored = tally.form.as_ref().filter(|_| unmarks || is_correction(&visitor));
    let stored = stored.map_or(Value::Null, StoredForm::by_box);
    let attempt = Attempt {
        key: uuid::Uuid::new_v4(),
        revision: tally.revision,
        index: shown::index_of(tally),
        is_rehearsal: tally.rehearsal,
        faults: Vec::new(),
        confirmation: None,
    };
    Ok(render(&visitor, details, attempt, |name| match name {
        "jenis" => kind.to_owned(),
        pointer => {
            stored.pointer(pointer).and_then(Value::as_u64).map(|count| count.to_string()).unwrap_or_default()
        }
    }))
}

fn render(
    visitor: &Visitor,
    details: FormDetails,
    attempt: Attempt,
    typed: impl Fn(&str) -> String,
) -> Response {
    let FormDetails { contest, boxes, station, tally, frame } = details;
    let mut kinds = KINDS.map(|kind| (kind.name(), words::count_kind(kind))).to_vec();
    kinds.extend(tally.count_kind.as_ref().map(|_| (CountKind::Unmarked.name(), "Reguler: tanda dicabut")));
    let mut fields = vec![
        Field::hidden("revisi", attempt.revision.to_string()),
        shown::field(attempt.index),
        Field::new("alasan", "Alasan", Kind::Lines).with_value(typed("alasan")).with_hint("Bisa dibaca umum"),
    ];
    if !is_correction(visitor) {
        fields.insert(0, Field::choice("jenis", "Jenis", &kinds, &typed("jenis")));
    }
    fields.extend(attempt.is_rehearsal.then(|| Field::hidden("latihan", "ya")));
    let page = if is_correction(visitor) { "koreksi" } else { "ulang" };
    let address = format!("/meja/formulir/{}/{}/{page}", contest.id, station.code);
    let mut form = Form::with_key(attempt.key, address, "Simpan formulir", fields);
    form.sums = serde_json::to_string(&sums::of(&contest)).unwrap_or_default();
    form.groups.extend(paper::groups(&contest, boxes, typed));
    paper::mark(&mut form.groups, &attempt.faults);
    form.groups.extend(attempt.confirmation.map(|value| {
        let label = "Sudah saya cocokkan: di formulir memang tertulis angka ini";
        let field = Field::new(CONFIRMATION, label, Kind::Check).optional().with_value(value);
        Group { heading: String::new(), fields: vec![field] }
    }));
    let (title, text) = match (is_correction(visitor), tally.form.is_some()) {
        (true, true) => {
            ("Koreksi", "Ubah hanya kotak yang berbeda dari kertas. Foto dan angka lama tetap tersimpan.")
        }
        (true, false) => ("Formulir yang belum masuk", "Isi seperti tertulis di kertas."),
        (false, _) => (
            "Pemungutan ulang atau susulan",
            "Formulir ini menggantikan semua angka sebelumnya dari TPS ini. Isi seperti tertulis di kertas.",
        ),
    };
    let rehearsal = (attempt.is_rehearsal && !is_correction(visitor))
        .then_some("Selama latihan, formulir ini ditandai sebagai latihan, bukan menurut jenisnya.");
    let certified = (tally.state == "certified").then_some(if visitor.is(&["certifier"]) {
        "Formulir ini sudah disahkan. Sesudah diubah, formulir perlu disetujui orang kedua dan disahkan lagi."
    } else {
        "Formulir lama sudah disahkan. Pengesah harus menahannya lebih dahulu."
    });
    let role = visitor.role_label(&visitor.account.role);
    let mut blocks = vec![Block::Text(format!("{text} Riwayatnya menyebut {role} sebagai pengisi."))];
    blocks.push(Block::link(
        format!("/meja/formulir/{}/{}", contest.id, station.code),
        "Lihat formulir yang tersimpan",
    ));
    blocks.extend(rehearsal.into_iter().chain(certified).map(Block::warning));
    let note =
        "Halaman ini tidak menerima foto. Formulir yang dikonfirmasi menunggu fotonya dari aplikasi entri.";
    blocks.extend(
        (contest.photo_required && (tally.attachments.is_empty() || !is_correction(visitor)))
            .then(|| Block::text(note)),
    );
    blocks.push(Block::Form(form));
    let mut sections = vec![Section::new("", blocks)];
    if is_correction(visitor) && !tally.attachments.is_empty() {
        sections[0].side = Some(Side::Numbers);
        sections.insert(0, Section::new("Foto formulir", photos(&tally)).on(Side::Photo));
    }
    let heading = format!("{title}: {}", frame.title);
    frame::page_with_script(frame, &heading, sections)
}

/// An imported form may have a total without men and women. It stays so while only that box is filled.
fn keep_lone_totals(form: &mut Value, stored: &StoredForm) {
    let shown = stored.by_box();
    for (part, lone, pointer) in
        [("registered", "registered_total", "/total"), ("turnout", "turnout_total", "/total/total")]
    {
        let (Some(total), mut alone) = (form[part].pointer(pointer).cloned(), shown[part].clone()) else {
            continue;
        };
        alone.pointer_mut(pointer).into_iter().for_each(|place| place.clone_from(&total));
        if !shown[lone].is_null() && form[part] == alone {
            (form[part], form[lone]) = (Value::Null, total);
        }
    }
}

/// Returns the violated rules that the user must confirm, as listed in the API's refusal.
fn to_confirm(error: &ClientError) -> Vec<&str> {
    let ClientError::Refused(problem) = error else { return Vec::new() };
    let flags = problem.extra.flags.iter().flatten();
    flags.filter(|flag| flag.severity == "confirm").map(|flag| flag.rule.as_str()).collect()
}

/// `POST /meja/formulir/{contest}/{station}/koreksi` and `ulang`.
pub(super) async fn send(
    Path((contest, station)): Path<(String, String)>,
    posted: FormPost,
) -> Result<Response, Failure> {
    let mut details = load(&posted.visitor, &contest, &station).await?;
    let typed = |name: &str| posted.text(name).to_owned();
    let mut form = paper::filled(&details.contest, details.boxes, typed);
    details.tally.form.iter().for_each(|stored| keep_lone_totals(&mut form, stored));
    let revision = posted.revision()?;
    let (key, is_rehearsal) = (posted.key()?, !posted.text("latihan").is_empty());
    let digest = hex(&Sha256::digest(form.to_string()));
    let confirmed = posted.text(CONFIRMATION).strip_prefix(&digest).unwrap_or_default();
    let mut confirm: Vec<String> = confirmed.split_whitespace().map(str::to_owned).collect();
    // This page cannot upload photos. A correction names the stored ones; otherwise the required photos must follow.
    let needs_photos = details.contest.photo_required && !confirm.is_empty();
    let stored = details.tally.attachments.iter().filter(|_| needs_photos && is_correction(&posted.visitor));
    let attachments: Vec<&str> = stored.map(|photo| photo.sha256.as_str()).collect();
    if needs_photos && attachments.is_empty() {
        confirm.push(PHOTOS_FOLLOW.to_string());
    }
    let kind = if is_rehearsal { CountKind::Rehearsal.name() } else { posted.text("jenis") };
    let mut body = json!({ "form": form, "confirm": confirm, "attachments": attachments, "reason": posted.text("alasan") });
    if is_rehearsal || !is_correction(&posted.visitor) {
        body["count_kind"] = kind.into();
    }
    let place = format!("{}/{}", details.contest.id, details.station.code);
    let call = Call::new(Method::PUT, format!("/api/v1/tallies/{place}")).with_json(&body)?.with_key(key)?;
    let (call, index) = (shown::if_unchanged(call, &posted, revision)?, shown::index(&posted)?);
    // Saving the shown numbers again would only end the form's certification.
    let is_unchanged = is_correction(&posted.visitor)
        && shown::index_of(&details.tally) <= index
        && form == json!(details.tally.form);
    let (failure, confirmation) = if is_unchanged {
        (Failure::bad_request("Tidak ada angka yang diubah, jadi tidak ada yang disimpan."), None)
    } else {
        let Err(error) = posted.visitor.client.call::<Value>(&call).await else {
            return Ok(Redirect::to(&format!("/meja/formulir/{place}?pesan=disimpan")).into_response());
        };
        let rules = Some(to_confirm(&error)).filter(|rules| !rules.is_empty());
        let confirmation = rules.map(|rules| format!("{digest} {}", rules.join(" ")));
        (Failure::from(error), confirmation)
    };
    if failure.needs_sign_in {
        return Err(failure);
    }
    let faults = paper::box_faults(&failure, typed);
    let text = if faults.is_empty() { failure.text() } else { "Perbaiki kotak yang ditandai.".to_owned() };
    // The boxes of a correction hold the numbers that were shown, so they must never replace newer ones.
    let is_other_paper = details.tally.history.first().is_some_and(|report| report.index > index);
    let is_outdated =
        is_correction(&posted.visitor) && (details.tally.revision != revision || is_other_paper);
    let cure = if is_outdated {
        " Angkanya sudah lain: buka formulir yang tersimpan, dan koreksi dari sana."
    } else {
        ""
    };
    details.frame.notice = Some(Notice::error(text + cure));
    // If the outcome is unknown, the retry must repeat the same request.
    let attempt = if failure.is_outcome_unknown || is_outdated {
        let confirmation = (!confirmed.is_empty()).then(|| typed(CONFIRMATION));
        Attempt { key, revision, index, is_rehearsal, faults, confirmation }
    } else {
        let (key, revision) = (uuid::Uuid::new_v4(), details.tally.revision);
        Attempt { key, revision, index: shown::index_of(&details.tally), is_rehearsal, faults, confirmation }
    };
    Ok((failure.status, render(&posted.visitor, details, attempt, typed)).into_response())
}
