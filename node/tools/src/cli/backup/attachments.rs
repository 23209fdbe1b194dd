//! Attachments in a backup directory. `DIR/blobs` has the layout of a node's `data/blobs` and is shared by all backups
//! in `DIR`.
//!
//! Invariant: a copy gets its final name, the hash of its content, only after its bytes were checked against that hash
//! and flushed.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use node_client::operator::block_on;
use node_client::output::Output;
use node_client::transfer::{download, on_disk, upload};
use node_setup::failure::Failure;
use node_setup::{durable, text};
use sha2::{Digest as _, Sha256};
use store::attachments::TRAILER_BYTES;
use tally::ids::hex;

use super::place::Place;
use crate::attachment_files::{ATTACHMENTS, is_hexadecimal, names, shards};

/// Subdirectory for copies that are not flushed yet. A node empties it at startup.
const STAGING: &str = "staging";
/// Number of files copied per flush of the file system.
const BATCH_FILES: usize = 1_000;
/// Concurrent transfers to or from a bucket.
pub(super) const TRANSFERS_MAX: usize = 8;
const FILE_BYTES_MAX: u64 = cluster::settings::ATTACHMENT_BYTES_MAX + TRAILER_BYTES;

/// The bytes of an attachment, if their hash matches the file name.
fn read_checked(path: &Path) -> io::Result<Option<Vec<u8>>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(FILE_BYTES_MAX).read_to_end(&mut bytes)?;
    let whole = path.file_name().and_then(|name| name.to_str()).is_some_and(|name| is_intact(name, &bytes));
    Ok(whole.then_some(bytes))
}

/// Whether an attachment's file, without its trailer, has the hash `name`.
pub(super) fn is_intact(name: &str, file: &[u8]) -> bool {
    let attachment =
        usize::try_from(TRAILER_BYTES).ok().and_then(|trailer| file.get(..file.len().checked_sub(trailer)?));
    attachment.is_some_and(|attachment| hex(&Sha256::digest(attachment)) == name)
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
pub(super) fn back_up(data: &Path, place: &Place, output: &Output) -> Result<u64, Failure> {
    let failed = |error: io::Error| Failure::failed(format!("{}: {error}", data.display()));
    block_on(async {
        let Some(bucket) = &place.bucket()? else { return copy(data, place.dir(), output) };
        let mut copied = 0;
        for shard in shards(&data.join(ATTACHMENTS)).map_err(failed)? {
            let folder = format!("{ATTACHMENTS}/{shard}/");
            let stored: BTreeSet<String> =
                bucket.entries(&folder).await?.files.into_iter().map(|file| file.name).collect();
            let names = names(&data.join(&folder)).map_err(failed)?;
            let keys =
                names.iter().filter(|name| !stored.contains(*name)).map(|name| format!("{folder}{name}"));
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
    })
}

/// Runs `work` on the directory that holds the backups' attachments. If they are in a bucket, downloads them in
/// batches, runs `work` on each batch and sums the results.
pub(crate) fn for_all(place: &Place, work: impl Fn(&Path) -> Result<u64, Failure>) -> Result<u64, Failure> {
    let dir = place.dir();
    block_on(async {
        let Some(bucket) = &place.bucket()? else { return work(dir) };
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
    })
}

/// Copies the attachments that are in `from` but not in `to`, and returns how many it copied. Skips a damaged
/// attachment and prints a note.
pub(crate) fn copy(from: &Path, to: &Path, output: &Output) -> Result<u64, Failure> {
    copy_missing(&from.join(ATTACHMENTS), &to.join(ATTACHMENTS), output).map_err(|error| {
        let (from, to) = (from.display(), to.display());
        Failure::failed(text!(
            "foto tidak tersalin dari {from} ke {to}: {error}; perbaiki, lalu jalankan lagi",
            "photos were not copied from {from} to {to}: {error}; repair that and run it again"
        ))
    })
}

fn copy_missing(from: &Path, to: &Path, output: &Output) -> io::Result<u64> {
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
            File::create(staging.join(&name))?.write_all(&bytes)?;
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

/// Reads every attachment of a directory of backups, and returns how many there are. Fails at the first damaged one.
pub(super) fn verify(dir: &Path) -> Result<u64, Failure> {
    let (attachments, mut count) = (dir.join(ATTACHMENTS), 0_u64);
    let failed = |error: io::Error| Failure::failed(format!("{}: {error}", attachments.display()));
    for shard in shards(&attachments).map_err(failed)? {
        let shard = attachments.join(shard);
        for name in names(&shard).map_err(failed)? {
            let path = shard.join(name);
            if read_checked(&path).map_err(failed)?.is_none() {
                let shown = path.display();
                return Err(Failure::failed(text!(
                    "{shown}: foto rusak; hapus berkas ini, lalu ambil cadangan lagi dengan --photos",
                    "{shown}: the photo is damaged; delete this file, then take another backup with --photos"
                )));
            }
            count += 1;
        }
    }
    Ok(count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copy_skips_damaged_and_already_copied_attachments() {
        let folder = tempfile::tempdir().unwrap();
        let (data, backups) = (folder.path().join("data"), folder.path().join("backups"));
        let store = |below: &Path, named: &[u8], bytes: &[u8]| {
            let name = hex(&Sha256::digest(named));
            let shard = below.join(ATTACHMENTS).join(&name[..3]);
            fs::create_dir_all(&shard).unwrap();
            durable::write(&shard.join(name), &[bytes, &[0; 512]].concat(), durable::Access::Owner).unwrap();
        };
        store(&data, b"one", b"one");
        store(&data, b"two", b"rot");
        let copies = [(); 2].map(|()| copy(&data, &backups, &Output::new(true)).unwrap());
        assert_eq!((copies, verify(&backups)), ([1, 0], Ok(1)));
        store(&backups, b"one", b"rot");
        assert!(verify(&backups).is_err());
    }
}
