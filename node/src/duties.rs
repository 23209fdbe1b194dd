//! A serving node's background tasks: found the cluster, recover, reload certificates and check for deleted files.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use cluster::{Cluster, Member, MemberRole, Reminders};
use node_setup::founding::Founding;
use node_setup::preflight;
use node_setup::sites::{self, FirstSites};
use node_setup::tls::identity::cluster_from_hex;
use node_setup::tls::live::{LiveTls, POLL_INTERVAL};
use node_setup::tls::validity::{self, WARNING_DAYS};
use store::RocksEngine;
use tally::account::{Role, Scope};
use tally::command::{AccountDefinition, Command, Item, NewCredential, Principal};
use tally::ids::NodeId;
use tally::outcome::Outcome;
use tally::query::StateQueries as _;
use tally::region::RegionCode;
use tally::sites::SitesChange;

const FOUNDING_PAUSE: Duration = Duration::from_millis(200);
/// Timeout of each `wait_ready` call during recovery. After a timeout, the node waits again.
const RECOVERY_MAX: Duration = Duration::from_secs(10);
/// Interval between checks that no file was deleted from the data directory.
const FILES_INTERVAL: Duration = Duration::from_secs(1);

/// Waits until a file is deleted from the data directory, then returns the file's name.
pub(crate) async fn missing_file(cluster: &Cluster<RocksEngine>) -> String {
    loop {
        tokio::time::sleep(FILES_INTERVAL).await;
        let log = cluster.log().clone();
        // Ignore errors: the watchdog reports a disk that fails or hangs.
        if let Ok(Ok(Some(name))) = tokio::task::spawn_blocking(move || log.missing_file()).await {
            return name;
        }
    }
}

/// Tells the peers how ready this node is, whenever the back office of one of them checks that.
pub(crate) async fn report_readiness(cluster: Cluster<RocksEngine>, api: api::Api) {
    loop {
        let requests = cluster.report_requests().await;
        let report = api.readiness_for_peer().await.and_then(|facts| serde_json::to_vec(&facts).ok());
        let Some(report) = report.map(bytes::Bytes::from) else { continue };
        for request in requests {
            // The peer may have stopped waiting.
            drop(request.send(report.clone()));
        }
    }
}

/// Waits until this node has applied every entry that it may have served before it last stopped. Then logs "ready".
/// While waiting, it logs why the node is not ready.
pub(crate) async fn recover(cluster: Cluster<RocksEngine>, advertised: String) {
    let reminders = Reminders::default();
    while cluster.failure().is_none() {
        match cluster.wait_ready(RECOVERY_MAX).await {
            Ok(()) => {
                tracing::info!(index = cluster.applied_index(), "ready");
                return;
            }
            Err(reason) if reminders.due(()) => {
                tracing::info!(%reason, "not ready yet");
                let members = cluster.status().members.into_iter().map(|status| status.member);
                let members = members.map(|member| (member.id.0, member.peer_address)).collect();
                let findings = preflight::addresses(cluster.settings().node.0, &advertised, &members);
                let isolated = cluster.leader().is_none() && cluster.snapshot_bytes().received == 0;
                for finding in findings.faults.into_iter().chain(findings.warnings).filter(|_| isolated) {
                    tracing::warn!(finding, "check the addresses of the members");
                }
            }
            Err(_) => {}
        }
    }
}

/// Reloads changed certificates, and warns once a day about expiring ones.
pub(crate) async fn watch_certificates(tls: Arc<LiveTls>, cluster: Cluster<RocksEngine>) {
    let mut warned = BTreeMap::new();
    while cluster.failure().is_none() {
        for end in &tls.now().ends {
            let days_left = validity::days_until(end.at_s);
            if days_left < WARNING_DAYS && warned.insert(end.name, days_left) != Some(days_left) {
                warn_of_expiry(end.name, end.at_s, cluster.settings().node.0);
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        let files = Arc::clone(&tls);
        match tokio::task::spawn_blocking(move || files.refresh()).await {
            Ok(Ok(true)) => {
                tracing::info!("new certificates are in use");
                cluster.reconnect();
            }
            Ok(Ok(false)) => {}
            Ok(Err(failure)) => tracing::error!(%failure, "new certificates are not used"),
            Err(error) => tracing::error!(%error, "certificates were not checked"),
        }
    }
}

fn warn_of_expiry(certificate: &str, at_s: i64, node: u64) {
    let (expires, renew) = (validity::date(at_s), validity::renewal(certificate, node));
    if validity::days_until(at_s) < 0 {
        tracing::warn!(
            certificate,
            expires,
            renew,
            "a certificate has expired, or this machine's clock is wrong"
        );
    } else {
        tracing::warn!(certificate, expires, renew, "a certificate expires soon");
    }
}

/// Founds the cluster as `plan` describes, retrying until that succeeds. Then removes the plan from the data directory.
pub(crate) async fn found_cluster(cluster: Cluster<RocksEngine>, plan: Founding, data: PathBuf) {
    let reminders = Reminders::default();
    while cluster.failure().is_none() {
        match found_once(&cluster, &plan).await {
            Ok(()) => {
                match Founding::finished(&data) {
                    Ok(()) => tracing::info!(name = plan.name, "cluster founded"),
                    Err(error) => tracing::warn!(%error, "the founding plan could not be removed"),
                }
                return;
            }
            Err(error) if reminders.due(()) => tracing::info!(error, "the cluster is not founded yet"),
            Err(_) => {}
        }
        tokio::time::sleep(FOUNDING_PAUSE).await;
    }
}

/// Writes the sites of `rakit init` or `rakit restore` to the log, as soon as the cluster serves. Then
/// removes them from the data directory.
pub(crate) async fn record_sites(cluster: Cluster<RocksEngine>, first: FirstSites, data: PathBuf) {
    let reminders = Reminders::default();
    while cluster.failure().is_none() {
        if cluster.has_reached_floor() {
            match record_sites_once(&cluster, &first).await {
                Ok(()) => {
                    if let Err(error) = sites::finished(&data) {
                        tracing::warn!(%error, "the file with the first sites could not be removed");
                    }
                    return;
                }
                Err(error) if reminders.due(()) => tracing::info!(error, "the sites are not recorded yet"),
                Err(_) => {}
            }
        }
        tokio::time::sleep(FOUNDING_PAUSE).await;
    }
}

/// Skips members that have a site already, so that a repetition never undoes an operator's change.
async fn record_sites_once(cluster: &Cluster<RocksEngine>, first: &FirstSites) -> Result<(), String> {
    cluster.read(cluster::ReadMode::Linearizable, None).await.map_err(|error| error.to_string())?;
    let without_site = cluster.status().members.into_iter().filter(|status| status.site.is_none());
    let ids = without_site.map(|status| status.member.id);
    let nodes = ids.filter_map(|id| Some((id, Some(first.get(&id.0)?.clone())))).collect();
    cluster.set_sites(SitesChange { nodes, preferred: None }).await.map_err(|error| error.to_string())
}

/// The members of the founding plan, all as voters.
fn voters(plan: &Founding) -> Vec<Member> {
    let members = plan.members.iter().map(|member| Member {
        id: NodeId(member.id),
        role: MemberRole::Voter,
        incarnation: cluster_from_hex(&member.incarnation).unwrap_or_default(),
        peer_address: member.peer_address.clone(),
        officer_url: member.officer_url.clone(),
        public_url: member.public_url.clone(),
        ops_url: member.ops_url.clone(),
    });
    members.collect()
}

async fn found_once(cluster: &Cluster<RocksEngine>, plan: &Founding) -> Result<(), String> {
    let ledger = cluster.view().ledger().map_err(|error| error.to_string())?;
    if ledger.cluster == [0; 16] {
        // Raise the feature level within the founding log entry, so that a crash cannot leave the cluster at an
        // intermediate level.
        let raises = cluster::floor::raises(1, plan.level);
        let founded = cluster.initialize(voters(plan), plan.name.clone(), raises).await;
        founded.map_err(|error| error.to_string())?;
    }
    let read = cluster.read(cluster::ReadMode::Linearizable, None).await;
    let view = read.map_err(|error| error.to_string())?;
    let username = &plan.administrator.username;
    if view.account_named(username).map_err(|error| error.to_string())?.is_some() {
        return Ok(());
    }
    let definition = AccountDefinition {
        username: username.clone(),
        role: Role::SuperAdmin,
        scope: Scope::Region(RegionCode::NATION),
        credential: NewCredential::Password(plan.administrator.password_hash.clone()),
        active: true,
    };
    let item = Item { request: None, command: Command::DefineAccounts(vec![definition]) };
    let answer = cluster.propose(Principal::System, vec![item]).await.pop().ok_or("no answer")?;
    if let Outcome::Refused(refusal) = answer.map_err(|error| error.to_string())?.outcome {
        return Err(format!("the first administrator was refused: {refusal:?}"));
    }
    Ok(())
}
