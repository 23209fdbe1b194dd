//! Copies photos in bulk between a node's data directory and the backups.
//!
//! Invariant: a copy gets its final name, the hash of its content, only after its bytes were checked against that hash
//! and flushed.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use node_client::output::Output;
use node_client::transfer::{download, on_disk, upload};
use node_setup::failure::Failure;
use node_setup::{durable, file_system, text};
use store::attachments::{TRAILER_BYTES, is_intact, parse_name, path_of};
use tally::ids::AttachmentId;

use crate::attachment_files::{ATTACHMENTS, is_hexadecimal, names, shards};
use crate::medium::Medium;
use crate::place::Place;

/// Concurrent transfers.
pub(crate) const TRANSFERS_MAX: usize = 8;
pub(crate) const FILE_BYTES_MAX: u64 = cluster::settings::ATTACHMENT_BYTES_MAX + TRAILER_BYTES;
/// Subdirectory for copies that are not flushed yet. A node empties it at startup.
const STAGING: &str = "staging";
/// Number of files copied per flush of the file system.
const BATCH_FILES: usize = 1_000;

pub(crate) fn require_data_directory(data: &Path) -> Result<(), Failure> {
    if data.join("IDENTITY").exists() {
        return Ok(());
    }
    let shown = data.display();
    Err(Failure::usage(text!(
        "--photos {shown}: bukan direktori data simpul yang terbaca; sebutkan node.data simpul di mesin ini",
        "--photos {shown}: not a readable data directory of a node; name node.data of the node on this machine"
    )))
}

/// The bytes of an attachment, if their hash matches the file name.
fn read_checked(path: &Path) -> io::Result<Option<Vec<u8>>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(FILE_BYTES_MAX).read_to_end(&mut bytes)?;
    let id = path.file_name().and_then(|name| parse_name(name.to_str()?));
    Ok(id.is_some_and(|id| is_intact(id, &bytes)).then_some(bytes))
}

/// Gives a node's intact photo a second name in the backups, which takes no space. Returns whether that was possible.
pub(crate) fn link_one<D: Medium>(data: &Path, place: &Place<D>, id: AttachmentId) -> bool {
    let key = path_of(id);
    let (source, target) = (data.join(&key), place.dir().join(&key));
    place.bucket.is_none()
        && file_system::device(data) == file_system::device(place.dir())
        && read_checked(&source).is_ok_and(|bytes| bytes.is_some())
        && place.make_folder_for(&key).is_ok()
        && fs::hard_link(source, &target).is_ok()
        && target.parent().is_some_and(|folder| durable::sync_directory(folder).is_ok())
}

/// Reads an attachment; `None` if it is missing or damaged. Prints a note for a damaged one.
fn read_to_copy(source: &Path, output: &Output) -> io::Result<Option<Vec<u8>>> {
    match read_checked(source) {
        Ok(None) => {
            let shown = source.display();
            output.note(&text!("{shown}: rusak, tidak disalin", "{shown}: is damaged and is not copied"));
            Ok(None)
        }
        // A missing file is no error: the node may have just removed it because no form references it.
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read,
    }
}

/// Copies a node's attachments into the backups, skipping those already there. Returns how many it copied.
pub(crate) async fn back_up(data: &Path, place: &Place, output: &Output) -> Result<u64, Failure> {
    let failed = |error: io::Error| Failure::failed(format!("{}: {error}", data.display()));
    let Some(bucket) = &place.bucket else { return copy(data, place.dir(), Some(place), output) };
    let mut copied = 0;
    for shard in shards(&data.join(ATTACHMENTS)).map_err(failed)? {
        let folder = format!("{ATTACHMENTS}/{shard}/");
        let stored: BTreeSet<String> =
            bucket.entries(&folder).await?.files.into_iter().map(|file| file.name).collect();
        let names = names(&data.join(&folder)).map_err(failed)?;
        let keys = names.iter().filter(|name| !stored.contains(*name)).map(|name| format!("{folder}{name}"));
        let uploads = stream::iter(keys).map(|key| async move {
            let Some(bytes) = read_to_copy(&data.join(&key), output).map_err(failed)? else {
                return Ok(0);
            };
            upload(bucket, &key, bytes.as_slice()).await.map(|()| 1)
        });
        copied +=
            uploads.buffer_unordered(TRANSFERS_MAX).try_collect::<Vec<u64>>().await?.iter().sum::<u64>();
    }
    Ok(copied)
}

/// Copies all photos of the backups into a new node's data directory, and returns how many. Those in a bucket are
/// downloaded in batches.
pub async fn restore(place: &Place, data: &Path, output: &Output) -> Result<u64, Failure> {
    let dir = place.dir();
    let work = |dir| copy(dir, data, None, output);
    let Some(bucket) = &place.bucket else { return work(dir) };
    let (mut count, mut waiting) = (0, 0);
    let shards = bucket.entries(&format!("{ATTACHMENTS}/")).await?.folders;
    for shard in shards.into_iter().filter(|name| is_hexadecimal(name, 3)) {
        let folder = &format!("{ATTACHMENTS}/{shard}/");
        let mut files = bucket.entries(folder).await?.files;
        files.retain(|file| is_hexadecimal(&file.name, 64));
        waiting += files.len();
        let copies = stream::iter(files).map(|file| async move {
            download(bucket, &format!("{folder}{}", file.name), file.size.min(FILE_BYTES_MAX), dir)
                .await
                .map(drop)
        });
        copies.buffer_unordered(TRANSFERS_MAX).try_collect::<()>().await?;
        if waiting >= BATCH_FILES {
            (count, waiting) = (count + work(dir)?, 0);
            fs::remove_dir_all(dir.join(ATTACHMENTS)).map_err(|error| on_disk(&error))?;
        }
    }
    Ok(count + work(dir)?)
}

/// Copies the attachments that are in `from` but not in `to`, and returns how many it copied. Skips a damaged
/// attachment and prints a note. If `to` is the directory of `backups`, links them where it can.
fn copy(from: &Path, to: &Path, backups: Option<&Place>, output: &Output) -> Result<u64, Failure> {
    copy_missing(&from.join(ATTACHMENTS), &to.join(ATTACHMENTS), backups, output).map_err(|error| {
        let (from, to) = (from.display(), to.display());
        Failure::failed(text!(
            "foto tidak tersalin dari {from} ke {to}: {error}; perbaiki, lalu jalankan lagi",
            "photos were not copied from {from} to {to}: {error}; repair that and run it again"
        ))
    })
}

fn copy_missing(from: &Path, to: &Path, backups: Option<&Place>, output: &Output) -> io::Result<u64> {
    let (staging, mut staged, mut copied) = (to.join(STAGING), Vec::new(), 0_u64);
    for shard in shards(from)? {
        for name in names(&from.join(&shard))? {
            let (source, target) = (from.join(&shard).join(&name), to.join(&shard).join(&name));
            if target.exists() {
                continue;
            }
            let Some(bytes) = read_to_copy(&source, output)? else { continue };
            if staged.is_empty() {
                durable::create_directory(&staging)?;
            }
            // What an interrupted run has left may be a link to the node's own file.
            if staging.join(&name).exists() {
                fs::remove_file(staging.join(&name))?;
            }
            if backups.is_none() || fs::hard_link(&source, staging.join(&name)).is_err() {
                let room = backups.map(|place| place.require_room(tally::units::to_u64(bytes.len())));
                room.transpose().map_err(io::Error::other)?;
                File::create(staging.join(&name))?.write_all(&bytes)?;
            }
            staged.push((staging.join(&name), target));
            copied += 1;
            if staged.len() >= BATCH_FILES {
                publish(&staging, &mut staged)?;
            }
        }
    }
    publish(&staging, &mut staged)?;
    Ok(copied)
}

/// Flushes the staged copies and renames them into place. It flushes the whole file system instead of each file.
fn publish(staging: &Path, staged: &mut Vec<(PathBuf, PathBuf)>) -> io::Result<()> {
    if staged.is_empty() {
        return Ok(());
    }
    let directory = File::open(staging)?;
    rustix::fs::syncfs(&directory)?;
    for (copy, target) in staged.drain(..) {
        target.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::rename(copy, target)?;
    }
    Ok(rustix::fs::syncfs(&directory)?)
}

#[cfg(test)]
mod tests {
    use sha2::{Digest as _, Sha256};
    use store::attachments::{AttachmentMetadata, MediaType, file_of};
    use tally::ids::LogTime;

    use super::*;

    #[test]
    fn copy_skips_damaged_and_already_copied_attachments() {
        let folder = tempfile::tempdir().unwrap();
        let (data, backups) = (folder.path().join("data"), folder.path().join("backups"));
        let store = |named: &[u8], bytes: &[u8]| {
            let id = AttachmentId(Sha256::digest(named).into());
            let about = AttachmentMetadata { media_type: MediaType::Png, scan: None };
            let path = data.join(path_of(id));
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            durable::write(&path, &file_of(bytes, id, about, LogTime(1)).unwrap(), durable::Access::Owner)
                .unwrap();
            backups.join(path_of(id))
        };
        let copies = [store(b"one", b"one"), store(b"two", b"rot")];
        assert_eq!([(); 2].map(|()| copy(&data, &backups, None, &Output::new(true)).unwrap()), [1, 0]);
        assert_eq!(copies.map(|copy| copy.exists()), [true, false]);
    }
}
