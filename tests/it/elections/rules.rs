//! Pages name the rule that decides their contest, and the verifier accepts what they say.

use kit::country::regions_csv;
use serde_json::{Value, json};
use tests::cluster::Cluster;

use super::report;

const MET: &str = "memenuhi syarat";

fn contest(id: &str, kind: &str, region: &str, names: &[&str]) -> Value {
    let option = |(order, name): (u32, &&str)| json!({"id": order.to_string(), "name": name, "order": order, "color": null, "party": null});
    let options: Vec<Value> = (1..).zip(names).map(option).collect();
    json!({"id": id, "name": id, "kind": kind, "region": region, "regions": [region],
           "partial_forms": true, "photo_required": false, "options": options})
}

#[tokio::test]
async fn pages_name_the_deciding_rule_and_pass_verification() {
    let cluster = Cluster::single().await;
    let pairs = ["Ani", "Budi", "Cici"];
    let contests = json!([
        contest("pkwkp-31", "pkwkp", "31", &pairs),
        contest("pkwkp-32", "pkwkp", "32", &pairs),
        contest("pkwkk-3207", "pkwkk", "3207", &["Kotak Kosong", "Ani"]),
        contest("pdpd-31", "pdpd", "31", &["Ani, S.H.", "Budi", "Cici", "Dedi", "Eka"]),
    ]);
    let villages = [("3171011001", 1), ("3172011001", 1), ("3207011001", 1)];
    cluster.load_tables(&regions_csv(&villages), &json!({"contests": contests})).await;
    for (contest, station, votes) in [
        ("pkwkp-31", "3171011001001", json!({"1": 150, "2": 30, "3": 20})),
        ("pkwkp-31", "3172011001001", json!({"1": 53, "2": 100, "3": 48})),
        ("pkwkp-32", "3207011001001", json!({"1": 80, "2": 80, "3": 40})),
        ("pkwkk-3207", "3207011001001", json!({"1": 120, "2": 80})),
        ("pdpd-31", "3171011001001", json!({"1": 30, "2": 50, "3": 40, "4": 10, "5": 10})),
    ] {
        assert_eq!(report(&cluster, contest, station, votes).await, 201, "{contest}");
    }
    for (place, text) in [
        ("pkwkp-31/31", "Hasil sementara: Ani memenuhi syarat itu (3 suara di atas separuh)."),
        ("pkwkp-32/32", "Hasil sementara: suara terbanyak seri. Jika tetap seri"),
        ("pkwkk-3207/3207", "Melawan kotak kosong, calon tunggal perlu lebih dari 50% suara sah"),
        ("pkwkk-3207/3207", "Ani belum memenuhi syarat itu (20 suara di bawah separuh)."),
        ("pdpd-31/31", "kursi untuk Budi; Cici; Ani, S.H. 2 calon seri untuk 1 kursi"),
    ] {
        for outlet in ["", "/layar", "/sisip"] {
            cluster.shows(0, &format!("{outlet}/{place}"), text).await;
        }
    }
    let part = cluster.shows(0, "/pkwkp-31/3171", "75,00%").await;
    assert!(
        part.contains("hanya sebagian") && !part.contains(MET) && !part.contains("Garis tegak"),
        "{part}"
    );

    cluster.signed_by_all(5).await;
    let site = cluster.folder().join("situs").display().to_string();
    cluster.rakit_json(&["publish", "--dir", &site, "--depth", "village"]).await.expect_code(0);
    crate::import::verify_site(&cluster, &site).await.expect_code(0);
}
