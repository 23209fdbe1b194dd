//! Importing tables with faulty forms: the output names every refused row, and the row can be corrected and loaded
//! again.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::files::write_bytes;

use super::{counts, load, read, run};

const HEADER: &str = "kode_tps;suara_p1;suara_p2;suara_p3\n";

async fn votes(cluster: &Cluster) -> Value {
    read(cluster, "results/ppwp/0").await["totals"]["votes"]["100025"].take()
}

#[tokio::test]
async fn file_with_one_malformed_line_imports_nothing() {
    let cluster = Cluster::single_with_register().await;
    let sound = format!("{HEADER}3101011001001;10;5;1\n");
    for (last, words) in [
        ("3101011001002;\"10;5;1\n3101011001003;1;1;1", "quote"),
        ("3101011001002;10;5", "cut off"),
        ("3101011001001;11;5;1", "line 2 already"),
        ("3,10E+12;10;5;1", "rounded"),
        ("Kode TPS;suara_p2;suara_p1;suara_p3\n3101011001002;5;10;1", "other columns"),
        ("TPS;Paslon 2;Paslon 1;Paslon 3\n3101011001002;5;10;1", "another table"),
    ] {
        let ended = load(&cluster, "tallies", &format!("{sound}{last}\n"), &[]).await.expect_code(2);
        assert!(ended.stderr.contains("line 3") && ended.stderr.contains(words), "{}", ended.stderr);
        assert_eq!(votes(&cluster).await, 0);
    }
    let joined = format!("{sound}kode_tps;suara_p2;suara_p1;suara_p3\n");
    load(&cluster, "tallies", &joined, &["--partial"]).await.expect_code(2);
    assert_eq!(votes(&cluster).await, 0);
    let ended = load(&cluster, "tallies", &format!("{sound}3101011001002;10;5\n"), &["--partial"]).await;
    assert_eq!(counts(&ended.expect_code(1).json()), [2, 0, 1, 0, 0, 0, 1]);
    assert_eq!(votes(&cluster).await, 10);
}

#[tokio::test]
async fn rejected_rows_can_be_corrected_and_imported_again() {
    let cluster = Cluster::single_with_register().await;
    let text = format!(
        "Hasil\n\n{HEADER}3101011001001;10;5;1\n3101011001777;20;5;1\n3101011001003;4O;5;1\nJumlah;70;15;3\n"
    );
    let summary = load(&cluster, "tallies", &text, &[]).await.expect_code(1).json();
    let named = |reject: &Value| json!([reject["line"], reject["key"], reject["column"], reject["value"]]);
    let named: Vec<Value> = summary["rejects"].as_array().unwrap().iter().map(named).collect();
    assert_eq!(
        json!(named),
        json!([[5, "3101011001777", "kode_tps", "3101011001777"], [6, "3101011001003", "suara_p1", "4O"]])
    );
    let rejects = std::fs::read_to_string(summary["rejects_file"].as_str().unwrap()).unwrap();
    let corrected = rejects.replace("1001.777", "1001.002").replace(";4O;", ";40;");
    assert_eq!(load(&cluster, "tallies", &corrected, &[]).await.expect_code(0).json()["accepted"], 2);
    assert_eq!(votes(&cluster).await, 70);
}

#[tokio::test]
async fn reimport_changes_stored_forms_only_with_the_corrections_flag() {
    let cluster = Cluster::single_with_register().await;
    let day = |votes: u32| format!("{HEADER}3101011001001;{votes};5;1\n3101011001002;20;5;1\n");
    let change = json!([{ "key": "3101011001001", "column": "suara_p1", "stored": "91", "new": "41" }]);
    assert_eq!(
        load(&cluster, "tallies", &day(91), &["--dry-run"]).await.expect_code(0).json()["accepted"],
        2
    );
    assert_eq!(votes(&cluster).await, 0);
    load(&cluster, "tallies", &day(91), &[]).await.expect_code(0);
    let refused = load(&cluster, "tallies", &day(41), &[]).await.expect_code(1).json();
    assert_eq!(refused["rejects"][0]["differences"], change);
    let preview =
        load(&cluster, "tallies", &day(41), &["--corrections", "--dry-run"]).await.expect_code(0).json();
    assert_eq!((&preview["changes"], votes(&cluster).await), (&change, json!(111)));
    // Change a number back and forth. When an earlier file is imported again, its form must be stored again; the import
    // must not just replay the earlier receipt.
    for (first, corrected) in [(41, 1), (41, 0), (91, 1), (41, 1)] {
        let ended =
            load(&cluster, "tallies", &day(first), &["--corrections", "--reason", "salah baca"]).await;
        assert_eq!(ended.expect_code(0).json()["corrected"], corrected);
        assert_eq!(votes(&cluster).await, first + 20);
    }
    assert_eq!(read(&cluster, "stations/3101011001001/ppwp").await["revision"], 4);
}

#[tokio::test]
async fn exports_load_into_an_empty_cluster_with_the_same_sums() {
    let source = Cluster::single_with_register().await;
    load(&source, "stations", "code,name,registered\n3101011001001,=Balai; RW 1,250\n", &[])
        .await
        .expect_code(0);
    load(&source, "tallies", &super::table(), &["--confirm"]).await.expect_code(1);
    let reason = json!({ "reason": "sesuai foto" });
    source.admin(0).await.step("3101011001005", "releases", &reason).await.expect_status(200);
    let download = async |path: &str| {
        let answer =
            source.http().get(format!("{}/api/v1/{path}", source.nodes()[0].public)).send().await.unwrap();
        let file = source.folder().join(path.replace('/', "-"));
        let bytes = answer.error_for_status().unwrap().bytes().await.unwrap();
        write_bytes(&file, &bytes);
        file
    };
    for ending in ["csv", "xlsx", "json", "people.csv", "people.xlsx"] {
        let copy = Cluster::single().await;
        run(&copy, "stations", &download("exports/ppwp/0.stations.csv").await, &[]).await.expect_code(0);
        run(&copy, "contests", &download("contests").await, &[]).await.expect_code(0);
        let forms = download(&format!("exports/ppwp/0.{ending}")).await;
        let summary = run(&copy, "tallies", &forms, &["--confirm"]).await.expect_code(1).json();
        assert_eq!(summary["by_code"], json!({ "held-at-source": 1 }), "{ending}");
        for (path, part) in
            [("results/ppwp/0", "totals"), ("regions/3101011001", "children"), ("regions/0", "children")]
        {
            assert_eq!(read(&copy, path).await[part], read(&source, path).await[part], "{ending}: {path}");
        }
    }
}

#[tokio::test]
async fn reimport_refuses_rows_whose_form_was_corrected_or_withdrawn() {
    let cluster = Cluster::single_with_register().await;
    let rows = "3101011001001;91;5;1;a\n3101011001002;20;5;1;b\n3101011001003;30;5;1;c\n";
    let first = format!("{};catatan\n{rows}", HEADER.trim_end());
    let loaded = load(&cluster, "tallies", &first, &[]).await.expect_code(0).json();
    assert!(loaded["notes"][0].as_str().unwrap().ends_with("columns that are not read: catatan"), "{loaded}");
    load(&cluster, "tallies", &first.replace(";91;", ";41;"), &["--corrections"]).await.expect_code(0);
    cluster.rakit(&["stations", "withdraw", "3101011001002", "--reason", "uji"]).await.expect_code(0);
    let again = load(&cluster, "tallies", &first, &[]).await.expect_code(1).json();
    assert_eq!((&again["unchanged"], &again["refused"]), (&json!(1), &json!(2)), "{again}");
    assert!(again["rejects"].to_string().contains("differs from the stored revision 2"), "{again}");
    // The form in `second` is already stored, so importing it writes nothing. After the stored form is corrected,
    // importing `second` again is refused.
    let second = format!("{HEADER}3101011001001;41;5;1\n");
    assert_eq!(load(&cluster, "tallies", &second, &[]).await.expect_code(0).json()["unchanged"], 1);
    load(&cluster, "tallies", &second.replace(";41;", ";44;"), &["--corrections"]).await.expect_code(0);
    assert_eq!(load(&cluster, "tallies", &second, &[]).await.expect_code(1).json()["refused"], 1);
}

#[tokio::test]
async fn export_of_another_contest_or_a_rehearsal_loads_only_when_allowed() {
    let cluster = Cluster::single_with_register().await;
    let export = |contest: &str, rehearsal: bool| {
        let form = json!({"votes": {"100025": 10, "100026": 5, "100027": 1}});
        json!({"contest": contest, "as_of": {"rehearsal": rehearsal}, "stations": [{"station": "3101011001001", "form": form}]})
            .to_string()
    };
    for (text, flags, cure) in [
        (export("pdpr-3101", false), &[][..], "--allow other-contest"),
        (
            format!("{};state;contest\n3101011001001;10;5;1;reported;pdpr\n", HEADER.trim_end()),
            &[],
            "--allow other-contest",
        ),
        (export("ppwp", true), &[], "--allow rehearsal"),
        (export("pdpr-3101", true), &["--allow", "other-contest"], "--allow rehearsal"),
    ] {
        let refused = load(&cluster, "tallies", &text, flags).await.expect_code(2);
        assert!(refused.stderr.contains(cure), "{refused:?}");
    }
    let garbled = format!("{};count_kind\n3101011001001;10;5;1;latihn\n", HEADER.trim_end());
    assert_eq!(load(&cluster, "tallies", &garbled, &[]).await.expect_code(1).json()["refused"], 1);
    assert_eq!(votes(&cluster).await, 0);
    let flags = ["--allow", "other-contest,rehearsal"];
    load(&cluster, "tallies", &export("pdpr-3101", true), &flags).await.expect_code(0);
    assert_eq!(votes(&cluster).await, 10);
}

#[tokio::test]
async fn nist_report_of_a_rehearsal_is_marked_as_a_test() {
    let cluster = Cluster::single_with_register().await;
    let path = "exports/ppwp/0.cdf.json";
    assert_eq!(read(&cluster, path).await["IsTest"], Value::Null);
    cluster.rakit(&["rehearsal", "begin", "--reason", "gladi"]).await.expect_code(0);
    assert_eq!(read(&cluster, path).await["IsTest"], true);
}
