//! The page for entering the results of an irregular count, such as a revote or a recount. It can also make a form
//! regular again if the form was marked as irregular by mistake.
//!
//! Invariant: the boxes start empty, because an irregular count has a new paper form. After an error the page keeps
//! what was typed.

use api_contract::client::{Call, ClientError};
use api_contract::words;
use axum::extract::Path;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::Method;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use tally::rules::PHOTOS_FOLLOW;
use tally::station::CountKind;

use super::blocks::{Block, Field, Form, Group, Kind, Section};
use super::failure::Failure;
use super::form_details::{FormDetails, load};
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

/// `GET /meja/formulir/{contest}/{station}/ulang`.
pub(super) async fn page(
    Path((contest, station)): Path<(String, String)>,
    visitor: Visitor,
) -> Result<Response, Failure> {
    if !visitor.is(&["officer", "super_admin"]) {
        return Err(Failure::forbidden());
    }
    let details = load(&visitor, &contest, &station).await?;
    let (tally, kind) = (&details.tally, visitor.query_value("jenis"));
    let unmarks = kind == CountKind::Unmarked.name();
    if unmarks && tally.count_kind.is_none() {
        let address = format!("/meja/formulir/{}/{}", tally.contest, tally.station);
        return Ok(Redirect::to(&address).into_response());
    }
    let stored = if unmarks { json!(tally.form) } else { Value::Null };
    let attempt = Attempt {
        key: uuid::Uuid::new_v4(),
        revision: tally.revision,
        index: shown::index_of(tally),
        is_rehearsal: tally.rehearsal,
        faults: Vec::new(),
        confirmation: None,
    };
    Ok(render(details, attempt, |name| match name {
        "jenis" => kind.to_owned(),
        pointer => {
            stored.pointer(pointer).and_then(Value::as_u64).map(|count| count.to_string()).unwrap_or_default()
        }
    }))
}

fn render(details: FormDetails, attempt: Attempt, typed: impl Fn(&str) -> String) -> Response {
    let FormDetails { contest, station, tally, frame } = details;
    let mut kinds = KINDS.map(|kind| (kind.name(), words::count_kind(kind))).to_vec();
    kinds.extend(tally.count_kind.as_ref().map(|_| (CountKind::Unmarked.name(), "Reguler: tanda dicabut")));
    let mut fields = vec![
        Field::hidden("revisi", attempt.revision.to_string()),
        shown::field(attempt.index),
        Field::choice("jenis", "Jenis", &kinds, &typed("jenis")),
        Field::new("alasan", "Alasan", Kind::Lines).with_value(typed("alasan")).with_hint("Bisa dibaca umum"),
    ];
    fields.extend(attempt.is_rehearsal.then(|| Field::hidden("latihan", "ya")));
    let address = format!("/meja/formulir/{}/{}/ulang", contest.id, station.code);
    let mut form = Form::with_key(attempt.key, address, "Simpan formulir", fields);
    form.sums = serde_json::to_string(&sums::of(&contest)).unwrap_or_default();
    form.groups.extend(paper::groups(&contest, typed));
    paper::mark(&mut form.groups, &attempt.faults);
    form.groups.extend(attempt.confirmation.map(|value| {
        let label = "Sudah saya cocokkan: di formulir memang tertulis angka ini";
        let field = Field::new(CONFIRMATION, label, Kind::Check).optional().with_value(value);
        Group { heading: String::new(), fields: vec![field] }
    }));
    let text =
        "Formulir ini menggantikan semua angka sebelumnya dari TPS ini. Isi seperti tertulis di kertas.";
    let warning = if attempt.is_rehearsal {
        Some("Selama latihan, formulir ini ditandai sebagai latihan, bukan menurut jenisnya.")
    } else {
        (tally.state == "certified")
            .then_some("Formulir lama sudah disahkan. Pengesah harus menahannya lebih dahulu.")
    };
    let mut blocks = vec![Block::text(text)];
    blocks.extend(warning.map(Block::warning));
    let photos =
        "Halaman ini tidak menerima foto. Formulir yang dikonfirmasi menunggu fotonya dari aplikasi entri.";
    blocks.extend(contest.photo_required.then(|| Block::text(photos)));
    blocks.push(Block::Form(form));
    let heading = format!("Pemungutan ulang atau susulan: {}", frame.title);
    frame::page_with_script(frame, &heading, vec![Section::new("", blocks)])
}

/// Returns the violated rules that the user must confirm, as listed in the API's refusal.
fn to_confirm(error: &ClientError) -> Vec<&str> {
    let ClientError::Refused(problem) = error else { return Vec::new() };
    let flags = problem.extra.flags.iter().flatten();
    flags.filter(|flag| flag.severity == "confirm").map(|flag| flag.rule.as_str()).collect()
}

/// `POST /meja/formulir/{contest}/{station}/ulang`.
pub(super) async fn send(
    Path((contest, station)): Path<(String, String)>,
    posted: FormPost,
) -> Result<Response, Failure> {
    let mut details = load(&posted.visitor, &contest, &station).await?;
    let typed = |name: &str| posted.text(name).to_owned();
    let form = paper::filled(&details.contest, typed);
    let revision = posted.revision()?;
    let (key, is_rehearsal) = (posted.key()?, !posted.text("latihan").is_empty());
    let digest = hex(&Sha256::digest(form.to_string()));
    let confirmed = posted.text(CONFIRMATION).strip_prefix(&digest).unwrap_or_default();
    let mut confirm: Vec<String> = confirmed.split_whitespace().map(str::to_owned).collect();
    // This page cannot upload photos. So the request promises that the required photos will be sent later.
    if details.contest.photo_required && !confirm.is_empty() {
        confirm.push(PHOTOS_FOLLOW.to_string());
    }
    let kind = if is_rehearsal { CountKind::Rehearsal.name() } else { posted.text("jenis") };
    let body =
        json!({ "form": form, "confirm": confirm, "reason": posted.text("alasan"), "count_kind": kind });
    let place = format!("{}/{}", details.contest.id, details.station.code);
    let call = Call::new(Method::PUT, format!("/api/v1/tallies/{place}")).with_json(&body)?.with_key(key)?;
    let call = match revision {
        0 => call.with_header("if-none-match", "*")?,
        _ => call.with_header("if-match", &format!("\"{revision}\""))?,
    };
    let (index, names) =
        (shown::index(&posted)?, (details.contest.id.as_str(), details.station.code.as_str()));
    let (failure, confirmation) = match shown::check(&posted.visitor, names, (index, key), |_| true).await {
        Err(failure) => (failure, None),
        Ok(()) => {
            let Err(error) = posted.visitor.client.call::<Value>(&call).await else {
                return Ok(Redirect::to(&format!("/meja/formulir/{place}?pesan=disimpan")).into_response());
            };
            let rules = Some(to_confirm(&error)).filter(|rules| !rules.is_empty());
            let confirmation = rules.map(|rules| format!("{digest} {}", rules.join(" ")));
            (Failure::from(error), confirmation)
        }
    };
    if failure.needs_sign_in {
        return Err(failure);
    }
    let faults = paper::box_faults(&failure, typed);
    let text = if faults.is_empty() { failure.text() } else { "Perbaiki kotak yang ditandai.".to_owned() };
    details.frame.notice = Some(Notice::error(text));
    // If the outcome is unknown, the retry must repeat the same request.
    let attempt = if failure.is_outcome_unknown {
        let confirmation = (!confirmed.is_empty()).then(|| typed(CONFIRMATION));
        Attempt { key, revision, index, is_rehearsal, faults, confirmation }
    } else {
        let (key, revision) = (uuid::Uuid::new_v4(), details.tally.revision);
        Attempt { key, revision, index: shown::index_of(&details.tally), is_rehearsal, faults, confirmation }
    };
    Ok((failure.status, render(details, attempt, typed)).into_response())
}
