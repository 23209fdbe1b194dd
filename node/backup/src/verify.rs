//! `rakit backup verify`: checks the state that `restore` would create, and describes it.
//!
//! Invariant: it succeeds only if that restore has every entry of its history, every photo and the settings.

use std::time::Duration;

use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use serde_json::{Value, json};
use store::attachments::path_of;
use tally::ids::{AttachmentId, hex};
use tally::units;

use crate::injected::Bug;
use crate::list::survey_logs;
use crate::log_survey::LogSurvey;
use crate::medium::Medium;
use crate::photos::unsound;
use crate::place::Place;
use crate::point::{CheckedState, Choice, failed};

const PAGE_PHOTOS: usize = 1_000;
/// A follower stores a photo a moment after its form. So a few missing ones are looked for again.
const ATTEMPTS_MAX: u32 = 5;
const PAUSE: Duration = Duration::from_secs(1);

/// Exits with status 1 if anything is damaged or missing.
pub async fn run(
    place: &mut Place,
    choice: &Choice,
    has_photos: bool,
    output: &Output,
) -> Result<(), Failure> {
    let (state, logs, photos) = verify(place, choice, has_photos, output).await.inspect_err(|_| {
        // A failure prints no JSON result, so the notes that were kept for it go to standard error.
        for note in output.notes() {
            print_error(&note);
        }
    })?;
    output.answer(&describe(&state, &logs, photos, &output.notes()), || {
        let photos = if has_photos {
            text!(", {photos} foto", ", {photos} photos")
        } else {
            text!("; foto tidak diperiksa", "; photos were not checked")
        };
        let lines =
            std::iter::once(summary_line(&state) + &photos).chain(logs.iter().flat_map(LogSurvey::lines));
        lines.collect::<Vec<_>>().join("\n")
    });
    Ok(())
}

/// Returns the state, the logs and the number of photos.
pub(crate) async fn verify<D: Medium>(
    place: &mut Place<D>,
    choice: &Choice,
    has_photos: bool,
    output: &Output,
) -> Result<(CheckedState<D>, Vec<LogSurvey>, u64), Failure> {
    let state = CheckedState::find(place, choice).await?;
    for warning in state.left_behind() {
        output.note(&warning);
    }
    if !state.damage.is_empty() {
        let (damage, id) = (state.damage.join("; "), &state.manifest().id);
        return Err(Failure::failed(text!(
            "{damage}; `rakit restore` tetap mencapai keadaan itu dari cadangan {id} dan log; ambil cadangan baru",
            "{damage}; `rakit restore` still reaches that state from backup {id} and the log; take a new backup"
        )));
    }
    let logs = survey_logs(place, &state.catalog, choice.is_newest().then_some(state.history)).await?;
    let own = || logs.iter().filter(|log| log.history == state.history);
    for warning in own().flat_map(|log| &log.warnings) {
        output.note(&text!("peringatan: {warning}", "warning: {warning}"));
    }
    let faults = own().flat_map(|log| log.faults.clone()).collect::<Vec<_>>().join("; ");
    if choice.is_newest() && !faults.is_empty() {
        return Err(Failure::failed(text!(
            "keadaan terbaru utuh, tetapi sebagian titik sebelumnya tidak dapat dipulihkan: {faults}; `rakit backup prune` menghapusnya bersama cadangan lama",
            "the newest state is whole, but some earlier points cannot be restored: {faults}; `rakit backup prune` removes them with the old backups"
        )));
    }
    if place.settings(state.history).await?.is_none() {
        output.note(&text!(
            "cadangan ini tanpa pengaturan simpul; `rakit restore` perlu --settings",
            "this backup lacks the nodes' settings; `rakit restore` needs --settings"
        ));
    }
    let photos = if has_photos { check_photos(place, &state).await? } else { 0 };
    Ok((state, logs, photos))
}

/// Reads every photo that the state's forms name, and returns their number.
async fn check_photos<D: Medium>(place: &Place<D>, state: &CheckedState<D>) -> Result<u64, Failure> {
    let (rows, _guard) = state.rows()?;
    let (mut named, mut count, mut after) = (0, 0, None);
    let mut lacking: Vec<AttachmentId> = Vec::new();
    while let ids @ [.., last] = &rows.attachments(after, PAGE_PHOTOS).map_err(failed)?[..] {
        let found = unsound(place, ids).await?;
        named += units::to_u64(ids.len());
        count += found.len();
        lacking.extend(found);
        lacking.truncate(PAGE_PHOTOS);
        after = Some(*last);
    }
    let has_log = state.catalog.history(state.history)?.log_end.is_some();
    for _ in 1..ATTEMPTS_MAX {
        if has_log && (1..=PAGE_PHOTOS).contains(&count) {
            tokio::time::sleep(PAUSE).await;
            lacking = unsound(place, &lacking).await?;
            count = lacking.len();
        }
    }
    let Some(first) = lacking.first().filter(|_| !Bug::UncountedPhotos.is_injected()) else {
        return Ok(named);
    };
    let first = place.dir().join(path_of(*first));
    let first = first.display();
    Err(Failure::failed(text!(
        "formulirnya utuh, tetapi {count} dari {named} foto tidak ada atau rusak, misalnya {first}; hapus yang rusak, lalu ambil cadangan lagi. --no-photos hanya memeriksa formulir",
        "the forms are whole, but {count} of {named} photos are missing or damaged, such as {first}; delete damaged ones, then take another backup. --no-photos checks only the forms"
    )))
}

fn describe(state: &CheckedState, logs: &[LogSurvey], photos: u64, notes: &[String]) -> Value {
    let manifest = state.manifest();
    json!({
        "backup": manifest.id,
        "sha256": hex(&manifest.sha256()),
        "cluster": hex(&manifest.meta.cluster),
        "history": state.history.to_string(),
        "name": manifest.name,
        "epoch": manifest.meta.epoch,
        "node": manifest.node,
        "index": state.last().index,
        "term": state.last().term,
        "log_time": api_contract::dto::text::time(state.ledger().log_time),
        "level": state.ledger().level,
        "forms": state.sums().forms,
        "photos": photos,
        "revisions": state.ledger().leaves,
        "bytes": manifest.size(),
        "state_hash": hex(&state.sums().state.to_be_bytes()),
        "content_hash": hex(&state.sums().content.to_be_bytes()),
        "entries": state.entries(),
        "hashes_checked": state.hashes_checked(),
        "log": logs.iter().map(LogSurvey::json).collect::<Vec<_>>(),
        "notes": notes,
    })
}

fn summary_line(state: &CheckedState) -> String {
    let manifest = state.manifest();
    let (id, name, cluster) = (&manifest.id, &manifest.name, hex(&manifest.meta.cluster));
    let (epoch, index) = (manifest.meta.epoch, state.last().index);
    let (time, forms) = (api_contract::dto::text::time(state.ledger().log_time), state.sums().forms);
    let hash = hex(&state.sums().state.to_be_bytes());
    let entries = state.entries();
    let log = if entries > 0 {
        text!(" dengan {entries} entri log", " with {entries} log entries")
    } else {
        String::new()
    };
    text!(
        "cadangan {id}{log} utuh: klaster \"{name}\" ({cluster}), epoch {epoch}, indeks {index}, {time}, {forms} formulir, sidik keadaan {hash}",
        "backup {id}{log} is whole: cluster \"{name}\" ({cluster}), epoch {epoch}, index {index}, {time}, {forms} forms, state hash {hash}"
    )
}
