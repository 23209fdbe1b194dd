//! `docs/deploy/varnish.vcl`: pages from memory.
//!
//! Only the cache sizes differ from the README: they are smaller.

use tests::cluster::Cluster;

use super::promises as promised;
use super::{Proxy, ProxySetup, addresses, installed, nodes, nodes_without_log};

const PROGRAM: &str = "/usr/sbin/varnishd";

async fn start(cluster: &Cluster) -> Proxy {
    let place = ProxySetup::new();
    let [public, _] = addresses(cluster);
    // Only the ports need replacing, since all nodes are on this machine.
    let port = |node: usize| format!("\"{}\"", public[node].rsplit(':').next().expect("a port"));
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
async fn cached_pages_are_served_while_all_nodes_are_down() {
    if !installed(&[PROGRAM]) {
        return;
    }
    let cluster = nodes().await;
    let proxy = start(&cluster).await;
    let http = cluster.http();
    promised::a_page_is_asked_for_once(http, &proxy).await;
    promised::a_receipt_is_checked(http, &proxy).await;
    promised::a_crowd_is_one(http, &proxy).await;
    promised::nothing_but_reading_passes(http, &proxy).await;
    promised::one_dead_is_not_noticed(&cluster, &proxy, 1).await;
    promised::kept_pages_outlive_all_nodes(&cluster, &proxy).await;
}

#[tokio::test]
async fn events_and_checkpoints_are_not_delayed() {
    if !installed(&[PROGRAM]) {
        return;
    }
    let cluster = nodes_without_log().await;
    let proxy = start(&cluster).await;
    promised::events_come_at_once(&cluster, &proxy).await;
    promised::the_log_passes(&cluster, &proxy).await;
}
