//! Tests of the entry app's files over HTTP.

use std::sync::{Arc, LazyLock};

use axum::body::Body;
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode};
use http_body_util::BodyExt as _;
use tally::organiser::{Image, Organiser};
use tower::ServiceExt as _;

use super::{BUNDLE, build_bundle, files, routes};
use crate::page::Page;

/// Size budget for a first visit, in compressed bytes.
const FIRST_VISIT_BYTES_MAX: usize = 60 * 1024;

async fn get(path: &str, header: (&str, &str)) -> (StatusCode, HeaderMap, Vec<u8>) {
    let request = Request::get(path).header(header.0, header.1).body(Body::empty()).unwrap();
    let (parts, body) = routes(|| None).oneshot(request).await.unwrap().into_parts();
    (parts.status, parts.headers, body.collect().await.unwrap().to_bytes().to_vec())
}

#[tokio::test]
async fn entry_page_references_only_served_files() {
    let (status, headers, body) = get("/entri/", ("accept", "*/*")).await;
    assert_eq!((status, &headers["cache-control"]), (StatusCode::OK, &"no-cache".parse().unwrap()));
    let policy = headers["content-security-policy"].to_str().unwrap();
    assert!(!policy.contains("unsafe") && policy.contains("require-trusted-types-for"), "{policy}");
    let page = String::from_utf8(body).unwrap();
    assert!(!page.contains("{{") && !page.contains("<style") && !page.contains("://"), "{page}");
    let named: Vec<&str> = page.split('"').filter(|text| text.starts_with("/entri/")).collect();
    assert!(named.iter().any(|path| path.ends_with("/modules.js")), "{named:?}");
    for path in named {
        let (status, headers, body) = get(path, ("accept", "*/*")).await;
        assert!(status == StatusCode::OK && !body.is_empty(), "{path}");
        assert!(headers["cache-control"].to_str().unwrap().contains("immutable"), "{path}");
    }
}

#[tokio::test]
async fn service_worker_lists_the_files_needed_on_first_visit() {
    let (_, headers, body) = get("/entri/sw.js", ("accept", "*/*")).await;
    assert_eq!(headers["cache-control"], "no-cache");
    let worker = String::from_utf8(body).unwrap();
    assert!(!worker.contains("{{"), "{worker}");
    let listed = worker.lines().find(|line| line.starts_with("const FILES")).unwrap();
    for file in files(&Organiser::default()) {
        let address = format!("\"/entri/{}/{}\"", BUNDLE.version, file.name);
        assert_eq!(listed.contains(&address), file.loads_first(), "{address}");
    }
}

#[tokio::test]
async fn entry_page_returns_304_for_a_matching_etag() {
    BUNDLE.compress();
    let (_, headers, _) = get("/entri/", ("accept-encoding", "br")).await;
    assert_eq!(headers["content-encoding"], "br");
    let tag = headers["etag"].to_str().unwrap().replace("-br", "");
    assert_eq!(get("/entri/", ("if-none-match", &tag)).await.0, StatusCode::NOT_MODIFIED);
}

#[tokio::test]
async fn unknown_version_or_file_of_the_entry_app_is_404() {
    let other = format!("/entri/{}/rahasia.js", BUNDLE.version);
    for path in ["/entri/000000000000/app.js", other.as_str()] {
        assert_eq!(get(path, ("accept", "*/*")).await.0, StatusCode::NOT_FOUND, "{path}");
    }
    let (status, headers, _) = get("/entri", ("accept", "*/*")).await;
    assert_eq!((status, &headers["location"]), (StatusCode::PERMANENT_REDIRECT, &"/entri/".parse().unwrap()));
}

#[tokio::test]
async fn first_visit_fits_the_size_budget() {
    BUNDLE.compress();
    let mut paths = vec!["/entri/".to_owned(), "/entri/sw.js".to_owned()];
    let first = files(&Organiser::default()).into_iter().filter(super::File::loads_first);
    paths.extend(first.map(|file| format!("/entri/{}/{}", BUNDLE.version, file.name)));
    let mut bytes = 0;
    for path in &paths {
        bytes += get(path, ("accept-encoding", "gzip, br")).await.2.len();
    }
    assert!(bytes < FIRST_VISIT_BYTES_MAX, "{bytes} bytes");
}

#[test]
fn entry_app_is_precompressed_when_routes_are_built() {
    drop(routes(|| None));
    let bundle = LazyLock::get(&BUNDLE).unwrap();
    assert!(bundle.page.is_compressed() && bundle.worker.is_compressed());
    assert!(bundle.files.iter().all(|(_, file)| file.is_compressed()));
}

#[test]
fn app_has_the_name_logo_and_terms_of_its_organiser() {
    let organiser = Organiser {
        name: "Tim <b>{{version}}".to_owned(),
        contact: "0812".to_owned(),
        officer_term: "saksi PPK".to_owned(),
        helpdesk: "posko".to_owned(),
        logo: Some(Image::new(vec![1])),
    };
    let text = |page: &Page| String::from_utf8_lossy(page.body()).into_owned();
    let bundle = build_bundle(Arc::new(organiser.clone()));
    let page = text(&bundle.page);
    for part in ["<small>Tim &#60;b&#62;&#123;&#123;version}}</small>", "Kontak: 0812.", "src=\"/citra/logo/"]
    {
        assert!(page.contains(part), "{part}: {page}");
    }
    let scripts: String = bundle.files.iter().map(|(_, file)| text(file)).collect();
    assert!(scripts.contains("Untuk saksi PPK") && scripts.contains("Hubungi posko."));
    assert!(!scripts.replace("saksi PPK", "").contains("PPK") && !scripts.contains("petugas KPPS"));
    assert_ne!(bundle.version, BUNDLE.version);

    assert!(text(&bundle.worker).contains("LOGO = \"/citra/logo/"), "phones keep the logo");
    let renamed = build_bundle(Arc::new(Organiser { name: "Lain".to_owned(), ..organiser }));
    assert_eq!(renamed.version, bundle.version, "phones keep the scripts");
    assert_ne!(renamed.worker.body(), bundle.worker.body(), "and fetch the page again");
}

#[test]
fn request_gets_gzip_instead_of_waiting_for_brotli() {
    let mut request = HeaderMap::new();
    request.insert("accept-encoding", HeaderValue::from_static("gzip, br"));
    let encoding = |page: &Page| page.respond(&Method::GET, &request).headers()["content-encoding"].clone();
    let page = build_bundle(Arc::default()).page;
    assert_eq!(encoding(&page), "gzip");
    page.compress();
    assert_eq!(encoding(&page), "br");
}
