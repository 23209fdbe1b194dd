//! Changes of master data that write much more than they send.

use kit::country::{contests_json, regions_csv};
use kit::form;
use reqwest::Method;
use serde_json::{Value, json};
use tests::client::{Answer, Officer, send_write};
use tests::cluster::Cluster;
use tests::wait;
use uuid::Uuid;

const VILLAGE: &str = "3101011001";

async fn amend(admin: &Officer, amendments: impl Iterator<Item = Value>) -> Answer {
    let body = json!({"reason": "x".repeat(2_000), "amendments": amendments.collect::<Vec<_>>()});
    // A busy node may need longer than a request may take. It then asks for the same key again.
    let request = admin.request(Method::POST, "/api/v1/master/amendments");
    let request = request.header("Idempotency-Key", Uuid::new_v4().to_string()).json(&body);
    wait::until("the outcome of the amendments", async || {
        Some(send_write(request.try_clone()?).await).filter(|answer| answer.status != 503)
    })
    .await
}

/// Moves of one station, from number `first` to each next number.
fn chain(first: u32, moves: u32) -> impl Iterator<Item = Value> {
    let code = |number| format!("{VILLAGE}{number:03}");
    (first..first + moves)
        .map(move |from| json!({"action": "move_station", "station": code(from), "to": code(from + 1)}))
}

#[tokio::test]
async fn chain_of_moves_is_spread_over_entries() {
    let cluster = Cluster::empty().await;
    cluster.load(&[(VILLAGE, 1)]).await;
    let (admin, station) = (cluster.admin((cluster.leader().await + 1) % 3).await, format!("{VILLAGE}001"));
    admin.report(&station, [30, 20, 10], 1).await;
    amend(&admin, chain(1, 11)).await.expect_status(400);
    let pair =
        ["withdraw_station", "restore_station"].map(|action| json!({"action": action, "station": station}));
    amend(&admin, pair.into_iter().cycle().take(1_000)).await.expect_status(200);
    // Each move copies 3 MB of history, so ten do not fit one entry.
    assert_eq!(amend(&admin, chain(1, 10)).await.expect_status(200).json()["changed"], 10);
    cluster.equal_state().await;
    let mut indexes = Vec::new();
    for number in [2, 11] {
        let history =
            cluster.public(0, &format!("/api/v1/amendments/places/{VILLAGE}{number:03}")).await.json();
        indexes.push(history["amendments"][0]["index"].as_u64().unwrap());
    }
    assert!(indexes[0] < indexes[1], "{indexes:?}");
}

#[tokio::test]
async fn importer_halves_a_register_that_exceeds_the_budget() {
    // Checking 500 stations with 30 forms each needs more work than one item may do.
    const CONTESTS: usize = 30;
    const WITH_FORMS: &str = "3101011002";
    let cluster = Cluster::single().await;
    let contests: Vec<Value> = (0..CONTESTS)
        .map(|number| {
            let mut contest = contests_json()["contests"][0].clone();
            contest["id"] = json!(format!("c{number}"));
            contest
        })
        .collect();
    cluster
        .load_tables(&regions_csv(&[(VILLAGE, 500), (WITH_FORMS, 500)]), &json!({"contests": contests}))
        .await;
    let admin = cluster.admin(0).await;
    let codes = |village: &'static str| (1..=500).map(move |number| format!("{village}{number:03}"));
    let stations: Vec<String> = codes(WITH_FORMS).collect();
    for contest in &contests {
        let item = |(number, station): (u32, &String)| {
            let mut item = tests::client::batch_item(
                station,
                &form::of_votes([30 + number % 40, 20 + number / 40, 10], 1),
            );
            item["contest"] = contest["id"].clone();
            item
        };
        let items: Vec<Value> = (0..).zip(&stations).map(item).collect();
        admin.post("/api/v1/batches", &json!({"items": items})).await.expect_status(200);
    }
    let entries: Vec<Value> =
        stations.iter().map(|code| json!({"code": code, "kind": "home", "registered": 7})).collect();
    let refused = admin.post("/api/v1/master/regions", &json!({"stations": entries})).await;
    assert_eq!(refused.expect_status(409).json()["cause"]["code"], "too_much_work");
    // The stations without forms come first, and are stored before the rest is refused.
    let rows: Vec<String> = codes(VILLAGE).chain(stations).map(|code| format!("{code},7")).collect();
    let file = cluster.write("register.csv", &format!("kode,dpt\n{}\n", rows.join("\n")));
    let loaded = cluster.rakit_json(&["import", "stations", &file]).await.expect_code(0).json();
    assert_eq!([&loaded["changed"], &loaded["unchanged"]], [1_000, 0], "{loaded}");
}
