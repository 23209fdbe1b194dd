//! The location of backups: a directory, or a prefix in a bucket. Both have the same layout ([`store::backup`]).
//!
//! Invariant: checks and restores always read a local directory. Files in a bucket are first downloaded to a temporary
//! directory. A manifest is uploaded after its objects and deleted before them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use bucket::{Bucket, ListedFile};
use node_client::transfer::{bucket_address, download, on_disk, upload_file};
use node_setup::failure::Failure;
use node_setup::{settings, text};
use store::backup::{BackupManifest, BackupObject};
use tally::ids::hex;

use super::lock::{LOCKS, Lock};
use super::scratch;

pub(super) const FORMAT: &str = "FORMAT";
/// Size limit for a downloaded manifest. A larger one is truncated, and then counts as damaged.
const MANIFEST_BYTES_MAX: u64 = 128 * 1024 * 1024;

/// A directory of backups, or a bucket.
pub struct Place {
    /// The path or URL as the operator typed it.
    pub(super) name: PathBuf,
    remote: Option<(settings::Bucket, tempfile::TempDir)>,
    /// Hashes of the objects that were downloaded from the bucket and found intact.
    intact: BTreeSet<[u8; 32]>,
}

fn object_key(object: &BackupObject) -> String {
    format!("objects/{:02x}/{}", object.sha256[0], hex(&object.sha256))
}

/// The keys of a backup's checksum file and manifest, in the order in which they are written.
fn manifest_keys(id: &str) -> [String; 2] {
    ["sha256", "manifest"].map(|suffix| format!("backups/{id}.{suffix}"))
}

/// Lists the manifests and their checksum files, and ignores other files.
async fn list_manifests(bucket: &Bucket) -> Result<Vec<ListedFile>, Failure> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    let mut files = bucket.entries("backups/").await?.files;
    files.retain(|file| {
        file.name.bytes().all(is_plain)
            && matches!(file.name.rsplit_once('.'), Some((_, "manifest" | "sha256")))
    });
    Ok(files)
}

fn overtaken() -> Failure {
    Failure::precondition(text!(
        "cadangan lain baru saja disimpan di sini; jalankan lagi",
        "another backup has just been stored here; run it again"
    ))
}

impl Place {
    /// Runs `command` on the backup location `name`, which is a directory or a bucket address.
    pub fn with<T>(name: &Path, command: impl FnOnce(&mut Self) -> Result<T, Failure>) -> Result<T, Failure> {
        let remote = bucket_address(name)
            .map(node_setup::bucket::settings_for)
            .transpose()?
            .map(|settings| scratch::create().map(|scratch| (settings, scratch)));
        let mut place = Self { name: name.to_owned(), remote: remote.transpose()?, intact: BTreeSet::new() };
        command(&mut place).map_err(|Failure { exit, text }| Failure {
            exit,
            text: text.replace(&place.dir().display().to_string(), &name.display().to_string()),
        })
    }

    pub fn dir(&self) -> &Path {
        self.remote.as_ref().map_or(&self.name, |(_, scratch)| scratch.path())
    }

    /// A bucket client on the current Tokio runtime; `None` if the backups are in a directory.
    pub(super) fn bucket(&self) -> Result<Option<Bucket>, Failure> {
        let connect = |settings| node_setup::bucket::connect(settings, tokio::runtime::Handle::current());
        self.remote.as_ref().map(|(settings, _)| connect(settings)).transpose()
    }

    /// Copies the list of backups from the bucket.
    pub(super) async fn fetch_manifests(&self) -> Result<(), Failure> {
        let Some(bucket) = self.bucket()? else { return Ok(()) };
        let top = bucket.entries("").await?;
        let Some(format) = top.files.iter().find(|file| file.name == FORMAT) else {
            if top.files.is_empty() && top.folders.iter().all(|folder| folder == LOCKS) {
                return Ok(());
            }
            let url = bucket.url();
            return Err(Failure::precondition(text!(
                "{url} tidak kosong dan tidak memuat cadangan; pilih awalan lain",
                "{url} is not empty and holds no backups; choose another prefix"
            )));
        };
        download(&bucket, FORMAT, format.size.min(MANIFEST_BYTES_MAX), self.dir()).await?;
        std::fs::create_dir_all(self.dir().join("backups")).map_err(|error| on_disk(&error))?;
        for file in list_manifests(&bucket).await? {
            let key = format!("backups/{}", file.name);
            download(&bucket, &key, file.size.min(MANIFEST_BYTES_MAX), self.dir()).await?;
        }
        Ok(())
    }

    /// Downloads a backup's objects from the bucket, including damaged ones. Missing objects are skipped.
    pub(super) async fn fetch_objects(
        &mut self,
        manifest: &BackupManifest,
        mut lock: Option<&mut Lock<'_>>,
    ) -> Result<(), Failure> {
        let Some(bucket) = self.bucket()? else { return Ok(()) };
        for object in &manifest.objects {
            if let Some(lock) = &mut lock {
                lock.renew().await?;
            }
            let key = object_key(object);
            if !self.intact.contains(&object.sha256)
                && let Some(size) = bucket.size(&key).await?
                && download(&bucket, &key, size.min(object.size.saturating_add(1)), self.dir()).await?
                    == object.sha256
            {
                self.intact.insert(object.sha256);
            }
        }
        Ok(())
    }

    /// Copies a complete backup to the bucket.
    pub(super) async fn store(&self, manifest: &BackupManifest) -> Result<(), Failure> {
        let Some(bucket) = &self.bucket()? else { return Ok(()) };
        let [checksum, listing] = manifest_keys(&manifest.id);
        Lock::hold(bucket, async |lock| {
            // Fail if another backup has appeared in the bucket since the manifests were fetched. That backup may
            // belong to another cluster, or need an object that this upload would overwrite.
            let is_new = |file: &ListedFile| !self.dir().join("backups").join(&file.name).exists();
            if list_manifests(bucket).await?.iter().any(is_new) {
                return Err(overtaken());
            }
            if bucket.size(FORMAT).await?.is_none() {
                upload_file(bucket, FORMAT, self.dir()).await?;
            }
            for object in &manifest.objects {
                let key = object_key(object);
                lock.renew().await?;
                // Check the bucket again: `prune` may have removed the object before the lock was taken.
                if !self.intact.contains(&object.sha256) || bucket.size(&key).await?.is_none() {
                    upload_file(bucket, &key, self.dir()).await?;
                }
            }
            lock.renew().await?;
            let Some(size) = bucket.size(&listing).await? else {
                upload_file(bucket, &checksum, self.dir()).await?;
                return upload_file(bucket, &listing, self.dir()).await;
            };
            if download(bucket, &listing, size.min(MANIFEST_BYTES_MAX), self.dir()).await?
                == manifest.sha256()
            {
                return Ok(());
            }
            Err(overtaken())
        })
        .await
    }
}

/// Removes the backups `ids` from a bucket, then the objects that are not `needed`. Returns the freed bytes. If
/// `needed` is `None`, removes no objects and returns `None`.
pub(super) async fn remove(
    bucket: &Bucket,
    lock: &mut Lock<'_>,
    ids: &[String],
    needed: Option<BTreeSet<String>>,
) -> Result<Option<u64>, Failure> {
    for key in ids.iter().flat_map(|id| manifest_keys(id).into_iter().rev()) {
        lock.renew().await?;
        bucket.remove(&key).await?;
    }
    let Some(needed) = needed else { return Ok(None) };
    let mut freed_bytes = 0_u64;
    for shard in bucket.entries("objects/").await?.folders {
        for file in bucket.entries(&format!("objects/{shard}/")).await?.files {
            let key = format!("objects/{shard}/{}", file.name);
            if store::attachments::parse_name(&file.name).is_some() && !needed.contains(&key) {
                lock.renew().await?;
                bucket.remove(&key).await?;
                freed_bytes = freed_bytes.saturating_add(file.size);
            }
        }
    }
    Ok(Some(freed_bytes))
}
