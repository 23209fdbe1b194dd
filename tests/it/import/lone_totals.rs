//! Files that give the voter list, or the voters who voted, only as a total.

use kit::country::stations;
use kit::form;
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::files::write_bytes;

use super::{load, read, run, verify_site};

const HEADER: &str =
    "kode_tps,dpt_j,pengguna_total_j,votes.100025,votes.100026,votes.100027,suara_sah,suara_tidak_sah";

/// The first station has both totals. The second has the voter list, and only votes to show who voted.
fn table() -> String {
    let stations = stations();
    format!("{HEADER}\n{},280,185,100,50,30,180,5\n{},200,,70,50,26,146,4\n", stations[0], stations[1])
}

async fn station(cluster: &Cluster, place: usize) -> Value {
    read(cluster, &format!("stations/{}/ppwp", stations()[place])).await
}

/// The voter list and the turnout of a station's form: each part, then its lone total.
async fn voters(cluster: &Cluster, place: usize) -> Value {
    let form = &station(cluster, place).await["form"];
    json!(["registered", "registered_total", "turnout", "turnout_total"].map(|key| &form[key]))
}

/// A cluster with the forms of [`table`], and a whole form with 100 of 250 voters.
async fn loaded() -> Cluster {
    let cluster = Cluster::single_with_register().await;
    let summary = load(&cluster, "tallies", &table(), &[]).await.expect_code(0).json();
    assert_eq!(summary["accepted"], 2, "{summary}");
    cluster.admin(0).await.report(&stations()[2], [50, 30, 15], 5).await;
    cluster
}

#[tokio::test]
async fn lone_totals_give_a_turnout_that_the_verifier_confirms() {
    let cluster = loaded().await;
    assert_eq!(voters(&cluster, 0).await, json!([null, 280, null, 185]));
    assert_eq!(voters(&cluster, 1).await, json!([null, 200, null, null]));
    for place in 0..2 {
        assert_eq!(station(&cluster, place).await["flags"], json!([]));
    }
    let whole = station(&cluster, 2).await;
    assert_eq!(whole["form"], form::of_votes([50, 30, 15], 5), "a whole form has no new key");
    let totals = &read(&cluster, "results/ppwp/0").await["totals"];
    assert_eq!([&totals["registered"], &totals["turnout"]], [730, 285]);

    // 185 + 150 + 100 of 730 voters.
    cluster.shows(0, "/ppwp/0", "59,59%").await;
    let cells =
        |total| ["\u{2013}", "\u{2013}", total].map(|cell| format!("<td class=\"count\">{cell}</td>"));
    let page = cluster.shows(0, &format!("/tps/{}/ppwp", stations()[0]), &cells("280").concat()).await;
    assert!(page.contains(&cells("185").concat()), "{page}");
    let code = &stations()[0];
    let folders = [2, 4, 6, 10].map(|length| &code[..length]).join("/");
    let sirekap = cluster.public(0, &format!("/pemilu/hhcw/ppwp/{folders}/{code}.json")).await.json();
    assert_eq!([&sirekap["status_suara"], &sirekap["administrasi"]], [&json!(true), &Value::Null]);

    cluster.signed_by_all(3).await;
    let report = verify_site(&cluster, &cluster.nodes()[0].public).await;
    assert_eq!(report.expect_code(0).json()["forms"], 3);
}

#[tokio::test]
async fn exports_with_lone_totals_load_back_with_the_same_digests() {
    let source = loaded().await;
    source.shows(0, "/api/v1/exports/ppwp/0.csv", ",50,30,15,").await;
    for ending in ["csv", "xlsx", "json", "people.csv", "people.xlsx"] {
        let url = format!("{}/api/v1/exports/ppwp/0.{ending}", source.nodes()[0].public);
        let answer = source.http().get(url).send().await.unwrap().error_for_status().unwrap();
        let file = source.folder().join(format!("export.{ending}"));
        write_bytes(&file, &answer.bytes().await.unwrap());
        let copy = Cluster::single_with_register().await;
        run(&copy, "tallies", &file, &[]).await.expect_code(0);
        for place in 0..3 {
            let [loaded, exported] = [station(&copy, place).await, station(&source, place).await];
            assert!(exported["history"][0]["digest"].is_string(), "{exported}");
            assert_eq!(
                loaded["history"][0]["digest"], exported["history"][0]["digest"],
                "{ending}: {loaded}"
            );
        }
    }
}

#[tokio::test]
async fn mapped_total_keeps_stored_men_and_women_only_if_it_agrees() {
    let cluster = loaded().await;
    let columns = "station = \"TPS\"\n[columns]\ndpt_j = \"Pemilih\"\n\
        \"votes.100025\" = \"A\"\n\"votes.100026\" = \"B\"\n\"votes.100027\" = \"C\"\n";
    let mapping = cluster.write("columns.toml", columns);
    let import = async |voters: u32, more: &[&str]| {
        let table = format!("TPS;Pemilih;A;B;C\n{};{voters};50;30;15\n", stations()[2]);
        load(&cluster, "tallies", &table, &[&["--columns", mapping.as_str()], more].concat()).await
    };
    assert_eq!(import(250, &[]).await.expect_code(0).json()["unchanged"], 1);
    let refused = import(251, &[]).await.expect_code(1);
    assert!(format!("{refused:?}").contains("Pemilih 250 -> 251"), "{refused:?}");
    import(251, &["--corrections"]).await.expect_code(0);
    let turnout = form::of_votes([50, 30, 15], 5)["turnout"].take();
    assert_eq!(voters(&cluster, 2).await, json!([null, 251, turnout, null]));
}

#[tokio::test]
async fn lone_total_beside_its_part_is_refused() {
    let cluster = Cluster::single_with_register().await;
    let admin = cluster.admin(0).await;
    for key in ["registered_total", "turnout_total"] {
        let mut both = form::of_votes([50, 30, 15], 5);
        both[key] = json!(250);
        let answer = admin.put(&stations()[0], 0, &form::body(&both)).await;
        assert_eq!(answer.json()["errors"][0]["pointer"], format!("/form/{key}"), "{}", answer.text);
    }
    assert_eq!(station(&cluster, 0).await["form"], Value::Null);
}
