//! An unusable data directory is refused and left unchanged. The error tells the operator what to do.

use store::engine::Disk;
use store::{ExpectedIdentity, Identity, MemoryDisk, Options, RocksDisk, StoreError, create_on, open_on};

use crate::fixture::{IDENTITY, memory};

fn refusal<D: Disk>(disk: &D, expected: Option<&ExpectedIdentity>) -> StoreError {
    open_on(disk, expected, Options::default()).map(drop).unwrap_err()
}

#[test]
fn opening_missing_directory_creates_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("data");
    assert!(matches!(refusal(&RocksDisk::new(&path), None), StoreError::Missing { .. }));
    assert!(!path.exists());
}

#[test]
fn data_directory_refuses_second_creation_and_concurrent_open() {
    let directory = tempfile::tempdir().unwrap();
    let (log, machine) = store::create(directory.path(), &IDENTITY).unwrap();
    assert_eq!((log.identity(), machine.identity()), (IDENTITY, IDENTITY));
    assert!(
        matches!(store::open(directory.path(), None), Err(StoreError::Locked { .. })),
        "one owner at a time"
    );
    drop((log, machine));
    assert!(matches!(store::create(directory.path(), &IDENTITY), Err(StoreError::NotEmpty { .. })));
    let (log, _machine) =
        store::open(directory.path(), Some(&ExpectedIdentity { cluster: [7; 16], node: 2 })).unwrap();
    assert_eq!(log.identity(), IDENTITY);
}

#[test]
fn concurrent_quarantines_succeed_and_store_the_reported_reason() {
    // A long reason takes time to copy, so that the calls overlap.
    let reasons = ["a", "b", "c", "d"].map(|letter| letter.repeat(4 << 20));
    for _ in 0..5 {
        let directory = tempfile::tempdir().unwrap();
        let (log, machine) = store::create(directory.path(), &IDENTITY).unwrap();
        let start = std::sync::Barrier::new(reasons.len());
        std::thread::scope(|scope| {
            for reason in &reasons {
                scope.spawn(|| {
                    start.wait();
                    machine.set_quarantine(reason).unwrap();
                });
            }
        });
        let reported = machine.quarantine().unwrap();
        drop((log, machine));
        let (_log, machine) = store::open(directory.path(), None).unwrap();
        assert!(machine.quarantine().is_some_and(|stored| stored == reported));
    }
}

#[test]
fn directory_missing_one_database_is_refused() {
    for (missing, which) in [("log", "log"), ("state-000001", "state")] {
        let directory = tempfile::tempdir().unwrap();
        drop(store::create(directory.path(), &IDENTITY).unwrap());
        let disk = RocksDisk::new(directory.path());
        disk.remove_tree(missing).unwrap();
        let error = refusal(&disk, None);
        assert!(matches!(error, StoreError::HalfMissing { which: found, .. } if found == which), "{error}");
        assert!(!directory.path().join(missing).exists(), "nothing is made in its place");
    }
}

#[test]
fn data_with_wrong_identity_or_format_is_refused() {
    let (disk, opened) = memory();
    drop(opened);
    let other_cluster = refusal(&disk, Some(&ExpectedIdentity { cluster: [1; 16], node: 2 }));
    assert!(matches!(other_cluster, StoreError::OtherCluster { .. }), "{other_cluster}");
    let other_node = refusal(&disk, Some(&ExpectedIdentity { cluster: [7; 16], node: 3 }));
    assert!(matches!(other_node, StoreError::OtherNode { found: 2, expected: 3, .. }), "{other_node}");
    disk.write_whole("FORMAT", b"rakit data format 2 crc32c 27afb7c2\n").unwrap();
    assert!(matches!(refusal(&disk, None), StoreError::Newer { found: 2, known: 1, .. }));
    disk.remove_tree("FORMAT").unwrap();
    assert!(matches!(refusal(&disk, None), StoreError::Incomplete { .. }));
}

#[test]
fn databases_with_different_identities_are_refused() {
    let make = |identity: &Identity| {
        let directory = tempfile::tempdir().unwrap();
        drop(store::create(directory.path(), identity).unwrap());
        directory
    };
    let one = make(&IDENTITY);
    let other = make(&Identity { incarnation: [1; 16], ..IDENTITY });
    std::fs::remove_dir_all(one.path().join("state-000001")).unwrap();
    std::fs::rename(other.path().join("state-000001"), one.path().join("state-000001")).unwrap();
    assert!(matches!(refusal(&RocksDisk::new(one.path()), None), StoreError::IdentitiesDiffer { .. }));
}

#[test]
fn interrupted_snapshot_install_keeps_old_state() {
    let (disk, opened) = memory();
    drop(opened);
    // The new state directory is in place, but `CURRENT` still names the old one.
    disk.write_whole("state-000002/rows.sst", b"half").unwrap();
    let (_log, machine) = open_on(&disk, None, Options::default()).unwrap();
    assert_eq!(machine.applied().id, None);
    assert!(!disk.exists("state-000002").unwrap());
    let fresh = MemoryDisk::new();
    assert!(create_on(&fresh, &IDENTITY, Options::default()).is_ok());
}
