//! What the change feed and the idempotency records need to know about each event.
//!
//! Those rows point to events in no order. Looking each event up would read the disk at random.

use alloc::vec::Vec;

use tlog::tree::{Hash, leaf_hash};

use crate::ids::ContestId;
use crate::log::{Entry, FeedPosition};
use crate::region::StationCode;
use crate::row::Change;
use crate::station::Event;

use super::history;

pub(super) struct EventFacts {
    station: StationCode,
    sequence: u32,
    index: u64,
    item: u16,
    /// Its hash in the transparency log.
    pub(super) leaf: Hash,
    leaf_index: u64,
    accepts_form: bool,
    /// Whether the change feed lists the event at the event's own position.
    is_listed: bool,
}

/// The events of each contest, in key order.
#[derive(Default)]
pub(super) struct Events(Vec<(ContestId, Vec<EventFacts>)>);

impl Events {
    /// Call it in key order.
    pub(super) fn add(&mut self, change: Change, event: &Event) {
        let facts = EventFacts {
            station: change.station,
            sequence: change.event,
            index: event.index,
            item: event.item,
            leaf: leaf_hash(&Entry::of(change, event).encode()),
            leaf_index: event.leaf_index,
            accepts_form: history::accepts_form(event.kind),
            is_listed: false,
        };
        match self.0.last_mut() {
            Some((contest, events)) if *contest == change.contest => events.push(facts),
            Some(_) | None => self.0.push((change.contest, [facts].into())),
        }
    }

    pub(super) fn find(&mut self, change: Change) -> Option<&mut EventFacts> {
        let contest = self.0.binary_search_by_key(&change.contest, |(contest, _)| *contest).ok()?;
        let (_, events) = self.0.get_mut(contest)?;
        let key = |facts: &EventFacts| (facts.station, facts.sequence);
        let place = events.binary_search_by_key(&(change.station, change.event), key).ok()?;
        events.get_mut(place)
    }

    /// The events that the change feed does not list at their own positions.
    pub(super) fn unlisted(&self) -> impl Iterator<Item = Change> {
        self.0.iter().flat_map(|&(contest, ref events)| {
            let unlisted = events.iter().filter(|facts| !facts.is_listed);
            unlisted.map(move |facts| Change { contest, station: facts.station, event: facts.sequence })
        })
    }

    /// The leaf indexes of the listed events that accept a form, sorted.
    pub(super) fn leaf_indexes(&self) -> Vec<u64> {
        let events = self.0.iter().flat_map(|(_, events)| events);
        let accepted = events.filter(|facts| facts.is_listed && facts.accepts_form);
        let mut indexes: Vec<u64> = accepted.map(|facts| facts.leaf_index).collect();
        indexes.sort_unstable();
        indexes
    }
}

impl EventFacts {
    /// Records that the change feed lists the event at `position`.
    pub(super) fn list(&mut self, position: FeedPosition) {
        self.is_listed |= (position.index, position.item) == (self.index, self.item);
    }
}
