//! Rulings during the count: disqualifying a party or candidate, repeating a vote, and replacing a constituency.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::wait;

use super::{BANDUNG, counted, example};
use crate::import::verify_site;

async fn read(cluster: &Cluster, path: &str) -> Value {
    cluster.public(0, &format!("/api/v1/{path}?consistency=linearizable")).await.expect_status(200).json()
}

async fn seats(cluster: &Cluster) -> [u64; 3] {
    let page = read(cluster, "seats/pdpr/0").await;
    [0, 1, 2].map(|party| page["parties"][party]["seats"].as_u64().unwrap())
}

async fn run(cluster: &Cluster, words: &str, code: i32) -> kit::command::CommandOutput {
    cluster.rakit_json(&words.split(' ').collect::<Vec<_>>()).await.expect_code(code)
}

#[tokio::test]
async fn seat_estimate_changes_after_a_revote_and_a_disqualification() {
    let mut cluster = counted().await;
    cluster.rakit_json(&["import", "seats", &example("dapil.csv")]).await.expect_code(0);
    assert_eq!(seats(&cluster).await, [9, 7, 0]);

    let rows =
        format!("station,votes.1,votes.1-1,votes.2,votes.2-1,votes.3,psu\n{BANDUNG},20,30,30,80,40,ya\n");
    let rows = cluster.write("psu.csv", &rows);
    run(&cluster, &format!("import tallies {rows} --contest pdpr-3201 --corrections"), 0).await;
    // The result is the sum of two constituencies. In one, the parties win 2, 4 and 1 seats with 50, 110 and 40 votes.
    // In the other, they win 5, 3 and 1 seats with 110, 75 and 15 votes.
    assert_eq!(seats(&cluster).await, [7, 7, 2]);
    let disqualify = "contests disqualify pdpr --number 2 --region 0 --reason LADK";
    assert_eq!(run(&cluster, disqualify, 0).await.json()["changed"], 2);
    // Party 2 is disqualified, so parties 1 and 3 share the seats. They win 4 and 3 seats in one constituency (50 and
    // 40 votes), and 8 and 1 seats in the other (110 and 15 votes).
    assert_eq!(seats(&cluster).await, [12, 0, 4]);
    assert_eq!(read(&cluster, "seats/pdpr/0").await["votes_needed"], 9);
    let totals = read(&cluster, "results/pdpr/0").await["totals"].take();
    assert_eq!(totals["votes"], json!({"1": 160, "2": 185, "3": 55}));
    assert_eq!(totals["counted_votes"], json!({"1": 160, "2": 0, "3": 55}));
    cluster.kill(0).await;
    cluster.restart(0).await;
    for (path, text) in [
        ("/pdpr/0", "Nomor 2. Partai Pinisi dibatalkan di 2 dapil."),
        ("/pdpr/0", "74,42%"),
        ("/pdpr-3201/3273021001", "Pemungutan Suara Ulang"),
        ("/kursi/pdpr/0", "Dibatalkan; di formulir 185 suara"),
        ("/tren/pdpr/0", "74,42%"),
    ] {
        cluster.shows(0, path, text).await;
    }
    cluster.equal_state().await;
    cluster.signed_by_all(4).await;
    for node in cluster.nodes() {
        let report = verify_site(&cluster, &node.public).await.expect_code(0).json();
        assert_eq!(report["disqualified"], json!(["pdpr-3201/2", "pdpr-3205/2"]));
    }
    run(&cluster, &disqualify.replace("disqualify", "reinstate"), 0).await;
    assert_eq!(seats(&cluster).await, [7, 7, 2]);
}

#[tokio::test]
async fn disqualification_affects_only_its_own_constituency() {
    let cluster = counted().await;
    for (words, named) in [
        ("pdpr --number 2", "--region"),
        ("pdpr --number 2 --region 3273", "reaches beyond"),
        ("pdpr --number 1.1 --region 0", "but also"),
        ("pdpr-3205 --number 9", "not on the ballot"),
    ] {
        assert!(
            run(&cluster, &format!("contests disqualify {words} --reason x"), 2).await.stderr.contains(named)
        );
    }
    for words in ["pdpr-3205 --number 1.2", "pdpr-3205 --number 2", "pdpd-32 --option 1"] {
        run(&cluster, &format!("contests disqualify {words} --reason <b>SK</b>"), 0).await;
    }
    let counted =
        async |path: &str| read(&cluster, &format!("results/{path}")).await["totals"]["counted_votes"].take();
    assert_eq!(
        counted("pdpr-3205/0").await,
        json!({"1": 50, "1-1": 60, "1-2": 0, "2": 0, "3": 5, "3-1": 10})
    );
    assert_eq!(counted("pdpr/0").await, json!({"1": 230, "2": 80, "3": 15}));
    assert_eq!(counted("pdpr/3273").await, Value::Null);
    assert_eq!(counted("pdpd-32/32").await, json!({"1": 0, "2": 80}));
    for (path, text) in [
        ("/pdpr/0", "Sebagian dibatalkan; di formulir 155 suara"),
        (
            "/pdpr-3205/3201",
            "Dedi Gaharu dibatalkan. Suaranya dihitung untuk partainya. Alasan: &#60;b&#62;SK",
        ),
        ("/pdpr-3205/3201", "Status pilihan 1-2: semula aktif, sekarang dibatalkan"),
        ("/api/v1/exports/pdpd-32/32.cdf.json", r#""PostElectionStatus":"withdrawn""#),
    ] {
        cluster.shows(0, path, text).await;
    }
    let audit = cluster.admin(0).await.get("/api/v1/audit?limit=1000").await.text;
    assert!(audit.contains("options.1-2.status"), "{audit}");
    cluster.signed_by_all(3).await;
    let site = cluster.folder().join("situs").display().to_string();
    run(&cluster, &format!("publish --dir {site} --depth village"), 0).await;
    verify_site(&cluster, &site).await.expect_code(0);
    let list = cluster.public(0, "/api/v1/contests").await.text;
    let path = std::path::Path::new(&site).join("current/api/v1/results/pdpr/0");
    let page = [path.clone(), path.join("index.json"), path.with_extension("json")]
        .into_iter()
        .find(|path| path.is_file())
        .unwrap();
    let forged = std::fs::read_to_string(&page).unwrap().replace(r#""2":80"#, r#""2":155"#);
    tests::program::write_file(&page, &forged);
    assert!(verify_site(&cluster, &site).await.stdout.contains("counted_votes.2"));
    let refused = cluster.rakit_json(&["import", "contests", &cluster.write("semua.json", &list)]).await;
    assert!(refused.expect_code(1).stderr.contains("contests disqualify"));
}

#[tokio::test]
async fn seat_estimate_handles_replaced_and_retired_constituencies() {
    let cluster = counted().await;
    let table = std::fs::read_to_string(example("dapil.csv")).unwrap();
    let import = async |text: &str| {
        run(&cluster, &format!("import seats {}", cluster.write("kursi.csv", text)), 0).await
    };
    import(&format!("{table}Total,5,,36,\n")).await;
    run(&cluster, "contests disqualify pdpr-3205 --number 3 --reason LADK", 0).await;
    let mut successor = read(&cluster, "contests").await["contests"].take();
    successor.as_array_mut().unwrap().retain(|contest| contest["id"] == "pdpr-3205");
    successor[0]["id"] = "pdpr-3205-psu".into();
    let successor = cluster.write("psu.json", &successor.to_string());
    run(&cluster, &format!("contests replace pdpr-3205 {successor} --set-forms-aside --reason MK"), 0).await;
    assert_eq!(read(&cluster, "contests/pdpr-3205-psu").await["disqualified"][0]["reason"], "LADK");
    for text in [None, Some(table.clone()), Some(table.replace("3205", "3205-PSU"))] {
        if let Some(text) = text {
            import(&text).await;
        }
        let page = read(&cluster, "seats/pdpr/0").await;
        let part = &page["constituencies"][1];
        assert_eq!(
            [&part["contest"], &part["seats"], &page["missing"]],
            [&json!("pdpr-3205-psu"), &json!(9), &Value::Null]
        );
    }
    cluster.shows(0, "/wilayah/pemilu/pdpr/dapil_dpr.json", r#""kode":"3205-psu""#).await;
    cluster.shows(0, "/pemilu/caleg/partai/3205-psu.json", "Eka Kenari").await;
    cluster.shows(0, "/pemilu/hhcd/pdpr/3205-psu.json", "jml_suara_total").await;
    let retired = run(&cluster, "contests retire pdpr-3205-psu --reason MK", 0).await;
    assert!(retired.json()["notes"][0].as_str().unwrap().contains("lacks the seats of pdpr-3205-psu"));
    cluster.shows(0, "/kursi/pdpr/0", "sudah ditutup: 9 kursinya").await;
    run(&cluster, "contests restore pdpr-3205-psu --reason MK", 0).await;
    wait::until("a whole estimate", async || {
        (!cluster.public(0, "/kursi/pdpr/0").await.text.contains("tidak lengkap")).then_some(())
    })
    .await;
}
