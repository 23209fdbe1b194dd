//! `docs/deploy/haproxy.cfg` routes to live nodes, passes officers' TLS through and caches for two seconds.
//!
//! Only root can change user, so other users run the file without those lines.

use rustix::process::geteuid;
use tests::cluster::Cluster;

use super::promises as promised;
use super::{
    OWN, Proxy, ProxySetup, addresses_in_place, installed, nodes, nodes_without_log, on_ipv6_loopback,
};

pub(super) const PROGRAM: &str = "/usr/sbin/haproxy";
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
async fn haproxy_fails_over_to_live_nodes() {
    if !installed(&[PROGRAM]) {
        return;
    }
    let cluster = nodes().await;
    let proxy = start(&cluster).await;
    let http = cluster.http();
    promised::a_page_is_asked_for_once(http, &proxy).await;
    promised::a_receipt_is_checked(http, &proxy).await;
    promised::nothing_but_reading_passes(http, &proxy).await;
    promised::one_dead_is_not_noticed(&cluster, &proxy, 1).await;
    promised::officers_reach_nodes(&cluster, &proxy).await;
    promised::clients_are_limited_separately(&cluster, &proxy).await;
    promised::kill_all(&cluster).await;
    promised::nothing_kept_is_said(http, &proxy).await;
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
