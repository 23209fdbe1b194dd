//! Files of any size, for backups and the static site. The caller checks their content.
//!
//! Invariant: a file is sent in parts, which bounds memory and request time. An upload is visible only once complete.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures_util::TryStreamExt as _;
use futures_util::stream::BoxStream;
use object_store::list::{PaginatedListOptions, PaginatedListStore as _};
use object_store::multipart::{MultipartStore as _, PartId};
use object_store::path::Path;
use object_store::{Attribute, Attributes, GetOptions, GetRange, ObjectStore as _};
use tally::units::to_u64;

use crate::client::{Access, Bucket, Clients, LIST_KEYS_MAX};
use crate::error::{BucketError, Fault, RequestError};

/// The size of every part but the last. S3 demands at least 5 MiB.
pub const PART_BYTES: u64 = 8 * 1024 * 1024;
/// Timeout for one attempt. It is long enough to transfer `PART_BYTES` at 70 kB/s.
const PART_MAX: Duration = Duration::from_mins(2);
/// Longest wait for the removal of a failed upload's parts.
const ABORT_MAX: Duration = Duration::from_secs(10);
/// Maximum number of list requests for one folder.
const PAGES_MAX: usize = 100;

/// What a store allows beyond the needs of a backup.
#[derive(Clone, Copy, Debug)]
pub struct Capabilities {
    pub can_delete: bool,
    /// Whether it answers range requests, with which an interrupted download resumes.
    pub has_ranges: bool,
}

/// The unread bytes of a download.
type Body = BoxStream<'static, object_store::Result<Bytes>>;

/// Reads about [`PART_BYTES`]. Also returns the rest of `body`, unless it has ended.
async fn take_part(mut body: Body) -> object_store::Result<(BytesMut, Option<Body>)> {
    let mut part = BytesMut::new();
    while to_u64(part.len()) < PART_BYTES {
        let Some(chunk) = body.try_next().await? else { return Ok((part, None)) };
        part.extend_from_slice(&chunk);
    }
    Ok((part, Some(body)))
}

/// A multipart upload. It keeps its clients, because either all of its parts have a checksum or none has.
#[derive(Clone)]
struct Multipart {
    clients: Clients,
    id: String,
    parts: Vec<PartId>,
}

impl Multipart {
    /// Creates an upload and sends its first part. Both are one attempt, because a store demands a checksum only at the
    /// part, and the upload must then be created again.
    async fn begin(
        clients: Clients,
        path: Path,
        headers: Headers,
        first: Bytes,
    ) -> object_store::Result<Self> {
        let id = clients.s3.create_multipart_opts(&path, headers.attributes().into()).await?;
        let sent = clients.put.put_part(&path, &id, 0, first.into()).await;
        if sent.is_err() {
            drop(clients.s3.abort_multipart(&path, &id).await);
        }
        Ok(Self { parts: vec![sent?], clients, id })
    }
}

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
            let options = PaginatedListOptions {
                delimiter: Some("/".into()),
                max_keys: Some(LIST_KEYS_MAX),
                page_token,
                ..PaginatedListOptions::default()
            };
            let page = self.request(PART_MAX, Access::Read, folder, |Clients { s3, .. }, _| {
                let prefix = prefix.clone();
                let options = options.clone();
                async move { s3.list_paginated(Some(&prefix), options).await }
            });
            let page = page.await?;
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

    /// Passes up to `size` bytes of a file to `write`.
    pub async fn download<E: From<BucketError>>(
        &self,
        key: &str,
        size: u64,
        write: impl FnMut(&[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        if self.download_unless_archived(key, size, write).await? {
            return Ok(());
        }
        Err(BucketError::Unavailable(format!("the object {}/{key} is archived", self.url())).into())
    }

    /// Like [`Self::download`], but returns `false` if the store has archived the file, for example in Glacier.
    pub async fn download_unless_archived<E: From<BucketError>>(
        &self,
        key: &str,
        size: u64,
        mut write: impl FnMut(&[u8]) -> Result<(), E>,
    ) -> Result<bool, E> {
        let mut offset = 0;
        let mut body = None;
        while offset < size {
            let (part, rest) = match self.read_part(key, offset, body).await {
                Err(error) if error.fault == Fault::Archived => return Ok(false),
                read => read.map_err(BucketError::from)?,
            };
            write(&part[..part.len().min(usize::try_from(size - offset).unwrap_or(usize::MAX))])?;
            offset += to_u64(part.len());
            body = rest;
            if body.is_none() {
                break;
            }
        }
        Ok(true)
    }

    /// Like [`take_part`], from `offset`. It continues `body` if possible. So only a retry needs a range request, which
    /// some stores answer wrongly.
    async fn read_part(
        &self,
        key: &str,
        offset: u64,
        mut body: Option<Body>,
    ) -> Result<(BytesMut, Option<Body>), RequestError> {
        self.request(PART_MAX, Access::Read, key, |Clients { s3, .. }, path| {
            let body = body.take();
            let range = (offset > 0).then_some(GetRange::Offset(offset));
            async move {
                let options = GetOptions { range, ..GetOptions::default() };
                let body = match body {
                    Some(body) => body,
                    None => s3.get_opts(&path, options).await?.into_stream(),
                };
                take_part(body).await
            }
        })
        .await
    }

    /// Stores a file. Each call of `read` returns the next part. Only the last part is shorter than [`PART_BYTES`].
    pub async fn upload<E: From<BucketError>>(
        &self,
        key: &str,
        headers: Headers,
        mut read: impl FnMut() -> Result<Bytes, E>,
    ) -> Result<(), E> {
        let first = read()?;
        if to_u64(first.len()) < PART_BYTES {
            let stored = self.send(key, |Clients { put, .. }, path| {
                let payload = first.clone().into();
                async move { put.put_opts(&path, payload, headers.attributes().into()).await.map(drop) }
            });
            return Ok(stored.await?);
        }
        let upload = self
            .send(key, move |clients, path| Multipart::begin(clients, path, headers, first.clone()))
            .await?;
        let uploaded = self.finish(key, upload.clone(), read).await;
        if uploaded.is_err() {
            let abort = self.send(key, |Clients { s3, .. }, path| {
                let id = upload.id.clone();
                async move { s3.abort_multipart(&path, &id).await }
            });
            // Ignore a failed abort: the upload's error is more useful. A lifecycle rule can remove leftover parts.
            drop(tokio::time::timeout(ABORT_MAX, abort).await);
        }
        uploaded
    }

    /// Sends the remaining parts, and completes the upload.
    async fn finish<E: From<BucketError>>(
        &self,
        key: &str,
        mut upload: Multipart,
        mut read: impl FnMut() -> Result<Bytes, E>,
    ) -> Result<(), E> {
        let mut part = read()?;
        while !part.is_empty() {
            let sent = self.send(key, |_, path| {
                let Multipart { clients, id, parts } = upload.clone();
                let payload = part.clone().into();
                async move { clients.put.put_part(&path, &id, parts.len(), payload).await }
            });
            let sent = sent.await?;
            upload.parts.push(sent);
            part = read()?;
        }
        let completed = self.send(key, |_, path| {
            let Multipart { clients, id, parts } = upload.clone();
            async move { clients.s3.complete_multipart(&path, &id, parts).await.map(drop) }
        });
        Ok(completed.await?)
    }

    /// Stores a file that is in memory.
    pub async fn upload_bytes(&self, key: &str, mut bytes: Bytes) -> Result<(), BucketError> {
        let part_bytes = usize::try_from(PART_BYTES).unwrap_or(usize::MAX);
        self.upload(key, Headers::PRIVATE, || Ok(bytes.split_to(part_bytes.min(bytes.len())))).await
    }

    async fn send<T: Send + 'static, F>(
        &self,
        key: &str,
        request: impl FnMut(Clients, Path) -> F,
    ) -> Result<T, BucketError>
    where
        F: Future<Output = object_store::Result<T>> + Send + 'static,
    {
        Ok(self.request(PART_MAX, Access::Write, key, request).await?)
    }

    /// Tries every kind of request that a backup sends, on a test file below `check/`. Fails if a backup would.
    pub async fn check_files(&self) -> Result<Capabilities, BucketError> {
        let folder = format!("check/{}/", uuid::Uuid::new_v4().simple());
        let key = format!("{folder}files/probe");
        let tried = self.try_file(&folder, &key).await;
        let removed = self.remove_if_allowed(&key).await;
        Ok(Capabilities { has_ranges: tried?, can_delete: removed? })
    }

    /// Returns whether a range request works.
    async fn try_file(&self, folder: &str, key: &str) -> Result<bool, BucketError> {
        let failed = |step: &str, error: BucketError| BucketError::Unavailable(format!("{step}: {error}"));
        let small = Bytes::from(folder.to_owned());
        let two_parts = usize::try_from(PART_BYTES).unwrap_or_default() / small.len() + 1;
        // The small file comes last, because it stays if the key cannot delete.
        for (step, bytes) in [
            ("a write", small.clone()),
            ("a multipart upload", small.repeat(two_parts).into()),
            ("a write over an object", small.clone()),
        ] {
            self.upload_bytes(key, bytes.clone()).await.map_err(|error| failed(step, error))?;
            let size = to_u64(bytes.len());
            let mut read = Vec::new();
            let keep = |part: &[u8]| {
                read.extend_from_slice(part);
                Ok::<_, BucketError>(())
            };
            self.download(key, size, keep).await?;
            let listed = self.entries(&format!("{folder}files/")).await?.files;
            let is_listed = matches!(&listed[..], [file] if file.size == size);
            if read != bytes || !is_listed || self.size(key).await? != Some(size) {
                let cause = format!("{step}: the object was not read or listed as it was written");
                return Err(BucketError::Unavailable(cause));
            }
        }
        if self.entries(folder).await?.folders != ["files"] {
            return Err(BucketError::Unavailable("the store does not list folders".to_owned()));
        }
        Ok(self.read_part(key, 1, None).await.is_ok_and(|(part, _)| part[..] == small[1..]))
    }
}
