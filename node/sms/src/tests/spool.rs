//! Tests of gammu's inbox and outbox, including recovery after a crash.

use std::fs::{self, File};
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use tempfile::TempDir;

use super::{NOW, OFFICER};
use crate::inbox::Inbox;
use crate::now_ms;
use crate::outbox::Outbox;
use crate::sender::Sender;
use crate::state::{Answer, Route};

fn spool() -> TempDir {
    let spool = tempfile::tempdir().unwrap();
    for name in ["inbox", "outbox", "error"] {
        fs::create_dir(spool.path().join(name)).unwrap();
    }
    spool
}

fn put(spool: &TempDir, name: &str, bytes: &[u8], age_ms: u64) {
    let path = spool.path().join(format!("inbox/IN20240214_{name}"));
    fs::write(&path, bytes).unwrap();
    File::open(path).unwrap().set_modified(UNIX_EPOCH + Duration::from_millis(now_ms() - age_ms)).unwrap();
}

fn names(folder: &Path) -> Vec<String> {
    let names = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let mut names: Vec<String> = names.filter(|name| !name.starts_with('.')).collect();
    names.sort();
    names
}

#[test]
fn inbox_yields_complete_messages_in_order() {
    let spool = spool();
    put(&spool, "153005_00_+6281234567890_00.txt", b"\xfe\xff\0c\0\xe9\0\0\0x", 5_000);
    put(&spool, "153000_00_+6281234567890_00.txt", b"a1", 5_000);
    put(&spool, "153002_00_+6281234567890_01.txt", b"a2", 5_000);
    put(&spool, "153001_00_INFO_KU_00.txt", b"b", 5_000);
    put(&spool, "153003_00_+6289900000001_00.txt", b"", 5_000);
    put(&spool, "153004_00_+6289900000001_00.txt", b"after a file that is not written yet", 5_000);
    put(&spool, "153006_00_+6289900000002_00.smsbackup", b"x", 5_000);
    let mut inbox = Inbox::open(spool.path()).unwrap();
    let taken = inbox.take();
    let found: Vec<_> = taken.iter().map(|(message, _)| (message.sender.as_str(), &*message.text)).collect();
    assert_eq!(found, [(OFFICER, "a1a2"), ("INFOKU", "b"), (OFFICER, "c\u{e9}")]);
    for (_, files) in &taken {
        inbox.remove(files);
    }
    assert_eq!((names(&spool.path().join("inbox")).len(), inbox.backlog().count), (3, 3));

    // A message keeps its identity if a crash leaves only its first part. A file name that is reused with a different
    // text gets a new identity.
    put(&spool, "153000_00_+6281234567890_00.txt", b"a1", 5_000);
    put(&spool, "153001_00_INFO_KU_00.txt", b"another", 5_000);
    let again = Inbox::open(spool.path()).unwrap().take();
    assert_eq!(again[0].0.identity, taken[0].0.identity);
    assert_ne!(again[1].0.identity, taken[1].0.identity);
}

#[test]
fn inbox_joins_parts_despite_unordered_timestamps() {
    let spool = spool();
    for (name, text, age_ms) in [
        ("153009_00_+6281234567890_00.txt", "a1", 9_000),
        ("153001_00_+6281234567890_01.txt", "a2", 9_000),
        ("153005_00_+6281234567890_02.txt", "a3", 9_000),
        ("153002_00_+6281234567890_00.txt", "short", 7_000),
        ("153020_00_+6281234567890_00.txt", "b1", 5_000),
        ("153008_00_+6281234567890_01.txt", "b2", 5_000),
    ] {
        put(&spool, name, text.as_bytes(), age_ms);
    }
    let texts: Vec<_> =
        Inbox::open(spool.path()).unwrap().take().into_iter().map(|taken| taken.0.text).collect();
    assert_eq!(texts, ["short", "a1a2a3", "b1b2"]);
}

#[test]
fn crash_recovery_moves_only_committed_answers_to_the_outbox() {
    let spool = spool();
    let answer = |number| Answer {
        number,
        at: NOW,
        route: Route::Gammu,
        to: Sender::parse(OFFICER),
        text: "x".into(),
    };
    let outbox = Outbox::open(spool.path(), [].iter()).unwrap();
    assert!(Outbox::open(spool.path(), [].iter()).is_err(), "the outbox is locked");
    outbox.stage(&[&answer(1), &answer(2)]).unwrap();
    assert!(names(&spool.path().join("outbox")).is_empty());
    drop(outbox);
    let mut outbox = Outbox::open(spool.path(), [answer(2)].iter()).unwrap();
    let name = "OUTC20240214_083000_0000000001_+6281234567890_rakit.txt";
    assert_eq!(names(&spool.path().join("outbox")), [name]);
    assert_eq!(outbox.backlog().count, 1);
    fs::rename(spool.path().join("outbox").join(name), spool.path().join("error").join(name)).unwrap();
    assert_eq!(outbox.backlog().count, 1, "the modem could not send it");
    fs::create_dir(spool.path().join("sent")).unwrap();
    assert_eq!(outbox.backlog().count, 0, "the modem has sent a later one");
}
