//! Tests that the published bytes match `docs/reference/log.md`, and that tampered proofs are rejected. The expected
//! bytes are written out by hand.

use proptest::collection::vec;
use proptest::prelude::{any, proptest};
use sha2::{Digest as _, Sha256};
use tally::form::{Ballots, Form, People, Turnout};
use tally::ids::{FormDigest, LogTime, hex};
use tally::log::Entry;
use tally::query::StateQueries as _;
use tally::region::StationCode;
use tally::sample::ppwp;
use tally::station::{EventKind, TallyState};
use tlog::note::Note;

use super::world::{World, station, submission};
use crate::checkpoint::Statement;
use crate::error::ProofError;
use crate::forms::{self, Options};
use crate::recount::{CheckedEntry, Recount, RecountError};
use crate::totals::{Advance, SavedTree, SignedTotals, TotalsProof, TotalsTree};
use crate::unknown::is_unknown;

fn entry() -> Entry {
    Entry {
        kind: EventKind::Correction,
        state: TallyState::Held,
        contest: ppwp(),
        station: StationCode::new(0x0100_7000_0001).unwrap(),
        event: 3,
        revision: 2,
        leaf_index: 258,
        index: 1_000,
        at: LogTime(5),
        digest: FormDigest([0xdd; 32]),
        salt: None,
        photos: Some([0xee; 32]),
    }
}

#[test]
fn entry_matches_golden_bytes() {
    let numbers =
        "010204 0000010070000001 00000003 00000002 0000000000000102 00000000000003e8 0000000000000005";
    let golden = [&numbers.replace(' ', ""), &"dd".repeat(32), "0470707770", &"ee".repeat(32)].concat();
    let bytes = entry().encode();
    assert_eq!((hex(&bytes), Entry::decode(&bytes)), (golden, Some(entry())));
    let whole = |length: &usize| Entry::decode(&bytes[..*length]).is_some();
    assert_eq!((0..bytes.len()).filter(whole).collect::<Vec<_>>(), [bytes.len() - 32]);
}

#[test]
fn salted_entry_has_version_two_and_its_salt_after_the_digest() {
    let (plain, salted) = (entry().encode(), Entry { salt: Some([0x55; 16]), ..entry() });
    let expected = [&[2], &plain[1..75], &[0x55; 16], &plain[75..]].concat();
    assert_eq!((salted.encode(), Entry::decode(&expected)), (expected, Some(salted)));
}

#[test]
fn only_a_later_version_or_kind_makes_an_entry_unknown() {
    let bytes = entry().encode();
    assert!(!(0..=bytes.len()).any(|length| is_unknown(&bytes[..length])));
    for (position, byte, expected) in
        [(0, 3, true), (0, 2, false), (1, 200, true), (0, 0, false), (1, 0, false), (2, 9, false)]
    {
        let mut changed = bytes.clone();
        changed[position] = byte;
        assert_eq!((Entry::decode(&changed), is_unknown(&changed)), (None, expected), "{changed:?}");
    }
}

#[test]
fn form_matches_golden_bytes() {
    let people = |male| People { male, female: male + 1, total: male + 2 };
    let whole = Form {
        registered: Some(people(1)),
        turnout: Some(Turnout { dpt: people(4), dptb: people(7), dpk: people(10), total: people(13) }),
        registered_total: None,
        turnout_total: None,
        ballots: Some(Ballots { received: 16, used: 17, returned: 18, unused: 19 }),
        disabled: Some(people(20)),
        valid: Some(23),
        invalid: Some(24),
        total: Some(25),
        votes: vec![0, 300],
    };
    let partial = Form { invalid: Some(4), votes: vec![128], ..Form::default() };
    let totals = Form { registered_total: Some(9), turnout_total: Some(8), ..partial.clone() };
    let mixed = Form { registered: Some(people(1)), turnout_total: Some(8), ..partial.clone() };
    for (form, golden) in [
        (whole, "7f0102030405060708090a0b0c0d0e0f1011121314151617181900ac02"),
        (partial, "20048001"),
        (totals, "a0030908048001"),
        (mixed, "a10201020308048001"),
    ] {
        let bytes = forms::encode(&form);
        assert_eq!((hex(&bytes).as_str(), forms::decode(&bytes)), (golden, Some(form)));
    }
    assert_eq!(forms::decode(&[0, 0x80, 0]), None, "a longer spelling of 0");
    assert_eq!(forms::decode(&[0x81, 1, 1, 2, 3, 3]), None, "a part beside its lone total");
    assert_eq!(forms::decode(&[0x80, 4, 1]), None, "an unknown part");
}

#[test]
fn totals_root_matches_reference_computation() {
    let options = Options::parse(ppwp(), "a\nb\nc\n").unwrap();
    let form = submission([1, 2, 3]).form;
    let digest = options.digest(&form).unwrap();
    let entry = Entry { event: 1, state: TallyState::Reported, station: station(0), digest, ..entry() };
    let mut recount = Recount::default();
    recount.push(CheckedEntry::new(entry, &forms::encode(&form), &options).unwrap()).unwrap();
    let mut hash = digest.0;
    for code in [1_101_012_001_001_u64, 1_101_012_001, 110_101, 1_101, 11] {
        hash = Sha256::digest(
            [&[2][..], &code.to_be_bytes(), &hash, &[1, 0, 6, 0, 0, 0, 0, 3, 1, 2, 3]].concat(),
        )
        .into();
    }
    assert_eq!(recount.totals().root()[..], Sha256::digest([&b"\0\x04ppwp"[..], &hash].concat())[..]);

    let again = CheckedEntry::new(entry, &forms::encode(&form), &options).unwrap();
    assert_eq!(recount.push(again), Err(RecountError::History));
    let swapped = Options::parse(ppwp(), "b\na\nc\n").unwrap();
    for (form, options) in [(submission([2, 1, 3]).form, &options), (form, &swapped)] {
        assert_eq!(
            CheckedEntry::new(entry, &forms::encode(&form), options).err(),
            Some(RecountError::Digest)
        );
    }
}

fn current_tree(world: &World) -> TotalsTree {
    let mut advance = Advance::new(world, (&TotalsTree::default(), 0), world.index()).unwrap();
    advance.run(&mut || true).unwrap().unwrap()
}

#[test]
fn totals_proof_rejects_changed_numbers() {
    let mut world = World::new(16);
    world.raise();
    world.complete();
    world.report(0..16);
    let tree = current_tree(&world);
    let statement = Statement { totals: Some(tree.root()), ..world.statement() };
    world.sign(&statement, &[1, 2]);
    let note = Note::parse(&world.signatures().unwrap().totals.signed.as_ref().unwrap().note()).unwrap();
    let proof = SignedTotals { note, statement, tree }.proof(&world, ppwp(), station(0)).unwrap().unwrap();
    assert_eq!(proof.verify().unwrap().regions[0].1.totals.votes, [120, 1_480, 112]);
    for (level, table) in proof.tables.iter().enumerate() {
        for row in 0..table.len() {
            let mut changed = proof.clone();
            changed.tables[level][row].sums.totals.votes[1] += 50;
            assert!(changed.verify().is_err(), "row {row} of table {level}");
        }
    }
    let mut inflated = proof.clone();
    inflated.tables[3][0].sums.totals.votes[0] += 1;
    assert_eq!(inflated.verify(), Err(ProofError::Sum(station(0).village())));
    assert!(TotalsProof { tables: proof.tables[1..].to_vec(), ..proof }.verify().is_err());
}

#[test]
fn saved_tree_matches_golden_bytes_and_detects_damage() {
    let mut world = World::new(16);
    world.report(0..16);
    let tree = current_tree(&world);
    let saved = SavedTree { log: [7; 16], index: 258, tree };
    let bytes: Vec<u8> = saved.encode().flatten().collect();
    assert_eq!(hex(&bytes), include_str!("saved-tree-v1.hex").trim());
    let read = SavedTree::decode(&bytes).unwrap();
    assert_eq!((read.log, read.index, read.tree.root()), (saved.log, saved.index, saved.tree.root()));
    for place in 0..bytes.len() {
        assert!(SavedTree::decode(&bytes[..place]).is_none(), "cut at {place}");
        let mut changed = bytes.clone();
        changed[place] ^= 1;
        // A file with a changed log ID or index still decodes. A later comparison with a signed checkpoint detects the
        // change.
        let passes = SavedTree::decode(&changed)
            .is_some_and(|read| (read.log, read.index) == (saved.log, saved.index));
        assert!(!passes, "byte {place}");
    }
}

proptest! {
    #[test]
    fn decoded_form_encodes_to_same_bytes(bytes in vec(any::<u8>(), 0..60)) {
        assert!(forms::decode(&bytes).is_none_or(|form| forms::encode(&form) == bytes));
    }
}
