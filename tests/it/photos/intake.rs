//! Tests that uploads still succeed while many other uploads stall, or while one of two virus scanners fails.

use futures_util::future::join_all;
use futures_util::{StreamExt as _, stream};
use kit::clamd::Clamd;
use kit::node::PASSWORD;
use reqwest::{Body, Method};
use rustix::process::Signal;
use serde_json::json;
use tests::client::{Officer, send};
use tests::cluster::Cluster;
use tests::pictures::photo;
use tests::wait;
use tokio::sync::watch;

#[tokio::test]
#[ignore = "needs clamd"]
async fn uploads_fail_over_from_a_scanner_that_hangs_or_is_dead() {
    let (first, mut second) = (Clamd::start().await.unwrap(), Clamd::start().await.unwrap());
    let settings = vec![
        (first.setting().0, format!("{}, {}", first.address(), second.address())),
        ("RAKIT_SCANNER_DEADLINE_MS".to_owned(), "6000".to_owned()),
    ];
    let cluster = Cluster::alone(&std::env::temp_dir(), settings).await;
    let officer = cluster.admin(0).await;
    let uploads = async |status| {
        // Scanners are used in turn, so two uploads reach both.
        for number in 0..2 {
            officer.upload("image/jpeg", photo(number, (64, 48))).await.expect_status(status);
        }
    };
    first.signal(Signal::STOP).unwrap();
    uploads(201).await;
    assert!(cluster.ops(0, "/metrics").await.unwrap().text.contains("\nrakit_scanner_failing 1"));
    first.signal(Signal::CONT).unwrap();
    second.kill();
    uploads(201).await;
    drop(first);
    uploads(503).await;
}

#[tokio::test]
#[ignore = "needs clamd"]
async fn hundreds_of_unfinished_uploads_block_no_other_upload() {
    const ACCOUNTS: usize = 13;
    const EACH: usize = 16;
    let clamd = Clamd::start().await.unwrap();
    let cluster = Cluster::alone(&std::env::temp_dir(), vec![clamd.setting()]).await;
    let admin = cluster.admin(0).await;
    let account = |number| json!({"username": format!("kpps{number}"), "role": "reviewer", "scope": "0", "password": PASSWORD});
    let accounts = json!({"accounts": (0..ACCOUNTS).map(account).collect::<Vec<_>>()});
    admin.post("/api/v1/master/accounts", &accounts).await.expect_status(200);
    let mut phones = Vec::new();
    for number in 0..ACCOUNTS {
        phones.push(Officer::login(cluster.http(), &admin.base, &format!("kpps{number}"), PASSWORD).await);
    }
    let (finish, finishing) = watch::channel(false);
    let slow = phones.iter().flat_map(|phone| [phone; EACH]).map(|phone| {
        let (mut head, mut finishing) = (photo(1, (64, 48)), finishing.clone());
        let tail = head.split_off(100);
        let tail = stream::once(async move { finishing.wait_for(|go| *go).await.map(|_| tail) });
        let body = Body::wrap_stream(stream::iter([Ok(head)]).chain(tail));
        // Use a separate client for each phone, because one HTTP/2 connection allows only a few concurrent streams.
        let http = tests::client::trusting(&std::fs::read(cluster.authority_path()).unwrap());
        let request = phone.over(http).request(Method::POST, "/api/v1/attachments");
        let request = request.header("Content-Type", "image/jpeg").timeout(kit::wait::PATIENCE).body(body);
        async move { send(request).await.unwrap().status }
    });
    let meanwhile = async {
        let files = format!("/proc/{}/fd", cluster.pid(0).unwrap());
        wait::until("a temporary file for each upload", async || {
            let targets = std::fs::read_dir(&files).ok()?.flatten().flat_map(|file| file.path().read_link());
            let scratch = targets.filter(|target| target.to_string_lossy().contains("/data/scratch/"));
            (scratch.count() == ACCOUNTS * EACH).then_some(())
        })
        .await;
        admin.upload("image/jpeg", photo(2, (64, 48))).await.expect_status(201);
        finish.send_replace(true);
    };
    assert_eq!(tokio::join!(join_all(slow), meanwhile).0, [201; ACCOUNTS * EACH]);
}
