//! Tests of attachment storage: in memory, on a real disk, and with a disk failure injected at each step.

use sha2::{Digest as _, Sha256};
use store::attachments::{AttachmentRecord, Condition, TRAILER_BYTES, Totals};
use store::engine::Disk;
use store::{
    AttachmentFiles, AttachmentMetadata, MediaType, MemoryDisk, RocksDisk, Scan, ScanResult, StoreError,
};
use tally::ids::{AttachmentId, LogTime, hex};

use crate::steps::StepDisk;

const CAP: u64 = 10 * 1024 * 1024;

fn about() -> AttachmentMetadata {
    AttachmentMetadata { media_type: MediaType::Jpeg, scan: None }
}

/// Test content whose bytes depend on `number` and on their offset.
fn content(number: usize, length: usize) -> Vec<u8> {
    (0..length).map(|place| u8::try_from((place / 251 + place + number * 7) % 256).unwrap()).collect()
}

fn long(length: usize) -> u64 {
    u64::try_from(length).unwrap()
}

fn id_of(bytes: &[u8]) -> AttachmentId {
    AttachmentId(Sha256::digest(bytes).into())
}

fn path(id: AttachmentId) -> String {
    let name = hex(&id.0);
    format!("blobs/{}/{name}", &name[..3])
}

fn put<F: Disk>(files: &AttachmentFiles<F>, bytes: &[u8], at: u64) -> Result<AttachmentRecord, StoreError> {
    let mut writer = files.begin(CAP)?;
    for part in bytes.chunks(100_000) {
        writer.write(part)?;
    }
    writer.finish(&about(), LogTime(at))
}

fn all<F: Disk>(files: &AttachmentFiles<F>) -> Vec<AttachmentId> {
    let mut found = Vec::new();
    loop {
        let page = files.list(found.last().copied(), 3).unwrap();
        if page.is_empty() {
            return found;
        }
        assert!(page.len() <= 3);
        found.extend(page);
    }
}

/// Recounts the attachments until their total number and size are exact. Then checks these totals against the
/// attachments' individual records.
fn check_totals<F: Disk>(files: &AttachmentFiles<F>) -> Totals {
    while files.recount_next_shard().unwrap() {}
    let totals = files.totals();
    let sizes: Vec<u64> = all(files).into_iter().map(|id| files.record(id).unwrap().unwrap().size).collect();
    let counted = Totals { count: long(sizes.len()), bytes: sizes.iter().sum(), exact: true };
    assert_eq!(totals, counted);
    totals
}

/// Exercises every attachment operation on a disk.
fn check_lifecycle<D: Disk>(disk: &D) {
    let files = AttachmentFiles::open(disk.clone()).unwrap();
    assert_eq!(files.totals(), Totals { count: 0, bytes: 0, exact: true });
    let lengths = [0, 1, 65_536, 65_537, 400_000, 1_500_000];
    let contents: Vec<Vec<u8>> = (1..).zip(lengths).map(|(number, length)| content(number, length)).collect();
    for bytes in &contents {
        let record = put(&files, bytes, 5).unwrap();
        assert_eq!((record.id, record.size), (id_of(bytes), long(bytes.len())));
        let reader = files.open_checked(record.id).unwrap().unwrap();
        for (offset, length) in
            [(0, 10), (65_530, 20), (131_072, 300_000), (0, 1_048_576), (1_400_000, 200_000)]
        {
            let end = bytes.len().min(offset + length);
            let expected = bytes.get(offset..end).unwrap_or_default();
            assert_eq!(reader.read(long(offset), length).unwrap(), expected);
        }
    }
    let mut ids: Vec<AttachmentId> = contents.iter().map(|bytes| id_of(bytes)).collect();
    ids.sort_unstable();
    assert_eq!(all(&files), ids);
    assert_eq!(check_totals(&files).bytes, long(lengths.iter().sum()));
    // Storing the same bytes again keeps one copy and updates its `stored_at`.
    assert_eq!(put(&files, &contents[3], 9).unwrap().stored_at, LogTime(9));
    assert!(!files.remove_unwanted(ids[0], LogTime(5)).unwrap());
    assert_eq!(check_totals(&files).count, 6);
    let scan = Scan { at: LogTime(7), engine: "clamav".to_owned(), verdict: ScanResult::Clean };
    let scanned = AttachmentMetadata { media_type: MediaType::Pdf, scan: Some(scan) };
    assert!(files.set_metadata(ids[2], &scanned).unwrap());
    assert!(!files.set_metadata(AttachmentId([0; 32]), &scanned).unwrap());
    assert!(files.remove(ids[1]).unwrap());
    assert!(!files.remove(ids[1]).unwrap());
    // A clean stop saves the total count and size, so the next start need not recount the files.
    files.save_totals().unwrap();
    let kept = files.totals();
    let files = AttachmentFiles::open(disk.clone()).unwrap();
    assert_eq!((files.totals(), kept.exact), (kept, true));
    assert!(!files.recount_next_shard().unwrap());
    assert_eq!(files.record(ids[2]).unwrap().unwrap().about, scanned);
    // After an unclean stop, the next start must recount the attachment files.
    put(&files, &content(9, 10), 5).unwrap();
    let files = AttachmentFiles::open(disk.clone()).unwrap();
    assert!(!files.totals().exact);
    assert_eq!(check_totals(&files).count, 6);
}

#[test]
fn attachment_lifecycle_works_in_memory() {
    check_lifecycle(&MemoryDisk::new());
}

#[test]
fn attachment_lifecycle_works_on_disk() {
    let directory = tempfile::tempdir().unwrap();
    check_lifecycle(&RocksDisk::new(directory.path()));
}

#[test]
fn oversized_or_mismatched_upload_leaves_no_file() {
    let disk = MemoryDisk::new();
    let files = AttachmentFiles::open(disk.clone()).unwrap();
    let mut writer = files.begin(1_000_000).unwrap();
    writer.write(&content(1, 900_000)).unwrap();
    assert!(matches!(writer.write(&content(1, 100_001)), Err(StoreError::AttachmentRefused(_))));
    drop(writer);
    let mut writer = files.begin(CAP).unwrap();
    writer.write(&content(1, 900_000)).unwrap();
    let other = Some(AttachmentId([1; 32]));
    assert!(matches!(writer.finish_as(other, &about(), LogTime(1)), Err(StoreError::AttachmentRefused(_))));
    assert!(disk.list("blobs/staging").unwrap().is_empty());
    assert!(all(&files).is_empty());
}

/// Flips one bit of a file.
fn flip(disk: &MemoryDisk, path: &str, place: u64) {
    let byte = disk.read_at(path, place, 1).unwrap()[0];
    disk.write_at(path, place, &[byte ^ 4]).unwrap();
    disk.sync_file(path).unwrap();
}

#[test]
fn attachment_with_flipped_bit_is_reported_as_damaged() {
    let disk = MemoryDisk::new();
    let files = AttachmentFiles::open(disk.clone()).unwrap();
    let bytes = content(3, 200_000);
    let id = put(&files, &bytes, 1).unwrap().id;
    let reader = files.open_checked(id).unwrap().unwrap();
    for place in [0, 65_535, 65_536, 199_999] {
        flip(&disk, &path(id), place);
        assert!(matches!(files.open_checked(id), Err(StoreError::AttachmentDamaged(_))));
        assert_eq!(files.check(id).unwrap(), Condition::Damaged);
        // A reader that was opened before the damage detects it too, at any offset.
        let part = reader.read(place, 1);
        assert!(matches!(part, Err(StoreError::AttachmentDamaged(_))), "{part:?}");
        flip(&disk, &path(id), place);
    }
    assert_eq!(reader.read(0, 10).unwrap(), bytes[..10]);
    // Damage to the metadata record at the end of the file is detected too, and so is truncation.
    flip(&disk, &path(id), 200_010);
    assert_eq!(files.check(id).unwrap(), Condition::Damaged);
    assert!(files.quarantine(id).unwrap());
    assert!(!files.quarantine(id).unwrap());
    assert_eq!((files.check(id).unwrap(), files.quarantined_count()), (Condition::Absent, 1));
    assert_eq!(AttachmentFiles::open(disk.clone()).unwrap().quarantined_count(), 1);
    put(&files, &bytes, 1).unwrap();
    assert_eq!((files.check(id).unwrap(), files.quarantined_count()), (Condition::Whole, 0));
    check_totals(&files);
    disk.write_whole(&path(id), &bytes[..1_000]).unwrap();
    assert_eq!(files.check(id).unwrap(), Condition::Damaged);
    // Storing the same bytes again replaces the damaged file.
    put(&files, &bytes, 1).unwrap();
    assert_eq!(files.check(id).unwrap(), Condition::Whole);
    check_totals(&files);
}

type FailingDisk = StepDisk<MemoryDisk>;

/// Runs an operation once for each of its disk steps, including unsynced writes, and makes the disk fail at that step.
/// After each run, simulates a crash and checks the files. Returns the number of steps.
fn stop_at_every_step(
    prepare: impl Fn(&MemoryDisk),
    action: impl Fn(&AttachmentFiles<FailingDisk>) -> Result<(), StoreError>,
    verify: impl Fn(&AttachmentFiles<MemoryDisk>, bool),
) -> u64 {
    let mut stops = 0;
    loop {
        let disk = MemoryDisk::new();
        prepare(&disk);
        let failing = StepDisk::new(disk.clone()).stopping_at_writes();
        let files = AttachmentFiles::open(failing.clone()).unwrap();
        failing.steps.arm(stops);
        let done = action(&files).is_ok();
        let stopped = failing.steps.over();
        // Block all disk writes, so that dropping `files` cannot save anything.
        failing.steps.arm(0);
        drop(files);
        disk.crash();
        let files = AttachmentFiles::open(disk.clone()).unwrap();
        assert!(disk.list("blobs/staging").unwrap().is_empty());
        verify(&files, done);
        check_totals(&files);
        if !stopped {
            return stops;
        }
        stops += 1;
    }
}

#[test]
fn attachment_operations_are_atomic_across_crashes() {
    let bytes = content(1, 600_000);
    let other = content(2, 1_000);
    let id = id_of(&bytes);
    let other_id = id_of(&other);
    let old = |disk: &MemoryDisk| {
        let files = AttachmentFiles::open(disk.clone()).unwrap();
        put(&files, &other, 1).unwrap();
        files.save_totals().unwrap();
    };
    let store = |files: &AttachmentFiles<FailingDisk>| put(files, &bytes, 1).map(drop);
    let stops = stop_at_every_step(old, store, |files, done| {
        let condition = files.check(id).unwrap();
        assert!(condition == Condition::Whole || (condition == Condition::Absent && !done), "{condition:?}");
        assert_eq!(files.check(other_id).unwrap(), Condition::Whole);
    });
    // The steps are: creating four directories, three writes, a sync, updating the `TOTALS` file, and the rename.
    assert!(stops >= 10, "{stops} stops");
    let remove = |files: &AttachmentFiles<FailingDisk>| files.remove(other_id).map(drop);
    stop_at_every_step(old, remove, |files, done| {
        let condition = files.check(other_id).unwrap();
        assert!(condition == Condition::Absent || (condition == Condition::Whole && !done), "{condition:?}");
    });
    let renew = |files: &AttachmentFiles<FailingDisk>| files.renew(other_id, LogTime(8)).map(drop);
    stop_at_every_step(old, renew, |files, done| {
        let stored_at = files.record(other_id).unwrap().unwrap().stored_at.0;
        assert!(stored_at == 8 || (stored_at == 1 && !done), "{stored_at}");
        assert_eq!(files.check(other_id).unwrap(), Condition::Whole);
    });
    let damaged = |disk: &MemoryDisk| {
        old(disk);
        flip(disk, &path(other_id), 7);
    };
    let aside = |files: &AttachmentFiles<FailingDisk>| {
        files.quarantine(other_id)?;
        put(files, &other, 2).map(drop)
    };
    stop_at_every_step(damaged, aside, |files, done| {
        let condition = files.check(other_id).unwrap();
        assert!(condition == Condition::Whole || !done, "{condition:?}");
    });
    let save = |files: &AttachmentFiles<FailingDisk>| {
        put(files, &bytes, 1)?;
        files.save_totals()?;
        files.remove(other_id)?;
        files.save_totals()
    };
    stop_at_every_step(old, save, |files, done| {
        assert!(!done || files.totals().exact);
        assert_ne!(files.check(id).unwrap(), Condition::Damaged);
    });
}

#[test]
fn disk_operations_do_not_grow_with_attachment_count() {
    let disk = StepDisk::new(MemoryDisk::new());
    let files = AttachmentFiles::open(disk.clone()).unwrap();
    // Do not measure the first write, because it also creates the shared directories.
    put(&files, &content(0, 5), 1).unwrap();
    let costs: Vec<u64> = (1..400)
        .map(|number| {
            // Vary the length to keep each attachment unique: `content` alone repeats after 256 values of `number`.
            let before = disk.steps.operations();
            let id = put(&files, &content(number, 300 + number), 1).unwrap().id;
            files.open_checked(id).unwrap().unwrap().read(0, 300).unwrap();
            disk.steps.operations() - before
        })
        .collect();
    // A write needs one disk operation fewer if its directory already exists.
    let least = costs.iter().min().unwrap();
    let most = costs.iter().max().unwrap();
    assert!(most - least <= 1 && *most < 15, "{least} to {most} steps");
}

#[test]
fn attachment_file_stores_content_followed_by_a_trailer() {
    let disk = MemoryDisk::new();
    let files = AttachmentFiles::open(disk.clone()).unwrap();
    let bytes = content(5, 70_000);
    let id = put(&files, &bytes, 3).unwrap().id;
    let file = disk.read(&path(id)).unwrap().unwrap();
    assert_eq!(long(file.len()), 70_000 + TRAILER_BYTES);
    assert_eq!(file[..70_000], bytes);
    assert_eq!(file[70_002], 0x61);
    assert_eq!(file[70_256..], [0; 256]);
}
