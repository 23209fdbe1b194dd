//! The connection to a bucket: single requests with deadlines and retries, and a record of recent failures.
//!
//! Invariant: requests run on the connection's runtime, and are cancelled when their caller gives up.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures_util::TryStreamExt as _;
use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum};
use object_store::client::{HttpClient, HttpConnector};
use object_store::list::{PaginatedListOptions, PaginatedListResult, PaginatedListStore as _};
use object_store::path::Path;
use object_store::{
    Attributes, ClientOptions, GetOptions, ObjectMeta, ObjectStore as _, ObjectStoreExt as _, PutOptions,
    RetryConfig,
};
use parking_lot::{Mutex, MutexGuard};
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use tally::bucket_url::BucketUrl;
use tokio::runtime::Handle;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::task::AbortOnDropHandle;
use tracing::instrument::WithSubscriber as _;

use crate::credentials::Credentials;
use crate::error::{BucketError, Fault, RequestError, cause};

/// Deadline of an attempt, including its quick retries. Long enough for the largest attachment at 2 MB/s.
const REQUEST_MAX: Duration = Duration::from_secs(10);
const RETRIES_MAX: usize = 3;
/// How long [`Retries::Long`] repeats a request, from its first failure.
const LONG_RETRIES_MAX: Duration = Duration::from_mins(5);
const PAUSE_FIRST: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(15);
/// Size limit for reading an object, in bytes. It equals the size limit of an attachment.
const OBJECT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Keys per list request. This is S3's maximum. Alibaba OSS returns only 100 unless the request sets a limit.
pub(crate) const LIST_KEYS_MAX: usize = 1_000;
/// A failure keeps the bucket alarm on for this long, unless a later request succeeds. Phones retry a pending photo
/// upload within this time, so the alarm stays on during a long outage.
const FAILURE_ALARM_TIME: Duration = Duration::from_mins(10);

/// How long a request is repeated while the store is overloaded or does not answer.
#[derive(Clone, Copy)]
pub enum Retries {
    /// For a few seconds, because a client waits for the answer.
    Short,
    /// For five minutes. The function receives the cause of a request's first failure.
    Long(fn(&str)),
}

pub struct Connection {
    pub url: BucketUrl,
    /// The store's `http://` or `https://` address, without the bucket.
    pub endpoint: String,
    pub region: String,
    /// Whether the bucket is part of the host name instead of the path.
    pub virtual_hosted: bool,
    pub credentials: Credentials,
    /// The HTTP client, which has the TLS and proxy settings.
    pub http: reqwest::Client,
    /// The runtime on which requests and hashing run.
    pub runtime: Handle,
    pub retries: Retries,
}

/// A client for one bucket. Clones share the same connection and state.
#[derive(Clone)]
pub struct Bucket(Arc<Shared>);

struct Shared {
    plain: Clients,
    with_checksum: Clients,
    /// Whether the store has demanded a checksum header, as Amazon S3 does under Object Lock. Some stores refuse that
    /// header, so it is not sent before.
    needs_checksum: AtomicBool,
    /// Whether the store has answered at all. Until then, a failed connection probably means a wrong address.
    has_answered: AtomicBool,
    retries: Retries,
    url: BucketUrl,
    secrets: Vec<String>,
    runtime: Handle,
    /// The last failure for each `Access` kind. They are kept separately because a full object store still serves
    /// reads: a successful read must not clear a write failure.
    failures: [Mutex<Option<(Instant, String)>>; 3],
}

#[derive(Clone)]
pub(crate) struct Clients {
    pub(crate) s3: AmazonS3,
    /// For requests that carry an object or a part. Only these may name a checksum algorithm in a header.
    pub(crate) put: AmazonS3,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Access {
    Write,
    Read,
    Content,
}

pub(crate) struct Object {
    pub(crate) meta: ObjectMeta,
    pub(crate) attributes: Attributes,
    pub(crate) bytes: Bytes,
}

#[derive(Debug)]
struct Connector(reqwest::Client);

impl HttpConnector for Connector {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.0.clone()))
    }
}

impl Bucket {
    /// Builds the client. It sends nothing.
    pub fn new(connection: Connection) -> Result<Self, BucketError> {
        let Connection { url, endpoint, region, virtual_hosted, credentials, http, runtime, retries } =
            connection;
        if !credentials.is_printable() {
            return Err(BucketError::Unavailable(
                "the access key has a space or an unusual character".to_owned(),
            ));
        }
        let host = if virtual_hosted { format!("://{}.", url.name()) } else { "://".to_owned() };
        let builder = AmazonS3Builder::new()
            .with_bucket_name(url.name())
            .with_endpoint(endpoint.trim_end_matches('/').replacen("://", &host, 1))
            .with_virtual_hosted_style_request(virtual_hosted)
            .with_region(region)
            // Avoid bulk deletes, because object stores disagree on which checksum they require for them.
            .with_disable_bulk_delete(true)
            .with_retry(RetryConfig {
                max_retries: RETRIES_MAX,
                retry_timeout: REQUEST_MAX / 2,
                ..RetryConfig::default()
            })
            .with_http_connector(Connector(http));
        let secrets = credentials.secrets();
        let builder = match credentials {
            Credentials::Key { id, secret, token } => {
                let builder = builder.with_access_key_id(id).with_secret_access_key(secret);
                token.into_iter().fold(builder, AmazonS3Builder::with_token)
            }
            // Without a key, the library gets credentials from the cloud's instance metadata service.
            Credentials::Instance => builder,
        };
        let build = |builder: AmazonS3Builder| {
            builder.build().map_err(|error| BucketError::Unavailable(cause(&error, &secrets)))
        };
        let s3 = build(builder.clone())?;
        let plain = Clients { put: s3.clone(), s3 };
        let builder = builder.with_checksum_algorithm(Checksum::SHA256);
        // Object Lock looks for this header, and the library sends only the checksum itself.
        let algorithm = HeaderName::from_static("x-amz-sdk-checksum-algorithm");
        let headers = HeaderMap::from_iter([(algorithm, HeaderValue::from_static("SHA256"))]);
        let with_checksum = Clients {
            s3: build(builder.clone())?,
            put: build(builder.with_client_options(ClientOptions::new().with_default_headers(headers)))?,
        };
        Ok(Self(Arc::new(Shared {
            plain,
            with_checksum,
            needs_checksum: AtomicBool::new(false),
            has_answered: AtomicBool::new(false),
            retries,
            url,
            secrets,
            runtime,
            failures: Default::default(),
        })))
    }

    pub fn url(&self) -> &BucketUrl {
        &self.0.url
    }

    /// The cause of a recent failure. A later success of the same `Access` kind clears the failure.
    pub fn failure(&self) -> Option<String> {
        let mut kinds = [Access::Write, Access::Read, Access::Content].into_iter();
        kinds.find_map(|access| self.failure_within(access, FAILURE_ALARM_TIME))
    }

    /// If the last write failed less than `age` ago, returns the cause of that failure.
    pub fn write_failure(&self, age: Duration) -> Option<String> {
        self.failure_within(Access::Write, age)
    }

    /// If the last read failed less than `age` ago, returns the cause of that failure.
    pub fn read_failure(&self, age: Duration) -> Option<String> {
        self.failure_within(Access::Read, age)
    }

    /// Raises the alarm for a fault in a single object. Successful requests for other objects do not clear the alarm.
    pub fn report(&self, error: &BucketError) {
        self.record(Access::Content, Some(error.to_string()));
    }

    fn failure_within(&self, access: Access, age: Duration) -> Option<String> {
        self.last_failure(access).clone().filter(|(at, _)| at.elapsed() < age).map(|(_, cause)| cause)
    }

    fn last_failure(&self, access: Access) -> MutexGuard<'_, Option<(Instant, String)>> {
        let [write, read, content] = &self.0.failures;
        let failure = match access {
            Access::Write => write,
            Access::Read => read,
            Access::Content => content,
        };
        failure.lock()
    }

    /// Records a request's result. Thousands of requests fail in an outage, so only the start and end of the outage are
    /// logged.
    fn record(&self, access: Access, failure: Option<String>) {
        let was_failing = self.failure_within(access, FAILURE_ALARM_TIME).is_some();
        match &failure {
            Some(cause) if !was_failing => {
                tracing::error!(?access, cause, "the bucket fails; check the object store");
            }
            None if was_failing => tracing::info!(?access, "the bucket works again"),
            Some(_) | None => {}
        }
        *self.last_failure(access) = failure.map(|cause| (Instant::now(), cause));
    }

    /// Reports the object `key` as damaged (its content is not what was stored), and returns the error.
    pub(crate) fn damaged(&self, key: &str) -> BucketError {
        let error = BucketError::Damaged(format!("{}/{key}", self.0.url));
        self.report(&error);
        error
    }

    /// The full key of an object, including the prefix.
    pub(crate) fn key(&self, below_prefix: &str) -> String {
        format!("{}{below_prefix}", self.0.url.prefix())
    }

    pub(crate) async fn spawn<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, BucketError> {
        let task = AbortOnDropHandle::new(self.0.runtime.spawn(work));
        task.await.map_err(|_| BucketError::Unavailable("the request was aborted".to_owned()))
    }

    /// Runs `request` for the object `key`, and repeats it as [`Retries`] allows. `deadline` limits each attempt.
    pub(crate) async fn request<T: Send + 'static, F>(
        &self,
        deadline: Duration,
        access: Access,
        key: &str,
        mut request: impl FnMut(Clients, Path) -> F,
    ) -> Result<T, RequestError>
    where
        F: Future<Output = object_store::Result<T>> + Send + 'static,
    {
        let shared = &self.0;
        let mut failed_at = None;
        let mut pause = PAUSE_FIRST;
        loop {
            let has_checksum = shared.needs_checksum.load(Ordering::Relaxed);
            let clients = if has_checksum { &shared.with_checksum } else { &shared.plain };
            let attempt = request(clients.clone(), Path::from(self.key(key)));
            // Silence the library, which would log every retry.
            let attempt = Box::pin(attempt.with_subscriber(tracing::Dispatch::none()));
            let error = match self.spawn(async move { timeout(deadline, attempt).await }).await {
                Ok(Ok(Ok(value))) => {
                    shared.has_answered.store(true, Ordering::Relaxed);
                    self.record(access, None);
                    return Ok(value);
                }
                Ok(Ok(Err(error))) => RequestError::new(&error, &shared.secrets),
                Ok(Err(_)) => RequestError::timeout(deadline),
                Err(aborted) => return Err(RequestError { fault: Fault::Other, cause: aborted.to_string() }),
            };
            if error.fault == Fault::ChecksumMissing && !has_checksum {
                shared.needs_checksum.store(true, Ordering::Relaxed);
                continue;
            }
            if error.fault == Fault::Transient {
                shared.has_answered.store(true, Ordering::Relaxed);
            }
            let may_pass = matches!(error.fault, Fault::Transient | Fault::Unreachable)
                && shared.has_answered.load(Ordering::Relaxed);
            let is_first = failed_at.is_none();
            let has_time = failed_at.get_or_insert_with(Instant::now).elapsed() < LONG_RETRIES_MAX;
            let (Retries::Long(notify), true) = (shared.retries, may_pass && has_time) else {
                self.record(access, Some(error.cause.clone()));
                return Err(error);
            };
            if is_first {
                notify(&error.cause);
            }
            sleep(pause).await;
            pause = PAUSE_MAX.min(2 * pause);
        }
    }

    /// Stores an object. The request's signature covers its SHA-256, so the store refuses bytes damaged in transit.
    pub(crate) async fn write(
        &self,
        key: &str,
        bytes: Bytes,
        attributes: Attributes,
    ) -> Result<(), BucketError> {
        let options = PutOptions { attributes, ..PutOptions::default() };
        let written = self.request(REQUEST_MAX, Access::Write, key, |Clients { put, .. }, path| {
            let payload = bytes.clone().into();
            let options = options.clone();
            async move { put.put_opts(&path, payload, options).await.map(drop) }
        });
        Ok(written.await?)
    }

    /// Reads an object; `None` if it does not exist. With `head`, reads only its headers. An oversized object is
    /// truncated.
    pub(crate) async fn read(&self, key: &str, head: bool) -> Result<Option<Object>, BucketError> {
        let read = self.request(REQUEST_MAX, Access::Read, key, |Clients { s3, .. }, path| async move {
            let found = match s3.get_opts(&path, GetOptions { head, ..GetOptions::default() }).await {
                Err(object_store::Error::NotFound { .. }) => return Ok(None),
                found => found?,
            };
            let meta = found.meta.clone();
            let attributes = found.attributes.clone();
            let mut parts = found.into_stream();
            let mut bytes = BytesMut::new();
            while !head
                && bytes.len() <= OBJECT_BYTES_MAX
                && let Some(part) = parts.try_next().await?
            {
                bytes.extend_from_slice(&part);
            }
            Ok(Some(Object { meta, attributes, bytes: bytes.freeze() }))
        });
        Ok(read.await?)
    }

    /// Deletes an object, if it exists. The failure alarm treats a delete as a read. A full store still accepts
    /// deletes, so a successful delete must not clear a write failure.
    pub async fn remove(&self, key: &str) -> Result<(), BucketError> {
        Ok(self.request_removal(key).await?)
    }

    /// Like [`Self::remove`], but returns `false` if the access key or a retention rule forbids it.
    pub async fn remove_if_allowed(&self, key: &str) -> Result<bool, BucketError> {
        match self.request_removal(key).await {
            Ok(()) => Ok(true),
            Err(error) if error.fault == Fault::Forbidden => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    async fn request_removal(&self, key: &str) -> Result<(), RequestError> {
        self.request(REQUEST_MAX, Access::Read, key, |Clients { s3, .. }, path| async move {
            match s3.delete(&path).await {
                Err(object_store::Error::NotFound { .. }) => Ok(()),
                deleted => deleted,
            }
        })
        .await
    }

    /// Lists one page of a folder's keys. The page starts after the key `after`, or continues from `page_token`.
    pub(crate) async fn list(
        &self,
        folder: &str,
        after: Option<&str>,
        page_token: Option<String>,
    ) -> Result<PaginatedListResult, BucketError> {
        let prefix = self.key(folder);
        let offset = after.map(|key| self.key(key));
        let options = PaginatedListOptions {
            offset,
            page_token,
            max_keys: Some(LIST_KEYS_MAX),
            ..PaginatedListOptions::default()
        };
        let listed = self.request(REQUEST_MAX, Access::Read, folder, |Clients { s3, .. }, _| {
            let prefix = prefix.clone();
            let options = options.clone();
            async move { s3.list_paginated(Some(&prefix), options).await }
        });
        Ok(listed.await?)
    }

    /// Checks access to the bucket with a list request. With `may_write`, also writes a test object, reads and lists
    /// it, then removes it.
    pub async fn check(&self, may_write: bool) -> Result<(), BucketError> {
        let folder = format!("check/{}/", uuid::Uuid::new_v4().simple());
        if !may_write {
            return self.list(&folder, None, None).await.map(drop);
        }
        let key = format!("{folder}probe");
        let bytes = Bytes::from(folder.clone());
        self.write(&key, bytes.clone(), Attributes::new()).await?;
        let read = self.read(&key, false).await;
        let listed = self.list(&folder, None, None).await;
        self.remove(&key).await?;
        if read?.is_none_or(|object| object.bytes != bytes) || listed?.result.objects.len() != 1 {
            return Err(BucketError::Unavailable(
                "a new object was not read or listed as it was written".to_owned(),
            ));
        }
        Ok(())
    }
}
