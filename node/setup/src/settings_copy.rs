//! The copy of a node's settings that a backup holds, with the files that serve the public name.
//!
//! Invariant: it has nothing that makes a node of the cluster, and no key of a bucket.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::acme_record;
use crate::durable::{self, Access};
use crate::failure::{Failure, file_error, write_error};
use crate::settings::{self, Settings};

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SettingsCopy {
    /// The text of a settings file. It names [`Self::files`] by their paths in a node's directory.
    settings: String,
    files: BTreeMap<String, String>,
}

/// The settings that name a copied file, and that file's path in a node's directory.
fn copied_files(settings: &mut Settings) -> [(&mut Option<PathBuf>, &'static str); 4] {
    [
        (&mut settings.tls.common_certificate, "tls/common.pem"),
        (&mut settings.tls.common_key, "tls/common-key.pem"),
        (&mut settings.acme.ca, "tls/acme-ca.pem"),
        (&mut settings.bucket.ca, "tls/bucket-ca.pem"),
    ]
}

impl SettingsCopy {
    /// Copies the settings of a running node. Blocks on the disk.
    pub fn of(settings: &Settings) -> Result<Self, Failure> {
        let read = |path: &Path| std::fs::read_to_string(path).map_err(|error| file_error(path, &error));
        let mut settings = settings.clone();
        let mut files = BTreeMap::new();
        for (setting, name) in copied_files(&mut settings) {
            if let Some(path) = setting {
                files.insert(name.to_owned(), read(path)?);
                *path = name.into();
            }
        }
        let record = settings.node.data.join(acme_record::FILE);
        if record.exists() {
            files.insert(acme_record::FILE.to_owned(), read(&record)?);
        }
        Ok(Self { settings: settings.to_file()?, files })
    }

    pub fn settings(&self) -> Result<Settings, Failure> {
        settings::parse(&self.settings, "rakit.toml", &[])
    }

    /// Writes the files that `settings` need into a new node's directory.
    pub fn write_files(&self, directory: &Path, settings: &Settings) -> Result<(), Failure> {
        let mut settings = settings.clone();
        let mut needed = Vec::new();
        if settings.acme.directory.is_some() {
            needed.push((acme_record::FILE, settings.node.data.join(acme_record::FILE)));
        }
        for (setting, name) in copied_files(&mut settings) {
            needed.extend(setting.take().map(|path| (name, path)));
        }
        for (name, path) in needed {
            let Some(content) = self.files.get(name) else { continue };
            let path = directory.join(path);
            // `path` comes from the backup, so it must be the one that `of` wrote.
            if name == acme_record::FILE || path == directory.join(name) {
                durable::write(&path, content.as_bytes(), Access::Owner)
                    .map_err(|error| write_error(&path, &error))?;
            }
        }
        Ok(())
    }
}
