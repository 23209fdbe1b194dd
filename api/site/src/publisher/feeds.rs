//! Event streams (SSE) of regions. Each change is rendered once for all subscribers.
//!
//! A subscriber holds only a reference to the latest state, so a slow one skips states instead of buffering them. Event
//! IDs never decrease. A subscriber always ends up with the current state, even if only stations or names changed. The
//! number of subscribed regions is limited.

use std::collections::HashMap;

use api_contract::dto::results::{
    AsOf, Progress, ResultRegion, ResultRule, ResultShares, ResultsPage, Totals,
};
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use api_reads::standing::Outlet;
use bytes::Bytes;
use parking_lot::Mutex;
use serde::Serialize;
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tokio::sync::watch;

use super::failures::Failures;

/// Maximum number of regions that can have subscribers at the same time.
const FOLLOWED_MAX: usize = 2_048;

/// A region's state as an SSE event.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Event {
    /// The log index of the last change to a form in the region. If stations or names have changed since then, it is
    /// instead the log index at which this node detected that change.
    pub id: u64,
    /// The newest log index at which the region is known to have had this state.
    pub seen_at: u64,
    /// The encoded event, including the final blank line.
    pub bytes: Bytes,
    /// The offset in `bytes` at which the text after the `id` line starts.
    state_from: usize,
}

/// The contest and region that a client subscribes to.
type Key = (ContestId, RegionCode);

/// A subscription to a region's latest state. The value is `None` only until the first event arrives.
pub type Follower = watch::Receiver<Option<Event>>;

/// All subscriptions on this node.
#[derive(Default)]
pub(super) struct Feeds {
    followed: Mutex<HashMap<Key, watch::Sender<Option<Event>>>>,
}

/// The body of `/results` without its children.
#[derive(Serialize)]
struct State {
    contest: String,
    region: ResultRegion,
    as_of: AsOf,
    progress: Progress,
    totals: Totals,
    shares: Option<ResultShares>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rule: Option<ResultRule>,
}

impl Event {
    /// Renders a region's current state. `None` if the region does not exist or is outside the contest.
    pub(crate) fn of(
        view: &dyn StateView,
        contest: &Contest,
        region: RegionCode,
    ) -> Result<Option<Self>, ReadError> {
        let Some(page) = api_reads::results::read(view, Outlet::Events, contest, region)? else {
            return Ok(None);
        };
        let ResultsPage { contest, region, as_of, progress, totals, shares, rule, .. } = page;
        let id = as_of.index;
        let state = State { contest, region, as_of, progress, totals, shares, rule };
        let data = serde_json::to_string(&state)
            .map_err(|error| ReadError::Store(format!("cannot serialize an event: {error}")))?;
        Ok(Some(Self::new(id, view.index(), &format!("event: result\ndata: {data}\n\n"))))
    }

    fn new(id: u64, seen_at: u64, state: &str) -> Self {
        let bytes = Bytes::from(format!("id: {id}\n{state}"));
        let state_from = bytes.len() - state.len();
        Self { id, seen_at, bytes, state_from }
    }

    fn state(&self) -> &[u8] {
        self.bytes.get(self.state_from..).unwrap_or_default()
    }

    /// The same state with another event ID.
    #[must_use]
    pub fn under(&self, id: u64) -> Self {
        if id == self.id {
            return self.clone();
        }
        Self::new(id, self.seen_at, &String::from_utf8_lossy(self.state()))
    }
}

impl Feeds {
    /// Subscribes to a region whose current state is `now`. `None` if [`FOLLOWED_MAX`] is reached.
    pub(super) fn follow(&self, key: Key, now: Event) -> Option<Follower> {
        let mut regions = self.followed.lock();
        if !regions.contains_key(&key) && regions.len() >= FOLLOWED_MAX {
            // Drop regions without subscribers now, instead of leaving that to the next round.
            regions.retain(|_, sender| sender.receiver_count() > 0);
            if regions.len() >= FOLLOWED_MAX {
                return None;
            }
        }
        let sender = regions.entry(key).or_insert_with(|| watch::channel(None).0);
        let follower = sender.subscribe();
        put(sender, now);
        Some(follower)
    }

    /// Publishes the new state of each region for which `changed` is true. Drops regions without subscribers, and ends
    /// the streams of a region that cannot be rendered.
    pub(super) fn renew(
        &self,
        view: &dyn StateView,
        failures: &Failures,
        round: u64,
        changed: impl Fn(ContestId, RegionCode) -> bool,
    ) {
        let keys: Vec<Key> = {
            let mut followed = self.followed.lock();
            followed.retain(|_, sender| sender.receiver_count() > 0);
            followed.keys().filter(|(contest, region)| changed(*contest, *region)).copied().collect()
        };
        // Read without the lock. A client that subscribes meanwhile reads the current state itself.
        for (id, region) in keys {
            let render =
                || elections::find(view, &id)?.map_or(Ok(None), |contest| Event::of(view, &contest, region));
            let Some(event) = failures.contain(&format_args!("events of {id}/{region}"), round, render)
            else {
                self.followed.lock().remove(&(id, region));
                continue;
            };
            if let Some((sender, event)) = self.followed.lock().get(&(id, region)).zip(event) {
                put(sender, event);
            }
        }
    }

    /// Ends all streams by dropping their senders.
    pub(super) fn close(&self) {
        self.followed.lock().clear();
    }

    /// Number of subscribed regions.
    pub(super) fn len(&self) -> usize {
        self.followed.lock().len()
    }
}

/// Publishes `event` unless the same or a newer state is already published.
fn put(sender: &watch::Sender<Option<Event>>, event: Event) {
    sender.send_if_modified(|current| {
        let Some(before) = current else {
            *current = Some(event);
            return true;
        };
        if event.seen_at <= before.seen_at {
            return false;
        }
        if event.state() == before.state() {
            before.seen_at = event.seen_at;
            return false;
        }
        // Only form changes advance `event.id`. If stations or names changed instead, use the log index at which the
        // change was seen.
        let id = if event.id > before.id { event.id } else { event.seen_at };
        *before = event.under(id);
        true
    });
}
