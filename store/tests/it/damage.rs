//! Damages every kind of file in a data directory: a flipped bit, truncation, removal.
//!
//! In each case, the node must either lose no data or report the damage when it opens or reads the file.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use store::{LogEntry, Options, RocksDisk, create_on, open_on};

use crate::fixture::{IDENTITY, append, entries, flushed, founding, reports, transfer, wait};

#[derive(Clone, Copy, Debug)]
enum Damage {
    /// One bit is flipped. The value is its position, in thousandths of the file's length.
    Flip(usize),
    /// The file is truncated to this many thousandths of its length.
    Cut(usize),
    CutTail,
    Remove,
}

#[derive(Debug)]
enum OpenOutcome {
    Refusal(String),
    /// The directory can be opened, but reading or verifying its data finds damage. The text names the damaged files.
    Finding(String),
    /// All data is intact.
    Whole,
}

const FLIPS: [usize; 4] = [0, 333, 640, 999];
const CUTS: [usize; 2] = [0, 700];

/// A data directory with every kind of file. Both databases have SST files and manifests. The Raft
/// log has been purged, and the state was installed from a snapshot. The directory also holds a snapshot.
struct Fixture {
    place: tempfile::TempDir,
    entries: Vec<LogEntry>,
    hash: u128,
}

const PURGED: u64 = 3;
const TERM: u64 = 3;

/// Each flush begins a small segment.
fn options() -> Options {
    Options { segment_bytes: 1, ..Options::default() }
}

fn fixture() -> Fixture {
    let place = tempfile::tempdir().unwrap();
    let disk = RocksDisk::new(place.path());
    let proposals: Vec<_> = founding().into_iter().chain(reports(9)).collect();
    let all = entries(1, &proposals);
    let (log, machine) = create_on(&disk, &IDENTITY, options()).unwrap();
    let (callback, result) = flushed();
    log.save_vote(store::Vote { term: TERM, node: 2, committed: true }, callback).unwrap();
    wait(&result);
    append(&log, &all[..6]);
    machine.apply(all[..6].to_vec()).unwrap();
    machine.flush().unwrap();
    drop((log, machine));
    let (log, machine) = open_on(&disk, None, options()).unwrap();
    let snapshot = machine.build_snapshot().unwrap();
    let mut receiving = machine.receive_snapshot(snapshot.manifest().clone()).unwrap();
    transfer(&snapshot, &mut receiving).unwrap();
    machine.install_snapshot(receiving.finish().unwrap()).unwrap();
    log.purge(store::LogId { term: TERM, index: PURGED }).unwrap();
    append(&log, &all[6..9]);
    machine.apply(all[6..9].to_vec()).unwrap();
    machine.flush().unwrap();
    drop((log, machine));
    let (log, machine) = open_on(&disk, None, options()).unwrap();
    append(&log, &all[9..]);
    machine.apply(all[9..].to_vec()).unwrap();
    let hash = machine.state_hash().hash;
    drop((log, machine));
    Fixture { place, entries: all, hash }
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).unwrap();
        }
    }
}

/// Relative paths of the files below a directory, except locks and info logs.
fn files(root: &Path, below: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(root.join(below)).unwrap() {
        let entry = entry.unwrap();
        let name = entry.file_name().into_string().unwrap();
        let path = below.join(&name);
        if entry.file_type().unwrap().is_dir() {
            files(root, &path, found);
        } else if name != "LOCK" && !name.starts_with("LOG") && name != "IDENTITY.new" {
            found.push(path);
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "damage need not be durable")]
fn damage_file(path: &Path, damage: Damage) {
    let mut bytes = fs::read(path).unwrap();
    let at = |thousandths: usize| bytes.len() * thousandths / 1000;
    match damage {
        Damage::Flip(place) => {
            let place = at(place);
            if let Some(byte) = bytes.get_mut(place) {
                *byte ^= 4;
            }
        }
        Damage::Cut(place) => bytes.truncate(at(place)),
        Damage::CutTail => bytes.truncate(bytes.len().saturating_sub(3)),
        Damage::Remove => return fs::remove_file(path).unwrap(),
    }
    fs::write(path, bytes).unwrap();
}

/// Opens a data directory, replays the log into the state as at startup, and compares all data with the fixture.
fn open_and_check(directory: &Path, fixture: &Fixture) -> OpenOutcome {
    let disk = RocksDisk::new(directory);
    let (log, machine) = match open_on(&disk, None, options()) {
        Ok(opened) => opened,
        Err(error) => return OpenOutcome::Refusal(error.to_string()),
    };
    if let Err(error) = store::check_together(&log, &machine) {
        return OpenOutcome::Refusal(error.to_string());
    }
    let found = |error: store::StoreError| {
        OpenOutcome::Finding(machine.damage().unwrap_or_else(|| error.to_string()))
    };
    let kept = &fixture.entries[usize::try_from(PURGED).unwrap()..];
    match log.read(0, u64::MAX, usize::MAX) {
        Ok(read) => assert_eq!(read, kept, "entries changed without a word"),
        Err(error) => return found(error),
    }
    assert_eq!(log.vote().unwrap(), Some(store::Vote { term: TERM, node: 2, committed: true }));
    let applied = usize::try_from(machine.applied().id.unwrap().index).unwrap();
    if let Err(error) = machine.apply(fixture.entries[applied..].to_vec()) {
        return found(error);
    }
    match machine.recompute_hash() {
        Err(error) => return found(error),
        Ok(recomputed) => assert_eq!(recomputed, machine.state_hash(), "rows changed without a word"),
    }
    assert_eq!(machine.state_hash().hash, fixture.hash, "rows were lost without a word");
    match machine.verify(&|| true) {
        Err(error) => found(error),
        Ok(files) if files.is_empty() => OpenOutcome::Whole,
        Ok(files) => {
            assert!(
                machine.current_snapshot().is_some(),
                "a new snapshot takes the place of the damaged one"
            );
            OpenOutcome::Finding(files.join(", "))
        }
    }
}

/// The label of a path in the result table.
fn kind(path: &Path) -> String {
    let text = path.to_str().unwrap();
    let name = path.file_name().unwrap().to_str().unwrap();
    let place = match text.split('/').next().unwrap() {
        "log" => "log/",
        "segments" => "segments/",
        "snapshots" => "snapshot/",
        "staging" => "staging/",
        part if part.starts_with("state-") => "state/",
        _ => "",
    };
    let what = match name.split_once(['-', '.']) {
        Some((_, "sst")) => "sst",
        Some((_, "log")) => "wal",
        Some((word, _)) => word,
        None => name,
    };
    format!("{place}{what}")
}

/// Whether the node may fail to detect this damage, because it needs none of the affected bytes. All data must then be
/// intact.
fn may_be_harmless(kind: &str, damage: Damage) -> bool {
    match kind {
        // `SYNCED` has two slots. A power loss can tear the write to one of them, so one damaged slot must be
        // tolerated.
        "SYNCED" => !matches!(damage, Damage::Cut(0) | Damage::Remove),
        // A crash can tear the last record of a RocksDB manifest. The node then falls back on the previous state or on
        // the log.
        "log/MANIFEST" | "state/MANIFEST" => matches!(damage, Damage::CutTail | Damage::Cut(700)),
        // Any damage to these files may be harmless. RocksDB never reads `OPTIONS` and `IDENTITY`, its write-ahead logs
        // are empty, and the store removes a snapshot with a damaged manifest when it opens. A segment may be purged or
        // spare, and has unused space; the tests in `segments` require that damage to a group is found.
        "log/OPTIONS" | "state/OPTIONS" | "log/IDENTITY" | "state/IDENTITY" | "state/wal" | "log/wal"
        | "segments/log" | "segments/spare" | "snapshot/wal" | "snapshot/MANIFEST" => true,
        _ => false,
    }
}

#[test]
fn file_damage_is_either_detected_or_harmless() {
    let fixture = fixture();
    let mut paths = Vec::new();
    files(fixture.place.path(), Path::new(""), &mut paths);
    paths.sort();
    let scratch = tempfile::tempdir().unwrap();
    let directory = scratch.path().join("node");
    let damages: Vec<Damage> = FLIPS
        .map(Damage::Flip)
        .into_iter()
        .chain(CUTS.map(Damage::Cut))
        .chain([Damage::CutTail, Damage::Remove])
        .collect();
    let mut kinds = BTreeSet::new();
    let mut noticed = 0;
    let mut harmless = 0;
    for path in &paths {
        let kind = kind(path);
        for damage in damages.iter().copied() {
            copy(fixture.place.path(), &directory);
            damage_file(&directory.join(path), damage);
            let name = path.file_name().unwrap().to_str().unwrap();
            // If the end of the log is lost, the error names the last segment that has a group. If `CURRENT` is
            // damaged, the error may mention the manifest that `CURRENT` points to.
            let named = |text: &str| {
                text.contains(name)
                    || (kind == "segments/log" && text.contains("segments/log-"))
                    || (name == "CURRENT" && text.contains("/MANIFEST-"))
            };
            match open_and_check(&directory, &fixture) {
                OpenOutcome::Refusal(text) => {
                    assert!(named(&text), "{damage:?} of {}: {text}", path.display());
                    assert!(text.contains("join again under a new number"), "{text}");
                    noticed += 1;
                }
                OpenOutcome::Finding(text) => {
                    assert!(named(&text), "{damage:?} of {}: {text}", path.display());
                    noticed += 1;
                }
                OpenOutcome::Whole => {
                    assert!(
                        may_be_harmless(&kind, damage),
                        "{damage:?} of {} was not noticed",
                        path.display()
                    );
                    harmless += 1;
                }
            }
            fs::remove_dir_all(&directory).unwrap();
        }
        kinds.insert(kind);
    }
    assert!(kinds.len() >= 20, "the fixture lacks kinds of files: {kinds:?}");
    assert!(noticed >= 120, "{noticed} noticed, {harmless} harmless");
}
