//! Tests listing forms by state and by flag, and reading the stored outcome of a request.

use serde_json::json;

use super::world::{FAR, Reply, SECOND, STATION, World, form, misread, refused, tally, uuid};

async fn list(world: &World, username: &str, query: &str) -> Reply {
    let token = world.token(username).await;
    world.by(&token, "GET", &format!("/api/v1/tallies/ppwp{query}"), &[], None).await
}

/// The station and the state of each listed form.
fn stations(reply: &Reply) -> Vec<(&str, &str)> {
    let forms = reply.body["forms"].as_array().unwrap_or_else(|| panic!("{reply:?}"));
    forms.iter().map(|form| (form["station"].as_str().unwrap(), form["state"].as_str().unwrap())).collect()
}

#[tokio::test]
async fn form_list_filters_by_state_flag_and_region() {
    let (world, officer) = World::with_officer().await;
    assert_eq!(world.put(&officer, STATION, 0, &tally(&form())).await.status, 201);
    let held = world.put(&officer, SECOND, 0, &json!({"form": misread(91), "confirm": ["R07"], "reason": null, "attachments": [], "observed_at": null})).await;
    assert_eq!((held.status, &held.body["state"]), (201, &json!("held")), "{held:?}");

    let all = list(&world, "pemantau", "").await;
    assert_eq!(stations(&all), [(STATION, "reported"), (SECOND, "held"), (FAR, "absent")]);
    let absent = list(&world, "pemantau", "?state=absent").await;
    assert_eq!(stations(&absent), [(FAR, "absent")]);
    assert_eq!(stations(&list(&world, "pemantau", "?state=held").await), [(SECOND, "held")]);
    assert_eq!(stations(&list(&world, "pemantau", "?rule=R07").await), [(SECOND, "held")]);
    assert_eq!(stations(&list(&world, "pemantau", "?rule=R09").await), []);
    assert_eq!(stations(&list(&world, "pemantau", "?flagged=true&state=reported").await), []);
    assert_eq!(stations(&list(&world, "pemantau", "?state=certified").await), []);
    assert_eq!(stations(&list(&world, "pemantau", "?region=32").await), [(FAR, "absent")]);
    // Without `region`, the list covers the account's scope.
    assert_eq!(stations(&list(&world, "jauh", "").await), [(FAR, "absent")]);

    let mut found = Vec::new();
    let mut next = Some(String::new());
    while let Some(cursor) = next {
        let reply = list(&world, "pemantau", &format!("?limit=1{cursor}")).await;
        found.extend(stations(&reply).into_iter().map(|(station, _)| station.to_owned()));
        next = reply.body["next"].as_str().map(|next| format!("&next={next}"));
    }
    assert_eq!(found, [STATION, SECOND, FAR]);
    for wrong in ["?state=lupa", "?rule=7", "?flagged=ya", "?region=x", "?next=x", "?limit=0"] {
        refused(&list(&world, "pemantau", wrong).await, 400, "bad-request");
    }
}

#[tokio::test]
async fn request_outcome_is_hidden_from_other_unprivileged_accounts() {
    let (world, officer) = World::with_officer().await;
    let key = uuid();
    assert_eq!(world.put_with_key(&officer, STATION, 0, &key, &tally(&form())).await.status, 201);
    let look_up = async |username: &str, query: &str| {
        let token = world.token(username).await;
        world.by(&token, "GET", &format!("/api/v1/requests/{key}{query}"), &[], None).await
    };
    let own = look_up("petugas", "").await;
    assert_eq!((own.status, &own.body["outcome"], &own.body["event"]), (200, &json!("tallied"), &json!(1)));
    assert_eq!((&own.body["station"], &own.body["contest"]), (&json!(STATION), &json!("ppwp")));
    assert!(own.body["index"].as_u64().is_some_and(|index| index > 0));
    assert_eq!(look_up("admin", "?account=petugas").await.body, own.body);
    assert_eq!(look_up("pemantau", "?account=petugas").await.body, own.body);
    refused(&look_up("pembaca", "?account=petugas").await, 403, "forbidden");
    refused(&look_up("pembaca", "?account=tiada").await, 403, "forbidden");
    refused(&look_up("pembaca", "").await, 404, "not-found");
    refused(&look_up("admin", "?account=tiada").await, 404, "not-found");

    let again = uuid();
    let stale = world.put_with_key(&officer, STATION, 0, &again, &tally(&form())).await;
    assert_eq!(stale.status, 412, "{stale:?}");
    let token = world.token("petugas").await;
    let outcome = world.by(&token, "GET", &format!("/api/v1/requests/{again}"), &[], None).await;
    assert_eq!(
        (&outcome.body["outcome"], &outcome.body["code"]),
        (&json!("refused"), &json!("stale-revision"))
    );
}
