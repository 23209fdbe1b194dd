//! Starts the transparency log in a simulated cluster, and verifies it with the `log` checker.
//!
//! Invariant: only the Merkle tree is simulated. Checkpoints are signed by the server, which a simulation does not run.

use std::sync::Arc;

use chaos_checkers::Violation;
use chaos_checkers::log::{Revisions, check_entries, head_of};
use store::{MemoryEngine, View};
use tally::command::{Command, Item, Principal};
use tally::log::{Entry, LogCommand};
use tally::query::StateQueries as _;
use tally::station::EventKind;
use tlog::tile::{self, Tile, TileKind};
use transparency::reader;

use super::country;
use super::moment::{now_ms, sleep_ms};
use super::workload::retry;
use super::world::World;

/// Interval for polling whether the leader's transparency log is complete. Also the timeout of one `Extend` command.
const POLL_MS: u64 = 200;

/// Whether the leader's transparency log is complete.
fn is_complete(world: &World) -> Option<bool> {
    Some(world.leader_node()?.cluster.view().log().ok()?.is_some())
}

/// Starts the transparency log, and adds earlier events. In a real cluster, the leader's checkpoint signer does this.
pub(super) async fn backfill(world: Arc<World>) {
    let item = Item { request: None, command: Command::Log(LogCommand::Extend) };
    loop {
        if is_complete(&world) == Some(false) {
            retry(&world, Principal::System, &item, now_ms() + POLL_MS).await;
        }
        sleep_ms(POLL_MS).await;
    }
}

/// Waits until the leader's transparency log has all earlier events. Gives up at `give_up_ms`.
pub(super) async fn completed(world: &World, give_up_ms: u64) {
    while is_complete(world) != Some(true) && now_ms() < give_up_ms {
        sleep_ms(POLL_MS).await;
    }
}

/// Checks a node's transparency log: the Merkle tree head must match the entries, and each stored revision must appear
/// in the entries once.
pub(super) fn check(view: &View<MemoryEngine>) -> Result<(), Violation> {
    let log = view.log().map_err(|error| error.to_string())?.ok_or("there is no complete log")?;
    let mut entries = Vec::new();
    for tile in (0..log.size).map_while(|index| Tile::in_tree(TileKind::Entries, index, log.size)) {
        let bundle = reader::tile(view, tile).map_err(|error| error.to_string())?.unwrap_or_default();
        let items = tile::entries(&bundle, tile.width).ok_or("a bundle is malformed")?;
        entries.extend(items.into_iter().filter_map(Entry::decode));
    }
    if head_of(&entries) != log.head() {
        return Err(format!("the tree of {} entries is not that of the bundles", log.size));
    }
    let (contest, mut stored) = (country::contest().ok_or("no contest")?, Revisions::new());
    for station in (0..country::STATIONS).filter_map(country::station) {
        let events = view.events(&contest, station).map_err(|error| error.to_string())?;
        for event in
            events.iter().filter(|event| matches!(event.kind, EventKind::Report | EventKind::Correction))
        {
            stored.insert((station.number(), event.revision), (event.index, event.digest.0));
        }
    }
    check_entries(&entries, &stored).map_or(Ok(()), Err)
}
