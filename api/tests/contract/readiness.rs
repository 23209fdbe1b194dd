//! The facts of the readiness check.

use serde_json::{Value, json};

use super::world::{FAR, PASSWORD, World, call};

async fn world_without_officer_for_far() -> World {
    let world = World::new().await;
    assert_eq!(
        coverage(&world).await["without_account"]["count"],
        0,
        "a region's officer covers its stations"
    );
    disable(&world, "jauh").await;
    world
}

async fn disable(world: &World, name: &str) {
    let (admin, path, off) =
        (world.token("admin").await, format!("/api/v1/accounts/{name}"), json!({"active": false}));
    assert_eq!(world.write(&admin, "PATCH", &path, Some(&off)).await.status, 200);
}

async fn coverage(world: &World) -> Value {
    let reply = call(&world.ops, "GET", "/api/v1/readiness", &[], None).await;
    assert_eq!(reply.status, 200, "{reply:?}");
    reply.body["coverage"].clone()
}

#[tokio::test]
async fn coverage_counts_stations_across_pages() {
    let world = world_without_officer_for_far().await;
    let (before, admin) = (coverage(&world).await, world.token("admin").await);
    for village in ["3201011011", "3201011012", "3201011013"] {
        let stations =
            (1..=800).map(|number| json!({"code": format!("{village}{number:03}"), "kind": "home"}));
        let body =
            json!({"regions": [{"code": village, "name": "DESA"}], "stations": stations.collect::<Vec<_>>()});
        let reply = world.write(&admin, "POST", "/api/v1/master/regions", Some(&body)).await;
        assert_eq!(reply.status, 200, "{reply:?}");
    }
    let after = coverage(&world).await;
    for pointer in ["/stations", "/without_account/count"] {
        let count = |coverage: &Value| coverage.pointer(pointer).and_then(Value::as_u64).unwrap();
        assert_eq!(count(&after) - count(&before), 2_400, "{pointer}");
    }
}

#[tokio::test]
async fn coverage_follows_an_officer_from_no_account_to_a_spent_code() {
    let world = world_without_officer_for_far().await;
    let lists = async |list: &str, name: &str| {
        coverage(&world).await[list]["examples"].as_array().unwrap().contains(&json!(name))
    };
    let lacking = async || coverage(&world).await["without_account"]["count"].as_u64().unwrap();
    let before = lacking().await;
    assert!(lists("without_account", FAR).await);
    let (card, _) = super::sessions::new_account(&world, "officer", FAR).await;
    assert_eq!(lacking().await, before - 1);
    assert!(lists("not_signed_in", "baru").await);

    assert_eq!(call(&world.officer, "POST", "/api/v1/session", &[], Some(&card)).await.status, 201);
    assert!(!lists("not_signed_in", "baru").await && !lists("locked_out", "baru").await);
    let (admin, path) = (world.token("admin").await, "/api/v1/accounts/baru/sessions");
    assert_eq!(world.write(&admin, "DELETE", path, None).await.status, 204);
    assert!(!lists("not_signed_in", "baru").await && lists("locked_out", "baru").await);

    disable(&world, "baru").await;
    assert_eq!(lacking().await, before, "a disabled account covers no station");
    assert!(!lists("locked_out", "baru").await);
}

#[tokio::test]
async fn coverage_lists_a_certifier_until_a_password_is_chosen() {
    let world = World::new().await;
    let listed = async || coverage(&world).await["without_password"]["examples"].clone();
    assert_eq!(listed().await, json!([]));
    let (card, _) = super::sessions::new_account(&world, "certifier", "31").await;
    assert_eq!(listed().await, json!(["baru"]));
    let session = call(&world.officer, "POST", "/api/v1/session", &[], Some(&card)).await;
    assert_eq!(listed().await, json!(["baru"]), "the session of a code ends after one idle day");
    let (token, body) = (session.body["token"].as_str().unwrap(), json!({"password": PASSWORD}));
    let reply = world.write(token, "POST", "/api/v1/me/password", Some(&body)).await;
    assert_eq!(reply.status, 204, "{reply:?}");
    assert_eq!(listed().await, json!([]));
}
