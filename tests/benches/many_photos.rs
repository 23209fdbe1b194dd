//! Measures what the number of stored photos costs: uploads, fetches, memory, replacing a voter and taking a backup.
//!
//! Invariant: the photos are a few bytes each and are written straight to the storage, because millions of uploads
//! would take days. Their forms go through the API, which checks that each photo is stored.

use std::fs::{self, File};
use std::io::Write as _;
use std::ops::Range;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use futures_util::{StreamExt as _, stream};
use kit::form;
use kit::seaweed::key;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tests::client::batch_item;
use tests::pictures::sha256;
use tests::{files, process, program, wait};

use crate::Arguments;
use crate::load::number;
use crate::photo_cluster::{PhotoCluster, stations};
use crate::report::Report;

/// The number of photos that the large count is compared with.
const FEW: u32 = 1_000;
/// The most that a form may have.
const PHOTOS_PER_FORM: u32 = 40;
const FORMS_PER_BATCH: usize = 10;
const STATIONS_PER_VILLAGE: u32 = 900;
const BATCHES_AT_ONCE: usize = 2;
const PUTS_AT_ONCE: usize = 16;
const CATCH_UP_MAX: Duration = Duration::from_hours(12);

pub(crate) async fn measure(arguments: &Arguments, report: &mut Report) {
    assert!(arguments.nodes >= 3, "a voter can be replaced only among three or more");
    for storage in &arguments.storage {
        let setup = PhotoCluster::start("many photos", arguments, storage).await;
        let village_count = arguments.photos.div_ceil(PHOTOS_PER_FORM * STATIONS_PER_VILLAGE);
        let villages: Vec<_> = (0..village_count).map(|at| (village(at), STATIONS_PER_VILLAGE)).collect();
        setup.cluster.load(&villages).await;
        let mut directories: Vec<PathBuf> =
            setup.cluster.nodes().iter().map(|node| node.dir.clone()).collect();
        let (mut stations, mut guests) = (stations(), Vec::new());
        // The probes use the first and the last node, so the last one is replaced after them.
        for (photos, old) in [(0..FEW, 1), (FEW..arguments.photos, directories.len() - 1)] {
            let when = format!("{} photos", photos.end);
            let label = |what: &str| format!("{when}: {what}");
            let began = Instant::now();
            add_forms(&setup, photos.start / PHOTOS_PER_FORM..photos.end / PHOTOS_PER_FORM, &directories)
                .await;
            report.single(&setup.part, &label("storing and naming them"), "s", began.elapsed().as_secs_f64());
            setup.probe(&when, &mut stations, report).await;

            let began = Instant::now();
            let backups = setup.cluster.folder().join(format!("backups-{old}"));
            let ops = &setup.cluster.nodes()[0].ops;
            let backup =
                program::rakit(["backup", files::text(&backups), "--no-photos", "--ops", ops, "--json"])
                    .await;
            report.single(&setup.part, &label("a backup without photos"), "s", began.elapsed().as_secs_f64());
            let bytes = backup.expect_code(0).json()["bytes"].as_f64().expect("a size");
            report.single(&setup.part, &label("size of that backup"), "MB", bytes / 1e6);

            setup.cluster.kill(old).await;
            let began = Instant::now();
            let (new, process) = setup.cluster.start_guest(&format!("new-{old}"), false).await;
            let ids = [setup.cluster.nodes()[old].id, new.id].map(|id| id.to_string());
            let replace = async || {
                program::rakit(["node", "replace", &ids[0], &ids[1], "--ops", ops]).await.done().then_some(())
            };
            wait::until_within(CATCH_UP_MAX, "the replacement of a voter", replace).await;
            report.single(&setup.part, &label("replacing a dead voter"), "s", began.elapsed().as_secs_f64());
            let peak_kib = process::resident_kib_max(process.id().cast_signed()).expect("the node runs");
            report.single(
                &setup.part,
                &label("peak memory of the new voter"),
                "MiB",
                number(peak_kib / 1_024),
            );
            directories[old] = new.dir;
            guests.push(process);
        }
    }
}

fn village(number: u32) -> String {
    format!("310101{}", 2_001 + number)
}

/// Stores the photos of the forms with these numbers, and sends the forms.
async fn add_forms(setup: &PhotoCluster, forms: Range<u32>, directories: &[PathBuf]) {
    let numbers: Vec<u32> = forms.collect();
    let batches = stream::iter(numbers.chunks(FORMS_PER_BATCH));
    let send = async |forms: &[u32]| {
        let mut items = Vec::new();
        for number in forms {
            let station =
                format!("{}{:03}", village(number / STATIONS_PER_VILLAGE), number % STATIONS_PER_VILLAGE + 1);
            let photos = stream::iter(number * PHOTOS_PER_FORM..(number + 1) * PHOTOS_PER_FORM);
            let names = photos.map(|photo| store(setup, photo, directories)).buffered(PUTS_AT_ONCE);
            let mut item = batch_item(&station, &form::of_votes([60 + number % 50, 60, 40], 5));
            item["attachments"] = names.collect::<Vec<String>>().await.into();
            items.push(item);
        }
        // An item gets 503 if the check of its photos takes too long. A repeated check continues where that one ended.
        wait::until("a batch of forms", async || {
            let answer = setup.admin.post("/api/v1/batches", &json!({"items": items})).await.json();
            answer["results"].as_array()?.iter().all(|result: &Value| result["status"] == 201).then_some(())
        })
        .await;
    };
    batches.for_each_concurrent(BATCHES_AT_ONCE, send).await;
}

/// Writes one photo to the bucket, or else to every node's directory. Returns its name.
async fn store(setup: &PhotoCluster, number: u32, directories: &[PathBuf]) -> String {
    let content = u128::from(number).to_be_bytes();
    let name = sha256(&content);
    if let Some(store) = &setup.store {
        let put = async || store.put(&key("photos", &name), "image/jpeg", content.into()).await.then_some(());
        wait::until("a write to the store", put).await;
        return name;
    }
    let mut first = None;
    for directory in directories.iter().map(|node| node.join("data/blobs").join(&name[..3])) {
        fs::create_dir_all(&directory).unwrap();
        let path = directory.join(&name);
        match &first {
            Some(first) => fs::hard_link(first, &path).unwrap(),
            None => File::create(&path).unwrap().write_all(&file_of(content)).unwrap(),
        }
        first.get_or_insert(path);
    }
    name
}

/// A node's file for a photo: the content, then a trailer whose first slot has the record.
fn file_of(content: [u8; 16]) -> Vec<u8> {
    const KIND: u8 = 0x61;
    let now_ms = u64::try_from(std::time::UNIX_EPOCH.elapsed().unwrap().as_millis()).unwrap();
    // Version, hash, size, time as a varint of eight bytes, JPEG, and no scan.
    let record = [&[1][..], &Sha256::digest(content), &[16, 0xfd], &now_ms.to_le_bytes(), &[1, 0]].concat();
    let checksum = crc32c::crc32c_append(crc32c::crc32c(&[KIND]), &record);
    let frame = [&[KIND][..], &checksum.to_be_bytes(), &record].concat();
    let mut file = [&content[..], &u16::try_from(frame.len()).unwrap().to_be_bytes(), &frame].concat();
    file.resize(content.len() + 512, 0);
    file
}
