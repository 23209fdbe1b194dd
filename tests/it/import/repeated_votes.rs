//! When a station repeats its vote, all numbers on its form are replaced. Every page and export that shows the station
//! keeps labelling the form as a repeated vote.

use serde_json::{Value, json};
use tests::cluster::Cluster;

use super::{HEADER, load, read, row};

const STATION: &str = "3101011001001";
const VOTES: &str = "kode_tps,suara_p1,suara_p2,suara_p3";

#[tokio::test]
async fn revote_replaces_the_form_and_is_labelled_in_pages_and_exports() {
    let cluster = Cluster::single_with_register().await;
    let form = async || read(&cluster, &format!("stations/{STATION}/ppwp")).await;
    let first = format!("{HEADER}\n{}\n", row(STATION, [100, 60, 35], 195, 5));
    load(&cluster, "tallies", &first, &[]).await.expect_code(0);
    let repeated = format!("{VOTES},psu\n{STATION},50,40,28,Pemungutan Suara Ulang\n");
    load(&cluster, "tallies", &repeated, &[]).await.expect_code(1);
    for (spelling, ending) in
        [("Pemungutan Suara Ulang", "corrected"), ("ya", "unchanged"), ("psu", "unchanged")]
    {
        let text = repeated.replace("Pemungutan Suara Ulang", spelling);
        assert_eq!(
            load(&cluster, "tallies", &text, &["--corrections"]).await.expect_code(0).json()[ending],
            1
        );
    }
    assert_eq!(form().await["form"]["turnout"], Value::Null);
    let old = load(&cluster, "tallies", &first, &["--corrections"]).await.expect_code(1);
    assert!(old.stderr.contains("from before a repeated vote"), "{old:?}");
    let recount = repeated.replace("Pemungutan Suara Ulang", "HSU");
    for text in [&recount, &repeated] {
        let summary = load(&cluster, "tallies", text, &["--corrections"]).await.expect_code(0).json();
        assert_eq!(summary["changes"][0]["column"], "count_kind", "only the kind differs: {summary}");
    }
    let corrected = format!("{VOTES},psu\n{STATION},51,40,28,PSU\n");
    load(&cluster, "tallies", &corrected, &["--corrections", "--repeated-count", "correction"])
        .await
        .expect_code(0);
    let village = "31/3101/310101/3101011001";
    for (path, text) in [
        (format!("/api/v1/stations/{STATION}/ppwp"), r#""count_kind":"revote"}"#),
        (format!("/tps/{STATION}/ppwp"), "<strong>Pemungutan Suara Ulang.</strong>"),
        ("/ppwp/3101011001".to_owned(), "Pemungutan Suara Ulang"),
        (format!("/pemilu/hhcw/ppwp/{village}.json"), r#""psu":"Pemungutan Suara Ulang""#),
        (format!("/pemilu/hhcw/ppwp/{village}/{STATION}.json"), r#""psu":"Pemungutan Suara Ulang""#),
        ("/api/v1/exports/ppwp/0.csv".to_owned(), ",51,40,28,,,,ppwp,revote\r"),
        (
            "/api/v1/exports/ppwp/0.people.csv".to_owned(),
            ";ppwp;Pemungutan Suara Ulang;Hasil sementara, bukan hasil resmi.\r",
        ),
        ("/api/v1/exports/ppwp/0.json".to_owned(), r#""count_kind":"revote""#),
        ("/api/v1/exports/ppwp/3101011001.cdf.json".to_owned(), "TPS 001 (Pemungutan Suara Ulang)."),
    ] {
        cluster.shows(0, &path, text).await;
    }
    for ending in ["csv", "people.csv", "json"] {
        let export = cluster.public(0, &format!("/api/v1/exports/ppwp/0.{ending}")).await.text;
        let copy = Cluster::single_with_register().await;
        load(&copy, "tallies", &export, &[]).await.expect_code(0);
        assert_eq!(
            read(&copy, &format!("stations/{STATION}/ppwp")).await["count_kind"],
            "revote",
            "{ending}"
        );
    }
    let unmarked = json!({"form": form().await["form"], "reason": "salah pilih", "count_kind": "unmarked"});
    cluster.admin(0).await.put(STATION, 5, &unmarked).await.expect_status(200);
    assert_eq!(form().await["count_kind"], Value::Null);
}

#[tokio::test]
async fn revote_stands_against_older_files_and_changes_only_with_the_flag() {
    const OTHER: &str = "3101011001002";
    let cluster = Cluster::single_with_register().await;
    let import = async |rows: &str, repeated: &[&str]| {
        let flags = [&["--corrections"], repeated].concat();
        load(&cluster, "tallies", &format!("{VOTES},psu\n{rows}\n"), &flags).await
    };
    let stored = async |station: &str| {
        let page = read(&cluster, &format!("stations/{station}/ppwp")).await;
        let marks =
            page["history"].as_array().unwrap().iter().filter(|entry| entry["count_kind"] == "revote");
        (page["form"]["votes"]["100025"].as_u64().unwrap(), marks.count())
    };
    let (correction, new) = (["--repeated-count", "correction"], ["--repeated-count", "new"]);
    import(&format!("{STATION},100,50,20,"), &[]).await.expect_code(0);
    let export =
        cluster.shows(0, "/api/v1/exports/ppwp/0.csv", ",100,50,20,").await.replace(",100,50,", ",102,50,");
    import(&format!("{STATION},60,80,10,PSU\n{OTHER},60,80,10,PSU"), &[]).await.expect_code(0);
    for flags in [&[][..], &correction, &new] {
        let old = import(&format!("{STATION},101,50,20,\n{OTHER},100,50,20,"), flags).await.expect_code(1);
        assert!(old.json()["refused"] == 2 && old.stderr.contains("has no mark"), "{old:?}");
    }
    load(&cluster, "tallies", &export, &["--corrections"]).await.expect_code(1);
    assert_eq!([stored(STATION).await, stored(OTHER).await], [(60, 1); 2]);

    for (row, flags, code, expected) in [
        ("60,80,10,", &[][..], 0, (60, 1)),
        ("61,80,10,PSU", &[], 1, (60, 1)),
        ("61,80,10,HSU", &[], 1, (60, 1)),
        ("61,80,10,PSU", &correction, 0, (61, 1)),
        ("60,80,10,PSU", &[], 1, (61, 1)),
        ("60,80,10,PSU", &new, 1, (61, 1)),
        ("70,70,10,PSU", &new, 0, (70, 2)),
        ("70,70,10,PSU", &new, 0, (70, 2)),
        ("61,80,10,PSU", &[], 1, (70, 2)),
        ("61,80,10,PSU", &correction, 1, (70, 2)),
        ("61,80,10,PSU", &new, 1, (70, 2)),
    ] {
        import(&format!("{STATION},{row}"), flags).await.expect_code(code);
        assert_eq!(stored(STATION).await, expected, "{row} {flags:?}");
    }
}

#[tokio::test]
async fn duplicate_of_a_refused_row_is_not_counted_as_unchanged() {
    let cluster = Cluster::single_with_register().await;
    let rows = format!("{STATION},5,4,2\n3101011001777,5,4,2\n").repeat(2);
    let summary = load(&cluster, "tallies", &format!("{VOTES}\n{rows}"), &[]).await.expect_code(1).json();
    assert_eq!(super::counts(&summary), [4, 1, 1, 0, 0, 1, 1]);
}
