//! Sirekap's files for the legislative ballots, in the formats that scrapers expected in 2024.

use serde_json::{Value, json};
use tests::wait;

use super::{BANDUNG, counted};

/// Each entry is a URL path, a JSON pointer into the response, and the expected value.
fn expectations() -> Vec<(String, &'static str, Value)> {
    let station =
        |election: &str| format!("/pemilu/hhcw/{election}/32/3273/327302/3273021001/{BANDUNG}.json");
    let sums = |total: u32, own: u32| json!({"jml_suara_total": total, "jml_suara_partai": own});
    let parties = json!({"1": 230, "2": 155, "3": 15});
    let regions = [
        ("/pemilu/partai.json", "/2/nama", json!("Partai Pinisi")),
        ("/pemilu/hhcw/pdpr.json", "/chart", parties.clone()),
        ("/pemilu/hhcw/pdpr/32.json", "/table/3273/1", json!(120)),
        ("/pemilu/hhcw/pdprdk/32/3273.json", "/progres", json!({"total": 3, "progres": 0})),
        ("/pemilu/hhcw/pdpd/32.json", "/chart/320001", json!(80)),
        ("/pemilu/caleg/dpd/32.json", "/320001/nama", json!("Gita Mahoni")),
        (
            "/wilayah/pemilu/pdpr/dapil_dpr.json",
            "/1",
            json!({"id": 3205, "kode": "3205", "nama": "JAWA BARAT V"}),
        ),
        ("/wilayah/pemilu/pdprdp/32.json", "/0/kode_dapil", json!("320001")),
        ("/wilayah/pemilu/pdprdk/32/3273.json", "/0/nama_dapil", json!("KOTA BANDUNG 1")),
        ("/pemilu/hhcd/pdpr/0.json", "/chart", parties),
        ("/pemilu/hhcd/pdpr/0.json", "/table/3205/1", json!(110)),
        ("/pemilu/hhcd/pdpr/3205.json", "/chart", json!({"1": 110, "2": 75, "3": 15, "persen": 50.0})),
        (
            "/pemilu/hhcd/pdpr/3205.json",
            "/table/1",
            json!({"32050001": 60, "32050002": 40, "jml_suara_total": 110, "jml_suara_partai": 10}),
        ),
        ("/pemilu/caleg/partai/3205.json", "/1/32050002/nama", json!("Dedi Gaharu")),
        ("/pemilu/hhcd/pdprdp/32.json", "/table/320001/status_progress", json!(false)),
        ("/pemilu/hhcd/pdprdk/32/3273/327301.json", "/table/1", sums(0, 0)),
    ];
    let stations = [
        (station("pdpr"), "/chart", json!({"1": sums(120, 20), "2": sums(80, 30), "3": sums(0, 0)})),
        (station("pdpr"), "/caleg", json!({"1": {"32010001": 100}, "2": {"32010003": 50}, "3": {}})),
        (station("pdpr"), "/kode_dapil", json!("3201")),
        (station("pdprdp"), "/chart", Value::Null),
        (station("pdpd"), "/chart", json!({"320000": 120, "320001": 80, "null": null})),
        // The file for a single constituency has the same format as the file for a standalone contest: votes are keyed
        // by option ID.
        (station("pdpr-3201"), "/chart/1-1", json!(100)),
    ];
    regions
        .into_iter()
        .map(|(path, pointer, value)| (path.to_owned(), pointer, value))
        .chain(stations)
        .collect()
}

#[tokio::test]
async fn live_and_published_json_include_parties_and_candidates() {
    let cluster = counted().await;
    for (path, pointer, value) in expectations() {
        wait::until(&format!("{value} at {pointer} of {path}"), async || {
            (cluster.public(0, &path).await.json().pointer(pointer) == Some(&value)).then_some(())
        })
        .await;
    }
    for path in [
        "/pemilu/hhcd/pdpr/9999.json",
        "/pemilu/hhcd/pdprdk/32/3201/327301.json",
        "/pemilu/caleg/dpd/3201.json",
    ] {
        cluster.public(0, path).await.expect_status(404);
    }
    let site = cluster.folder().join("situs");
    let words = ["publish", "--dir", site.to_str().unwrap(), "--depth", "station", "--sirekap"];
    assert_eq!(cluster.rakit_json(&words).await.expect_code(0).json()["whole"], true);
    for (path, pointer, value) in expectations() {
        let file = std::fs::read(site.join("current").join(&path[1..])).expect(&path);
        assert_eq!(serde_json::from_slice::<Value>(&file).unwrap().pointer(pointer), Some(&value), "{path}");
    }
}
