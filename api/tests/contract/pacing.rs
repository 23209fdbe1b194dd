//! The `officer` listener throttles only clients that have no valid session.

use std::sync::atomic::Ordering;

use api_reads::ports::ReadError;
use tokio::time::Instant;

use super::world::{STATION, World, raw};

#[tokio::test]
async fn refused_writes_are_throttled_only_for_clients_without_session() {
    let world = World::new().await;
    let form = format!("/api/v1/tallies/ppwp/{STATION}");
    let sessions = [(world.token("petugas").await, 400, false), ("unknown".to_owned(), 401, true)];
    tokio::time::pause();
    for (token, status, paced) in sessions {
        let bearer = format!("Bearer {token}");
        let headers = [("authorization", &*bearer), ("content-type", "application/json")];
        for (method, path) in [("PUT", &*form), ("POST", "/api/v1/batches")] {
            let began = Instant::now();
            // Send twice as many requests as the rate limiter allows in one burst.
            for _ in 0..200 {
                assert_eq!(raw(&world.officer, method, path, &headers, "{".into()).await.status, status);
            }
            assert_eq!(!began.elapsed().is_zero(), paced, "{method} {status}");
        }
    }
}

#[tokio::test]
async fn signed_in_officer_is_not_throttled_when_node_has_no_leader() {
    let world = World::new().await;
    let form = format!("/api/v1/tallies/ppwp/{STATION}");
    let bearer = format!("Bearer {}", world.token("petugas").await);
    let headers = [("authorization", &*bearer), ("content-type", "application/json")];
    world.node.leader_age_ms.store(-1, Ordering::Relaxed);
    *world.node.read_fault.lock().unwrap() = Some(ReadError::NoLeader);
    tokio::time::pause();
    let began = Instant::now();
    for (method, path) in [("PUT", &*form), ("POST", "/api/v1/batches")] {
        // Send twice as many requests as the rate limiter allows in one burst.
        for _ in 0..200 {
            assert_eq!(raw(&world.officer, method, path, &headers, "{".into()).await.status, 503);
        }
        assert!(began.elapsed().is_zero(), "{method}");
    }
}
