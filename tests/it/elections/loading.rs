//! Tests importing a large file of contests, and the API routes that list those contests.

use serde_json::{Value, json};
use tests::client::send;
use tests::cluster::Cluster;

use super::VILLAGES;

fn contest(number: u32) -> Value {
    let options: Vec<Value> = (1..=160)
        .map(|order| json!({"id": order.to_string(), "name": "N".repeat(150), "order": order}))
        .collect();
    json!({"id": format!("uji-{number:03}"), "name": "Uji", "kind": "uji", "regions": ["3273"], "options": options})
}

#[tokio::test]
async fn large_contest_file_is_imported_entirely_or_not_at_all() {
    let cluster = Cluster::empty().await;
    cluster.load(&VILLAGES).await;
    let get = async |path: &str| {
        cluster.public(0, &format!("/api/v1/{path}consistency=linearizable")).await.expect_status(200).json()
    };
    let import = async |body: &Value| {
        cluster.rakit_json(&["import", "contests", &cluster.write("banyak.json", &body.to_string())]).await
    };
    let body = json!({"contests": (0..150).map(contest).collect::<Vec<_>>()});
    assert!(body.to_string().len() > 4 << 20);
    for (pointer, value, named) in
        [("regions/0", "3299", "3299"), ("options/3/id", "a b", "uji-149"), ("id", "ppwp", "ppwp")]
    {
        let mut broken = body.clone();
        *broken.pointer_mut(&format!("/contests/149/{pointer}")).unwrap() = value.into();
        let ended = import(&broken).await.expect_code(1);
        assert!(format!("{}{}", ended.stdout, ended.stderr).contains(named), "{ended:?}");
        assert_eq!(get("contests?").await["contests"].as_array().unwrap().len(), 1);
    }
    assert_eq!(import(&body).await.expect_code(0).json()["created"], 150);
    assert_eq!(import(&body).await.expect_code(0).json()["unchanged"], 150);
    assert_eq!(get("contests?").await["contests"].as_array().unwrap().len(), 151);
    assert_eq!(get("catalog/32?kind=uji&").await["next"], "uji-099");
    let rest = get("catalog/3273021001001?kind=uji&next=uji-099&").await;
    assert_eq!((rest["contests"].as_array().unwrap().len(), &rest["next"]), (50, &Value::Null));
    assert_eq!(get("catalog/3201?kind=uji&").await["contests"], json!([]));
    for path in ["contests", "contests/uji-001", "catalog/0"] {
        let request = || {
            cluster
                .http()
                .head(format!("{}/api/v1/{path}", cluster.nodes()[0].public))
                .header("accept-encoding", "gzip")
        };
        let answer = send(request()).await.unwrap();
        assert_eq!(answer.header("content-encoding"), "gzip", "{path}");
        assert!(answer.header("content-length").parse::<u32>().unwrap() < 200_000);
        send(request().header("if-none-match", answer.header("etag"))).await.unwrap().expect_status(304);
    }
}
