//! The candidates who would hold the seats of a council and of the DPD.

use std::fmt::Write as _;

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::program::{rakit, write_file};

use super::{BANDUNG, example, load, report};

/// For each list of the first constituency: its party, the keys of the elected and the tied, and why seats are open.
async fn holders(cluster: &Cluster, place: &str) -> Value {
    let path = format!("/api/v1/seats/{place}?consistency=linearizable");
    let page = cluster.public(0, &path).await.expect_status(200).json();
    let keys = |list: &Value| -> Value {
        list.as_array().unwrap().iter().map(|one| one["option"].clone()).collect()
    };
    let lists = page["constituencies"][0]["holders"].as_array().unwrap().iter();
    lists
        .map(|list| json!([list["party"], keys(&list["elected"]), keys(&list["tied"]), list["open"]]))
        .collect()
}

async fn disqualify(cluster: &Cluster, contest: &str, option: &str) {
    let words = ["contests", "disqualify", contest, "--option", option, "--reason", "SK"];
    cluster.rakit_json(&words).await.expect_code(0);
}

#[tokio::test]
async fn seats_name_their_holders_and_explain_each_open_seat() {
    let cluster = Cluster::single().await;
    let mut list = "kode_dapil,partai,nomor_urut,nama\n3201,2,1,Pinisi <b>\n".to_owned();
    for number in 1..=6 {
        writeln!(list, "3201,1,{number},Melati {number}\n32,,{number},Senator {number}").unwrap();
    }
    list.push_str("3205,1,1,Citra\n320001,1,1,Hadi\n327301,1,1,Indah\n");
    load(&cluster, &cluster.write("calon.csv", &list), &example("partai.csv")).await;
    cluster.rakit_json(&["import", "seats", &example("dapil.csv")]).await.expect_code(0);
    assert_eq!(holders(&cluster, "pdpr/0").await, json!([]));
    assert_eq!(holders(&cluster, "pdpd/32").await, json!([[null, [], [], "no_votes"]]));

    // Of seven seats, 120 votes win four and 80 votes win three.
    let votes = json!({"1": 10, "1-1": 5, "1-2": 40, "1-3": 30, "1-4": 10,
                       "1-5": 15, "1-6": 10, "2": 70, "2-1": 10, "3": 0});
    assert_eq!(report(&cluster, "pdpr-3201", BANDUNG, votes).await, 201);
    let votes = json!({"1": 10, "2": 50, "3": 40, "4": 30, "5": 10, "6": 60});
    assert_eq!(report(&cluster, "pdpd-32", BANDUNG, votes).await, 201);
    let too_short = json!(["2", ["2-1"], [], "no_candidates"]);
    let tied = json!(["1", ["1-2", "1-3", "1-5"], ["1-4", "1-6"], "tie"]);
    assert_eq!(holders(&cluster, "pdpr/0").await, json!([tied, too_short]));
    for place in ["pdpd/32", "pdpd/0"] {
        assert_eq!(holders(&cluster, place).await, json!([[null, ["6", "2", "3", "4"], [], null]]));
    }
    cluster.public(0, "/api/v1/seats/pdpd/3273").await.expect_status(404);
    for (path, text) in [
        ("/kursi/pdpr/0", "<td>Melati 2<small>40 suara</small></td><td class=\"count\">120,00"),
        ("/kursi/pdpr/0", "1 kursi Partai Melati belum terisi: seri dengan 10 suara (Melati 4; Melati 6)"),
        ("/kursi/pdpr/0", "2 kursi Partai Pinisi belum terisi: calonnya lebih sedikit"),
        ("/kursi/pdpr/0", "Pinisi &#60;b&#62;"),
        ("/kursi/pdpd/32", "Senator 6</th>"),
        ("/pdpd-32/3273", "/kursi/pdpd/32"),
    ] {
        cluster.shows(0, path, text).await;
    }

    disqualify(&cluster, "pdpr-3201", "1-2").await;
    disqualify(&cluster, "pdpd-32", "6").await;
    let without_first = json!(["1", ["1-3", "1-5", "1-4", "1-6"], [], null]);
    assert_eq!(holders(&cluster, "pdpr/0").await, json!([without_first, too_short]));
    assert_eq!(holders(&cluster, "pdpd/32").await, json!([[null, ["2", "3", "4"], ["1", "5"], "tie"]]));
    cluster
        .shows(0, "/kursi/pdpd/32", "1 kursi belum terisi: seri dengan 10 suara (Senator 1; Senator 5)")
        .await;

    // The council's own page shows its seats, and the verifier recounts them.
    cluster.shows(0, "/pdpr/0", "Partai Melati <strong>4</strong>").await;
    cluster.signed_by_all(2).await;
    let site = cluster.folder().join("situs");
    let dir = site.display().to_string();
    cluster.rakit_json(&["publish", "--dir", &dir]).await.expect_code(0);
    assert!(site.join("current/kursi/pdpr/0/index.html").exists());
    rakit(["verify", "results", &dir, "--keys", &format!("{dir}/current/log/keys")]).await.expect_code(0);
    let file = site.join("current/pdpr/0/index.html");
    let forged = std::fs::read_to_string(&file).unwrap().replace("Melati <strong>4<", "Melati <strong>5<");
    write_file(&file, &forged);
    let verdict = rakit(["verify", "results", &dir]).await.expect_code(3);
    assert!(format!("{verdict:?}").contains("part kursi shows"), "{verdict:?}");
}

#[tokio::test]
async fn contest_with_only_party_totals_names_no_holders() {
    let cluster = Cluster::single().await;
    load(&cluster, &example("calon.csv"), &example("partai.csv")).await;
    let party = |(order, name): (u32, &str)| json!({"id": order.to_string(), "name": name, "order": order, "party": name});
    let options: Vec<Value> =
        (1..).zip(["Partai Melati", "Partai Pinisi", "Partai Tiga"]).map(party).collect();
    let contest = json!({"id": "pdpr-3201", "name": "DPR", "kind": "pdpr", "regions": ["3273", "3277"], "options": options});
    let file = cluster.write("contests.json", &json!({"contests": [contest]}).to_string());
    cluster
        .rakit_json(&["import", "contests", &file, "--corrections", "--reason", "SK"])
        .await
        .expect_code(0);
    cluster.rakit_json(&["import", "seats", &example("dapil.csv")]).await.expect_code(0);
    assert_eq!(report(&cluster, "pdpr-3201", BANDUNG, json!({"1": 120, "2": 80, "3": 0})).await, 201);
    assert_eq!(holders(&cluster, "pdpr/0").await, json!([]));
    let page = cluster.public(0, "/api/v1/seats/pdpr/0?consistency=linearizable").await.json();
    assert_eq!(page["constituencies"][0]["winners"].as_array().unwrap().len(), 7);
}
