//! Rakit and etcd behind one interface, so that the same code measures both.

use std::path::Path;

use kit::country::CONTEST;
use kit::etcd::{Etcd, Timers};
use kit::links::Distance;
use tests::client::{send, trusting};
use tests::cluster::Cluster;

use crate::connection::{Connection, Protocol, Request};
use crate::etcd::{self, PutWriter};
use crate::forms::{self, FormWriter, Share, Station};
use crate::load::Writer;
use crate::servers::{Rakit, metric};

const RAKIT_FLUSHES: &str = "rakit_log_fsync_duration_seconds_count";
const ETCD_FLUSHES: &str = "etcd_disk_wal_fsync_duration_seconds_count";

/// A running cluster of three nodes with default settings.
pub(crate) enum System {
    Rakit { rakit: Box<Rakit>, authorization: String },
    Etcd(Box<Etcd>),
}

/// A client with its own connection to one node.
pub(crate) enum Client<'a> {
    RakitWrites(FormWriter<'a>),
    RakitReads { connection: Connection, authorization: &'a str, path: String },
    EtcdWrites(PutWriter<'a>),
    EtcdReads(Connection),
}

/// A number of writers, and how they send forms to Rakit. Those of etcd always send single puts over HTTP/2.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) struct Load {
    pub(crate) clients: usize,
    /// The nodes that clients connect to: 0 is the leader, 1 and 2 are the followers.
    pub(crate) nodes: &'static [usize],
    pub(crate) protocol: Protocol,
    /// Forms per request.
    pub(crate) rows: u32,
}

impl Load {
    pub(crate) const fn of(clients: usize, nodes: &'static [usize]) -> Self {
        Self { clients, nodes, protocol: Protocol::Http1, rows: 1 }
    }
}

impl System {
    pub(crate) async fn rakit(folder: &Path, distance: Option<Distance>) -> Self {
        let cluster = match distance {
            Some(distance) => Cluster::distant(folder, distance).await,
            None => Cluster::with_settings(folder, 3, Vec::new()).await,
        };
        let rakit = Rakit::load(cluster, &forms::villages()).await;
        Self::Rakit { authorization: rakit.authorization(), rakit: Box::new(rakit) }
    }

    pub(crate) async fn etcd(folder: &Path, distance: Option<Distance>) -> Self {
        let etcd = Etcd::start_distant(folder, Timers::DEFAULT, distance).await;
        Self::Etcd(Box::new(etcd.expect("etcd starts: make setup installs it")))
    }

    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::Rakit { .. } => "rakit",
            Self::Etcd(_) => "etcd",
        }
    }

    pub(crate) async fn leader(&self) -> usize {
        match self {
            Self::Rakit { rakit, .. } => rakit.cluster.leader().await,
            Self::Etcd(etcd) => etcd.leader().await.expect("etcd has a leader"),
        }
    }

    /// The process of a node. All nodes must be running.
    pub(crate) fn pid(&self, node: usize) -> i32 {
        let pid = match self {
            Self::Rakit { rakit, .. } => rakit.cluster.pid(node),
            Self::Etcd(etcd) => etcd.pids().nth(node).and_then(|pid| i32::try_from(pid).ok()),
        };
        pid.expect("a running node")
    }

    /// Kills a node, starts it and waits until it is ready.
    pub(crate) async fn restart(&mut self, node: usize) {
        match self {
            Self::Rakit { rakit, .. } => {
                rakit.cluster.kill(node).await;
                rakit.cluster.restart(node).await;
            }
            Self::Etcd(etcd) => {
                etcd.kill(node);
                etcd.start_members(&[node]).await.expect("the etcd member starts");
            }
        }
    }

    /// Total number of log flushes across all nodes.
    pub(crate) async fn flushes(&self) -> Option<f64> {
        let mut sum = 0.0;
        for node in 0..3 {
            sum += match self {
                Self::Rakit { rakit, .. } => {
                    metric(&rakit.cluster.ops(node, "/metrics").await?.text, RAKIT_FLUSHES)?
                }
                Self::Etcd(etcd) => {
                    let request = trusting(&etcd.authority).get(format!("{}/metrics", etcd.url(node)));
                    metric(&send(request).await.ok()?.text, ETCD_FLUSHES)?
                }
            };
        }
        Some(sum)
    }

    async fn connect(&self, node: usize, protocol: Protocol) -> Connection {
        match self {
            Self::Rakit { rakit, .. } => {
                Connection::open(&rakit.cluster.nodes()[node].officer, rakit.authority(), protocol).await
            }
            Self::Etcd(etcd) => Connection::open(&etcd.url(node), &etcd.authority, Protocol::Http2).await,
        }
    }

    /// Connects the writers of `load`, each with its own share of the stations.
    pub(crate) async fn writers<'a>(&'a self, stations: &'a mut [Station], load: Load) -> Vec<Client<'a>> {
        let leader = self.leader().await;
        let mut writers = Vec::new();
        for (share, node) in
            Share::divide(stations, load.clients).take(load.clients).zip(load.nodes.iter().cycle())
        {
            writers.push(self.writer((leader + node) % 3, share, load.protocol, load.rows).await);
        }
        writers
    }

    pub(crate) async fn writer<'a>(
        &'a self,
        node: usize,
        share: Share<'a>,
        protocol: Protocol,
        rows: u32,
    ) -> Client<'a> {
        let connection = self.connect(node, protocol).await;
        match self {
            Self::Rakit { authorization, .. } => {
                Client::RakitWrites(FormWriter { connection, authorization, share, rows })
            }
            Self::Etcd(_) => Client::EtcdWrites(PutWriter { connection, share }),
        }
    }

    /// A client that sends linearizable reads.
    pub(crate) async fn reader(&self, node: usize) -> Client<'_> {
        let connection = self.connect(node, Protocol::Http1).await;
        match self {
            Self::Rakit { authorization, .. } => {
                let (village, _) = &forms::villages()[0];
                let path = format!("/api/v1/results/{CONTEST}/{village}?consistency=linearizable");
                Client::RakitReads { connection, authorization, path }
            }
            Self::Etcd(_) => Client::EtcdReads(connection),
        }
    }
}

impl Writer for Client<'_> {
    async fn write(&mut self) -> Result<u32, String> {
        match self {
            Self::RakitWrites(writer) => writer.write().await,
            Self::RakitReads { connection, authorization, path } => {
                let headers = [("authorization", *authorization)];
                let request = Request { method: "GET", path, headers: &headers, body: &[] };
                let body = String::from_utf8_lossy(connection.send(&request).await?);
                let is_result = body.starts_with('{') && !body.contains("urn:rakit:problem");
                if is_result { Ok(1) } else { Err(body.into_owned()) }
            }
            Self::EtcdWrites(writer) => writer.write().await,
            Self::EtcdReads(connection) => etcd::read(connection).await,
        }
    }
}
