//! `docs/deploy/haproxy.cfg` routes to live nodes, passes officers' TLS through and caches for two seconds.
//!
//! Only root can switch user, so without root the test removes the `user`, `group` and `chroot` lines.

use rustix::process::geteuid;
use tests::cluster::Cluster;

use super::{OWN, Proxy, ProxySetup, addresses_in_place, nodes, on_ipv6_loopback, promises};

const PROGRAM: &str = "/usr/sbin/haproxy";
const OTHERS: &str = "    user haproxy\n    group haproxy\n    chroot /var/lib/haproxy\n";

pub(super) async fn start(cluster: &Cluster) -> Proxy {
    let place = ProxySetup::new();
    let mut changes = addresses_in_place(cluster);
    let others = if geteuid().is_root() { OTHERS } else { "" };
    changes.extend([
        ("setenv PUBLIC :80\n", format!("setenv PUBLIC 127.0.0.1:{}\n", place.public)),
        ("setenv OFFICERS :8443\n", format!("setenv OFFICERS 127.0.0.1:{}\n", place.officers)),
        on_ipv6_loopback("bind \"${PUBLIC_V6}\"", format!("bind ::1:{}", place.public)),
        on_ipv6_loopback("bind \"${OFFICERS_V6}\"", format!("bind ::1:{}", place.officers)),
        ("setenv OWN 127.0.0.1\n", format!("setenv OWN {OWN}\n")),
        (OTHERS, others.to_owned()),
    ]);
    let settings = place.file("haproxy.cfg", &changes);
    let settings = settings.display().to_string();
    place.run(cluster.http(), PROGRAM, &["-db", "-f", &settings]).await
}

#[tokio::test]
#[ignore = "needs HAProxy"]
async fn haproxy_fails_over_to_live_nodes() {
    let cluster = nodes().await;
    let proxy = start(&cluster).await;
    let http = cluster.http();
    promises::page_is_fetched_once(http, &proxy).await;
    promises::receipt_code_reaches_a_node(http, &proxy).await;
    promises::search_page_number_reaches_a_node(http, &proxy).await;
    promises::writes_are_refused(http, &proxy).await;
    promises::readers_survive_a_killed_node(&cluster, &proxy, 1).await;
    promises::officers_reach_nodes(&cluster, &proxy).await;
    promises::clients_are_limited_separately(&cluster, &proxy).await;
    cluster.kill_all().await;
    promises::uncached_page_is_503(http, &proxy).await;
}

#[tokio::test]
#[ignore = "needs HAProxy"]
async fn events_and_checkpoints_are_not_delayed() {
    let cluster = nodes().await;
    let proxy = start(&cluster).await;
    promises::events_are_not_buffered(&cluster, &proxy).await;
    promises::log_files_pass_unchanged(&cluster, &proxy).await;
}
