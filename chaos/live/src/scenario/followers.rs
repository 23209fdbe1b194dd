//! Clients that follow the change feed and switch between nodes.
//!
//! Invariant: a reader has one cursor and one request in flight. At the end it reads past all acknowledged writes.

use std::time::Duration;

use api_contract::client::ClientError;
use api_contract::dto::changes::Changes;
use chaos_checkers::acknowledged::{WriteId, WriteRecord};
use chaos_checkers::feed::Feed;
use chaos_checkers::rng::Rng;
use tokio::time::{Instant, sleep};

use super::readers::ReaderContext;
use super::readings::READ_FIRST;
use crate::country;
use crate::record::Record;
use crate::report::OperationOutcome;
use crate::transport::HttpClient;

/// Longest long-poll wait.
const WAIT_MS_MAX: u64 = 400;
/// Each request picks a random page size in this range. On average, pages are large enough that a reader seldom lags.
const LIMIT: (u64, u64) = (1, 200);
/// Pause after a failed request.
const PAUSE: Duration = Duration::from_millis(20);
/// Deadline for the final catch-up, with all nodes up and writes stopped.
const PATIENCE: Duration = Duration::from_secs(20);

/// Follows the feed until stopped.
pub(super) async fn follow(context: ReaderContext<'_>, mut rng: Rng) -> Feed {
    let mut feed = Feed::default();
    let mut place = rng.index(context.nodes.len());
    while !context.stop.get() {
        let (limit, wait_ms) = (rng.between(LIMIT.0, LIMIT.1), rng.below(WAIT_MS_MAX));
        let Some(node) = context.nodes.get(place) else { break };
        let answered = ask(place, node, context.record, &mut feed, limit, wait_ms).await;
        if answered.is_err() {
            sleep(PAUSE).await;
        }
        if answered.is_err() || rng.percent(10) {
            place = rng.index(context.nodes.len());
        }
    }
    feed
}

/// Requests one page and passes it to the checker.
async fn ask(
    place: usize,
    node: &HttpClient,
    record: &Record,
    feed: &mut Feed,
    limit: u64,
    wait_ms: u64,
) -> Result<(), ClientError> {
    let (called_us, after) = (record.now_us(), feed.after());
    let path = format!("/api/v1/changes?after={after}&limit={limit}&wait_ms={wait_ms}");
    let answer = node.read::<Changes>(path).await;
    let call = (format!("feed reader at node {place}"), format!("changes after {after}"), called_us);
    match answer {
        Ok(page) => {
            let violation = read(feed, &page.value);
            record.checked("feed", violation.map(|violation| format!("feed of node {place}: {violation}")));
            let count = page.value.changes.len() as u64;
            record.did(call, "read-feed", OperationOutcome::Done, count, page.value.next_after);
            Ok(())
        }
        Err(error) => {
            record.did(call, "read-feed", OperationOutcome::Refused, 0, 0);
            Err(error)
        }
    }
}

/// Passes a page to the checker.
fn read(feed: &mut Feed, page: &Changes) -> Option<String> {
    let mut changes: Vec<(WriteId, WriteRecord)> = Vec::with_capacity(page.changes.len());
    let mut steps: Vec<(u64, u64)> = Vec::new();
    for change in &page.changes {
        let named =
            country::number_of_station(&change.station).filter(|_| change.contest == country::CONTEST);
        // Reviewers read the forms of stations from `READ_FIRST` on. The `readings` checker covers those forms, so
        // track only the log index of their changes here.
        if let Some(station) = named.filter(|station| *station >= READ_FIRST) {
            steps.push((station, change.index));
            continue;
        }
        let Some(station) = named.filter(|_| matches!(change.kind.as_str(), "report" | "correction")) else {
            return Some(format!("no client made this change: {change:?}"));
        };
        let written = WriteRecord { value: country::number_of(&change.form), index: change.index };
        changes.push(((station, change.revision), written));
    }
    let stepped = feed.stepped(&steps);
    feed.saw(&changes, page.next_after).or(stepped)
}

/// Lets each reader catch up, then runs the final checks on that reader's feed. Each reader starts at its own node.
pub(super) async fn finish(nodes: &[HttpClient], record: &Record, feeds: &mut [Feed]) {
    let (acknowledged_writes, sent, index) = (record.acknowledged(), record.sent(), record.index());
    for (reader, feed) in (0..).zip(feeds.iter_mut()) {
        let began = Instant::now();
        let mut place: usize = reader;
        while feed.after() < index && began.elapsed() < PATIENCE {
            let Some(node) = nodes.get(place.checked_rem(nodes.len()).unwrap_or(0)) else { break };
            if ask(place, node, record, feed, LIMIT.1, 0).await.is_err() {
                place += 1;
            }
        }
        let number = reader as u64;
        let late = (feed.after() < index)
            .then(|| format!("feed reader {reader} is at {} and does not come to {index}", feed.after()));
        record.checked("feed", late.or_else(|| feed.end(number, &acknowledged_writes, &sent)));
    }
    for (one, two) in feeds.iter().zip(feeds.iter().skip(1)) {
        record.checked("feed", one.agrees(two));
    }
}
