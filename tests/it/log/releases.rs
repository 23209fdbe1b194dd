//! A site and a verifier of different releases: what the verifier does not know is a notice, never a fault and never
//! verified.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kit::command::{CommandOutput, rakit};
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::files::text;
use tests::program::{path_of, run};
use tests::releases;

use super::sample_site::{NATION, SampleSite, add};
use super::verify_fixture::{FileServer, Tampered};

const HTML: &str = "ppwp/0/index.html";
const WITHDRAWAL: u8 = 8;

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
    let (level, program) = (releases::newest().level, releases::newest().program());
    let cluster = Cluster::create(&std::env::temp_dir(), 1, Vec::new(), Some(level)).await;
    cluster.ready(0).await;
    let verify = async |site: &SampleSite| {
        let words = ["verify", "results", text(&site.version), "--json", "--keys", text(&site.keys)];
        run(&mut rakit(&program, words)).await.json()
    };
    let site = SampleSite::on(cluster).await;
    let report = verify(&site).await;
    assert_eq!(report["faults"], json!([]), "see `PAGE_LAYOUT` in api/contract/src/layout.rs");
    assert_eq!(report["difference_count"], 0);
    assert_eq!(witness(&site, &program).await.expect_code(0).json()["outcome"], "cosigned");

    // At the newest level, a partial count names no deciding rule. The changelog has verifiers upgraded before that.
    let report = verify(&SampleSite::start().await).await;
    for fault in report["faults"].as_array().unwrap() {
        let text = fault["text"].as_str().unwrap();
        assert!(text.contains("part garis shows \"\" in place of \"Menang satu putaran"), "{text}");
    }
    assert_eq!(report["difference_count"], 0);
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

#[tokio::test]
async fn unknown_entry_is_a_notice_and_hides_no_other_fault() {
    let site = SampleSite::start().await;
    let (source, program) = (text(&site.version), path_of("rakit"));
    let first_fault =
        async || site.verify(source, &[]).await.expect_code(3).json()["faults"][0]["kind"].take();
    // The sums are wrong without the withdrawal, so a verifier that only skipped it would report false faults.
    let mut entries = site.entries();
    entries.iter_mut().find(|entry| entry[1] == WITHDRAWAL).unwrap()[1] = 200;
    let unsigned = site.put_entries(&entries);
    assert_eq!(first_fault().await, "tile");
    drop(unsigned);

    let _newer = site.put_signed(&entries);
    for flags in [&[][..], &["--strict"]] {
        let output = site.verify(source, flags).await.expect_code(5);
        assert!(output.stderr.contains("use a newer rakit"), "{output:?}");
        assert_eq!(output.json()["verified"], false);
        assert_eq!(kinds(&output.json()), json!([[], ["unknown-entry"]]));
    }
    let round = witness(&site, &program).await.expect_code(5).json();
    assert_eq!((&round["outcome"], kinds(&round)), (&json!("refused"), json!([[], ["unknown-entry"]])));
    let listed = site.cluster.rakit_json(&["witnesses", "list"]).await.json();
    assert_eq!(listed["witnesses"][0].get("size"), Some(&Value::Null));

    let form =
        Tampered::bytes(site.version.join("log/forms/000.p/15"), |bytes| *bytes.last_mut().unwrap() ^= 1);
    assert_eq!(first_fault().await, "form", "a form after the unknown entry");
    drop(form);
    let page =
        site.edit("api/v1/results/pdpr-3205/0/index.json", |page| add(&mut page["totals"]["valid"], 1));
    let report = site.verify(source, &[]).await.expect_code(3).json();
    assert_eq!(report["difference_count"], 1, "a page before the unknown entry");
    drop(page);
    entries.last_mut().unwrap()[2] = 200;
    let _malformed = site.put_signed(&entries);
    assert_eq!(first_fault().await, "tile", "an entry of a known kind with an impossible state");
}

#[tokio::test]
async fn receipt_of_an_unknown_entry_is_not_proven() {
    let site = SampleSite::start().await;
    let known = site.entries().remove(0);
    let unknown = [&[1, 200], &known[2..]].concat();
    for (shown, signed, code) in [(&known, &known, 0), (&unknown, &unknown, 5), (&unknown, &known, 3)] {
        let note = site.signed("log/checkpoint", std::slice::from_ref(signed));
        let proof = format!("c2sp.org/tlog-proof@v1\nextra {}\nindex 0\n\n{note}", STANDARD.encode(shown));
        let file = site.cluster.write("bukti.txt", &proof);
        let output = tests::program::rakit(["verify", "receipt", &file, "--keys", text(&site.keys)]).await;
        assert_eq!(output.expect_code(code).stdout.contains("PROVEN"), code == 0);
    }
}
