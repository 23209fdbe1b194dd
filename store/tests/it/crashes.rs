//! Simulates a crash before every durable step of each multi-step operation. Afterwards the directory must open and
//! hold all acknowledged writes, and repeating the operation must give the same result.

use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use store::engine::{Disk, Engine};
use store::{
    Flusher, Identity, LogEntry, LogId, MemoryDisk, Options, RocksDisk, SnapshotHandle, StoreError,
    create_on, open_on,
};

use crate::fixture::{
    IDENTITY, LEVELS_NEXT, apply, entries, founded, founding, raise_level, reports, transfer,
};
use crate::steps::{CrashMode, StepDisk, Steps};

/// Upper bound for the disk steps of any operation in these tests.
const STEPS_MAX: u64 = 200;

const OTHER: Identity = Identity { node: 3, incarnation: [8; 16], ..IDENTITY };

/// Options without background threads. A failed flush does not end the process, because these tests cause failures.
pub(crate) fn driven() -> Options {
    let fatal: store::Fatal = Arc::new(|_| ());
    Options { flusher: Flusher::Driven, fatal, segment_bytes: 600, levels: LEVELS_NEXT, ..Options::default() }
}

/// Runs `work` repeatedly, and each time simulates a power loss before a different disk step. Runs `check` after each
/// run. Returns the number of steps.
pub(crate) fn at_every_step(
    prepare: impl Fn() -> MemoryDisk,
    work: impl Fn(&StepDisk<MemoryDisk>) -> Result<(), StoreError>,
    check: impl Fn(&MemoryDisk, u64),
) -> u64 {
    for limit in 0..STEPS_MAX {
        let disk = prepare();
        let steps = Steps::new(limit, CrashMode::Errors);
        let done = work(&StepDisk { inner: disk.clone(), steps: steps.clone() });
        let over = steps.over();
        assert!(over || done.is_ok(), "step {limit}: {done:?}");
        disk.crash();
        check(&disk, limit);
        if !over {
            return limit;
        }
    }
    panic!("more than {STEPS_MAX} steps");
}

#[test]
fn half_created_data_directory_is_never_opened() {
    let steps = at_every_step(
        MemoryDisk::new,
        |disk| create_on(disk, &IDENTITY, driven()).map(drop),
        |disk, step| {
            match open_on(disk, None, driven()) {
                Ok((log, machine)) => assert_eq!((log.identity(), machine.identity()), (IDENTITY, IDENTITY)),
                Err(StoreError::Missing { .. } | StoreError::Incomplete { .. }) => {
                    // Do what the error message tells the operator: remove the data and create it again.
                    for name in disk.list("").unwrap() {
                        disk.remove_tree(&name).unwrap();
                    }
                    drop(create_on(disk, &IDENTITY, driven()).unwrap());
                }
                Err(error) => panic!("step {step}: {error}"),
            }
            assert!(open_on(disk, None, driven()).is_ok(), "step {step}");
        },
    );
    assert!(steps >= 8, "only {steps} steps were found");
}

/// Opens the store, receives a snapshot and installs the snapshot.
fn install<D: Disk, E: Engine>(disk: &D, source: &SnapshotHandle<E>) -> Result<(), StoreError> {
    let (_log, machine) = open_on(disk, None, driven())?;
    let mut receiving = machine.receive_snapshot(source.manifest().clone())?;
    transfer(source, &mut receiving)?;
    machine.install_snapshot(receiving.finish()?).map(drop)
}

/// Checks that the disk holds either the whole old state or the whole new state. Then installs the snapshot again and
/// checks for the new state.
fn check_old_or_new_state<D: Disk, E: Engine>(disk: &D, source: &SnapshotHandle<E>, step: u64) {
    let meta = &source.manifest().meta;
    {
        let (_log, machine) =
            open_on(disk, None, driven()).unwrap_or_else(|error| panic!("step {step}: {error}"));
        assert_eq!(machine.identity(), OTHER, "step {step}");
        let hash = machine.state_hash();
        assert!(machine.applied().id.is_none() || hash.hash == meta.hash, "step {step}: half a state");
        assert_eq!(machine.recompute_hash().unwrap(), hash, "step {step}");
        assert_eq!(machine.verify(&|| true).unwrap(), Vec::<String>::new(), "step {step}: half a snapshot");
    }
    install(disk, source).unwrap_or_else(|error| panic!("again after step {step}: {error}"));
    let (_log, machine) = open_on(disk, None, driven()).unwrap();
    assert_eq!((machine.applied().id, machine.state_hash().hash), (meta.applied, meta.hash), "step {step}");
    assert_eq!(machine.current_snapshot().unwrap().manifest(), source.manifest(), "step {step}");
    let states = disk.list("").unwrap().into_iter().filter(|name| name.starts_with("state-")).count();
    assert_eq!(states, 1, "step {step}");
}

#[test]
fn snapshot_install_is_atomic_across_crashes() {
    let (_disk, (_log, machine)) = founded();
    apply(&machine, 5, &reports(4));
    let source = machine.build_snapshot().unwrap();
    let prepare = || {
        let disk = MemoryDisk::new();
        drop(create_on(&disk, &OTHER, driven()).unwrap());
        disk
    };
    let steps = at_every_step(
        prepare,
        |disk| install(disk, &source),
        |disk, step| check_old_or_new_state(disk, &source, step),
    );
    assert!(steps >= 12, "only {steps} steps were found");
}

/// A short workload: appends and applies entries, saves votes, builds snapshots, purges the log and raises the feature
/// level. `acknowledged` receives the index of the last entry whose flush was confirmed.
fn run_workload<D: Disk>(
    disk: &D,
    all: &[LogEntry],
    acknowledged: &Arc<AtomicU64>,
) -> Result<(), StoreError> {
    let (log, machine) = open_on(disk, None, driven())?;
    let append = |part: &[LogEntry]| {
        let acknowledged = Arc::clone(acknowledged);
        let last = part.last().unwrap().id.index;
        let flushed = move |result: std::io::Result<()>| {
            if result.is_ok() {
                acknowledged.store(last, Ordering::SeqCst);
            }
        };
        log.append(part.to_vec(), Box::new(flushed))?;
        log.drive();
        Ok::<(), StoreError>(())
    };
    append(&all[..4])?;
    machine.apply(all[..4].to_vec())?;
    log.save_vote(store::Vote { term: 3, node: 2, committed: true }, Box::new(drop))?;
    append(&all[4..8])?;
    machine.apply(all[4..7].to_vec())?;
    machine.build_snapshot()?;
    machine.flush()?;
    let purged = machine.persisted_applied().unwrap();
    log.purge(LogId { index: purged.index - 1, ..purged })?;
    log.drive();
    append(&all[8..])?;
    machine.apply(all[7..].to_vec())?;
    machine.build_snapshot()?;
    machine.flush()?;
    log.purge(machine.persisted_applied().unwrap())?;
    log.drive();
    Ok(())
}

#[test]
fn log_and_state_stay_consistent_after_any_crash() {
    let raise = raise_level(90);
    let proposals: Vec<_> = founding().into_iter().chain(reports(8)).chain([raise]).collect();
    let all = entries(1, &proposals);
    let (_log, whole) = create_on(&MemoryDisk::new(), &IDENTITY, driven()).unwrap();
    whole.apply(all.clone()).unwrap();
    let wanted = whole.state_hash();
    let acknowledged = Arc::new(AtomicU64::new(0));
    let prepare = || {
        acknowledged.store(0, Ordering::SeqCst);
        let disk = MemoryDisk::new();
        drop(create_on(&disk, &IDENTITY, driven()).unwrap());
        disk
    };
    let check = |disk: &MemoryDisk, step: u64| {
        let (log, machine) =
            open_on(disk, None, driven()).unwrap_or_else(|error| panic!("step {step}: {error}"));
        store::check_together(&log, &machine).unwrap_or_else(|error| panic!("step {step}: {error}"));
        let last = log.state().last.map_or(0, |last| last.index);
        assert!(last >= acknowledged.load(Ordering::SeqCst), "step {step}: acknowledged entries are gone");
        log.append(all[usize::try_from(last).unwrap()..].to_vec(), Box::new(drop)).unwrap();
        log.drive();
        let applied = machine.applied().id.map_or(0, |id| id.index);
        let rest = log.read(applied + 1, u64::MAX, usize::MAX).unwrap();
        assert_eq!(rest, all[usize::try_from(applied).unwrap()..], "step {step}");
        machine.apply(rest).unwrap();
        assert_eq!(machine.state_hash(), wanted, "step {step}");
        assert_eq!(machine.recompute_hash().unwrap(), wanted, "step {step}");
        assert_eq!(machine.verify(&|| true).unwrap(), Vec::<String>::new(), "step {step}");
    };
    let steps = at_every_step(prepare, |disk| run_workload(disk, &all, &acknowledged), check);
    assert!(steps >= 18, "only {steps} steps were found");
}

const DIRECTORY: &str = "RAKIT_TEST_CRASH_DIRECTORY";
const LIMIT: &str = "RAKIT_TEST_CRASH_STEP";

fn places(directory: &Path) -> (PathBuf, PathBuf) {
    (directory.join("source"), directory.join("target"))
}

/// The child process that is killed in the test below.
#[test]
#[ignore = "run by snapshot_install_survives_kills_on_real_disk, in a process of its own"]
fn child_installs_snapshot_until_killed() {
    // `--include-ignored` runs this test without a parent.
    let Some(directory) = std::env::var_os(DIRECTORY).map(PathBuf::from) else { return };
    let limit = std::env::var(LIMIT).unwrap().parse().unwrap();
    let (source, target) = places(&directory);
    let (_log, machine) = open_on(&RocksDisk::new(&source), None, driven()).unwrap();
    let snapshot = machine.current_snapshot().unwrap();
    let disk = StepDisk { inner: RocksDisk::new(&target), steps: Steps::new(limit, CrashMode::Kill) };
    install(&disk, &snapshot).unwrap();
}

#[test]
fn snapshot_install_survives_kills_on_real_disk() {
    let place = tempfile::tempdir().unwrap();
    let (source, target) = places(place.path());
    {
        let (_log, machine) = create_on(&RocksDisk::new(&source), &IDENTITY, driven()).unwrap();
        apply(&machine, 1, &founding());
        apply(&machine, 5, &reports(4));
        machine.flush().unwrap();
        machine.build_snapshot().unwrap();
    }
    for limit in 0..STEPS_MAX {
        let disk = RocksDisk::new(&target);
        drop(create_on(&disk, &OTHER, driven()).unwrap());
        let child = Command::new(std::env::current_exe().unwrap())
            .args(["--exact", "crashes::child_installs_snapshot_until_killed", "--ignored"])
            .env(DIRECTORY, place.path())
            .env(LIMIT, limit.to_string())
            .stdout(Stdio::null())
            .status()
            .unwrap();
        assert!(child.success() || child.signal() == Some(9), "step {limit}: {child}");
        let (_log, machine) = open_on(&RocksDisk::new(&source), None, driven()).unwrap();
        check_old_or_new_state(&RocksDisk::new(&target), &machine.current_snapshot().unwrap(), limit);
        std::fs::remove_dir_all(&target).unwrap();
        if child.success() {
            assert!(limit >= 12, "only {limit} steps were found");
            return;
        }
    }
    panic!("more than {STEPS_MAX} steps");
}
