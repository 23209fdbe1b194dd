//! Reads tiles, forms and inclusion proofs from a node's state.
//!
//! Invariant: entries are derived from the stored events on every read. So an event that was changed in place fails to
//! match the signed root, and verifiers detect it.

use std::collections::BTreeMap;
use std::ops::Range;

use tally::form::Form;
use tally::ids::ContestId;
use tally::log::{Entry, FeedPosition, LogNode};
use tally::query::StateQueries;
use tally::region::StationCode;
use tally::row::{Change, Row, RowKey};
use tally::station::Event;
use tally::units::to_u64;
use tlog::note::Note;
use tlog::proof::inclusion_ranges;
use tlog::tile::{FULL_WIDTH, Tile, TileKind, append_entry, subtree_hash};
use tlog::tree::{Hash, leaf_hash};

use crate::checkpoint::Statement;
use crate::receipt::ReceiptProof;
use crate::{forms, witnesses};

const WIDTH: u64 = 256;

/// The answer to a request for a proof.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Lookup<T> {
    Found(T),
    /// The event exists, but no checkpoint covers it yet.
    Pending,
    /// No proof is possible: the event, its change feed entry or the transparency log does not exist.
    Absent,
}

/// Returns the form that was current at an event. Not every event stores a form, so this searches the history backwards
/// from that event.
pub(crate) fn form_at<Q: StateQueries + ?Sized>(state: &Q, change: Change) -> Result<Form, Q::Error> {
    for sequence in (1..=change.event).rev() {
        if let Some(form) =
            state.event(&change.contest, change.station, sequence)?.and_then(|event| event.form)
        {
            return Ok(form);
        }
    }
    Err(state.missing_event(change))
}

/// The stored Merkle root over the 256 entries of bundle `index`; `None` until that bundle is full.
fn bundle_node<Q: StateQueries + ?Sized>(state: &Q, index: u64) -> Result<Option<LogNode>, Q::Error> {
    Ok(if let Some(Row::LogNode(node)) = state.row(&RowKey::LogNode(1, index))? { Some(node) } else { None })
}

/// The first `width` events of a bundle, or fewer if the bundle does not have that many.
fn feed<Q: StateQueries + ?Sized>(
    state: &Q,
    bundle: u64,
    width: u16,
) -> Result<Vec<(FeedPosition, Change)>, Q::Error> {
    let first = match bundle.checked_sub(1) {
        None => Some(FeedPosition::default()),
        Some(before) => bundle_node(state, before)?.map(|node| node.last.next()),
    };
    let Some(first) = first else { return Ok(Vec::new()) };
    let first = RowKey::Change(first.index, first.item);
    let last = RowKey::Change(u64::MAX, u16::MAX);
    Ok(state
        .range(&first, &last, width.into())?
        .iter()
        .filter_map(|(key, row)| Change::in_feed(key, row))
        .collect())
}

/// Builds a bundle by calling `append` for each of its events. `None` if an event is missing or `append` returns
/// `None`.
fn collect<Q: StateQueries + ?Sized>(
    state: &Q,
    tile: Tile,
    mut append: impl FnMut(&mut Vec<u8>, Entry, Option<Form>) -> Result<Option<()>, Q::Error>,
) -> Result<Option<Vec<u8>>, Q::Error> {
    let feed = feed(state, tile.index, tile.width)?;
    let mut bytes = Vec::new();
    for (_, change) in &feed {
        let event = state.event(&change.contest, change.station, change.event)?;
        let event = event.ok_or_else(|| state.missing_event(*change))?;
        if append(&mut bytes, Entry::of(*change, &event), event.form)?.is_none() {
            return Ok(None);
        }
    }
    Ok((feed.len() == usize::from(tile.width)).then_some(bytes))
}

fn exists<Q: StateQueries + ?Sized>(state: &Q, tile: Tile) -> Result<bool, Q::Error> {
    let widest = state.log()?.and_then(|log| Tile::in_tree(tile.kind, tile.index, log.size));
    Ok(widest.is_some_and(|widest| tile.width <= widest.width))
}

/// A hash tile or an entry bundle; `None` if the log does not reach that far.
pub fn tile<Q: StateQueries + ?Sized>(state: &Q, tile: Tile) -> Result<Option<Vec<u8>>, Q::Error> {
    if !exists(state, tile)? {
        return Ok(None);
    }
    match tile.kind {
        TileKind::Entries => collect(state, tile, |bytes, entry, _| Ok(append_entry(bytes, &entry.encode()))),
        TileKind::Hashes(0) => collect(state, tile, |bytes, entry, _| {
            bytes.extend(leaf_hash(&entry.encode()));
            Ok(Some(()))
        }),
        TileKind::Hashes(level) => {
            let key = |position| RowKey::LogNode(u8::try_from(level).unwrap_or(u8::MAX), position);
            // The multiplication cannot overflow: `exists` has checked that the tile begins inside the log.
            let first = key(tile.index * WIDTH);
            let rows = state.range(&first, &key(u64::MAX), tile.width.into())?;
            let hash = |(_, row)| if let Row::LogNode(node) = row { Some(node.hash) } else { None };
            Ok(Some(rows.into_iter().filter_map(hash).flatten().collect()))
        }
    }
}

/// The encoded forms of the log entries in the tile `entries`; `None` if the log does not reach that far.
pub fn forms<Q: StateQueries + ?Sized>(state: &Q, entries: Tile) -> Result<Option<Vec<u8>>, Q::Error> {
    if !exists(state, entries)? {
        return Ok(None);
    }
    collect(state, entries, |bytes, entry, form| {
        let change = Change { contest: entry.contest, station: entry.station, event: entry.event };
        let item = match form {
            Some(form) => forms::encode(&form),
            None if entry.has_form() => forms::encode(&form_at(state, change)?),
            None => Vec::new(),
        };
        Ok(append_entry(bytes, &item))
    })
}

/// Returns one subtree hash per range, in the tree of the first `size` leaves. `read` loads a tile, like [`tile`].
pub fn subtree_hashes<E, B: AsRef<[u8]> + Clone>(
    size: u64,
    ranges: Vec<Range<u64>>,
    mut read: impl FnMut(Tile) -> Result<Option<B>, E>,
) -> Result<Option<Vec<Hash>>, E> {
    let mut tiles = BTreeMap::new();
    let mut failure = None;
    let mut read_once = |tile: Tile| {
        let fresh = || read(tile).map_err(|error| failure = Some(error)).ok().flatten();
        tiles.entry(tile).or_insert_with(fresh).clone()
    };
    let hashes = ranges.into_iter().map(|range| subtree_hash(size, range, &mut read_once)).collect();
    failure.map_or(Ok(hashes), Err)
}

/// Counts the log entries that come before `position` in the change feed. `size` is the total number of entries in the
/// log.
fn entries_before<Q: StateQueries + ?Sized>(
    state: &Q,
    size: u64,
    position: FeedPosition,
) -> Result<u64, Q::Error> {
    let mut low = 0;
    let mut high = size / WIDTH;
    while low < high {
        let middle = low.midpoint(high);
        if bundle_node(state, middle)?.is_some_and(|node| node.last < position) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    let within = feed(state, low, FULL_WIDTH)?.partition_point(|(other, _)| *other < position);
    Ok(low * WIDTH + to_u64(within))
}

/// Whether the transparency log in `state` matches a checkpoint's `statement`. Compares the origin, and the tree as of
/// the statement's Raft index. Does not check the keys or the totals.
pub fn has_history<Q: StateQueries + ?Sized>(state: &Q, statement: &Statement) -> Result<bool, Q::Error> {
    let Some(log) = state.log()?.filter(|log| log.name.origin() == statement.origin) else {
        return Ok(false);
    };
    let size = statement.head.size;
    let after = FeedPosition { index: statement.index, item: u16::MAX }.next();
    if statement.index > state.index() || entries_before(state, log.size, after)? != size {
        return Ok(false);
    }
    let whole = std::iter::once(0..size).collect();
    Ok(subtree_hashes(size, whole, |address| tile(state, address))? == Some(vec![statement.head.root]))
}

/// The newest checkpoint that a majority has signed.
pub fn checkpoint<Q: StateQueries + ?Sized>(state: &Q) -> Result<Option<Note>, Q::Error> {
    let signatures = state.signatures()?;
    Ok(state.log()?.and(signatures.tree.signed.as_ref()).and_then(|signed| Note::parse(&signed.note()).ok()))
}

/// Selects the checkpoint that a receipt's inclusion proof leads to.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum CheckpointChoice<'a> {
    Newest,
    /// With `None`, selects the checkpoint with the most cosignatures. With a witness's name, selects the last
    /// checkpoint that this witness cosigned.
    Cosigned(Option<&'a str>),
}

/// The inclusion proof of a revision, or of the form's last event if `revision` is `None`. If the station was moved
/// after that revision, the proof's entry has the station's former code.
pub fn receipt<Q: StateQueries + ?Sized>(
    state: &Q,
    (contest, station): (ContestId, StationCode),
    revision: Option<u32>,
    under: CheckpointChoice<'_>,
) -> Result<Lookup<ReceiptProof>, Q::Error> {
    let events = state.events(&contest, station)?;
    let event = match revision {
        Some(revision) => events.iter().find(|event| event.revision == revision),
        None => events.last(),
    };
    let Some(event) = event else { return Ok(Lookup::Absent) };
    let note = match under {
        CheckpointChoice::Newest => checkpoint(state)?,
        CheckpointChoice::Cosigned(witness) => {
            witnesses::covering(&*state.signatures()?, event.index, witness)
        }
    };
    proof_under(state, event, note)
}

/// Returns the proof that the newest checkpoint includes a stored event.
pub fn event_receipt<Q: StateQueries + ?Sized>(
    state: &Q,
    event: &Event,
) -> Result<Lookup<ReceiptProof>, Q::Error> {
    proof_under(state, event, checkpoint(state)?)
}

fn proof_under<Q: StateQueries + ?Sized>(
    state: &Q,
    event: &Event,
    note: Option<Note>,
) -> Result<Lookup<ReceiptProof>, Q::Error> {
    let Some(log) = state.log()? else { return Ok(Lookup::Absent) };
    let Some(Row::Change(change)) = state.row(&RowKey::Change(event.index, event.item))? else {
        return Ok(Lookup::Absent);
    };
    let signed = note.and_then(|note| Some((Statement::parse(&note.text)?, note)));
    let Some((statement, note)) = signed.filter(|(statement, _)| statement.index >= event.index) else {
        return Ok(Lookup::Pending);
    };
    let position = entries_before(state, log.size, FeedPosition { index: event.index, item: event.item })?;
    let ranges =
        inclusion_ranges(position, statement.head.size).ok_or_else(|| state.missing_event(change))?;
    let path = subtree_hashes(statement.head.size, ranges, |address| tile(state, address))?;
    let path = path.ok_or_else(|| state.missing_event(change))?;
    Ok(Lookup::Found(ReceiptProof { entry: Entry::of(change, event), position, path, note }))
}
