//! A site and a verifier of different releases: what the verifier does not know is a notice, never a fault and never
//! verified.

use kit::command::{CommandOutput, rakit};
use serde_json::{Value, json};
use tests::files::text;
use tests::program::{path_of, run};
use tests::releases;

use super::sample_site::{NATION, SampleSite};
use super::verify_fixture::FileServer;

const HTML: &str = "ppwp/0/index.html";

/// The kinds of a report's faults, and those of its notices.
fn kinds(report: &Value) -> Value {
    let kinds = |list| report[list].as_array().unwrap().iter().map(|one| &one["kind"]).collect::<Vec<_>>();
    json!(["faults", "notices"].map(kinds))
}

/// Runs one round of a witness that is registered with the site's cluster, against the published files.
async fn witness(site: &SampleSite, program: &std::path::Path) -> CommandOutput {
    let (cluster, server) = (&site.cluster, FileServer::start(&site.version).await);
    let state = cluster.folder().join("saksi.json");
    let witness = || rakit(program, ["witness", "--name", "kampus.example", "--state", text(&state)]);
    let key = run(witness().arg("--print-key")).await.expect_code(0).stdout;
    cluster.rakit(&["witnesses", "add", key.trim()]).await.expect_code(0);
    let officer = ["--officer", &cluster.nodes()[0].officer, "--ca", text(cluster.authority_path())];
    run(witness().args(["--json", "--once", "--url", &server.url]).args(officer)).await
}

#[tokio::test]
#[ignore = "needs an earlier release"]
async fn previous_release_finds_no_fault_in_todays_pages() {
    let (site, program) = (SampleSite::start().await, releases::newest().program());
    let words = ["verify", "results", text(&site.version), "--json", "--keys", text(&site.keys)];
    let report = run(&mut rakit(&program, words)).await.json();
    assert_eq!(report["faults"], json!([]), "see `PAGE_LAYOUT` in api/contract/src/layout.rs");
    assert_eq!(report["difference_count"], 0);
    assert_eq!(witness(&site, &program).await.expect_code(0).json()["outcome"], "cosigned");
}

#[tokio::test]
async fn unknown_layout_is_a_notice_and_hides_no_other_fault() {
    let site = SampleSite::start().await;
    let (source, program) = (text(&site.version), path_of("rakit"));
    let page = site.read(HTML).replace(" data-layout=\"", " data-layout=\"9").replace("</h1>", "</h1><hr>9");
    let _newer = site.put(HTML, Some(page.as_bytes()));
    for flags in [&[][..], &["--strict"]] {
        let output = site.verify(source, flags).await.expect_code(5);
        assert!(output.stderr.contains("use a newer rakit"), "{output:?}");
        assert_eq!(output.json()["verified"], false);
        assert_eq!(kinds(&output.json()), json!([[], ["unknown-layout"]]));
    }
    let round = witness(&site, &program).await.expect_code(0).json();
    assert_eq!((&round["outcome"], kinds(&round)), (&json!("cosigned"), json!([[], ["unknown-layout"]])));

    for (file, forged) in [(NATION, site.inflated()), ("ppwp/32/index.html", b"<html>".to_vec())] {
        let _forged = site.put(file, Some(&forged));
        site.verify(source, &[]).await.expect_code(3);
        witness(&site, &program).await.expect_code(3);
    }
}
