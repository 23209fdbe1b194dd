//! Trends and party totals agree with the stored sums on every node.

use serde_json::json;
use tests::cluster::Cluster;
use tests::wait;

use super::{BOGOR, counted, report};

/// Asserts that the party totals and the trend's last point are `votes` on every node.
async fn all_end_at(cluster: &Cluster, [one, two, three]: [u64; 3]) {
    let expected = json!({"1": one, "2": two, "3": three});
    for node in 0..3 {
        let read = async |route: &str| {
            let path = format!("/api/v1/{route}/pdpr/0?consistency=linearizable");
            wait::until(&path, async || {
                Some(cluster.public(node, &path).await).filter(|page| page.status == 200)
            })
            .await
            .json()
        };
        assert_eq!(read("results").await["totals"]["votes"], expected, "node {node}");
        assert_eq!(
            read("trend").await["points"].as_array().unwrap().last().unwrap()["votes"],
            expected,
            "node {node}"
        );
    }
}

#[tokio::test]
async fn trend_follows_a_corrected_party_on_every_node() {
    let mut cluster = counted().await;
    all_end_at(&cluster, [230, 155, 15]).await;

    let contests = cluster.public(0, "/api/v1/contests?consistency=linearizable").await.json();
    let contests = contests["contests"].as_array().unwrap();
    let mut definition = contests.iter().find(|contest| contest["id"] == "pdpr-3205").unwrap().clone();
    let options = definition["options"].as_array_mut().unwrap();
    options.iter_mut().find(|option| option["id"] == "1-1").unwrap()["party"] = "Partai Pinisi".into();
    let body =
        json!({"reason": "DCT", "amendments": [{"action": "correct_contest", "definition": definition}]});
    cluster.admin(0).await.post("/api/v1/master/amendments", &body).await.expect_status(200);
    let votes = json!({"1": 1, "1-1": 10, "1-2": 0, "2": 0, "3": 0, "3-1": 0});
    assert_eq!(report(&cluster, "pdpr-3205", &BOGOR.replace("001001", "001002"), votes).await, 201);
    all_end_at(&cluster, [171, 225, 15]).await;

    cluster.kill(2).await;
    cluster.restart(2).await;
    all_end_at(&cluster, [171, 225, 15]).await;
    for node in 0..3 {
        let metrics = wait::until("a check of the trends", async || {
            let metrics = cluster.ops(node, "/metrics").await?.text;
            (!metrics.contains("\nrakit_trend_checks_total 0\n")).then_some(metrics)
        })
        .await;
        for name in ["rakit_trend_rebuilds_total", "rakit_party_totals_rebuilds_total"] {
            assert!(metrics.contains(&format!("\n{name} 0\n")), "{name} on node {node}");
        }
    }
}
