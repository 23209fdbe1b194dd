//! Published photos and downloads.

use std::collections::BTreeMap;
use std::path::PathBuf;

use kit::clamd::Clamd;
use kit::country::{self, stations};
use kit::form;
use reqwest::Client;
use reqwest::header::{CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderMap};
use serde_json::Value;
use tests::cluster::Cluster;
use tests::pictures;
use tests::program::require;

use super::{publish, report, serve, shown, unpacked, whole};
use crate::proxies::{ProxySetup, nginx};

/// Fetches a URL. Returns the headers and the decompressed body.
async fn fetched(http: &Client, url: &str) -> (HeaderMap, Vec<u8>) {
    let answer = http.get(url).send().await.expect("an answer");
    assert_eq!(answer.status(), 200, "{url}");
    (answer.headers().clone(), answer.bytes().await.expect("a whole body").to_vec())
}

/// Reports a form with a photo. Returns the photo's URL and the log index.
async fn report_with_photo(cluster: &Cluster, station: usize) -> (String, u64) {
    let officer = cluster.admin(cluster.leader().await).await;
    let photo = officer.upload("image/jpeg", pictures::photo(1, (300, 400))).await;
    let photo = photo.expect_status(201).json()["sha256"].take();
    let mut body = form::body(&form::of_votes([90, 20, 10], 1));
    body["attachments"] = serde_json::json!([photo]);
    let index = officer.put(&stations()[station], 0, &body).await.expect_status(201).index();
    (format!("/api/v1/attachments/{}", photo.as_str().expect("a name")), index)
}

/// The download URLs that a page links to.
fn offered(page: &str) -> Vec<String> {
    let parts = page.split("href=\"").skip(1).filter_map(|part| part.split('"').next());
    parts.filter(|address| address.starts_with("/api/v1/exports/")).map(str::to_owned).collect()
}

/// Maps each download's file name to the version of the results that it contains.
fn changes(manifest: &Value) -> BTreeMap<String, u64> {
    let files = manifest["files"].as_array().expect("files").iter();
    let files = files.filter_map(|file| {
        let path = file["path"].as_str()?.strip_prefix("/api/v1/exports/ppwp/")?;
        Some((path.to_owned(), file["results"]["version"].as_u64()?))
    });
    files.collect()
}

#[tokio::test]
#[ignore = "needs nginx and clamd"]
async fn published_photos_and_downloads_are_served_while_all_nodes_are_down() {
    require(&[nginx::PROGRAM]);
    let scanner = Clamd::start().await.unwrap();
    let settings = vec![scanner.setting()];
    let cluster = Cluster::with_settings(&std::env::temp_dir(), 3, settings).await;
    cluster.load(&country::VILLAGES).await;
    let (photo, index) = report_with_photo(&cluster, 0).await;
    shown(&cluster, 0..3, index).await;
    cluster.signed_by_all(1).await;
    let place = ProxySetup::new();
    let dir = PathBuf::from(place.path("site"));
    let more = ["--depth", "station", "--photos", "--downloads", "regency"];
    let made = publish(&dir, &cluster, &more).await.expect_code(0).json();
    assert_eq!((&made["whole"], &made["version"]), (&true.into(), &1.into()), "{made}");
    let before = changes(&whole(&dir));
    assert_eq!((before["0.csv"], before["3101.xlsx"], before["32.pdf"]), (1, 1, 0), "{before:?}");
    assert!(!before.contains_key("310101.csv"), "{before:?}");

    let (nginx, http) = (serve(&cluster, place, &dir).await, cluster.http());
    let page = nginx.get(http, "/ppwp/3101").await.expect_status(200);
    let mut addresses = offered(&page.text);
    assert_eq!(addresses.len(), 6, "{addresses:?}");
    let form = nginx.get(http, "/tps/3101011001001").await.expect_status(200);
    assert!(form.text.contains(&photo), "{}", form.text);
    addresses.push(photo);
    let mut here = Vec::new();
    for address in &addresses {
        let node = fetched(http, &format!("{}{address}", cluster.nodes()[0].public)).await;
        let (headers, bytes) = fetched(http, &nginx.url(address)).await;
        assert!(bytes == node.1, "{address}: {} and {} bytes", bytes.len(), node.1.len());
        assert!(!headers.contains_key("rakit-node"), "{address} comes from the disk: {headers:?}");
        for header in [CONTENT_TYPE, CONTENT_DISPOSITION] {
            assert_eq!(headers.get(&header), node.0.get(&header), "{address}");
        }
        let policy = headers.get(CONTENT_SECURITY_POLICY).expect("a policy");
        assert!(node.0.get(CONTENT_SECURITY_POLICY).is_none_or(|own| own == policy), "{address}: {policy:?}");
        here.push(bytes);
    }
    assert!(unpacked(http, &nginx.url(&addresses[1])).await == here[1], "the packed neighbour");

    // If nothing has changed, publishing creates no new version and leaves no temporary file.
    let again = publish(&dir, &cluster, &more).await.expect_code(0).json();
    assert_eq!(again["published"], false, "{again}");
    assert!(!dir.join(".partial").exists());
    // Kill the first node. The publisher fails over to another.
    cluster.kill(0).await;
    let index = report(&cluster, 1, 91).await;
    shown(&cluster, 1..3, index).await;
    let later = publish(&dir, &cluster, &more).await.expect_code(0).json();
    assert_eq!((&later["published"], &later["missing"]), (&true.into(), &0.into()), "{later}");
    let after = changes(&whole(&dir));
    assert_eq!((after["0.csv"], after["3101.xlsx"], after["32.pdf"]), (2, 2, 0), "{after:?}");

    for node in [1, 2] {
        cluster.kill(node).await;
    }
    for address in &addresses {
        fetched(http, &nginx.url(address)).await;
    }
    let deeper = ["--depth", "province", "--downloads", "regency"];
    for wrong in [&["--photos"][..], &deeper] {
        publish(&dir, &cluster, wrong).await.expect_code(2);
    }
}
