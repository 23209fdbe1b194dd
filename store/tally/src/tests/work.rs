//! The budget of work: for an entry, for an item, and for the end of a rehearsal.

use alloc::format;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::amendment::{Amendment, Obstacle};
use crate::command::{Command, Item, REASON_BYTES_MAX};
use crate::contest::Contest;
use crate::election::Catalog;
use crate::ids::ContestId;
use crate::outcome::{Outcome, Refusal};
use crate::query::{RowVisitor, StateQueries};
use crate::row::{Change, Row, RowKey};
use crate::work::{BUDGET_LEVEL, ENTRY_WORK_MAX, ITEM_WORK_MAX, ROW_WORK};

use super::world::{
    ADMIN, FIRST, FREE, World, at_level, item, ppwp, refused, report_of, request, station, whole,
};

/// The least work of one event that [`amend`] writes.
const EVENT_WORK: u64 = ROW_WORK + 2_000;

/// Reads a world's rows. An error is a feed entry whose event is missing.
struct View<'a>(&'a World, Catalog);

impl StateQueries for View<'_> {
    type Error = Change;

    fn index(&self) -> u64 {
        self.0.index
    }

    fn row(&self, key: &RowKey) -> Result<Option<Row>, Change> {
        Ok(self.0.model.rows().get(key).cloned())
    }

    fn rows(&self, first: &RowKey, last: &RowKey, visit: &mut RowVisitor<'_>) -> Result<(), Change> {
        let mut rows = self.0.model.rows().range(first..=last);
        rows.any(|(key, row)| visit(key.clone(), row.clone()).is_break());
        Ok(())
    }

    fn missing_event(&self, change: Change) -> Change {
        change
    }

    fn contests(&self) -> Result<Vec<Arc<Contest>>, Change> {
        Ok(self.contest(&ppwp())?.into_iter().collect())
    }

    fn contest(&self, id: &ContestId) -> Result<Option<Arc<Contest>>, Change> {
        let row = self.row(&RowKey::Contest(*id))?;
        Ok(if let Some(Row::Contest(contest)) = row { Some(contest) } else { None })
    }

    fn catalog(&self) -> &Catalog {
        &self.1
    }
}

fn amend(amendment: Amendment) -> Command {
    Command::Amend { amendment, reason: "x".repeat(REASON_BYTES_MAX) }
}

fn move_station(from: &str, to: &str) -> Command {
    amend(Amendment::MoveStation { station: station(from), to: station(to) })
}

/// A world in a rehearsal, with one form whose history needs more than `work`.
fn with_history(level: u32, work: u64) -> World {
    let mut world = at_level(level);
    world.accept(ADMIN, amend(Amendment::BeginRehearsal));
    world.accept(ADMIN, report_of(FIRST, whole()));
    let withdraw = Amendment::WithdrawStation { station: station(FIRST), merged_into: None };
    let pair = [withdraw, Amendment::RestoreStation(station(FIRST))].map(amend).map(item);
    for _ in 0..=work / EVENT_WORK / 2 {
        assert!(world.entry(ADMIN, pair.to_vec()).iter().all(|answer| !refused(&answer.outcome)));
    }
    world
}

/// Twelve moves of one station, each to the next code.
fn chain() -> Vec<Item> {
    let codes = (10..22).map(|number| format!("11010120020{number}"));
    let codes: Vec<_> = [FIRST.into()].into_iter().chain(codes).collect();
    let step = |(key, pair): (u8, &[alloc::string::String])| Item {
        request: Some(request(key, 0)),
        command: move_station(&pair[0], &pair[1]),
    };
    (0..).zip(codes.windows(2)).map(step).collect()
}

#[test]
fn items_beyond_the_entry_budget_are_left_for_another_entry() {
    let mut world = with_history(BUDGET_LEVEL, ENTRY_WORK_MAX / 8);
    let answers = world.entry(ADMIN, chain());
    let decided = answers.iter().take_while(|answer| !refused(&answer.outcome)).count();
    assert_eq!(decided, 8);
    assert!(answers[decided..].iter().all(|answer| answer.outcome == Outcome::ENTRY_FULL));
    let again = world.entry(ADMIN, chain());
    assert!(again.iter().all(|answer| !refused(&answer.outcome)), "{again:?}");
    assert_eq!(again.iter().filter(|answer| answer.replay).count(), decided);
    assert_eq!(world.model.violations(), []);
}

#[test]
fn entry_has_no_budget_below_level_10() {
    let mut world = with_history(BUDGET_LEVEL - 1, ENTRY_WORK_MAX / 8);
    assert!(world.entry(ADMIN, chain()).iter().all(|answer| !refused(&answer.outcome)));
}

#[test]
fn oversized_move_is_refused_and_uses_up_its_entry() {
    let mut world = with_history(BUDGET_LEVEL, ITEM_WORK_MAX);
    let answers = world.entry(ADMIN, [move_station(FIRST, FREE), move_station(FIRST, FREE)].map(item).into());
    assert_eq!(answers[0].outcome, Outcome::Refused(Refusal::Obstructed(Obstacle::TooMuchWork)));
    assert_eq!(answers[1].outcome, Outcome::ENTRY_FULL);
    assert!(!world.model.rows().contains_key(&RowKey::Station(station(FREE))));
}

#[test]
fn rehearsal_with_long_histories_ends_in_bounded_batches() {
    let mut world = with_history(BUDGET_LEVEL, ITEM_WORK_MAX * 3 / 4);
    // The feed has only the newest event under the new code.
    world.accept(ADMIN, move_station(FIRST, FREE));
    let is_event = |key: &&RowKey| matches!(key, RowKey::Event(..));
    let events = |world: &World| world.model.rows().keys().filter(is_event).count();
    while events(&world) > 0 {
        let before = events(&world);
        let answers = world.entry(ADMIN, [item(amend(Amendment::EndRehearsal))].into());
        assert!(matches!(answers[0].outcome, Outcome::Defined { changed: 1.., .. }), "{answers:?}");
        let removed = crate::units::to_u64(before - events(&world));
        assert!(removed > 0 && removed * EVENT_WORK < ITEM_WORK_MAX / 2, "{removed}");
        let page = View(&world, Catalog::default()).changes(0, 100).unwrap();
        assert_eq!(page.changes.is_empty(), events(&world) == 0);
    }
    let last = world.accept(ADMIN, amend(Amendment::EndRehearsal));
    assert_eq!(last, Outcome::Defined { created: 0, changed: 0, unchanged: 0 });
    let is_of_form = |key: &RowKey| {
        matches!(key, RowKey::Tally(..) | RowKey::SetAside(..) | RowKey::Change(..) | RowKey::Aggregate(..))
    };
    assert!(!world.model.rows().keys().any(is_of_form));
}
