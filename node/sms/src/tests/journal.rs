//! The journal: its bytes, torn and damaged files, compaction, and the lock.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use super::{NOW, OFFICER, PARTS, TYPED, message, result};
use crate::journal::Journal;
use crate::messages::{Message, Messages};
use crate::state::{Record, Route, State};

const GOLDEN: &str = include_str!("journal-1.txt");

/// Builds commits that contain every kind of record.
fn commits() -> (Vec<Vec<Record>>, Messages) {
    let mut messages = Messages::new(State::default(), 10, false);
    let posted = Message { route: Route::Http, sent_at: Some(NOW - 5), ..message("b", OFFICER, TYPED) };
    messages.receive(message("a", OFFICER, "halo\n\"dunia\""), 0, NOW);
    messages.receive(posted.clone(), 0, NOW);
    messages.receive(message("c", OFFICER, PARTS[1]), 0, NOW);
    let mut commits = vec![messages.take_records()];
    messages.decide(1, Some(result("unknown")), false, NOW);
    messages.decide(2, Some(result("")), true, NOW);
    messages.deliver(&posted.identity, NOW);
    commits.push(messages.take_records());
    messages.end_answer(3, true);
    messages.receive(message("d", OFFICER, PARTS[0]), 0, NOW);
    commits.push(messages.take_records());
    (commits, messages)
}

fn opened(bytes: &[u8]) -> Result<State, String> {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("journal"), bytes).unwrap();
    Journal::open(directory.path()).map(|(_, state)| state).map_err(|failure| failure.text)
}

#[test]
fn journal_version_1_matches_golden_bytes() {
    let (directory, (commits, messages)) = (tempfile::tempdir().unwrap(), commits());
    let (mut journal, _) = Journal::open(directory.path()).unwrap();
    for records in &commits {
        journal.commit(records).unwrap();
    }
    let path = directory.path().join("journal");
    let written = fs::read_to_string(&path).unwrap();
    assert!(written == GOLDEN, "{written}");
    assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
    assert_eq!(&opened(GOLDEN.as_bytes()).unwrap(), messages.state());
}

#[test]
fn torn_commit_is_ignored_entirely() {
    let start = GOLDEN.trim_end().rfind('\n').unwrap() + 1;
    let before = opened(&GOLDEN.as_bytes()[..start]).unwrap();
    assert_eq!((before.groups.len(), before.answers.len()), (1, 1));
    for end in (start..GOLDEN.len()).step_by(97).chain([GOLDEN.len() - 1]) {
        let torn = &GOLDEN.as_bytes()[..end];
        assert_eq!(opened(torn).unwrap(), before, "{end}");
        assert_eq!(opened(&[torn, b"\0\0\n\xff"].concat()).unwrap(), before, "{end}");
    }
}

#[test]
fn damaged_or_newer_journal_fails_to_open() {
    let damaged = GOLDEN.replacen("halo", "hola", 1);
    assert!(opened(damaged.as_bytes()).unwrap_err().contains(" 4 "));
    let repaired: String = damaged.split_inclusive('\n').filter(|line| !line.contains("hola")).collect();
    assert_eq!(opened(repaired.as_bytes()).unwrap().submissions.len(), 1);
    assert!(opened(GOLDEN.replace("journal 1", "journal 2").as_bytes()).is_err());
}

#[test]
fn compaction_removes_only_the_texts_of_finished_messages() {
    let (directory, (_, mut messages)) = (tempfile::tempdir().unwrap(), commits());
    let (mut journal, _) = Journal::open(directory.path()).unwrap();
    assert!(Journal::open(directory.path()).is_err(), "the directory is locked");
    let mut large = messages.state().submissions[&4].clone();
    large.texts = vec![TYPED.repeat(250_000)];
    journal.commit(&[Record::Submission(large)]).unwrap();
    journal.compact_if_due(messages.state()).unwrap();
    messages.receive(message("e", OFFICER, PARTS[0]), 0, NOW);
    journal.commit(&messages.take_records()).unwrap();
    drop(journal);
    assert!(!fs::read_to_string(directory.path().join("journal")).unwrap().contains("2729"));
    assert_eq!(&Journal::open(directory.path()).unwrap().1, messages.state());
}
