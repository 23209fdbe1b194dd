//! Search for regions and stations, and the list of flagged or held forms.

use serde_json::{Value, json};

use super::world::{FAR, SECOND, STATION, World, column, form, misread, refused, tally};

#[tokio::test]
async fn search_finds_places_by_name_or_code() {
    let world = World::new().await;
    let early = world.get("/api/v1/search?q=cibubur").await;
    refused(&early, 503, "overloaded");
    world.read_names().await;
    for (text, kind, code, name) in [
        ("cibubur", "region", "3175091001", "CIBUBUR"),
        ("cibubr", "region", "3175091001", "CIBUBUR"),
        ("jawa+barat", "region", "32", "JAWA BARAT"),
        ("cibubur+tps+87", "station", STATION, "TPS 087"),
        ("cibubur+087", "station", STATION, "TPS 087"),
        (FAR, "station", FAR, "Balai Desa"),
        ("3175", "region", "3175", "JAKARTA TIMUR"),
    ] {
        let reply = world.get(&format!("/api/v1/search?q={text}")).await;
        let first = &reply.body["results"][0];
        assert_eq!(
            (&first["kind"], &first["code"], &first["name"]),
            (&json!(kind), &json!(code), &json!(name)),
            "{text}: {reply:?}"
        );
    }
    let station = world.get(&format!("/api/v1/search?q={STATION}")).await;
    let path = column(&station.body["results"][0]["path"], "code");
    assert_eq!(path, ["0", "31", "3175", "317509", "3175091001"]);
}

#[tokio::test]
async fn search_rejects_invalid_query() {
    let world = World::new().await;
    world.read_names().await;
    for query in ["", "?limit=5", "?q=a&q=b", "?q=a&limit=0", "?q=a&limit=x"] {
        refused(&world.get(&format!("/api/v1/search{query}")).await, 400, "bad-request");
    }
    refused(&world.get(&format!("/api/v1/search?q={}", "a".repeat(101))).await, 400, "bad-request");
    let nothing = world.get("/api/v1/search?q=zzzzqqqq").await;
    assert_eq!((nothing.status, &nothing.body), (200, &json!({"results": []})));
    let one = world.get("/api/v1/search?q=jakarta&limit=1").await;
    assert_eq!(one.body["results"].as_array().map(Vec::len), Some(1));
}

#[tokio::test]
async fn flagged_and_held_forms_are_listed_page_by_page() {
    let (world, token) = World::with_officer().await;
    assert_eq!(world.get("/api/v1/anomalies/ppwp/0").await.body, json!({"items": [], "next": null}));
    assert_eq!(world.put(&token, STATION, 0, &tally(&form())).await.status, 201);
    assert_eq!(world.put(&token, SECOND, 0, &tally(&misread(91))).await.status, 201);
    let all = world.get("/api/v1/anomalies/ppwp/0").await;
    let items = all.body["items"].as_array().unwrap();
    assert_eq!(
        (items.len(), &items[0]["station"], &items[0]["state"]),
        (1, &json!(SECOND), &json!("held")),
        "{all:?}"
    );
    assert_eq!(items[0]["flags"][0]["rule"], "R07");
    assert!(items[0]["flags"][0]["message"].as_str().is_some_and(|text| text.len() > 10));
    let reason = json!({"reason": "diperiksa"});
    assert_eq!(world.step("pengesah", "holds", STATION, 1, &reason).await.status, 200);
    let first = world.get("/api/v1/anomalies/ppwp/3175?limit=1").await;
    assert_eq!(
        (&first.body["items"][0]["station"], &first.body["items"][0]["flags"]),
        (&json!(STATION), &json!([]))
    );
    let next = first.body["next"].as_str().unwrap();
    let second = world.get(&format!("/api/v1/anomalies/ppwp/3175?limit=1&next={next}")).await;
    assert_eq!((&second.body["items"][0]["station"], &second.body["next"]), (&json!(SECOND), &Value::Null));
    assert_eq!(world.get("/api/v1/anomalies/ppwp/32").await.body["items"], json!([]));
}

#[tokio::test]
async fn paginated_lists_send_a_link_header_for_next_page() {
    let world = World::new().await;
    let (officer, admin) = (world.token("petugas").await, world.token("admin").await);
    for station in [STATION, SECOND] {
        assert_eq!(world.put(&officer, station, 0, &tally(&misread(91))).await.status, 201);
    }
    for path in [
        "/api/v1/anomalies/ppwp/31?limit=1",
        "/api/v1/tallies/ppwp?state=held&limit=1",
        "/api/v1/me/stations?contest=ppwp&limit=1",
        "/api/v1/accounts?limit=1",
        "/api/v1/accounts/sessions?limit=1",
        "/api/v1/audit?limit=1",
    ] {
        let first = world.by(&admin, "GET", path, &[], None).await;
        assert!(first.body["next"].is_string(), "{path}: {first:?}");
        let link = first.header("link");
        let way = link.strip_prefix('<').and_then(|link| link.strip_suffix(">; rel=\"next\""));
        let way = way.unwrap_or_else(|| panic!("{path}: {link}"));
        assert!(way.starts_with(path), "{way}");
        let second = world.by(&admin, "GET", way, &[], None).await;
        assert_eq!(second.status, 200, "{second:?}");
        assert_ne!(second.body, first.body, "{way}");
        let whole = world.by(&admin, "GET", &path.replace("limit=1", "limit=1000"), &[], None).await;
        assert_eq!(
            (&whole.body["next"], whole.headers.contains_key("link")),
            (&Value::Null, false),
            "{path}"
        );
    }
}

#[tokio::test]
async fn anomalies_of_unknown_contest_or_region_are_404() {
    let world = World::new().await;
    for path in ["ppwp/99", "tidak-ada/0", "pdpr-3201/31", "ppwp/x"] {
        refused(&world.get(&format!("/api/v1/anomalies/{path}")).await, 404, "not-found");
    }
    refused(&world.get("/api/v1/anomalies/ppwp/0?next=x").await, 400, "bad-request");
}
