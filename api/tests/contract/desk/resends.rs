//! The count of forms that phones sent again, in `/status` and on the home page.

use serde_json::{Value, json};

use super::signed_in;
use crate::world::{SECOND, STATION, World, form, tally, uuid};

const HEADING: &str = "Dikirim ulang dari HP";

/// Sends a station's first form as a resend, and returns the counts afterwards.
async fn resend(world: &World, station: &str) -> Value {
    let token = world.token("petugas").await;
    let headers = [("idempotency-key", &*uuid()), ("if-none-match", "*"), ("rakit-resend", "true")];
    let path = format!("/api/v1/tallies/ppwp/{station}");
    let reply = world.by(&token, "PUT", &path, &headers, Some(&tally(&form()))).await;
    assert_eq!(reply.status, 201, "{reply:?}");
    world.get("/api/v1/status").await.body["resent"].clone()
}

async fn home_page(world: &World) -> String {
    signed_in(world, "pemantau").await.get("/meja/").await.text
}

#[tokio::test]
async fn resent_form_is_counted_in_a_later_epoch() {
    let world = World::new().await;
    world.node.begin_epoch();
    assert_eq!(resend(&world, SECOND).await, json!({"forms": 1, "corrections": 0, "photos": 0}));
    assert!(home_page(&world).await.contains(HEADING));
}

#[tokio::test]
async fn first_epoch_counts_no_resent_form() {
    let world = World::new().await;
    assert_eq!(resend(&world, STATION).await, Value::Null);
    assert!(!home_page(&world).await.contains(HEADING));
    assert!(!world.node.rows().keys().any(|key| matches!(key, tally::row::RowKey::Resent(_))));
}
