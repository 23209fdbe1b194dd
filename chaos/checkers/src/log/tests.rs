//! Tests that the transparency log checker rejects invalid histories.

use tally::ids::{ContestId, FormDigest, LogTime};
use tally::region::StationCode;
use tally::station::TallyState;
use tlog::key::{KeyRole, SigningKey};
use transparency::checkpoint::Previous;

use super::*;

const STATION: u64 = 3_101_011_001_001;
const SOURCE: Source = Source { node: 1, process: 100, path: "/log/checkpoint" };

fn entries(count: u8) -> Vec<Entry> {
    let entry = |number: u8| Entry {
        kind: if number == 1 { EventKind::Report } else { EventKind::Correction },
        state: TallyState::Reported,
        contest: ContestId::parse("ppwp").unwrap(),
        station: StationCode::new(STATION).unwrap(),
        event: number.into(),
        revision: number.into(),
        leaf_index: number.into(),
        index: number.into(),
        at: LogTime(0),
        digest: FormDigest([number; 32]),
        salt: None,
        photos: None,
    };
    (1..=count).map(entry).collect()
}

fn key(seed: u8) -> SigningKey {
    SigningKey::new("rakit/a", KeyRole::Log, &[seed; 32]).unwrap()
}

fn keys() -> KeyList {
    KeyList { quorum: 2, keys: [1, 2, 3].map(|node| (node.into(), key(node).verifier().clone())).into() }
}

fn statement(origin: &str, entries: &[Entry], previous: Option<Previous>) -> Statement {
    let (origin, head) = (origin.to_owned(), head_of(entries));
    Statement { origin, head, index: head.size, at: LogTime(0), keys: keys().hash(), totals: None, previous }
}

fn signed(entries: &[Entry], signers: &[u8]) -> SignedCheckpoint {
    let text = statement("rakit/a", entries, None).to_string();
    let signatures = signers.iter().map(|seed| key(*seed).sign(&text, 0)).collect();
    SignedCheckpoint::parse(Note { text, signatures }.to_string().as_bytes()).unwrap()
}

fn forked(count: u8) -> Vec<Entry> {
    let mut entries = entries(count);
    entries[1].photos = Some([7; 32]);
    entries
}

#[test]
fn checkpoint_needs_signatures_from_quorum_of_listed_keys() {
    let check = |signers: &[u8], keys: &KeyList| signed(&entries(2), signers).check(keys);
    assert_eq!(check(&[1, 3], &keys()), None);
    for signers in [&[1][..], &[1, 1], &[1, 4]] {
        assert!(check(signers, &keys()).is_some());
    }
    assert!(check(&[1, 2, 3], &KeyList { quorum: 3, ..keys() }).is_some());
}

#[test]
fn forked_or_older_checkpoint_is_detected() {
    let mut all = Checkpoints::default();
    let mut saw = |source, entries: &[Entry]| all.saw(source, &signed(entries, &[1, 2]), &keys());
    assert_eq!(saw(SOURCE, &entries(4)), None);
    assert_eq!(saw(Source { process: 101, ..SOURCE }, &entries(3)), None);
    assert!(saw(SOURCE, &entries(3)).unwrap().contains("went back"));
    assert!(saw(Source { node: 2, ..SOURCE }, &forked(4)).unwrap().contains("two trees"));
    assert_eq!((all.check_history("rakit/a", &entries(5)), all.size("rakit/a")), (None, 4));
    assert!(all.check_history("rakit/a", &forked(5)).unwrap().contains("first 3 entries"));
}

#[test]
fn restored_log_needs_a_new_origin_and_a_link_to_the_old_log() {
    let mut all = Checkpoints::default();
    assert_eq!(all.saw(SOURCE, &signed(&entries(2), &[1, 2]), &keys()), None);
    let previous = |kept: &[Entry]| Some(Previous { origin: "rakit/a".to_owned(), head: head_of(kept) });
    let check = |origin, line, kept: &[Entry]| all.check_successor(&statement(origin, kept, line), kept);
    assert_eq!(check("rakit/b", previous(&entries(3)), &entries(3)), None);
    assert!(check("rakit/a", previous(&entries(3)), &entries(3)).is_some());
    assert!(check("rakit/b", None, &entries(3)).is_some());
    assert!(check("rakit/b", previous(&entries(3)), &entries(2)).is_some());
    assert!(check("rakit/b", previous(&forked(3)), &forked(3)).is_some());
}

#[test]
fn missing_duplicate_reordered_or_altered_entry_is_detected() {
    let acknowledged = Revisions::from([((STATION, 2), (2, [2; 32]))]);
    let all = entries(3);
    assert_eq!(check_entries(&all, &acknowledged), None);
    let other = Entry { digest: FormDigest([9; 32]), ..all[1] };
    for wrong in [[all[0], all[2]], [all[1], all[1]], [all[1], all[0]], [all[0], other]] {
        assert!(check_entries(&wrong, &acknowledged).is_some(), "{wrong:?}");
    }
}
