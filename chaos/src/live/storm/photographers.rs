//! Officers who upload photos, name them in their forms and read them back from any node. Some uploads are infected and
//! must be refused.
//!
//! Invariant: every upload is unique, so its hash identifies it. A photo counts as named once its form is acknowledged.

use std::time::Duration;

use api_contract::client::{Client, ClientError};
use api_contract::dto::submission::TallyBody;
use api_contract::media::MediaType;
use bytes::Bytes;
use futures_util::future::join_all;
use image::codecs::jpeg::JpegEncoder;
use image::{ImageBuffer, Luma};
use sha2::{Digest as _, Sha256};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::readers::ReaderContext;
use crate::chance::Chance;
use crate::judges::photos::{PhotoAnswer, Photos};
use crate::live::fleet::Fleet;
use crate::live::officers::{PHOTOGRAPHED, PHOTOGRAPHED_FIRST};
use crate::live::record::{Call, Fate, Record};
use crate::live::transport::{HttpTransport, PATIENCE};
use crate::live::{Trouble, country, harness};

/// The text that the scanner of a storm detects.
pub(super) const VIRUS: &str = "RAKIT-CHAOS-HARMLESS-VIRUS";
/// Between two photos.
const PAUSE: Duration = Duration::from_millis(100);
/// Percentage of uploads that are infected.
const INFECTED_PERCENT: u64 = 20;
/// Longest wait for a settled node to serve a photo.
const REST_MAX: Duration = Duration::from_secs(30);

/// A photo that shows `number` as black and white squares, which survive re-encoding.
pub(in crate::live) fn photo(number: u64) -> Result<Bytes, Trouble> {
    let pixels = ImageBuffer::from_fn(64, 64, |x, y| {
        let field = y / 8 * 8 + x / 8;
        let lit = number.checked_shr(field).is_some_and(|rest| rest & 1 == 1);
        Luma([if lit { 255_u8 } else { 0 }])
    });
    let mut bytes = Vec::new();
    JpegEncoder::new_with_quality(&mut bytes, 90).encode_image(&pixels).map_err(harness)?;
    Ok(bytes.into())
}

fn name_of(bytes: &[u8]) -> String {
    tally::ids::hex(&<[u8; 32]>::from(Sha256::digest(bytes)))
}

/// Uploads until stopped. Returns the expected state of every file.
pub(super) async fn work(
    client: Option<&Client<HttpTransport>>,
    desk: ReaderContext<'_>,
    mut chance: Chance,
) -> Result<Photos, Trouble> {
    let mut photos = Photos::default();
    let Some(client) = client else { return Ok(photos) };
    while !desk.stop.get() {
        sleep(PAUSE).await;
        if chance.percent(20) {
            client.begin_at(0);
        }
        let number = desk.record.next_form();
        if chance.percent(INFECTED_PERCENT) {
            hand_in_infected(client, desk, &mut photos, number, &mut chance).await;
        } else {
            hand_in(client, desk, &mut photos, number, &mut chance).await?;
        }
    }
    Ok(photos)
}

/// Whether the node reported that it has no space for photos. If so, the client switches nodes.
fn is_full(client: &Client<HttpTransport>, error: &ClientError, nodes: usize, chance: &mut Chance) -> bool {
    let full = error.code() == Some("disk-full");
    if full {
        client.begin_at(chance.place(nodes));
    }
    full
}

async fn hand_in_infected(
    client: &Client<HttpTransport>,
    desk: ReaderContext<'_>,
    photos: &mut Photos,
    number: u64,
    chance: &mut Chance,
) {
    let bytes = infected(number);
    let name = name_of(&bytes);
    // Whatever the answer, no node may serve it.
    photos.refused(name.clone());
    let complaint = match client.upload(MediaType::Pdf, bytes.into()).await {
        Ok(_) => photos.taken_in(&name),
        Err(ClientError::Refused(problem)) if problem.code == "infected" => None,
        Err(ClientError::Unavailable { .. }) => return,
        Err(error) if is_full(client, &error, desk.nodes.len(), chance) => return,
        Err(error) => Some(format!("an infected file was refused for another reason: {error}")),
    };
    desk.record.judged("photos", complaint);
}

/// Uploads a photo, names it in a form, and reads it back.
async fn hand_in(
    client: &Client<HttpTransport>,
    desk: ReaderContext<'_>,
    photos: &mut Photos,
    number: u64,
    chance: &mut Chance,
) -> Result<(), Trouble> {
    let uploaded = match client.upload(MediaType::Jpeg, photo(number)?).await {
        Ok(answer) => answer.value,
        Err(ClientError::Unavailable { .. }) => return Ok(()),
        Err(error) if is_full(client, &error, desk.nodes.len(), chance) => return Ok(()),
        Err(error) => {
            desk.record.judged("photos", Some(format!("a photo was refused: {error}")));
            return Ok(());
        }
    };
    let station = PHOTOGRAPHED_FIRST + chance.below(PHOTOGRAPHED);
    let seen = desk.record.revision(station);
    let call = Call { client: "photographer".to_owned(), station, called_us: desk.record.now_us() };
    let body = TallyBody { attachments: vec![uploaded.sha256.clone()], ..country::body(number)? };
    let fate = name(client, desk.record, station, seen, &body).await;
    desk.record.wrote_as("photo", &call, seen, number, fate);
    let Fate::Accepted(revision, index) = fate else { return Ok(()) };
    photos.named(uploaded.sha256.clone(), (station, revision));
    let place = chance.place(desk.nodes.len());
    if let Some(node) = desk.nodes.get(place) {
        let shown = look(node, &uploaded.sha256, index).await;
        desk.record.judged("photos", photos.looked(place as u64, &uploaded.sha256, &shown));
    }
    Ok(())
}

async fn name(
    client: &Client<HttpTransport>,
    record: &Record,
    station: u64,
    seen: u32,
    body: &TallyBody,
) -> Fate {
    let (key, code) = (Uuid::new_v4(), country::station(station));
    for _ in 0..PATIENCE {
        match client.put_tally((country::CONTEST, &code), seen, key, body).await {
            Ok(answer) => {
                let receipt = &answer.value.receipt;
                return Fate::Accepted(receipt.revision, receipt.index);
            }
            Err(ClientError::Refused(problem)) if problem.code == "stale-revision" => {
                return Fate::Stale(problem.extra.current_revision.unwrap_or_default());
            }
            Err(ClientError::Unavailable { .. }) => {}
            Err(error) => {
                record
                    .judged("photos", Some(format!("a form that names a stored photo was refused: {error}")));
                return Fate::Unknown;
            }
        }
    }
    Fate::Unknown
}

/// Requests a photo at an index that includes the form naming it.
async fn look(node: &Client<HttpTransport>, name: &str, index: u64) -> PhotoAnswer {
    match node.attachment(&format!("{name}?min_index={index}")).await {
        Ok(answer) => PhotoAnswer::Bytes(name_of(&answer.value)),
        Err(ClientError::Refused(problem)) if matches!(problem.status, 404 | 410) => PhotoAnswer::Nothing,
        Err(error) => PhotoAnswer::NoAnswer(error.to_string()),
    }
}

/// Requests every file from every node. Call after writes have stopped.
pub(super) async fn finish(nodes: &[Client<HttpTransport>], record: &Record, photos: &Photos) {
    let index = record.index();
    for name in photos.all_named().chain(photos.all_refused()) {
        let answers = join_all(nodes.iter().map(|node| settled(node, name, index))).await;
        for (place, shown) in answers.iter().enumerate() {
            record.judged("photos", photos.at_rest(place as u64, name, shown));
        }
    }
}

/// Retries until the node answers: after downtime it may still have to fetch the photo.
async fn settled(node: &Client<HttpTransport>, name: &str, index: u64) -> PhotoAnswer {
    let began = Instant::now();
    loop {
        let shown = look(node, name, index).await;
        if !matches!(shown, PhotoAnswer::NoAnswer(_)) || began.elapsed() > REST_MAX {
            return shown;
        }
        sleep(PAUSE).await;
    }
}

/// Plants a fault: deletes one named photo from every node's disk.
pub(super) fn lose_one(fleet: &Fleet, photos: &Photos) -> Result<(), Trouble> {
    let name = photos.all_named().next().ok_or_else(|| harness("no photo to lose"))?;
    let shard = name.get(..3).unwrap_or_default();
    for place in fleet.members() {
        let file = fleet.directory(place)?.join("data/blobs").join(shard).join(name);
        if let Err(error) = std::fs::remove_file(&file)
            && error.kind() != std::io::ErrorKind::NotFound
        {
            return Err(harness(format!("{}: {error}", file.display())));
        }
    }
    Ok(())
}

/// A small document that matches [`VIRUS`], unique for each `number`.
fn infected(number: u64) -> Vec<u8> {
    let objects = [
        "<</Type /Catalog /Pages 2 0 R>>".to_owned(),
        "<</Type /Pages /Kids [3 0 R] /Count 1>>".to_owned(),
        format!("<</Type /Page /Parent 2 0 R /MediaBox [0 0 9 9] /Title ({VIRUS} {number})>>"),
    ];
    let (mut text, mut table) = ("%PDF-1.4\n".to_owned(), "xref\n0 4\n0000000000 65535 f \n".to_owned());
    for (number, object) in (1_u8..).zip(objects) {
        table = format!("{table}{:010} 00000 n \n", text.len());
        text = format!("{text}{number} 0 obj\n{object}\nendobj\n");
    }
    let place = text.len();
    format!("{text}{table}trailer\n<</Size 4 /Root 1 0 R>>\nstartxref\n{place}\n%%EOF\n").into_bytes()
}
