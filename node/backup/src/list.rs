//! `rakit backup list`: the histories of a place, with their full backups and logs.

use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use store::RocksDisk;
use store::backup::BackupDirectory;

use crate::catalog::{Catalog, History, HistoryId, StoredBackup};
use crate::log_files::LogFolder;
use crate::log_survey::LogSurvey;
use crate::medium::Medium;
use crate::place::Place;

pub async fn run(place: &mut Place, output: &Output) -> Result<(), Failure> {
    let directory = place.open().await?;
    let catalog = place.catalog(&directory).await?;
    let mut histories: Vec<&History> = catalog.all().collect();
    histories.sort_by_key(|history| history.last_time());
    let logs = survey_logs(place, &catalog, None).await?;
    let heads: Vec<HistoryId> = catalog.heads().iter().map(|head| head.id).collect();
    let (mut backups, mut lines) = (Vec::new(), Vec::new());
    for history in &histories {
        let name = history.describe();
        let end =
            if heads.contains(&history.id) { String::new() } else { text!(", sudah berakhir", ", ended") };
        lines.push(text!("riwayat {name}{end}", "history {name}{end}"));
        for (value, line) in history.backups.iter().map(|backup| describe(&directory, history.id, backup)) {
            backups.push(value);
            lines.push(line);
        }
        lines.extend(logs.iter().filter(|log| log.history == history.id).flat_map(LogSurvey::lines));
    }
    lines.extend(catalog.rivalry());
    let summary = |history: &&History| json!({"history": history.id.to_string(), "index": history.last_index(), "ended": !heads.contains(&history.id)});
    let value = json!({
        "histories": histories.iter().map(summary).collect::<Vec<_>>(),
        "backups": backups,
        "log": logs.iter().map(LogSurvey::json).collect::<Vec<_>>(),
    });
    output.answer(&value, || {
        if lines.is_empty() { text!("belum ada cadangan", "no backups yet") } else { lines.join("\n") }
    });
    Ok(())
}

fn describe(
    directory: &BackupDirectory<RocksDisk>,
    history: HistoryId,
    backup: &StoredBackup,
) -> (Value, String) {
    let (id, history) = (&backup.id, history.to_string());
    let manifest = match directory.manifest(id) {
        Ok(manifest) => manifest,
        Err(error) => {
            return (
                json!({"backup": id, "history": history, "error": error.to_string()}),
                format!("{id}  {error}"),
            );
        }
    };
    let (time, bytes, revisions) =
        (api_contract::dto::text::time(manifest.log_time), manifest.size(), manifest.revisions);
    let value = json!({
        "backup": id, "history": history, "log_time": time, "epoch": manifest.meta.epoch,
        "index": backup.link.id.index, "revisions": revisions, "bytes": bytes,
    });
    (
        value,
        text!(
            "{id}  {time}  {revisions} revisi  {bytes} bita",
            "{id}  {time}  {revisions} revisions  {bytes} bytes"
        ),
    )
}

/// Describes the stored log of each history, the one that was written last at the end. Reads every file of `read`.
pub(crate) async fn survey_logs<D: Medium>(
    place: &Place<D>,
    catalog: &Catalog,
    read: Option<HistoryId>,
) -> Result<Vec<LogSurvey>, Failure> {
    let mut surveys = Vec::new();
    for folder in LogFolder::all(place).await? {
        let reads_all = read == Some(folder.history);
        let backups = catalog
            .histories
            .get(&folder.history)
            .iter()
            .flat_map(|history| &history.backups)
            .map(|backup| backup.link.id.index)
            .collect::<Vec<_>>();
        let mut survey = LogSurvey::of(&folder, &backups, reads_all).await?;
        if !survey.faults.is_empty() {
            // A running follower may have pruned files since they were listed.
            let again = LogFolder::open(place, folder.history).await?;
            if again.files.keys().next() != folder.files.keys().next() {
                survey = LogSurvey::of(&again, &[], reads_all).await?;
            }
        }
        surveys.push(survey);
    }
    surveys.sort_by_key(|survey| catalog.histories.get(&survey.history).map(History::last_time));
    Ok(surveys)
}
