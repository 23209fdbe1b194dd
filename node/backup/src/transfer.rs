//! Copies full backups between a bucket and its scratch directory.
//!
//! Invariant: a manifest is uploaded after its objects and deleted before them.

use std::collections::BTreeSet;

use bucket::{Bucket, ListedFile};
use node_client::transfer::{archived, download, download_unless_archived, on_disk, upload_file};
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use store::backup::{BackupDirectory, BackupManifest, FORMAT, object_path};

use crate::lock::{LOCKS, Lock};
use crate::medium::Medium;
use crate::place::{Place, WITHOUT_BACKUPS};
use crate::{refused, scratch};

/// Size limit for a downloaded manifest. A larger one is truncated, and then counts as damaged.
const MANIFEST_BYTES_MAX: u64 = 128 * 1024 * 1024;

/// What to do about an object that the store has archived.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) enum Archived {
    Fail,
    /// Treat it as missing, because a node has the file.
    Skip,
}

/// The keys of a backup's checksum file and manifest, in the order in which they are written.
fn manifest_keys(id: &str) -> [String; 2] {
    ["sha256", "manifest"].map(|suffix| format!("backups/{id}.{suffix}"))
}

/// Lists the manifests and their checksum files, and ignores other files.
pub(crate) async fn list_manifests(bucket: &Bucket) -> Result<Vec<ListedFile>, Failure> {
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

impl<D: Medium> Place<D> {
    /// Copies the list of backups from the bucket. An archived manifest stays empty, and so counts as damaged.
    pub(crate) async fn fetch_manifests(&mut self) -> Result<(), Failure> {
        let Some(bucket) = self.bucket.clone() else { return Ok(()) };
        let url = bucket.url();
        let top = bucket.entries("").await?;
        // A first backup writes its small files first. A key that cannot delete leaves locks, and the test files of
        // `rakit config check`.
        let is_left_over =
            |folder: &String| [LOCKS, "check"].iter().chain(&WITHOUT_BACKUPS).any(|name| folder == name);
        if top.files.is_empty() && top.folders.iter().all(is_left_over) {
            return Ok(());
        }
        // This writes a `FORMAT`, for a bucket that has lost its own.
        let opened = BackupDirectory::open_or_create(self.disk.clone());
        let directory = opened.map_err(|error| refused(&error))?;
        for file in list_manifests(&bucket).await? {
            let key = format!("backups/{}", file.name);
            let size = file.size.min(MANIFEST_BYTES_MAX);
            if download_unless_archived(&bucket, &key, size, self.dir()).await?.is_none() {
                print_error(&archived(&bucket, &key).text);
            }
        }
        if let Some(format) = top.files.iter().find(|file| file.name == FORMAT) {
            let copy = scratch::create()?;
            let size = format.size.min(MANIFEST_BYTES_MAX);
            self.has_format = download_unless_archived(&bucket, FORMAT, size, copy.path()).await?.is_some();
            if self.has_format {
                let copied = std::fs::copy(copy.path().join(FORMAT), self.dir().join(FORMAT));
                return copied.map(drop).map_err(|error| on_disk(&error));
            }
        } else if !directory.list().unwrap_or_default().iter().any(|id| directory.manifest(id).is_ok()) {
            return Err(Failure::precondition(text!(
                "{url} tidak kosong dan tidak memuat cadangan; pilih awalan lain",
                "{url} is not empty and holds no backups; choose another prefix"
            )));
        }
        print_error(&text!(
            "peringatan: {url}/{FORMAT} tidak ada atau diarsipkan, dan cadangan berikutnya menulisnya lagi; hapus aturan lifecycle yang menghapus atau mengarsipkan objek di sini",
            "warning: {url}/{FORMAT} is missing or archived, and the next backup writes it again; remove any lifecycle rule that expires or archives objects here"
        ));
        Ok(())
    }

    /// Downloads a backup's objects from the bucket, including damaged ones. Missing objects are skipped.
    pub(crate) async fn fetch_objects(
        &mut self,
        manifest: &BackupManifest,
        if_archived: Archived,
        mut lock: Option<&mut Lock<'_>>,
    ) -> Result<(), Failure> {
        let Some(bucket) = self.bucket.clone() else { return Ok(()) };
        for object in &manifest.objects {
            if let Some(lock) = &mut lock {
                lock.renew().await?;
            }
            let key = object_path(&object.sha256);
            if self.intact.contains(&object.sha256) {
                continue;
            }
            let Some(size) = bucket.size(&key).await? else { continue };
            let size = size.min(object.size.saturating_add(1));
            match download_unless_archived(&bucket, &key, size, self.dir()).await? {
                Some(sha256) if sha256 == object.sha256 => {
                    self.intact.insert(sha256);
                }
                None if if_archived == Archived::Fail => return Err(archived(&bucket, &key)),
                Some(_) | None => {}
            }
        }
        Ok(())
    }

    /// Copies a complete backup to the bucket.
    pub(crate) async fn store(&self, manifest: &BackupManifest) -> Result<(), Failure> {
        let Some(bucket) = &self.bucket else { return Ok(()) };
        let [checksum, listing] = manifest_keys(&manifest.id);
        Lock::hold(bucket, async |lock| {
            // Fail if another backup has appeared in the bucket since the manifests were fetched. That backup may
            // belong to another cluster, or need an object that this upload would overwrite.
            let is_new = |file: &ListedFile| !self.dir().join("backups").join(&file.name).exists();
            if list_manifests(bucket).await?.iter().any(is_new) {
                return Err(overtaken());
            }
            if !self.has_format {
                upload_file(bucket, FORMAT, self.dir()).await?;
            }
            for object in &manifest.objects {
                let key = object_path(&object.sha256);
                lock.renew().await?;
                // Check the bucket again: `prune` may have removed the object before the lock was taken.
                if !self.intact.contains(&object.sha256) || bucket.size(&key).await?.is_none() {
                    upload_file(bucket, &key, self.dir()).await?;
                }
            }
            lock.renew().await?;
            let Some(size) = bucket.size(&listing).await? else {
                upload_file(bucket, &checksum, self.dir()).await?;
                lock.renew().await?;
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
pub(crate) async fn remove(
    bucket: &Bucket,
    lock: &mut Lock<'_>,
    ids: &[String],
    needed: Option<BTreeSet<String>>,
) -> Result<Option<u64>, Failure> {
    for key in ids.iter().flat_map(|id| manifest_keys(id).into_iter().rev()) {
        remove_object(bucket, lock, &key).await?;
    }
    let Some(needed) = needed else { return Ok(None) };
    let mut freed_bytes = 0_u64;
    for shard in bucket.entries("objects/").await?.folders {
        for file in bucket.entries(&format!("objects/{shard}/")).await?.files {
            let key = format!("objects/{shard}/{}", file.name);
            if store::attachments::parse_name(&file.name).is_some() && !needed.contains(&key) {
                remove_object(bucket, lock, &key).await?;
                freed_bytes = freed_bytes.saturating_add(file.size);
            }
        }
    }
    Ok(Some(freed_bytes))
}

async fn remove_object(bucket: &Bucket, lock: &mut Lock<'_>, key: &str) -> Result<(), Failure> {
    lock.renew().await?;
    if bucket.remove_if_allowed(key).await? {
        return Ok(());
    }
    Err(deletion_refused(&format!("{}/{key}", bucket.url())))
}

pub(crate) fn deletion_refused(path: &str) -> Failure {
    Failure::precondition(text!(
        "{path}: penyimpanan menolak penghapusan; jalankan `prune` dengan kunci yang boleh menghapus",
        "{path}: the store refuses to delete it; run `prune` with a key that may delete"
    ))
}
