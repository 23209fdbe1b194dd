//! Reads the files of the transparency log from a node.
//!
//! Invariant: every checkpoint that is returned has been passed to the checker `log`.

use std::convert::Infallible;
use std::time::Duration;

use bytes::Bytes;
use chaos_checkers::Violation;
use chaos_checkers::log::{SignedCheckpoint, Source};
use futures_util::future::join_all;
use kit::wait::{PATIENCE, poll_every};
use tally::log::Entry;
use tlog::tile::{self, Tile, TileKind};
use tokio::time::sleep;
use transparency::keys::KeyList;

use super::record::Record;
use super::visitor::Visitor;

pub(super) const CHECKER: &str = "log";
pub(super) const CHECKPOINT: &str = "/log/checkpoint";
pub(super) const TOTALS: &str = "/log/totals";
pub(super) const KEYS: &str = "/log/keys";
/// Polling interval. Nodes sign about one checkpoint a second.
pub(super) const PACE: Duration = Duration::from_millis(250);
pub(super) const FILE_MAX: Duration = Duration::from_secs(20);

pub(super) async fn file(node: &Visitor, path: &str) -> Result<Bytes, Violation> {
    match node.get(path, &[], FILE_MAX).await {
        Some(visit) if visit.status == 200 => Ok(visit.body),
        other => Err(format!("node {}: {path} answers {:?}", node.id, other.map(|visit| visit.status))),
    }
}

/// Reads and checks one checkpoint. `None` if the node has no checkpoint. Also `None` if the node restarts or changes
/// its key list during the read.
pub(super) async fn observe(node: &Visitor, path: &'static str, record: &Record) -> Option<SignedCheckpoint> {
    let source = Source { node: node.id, process: node.process(), path };
    let parsed = SignedCheckpoint::parse(&file(node, path).await.ok()?);
    let signed = parsed.map_err(|violation| record.checked(CHECKER, Some(violation))).ok()?;
    let keys = KeyList::parse(str::from_utf8(&file(node, KEYS).await.ok()?).ok()?)?;
    if node.process() != source.process || signed.statement.keys != keys.hash() {
        return None;
    }
    let violation = record.checkpoints.borrow_mut().saw(source, &signed, &keys);
    record.checked(CHECKER, violation);
    Some(signed)
}

/// Polls the checkpoints of each node until this future is dropped.
pub(super) async fn watch(nodes: Vec<Visitor>, record: &Record) -> Infallible {
    let polls = nodes.iter().map(async |node| {
        for path in [CHECKPOINT, CHECKPOINT, CHECKPOINT, TOTALS].into_iter().cycle() {
            sleep(PACE).await;
            observe(node, path, record).await;
        }
    });
    join_all(polls).await;
    std::future::pending().await
}

/// Waits until a node serves a checkpoint that covers the log index.
pub(super) async fn covering(
    node: &Visitor,
    path: &'static str,
    record: &Record,
    index: u64,
) -> Result<SignedCheckpoint, Violation> {
    let covers = async || observe(node, path, record).await.filter(|signed| signed.statement.index >= index);
    let signed = poll_every(PACE, PATIENCE, covers).await;
    signed.ok_or_else(|| format!("node {}: {path} does not come to cover index {index}", node.id))
}

/// The tiles of one kind in a tree of `size` entries.
pub(super) fn tiles(kind: TileKind, size: u64) -> impl Iterator<Item = Tile> {
    (0..u64::MAX).map_while(move |index| Tile::in_tree(kind, index, size))
}

pub(super) async fn entries_of(node: &Visitor, tile: Tile) -> Result<Vec<Entry>, Violation> {
    let bundle = file(node, &format!("/log/{}", tile.path())).await?;
    let entries =
        tile::entries(&bundle, tile.width).and_then(|all| all.into_iter().map(Entry::decode).collect());
    entries.ok_or_else(|| format!("node {}: {} is malformed", node.id, tile.path()))
}

/// The first `size` entries.
pub(super) async fn entries(node: &Visitor, size: u64) -> Result<Vec<Entry>, Violation> {
    let mut all = Vec::new();
    for tile in tiles(TileKind::Entries, size) {
        all.extend(entries_of(node, tile).await?);
    }
    Ok(all)
}
