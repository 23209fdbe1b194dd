//! `docs/deploy/varnish.vcl` caches public pages in memory.
//!
//! The test runs Varnish as the README describes, but with smaller caches.

use tests::cluster::Cluster;

use super::{Proxy, ProxySetup, nodes, promises};

const PROGRAM: &str = "/usr/sbin/varnishd";

async fn start(cluster: &Cluster) -> Proxy {
    let place = ProxySetup::new();
    // Only the ports need replacing, since all nodes are on this machine.
    let port = |node: usize| format!("\"{}\"", cluster.nodes()[node].public.rsplit(':').next().unwrap());
    let settings =
        place.file("varnish.vcl", &[("\"8080\"", port(0)), ("\"8090\"", port(1)), ("\"8100\"", port(2))]);
    let (settings, own) = (settings.display().to_string(), place.path("varnish"));
    let listen = format!("127.0.0.1:{}", place.public);
    let mut words = vec!["-F", "-f", &settings, "-n", &own, "-a", &listen, "-T", "none"];
    words.extend(["-p", "backend_idle_timeout=20"]);
    for store in ["pages=malloc,32m", "attachments=malloc,32m", "Transient=malloc,32m"] {
        words.extend(["-s", store]);
    }
    place.run(cluster.http(), PROGRAM, &words).await
}

#[tokio::test]
#[ignore = "needs Varnish"]
async fn cached_pages_are_served_while_all_nodes_are_down() {
    let cluster = nodes().await;
    let proxy = start(&cluster).await;
    let http = cluster.http();
    promises::page_is_fetched_once(http, &proxy).await;
    promises::receipt_code_reaches_a_node(http, &proxy).await;
    promises::search_page_number_reaches_a_node(http, &proxy).await;
    promises::concurrent_requests_are_coalesced(http, &proxy).await;
    promises::writes_are_refused(http, &proxy).await;
    promises::readers_survive_a_killed_node(&cluster, &proxy, 1).await;
    promises::cached_pages_outlive_all_nodes(&cluster, &proxy).await;
}

#[tokio::test]
#[ignore = "needs Varnish"]
async fn events_and_checkpoints_are_not_delayed() {
    let cluster = nodes().await;
    let proxy = start(&cluster).await;
    promises::events_are_not_buffered(&cluster, &proxy).await;
    promises::log_files_pass_unchanged(&cluster, &proxy).await;
}
