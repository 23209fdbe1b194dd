//! Copies files between this machine and a bucket.
//!
//! Invariant: [`upload`] succeeds only after its bytes were read back from the bucket.

use std::fs::{self, File};
use std::io::{self, Read, Write as _};
use std::path::Path;

use bucket::{Bucket, BucketError, Headers, PART_BYTES};
use bytes::Bytes;
use node_setup::failure::Failure;
use node_setup::text;
use sha2::{Digest as _, Sha256};

/// Returns `dir` as a bucket address if it starts with `s3:`.
pub fn bucket_address(dir: &Path) -> Option<&str> {
    dir.to_str().filter(|url| url.trim_start().to_ascii_lowercase().starts_with("s3:"))
}

/// Reads the next part of an upload: up to `PART_BYTES`.
pub fn read_part(from: &mut impl Read) -> Result<Bytes, Failure> {
    let mut part = Vec::new();
    let read = from.take(PART_BYTES).read_to_end(&mut part);
    read.map_err(|error| {
        Failure::failed(text!("berkas tidak terbaca: {error}", "a file cannot be read: {error}"))
    })?;
    Ok(part.into())
}

/// The failure for a local I/O error. It names `TMPDIR`, because the usual cause is a full temporary directory.
pub fn on_disk(error: &io::Error) -> Failure {
    Failure::precondition(format!("{} (TMPDIR): {error}", std::env::temp_dir().display()))
}

/// Downloads the first `size` bytes of the object `key` to the file `dir/key`. Returns their SHA-256.
pub async fn download(bucket: &Bucket, key: &str, size: u64, dir: &Path) -> Result<[u8; 32], Failure> {
    download_unless_archived(bucket, key, size, dir).await?.ok_or_else(|| archived(bucket, key))
}

/// The failure for an object that the store has archived.
pub fn archived(bucket: &Bucket, key: &str) -> Failure {
    let url = bucket.url();
    Failure::precondition(text!(
        "{url}/{key} diarsipkan dan tidak dapat dibaca; pulihkan objek itu di penyimpanannya, dan hapus aturan lifecycle yang mengarsipkannya",
        "{url}/{key} is archived and cannot be read; restore the object in the store, and remove the lifecycle rule that archives it"
    ))
}

/// Like [`download`], but returns `None` and leaves an empty file if the store has archived the object.
pub async fn download_unless_archived(
    bucket: &Bucket,
    key: &str,
    size: u64,
    dir: &Path,
) -> Result<Option<[u8; 32]>, Failure> {
    let (path, mut hash) = (dir.join(key), Sha256::new());
    let file = fs::create_dir_all(path.parent().unwrap_or(dir)).and_then(|()| File::create(&path));
    let mut file = file.map_err(|error| on_disk(&error))?;
    let write = |part: &[u8]| {
        hash.update(part);
        file.write_all(part).map_err(|error| on_disk(&error))
    };
    let is_read = bucket.download_unless_archived(key, size, write).await?;
    Ok(is_read.then(|| hash.finalize().into()))
}

/// Uploads the file `dir/key` under `key`.
pub async fn upload_file(bucket: &Bucket, key: &str, dir: &Path) -> Result<(), Failure> {
    upload(bucket, key, File::open(dir.join(key)).map_err(|error| on_disk(&error))?).await
}

/// Uploads an object and reads it back. Deletes the object if the bytes differ and the key may delete.
pub async fn upload(bucket: &Bucket, key: &str, mut from: impl Read) -> Result<(), Failure> {
    let (mut sent, mut returned, mut size) = (Sha256::new(), Sha256::new(), 0);
    let read = || {
        let part = read_part(&mut from)?;
        sent.update(&part);
        size += tally::units::to_u64(part.len());
        Ok::<_, Failure>(part)
    };
    bucket.upload(key, Headers::PRIVATE, read).await?;
    let has_size = bucket.size(key).await? == Some(size);
    let hash = |part: &[u8]| {
        returned.update(part);
        Ok::<_, Failure>(())
    };
    bucket.download(key, if has_size { size } else { 0 }, hash).await?;
    if has_size && sent.finalize() == returned.finalize() {
        return Ok(());
    }
    bucket.remove_if_allowed(key).await?;
    Err(BucketError::Damaged(key.to_owned()).into())
}
