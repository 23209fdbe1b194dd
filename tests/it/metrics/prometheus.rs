//! A real Prometheus with the shipped configuration scrapes real nodes.

use kit::country;
use kit::process::{Process, tethered};
use serde_json::Value;
use tests::client::{address, send};
use tests::cluster::Cluster;
use tests::program::{rakit, require, write_file};
use tests::wait;

use super::{PROMETHEUS, PROMTOOL, promtool, text};

/// A running Prometheus, ended with the test.
struct Prometheus {
    base: String,
    _process: Process,
}

/// Replaces every occurrence of the string `shipped` in `text` with the string `own`. Panics if there is none.
fn put(text: &mut String, shipped: &str, own: &str) {
    assert!(text.contains(shipped), "{shipped} in {text}");
    *text = text.replace(shipped, own);
}

impl Prometheus {
    /// Starts Prometheus to scrape `targets`. Issues its client certificate as the shipped `prometheus.yml` describes.
    async fn start(cluster: &Cluster, scheme: &str, targets: [&str; 3]) -> Self {
        let at = cluster.folder().join("prometheus");
        std::fs::create_dir(&at).unwrap();
        let authority = cluster.authority_path().parent().unwrap().to_str().unwrap().to_owned();
        let scraper = at.join("scraper");
        // Issue the client certificate with the same command that is documented in `prometheus.yml`.
        let words = ["ca", "operator", "--dir", &authority, "--name", "prometheus", "--role", "viewer"];
        let words = words.into_iter().chain(["--out", scraper.to_str().unwrap()]);
        rakit(words).await.expect_code(0);
        let mut settings = text("docs/operating/prometheus/prometheus.yml");
        put(&mut settings, "/etc/prometheus/scraper/", "scraper/");
        put(&mut settings, "scheme: https", &format!("scheme: {scheme}"));
        put(&mut settings, "15s", "1s");
        for (place, target) in targets.iter().enumerate() {
            put(&mut settings, &format!("node-{}.example:8083", place + 1), target);
        }
        write_file(&at.join("prometheus.yml"), &settings);
        write_file(&at.join("rules.yml"), &text("docs/operating/prometheus/rules.yml"));
        promtool(&at, &["check", "config", "prometheus.yml"]).await.expect_code(0);
        let address = format!("127.0.0.1:{}", kit::ports::free(1).unwrap());
        let mut command = tethered(PROMETHEUS, None);
        command.args(["--config.file=prometheus.yml", "--storage.tsdb.path=data", "--log.level=warn"]);
        command.arg(format!("--web.listen-address={address}")).current_dir(&at);
        let process = Process::spawn(&mut command, &at.join("prometheus.log")).unwrap();
        Self { base: format!("http://{address}"), _process: process }
    }

    /// GETs a path. Returns `None` while Prometheus does not answer.
    async fn ask(&self, cluster: &Cluster, path: &str) -> Option<Value> {
        let answer = send(cluster.http().get(format!("{}{path}", self.base))).await.ok()?;
        (answer.status == 200).then(|| answer.json()["data"].clone())
    }

    /// Evaluates an expression. Returns `None` while the result is empty.
    async fn query(&self, cluster: &Cluster, expression: &str) -> Option<Vec<Value>> {
        let bytes = expression.bytes().map(|byte| format!("%{byte:02x}"));
        let data = self.ask(cluster, &format!("/api/v1/query?query={}", bytes.collect::<String>())).await?;
        data["result"].as_array().filter(|rows| !rows.is_empty()).cloned()
    }
}

/// Expressions of a dashboard, with the title of their panel.
fn expressions(dashboard: &Value) -> Vec<(String, String)> {
    let panels = dashboard["panels"].as_array().expect("panels").iter();
    let targets = panels.flat_map(|panel| {
        let title = panel["title"].as_str().unwrap_or_default().to_owned();
        let targets = panel["targets"].as_array().cloned().unwrap_or_default();
        targets
            .into_iter()
            .map(move |target| (title.clone(), target["expr"].as_str().unwrap().replace("$job", "rakit")))
    });
    targets.collect()
}

#[tokio::test]
#[ignore = "needs Prometheus"]
async fn healthy_cluster_fills_every_panel_and_fires_no_alert() {
    require(&[PROMETHEUS, PROMTOOL]);
    let cluster = Cluster::with_register().await;
    let officer = cluster.admin(cluster.leader().await).await;
    officer.report_each(&country::stations()[..3]).await;
    let backups = cluster.folder().join("backups");
    let words = ["backup", backups.to_str().unwrap(), "--ops", &cluster.nodes()[0].ops];
    rakit(words).await.expect_code(0);
    let targets: Vec<&str> = cluster.nodes().iter().map(|node| address(&node.ops)).collect();
    let prometheus = Prometheus::start(&cluster, "http", [targets[0], targets[1], targets[2]]).await;
    wait::until("three nodes that are asked", async || {
        let up = prometheus.query(&cluster, "sum(up{job=\"rakit\"} == 1)").await?;
        (up[0]["value"][1] == "3").then_some(())
    })
    .await;
    let dashboard: Value = serde_json::from_str(&text("docs/operating/grafana/rakit.json")).expect("JSON");
    let expressions = expressions(&dashboard);
    assert!(expressions.len() >= 30, "{expressions:?}");
    for (title, expression) in &expressions {
        if expression.starts_with("ALERTS") {
            continue;
        }
        // Wait for a result, because a rate needs two scrapes.
        let what = format!("panel \"{title}\" to show anything: {expression}");
        wait::until(&what, async || prometheus.query(&cluster, expression).await).await;
    }
    let rules = wait::until("every rule to be evaluated", async || {
        let rules = prometheus.ask(&cluster, "/api/v1/rules").await?;
        let groups = rules["groups"].as_array()?.iter();
        let rules: Vec<Value> =
            groups.filter_map(|group| group["rules"].as_array().cloned()).flatten().collect();
        rules.iter().all(|rule| rule["health"] != "unknown").then_some(rules)
    })
    .await;
    assert!(rules.len() >= 15, "{rules:?}");
    for rule in rules {
        assert_eq!(rule["health"], "ok", "{rule}");
        assert_ne!(rule["state"], "firing", "{rule}");
    }
}

#[tokio::test]
#[ignore = "needs Prometheus"]
async fn prometheus_scrapes_remotely_with_the_configured_certificate() {
    require(&[PROMETHEUS, PROMTOOL]);
    let cluster = Cluster::single().await;
    cluster.kill(0).await;
    // Bind the ops listener to all interfaces. It then requires client certificates, unlike on loopback.
    let (public, target) = (&cluster.nodes()[0].public, address(&cluster.nodes()[0].ops).to_owned());
    let mut node = cluster.nodes()[0].clone();
    node.environment.push(("RAKIT_LISTENERS_OPS_ADDRESS".to_owned(), target.replace("127.0.0.1", "0.0.0.0")));
    node.environment.push(("RAKIT_LISTENERS_OPS_URL".to_owned(), format!("https://{target}")));
    let _node = node.start().unwrap();
    // Let the node bind its ports before Prometheus picks a free one.
    wait::until("the node to serve", async || send(cluster.http().get(public)).await.ok()).await;
    // The other two targets are closed ports and show as down.
    let prometheus = Prometheus::start(&cluster, "https", [&target, "127.0.0.1:1", "127.0.0.1:2"]).await;
    wait::until("figures of the node", async || {
        let leads = prometheus.query(&cluster, "rakit_raft_is_leader == 1").await?;
        (leads[0]["metric"]["instance"] == target.as_str()).then_some(())
    })
    .await;
    wait::until("the others to be missed", async || {
        let down = prometheus.query(&cluster, "ALERTS{alertname=\"NodeDown\"}").await?;
        (down.len() == 2).then_some(())
    })
    .await;
    let plain = send(cluster.http().get(format!("https://{target}/metrics"))).await;
    assert!(plain.is_err(), "without a certificate: {plain:?}");
}
