//! Reads the catalogue of a place, and stores the small files of each history.
//!
//! ```text
//! histories/HISTORY    the histories that it succeeds
//! settings/HISTORY     a node's settings at its newest full backup; empty if the node sent none
//! ```
//!
//! Invariant: each file begins with a line that has the SHA-256 of the rest, and is written before the backup's manifest.

use std::collections::BTreeMap;

use node_setup::failure::Failure;
use node_setup::settings_copy::SettingsCopy;
use node_setup::text;
use sha2::{Digest as _, Sha256};
use store::backup::BackupDirectory;
use tally::ids::hex;

use crate::catalog::{
    Catalog, History, HistoryId, StoredBackup, Succession, Successions, Summary, parse_backup_name,
};
use crate::log_files::LogFolder;
use crate::medium::Medium;
use crate::place::Place;
use crate::refused;

pub(crate) const HISTORIES: &str = "histories";
pub(crate) const SETTINGS: &str = "settings";
const FILE_BYTES_MAX: u64 = 1024 * 1024;

fn checksum_line(content: &[u8]) -> Vec<u8> {
    format!("{}\n", hex(&Sha256::digest(content))).into_bytes()
}

impl<D: Medium> Place<D> {
    pub(crate) async fn catalog(&self, directory: &BackupDirectory<D>) -> Result<Catalog, Failure> {
        let mut histories = BTreeMap::new();
        for name in directory.list().map_err(|error| refused(&error))? {
            let manifest = directory.manifest(&name).ok();
            let (id, link) = parse_backup_name(&name, manifest.as_ref().map(|manifest| manifest.meta.epoch));
            let summary = manifest
                .map(|manifest| Summary { cluster: manifest.meta.cluster, log_time: manifest.log_time });
            histories.entry(id).or_insert_with(|| History::new(id)).backups.push(StoredBackup {
                id: name,
                link,
                summary,
            });
        }
        for folder in LogFolder::all(self).await? {
            if let Some((_, batch)) = folder.end().await? {
                let end = (batch.last(), Summary { cluster: batch.cluster, log_time: batch.log_time });
                histories.entry(folder.history).or_insert_with(|| History::new(folder.history)).log_end =
                    Some(end);
            }
        }
        for history in histories.values_mut().filter(|history| history.is_proved()) {
            history.succeeds = self.successions(history.id).await?;
        }
        Ok(Catalog { histories })
    }

    /// The content of a file; `None` if it is missing, archived or damaged.
    async fn read_checked(&self, key: &str) -> Result<Option<Vec<u8>>, Failure> {
        let Ok(mut line) = self.read(key, FILE_BYTES_MAX).await? else { return Ok(None) };
        let content = line.split_off(checksum_line(&[]).len().min(line.len()));
        Ok((line == checksum_line(&content)).then_some(content))
    }

    /// Writes a file, unless it has this content.
    async fn write_checked(&self, key: &str, content: &[u8]) -> Result<(), Failure> {
        if self.read_checked(key).await?.is_some_and(|stored| stored == content) {
            return Ok(());
        }
        self.write(key, &[&checksum_line(content), content].concat()).await
    }

    async fn successions(&self, history: HistoryId) -> Result<Option<Successions>, Failure> {
        let content = self.read_checked(&format!("{HISTORIES}/{history}")).await?.unwrap_or_default();
        let named = serde_json::from_slice::<BTreeMap<String, Succession>>(&content).ok();
        Ok(named
            .and_then(|named| named.into_iter().map(|(name, one)| Some((name.parse().ok()?, one))).collect()))
    }

    pub(crate) async fn store_successions(
        &self,
        history: HistoryId,
        successions: &Successions,
    ) -> Result<(), Failure> {
        let named: BTreeMap<String, &Succession> =
            successions.iter().map(|(id, one)| (id.to_string(), one)).collect();
        let content = serde_json::to_vec(&named).map_err(|error| Failure::failed(error.to_string()))?;
        self.write_checked(&format!("{HISTORIES}/{history}"), &content).await
    }

    /// `settings` is `None` if the node has sent none, and then replaces no intact copy.
    pub(crate) async fn store_settings(
        &self,
        history: HistoryId,
        settings: Option<&[u8]>,
    ) -> Result<(), Failure> {
        let key = format!("{SETTINGS}/{history}");
        if settings.is_none() && self.read_checked(&key).await?.is_some() {
            return Ok(());
        }
        self.write_checked(&key, settings.unwrap_or_default()).await
    }

    /// The settings of a history. `None` if its nodes sent none. Fails if they are missing or damaged.
    pub async fn settings(&self, history: HistoryId) -> Result<Option<SettingsCopy>, Failure> {
        let key = format!("{SETTINGS}/{history}");
        let damaged = || {
            Failure::failed(text!(
                "{key} tidak ada atau rusak; cadangan penuh berikutnya menulisnya lagi",
                "{key} is missing or damaged; the next full backup writes it again"
            ))
        };
        if history.random.is_none() {
            return Ok(None);
        }
        let content = self.read_checked(&key).await?.ok_or_else(damaged)?;
        if content.is_empty() {
            return Ok(None);
        }
        serde_json::from_slice(&content).map(Some).map_err(|_| damaged())
    }
}
