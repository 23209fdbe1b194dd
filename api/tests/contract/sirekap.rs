//! Sirekap's files, as clients from 2024 expect them.

use serde_json::{Value, json};

use super::world::{FAR, SECOND, STATION, World, contest, form, refused, tally, uuid};

fn station_file(station: &str) -> String {
    let (province, regency, district, village) =
        (&station[..2], &station[..4], &station[..6], &station[..10]);
    format!("/pemilu/hhcw/ppwp/{province}/{regency}/{district}/{village}/{station}.json")
}

#[tokio::test]
async fn region_file_has_chart_table_and_progress() {
    let world = World::counted().await;
    let nation = world.get("/pemilu/hhcw/ppwp.json").await;
    assert_eq!(nation.status, 200);
    let body = &nation.body;
    // One of the two forms is held.
    assert_eq!((&body["mode"], &body["progres"]), (&json!("hhcw"), &json!({"total": 3, "progres": 1})));
    assert_eq!((&body["chart"]["100025"], &body["chart"]["persen"]), (&json!(41), &json!(33.33)));
    assert_eq!(body["table"]["31"]["100026"], 99);
    assert_eq!(body["table"]["32"], json!({"psu": "Reguler", "persen": 0.0, "status_progress": false}));
    assert!(body["ts"].as_str().is_some_and(|time| time.len() == "2024-02-16 16:25:10".len()));
    let village = world.get("/pemilu/hhcw/ppwp/31/3175/317509/3175091001.json").await;
    assert_eq!(village.body["table"][STATION]["100025"], 41);
    assert_eq!(village.body["table"][SECOND]["100025"], Value::Null, "held forms are in no sum");
}

#[tokio::test]
async fn station_file_has_nulls_until_the_form_is_reported() {
    let world = World::counted().await;
    let file = world.get(&station_file(STATION)).await;
    assert_eq!(file.body["chart"], json!({"100025": 41, "100026": 99, "100027": 60, "null": null}));
    let block = &file.body["administrasi"];
    assert_eq!(block.as_object().map(serde_json::Map::len), Some(18));
    assert_eq!(
        (&block["suara_sah"], &block["pemilih_dpt_j"], &block["pengguna_non_dpt_p"]),
        (&json!(200), &json!(250), &json!(1))
    );
    assert_eq!((&file.body["status_suara"], &file.body["status_adm"]), (&json!(true), &json!(true)));
    assert_eq!(file.body["images"], json!([null, null, null]));
    let absent = world.get(&station_file(FAR)).await;
    assert_eq!((&absent.body["chart"], &absent.body["administrasi"]), (&Value::Null, &Value::Null));
    let nothing_yet = (&json!(false), &json!("1970-01-01 00:00:00"));
    assert_eq!((&absent.body["status_suara"], &absent.body["ts"]), nothing_yet);
}

#[tokio::test]
async fn sirekap_files_list_regions_and_candidates() {
    let world = World::new().await;
    let regions = world.get("/wilayah/pemilu/ppwp/0.json").await;
    assert_eq!(regions.body[0], json!({"nama": "DKI JAKARTA", "id": 31, "kode": "31", "tingkat": 1}));
    let stations = world.get("/wilayah/pemilu/ppwp/31/3175/317509/3175091001.json").await;
    assert_eq!(stations.body[0]["kode"], STATION);
    assert_eq!(stations.body[0]["tingkat"], 5);
    let candidates = world.get("/pemilu/ppwp.json").await;
    assert_eq!(candidates.body["100026"]["nomor_urut"], 2);
    assert_eq!(candidates.body["100026"]["warna"], "#8CB9BD");
}

#[tokio::test]
async fn unknown_sirekap_files_are_404() {
    let world = World::new().await;
    for path in [
        "/pemilu/hhcw/tidak-ada.json",
        "/pemilu/hhcw/ppwp/99.json",
        "/pemilu/hhcw/ppwp/31/3201.json",
        "/wilayah/pemilu/ppwp/99.json",
        "/pemilu/x",
        "/wilayah/pemilu/ppwp",
    ] {
        refused(&world.get(path).await, 404, "not-found");
    }
}

#[tokio::test]
async fn regional_election_files_do_not_sum_votes_across_contests() {
    let world = World::new().await;
    let mayors = [("pkwkk-3175", "3175"), ("pkwkk-far", &FAR[..4])].map(|(id, region)| {
        let mut mayor = contest(id, region);
        mayor["kind"] = "pkwkk".into();
        mayor
    });
    world.define("contests", &json!({"contests": mayors})).await;
    let token = world.token("petugas").await;
    let path = format!("/api/v1/tallies/pkwkk-3175/{STATION}");
    let headers = [("idempotency-key", &*uuid()), ("if-none-match", "*")];
    assert_eq!(world.by(&token, "PUT", &path, &headers, Some(&tally(&form()))).await.status, 201);
    let file = async |path: &str| world.get(path).await.body;
    let progress = json!({"total": 2, "persen": 50.0, "progres": 1});
    let regency = file("/pilkada/hhcw/pkwkk/31/3175.json").await["tungsura"].take();
    assert_eq!((&regency["chart"]["100025"], &regency["chart"]["progres"]), (&json!(41), &progress));
    assert_eq!(regency["table"]["317509"]["100025"], 41);
    let province = file("/pilkada/hhcw/pkwkk/31.json").await["tungsura"].take();
    assert_eq!(province["chart"], json!({"progres": progress}));
    assert_eq!(province["table"]["3175"]["100025"], 41);
    let nation = file("/pilkada/hhcw/pkwkk.json").await;
    assert_eq!(
        nation["tungsura"]["table"]["31"],
        json!({"psu": "Reguler", "progres": progress, "status_progress": true})
    );
    let station = file(&station_file(STATION).replace("/pemilu/hhcw/ppwp", "/pilkada/hhcw/pkwkk")).await;
    assert_eq!(station["tungsura"]["chart"], form()["votes"]);
    assert_eq!(station["tungsura"]["administrasi"]["suara_sah"], form()["valid"]);
    assert_eq!(file("/pilkada/paslon/pkwkk.json").await["3175"]["100025"]["nomor_urut"], 1);
    assert_eq!(file("/wilayah/pilkada/pkwkk/31.json").await[0]["kode"], "3175");
    for absent in ["/pilkada/hhcw/ppwp.json", "/pilkada/hhcw/pkwkp/31.json", "/pilkada/paslon/pkwkk/31.json"]
    {
        assert_eq!(world.get(absent).await.status, 404, "{absent}");
    }
}
