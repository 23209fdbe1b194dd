//! A snapshot of the page cache at one log index.
//!
//! A published snapshot is immutable, except that each page records when it was last read and whether it is stale. The
//! snapshot's size is limited; the least recently read pages are evicted first.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use api_reads::ports::{ConfirmationTime, StateView};
use http::HeaderValue;
use tally::ids::NodeId;
use tally::organiser::Organiser;

use super::source::{Source, SourceOutput};
use crate::page::Page;
use crate::web::{Conditions, Subject};

/// Size limit of the cache.
pub(super) const BYTES_MAX: usize = 64 * 1024 * 1024;

/// Identifies a view: its log index, and when it was last confirmed current.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Moment {
    pub(super) index: u64,
    pub(super) confirmed: ConfirmationTime,
}

impl Moment {
    pub(super) fn of(view: &dyn StateView) -> Self {
        Self { index: view.index(), confirmed: view.confirmed() }
    }
}

/// A cached page with the data needed to detect that it is outdated.
pub(super) struct CachedPage {
    pub(super) page: Page,
    pub(super) source: Source,
    pub(super) subject: Subject,
    pub(super) version: u64,
    /// The values that the page shows in addition to the results, such as the poll interval.
    pub(super) conditions: Conditions,
    /// The state view that the page was rendered from.
    pub(super) moment: Moment,
    /// The publisher round in which a client last requested the page; 0 if no client has.
    read: AtomicU64,
    /// The round since which the page is a fallback: it is stale because it has no readers, and is served only if
    /// on-demand rendering is refused.
    fallback_since: OnceLock<u64>,
    /// Set if the page is stale: its data has changed, but no publisher round has rendered it again. Holds the last
    /// state view for which the page was valid.
    behind: OnceLock<Moment>,
}

impl CachedPage {
    pub(super) fn new(
        source: Source,
        output: SourceOutput,
        conditions: Conditions,
        moment: Moment,
        read: u64,
    ) -> Self {
        let SourceOutput { subject, version, page } = output;
        let (conditions, read) = (source.relevant_conditions(conditions), AtomicU64::new(read));
        let (fallback_since, behind) = Default::default();
        Self { page, source, subject, version, conditions, moment, read, fallback_since, behind }
    }

    /// Records that a client requested the page in `round`. Writes at most once per round, to avoid contention.
    pub(super) fn note_read(&self, round: u64) {
        if self.read.load(Ordering::Relaxed) < round {
            self.read.store(round, Ordering::Relaxed);
        }
    }

    pub(super) fn last_read(&self) -> u64 {
        self.read.load(Ordering::Relaxed)
    }

    /// Marks the page as stale, and records the last state view in which the page was valid. This is the newer of two
    /// views: `snapshot_view`, and the view that the page was rendered from.
    pub(super) fn fall_behind(&self, snapshot_view: Moment) {
        self.behind.get_or_init(|| {
            if snapshot_view.index > self.moment.index { snapshot_view } else { self.moment }
        });
    }

    /// Marks the page as a fallback. Returns the round in which it was first marked.
    pub(super) fn keep_as_fallback(&self, round: u64) -> u64 {
        *self.fallback_since.get_or_init(|| round)
    }

    pub(super) fn is_fallback(&self) -> bool {
        self.fallback_since.get().is_some()
    }

    pub(super) fn is_behind(&self) -> bool {
        self.behind.get().is_some()
    }

    /// The newest view of the state for which the page is valid. Returns `snapshot_view` unless the page is stale.
    pub(super) fn valid_at(&self, snapshot_view: Moment) -> Moment {
        self.behind.get().copied().unwrap_or(snapshot_view)
    }
}

/// Cached pages by path. Holds only pages that exist.
pub(super) type Pages = HashMap<Box<str>, Arc<CachedPage>>;

/// The cache contents between two rounds.
pub(super) struct Snapshot {
    pub(super) pages: Arc<Pages>,
    pub(super) bytes: usize,
    pub(super) round: u64,
    pub(super) node: HeaderValue,
    /// Identifies the state view of this snapshot. Every page is valid for that view unless it is marked stale. The
    /// next field, `index`, is the view's log index as a header value.
    pub(super) moment: Moment,
    pub(super) index: HeaderValue,
    /// For the error pages, which must not wait for the store.
    pub(super) organiser: Arc<Organiser>,
    /// A private count has no cached pages, because the cache asks for no session.
    pub(super) is_private: bool,
}

impl Snapshot {
    pub(super) fn empty(node: NodeId) -> Self {
        Self {
            pages: Arc::default(),
            bytes: 0,
            round: 0,
            node: HeaderValue::from(node.0),
            moment: Moment::default(),
            index: HeaderValue::from(0_u64),
            organiser: Arc::default(),
            is_private: false,
        }
    }
}

/// Evicts the least recently read pages until the rest fit in `bytes_max`. Pages for which `stays` returns true are
/// evicted last. Returns the remaining size in bytes.
pub(super) fn shrink(pages: &mut Pages, stays: impl Fn(&str) -> bool, bytes_max: usize) -> usize {
    let mut bytes: usize = pages.values().map(|cached| cached.page.size()).sum();
    if bytes <= bytes_max {
        return bytes;
    }
    let mut oldest: Vec<(bool, u64, Box<str>)> =
        pages.iter().map(|(path, cached)| (stays(path), cached.last_read(), path.clone())).collect();
    oldest.sort_unstable();
    for (_, _, path) in oldest {
        if bytes <= bytes_max {
            break;
        }
        if let Some(cached) = pages.remove(&path) {
            // Saturate: a request may have compressed the page, and so changed its size, after `bytes` was summed.
            bytes = bytes.saturating_sub(cached.page.size());
        }
    }
    bytes
}
