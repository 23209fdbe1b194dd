//! Rakit and etcd behind one interface, so that the same code measures both.

use std::path::Path;

use kit::country::CONTEST;
use kit::etcd::{Etcd, Timers};
use kit::links::Distance;

use crate::connection::{Connection, Protocol, Request};
use crate::etcd::{self, PutWriter};
use crate::forms::{self, FormWriter, Share};
use crate::load::Writer;
use crate::servers::Rakit;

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

impl System {
    pub(crate) async fn rakit(folder: &Path, distance: Option<Distance>) -> Self {
        let villages = forms::villages();
        let rakit = match distance {
            Some(distance) => Rakit::start_distant(folder, &villages, distance).await,
            None => Rakit::start_with_villages(folder, &villages).await,
        };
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

    async fn connect(&self, node: usize) -> Connection {
        match self {
            Self::Rakit { rakit, .. } => {
                Connection::open(&rakit.cluster.nodes()[node].officer, rakit.authority(), Protocol::Http1)
                    .await
            }
            Self::Etcd(etcd) => Connection::open(&etcd.url(node), &etcd.authority, Protocol::Http2).await,
        }
    }

    pub(crate) async fn writer<'a>(&'a self, node: usize, share: Share<'a>) -> Client<'a> {
        let connection = self.connect(node).await;
        match self {
            Self::Rakit { authorization, .. } => {
                Client::RakitWrites(FormWriter { connection, authorization, share, rows: 1 })
            }
            Self::Etcd(_) => Client::EtcdWrites(PutWriter { connection, share }),
        }
    }

    /// A client that sends linearizable reads.
    pub(crate) async fn reader(&self, node: usize) -> Client<'_> {
        let connection = self.connect(node).await;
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
