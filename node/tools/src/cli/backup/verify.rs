//! `rakit backup verify`: checks the state that `restore` would create, and describes it.

use node_client::operator::block_on;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use serde_json::{Value, json};
use tally::ids::hex;

use super::catalog::Catalog;
use super::list::survey_logs;
use super::log_survey::LogSurvey;
use super::place::Place;
use super::point::{CheckedState, PointArguments};

/// Verifies a backup. If a file or row is damaged, the command names it and exits with status 1.
pub(super) fn run(place: &mut Place, point: &PointArguments, output: &Output) -> Result<(), Failure> {
    verify(place, point, output).inspect_err(|_| {
        // A failure prints no JSON result, so the notes that were kept for it go to standard error.
        for note in output.notes() {
            print_error(&note);
        }
    })
}

fn verify(place: &mut Place, point: &PointArguments, output: &Output) -> Result<(), Failure> {
    let state = CheckedState::find(place, point, |warning| output.note(warning))?;
    let catalog = Catalog::read(&state.base.directory)?;
    let logs = block_on(survey_logs(place, &catalog, point.is_default()))?;
    for warning in logs.iter().flat_map(|log| &log.warnings) {
        output.note(&text!("peringatan: {warning}", "warning: {warning}"));
    }
    let faults = logs.iter().flat_map(|log| log.faults.clone()).collect::<Vec<_>>().join("; ");
    if point.is_default() && !faults.is_empty() {
        return Err(Failure::failed(text!(
            "keadaan terbaru utuh, tetapi sebagian titik sebelumnya tidak dapat dipulihkan: {faults}; `rakit backup prune` menghapusnya bersama cadangan lama",
            "the newest state is whole, but some earlier points cannot be restored: {faults}; `rakit backup prune` removes them with the old backups"
        )));
    }
    let photos = super::attachments::for_all(place, super::attachments::verify)?;
    if photos == 0 {
        output.note(&text!(
            "cadangan ini tanpa foto: foto di simpul perlu `backup --photos` atau `backup follow`, dan foto di bucket tidak pernah masuk cadangan",
            "this backup has no photos: those on nodes need `backup --photos` or `backup follow`, and those in a bucket are in no backup"
        ));
    }
    output.answer(&describe(&state, &logs, photos, &output.notes()), || {
        let summary = summary_line(&state) + &text!(", {photos} foto", ", {photos} photos");
        std::iter::once(summary).chain(logs.iter().flat_map(LogSurvey::lines)).collect::<Vec<_>>().join("\n")
    });
    Ok(())
}

fn describe(state: &CheckedState, logs: &[LogSurvey], photos: u64, notes: &[String]) -> Value {
    let manifest = &state.base.verified.manifest;
    json!({
        "backup": manifest.id,
        "sha256": hex(&manifest.sha256()),
        "cluster": hex(&manifest.meta.cluster),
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
    let manifest = &state.base.verified.manifest;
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
