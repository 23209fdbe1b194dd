//! The change feed. It is served from the stored history, which is complete from log index 0.
//!
//! Invariant: history reads never run on the request threads, and their concurrency is limited. Each long-polling
//! client takes one of a limited number of slots. A single poll serves all waiting clients.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use api_contract::error::{Code, Problem};
use api_contract::limits::{CHANGES_WAIT_MS_MAX, FEED_READERS_MAX};
use api_http::address::ClientAddress;
use api_reads::blocking::in_turn;
use api_reads::ports::{Queries, ReadError, StateView};
use axum::extract::State;
use axum::response::Response;
use tokio::sync::{Semaphore, watch};

use super::params::{INTEGER_MAX, Params};
use super::{HandlerState, ViewStamp, downloads, page};

/// Interval between polls of the end of the feed, in milliseconds. Events within one interval are delivered together.
const POLL_MS: u64 = 100;

#[derive(Clone, Copy)]
struct FeedQuery {
    after: u64,
    limit: usize,
    epoch: Option<u64>,
}

struct EncodedFeedPage {
    response: Response,
    has_events: bool,
    /// Last log index scanned.
    scanned: u64,
}

pub(super) async fn changes(
    State(state): State<HandlerState>,
    ClientAddress(address): ClientAddress,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let limit = params.limit()?;
    let after = params.number("after", 0, INTEGER_MAX)?.unwrap_or(0);
    let wait_ms = params.number("wait_ms", 0, CHANGES_WAIT_MS_MAX)?.unwrap_or(0);
    let epoch = params.number("epoch", 0, INTEGER_MAX)?;
    let mut query = FeedQuery { after, limit, epoch };
    let feed = &state.api.0.feed;
    let _place = state.api.0.followers.take(address)?;
    let mut encoded = feed.read(state.view(options).await?, query).await?;
    if !encoded.has_events && wait_ms > 0 {
        let queries = &state.ports().queries;
        let news = async {
            while !encoded.has_events {
                query.after = encoded.scanned;
                feed.wait_for_events(queries, query.after).await?;
                encoded = feed.read(queries.local()?, query).await?;
            }
            Ok::<(), Problem>(())
        };
        let mut leaving = state.api.0.leaving.subscribe();
        let news = async {
            tokio::select! {
                result = news => result,
                // The node is stopping. End the long poll early, so that the client fails over.
                _ = leaving.wait_for(|leaving| *leaving) => Ok(()),
            }
        };
        if let Ok(result) = tokio::time::timeout(Duration::from_millis(wait_ms), news).await {
            result?;
        }
    }
    // A page of a thousand forms is a megabyte, so large pages count toward the limit on concurrent downloads.
    downloads::in_slot(&state, address, encoded.response)
}

/// The feed reader that all requests share.
pub(super) struct Feed {
    readers: Arc<Semaphore>,
    /// The log index at which a poll last found new events.
    news: watch::Sender<u64>,
    /// Last log index polled for new events.
    polled_index: AtomicU64,
    /// The permit to poll. One waiting request holds it and polls on behalf of all the others.
    poller: Semaphore,
}

impl Default for Feed {
    fn default() -> Self {
        Self {
            readers: Arc::new(Semaphore::new(FEED_READERS_MAX)),
            news: watch::channel(0).0,
            polled_index: AtomicU64::new(0),
            poller: Semaphore::new(1),
        }
    }
}

impl Feed {
    /// Waits for a read permit, then reads a page.
    async fn read(&self, view: Arc<dyn StateView>, query: FeedQuery) -> Result<EncodedFeedPage, Problem> {
        in_turn(&self.readers, move || write(&*view, query)).await?
    }

    /// Resolves when there may be events after the log index `after`. The caller has found no new events up to that
    /// index.
    async fn wait_for_events(&self, queries: &Arc<dyn Queries>, after: u64) -> Result<(), ReadError> {
        let mut news = self.news.subscribe();
        tokio::select! {
            // `self` owns the sender, so the channel cannot close.
            _ = news.wait_for(|index| *index > after) => Ok(()),
            result = self.poll_for_events(queries) => result,
        }
    }

    /// Checks for new events whenever log entries are applied, until this request stops waiting. It first takes the
    /// `poller` permit, so only one waiting request polls at a time.
    async fn poll_for_events(&self, queries: &Arc<dyn Queries>) -> Result<(), ReadError> {
        let _poller = self.poller.acquire().await;
        let mut applied = queries.applied();
        loop {
            let (queries, from) = (Arc::clone(queries), self.polled_index.load(Ordering::Relaxed));
            let poll = tokio::task::spawn_blocking(move || {
                let view = queries.local()?;
                let changes = view.changes(from, 1)?;
                Ok::<_, ReadError>((view.index(), !changes.changes.is_empty()))
            });
            let (index, has_events) = poll.await.map_err(|error| ReadError::Store(error.to_string()))??;
            self.polled_index.store(index, Ordering::Relaxed);
            if has_events {
                self.news.send_replace(index);
            }
            tokio::time::sleep(Duration::from_millis(POLL_MS)).await;
            if applied.changed().await.is_err() {
                return Ok(());
            }
        }
    }
}

fn write(view: &dyn StateView, query: FeedQuery) -> Result<EncodedFeedPage, Problem> {
    let current = view.ledger()?.epoch;
    if query.epoch.is_some_and(|epoch| epoch != current) {
        return Err(Problem::with_detail(Code::Gone, texts::history_replaced(current)));
    }
    let mut changes = view.changes(query.after, query.limit)?;
    // The client's cursor may be ahead of this node's applied index. Do not move the cursor back.
    changes.next_after = changes.next_after.max(query.after);
    let (has_events, scanned) = (!changes.changes.is_empty(), changes.next_after);
    let response = page(ViewStamp::of(view), &api_reads::changes::render(view, changes)?)?;
    Ok(EncodedFeedPage { response, has_events, scanned })
}
