//! Export files of the results.

use std::io::Read as _;

use axum::http::HeaderMap;
use serde_json::json;

use super::world::{SECOND, STATION, World, download, form, refused, tally};

#[tokio::test]
async fn every_export_format_has_download_headers() {
    let world = World::counted().await;
    for (ending, media_type) in [
        ("csv", "text/csv; charset=utf-8; header=present"),
        ("xlsx", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"),
        ("pdf", "application/pdf"),
        ("json", "application/json"),
        ("cdf.json", "application/json"),
    ] {
        let path = format!("/api/v1/exports/ppwp/3175.{ending}");
        let (status, headers, bytes) = download(&world.public, &path, &[]).await;
        assert_eq!((status, headers["content-type"].to_str().unwrap()), (200, media_type), "{path}");
        assert_eq!(headers["content-length"].to_str().unwrap(), bytes.len().to_string());
        assert_eq!(headers["content-disposition"], format!("attachment; filename=\"ppwp-3175.{ending}\""));
        let tag = headers["etag"].to_str().unwrap();
        let (status, _, nothing) = download(&world.public, &path, &[("if-none-match", tag)]).await;
        assert_eq!((status, nothing.len()), (304, 0), "{path}");
    }
}

#[tokio::test]
async fn csv_export_lists_held_and_absent_forms() {
    let world = World::counted().await;
    let (_, headers, bytes) = download(&world.public, "/api/v1/exports/ppwp/0.csv", &[]).await;
    let text = String::from_utf8(bytes).unwrap();
    let lines: Vec<&str> = text.split("\r\n").collect();
    assert!(
        lines[0]
            .starts_with("station,nation,province,regency,district,village,state,revision,registered.male")
    );
    assert!(
        lines[0].ends_with("votes.100025,votes.100026,votes.100027,valid,invalid,total,contest,count_kind")
    );
    assert_eq!(lines.len(), 5, "three stations, a head and the end of the last line: {text}");
    assert!(
        lines[1].starts_with(&format!("{STATION},")) && lines[1].contains(",reported,1,120,130,250,"),
        "{text}"
    );
    assert!(lines[2].contains(",held,1,") && lines[2].ends_with(",91,99,60,200,5,205,ppwp,"), "{text}");
    assert!(lines[3].contains(",absent,0,,,"), "{text}");
    let index = world.get("/api/v1/results/ppwp/0").await.body["as_of"]["index"].as_u64().unwrap();
    assert!(headers["rakit-index"].to_str().unwrap().parse::<u64>().unwrap() >= index);
}

#[tokio::test]
async fn gzip_export_has_same_content_and_own_etag() {
    let world = World::counted().await;
    let path = "/api/v1/exports/ppwp/0.csv";
    let (_, plain_headers, plain) = download(&world.public, path, &[]).await;
    let (_, headers, packed) = download(&world.public, path, &[("accept-encoding", "gzip, br")]).await;
    assert_eq!(
        (&headers["content-encoding"], &headers["vary"]),
        (&"gzip".parse().unwrap(), &"Accept-Encoding".parse().unwrap())
    );
    assert_ne!(headers["etag"], plain_headers["etag"]);
    let mut unpacked = Vec::new();
    flate2::read::GzDecoder::new(&*packed).read_to_end(&mut unpacked).unwrap();
    assert!(unpacked == plain);
}

#[tokio::test]
async fn correction_appears_in_next_export() {
    let world = World::counted().await;
    let path = "/api/v1/exports/ppwp/3175091001.json";
    let (_, first, _) = download(&world.public, path, &[]).await;
    let (_, same, _) = download(&world.public, path, &[]).await;
    assert_eq!(first["etag"], same["etag"]);
    let token = world.token("petugas").await;
    let mut corrected = tally(&form());
    corrected["reason"] = "salah ketik".into();
    assert_eq!(world.put(&token, SECOND, 1, &corrected).await.status, 200);
    let (_, next, bytes) = download(&world.public, path, &[]).await;
    assert_ne!(first["etag"], next["etag"]);
    let file: serde_json::Value = serde_json::from_slice(&bytes).unwrap();
    assert_eq!(file["stations"][1]["revision"], 2);
    assert_eq!(file["stations"][1]["form"]["votes"]["100025"], 41);
}

#[tokio::test]
async fn cached_export_is_served_until_client_requests_newer_index_or_master_data_changes() {
    let world = World::counted().await;
    let path = "/api/v1/exports/ppwp/3175.csv";
    let index = |headers: &HeaderMap| headers["rakit-index"].to_str().unwrap().parse::<u64>().unwrap();
    let (_, first, before) = download(&world.public, path, &[]).await;
    world.token("petugas").await;
    assert!(world.node.index() > index(&first), "signing in writes to the log");
    let (_, second, kept) = download(&world.public, path, &[]).await;
    assert!(kept == before && index(&second) == index(&first), "no form has come in, and it says so");
    for option in [format!("min_index={}", world.node.index()), "consistency=linearizable".to_owned()] {
        let (status, headers, _) = download(&world.public, &format!("{path}?{option}"), &[]).await;
        assert_eq!((status, index(&headers)), (200, world.node.index()), "{option}");
    }
    let station = json!({"code": "3175091001101", "kind": "home", "registered": 250});
    world.define("regions", &json!({"stations": [station]})).await;
    let (status, headers, bytes) = download(&world.public, path, &[]).await;
    assert_eq!((status, index(&headers)), (200, world.node.index()), "new master data needs no option");
    assert!(String::from_utf8(bytes).unwrap().contains("\r\n3175091001101,"));
}

#[tokio::test]
async fn export_of_unknown_contest_region_or_format_is_404() {
    let world = World::new().await;
    for path in ["ppwp/0", "ppwp/0.exe", "ppwp/99.csv", "tidak-ada/0.csv", "pdpr-3201/31.csv", "ppwp/0.CSV"] {
        refused(&world.get(&format!("/api/v1/exports/{path}")).await, 404, "not-found");
    }
}
