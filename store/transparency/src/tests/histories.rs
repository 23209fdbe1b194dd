//! Property tests over random command sequences. A recount of the published files must give the same Merkle tree and
//! sums as the node has, and the proofs must verify.

use proptest::collection::vec;
use proptest::prelude::{ProptestConfig, proptest};
use tally::amendment::Amendment;
use tally::command::{Command, FormStep};
use tally::log::LogCommand;
use tally::model::invariants::Violation;
use tally::query::StateQueries as _;
use tally::row::{Ledger, Row, RowKey};
use tally::sample::{ADMIN, ppwp};
use tlog::note::Note;

use super::world::{World, amend, report, station, submission};
use crate::checkpoint::{Previous, Statement};
use crate::reader::{self, Lookup, has_history};
use crate::receipt::ReceiptProof;
use crate::totals::{Advance, SignedTotals, Sums, TotalsProof, TotalsTree};

/// Turns random numbers into a command. Stations 0 to 5 exist; codes 6 and 7 are free as targets of a move.
fn step(world: &World, (kind, number, other): (u8, u64, u8)) -> Command {
    let code = station(number);
    let revision = world.0.model.tally(ppwp(), code).map_or(0, |tally| tally.revision);
    match kind {
        0..=2 => report(number),
        3 => FormStep::Correct { revision, submission: submission([other.into(), 50, 9]) }.on(ppwp(), code),
        4 => FormStep::Hold { revision, reason: "foto buram".into() }.on(ppwp(), code),
        5 => FormStep::Release { revision, reason: "foto jelas".into() }.on(ppwp(), code),
        6 => amend(Amendment::WithdrawStation { station: code, merged_into: None }),
        7 => amend(Amendment::RestoreStation(code)),
        _ => amend(Amendment::MoveStation { station: code, to: station(other.into()) }),
    }
}

/// Advances a tree to `index`. It pauses after each step, to test resuming.
fn tree_at(world: &World, from: (&TotalsTree, u64), index: u64) -> TotalsTree {
    let mut advance = Advance::new(world, from, index).unwrap();
    loop {
        let mut is_first = true;
        if let Some(tree) = advance.run(&mut || std::mem::take(&mut is_first)).unwrap() {
            return tree;
        }
    }
}

/// Checks that the later state `world` can still prove an old checkpoint. `past` is the state at that checkpoint.
fn check(world: &mut World, past: &World, tree: TotalsTree) {
    let statement = Statement { totals: Some(tree.root()), ..past.statement() };
    assert!(has_history(world, &statement).unwrap());
    let mut recount = world.recount(statement.head.size);
    for region in (0..8).flat_map(|number| station(number).village().ancestry()) {
        let stored = past.0.model.aggregate(ppwp(), region).map(Sums::from).filter(|sums| sums.reported > 0);
        assert_eq!(recount.sums(ppwp(), region), stored, "{region}");
    }
    assert_eq!((recount.head(), recount.totals().root()), (statement.head, tree.root()));
    world.sign(&statement, &[1]);
    let note = Note::parse(&world.signatures().unwrap().totals.draft.as_ref().unwrap().note()).unwrap();
    let signed = SignedTotals { note: Note { text: statement.to_string(), ..note }, statement, tree };
    for code in (0..8).map(station) {
        let proof = signed.proof(world, ppwp(), code).unwrap();
        let proven = proof.map(|proof| TotalsProof::parse(&proof.to_string()).unwrap().verify().unwrap());
        let digest = past.0.model.tally(ppwp(), code).map(|tally| tally.digest.0);
        assert_eq!(proven.as_ref().map(|proven| proven.station.hash), digest);
        for (region, sums) in proven.into_iter().flat_map(|proven| proven.regions) {
            assert_eq!(past.0.model.aggregate(ppwp(), region).map(Sums::from), Some(sums));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(96))]

    #[test]
    fn every_past_checkpoint_stays_verifiable(
        steps in vec((0..11_u8, 0..8_u64, 0..8_u8), 1..40),
        before_level in 0..10_usize,
    ) {
        let mut world = World::new(6);
        let mut pasts = Vec::new();
        for (place, arguments) in steps.into_iter().enumerate() {
            if place == before_level {
                world.raise();
                world.complete();
            }
            world.ask(ADMIN, step(&world, arguments));
            pasts.extend((place >= before_level && place % 3 == 0).then(|| world.clone()));
        }
        assert_eq!(world.0.model.violations(), []);
        let mut tree = TotalsTree::default();
        let mut index = 0;
        // Move the tree forwards through the past states, then back to the first state.
        for past in pasts.iter().chain(pasts.first()) {
            tree = tree_at(&world, (&tree, index), past.index());
            index = past.index();
            check(&mut world, past, tree.clone());
        }
    }
}

#[test]
fn backfill_adds_older_forms_in_log_order() {
    let mut world = World::new(1_400);
    // Report these forms in a single Raft entry. The transparency log's first backfill step will then end in the middle
    // of that entry.
    world.report(0..1_200);
    world.raise();
    world.command(LogCommand::Extend);
    world.report(1_200..1_300);
    assert_eq!((world.log().unwrap(), world.0.model.violations()), (None, vec![]));
    assert_eq!(world.complete(), 1);
    world.report(1_300..1_399);
    let receipt = |world: &World, number| {
        reader::receipt(world, (ppwp(), station(number)), Some(1), reader::CheckpointChoice::Newest).unwrap()
    };
    assert_eq!((receipt(&world, 0), receipt(&world, 1_399)), (Lookup::Pending, Lookup::Absent));
    let statement = world.statement();
    world.sign(&statement, &[1, 3]);
    world.report(1_399..1_400);
    assert_eq!(receipt(&world, 1_399), Lookup::Pending);
    assert_eq!((world.recount(1_399).head(), world.0.model.violations()), (statement.head, vec![]));
    for number in [0, 255, 256, 999, 1_000, 1_279, 1_280, 1_398] {
        let Lookup::Found(proof) = receipt(&world, number) else { panic!("{number}") };
        let proof = ReceiptProof::parse(&proof.to_string()).unwrap();
        assert_eq!(
            (proof.position, proof.entry.leaf_index, proof.entry.station),
            (number, number, station(number))
        );
        assert_eq!(
            (proof.verify(), world.keys().verify(&proof.note)),
            (Ok(statement.clone()), Ok(vec![1, 3]))
        );
    }
}

#[test]
fn statement_must_match_the_local_log_history() {
    let mut world = World::new(4);
    world.raise();
    world.complete();
    let mut fork = world.clone();
    world.report(0..2);
    fork.report(1..3);
    let own = world.statement();
    world.report(2..4);
    assert!(has_history(&world, &own).unwrap());
    for other in [
        fork.statement(),
        Statement { index: own.index + 1, ..own.clone() },
        Statement { index: own.index - 1, ..own.clone() },
        Statement { index: own.index + 2, ..world.statement() },
        Statement { origin: "rakit/00".into(), ..own },
    ] {
        assert!(!has_history(&world, &other).unwrap(), "{other}");
    }
}

#[test]
fn tampered_event_is_detected_by_proof_and_invariants() {
    let mut world = World::new(2);
    world.raise();
    world.complete();
    world.report(0..2);
    world.sign(&world.statement(), &[1, 2]);
    let mut event = world.event(&ppwp(), station(0), 1).unwrap().unwrap();
    event.at.0 += 1;
    world.0.model.put(RowKey::Event(ppwp(), station(0), 1), Row::Event(event));
    let Lookup::Found(proof) =
        reader::receipt(&world, (ppwp(), station(0)), None, reader::CheckpointChoice::Newest).unwrap()
    else {
        panic!()
    };
    assert_eq!(proof.verify(), Err(crate::error::ProofError::NotIncluded));
    assert!(world.0.model.violations().contains(&Violation::Log));
}

#[test]
fn log_of_a_new_epoch_links_to_the_previous_log() {
    let mut world = World::new(4);
    world.raise();
    world.complete();
    world.report(0..2);
    let old = world.statement();
    world.sign(&old, &[1, 2]);
    world.0.model.put(RowKey::Ledger, Row::Ledger(Ledger { epoch: 2, ..world.0.model.ledger() }));
    world.report(2..4);
    assert_eq!(reader::checkpoint(&world), Ok(None));
    world.complete();
    let new = world.statement();
    assert_ne!(new.origin, old.origin);
    assert_eq!(new.previous, Some(Previous { origin: old.origin, head: old.head }));
    assert_eq!((new.head.size, world.recount(2).head()), (4, old.head));
    assert_eq!((reader::checkpoint(&world), world.0.model.violations()), (Ok(None), vec![]));
    assert_eq!(Statement::parse(&new.to_string()), Some(new));
}

#[test]
fn rehearsal_gets_separate_log() {
    let mut world = World::new(600);
    world.raise();
    world.complete();
    let before = world.statement();
    world.ask(ADMIN, amend(Amendment::BeginRehearsal));
    world.report(0..300);
    world.complete();
    world.report(300..600);
    let rehearsal = world.statement();
    assert!(rehearsal.is_rehearsal() && rehearsal.head.size == 600);
    while world.0.model.ledger().master_data.rehearsal.is_some() {
        world.ask(ADMIN, amend(Amendment::EndRehearsal));
        assert_eq!((world.log().unwrap(), world.0.model.violations()), (None, vec![]));
    }
    world.complete();
    world.report(100..400);
    let real = world.statement();
    assert!(!real.is_rehearsal() && real.origin != before.origin && real.previous.is_none());
    assert_eq!((world.recount(300).head(), world.0.model.violations()), (real.head, vec![]));
}
