//! Replays generated command sequences at each feature level. Answers and state hashes must match golden digests.

use std::collections::BTreeSet;

use sha2::{Digest as _, Sha256};
use store::StateMemory;
use store::codec::encode_answers;
use tally::command::{Command, Proposal};
use tally::fuzzing::history;
use tally::outcome::Outcome;

use crate::fixture::{entries, machine_with};
use crate::golden::golden;

const SEEDS: u32 = 48;
/// The steps on a complaint's text need a stored complaint, which few histories have.
const SEEDS_WITH_TEXTS: u32 = 480;
/// Length of a random script in 32-byte blocks. It gives about 150 log entries.
const SCRIPT_BLOCKS: u32 = 48;
/// The number of command kinds. Each form step, amendment and transparency log command counts as a separate kind.
const COMMAND_KINDS: usize = 62;

pub(crate) fn script(level: u32, seed: u32) -> Vec<u8> {
    let block = |number: u32| Sha256::digest([level, seed, number].map(u32::to_be_bytes).concat());
    (0..SCRIPT_BLOCKS).flat_map(block).collect()
}

fn generate(level: u32, seed: u32) -> Vec<Proposal> {
    history(level, &script(level, seed))
}

fn kind_of(command: &Command) -> String {
    let text = if let Command::OnForm { step, .. } = command {
        format!("{step:?}")
    } else if let Command::Amend { amendment, .. } = command {
        format!("{amendment:?}")
    } else if let Command::Log(command) = command {
        format!("{command:?}")
    } else {
        format!("{command:?}")
    };
    text.chars().take_while(char::is_ascii_alphabetic).collect()
}

/// Replays the generated histories at a feature level. Returns a digest of all answers and state hashes, and the
/// command kinds that were accepted.
fn replay(level: u32, memory: StateMemory, round: usize) -> (Vec<u8>, BTreeSet<String>) {
    let mut digest = Sha256::new();
    let mut accepted = BTreeSet::new();
    for seed in 0..if level < tally::complaint::TEXTS_LEVEL { SEEDS } else { SEEDS_WITH_TEXTS } {
        let machine = machine_with(memory);
        let proposals = generate(level, seed);
        // Record the state hash after every 12 entries. No apply batch crosses that boundary, whatever the batch size
        // (`round`).
        for (proposals, entries) in proposals.chunks(12).zip(entries(1, &proposals).chunks(12)) {
            let answers = entries.chunks(round).flat_map(|part| machine.apply(part.to_vec()).unwrap());
            for (proposal, answers) in proposals.iter().zip(answers) {
                digest.update(encode_answers(&answers));
                let done = proposal.items.iter().zip(&answers);
                let done = done.filter(|(_, answer)| !matches!(answer.outcome, Outcome::Refused(_)));
                accepted.extend(done.map(|(item, _)| kind_of(&item.command)));
            }
            digest.update(machine.state_hash().hash.to_be_bytes());
        }
        machine.hash_points().iter().for_each(|point| digest.update(point.sums.hash.to_be_bytes()));
        assert_eq!(machine.recompute_hash().unwrap(), machine.state_hash(), "level {level}, seed {seed}");
    }
    (digest.finalize().to_vec(), accepted)
}

#[test]
fn answers_and_hashes_match_golden_digests_at_each_level() {
    let levels = (1..=tally::LEVEL_NEWEST).map(|level| replay(level, StateMemory::default(), 4));
    let (digests, accepted): (Vec<_>, Vec<_>) = levels.unzip();
    assert_eq!(accepted.last().unwrap().len(), COMMAND_KINDS, "{:?}", accepted.last());
    golden("histories", &digests);
}
