//! Fetches a backup from one node.
//!
//! Invariant: if a run is interrupted, the next run resumes at the byte where the download stopped. Files of earlier
//! backups are not fetched again.

use std::sync::Arc;
use std::time::{Duration, Instant};

use api_contract::client::{Call, Client, ClientSettings, Transport as _};
use api_contract::dto::epochs::Epochs;
use api_contract::dto::text::parse_time;
use bytes::Bytes;
use http::header::CONTENT_RANGE;
use http::{Method, Request, Response, StatusCode};
use node_client::client;
use node_client::output;
use node_client::translations;
use node_client::transport::HttpTransport;
use node_setup::failure::Failure;
use node_setup::text;
use store::RocksDisk;
use store::backup::{BackupDirectory, BackupManifest, BackupObject, ObjectProgress};
use tally::ids::{LogTime, hex};
use tally::units;

use super::place::{Archived, Place};

/// Timeout of one request; longer than the node's own deadline.
const ANSWER_MAX: Duration = Duration::from_secs(40);
/// Maximum number of polls while a node prepares a backup. They take about an hour in total, which is enough for a
/// large state.
const PREPARING_ROUNDS_MAX: usize = 600;
/// Attempts per chunk before the run fails. The next run resumes at that chunk.
const ATTEMPTS_MAX: u32 = 5;
/// With jitter, the attempts are one to two seconds apart.
const BACKOFF_MS: u64 = 2_000;
const PAUSE: Duration = Duration::from_secs(1);

enum ChunkError {
    /// The node does not offer this backup any more.
    Gone,
    Failed(Failure),
}

impl From<Failure> for ChunkError {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

#[derive(Clone)]
pub(super) struct Source {
    pub(super) transport: Arc<HttpTransport>,
    pub(super) base: String,
    /// Whether to back up the node's state even if no leader confirms that it is up to date.
    pub(super) may_be_stale: bool,
}

#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Freshness {
    /// The backup has every write that was acknowledged before this run.
    Current,
    /// An earlier run began the backup.
    Resumed,
    /// No leader confirmed the backup's state.
    Unconfirmed,
}

/// A backup that a node offers, or one that is already stored.
pub(super) struct Backup {
    pub(super) manifest: BackupManifest,
    pub(super) freshness: Freshness,
}

/// The node has every write that was acknowledged this many milliseconds ago. `None` if no leader has confirmed that.
pub(super) fn leader_age_ms(answer: &Response<Bytes>) -> Option<u64> {
    answer.headers().get("rakit-leader-age-ms")?.to_str().ok()?.parse().ok()
}

fn is_confirmed(answer: &Response<Bytes>) -> bool {
    answer.headers().get("rakit-confirmed").is_some_and(|word| word == "true")
}

fn confirmed_age(answer: &Response<Bytes>) -> Option<Duration> {
    answer.headers().get("rakit-confirmed-age-ms")?.to_str().ok()?.parse().ok().map(Duration::from_millis)
}

fn disk_failure(error: &store::StoreError) -> Failure {
    if matches!(error, store::StoreError::File { source, .. } if source.kind() == std::io::ErrorKind::StorageFull)
    {
        return Failure::failed(text!(
            "diska tujuan penuh; kosongkan tempat, misalnya dengan `rakit backup prune`, lalu jalankan lagi; cadangan sebelumnya utuh",
            "the target disk is full; free some space, such as with `rakit backup prune`, then run it again; earlier backups are whole"
        ));
    }
    Failure::failed(error.to_string())
}

impl Source {
    /// The backup to fetch: the unfinished one if the node still offers it, otherwise a new one.
    pub(super) async fn resume_or_offer(
        &self,
        directory: &BackupDirectory<RocksDisk>,
    ) -> Result<Backup, Failure> {
        if let Some(manifest) = directory.begun().map_err(|error| disk_failure(&error))? {
            let answer = self.get(&format!("/api/v1/backup/{}", manifest.id)).await?;
            if answer.status() == StatusCode::OK
                && *answer.body() == manifest.encode()
                && is_confirmed(&answer)
            {
                return Ok(Backup { manifest, freshness: Freshness::Resumed });
            }
        }
        self.offer().await
    }

    /// When a recovery or restore began `epoch`. `None` for the first epoch, and if the node cannot tell.
    pub(super) async fn start_of(&self, epoch: u64) -> Option<LogTime> {
        let answer = self.get("/api/v1/cluster/epochs").await.ok()?;
        let Epochs { epochs } = serde_json::from_slice(answer.body()).ok()?;
        parse_time(&epochs.iter().find(|record| record.epoch == epoch)?.at)
    }

    /// The bucket that holds the cluster's photos. `None` if the nodes do, and if the node cannot tell.
    pub(super) async fn photo_bucket(&self) -> Option<String> {
        let answer = self.get("/api/v1/attachments/storage").await.ok()?;
        let status: serde_json::Value = serde_json::from_slice(answer.body()).ok()?;
        status.get("url")?.as_str().map(str::to_owned)
    }

    async fn offer(&self) -> Result<Backup, Failure> {
        let (base, query) = (&self.base, if self.may_be_stale { "?stale=allow" } else { "" });
        let began = Instant::now();
        for _ in 0..PREPARING_ROUNDS_MAX {
            let answer = self.get(&format!("/api/v1/backup{query}")).await?;
            match answer.status() {
                // The node prepared its backup for an earlier, interrupted run. It lacks newer forms, so ask again.
                StatusCode::OK if confirmed_age(&answer) > Some(began.elapsed()) => {}
                StatusCode::OK if is_confirmed(&answer) => return self.decode(&answer, Freshness::Current),
                StatusCode::OK if self.may_be_stale => return self.decode(&answer, Freshness::Unconfirmed),
                StatusCode::OK => {
                    return Err(Failure::unavailable(text!(
                        "{base}: simpul ini tidak mendengar pemimpin",
                        "{base}: this node hears no leader"
                    )));
                }
                StatusCode::ACCEPTED => tokio::time::sleep(PAUSE).await,
                _ => return Err(self.refused(&answer)),
            }
        }
        Err(Failure::unavailable(text!(
            "{base} belum juga menyiapkan cadangan; ulangi nanti",
            "{base} has still not prepared a backup; try again later"
        )))
    }

    fn decode(&self, answer: &Response<Bytes>, freshness: Freshness) -> Result<Backup, Failure> {
        let manifest = BackupManifest::decode(answer.body()).map_err(|error| {
            let base = &self.base;
            Failure::failed(text!(
                "{base}: daftar isi cadangan tidak terbaca: {error}",
                "{base}: the manifest of the backup cannot be read: {error}"
            ))
        })?;
        Ok(Backup { manifest, freshness })
    }

    /// Fetches the missing files and completes the backup. Returns the backup and the number of bytes fetched.
    pub(super) async fn fetch(
        &self,
        place: &mut Place,
        directory: &mut BackupDirectory<RocksDisk>,
        mut backup: Backup,
    ) -> Result<(Backup, u64), Failure> {
        let mut fetched = 0;
        // If the node restarts, it offers a new backup and the loop begins again. Files already fetched are kept.
        for _ in 0..ATTEMPTS_MAX {
            place.fetch_objects(&backup.manifest, Archived::Skip, None).await?;
            directory.begin(&backup.manifest).map_err(|error| disk_failure(&error))?;
            match self.fetch_objects(directory, &backup.manifest, &mut fetched).await {
                Ok(()) => {
                    let manifest =
                        directory.finish(&backup.manifest).map_err(|error| disk_failure(&error))?;
                    place.store(&manifest).await?;
                    let url = format!("{}/api/v1/backup/{}/stored", self.base, backup.manifest.id);
                    // Best effort: only the alert `BackupOld` needs this report.
                    drop(self.send(Request::put(url)).await);
                    return Ok((Backup { manifest, ..backup }, fetched));
                }
                Err(ChunkError::Failed(failure)) => return Err(failure),
                Err(ChunkError::Gone) => backup = self.offer().await?,
            }
        }
        Err(self.interrupted(&text!(
            "cadangan ditarik berulang kali",
            "its backups were withdrawn again and again"
        )))
    }

    async fn fetch_objects(
        &self,
        directory: &mut BackupDirectory<RocksDisk>,
        manifest: &BackupManifest,
        fetched: &mut u64,
    ) -> Result<(), ChunkError> {
        let bar = output::progress(Some(manifest.size()));
        for object in &manifest.objects {
            let placed = directory.placed(object).map_err(|error| disk_failure(&error))?;
            if let ObjectProgress::Partly(mut offset) = placed {
                while offset < object.size {
                    let piece = self.fetch_chunk(manifest, object, offset).await?;
                    directory.write(object, offset, &piece).map_err(|error| disk_failure(&error))?;
                    let length = units::to_u64(piece.len());
                    offset += length;
                    *fetched += length;
                }
                directory.finish_object(object).map_err(|error| disk_failure(&error))?;
            }
            bar.inc(object.size);
        }
        bar.finish_and_clear();
        Ok(())
    }

    async fn fetch_chunk(
        &self,
        manifest: &BackupManifest,
        object: &BackupObject,
        offset: u64,
    ) -> Result<Bytes, ChunkError> {
        let path = format!("/api/v1/backup/{}/objects/{}", manifest.id, hex(&object.sha256));
        let call = Call::new(Method::GET, path).with_header("range", &format!("bytes={offset}-"));
        let call = call.map_err(|error| Failure::usage(error.to_string()))?;
        let attempt_ms = units::millis(ANSWER_MAX);
        let settings = ClientSettings {
            deadline_ms: u64::from(ATTEMPTS_MAX) * (attempt_ms + BACKOFF_MS),
            attempt_ms,
            backoff_first_ms: BACKOFF_MS,
            backoff_ms_max: BACKOFF_MS,
            attempts_max: ATTEMPTS_MAX,
            throttled_retries_max: ATTEMPTS_MAX - 1,
            endpoints: vec![self.base.clone()],
        };
        let sent = Client::new(Arc::clone(&self.transport), settings).send_for_any(&call).await;
        let (answer, _) = sent.map_err(|error| self.interrupted(&client::failure(error).text))?;
        let begins = format!("bytes {offset}-");
        let place = answer.headers().get(CONTENT_RANGE).and_then(|place| place.to_str().ok());
        let fits = place.is_some_and(|place| place.starts_with(&begins)) && !answer.body().is_empty();
        match answer.status() {
            StatusCode::PARTIAL_CONTENT if fits => Ok(answer.into_body()),
            StatusCode::NOT_FOUND => Err(ChunkError::Gone),
            _ => Err(self.interrupted(&self.refused(&answer).text).into()),
        }
    }

    fn interrupted(&self, why: &str) -> Failure {
        let base = &self.base;
        Failure::unavailable(text!(
            "{base}: terputus ({why}); jalankan lagi, cadangan dilanjutkan dari sini",
            "{base}: cut off ({why}); run it again, the backup goes on from here"
        ))
    }

    pub(super) fn refused(&self, answer: &Response<Bytes>) -> Failure {
        let (base, status) = (&self.base, answer.status());
        let problem = serde_json::from_slice::<api_contract::error::ProblemBody>(answer.body());
        let detail = problem.map(|problem| translations::detail(&problem)).unwrap_or_default();
        let text = format!("{base}: {status} {detail}");
        if status == StatusCode::CONFLICT { Failure::precondition(text) } else { Failure::unavailable(text) }
    }

    pub(super) async fn get(&self, path: &str) -> Result<Response<Bytes>, Failure> {
        self.send(Request::get(format!("{}{path}", self.base))).await
    }

    pub(super) async fn send(&self, request: http::request::Builder) -> Result<Response<Bytes>, Failure> {
        let base = &self.base;
        let request = request.body(Bytes::new()).map_err(|error| Failure::usage(error.to_string()))?;
        let answer = tokio::time::timeout(ANSWER_MAX, self.transport.send(base, request)).await;
        let silent = |why: &str| {
            Failure::unavailable(text!("simpul tidak menjawab: {why}", "the node did not answer: {why}"))
        };
        answer.map_err(|_| silent(base))?.map_err(|error| silent(&error.to_string()))
    }
}
