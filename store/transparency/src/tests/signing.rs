//! Tests of checkpoint signing: majorities, key replacement and witnesses.

use tally::command::{Command, Principal};
use tally::ids::{LogTime, NodeId};
use tally::log::{Cosigned, LogCommand, WITNESSES_MAX};
use tally::outcome::{Outcome, Refusal};
use tally::query::StateQueries as _;
use tally::sample::ADMIN;
use tlog::note::Note;

use super::world::{World, key};
use crate::checkpoint::Statement;
use crate::error::ProofError;
use crate::keys::KeyList;
use crate::reader;
use crate::witnesses::{Agreement, agreement};

fn started() -> World {
    let mut world = World::new(4);
    world.raise();
    world.complete();
    world.report(0..1);
    world
}

fn published(world: &World) -> Option<(u64, Vec<u64>)> {
    let note = reader::checkpoint(world).unwrap()?;
    Some((Statement::unverified(&note).unwrap().head.size, world.keys().verify(&note).unwrap()))
}

#[test]
fn checkpoint_needs_majority_and_never_regresses() {
    let mut world = started();
    let first = world.statement();
    world.sign(&first, &[1, 1, 4]);
    assert_eq!(published(&world), None, "one voter twice, and a stranger");
    world.sign(&first, &[3]);
    assert_eq!(published(&world), Some((1, vec![1, 3])));
    world.sign(&first, &[2]);
    assert_eq!(published(&world), Some((1, vec![1, 2, 3])), "a late signature is kept");
    world.report(1..2);
    world.sign(&world.statement(), &[1, 2]);
    world.sign(&first, &[1, 2, 3]);
    assert_eq!(published(&world), Some((2, vec![1, 2])));
}

#[test]
fn replaced_key_does_not_count_towards_quorum() {
    let mut world = started();
    let statement = world.statement();
    let old_keys = world.keys();
    let delayed = [1, 2].map(|node| world.signature(&statement, node));
    world.set_key(2, 3);
    assert_eq!(world.keys(), old_keys, "node 3 has that key");
    world.set_key(2, 9);
    for command in delayed {
        world.command(command);
    }
    assert_eq!(published(&world), None);
    let text = statement.to_string();
    let signed = |seeds: &[u8]| Note {
        signatures: seeds.iter().map(|seed| key(&statement.origin, *seed).sign(&text, 0)).collect(),
        text: text.clone(),
    };
    let one = Err(ProofError::NoQuorum { signers: 1, quorum: 2 });
    assert_eq!(
        (old_keys.verify(&signed(&[2, 2])), world.keys().verify(&signed(&[1, 2]))),
        (one.clone(), one)
    );
    assert_eq!(world.keys().verify(&signed(&[1, 9])), Ok(vec![1, 2]));
    world.command(LogCommand::SetSigners([1, 2, 3, 4, 5].map(NodeId).into()));
    assert_eq!((world.keys().quorum, world.keys().keys.len()), (3, 3));
}

#[test]
fn key_list_rejects_bad_quorum_or_duplicate_key() {
    let keys = started().keys();
    let text = keys.to_string();
    assert_eq!(KeyList::parse(&text).as_ref(), Some(&keys));
    let twice = KeyList { keys: vec![keys.keys[0].clone(), (2, keys.keys[0].1.clone())], ..keys };
    for wrong in
        [text.replace("quorum 2", "quorum 1"), text.replace("quorum 2", "quorum 4"), twice.to_string()]
    {
        assert_eq!(KeyList::parse(&wrong), None, "{wrong}");
    }
}

#[test]
fn log_commands_need_system_rights_and_level_7() {
    let mut world = started();
    for principal in [ADMIN, Principal::Public] {
        assert_eq!(
            world.ask(principal, Command::Log(LogCommand::Extend)),
            Outcome::Refused(Refusal::Forbidden)
        );
    }
    let too_low = Outcome::Refused(Refusal::LevelTooLow { level: 6 });
    assert_eq!(World::new(1).ask(Principal::System, Command::Log(LogCommand::Extend)), too_low);
}

#[test]
fn lagging_witness_is_not_counted_as_agreeing() {
    let mut world = started();
    let register =
        |number: usize| LogCommand::SetWitness { name: format!("{number}"), key: Some(format!("k{number}")) };
    (0..WITNESSES_MAX).for_each(|number| world.command(register(number)));
    assert!(matches!(world.ask(Principal::Operator, Command::Log(register(99))), Outcome::Refused(_)));
    let log = world.log().unwrap().unwrap().name.id;
    for (key, minute) in [("k0", 1), ("k1", 1_440), ("k2", 1_442), ("k2", 5), ("k99", 2_000)] {
        let cosigned =
            Cosigned { index: minute, at: LogTime(minute * 60_000), size: minute, note: String::new() };
        world.command(LogCommand::Cosign { log, key: key.into(), cosigned });
    }
    let until = Some(LogTime(1_440 * 60_000));
    assert_eq!(
        agreement(&world),
        Ok(Agreement { registered: WITNESSES_MAX, agreeing: 2, until, size: 1_440 })
    );
}

#[test]
fn receipt_uses_checkpoint_with_most_cosignatures() {
    let witness = |(name, index): (&str, u64)| {
        let note = format!("at {index}\n\n\u{2014} node AAAAAAAA\n\u{2014} {name} AAAAAAAA\n");
        let cosigned = Some(Cosigned { index, at: LogTime(0), size: index, note });
        tally::log::Witness { name: name.into(), key: name.into(), cosigned }
    };
    let witnesses = [("a", 5), ("b", 5), ("c", 9), ("d", 7)].map(witness).into();
    let signatures = tally::log::Signatures { witnesses, ..Default::default() };
    let signers = |index, name| {
        let note = crate::witnesses::covering(&signatures, index, name)?;
        Some(note.signatures.into_iter().map(|line| line.name).collect::<Vec<_>>().join(" "))
    };
    assert_eq!([signers(5, None), signers(5, Some("b"))].map(Option::unwrap), ["node a b"; 2]);
    assert_eq!([signers(6, None), signers(6, Some("d"))].map(Option::unwrap), ["node c", "node d"]);
    assert_eq!([signers(10, None), signers(6, Some("a"))], [None, None]);
}
