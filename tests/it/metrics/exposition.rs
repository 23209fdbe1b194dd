//! The metrics of real nodes after a few writes.

use std::collections::BTreeMap;

use super::{PROMTOOL, families, figure, named, scrape, text};
use kit::country::stations;
use tests::client;
use tests::cluster::Cluster;
use tests::program::{require, write_file};
use tests::wait;

const REFERENCE: &str = "docs/reference/metrics.md";
const FORMS: usize = 6;

/// The name and type of each metric in the reference page.
fn documented() -> BTreeMap<String, String> {
    let reference = text(REFERENCE);
    let rows = reference.lines().filter_map(|line| line.strip_prefix("| `")?.split_once("` | "));
    rows.filter_map(|(name, rest)| Some((name.to_owned(), rest.split(" |").next()?.to_owned()))).collect()
}

/// Writes a few forms and scrapes all three nodes once they have compared clocks.
async fn scraped_cluster() -> (Cluster, usize, Vec<String>) {
    let cluster = Cluster::with_register().await;
    let leader = cluster.leader().await;
    let officer = cluster.admin(leader).await;
    officer.report_each(&stations()[..FORMS]).await;
    // The lag of a continuous backup is exported once it has reported. A real one would also take a full backup.
    let status = cluster.ops(leader, "/api/v1/cluster").await.unwrap().json();
    let now_ms = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis();
    let query = format!("cluster={}&epoch=1&time_ms={now_ms}", status["cluster"].as_str().unwrap());
    let report = cluster.http().put(format!("{}/api/v1/backup/log?{query}", cluster.nodes()[leader].ops));
    client::send(report).await.unwrap().expect_status(204);
    let metrics = wait::until("all metrics, with the same leader as before the writes", async || {
        let mut metrics = Vec::new();
        for node in 0..3 {
            let own = scrape(&cluster, node).await?;
            figure(&own, "rakit_clock_deviation_seconds")?;
            (figure(&own, "rakit_forms_accepted_total")? >= 6.0).then_some(())?;
            metrics.push(own);
        }
        if figure(&metrics[leader], "rakit_raft_is_leader")? < 1.0 {
            // The leader has changed, which a slow flush can cause. The checks expect the node that took the writes to
            // be the leader, so transfer leadership back to it.
            cluster.rakit(&["node", "transfer", &cluster.nodes()[leader].id.to_string()]).await;
            return None;
        }
        Some(metrics)
    })
    .await;
    (cluster, leader, metrics)
}

#[tokio::test]
#[ignore = "needs Prometheus"]
async fn metrics_match_the_reference_and_pass_promtool() {
    let (cluster, leader, metrics) = scraped_cluster().await;
    let all: BTreeMap<String, String> = metrics.iter().flat_map(|metrics| families(metrics)).collect();
    assert_eq!(all, documented(), "left: exported, right: in {REFERENCE}");
    for (place, used) in [
        ("rules", text("docs/operating/prometheus/rules.yml")),
        ("tests of the rules", text("docs/operating/prometheus/rules-test.yml")),
        ("dashboard", text("docs/operating/grafana/rakit.json")),
        ("runbook", text("docs/operating/alerts.md")),
        ("monitoring", text("docs/operating/monitor.md")),
    ] {
        let unknown: Vec<String> = named(&used).into_iter().filter(|name| !all.contains_key(name)).collect();
        assert!(unknown.is_empty(), "{place}: no node exports {unknown:?}");
    }
    require(&[PROMTOOL]);
    for (node, metrics) in metrics.iter().enumerate() {
        let file = format!("metrics-{node}.txt");
        write_file(&cluster.folder().join(&file), metrics);
        let checked = tests::program::run(
            tokio::process::Command::new("sh")
                .args(["-c", &format!("{PROMTOOL} check metrics < {file}")])
                .current_dir(cluster.folder()),
        )
        .await
        .expect_code(0);
        assert_eq!((checked.stdout.as_str(), checked.stderr.as_str()), ("", ""));
    }
    let id = cluster.nodes()[leader].id;
    let of_leader = &metrics[leader];
    let is =
        |metrics: &str, name: &str| figure(metrics, name).unwrap_or_else(|| panic!("{name} in {metrics}"));
    let leads: f64 = metrics.iter().map(|metrics| is(metrics, "rakit_raft_is_leader")).sum();
    assert!((leads - 1.0).abs() < f64::EPSILON, "one leads");
    let info = format!(
        "rakit_build_info{{release=\"{}\",node=\"{id}\",role=\"voter\"}} 1",
        env!("CARGO_PKG_VERSION")
    );
    assert!(of_leader.contains(&info), "{info} in {of_leader}");
    let written = "rakit_http_request_duration_seconds_count{listener=\"officer\",kind=\"write\"}";
    assert!(is(of_leader, written) >= 6.0, "every form is a write");
    assert!(is(of_leader, "rakit_log_fsync_duration_seconds_count") >= 6.0, "every form was flushed");
    for node in cluster.nodes().iter().filter(|node| node.id != id) {
        let lag = is(of_leader, &format!("rakit_member_lag_entries{{member=\"{}\"}}", node.id));
        assert!(lag < 100.0, "node {} is {lag} behind", node.id);
    }
    for metrics in &metrics {
        let (started, now) = (is(metrics, "process_start_time_seconds"), now_seconds());
        assert!((now - 600.0..=now + 1.0).contains(&started), "started at {started}, now {now}");
        for certificate in ["authority", "peer", "server"] {
            let ends =
                is(metrics, &format!("rakit_certificate_end_time_seconds{{certificate=\"{certificate}\"}}"));
            assert!(ends > now + 800.0 * 86_400.0, "{certificate}: {ends}");
        }
        assert!(
            is(metrics, "rakit_backup_last_offer_time_seconds").abs() < f64::EPSILON,
            "no backup was taken"
        );
    }
}

fn now_seconds() -> f64 {
    let since = std::time::SystemTime::UNIX_EPOCH.elapsed().expect("a clock after 1970");
    since.as_secs_f64()
}
