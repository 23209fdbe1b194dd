//! Tests that `docs/deploy/nginx.conf` caches public pages and passes officers' TLS connections through.
//!
//! The test makes nginx write its temporary files elsewhere, so that Debian's folders stay untouched.

use super::{OWN, Proxy, ProxySetup, addresses_in_place, nodes, on_ipv6_loopback, promises};
use tests::cluster::Cluster;
use tests::program::require;

pub(crate) const PROGRAM: &str = "/usr/sbin/nginx";
/// The stream module, needed for officers' connections. Debian packages it separately.
const STREAM: &str = "/usr/lib/nginx/modules/ngx_stream_module.so";

async fn start(cluster: &Cluster) -> Proxy {
    require(&[STREAM]);
    let place = ProxySetup::new();
    let mut changes = addresses_in_place(cluster);
    changes.extend([
        ("listen 8443;", format!("listen 127.0.0.1:{};", place.officers)),
        on_ipv6_loopback("listen [::]:8443;", format!("listen [::1]:{};", place.officers)),
        ("proxy_bind 127.0.0.1;", format!("proxy_bind {OWN};")),
        ("/var/lib/nginx/", place.path("")),
    ]);
    run(cluster, place, "nginx.conf", changes).await
}

/// Directives that keep nginx's temporary files in `folder`.
pub(crate) fn temporary_paths(folder: &str) -> String {
    let kinds = ["client_body", "proxy", "fastcgi", "scgi", "uwsgi"];
    kinds.map(|kind| format!("    {kind}_temp_path {folder}{kind};\n")).concat()
}

/// Starts nginx with a shipped configuration file. Applies `changes`, and also replaces the public port and the paths
/// that nginx writes to.
pub(crate) async fn run(
    cluster: &Cluster,
    place: ProxySetup,
    name: &str,
    mut changes: Vec<(&'static str, String)>,
) -> Proxy {
    let folder = place.path("");
    let temporary = temporary_paths(&folder);
    changes.extend([
        ("listen 80 ", format!("listen 127.0.0.1:{} ", place.public)),
        on_ipv6_loopback("listen [::]:80 ", format!("listen [::1]:{} ", place.public)),
        ("/run/nginx.pid", format!("{folder}pid")),
        ("/var/log/nginx/", folder),
        ("http {\n", format!("http {{\n{temporary}")),
    ]);
    let settings = place.file(name, &changes).display().to_string();
    place.run(cluster.http(), PROGRAM, &["-c", &settings, "-g", "daemon off;"]).await
}

#[tokio::test]
#[ignore = "needs nginx"]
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
    promises::officers_reach_nodes(&cluster, &proxy).await;
    promises::clients_are_limited_separately(&cluster, &proxy).await;
    promises::cached_pages_outlive_all_nodes(&cluster, &proxy).await;
}

#[tokio::test]
#[ignore = "needs nginx"]
async fn events_and_checkpoints_are_not_delayed() {
    let cluster = nodes().await;
    let proxy = start(&cluster).await;
    promises::events_are_not_buffered(&cluster, &proxy).await;
    promises::log_files_pass_unchanged(&cluster, &proxy).await;
}
