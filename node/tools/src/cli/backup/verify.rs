//! `rakit backup verify`: checks a whole backup and describes it.

use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use serde_json::{Value, json};
use store::backup::VerifiedBackup;
use tally::ids::hex;

use super::check::check_with;
use super::place::Place;

/// Verifies a backup. If a file or row is damaged, the command names it and exits with status 1.
pub(super) fn run(place: &mut Place, id: Option<&str>, output: &Output) -> Result<(), Failure> {
    verify(place, id, output).inspect_err(|_| {
        // A failure prints no JSON result, so the notes that were kept for it go to standard error.
        for note in output.notes() {
            print_error(&note);
        }
    })
}

fn verify(place: &mut Place, id: Option<&str>, output: &Output) -> Result<(), Failure> {
    let checked = check_with(place, id, |warning| output.note(warning))?;
    let photos = super::attachments::for_all(place, super::attachments::verify)?;
    if photos == 0 {
        output.note(&text!(
            "cadangan ini tanpa foto: foto di simpul perlu `backup --photos`, dan foto di bucket tidak pernah masuk cadangan",
            "this backup has no photos: those on nodes need `backup --photos`, and those in a bucket are in no backup"
        ));
    }
    let value = describe(&checked.verified, photos, &output.notes());
    output
        .answer(&value, || summary_line(&checked.verified) + &text!(", {photos} foto", ", {photos} photos"));
    Ok(())
}

fn describe(verified: &VerifiedBackup, photos: u64, notes: &[String]) -> Value {
    let manifest = &verified.manifest;
    let applied = manifest.meta.applied.unwrap_or_default();
    json!({
        "backup": manifest.id,
        "sha256": hex(&manifest.sha256()),
        "cluster": hex(&manifest.meta.cluster),
        "name": manifest.name,
        "epoch": manifest.meta.epoch,
        "node": manifest.node,
        "index": applied.index,
        "term": applied.term,
        "log_time": api_contract::dto::text::time(manifest.log_time),
        "level": manifest.meta.level,
        "forms": verified.sums.forms,
        "photos": photos,
        "revisions": manifest.revisions,
        "bytes": manifest.size(),
        "state_hash": hex(&verified.sums.state.to_be_bytes()),
        "content_hash": hex(&verified.sums.content.to_be_bytes()),
        "notes": notes,
    })
}

fn summary_line(verified: &VerifiedBackup) -> String {
    let manifest = &verified.manifest;
    let (id, name, cluster) = (&manifest.id, &manifest.name, hex(&manifest.meta.cluster));
    let (epoch, index) = (manifest.meta.epoch, manifest.meta.applied.unwrap_or_default().index);
    let (time, forms) = (api_contract::dto::text::time(manifest.log_time), verified.sums.forms);
    let hash = hex(&verified.sums.state.to_be_bytes());
    text!(
        "cadangan {id} utuh: klaster \"{name}\" ({cluster}), epoch {epoch}, indeks {index}, {time}, {forms} formulir, sidik keadaan {hash}",
        "backup {id} is whole: cluster \"{name}\" ({cluster}), epoch {epoch}, index {index}, {time}, {forms} forms, state hash {hash}"
    )
}
