//! The public listener: results, pages, caching, and refusal of writes.

use kit::country::{CONTEST, stations};
use reqwest::Method;
use tests::client::{get_until_ok, send};
use tests::cluster::Cluster;
use tests::wait;

#[tokio::test]
async fn every_node_serves_results_and_pages() {
    let (cluster, officer) = Cluster::with_admin().await;
    let index = officer.report(&stations()[0], [90, 50, 30], 4).await;

    for path in
        ["0", "31", "3101", "310101", "3101011001"].map(|code| format!("/api/v1/results/{CONTEST}/{code}"))
    {
        for answer in cluster.everywhere(&path, index).await {
            assert_eq!(answer["totals"]["votes"]["100025"], 90, "{path}: {answer}");
            assert_eq!(answer["totals"]["invalid"], 4, "{path}: {answer}");
            assert!(answer["as_of"]["index"].as_u64().unwrap() <= index, "{path}: {answer}");
        }
    }
    let village = &cluster.everywhere(&format!("/api/v1/results/{CONTEST}/3101011001"), index).await[1];
    let rows = village["children"].as_array().unwrap();
    assert_eq!(rows.len(), 40, "{village}");
    assert_eq!((rows[0]["state"].as_str(), rows[1]["state"].as_str()), (Some("reported"), Some("absent")));
    assert!(rows[1]["totals"].is_null(), "a station that did not report contributes nothing: {}", rows[1]);

    for node in 0..3 {
        let page = wait::until("a page with the votes", async || {
            let page = cluster.public(node, &format!("/{CONTEST}/0")).await;
            (page.status == 200 && page.text.contains("90")).then_some(page)
        })
        .await;
        assert!(page.header("content-type").starts_with("text/html"), "{page:?}");
        assert!(page.text.contains("lang=\"id\"") && page.text.contains("PASANGAN 1"), "{}", page.text);
        assert!(page.text.contains(&format!("/{CONTEST}/31")), "the page leads down: {}", page.text);
        let station = cluster.public(node, &format!("/tps/{}", stations()[0])).await;
        assert_eq!(station.status, 200, "{station:?}");
    }
}

#[tokio::test]
async fn responses_report_their_age_and_are_cacheable() {
    let cluster = Cluster::with_register().await;
    let path = format!("/api/v1/results/{CONTEST}/31");
    let mut tags = Vec::new();
    for node in 0..3 {
        let url = format!("{}{path}", cluster.nodes()[node].public);
        let answer = get_until_ok(cluster.http(), &url).await;
        for header in ["rakit-node", "rakit-index", "rakit-leader-age-ms", "request-id", "etag"] {
            assert!(!answer.header(header).is_empty(), "{header} is missing: {answer:?}");
        }
        assert_eq!(answer.header("access-control-allow-origin"), "*");
        let tag = answer.header("etag").to_owned();
        let again = send(cluster.http().get(&url).header("If-None-Match", &tag)).await.unwrap();
        assert_eq!((again.status, again.text.as_str()), (304, ""), "{again:?}");
        let head = send(cluster.http().head(&url)).await.unwrap();
        assert_eq!(
            (head.status, head.header("etag"), head.text.as_str()),
            (200, tag.as_str(), ""),
            "{head:?}"
        );
        tags.push(tag);
    }
    assert!(tags.iter().all(|tag| *tag == tags[0]), "one content, one tag, on every node: {tags:?}");
}

#[tokio::test]
async fn public_listener_refuses_writes() {
    let cluster = Cluster::with_register().await;
    let base = &cluster.nodes()[0].public;
    for path in
        [format!("/api/v1/tallies/{CONTEST}/{}", stations()[0]), "/api/v1/session".to_owned(), "/".to_owned()]
    {
        for method in [Method::POST, Method::PUT, Method::DELETE, Method::PATCH] {
            let answer = send(cluster.http().request(method.clone(), format!("{base}{path}")).body("{}"))
                .await
                .unwrap();
            assert_eq!(answer.status, 405, "{method} {path}: {answer:?}");
        }
    }
    for (path, status) in [
        ("/api/v1/results/ppwp/99999".to_owned(), 404),
        ("/api/v1/results/tidak-ada/0".to_owned(), 404),
        ("/api/v1/stations/3101011001999".to_owned(), 404),
        (format!("/api/v1/results/{CONTEST}/0?consistency=baru"), 400),
        (format!("/api/v1/results/{CONTEST}/0?min_index=x"), 400),
        (format!("/api/v1/results/{CONTEST}/0?sesuatu=1"), 200),
    ] {
        assert_eq!(cluster.public(0, &path).await.status, status, "{path}");
    }
}

#[tokio::test]
async fn public_pages_never_render_on_officer_threads() {
    let cluster = Cluster::with_register().await;
    let used_us = |name: &str| -> u64 {
        let threads = tests::process::threads_cpu_us(cluster.pid(0).unwrap());
        threads.iter().filter(|(thread, _)| thread == name).map(|(_, us)| us).sum()
    };
    let before = ["officer", "readers"].map(used_us);
    for _ in 0..30 {
        let picture = format!("{}/gambar/{CONTEST}/0.png", cluster.nodes()[0].officer);
        send(cluster.http().get(picture)).await.unwrap().expect_status(200);
    }
    let (officer, readers) = (used_us("officer") - before[0], used_us("readers") - before[1]);
    assert!(officer < readers, "microseconds: {officer} of officers, {readers} of readers");
}
