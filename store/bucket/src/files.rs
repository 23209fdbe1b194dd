//! Files of any size, for backups and the static site. The caller checks their content.
//!
//! Invariant: a file is sent in parts, which bounds memory and request time. An upload is visible only once complete.

use std::time::Duration;

use bytes::Bytes;
use object_store::list::{PaginatedListOptions, PaginatedListStore as _};
use object_store::multipart::MultipartStore as _;
use object_store::path::Path;
use object_store::{Attribute, Attributes, ObjectStore as _, ObjectStoreExt as _};

use crate::client::{Access, Bucket, LIST_KEYS_MAX};
use crate::error::BucketError;

/// The size of every part but the last. S3 demands at least 5 MiB.
pub const PART_BYTES: u64 = 8 * 1024 * 1024;
/// Timeout for one request. It is long enough to transfer `PART_BYTES` at 70 kB/s.
const PART_MAX: Duration = Duration::from_mins(2);
/// Maximum number of list requests for one folder.
const PAGES_MAX: usize = 100;

/// The direct children of a folder.
#[derive(Debug, Default)]
pub struct Entries {
    pub folders: Vec<String>,
    pub files: Vec<ListedFile>,
}

#[derive(Debug)]
pub struct ListedFile {
    /// The file name without its folder.
    pub name: String,
    pub size: u64,
    /// When it was written, in seconds on the store's clock.
    pub written_s: i64,
}

#[derive(Clone, Copy, Debug)]
pub struct Headers {
    /// `Content-Type`.
    pub media_type: &'static str,
    /// `Cache-Control`.
    pub cache: &'static str,
    /// Whether browsers save the file instead of showing it.
    pub is_download: bool,
}

impl Headers {
    /// The headers of a file that is not meant for browsers.
    pub const PRIVATE: Self =
        Self { media_type: "application/octet-stream", cache: "no-store", is_download: true };

    fn attributes(self) -> Attributes {
        let always = [(Attribute::ContentType, self.media_type), (Attribute::CacheControl, self.cache)];
        always
            .into_iter()
            .chain(self.is_download.then_some((Attribute::ContentDisposition, "attachment")))
            .collect()
    }
}

impl Bucket {
    /// Lists a folder. `folder` is empty or ends with a slash.
    pub async fn entries(&self, folder: &str) -> Result<Entries, BucketError> {
        let prefix = self.key(folder);
        let mut entries = Entries::default();
        let mut page_token = None;
        let name = |path: &Path| {
            let name = path.as_ref().strip_prefix(&prefix);
            name.filter(|name| !name.is_empty() && !name.contains('/')).map(str::to_owned)
        };
        for _ in 0..PAGES_MAX {
            let (s3, _) = self.target(folder);
            let prefix = prefix.clone();
            let options = PaginatedListOptions {
                delimiter: Some("/".into()),
                max_keys: Some(LIST_KEYS_MAX),
                page_token,
                ..PaginatedListOptions::default()
            };
            let page = async move { s3.list_paginated(Some(&prefix), options).await };
            let page = self.request_within(PART_MAX, Access::Read, page).await?;
            entries.folders.extend(page.result.common_prefixes.iter().filter_map(name));
            entries.files.extend(page.result.objects.iter().filter_map(|object| {
                let written_s = object.last_modified.timestamp();
                Some(ListedFile { name: name(&object.location)?, size: object.size, written_s })
            }));
            page_token = page.page_token;
            if page_token.is_none() {
                return Ok(entries);
            }
        }
        Err(BucketError::Unavailable(format!("{prefix} has too many keys")))
    }

    pub async fn size(&self, key: &str) -> Result<Option<u64>, BucketError> {
        Ok(self.read(key, true).await?.map(|object| object.meta.size))
    }

    /// Passes the first `size` bytes of a file to `write`.
    pub async fn download<E: From<BucketError>>(
        &self,
        key: &str,
        size: u64,
        mut write: impl FnMut(&[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        for offset in (0..size.div_ceil(PART_BYTES)).map(|part| part * PART_BYTES) {
            let (s3, path) = self.target(key);
            let range = offset..size.min(offset + PART_BYTES);
            let part = async move { s3.get_range(&path, range).await };
            write(&self.request_within(PART_MAX, Access::Read, part).await?)?;
        }
        Ok(())
    }

    /// Stores a file. Each call of `read` returns the next part. Only the last part is shorter than [`PART_BYTES`].
    pub async fn upload<E: From<BucketError>>(
        &self,
        key: &str,
        headers: Headers,
        mut read: impl FnMut() -> Result<Bytes, E>,
    ) -> Result<(), E> {
        let first = read()?;
        let (s3, path) = self.target(key);
        if tally::units::to_u64(first.len()) < PART_BYTES {
            return Ok(
                self.send(async move {
                    s3.put_opts(&path, first.into(), headers.attributes().into()).await.map(drop)
                })
                .await?,
            );
        }
        let id = self
            .send(async move { s3.create_multipart_opts(&path, headers.attributes().into()).await })
            .await?;
        let uploaded = self.upload_parts(key, &id, first, read).await;
        if uploaded.is_err() {
            let (s3, path) = self.target(key);
            // Ignore a failed abort: the upload's error is more useful. A lifecycle rule can remove leftover parts.
            drop(self.send(async move { s3.abort_multipart(&path, &id).await }).await);
        }
        uploaded
    }

    async fn upload_parts<E: From<BucketError>>(
        &self,
        key: &str,
        id: &str,
        mut part: Bytes,
        mut read: impl FnMut() -> Result<Bytes, E>,
    ) -> Result<(), E> {
        let mut parts = Vec::new();
        while !part.is_empty() {
            let (s3, path) = self.target(key);
            let id = id.to_owned();
            let number = parts.len();
            parts.push(self.send(async move { s3.put_part(&path, &id, number, part.into()).await }).await?);
            part = read()?;
        }
        let (s3, path) = self.target(key);
        let id = id.to_owned();
        Ok(self.send(async move { s3.complete_multipart(&path, &id, parts).await.map(drop) }).await?)
    }

    async fn send<T: Send + 'static>(
        &self,
        request: impl Future<Output = object_store::Result<T>> + Send + 'static,
    ) -> Result<T, BucketError> {
        self.request_within(PART_MAX, Access::Write, request).await
    }
}
