//! What the outlets say around the sums of an imported count, and that the verifier agrees with them.

use kit::country::stations;
use serde_json::json;
use tests::cluster::Cluster;

use super::{load, read, verify_site};

const SHARED: [&str; 3] = ["/ppwp/3101011001", "/layar/ppwp/3101011001", "/sisip/ppwp/3101011001"];

async fn amend(cluster: &Cluster, words: &str) {
    cluster.rakit_json(&words.split(' ').collect::<Vec<_>>()).await.expect_code(0);
}

async fn verify(cluster: &Cluster, forms: usize) {
    cluster.signed_by_all(forms).await;
    verify_site(cluster, &cluster.nodes()[0].public).await.expect_code(0);
}

#[tokio::test]
async fn outlets_name_held_forms_bases_and_notices() {
    let (cluster, codes) = (Cluster::with_register().await, stations());
    let cells = ["120,60,15,,,", "120,60,15,195,5,200", "0,0,0,,,"];
    let rows: Vec<String> = codes.iter().zip(cells).map(|(code, cells)| format!("{code},{cells}")).collect();
    let table = format!(
        "kode_tps,suara_p1,suara_p2,suara_p3,suara_sah,suara_tidak_sah,suara_total\n{}\n",
        rows.join("\n")
    );
    load(&cluster, "tallies", &table, &[]).await.expect_code(0);

    let results = read(&cluster, "results/ppwp/3101011001").await;
    assert_eq!(["reported", "counted", "held"].map(|key| &results["progress"][key]), [3, 2, 1]);
    assert_eq!(
        results["totals"]["forms"],
        json!({"valid": 1, "invalid": 1, "total": 1, "registered": 0, "turnout": 0})
    );
    for path in SHARED {
        cluster.shows(0, path, "% TPS masuk (1 ditahan).").await;
    }
    for (path, text) in [
        ("/", "<dt>Suara sah</dt><dd>195 <small class=\"basis\">dari 1 formulir</small></dd>"),
        ("/", "<dt>Pengguna hak pilih</dt><dd>\u{2013}</dd>"),
        ("/pemilu/hhcw/ppwp.json", r#""progres":2}"#),
        ("/api/v1/exports/ppwp/31.cdf.json", r#""BallotCounts":[]"#),
    ] {
        cluster.shows(0, path, text).await;
    }
    verify(&cluster, 3).await;

    amend(&cluster, "contests disqualify ppwp --number 2 --reason wafat").await;
    for path in SHARED {
        let page = cluster.shows(0, path, "Dibatalkan; di formulir 120 suara").await;
        assert!(page.contains("bukan hasil resmi"), "{path}: {page}");
    }
    verify(&cluster, 3).await;

    amend(&cluster, "contests retire ppwp --reason putusan").await;
    let files = ["results/ppwp/0", "exports/ppwp/0.json", "exports/ppwp/0.cdf.json", "exports/ppwp/0.csv"];
    for path in files.into_iter().chain([format!("stations/{}/ppwp", codes[0]).as_str()]) {
        cluster.shows(0, &format!("/api/v1/{path}"), "Pemilihan ini sudah ditutup.").await;
    }
}
