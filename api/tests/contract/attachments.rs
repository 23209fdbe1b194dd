//! Tests attachment downloads, and every way in which an upload can be refused.

use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use bytes::Bytes;
use image::{DynamicImage, ImageFormat, RgbImage};
use serde_json::{Value, json};
use tower::ServiceExt as _;

use super::attachment_store::BAD;
use super::world::{Reply, STATION, World, column, download, form, raw, refused, tally};

const UPLOAD: &str = "/api/v1/attachments";

pub(crate) fn image_as(format: ImageFormat, shade: u8) -> Vec<u8> {
    let pixels = RgbImage::from_pixel(24, 16, image::Rgb([shade, 90, 10]));
    let mut bytes = std::io::Cursor::new(Vec::new());
    DynamicImage::from(pixels).write_to(&mut bytes, format).expect("an image");
    bytes.into_inner()
}

async fn upload(world: &World, token: &str, kind: &str, bytes: Vec<u8>) -> Reply {
    let bearer = format!("Bearer {token}");
    raw(&world.officer, "POST", UPLOAD, &[("authorization", &bearer), ("content-type", kind)], bytes).await
}

/// Number of stored attachments, and number of temporary upload files.
fn file_counts(world: &World) -> (usize, usize) {
    (world.attachments.stored.lock().unwrap().len(), world.attachments.waiting.load(Ordering::Relaxed))
}

async fn report(world: &World, token: &str, sha256: &Value) {
    let mut body = tally(&form());
    body["attachments"] = json!([sha256]);
    let reply = world.put(token, STATION, 0, &body).await;
    assert_eq!(reply.status, 201, "{reply:?}");
}

#[tokio::test]
async fn media_type_of_octet_stream_upload_is_detected_from_content() {
    let (world, token) = World::with_officer().await;
    let reply = upload(&world, &token, "application/octet-stream", image_as(ImageFormat::Jpeg, 7)).await;
    assert_eq!((reply.status, &reply.body["media_type"]), (201, &json!("image/jpeg")), "{reply:?}");
}

#[tokio::test]
async fn attachment_is_served_only_when_referenced_by_a_form() {
    let (world, token) = World::with_officer().await;
    let reply = upload(&world, &token, "Image/JPEG; q=1", image_as(ImageFormat::Jpeg, 7)).await;
    assert_eq!(reply.status, 201, "{reply:?}");
    assert_eq!((&reply.body["media_type"], &reply.body["scan"]), (&json!("image/jpeg"), &json!("clean")));
    assert_eq!(file_counts(&world), (1, 0));
    let path = format!("{UPLOAD}/{}", reply.body["sha256"].as_str().unwrap());
    refused(&world.get(&path).await, 404, "not-found");
    report(&world, &token, &reply.body["sha256"]).await;

    let (status, headers, bytes) = download(&world.public, &path, &[]).await;
    assert_eq!(status, 200);
    assert_eq!(u64::try_from(bytes.len()).unwrap(), reply.body["size"].as_u64().unwrap());
    let header = |name: &str| headers[name].to_str().unwrap().to_owned();
    assert_eq!(header("content-type"), "image/jpeg");
    assert_eq!(header("cache-control"), "public, max-age=3600");
    assert!(header("content-disposition").starts_with("attachment; filename="));
    assert_eq!(header("x-content-type-options"), "nosniff");
    assert!(header("content-security-policy").contains("sandbox"));
    assert_eq!(header("content-length"), bytes.len().to_string());
    let cached = raw(&world.public, "GET", &path, &[("if-none-match", &header("etag"))], Vec::new()).await;
    assert_eq!((cached.status, cached.text.as_str()), (304, ""));
    let head = raw(&world.public, "HEAD", &path, &[], Vec::new()).await;
    assert_eq!((head.status, head.header("content-length")), (200, header("content-length").as_str()));

    let page = world.get(&format!("/api/v1/stations/{STATION}/ppwp")).await;
    assert_eq!(page.body["attachments"][0]["media_type"], "image/jpeg", "{page:?}");
    assert_eq!(page.body["attachments"][0]["size"], reply.body["size"]);
}

#[tokio::test]
async fn replaced_photo_is_linked_in_the_history_until_it_is_withdrawn() {
    let (world, token) = World::with_officer().await;
    let send = async |shade| upload(&world, &token, "image/jpeg", image_as(ImageFormat::Jpeg, shade)).await;
    let (wrong, right) = (send(7).await.body["sha256"].take(), send(200).await.body["sha256"].take());
    let correct = async |revision, photos: Value| {
        let mut body = tally(&form());
        (body["attachments"], body["reason"]) = (photos, json!("salah foto"));
        assert_eq!(world.put(&token, STATION, revision, &body).await.status, 200);
    };
    report(&world, &token, &wrong).await;
    correct(1, json!([right])).await;
    let (hash, html) = (wrong.as_str().unwrap(), format!("/tps/{STATION}/ppwp"));
    let (path, data) = (format!("{UPLOAD}/{hash}"), format!("/api/v1/stations/{STATION}/ppwp"));
    let page = world.get(&html).await.text;
    assert!(page.contains("Foto diganti.") && page.contains(&format!("href=\"{path}\"")), "{page}");
    assert_eq!(
        world.get(&data).await.body["history"][0]["attachments"],
        json!([{"sha256": hash, "url": path}])
    );

    let (admin, reason) = (world.token("admin").await, json!({"reason": "foto KTP"}));
    let withdrawn = world.write(&admin, "POST", &format!("{path}/withdrawal"), Some(&reason)).await;
    assert_eq!(withdrawn.status, 204, "{withdrawn:?}");
    refused(&send(7).await, 422, "invalid-form");
    correct(2, json!([wrong, right])).await;
    refused(&world.get(&path).await, 410, "gone");
    let sirekap = format!("/pemilu/hhcw/ppwp/31/3175/317509/3175091001/{STATION}.json");
    for (outlet, has_hash) in [(&html, true), (&data, true), (&sirekap, false)] {
        let text = world.get(outlet).await.text;
        assert!(text.contains(right.as_str().unwrap()) && !text.contains(&path), "{outlet}: {text}");
        assert_eq!(text.contains(hash), has_hash, "{outlet}");
    }
    assert_eq!(column(&world.get(&data).await.body["attachments"], "sha256"), [&right]);
}

#[tokio::test]
async fn refused_upload_gets_the_right_error_code_and_leaves_no_file() {
    let (world, token) = World::with_officer().await;
    let jpeg = || image_as(ImageFormat::Jpeg, 7);
    let mut infected = jpeg();
    infected.extend_from_slice(BAD);
    let cases = [
        ("text/html", jpeg(), 415, "unsupported-media-type"),
        ("", jpeg(), 415, "unsupported-media-type"),
        ("image/png", jpeg(), 415, "unsupported-media-type"),
        ("image/jpeg", b"PK\x03\x04zip".to_vec(), 415, "unsupported-media-type"),
        ("application/octet-stream", b"PK\x03\x04zip".to_vec(), 415, "unsupported-media-type"),
        ("image/jpeg", Vec::new(), 415, "unsupported-media-type"),
        ("image/jpeg", jpeg()[..60].to_vec(), 422, "invalid-form"),
        ("application/pdf", b"%PDF-1.4 /JavaScript".to_vec(), 422, "invalid-form"),
        ("image/jpeg", infected, 422, "infected"),
        ("image/jpeg", vec![0; 10 * 1024 * 1024 + 1], 413, "too-large"),
    ];
    for (kind, bytes, status, code) in cases {
        refused(&upload(&world, &token, kind, bytes).await, status, code);
        assert_eq!(file_counts(&world), (0, 0), "{kind} {code}");
    }
    refused(&raw(&world.officer, "POST", UPLOAD, &[], jpeg()).await, 401, "unauthenticated");
    let auditor = world.token("pemantau").await;
    refused(&upload(&world, &auditor, "image/jpeg", jpeg()).await, 403, "forbidden");
    refused(&raw(&world.public, "POST", UPLOAD, &[], jpeg()).await, 405, "method-not-allowed");
    world.attachments.scanner_gone.store(true, Ordering::Relaxed);
    refused(&upload(&world, &token, "image/jpeg", jpeg()).await, 503, "scanner-unavailable");
    world.attachments.scanner_gone.store(false, Ordering::Relaxed);
    world.attachments.disk_full.store(true, Ordering::Relaxed);
    refused(&upload(&world, &token, "image/jpeg", jpeg()).await, 507, "disk-full");
    assert_eq!(file_counts(&world), (0, 0));
}

#[tokio::test]
async fn concurrent_uploads_are_limited_per_account() {
    let (world, token) = World::with_officer().await;
    let endless = || {
        let body = Body::from_stream(futures_util::stream::pending::<Result<Bytes, std::io::Error>>());
        let request = Request::builder().method("POST").uri(UPLOAD);
        let request = request.header("authorization", format!("Bearer {token}"));
        let request = request.header("content-type", "image/jpeg").body(body).expect("a request");
        tokio::spawn(world.officer.clone().oneshot(request))
    };
    let waiting: Vec<_> = (0..16).map(|_| endless()).collect();
    while world.attachments.waiting.load(Ordering::Relaxed) < 16 {
        tokio::task::yield_now().await;
    }
    let more = upload(&world, &token, "image/jpeg", image_as(ImageFormat::Jpeg, 7)).await;
    refused(&more, 503, "overloaded");
    let other = world.token("admin").await;
    assert_eq!(upload(&world, &other, "image/jpeg", image_as(ImageFormat::Jpeg, 7)).await.status, 201);
    for one in waiting {
        one.abort();
        drop(one.await);
    }
    assert_eq!(world.attachments.waiting.load(Ordering::Relaxed), 0, "an aborted upload leaves no file");
    assert_eq!(upload(&world, &token, "image/jpeg", image_as(ImageFormat::Jpeg, 9)).await.status, 201);
}

#[tokio::test]
async fn attachment_found_infected_by_rescan_is_410() {
    let (world, token) = World::with_officer().await;
    let never = raw(&world.ops, "GET", "/api/v1/attachments/rescan", &[], Vec::new()).await;
    assert_eq!((never.status, &never.body["state"]), (200, &json!("never")));
    let bad = world.attachments.put(BAD);
    let good = world.attachments.put(b"baik");
    let name = json!(tally::ids::hex(&bad.id.0));
    report(&world, &token, &name).await;
    let path = format!("{UPLOAD}/{}", name.as_str().unwrap());
    assert_eq!(world.get(&path).await.status, 200);

    let begun = raw(&world.ops, "POST", "/api/v1/attachments/rescan", &[], Vec::new()).await;
    assert_eq!(begun.status, 202, "{begun:?}");
    let ended = async {
        loop {
            let rescan = raw(&world.ops, "GET", "/api/v1/attachments/rescan", &[], Vec::new()).await;
            if rescan.body["state"] != "running" {
                return rescan.body;
            }
            tokio::task::yield_now().await;
        }
    };
    let rescan = tokio::time::timeout(Duration::from_secs(20), ended).await.expect("an end");
    assert_eq!(
        (&rescan["state"], &rescan["scanned"], &rescan["infected"]),
        (&json!("done"), &json!(2), &json!(1))
    );
    assert_eq!(rescan["found"], json!([name]));
    refused(&world.get(&path).await, 410, "gone");
    let known = world.attachments.stored.lock().unwrap()[&good.id].0.scan.clone();
    assert!(known.is_some_and(|scan| scan.is_clean() && scan.engine == "Uji 1.0"));
    let page = world.get(&format!("/api/v1/stations/{STATION}/ppwp")).await;
    assert_eq!(page.body["attachments"][0]["sha256"], name, "the form is untouched");
}
