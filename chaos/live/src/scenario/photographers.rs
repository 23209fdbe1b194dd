//! Officers who upload photos, attach them to their forms and read them back from any node. Some uploads are infected
//! and must be refused.
//!
//! Invariant: every upload is unique, so its hash identifies it. A photo counts as attached once its form is
//! acknowledged.

use std::time::Duration;

use api_contract::client::ClientError;
use api_contract::dto::submission::TallyBody;
use api_contract::media::MediaType;
use bytes::Bytes;
use chaos_checkers::photos::{PhotoAnswer, Photos};
use chaos_checkers::rng::Rng;
use futures_util::future::join_all;
use image::codecs::jpeg::JpegEncoder;
use image::{ImageBuffer, Luma};
use sha2::{Digest as _, Sha256};
use tokio::time::{Instant, sleep};

use super::readers::ReaderContext;
use crate::fleet::Fleet;
use crate::officers::{self, PHOTOGRAPHED, PHOTOGRAPHED_FIRST};
use crate::record::{Call, Record, WriteOutcome};
use crate::transport::{HttpClient, PATIENCE};
use crate::{RunError, country, harness};

/// The text that the virus scanner reports as a virus in live scenarios.
pub(super) const VIRUS: &str = "RAKIT-CHAOS-HARMLESS-VIRUS";
const PAUSE: Duration = Duration::from_millis(100);
const INFECTED_PERCENT: u64 = 20;
/// How long the final check waits for a node to serve a photo.
const REST_MAX: Duration = Duration::from_secs(30);

/// A photo that shows `number` as black and white squares, which survive re-encoding.
pub(crate) fn photo(number: u64) -> Result<Bytes, RunError> {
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
    client: Option<&HttpClient>,
    context: ReaderContext<'_>,
    mut rng: Rng,
) -> Result<Photos, RunError> {
    let mut photos = Photos::default();
    let Some(client) = client else { return Ok(photos) };
    while !context.stop.get() {
        sleep(PAUSE).await;
        if rng.percent(20) {
            client.begin_at(0);
        }
        let number = context.record.next_form();
        if rng.percent(INFECTED_PERCENT) {
            upload_infected(client, context, &mut photos, number, &mut rng).await;
        } else {
            upload(client, context, &mut photos, number, &mut rng).await?;
        }
    }
    Ok(photos)
}

/// Whether the node reported that it has no space for photos. If so, the client switches nodes.
fn is_full(client: &HttpClient, error: &ClientError, nodes: usize, rng: &mut Rng) -> bool {
    let full = error.code() == Some("disk-full");
    if full {
        client.begin_at(rng.index(nodes));
    }
    full
}

async fn upload_infected(
    client: &HttpClient,
    context: ReaderContext<'_>,
    photos: &mut Photos,
    number: u64,
    rng: &mut Rng,
) {
    let bytes = infected(number);
    let name = name_of(&bytes);
    // The file is infected, so no node may serve it, regardless of how the upload ends.
    photos.refused(name.clone());
    let violation = match client.upload(MediaType::Pdf, bytes.into()).await {
        Ok(_) => photos.check_upload(&name),
        Err(ClientError::Refused(problem)) if problem.code == "infected" => None,
        Err(ClientError::Unavailable { .. }) => return,
        Err(error) if is_full(client, &error, context.nodes.len(), rng) => return,
        Err(error) => Some(format!("an infected file was refused for another reason: {error}")),
    };
    context.record.checked("photos", violation);
}

/// Uploads a photo, attaches it to a form, and reads the photo back.
async fn upload(
    client: &HttpClient,
    context: ReaderContext<'_>,
    photos: &mut Photos,
    number: u64,
    rng: &mut Rng,
) -> Result<(), RunError> {
    let uploaded = match client.upload(MediaType::Jpeg, photo(number)?).await {
        Ok(answer) => answer.value,
        Err(ClientError::Unavailable { .. }) => return Ok(()),
        Err(error) if is_full(client, &error, context.nodes.len(), rng) => return Ok(()),
        Err(error) => {
            context.record.checked("photos", Some(format!("a photo was refused: {error}")));
            return Ok(());
        }
    };
    let station = PHOTOGRAPHED_FIRST + rng.below(PHOTOGRAPHED);
    let seen = context.record.revision(station);
    let call = Call { client: "photographer".to_owned(), station, called_us: context.record.now_us() };
    let body = TallyBody { attachments: vec![uploaded.sha256.clone()], ..country::body(number)? };
    let result = officers::put(client, station, seen, &body, PATIENCE).await;
    let outcome = officers::outcome_of(&result).unwrap_or_else(|| {
        let detail =
            result.err().map(|error| format!("a form that names a stored photo was refused: {error}"));
        context.record.checked("photos", detail);
        WriteOutcome::Unknown
    });
    context.record.wrote_as("photo", &call, seen, number, outcome);
    let WriteOutcome::Accepted(revision, index) = outcome else { return Ok(()) };
    photos.named(uploaded.sha256.clone(), (station, revision));
    if let Some((place, node)) = rng.pick_indexed(context.nodes) {
        let shown = fetch(node, &uploaded.sha256, index).await;
        context.record.checked("photos", photos.check_under_load(place as u64, &uploaded.sha256, &shown));
    }
    Ok(())
}

/// Requests a photo with `min_index` set to `index`. `index` must be at least the log index of the form that the photo
/// is attached to.
async fn fetch(node: &HttpClient, name: &str, index: u64) -> PhotoAnswer {
    match node.attachment(&format!("{name}?min_index={index}")).await {
        Ok(answer) => PhotoAnswer::Bytes(name_of(&answer.value)),
        Err(ClientError::Refused(problem)) if matches!(problem.status, 404 | 410) => PhotoAnswer::Nothing,
        Err(error) => PhotoAnswer::NoAnswer(error.to_string()),
    }
}

/// Requests every file from every node. Call after writes have stopped.
pub(super) async fn finish(nodes: &[HttpClient], record: &Record, photos: &Photos) {
    let index = record.index();
    for name in photos.all_named().chain(photos.all_refused()) {
        let answers = join_all(nodes.iter().map(|node| settled(node, name, index))).await;
        for (place, shown) in answers.iter().enumerate() {
            record.checked("photos", photos.at_rest(place as u64, name, shown));
        }
    }
}

/// Fetches the photo, and retries until the node answers. A node that was down may need time to get its copy.
async fn settled(node: &HttpClient, name: &str, index: u64) -> PhotoAnswer {
    let began = Instant::now();
    loop {
        let shown = fetch(node, name, index).await;
        if !matches!(shown, PhotoAnswer::NoAnswer(_)) || began.elapsed() > REST_MAX {
            return shown;
        }
        sleep(PAUSE).await;
    }
}

/// Injects a bug: deletes one attached photo from every node's disk.
pub(super) fn lose_one(fleet: &Fleet, photos: &Photos) -> Result<(), RunError> {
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
