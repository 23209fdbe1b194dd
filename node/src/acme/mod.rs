//! Gets and renews the certificate of the public name from an ACME authority.
//!
//! Invariant: only the leader contacts the authority. Every node copies the leader's record from its peers, so every
//! node answers the challenge and serves the certificate.

mod authority;
mod replica;

use std::sync::Arc;
use std::time::Duration;

use cluster::Cluster;
use futures_util::future::BoxFuture;
use instant_acme::Error;
use node_setup::failure::Failure;
use node_setup::settings::Settings;
use node_setup::tls::issued::IssuedCertificate;
use node_setup::tls::live::LiveTls;
use node_setup::tls::validity::now_s;
use store::RocksEngine;
use tokio::time::timeout;

use authority::Authority;
use node_setup::acme_record::{Certificate, Record, Step};
pub(crate) use replica::Replica;

/// Interval at which a node reads its peers' records.
const INTERVAL: Duration = Duration::from_secs(1);
/// Longest wait for the peers to copy the response to a challenge.
const SHARING_MAX: Duration = Duration::from_secs(5);
const SHARING_INTERVAL: Duration = Duration::from_millis(200);
/// Deadlines of a whole order, and of a request for the renewal window.
const ORDER_MAX: Duration = Duration::from_mins(5);
const WINDOW_MAX: Duration = Duration::from_mins(1);
/// The authority's text is cut to this many characters in the record.
const CAUSE_CHARACTERS_MAX: usize = 500;

type Task = BoxFuture<'static, ()>;

/// Also returns the task that keeps the certificate. `None` without `acme.directory`, and on an edge.
pub(crate) fn open(
    settings: &Settings,
    cluster: &Cluster<RocksEngine>,
    tls: &Arc<LiveTls>,
) -> Result<Option<(Arc<Replica>, Task)>, Failure> {
    let directory = settings.acme.directory.as_ref().filter(|_| !cluster.settings().edge);
    let Some((directory, name)) = directory.zip(settings.tls.common_dns_name()) else { return Ok(None) };
    let authority =
        Authority::new(directory, node_client::web::transport(directory, settings.acme.ca.as_deref())?);
    let replica = Arc::new(Replica::open(&settings.node.data, &name, cluster.clone(), Arc::clone(tls)));
    let run = |(replica, authority)| keep(replica, authority);
    let task = api_http::supervise("acme", (Arc::clone(&replica), authority), run);
    Ok(Some((replica, Box::pin(task))))
}

async fn keep(replica: Arc<Replica>, authority: Authority) {
    let cluster = &replica.cluster;
    while cluster.failure().is_none() {
        // A leader that has lost its majority still reports itself as leader, but cannot confirm a read.
        let is_due = || replica.record().due(&authority.directory, now_s());
        let leads = is_due().is_some()
            && cluster.is_leader()
            && cluster.read(cluster::ReadMode::Linearizable, None).await.is_ok();
        replica.synchronise().await;
        match is_due().filter(|_| leads) {
            Some(Step::Order) => order(&replica, &authority).await,
            Some(Step::AskWindow) => ask_window(&replica, &authority).await,
            None => {}
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn order(replica: &Replica, authority: &Authority) {
    let directory = &authority.directory;
    let replaced = replica.record().replaced(directory).and_then(|old| replica.parse(old).ok());
    replica.change(|record| record.begin_order(directory, now_s())).await;
    tracing::info!(name = replica.name, directory, "ordering a certificate");
    let ordered = timeout(ORDER_MAX, issue(replica, authority, replaced.as_ref())).await;
    match ordered.unwrap_or(Err(Error::Timeout(None))) {
        Ok(certificate) => replica.change(|record| record.order_succeeded(certificate, now_s())).await,
        Err(error) => {
            let text = error.to_string().replace(char::is_control, " ");
            let cause: String = text.chars().take(CAUSE_CHARACTERS_MAX).collect();
            tracing::warn!(cause, "the order of a certificate failed; check DNS, port 80 and acme.directory");
            replica.change(|record| record.order_failed(cause, now_s(), authority.retry_after_s())).await;
        }
    }
}

async fn issue(
    replica: &Replica,
    authority: &Authority,
    replaced: Option<&IssuedCertificate>,
) -> Result<Certificate, Error> {
    if replica.record().account_key.is_empty() {
        let key = authority::new_account_key()?;
        replica.change(|record| record.account_key = key).await;
    }
    let key = replica.record().account_key;
    let account = authority.account(&key).await?;
    let replaced = replaced.and_then(authority::identifier);
    let (chain, key) =
        authority::order(&account, &replica.name, replaced, |response| publish(replica, response)).await?;
    let issued =
        IssuedCertificate::parse(&chain, &key, &replica.name).map_err(|cause| Error::Other(cause.into()))?;
    Ok(Certificate::new(&authority.directory, chain, key, issued.validity, now_s()))
}

/// Gives the response to a challenge to all nodes that answer.
async fn publish(replica: &Replica, key_authorization: String) {
    replica.change(|record| record.key_authorization = key_authorization).await;
    let shared = async {
        while !replica.synchronise().await {
            tokio::time::sleep(SHARING_INTERVAL).await;
        }
    };
    if timeout(SHARING_MAX, shared).await.is_err() {
        tracing::warn!(
            "a peer has not copied the ACME challenge; check that tls.common_url is the same on all nodes"
        );
    }
}

async fn ask_window(replica: &Replica, authority: &Authority) {
    let record = replica.record();
    let certificate = record.certificate.as_ref().and_then(|certificate| replica.parse(certificate).ok());
    let ask = async {
        let identifier =
            certificate.as_ref().and_then(authority::identifier).ok_or("the certificate's identifier")?;
        authority::window(&authority.account(&record.account_key).await?, &identifier).await
    };
    let answer = timeout(WINDOW_MAX, ask).await.unwrap_or(Err(Error::Timeout(None)));
    if let Err(error) = &answer {
        tracing::debug!(%error, "the authority suggests no time for the renewal");
    }
    let (window, retry_after_s) = answer.ok().unzip();
    let follow = |record: &mut Record| {
        let Some(certificate) = &mut record.certificate else { return };
        if let Some(window) = window {
            certificate.follow_window(window, now_s(), getrandom::u32().unwrap_or_default());
        }
        certificate.ask_window_later(now_s(), retry_after_s);
    };
    replica.change(follow).await;
}
