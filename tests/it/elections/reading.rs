//! The public pages and data of an election.

use serde_json::json;
use tests::cluster::Cluster;
use tests::files::write_bytes;
use tests::program::run;
use tests::releases;
use tokio::process::Command;

use super::{counted, example, load, report};

#[tokio::test]
#[ignore = "needs Python"]
async fn party_totals_are_the_same_in_every_format() {
    let mut cluster = counted().await;
    let totals = r#"{"1":230,"2":155,"3":15}"#;
    for (path, text) in [
        ("/api/v1/results/pdpr/0", totals),
        ("/api/v1/results/pdpr/32", r#""stations":6,"reported":2"#),
        ("/api/v1/results/pdprdp/0", r#""stations":4,"reported":0"#),
        ("/api/v1/exports/pdpr/0.csv", ",110,75,15,200,2,202,pdpr,"),
        ("/api/v1/exports/pdpr/0.cdf.json", r#""PartyIds":["party-3"]"#),
        ("/api/v1/exports/pdpr-3205/0.cdf.json", r#""PartyId":"party-3""#),
        ("/api/v1/exports/pdpr-3205/0.cdf.json", r#""VoteVariation":"proportional""#),
        ("/api/v1/exports/pdpr/32.pdf", "%PDF"),
        ("/pdpr/0", "230 suara"),
        ("/pdpr/32", r#"href="/pdpr-3205/3201""#),
        ("/pdpr-3205/3201", r#"href="/pdpr/32""#),
        ("/pdpr-3205/3201", "110 suara"),
        ("/cari?q=meranti+andre", "/pdpr-3201/32#nomor-2.1"),
        ("/cari?q=rajaw", "/pdpr/0#nomor-3"),
    ] {
        cluster.shows(0, path, text).await;
    }
    assert!(!cluster.public(0, "/ppwp/3201").await.expect_status(200).text.contains("DPRD"));
    cluster.public(0, "/api/v1/results/pdprdk/3201").await.expect_status(404);
    assert_eq!(report(&cluster, "pdpr", "3273021001002", json!({"1": 90, "2": 80, "3": 10})).await, 404);
    cluster.kill(0).await;
    cluster.restart(0).await;
    cluster.shows(0, "/api/v1/results/pdpr/0", totals).await;
    let script = releases::folder().join("it/elections/recount.py");
    run(Command::new("python3").arg(script).arg(&cluster.nodes()[0].public)).await.expect_code(0);
}

#[tokio::test]
async fn constituency_tables_have_party_totals_and_load_again() {
    let (source, contest) = (counted().await, "pdpr-3205");
    let export = |ending: &str| format!("/api/v1/exports/{contest}/3201.people.{ending}");
    // The totals of the three parties follow the form's last box.
    source.shows(0, &export("csv"), &format!(";202;110;75;15;{contest};")).await;
    let table = source.public(0, &export("csv")).await.text;
    assert!(table.lines().last().unwrap().starts_with("Jumlah;"), "{table}");
    let unlabelled = table.replace(" (suara partai saja)", "");
    assert_ne!(table, unlabelled);
    let workbook = source.download(&format!("{}{}", source.nodes()[0].public, export("xlsx"))).await;
    for (name, bytes) in
        [("a.csv", table.as_bytes()), ("b.csv", unlabelled.as_bytes()), ("c.xlsx", &workbook[..])]
    {
        let copy = Cluster::empty().await;
        load(&copy, &example("calon.csv"), &example("partai.csv")).await;
        let file = copy.folder().join(name);
        write_bytes(&file, bytes);
        copy.rakit_json(&["import", "tallies", file.to_str().unwrap(), "--contest", contest])
            .await
            .expect_code(0);
        let votes = r#""1":10,"1-1":60,"1-2":40,"2":75,"3":5,"3-1":10"#;
        copy.shows(0, &format!("/api/v1/results/{contest}/3201"), votes).await;
    }
}

#[tokio::test]
async fn new_form_refreshes_election_and_station_pages() {
    let cluster = counted().await;
    let page = "/tps/3273021001002/ppwp";
    cluster.shows(0, page, "DPR <small>Belum masuk").await;
    cluster.shows(0, "/pdpr/32", "230 suara").await;
    let address = format!("{}/api/v1/events?contest=pdpr&region=0", cluster.nodes()[0].public);
    let mut events = cluster.http().get(address).send().await.unwrap();
    assert_eq!(
        report(&cluster, "pdpr-3201", "3273021001002", json!({"1": 1, "1-1": 90, "2": 3, "2-1": 70, "3": 9}))
            .await,
        201
    );
    cluster.shows(0, page, "DPR <small>Diterima").await;
    cluster.shows(0, "/pdpr/32", "321 suara").await;
    let mut received = String::new();
    while !received.contains(r#""1":321"#) {
        received.push_str(str::from_utf8(&events.chunk().await.unwrap().unwrap()).unwrap());
    }
    let site = cluster.folder().join("situs");
    cluster
        .rakit_json(&["publish", "--dir", site.to_str().unwrap(), "--depth", "station"])
        .await
        .expect_code(0);
    for (file, text) in [("pdpr/0/index.html", "321 suara"), ("pdpr-3205/3201/index.html", "Gaharu")] {
        assert!(std::fs::read_to_string(site.join("current").join(file)).unwrap().contains(text), "{file}");
    }
}

#[tokio::test]
async fn seats_are_estimated_only_while_enabled() {
    let cluster = counted().await;
    let table = example("dapil.csv");
    let import =
        async |more: &[&str]| cluster.rakit_json(&[&["import", "seats", &table], more].concat()).await;
    let estimate = async || cluster.public(0, "/api/v1/seats/pdpr/0?consistency=linearizable").await;
    let seats = async || {
        let page = estimate().await.expect_status(200).json();
        [0, 1, 2].map(|party| page["parties"][party]["seats"].as_u64().unwrap())
    };
    estimate().await.expect_status(404);
    import(&[]).await.expect_code(0);
    // In one constituency, 120 and 80 votes win 4 and 3 seats. In the other, 110 and 75 votes win 5 and 4 seats.
    assert_eq!(seats().await, [9, 7, 0]);
    cluster.shows(0, "/pdpr/0", "/kursi/pdpr/0").await;
    for path in ["/pdpr-3201/32", "/pdpr/3273"] {
        cluster.shows(0, path, "href=\"/kursi/pdpr/0#dapil-pdpr-3201\"").await;
    }
    cluster.shows(0, "/pdpr/32", "href=\"/kursi/pdpr/0\"").await;
    cluster.shows(0, "/kursi/pdpr/0", "10,71<small>75 : 7").await;
    import(&["--threshold", "3,75"]).await.expect_code(0);
    assert_eq!(seats().await, [9, 6, 1]);
    import(&["--off"]).await.expect_code(0);
    estimate().await.expect_status(404);
    cluster.equal_state().await;
}
