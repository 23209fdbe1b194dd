//! Copies the files of the transparency log into a version of the published site.
//!
//! Invariant: a version contains every tile that its checkpoints need. Its checkpoint is never older than the previous
//! version's checkpoint. A full tile is downloaded only once, unless the log's origin changes.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use node_setup::failure::Failure;
use node_setup::text;
use node_verify::signed::{CHECKPOINT, KEYS, LogView, POLL_PAUSE, SignedCheckpoint, TOTALS, WITNESSES};
use node_verify::site::{IN_FLIGHT_MAX, Site};
use node_verify::tiles::TileFile;
use tally::log::Entry;
use tlog::tile::{self, TileKind};
use tokio::time::Instant;

use super::address::SitePath;
use super::draft::{Draft, ResponseMetadata};
use super::variants::Content;

/// How long a publishing round waits for a checkpoint that covers its pages. The leader starts one each second.
const CHECKPOINT_WAIT: Duration = Duration::from_secs(3);
/// How long a run without `--interval` waits until the signed vote totals are at least as new as its pages. With
/// `--interval`, a later round fetches these totals instead.
const TOTALS_WAIT: Duration = Duration::from_secs(15);
pub(super) const OPTION_LISTS: &str = "/log/contests/";

pub(super) struct LogCopy<'r> {
    pub(super) site: &'r Site,
    /// Whether this is the last publishing round.
    pub(super) is_last: bool,
}

fn put(draft: &mut Draft<'_>, path: &str, bytes: Bytes, index: u64) -> Result<(), Failure> {
    let Some(path) = SitePath::parse(path) else { return Ok(()) };
    // Store no compressed variants: hashes do not compress, and the log's other files are small or already compact.
    let content = Content { plain: bytes, gzip: None, brotli: None };
    draft.put(&path, &content, &ResponseMetadata { index, late: false, etag: None })
}

/// Carries a file over from the previous version into the draft. Returns false if the file is missing or damaged.
fn hold(draft: &mut Draft<'_>, path: &str) -> bool {
    SitePath::parse(path).is_some_and(|path| {
        draft.hold(&path);
        draft.entries().contains_key(&path)
    })
}

/// Keeps each partial tile until its full tile exists, as tlog-tiles requires: a client with an earlier checkpoint
/// still needs it.
fn keep_partial_tiles(draft: &mut Draft<'_>, former: &[SitePath]) {
    for path in former {
        let full = path.to_string().split_once(".p/").and_then(|(full, _)| SitePath::parse(full));
        if full.is_some_and(|full| !draft.entries().contains_key(&full)) {
            draft.hold(path);
        }
    }
}

fn published(draft: &Draft<'_>, path: &str) -> Option<SignedCheckpoint> {
    SignedCheckpoint::parse(&draft.body(&SitePath::parse(path)?)?)
}

impl LogCopy<'_> {
    /// Brings the log's files up to date. Call it after the pages are fetched, so that the checkpoint covers the data
    /// on those pages.
    pub(super) async fn write(&self, draft: &mut Draft<'_>) -> Result<(), Failure> {
        let index = draft.entries().values().filter_map(|entry| Some(entry.results?.changed)).max();
        let view = self.covering(index.unwrap_or(0)).await?;
        let before = published(draft, CHECKPOINT).zip(published(draft, TOTALS));
        let former = draft.release_log();
        let before = before.filter(|(checkpoint, _)| {
            view.as_ref().is_none_or(|view| view.origin() == checkpoint.statement.origin)
        });
        let is_behind = |view: &LogView| {
            before.as_ref().is_some_and(|(checkpoint, totals)| {
                view.checkpoint.is_older_than(checkpoint) || view.totals.is_older_than(totals)
            })
        };
        let former = if before.is_some() { former } else { Vec::new() };
        let Some(view) = view.filter(|view| !is_behind(view)) else {
            // Keep the log files already published: the node has no checkpoint yet, or an older one.
            for path in &former {
                draft.hold(path);
            }
            return Ok(());
        };
        let index = view.checkpoint.statement.index;
        let mut lists = self.tiles(draft, &view, before.is_some()).await?;
        keep_partial_tiles(draft, &former);
        lists.extend(former.iter().map(ToString::to_string).filter(|path| path.starts_with(OPTION_LISTS)));
        lists.retain(|path| before.is_none() || !hold(draft, path));
        for path in lists.iter().map(String::as_str).chain([WITNESSES]) {
            let bytes = self.site.get(path).await?.ok_or_else(|| {
                Failure::unavailable(text!(
                    "{path} tidak ada; ulangi nanti",
                    "{path} is missing; try again later"
                ))
            })?;
            put(draft, path, bytes, index)?;
        }
        put(draft, KEYS, view.keys.to_string().into(), index)?;
        put(draft, TOTALS, view.totals.note.to_string().into(), index)?;
        put(draft, CHECKPOINT, view.checkpoint.note.to_string().into(), index)
    }

    /// Reads the transparency log's signed checkpoint and its signed vote totals. Waits briefly for them to cover Raft
    /// log index `index`. Returns `None` if the cluster has signed nothing yet.
    async fn covering(&self, index: u64) -> Result<Option<LogView>, Failure> {
        let began = Instant::now();
        let wait = if self.is_last { TOTALS_WAIT } else { CHECKPOINT_WAIT };
        loop {
            let exists = [self.site.get(CHECKPOINT).await?.is_some(), self.site.get(TOTALS).await?.is_some()];
            if exists == [false; 2] {
                return Ok(None);
            }
            let view = if exists == [true; 2] { Some(LogView::read(self.site, Ok).await?) } else { None };
            let awaited = view.as_ref().map(|view| if self.is_last { &view.totals } else { view.newest() });
            if awaited.is_some_and(|awaited| awaited.statement.index >= index) || began.elapsed() >= wait {
                return Ok(view);
            }
            tokio::time::sleep(POLL_PAUSE).await;
        }
    }

    /// Downloads the tiles that the previous version lacks. Returns the paths of the option lists of all contests that
    /// appear in the downloaded tiles.
    async fn tiles(
        &self,
        draft: &mut Draft<'_>,
        view: &LogView,
        is_same_log: bool,
    ) -> Result<BTreeSet<String>, Failure> {
        let [older, newest] = view.in_order().map(|checkpoint| &checkpoint.statement);
        let mut files: BTreeSet<_> =
            TileFile::all(newest.head.size).chain(TileFile::edge(older.head.size)).collect();
        files.retain(|file| !is_same_log || !hold(draft, &file.path()));
        let fetch = async |file: TileFile| (file, file.fetch(self.site).await);
        let mut downloads = stream::iter(files).map(fetch).buffered(IN_FLIGHT_MAX);
        let mut contests = BTreeSet::new();
        while let Some((file, bytes)) = downloads.next().await {
            let bytes = bytes?;
            if let TileFile::Tile(bundle) = file
                && bundle.kind == TileKind::Entries
            {
                let entries = tile::entries(&bytes, bundle.width).unwrap_or_default();
                contests.extend(entries.into_iter().filter_map(Entry::decode).map(|entry| entry.contest));
            }
            put(draft, &file.path(), bytes, newest.index)?;
        }
        Ok(contests.into_iter().map(|contest| format!("{OPTION_LISTS}{contest}")).collect())
    }
}
