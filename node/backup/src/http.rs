//! A node's backup routes.

use std::sync::Arc;
use std::time::{Duration, Instant};

use api_contract::client::{Call, Client, ClientSettings, Transport as _};
use api_contract::dto::cluster::Cluster;
use api_contract::dto::epochs::Epochs;
use api_contract::dto::text::parse_hex;
use bytes::Bytes;
use futures_util::future::join_all;
use http::header::CONTENT_RANGE;
use http::{Method, Request, Response, StatusCode};
use node_client::operator::Operator;
use node_client::transport::HttpTransport;
use node_client::{client, translations};
use node_setup::failure::Failure;
use node_setup::text;
use store::backup::{BackupManifest, BackupObject, LogBatch};
use tally::ids::{AttachmentId, hex};
use tally::units;

use crate::catalog::{Ancestor, Lineage};
use crate::source::{LogAnswer, Offer, Source};

pub(crate) const LOG_PATH: &str = "/api/v1/backup/log";
const PHOTOS_PATH: &str = "/api/v1/backup/attachments";
/// Timeout of one request; longer than the node's own deadline.
const ANSWER_MAX: Duration = Duration::from_secs(40);
const STATUS_MAX: Duration = Duration::from_secs(3);
/// Maximum number of polls while a node prepares a backup. They take about an hour in total, which is enough for a
/// large state.
const PREPARING_ROUNDS_MAX: usize = 600;
/// Attempts per chunk before the run fails. The next run resumes at that chunk.
const ATTEMPTS_MAX: u32 = 5;
/// With jitter, the attempts are one to two seconds apart.
const BACKOFF_MS: u64 = 2_000;
const PAUSE: Duration = Duration::from_secs(1);
/// A node that lacks the writes of a longer time is not trusted to be current.
const LEADER_AGE_MS_MAX: u64 = 2_000;

#[derive(Clone)]
pub(crate) struct Node {
    transport: Arc<HttpTransport>,
    pub(crate) base: String,
}

/// The nodes that the operator has named, and those at the URLs `others`.
pub(crate) fn nodes(operator: &Operator, others: &[String]) -> Result<Vec<Node>, Failure> {
    let transport = operator.transport()?;
    let mut urls = operator.urls()?;
    for url in others {
        if !urls.contains(url) {
            urls.push(url.clone());
        }
    }
    Ok(urls.into_iter().map(|base| Node { transport: Arc::clone(&transport), base }).collect())
}

/// The status of each node that answers.
pub(crate) async fn statuses(nodes: &[Node]) -> Vec<Option<Cluster>> {
    let status = async |node: &Node| {
        let answer = tokio::time::timeout(STATUS_MAX, node.get("/api/v1/cluster")).await.ok()?.ok()?;
        serde_json::from_slice(answer.body()).ok()
    };
    join_all(nodes.iter().map(status)).await
}

/// Whether one of the nodes has its data on `device`.
pub(crate) fn shares_device(statuses: &[Option<Cluster>], device: Option<&str>) -> bool {
    let mut devices =
        statuses.iter().flatten().filter_map(|status| status.signals.as_ref()?.device.as_deref());
    devices.any(|own| Some(own) == device)
}

fn number(answer: &Response<Bytes>, header: &str) -> Option<u64> {
    answer.headers().get(header)?.to_str().ok()?.parse().ok()
}

impl Source for Node {
    fn name(&self) -> &str {
        &self.base
    }

    async fn offer(&self, may_be_stale: bool) -> Result<Offer, Failure> {
        let (base, query) = (&self.base, if may_be_stale { "?stale=allow" } else { "" });
        let began = Instant::now();
        for _ in 0..PREPARING_ROUNDS_MAX {
            let answer = self.get(&format!("/api/v1/backup{query}")).await?;
            let age_ms = number(&answer, "rakit-confirmed-age-ms");
            match answer.status() {
                // The node prepared its backup for an earlier, interrupted run. It lacks newer forms, so ask again.
                StatusCode::OK if age_ms > Some(units::millis(began.elapsed())) => {}
                StatusCode::OK if age_ms.is_some() || may_be_stale => {
                    let manifest =
                        BackupManifest::decode(answer.body()).map_err(|error| self.unreadable(&error))?;
                    return Ok(Offer { manifest, is_current: age_ms.is_some() });
                }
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

    async fn chunk(&self, offer: &str, object: &BackupObject, offset: u64) -> Result<Option<Bytes>, Failure> {
        let path = format!("/api/v1/backup/{offer}/objects/{}", hex(&object.sha256));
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
            StatusCode::PARTIAL_CONTENT if fits => Ok(Some(answer.into_body())),
            StatusCode::NOT_FOUND => Ok(None),
            _ => Err(self.interrupted(&self.refused(&answer).text)),
        }
    }

    async fn log(&self, after: u64) -> Result<LogAnswer, Failure> {
        let answer = self.get(&format!("{LOG_PATH}?after={after}")).await?;
        if answer.status() != StatusCode::OK {
            return Err(self.refused(&answer));
        }
        let batch = LogBatch::decode(answer.body()).map_err(|error| self.unreadable(&error))?;
        let is_fresh = number(&answer, "rakit-leader-age-ms").is_some_and(|age| age <= LEADER_AGE_MS_MAX);
        Ok(LogAnswer::new(batch, after, number(&answer, "rakit-chain"), is_fresh))
    }

    async fn ancestors(&self) -> Result<Vec<Ancestor>, Failure> {
        let body = self.body("/api/v1/cluster/epochs").await?.unwrap_or_default();
        let Epochs { epochs } = serde_json::from_slice(&body).map_err(|error| self.unreadable(&error))?;
        let ancestors = epochs.iter().filter_map(|record| {
            let lineage = Lineage { cluster: parse_hex(&record.from_cluster)?, epoch: record.from_epoch };
            let kept =
                record.skipped.iter().map(|index| index.saturating_sub(1)).fold(record.from_index, u64::min);
            Some(Ancestor { lineage, kept })
        });
        Ok(ancestors.collect())
    }

    async fn settings(&self) -> Result<Option<Bytes>, Failure> {
        self.body("/api/v1/backup/settings").await
    }

    async fn photo_ids(&self, after: Option<AttachmentId>) -> Result<Vec<AttachmentId>, Failure> {
        let query = after.map(|id| format!("?next={}", hex(&id.0))).unwrap_or_default();
        let page = self.body(&format!("{PHOTOS_PATH}{query}")).await?.unwrap_or_default();
        Ok(page.as_chunks::<32>().0.iter().copied().map(AttachmentId).collect())
    }

    async fn photo(&self, id: AttachmentId) -> Result<Option<Bytes>, Failure> {
        self.body(&format!("{PHOTOS_PATH}/{}", hex(&id.0))).await
    }
}

impl Node {
    /// `None` if the node has no such thing.
    async fn body(&self, path: &str) -> Result<Option<Bytes>, Failure> {
        let answer = self.get(path).await?;
        match answer.status() {
            StatusCode::OK => Ok(Some(answer.into_body())),
            StatusCode::NOT_FOUND => Ok(None),
            _ => Err(self.refused(&answer)),
        }
    }

    fn unreadable(&self, error: &dyn std::fmt::Display) -> Failure {
        let base = &self.base;
        Failure::failed(text!(
            "{base}: jawabannya tidak terbaca: {error}",
            "{base}: its answer cannot be read: {error}"
        ))
    }

    fn interrupted(&self, why: &str) -> Failure {
        let base = &self.base;
        Failure::unavailable(text!(
            "{base}: terputus ({why}); jalankan lagi, cadangan dilanjutkan dari sini",
            "{base}: cut off ({why}); run it again, the backup goes on from here"
        ))
    }

    pub(crate) fn refused(&self, answer: &Response<Bytes>) -> Failure {
        let (base, status) = (&self.base, answer.status());
        let problem = serde_json::from_slice::<api_contract::error::ProblemBody>(answer.body());
        let detail = problem.map(|problem| translations::detail(&problem)).unwrap_or_default();
        let text = format!("{base}: {status} {detail}");
        if status == StatusCode::CONFLICT { Failure::precondition(text) } else { Failure::unavailable(text) }
    }

    pub(crate) async fn get(&self, path: &str) -> Result<Response<Bytes>, Failure> {
        self.send(Request::get(format!("{}{path}", self.base))).await
    }

    pub(crate) async fn send(&self, request: http::request::Builder) -> Result<Response<Bytes>, Failure> {
        let base = &self.base;
        let request = request.body(Bytes::new()).map_err(|error| Failure::usage(error.to_string()))?;
        let answer = tokio::time::timeout(ANSWER_MAX, self.transport.send(base, request)).await;
        let silent = |why: &str| {
            Failure::unavailable(text!("simpul tidak menjawab: {why}", "the node did not answer: {why}"))
        };
        answer.map_err(|_| silent(base))?.map_err(|error| silent(&error.to_string()))
    }
}
