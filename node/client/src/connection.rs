//! How a client command signs in to a cluster.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use node_setup::failure::Failure;
use node_setup::text;
use serde::{Deserialize, Serialize};

use crate::client::{Client, Credentials};
use crate::password;
use crate::target::{Listener, Target};
use node_setup::context::Context;

/// Options that select the cluster, for commands that sign in.
#[derive(Clone, Debug, Args)]
pub struct Connection {
    #[command(flatten)]
    target: Target,
}

/// The URLs of the officer listeners, the CA certificate to trust, and the credentials.
type Officers = (Vec<String>, Option<PathBuf>, Option<Credentials>);

/// Contents of `cluster.json`: the addresses of a cluster.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ClusterFile {
    pub cluster: String,
    /// Path of the cluster's CA certificate.
    pub ca: PathBuf,
    pub admin: AdminEntry,
    pub nodes: Vec<NodeEntry>,
}

/// The administrator in a `cluster.json`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AdminEntry {
    pub username: String,
    pub password: String,
}

/// A node in a `cluster.json`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NodeEntry {
    pub id: u64,
    pub pid: u32,
    pub dir: PathBuf,
    pub public: String,
    pub officer: String,
    pub peer: String,
    pub ops: String,
    /// The command line that restarts the node.
    pub command: Vec<String>,
}

impl Connection {
    /// A client of the officer listeners. It signs in on its first request.
    pub fn officer(&self, patience: Duration) -> Result<Client, Failure> {
        let (endpoints, ca, credentials) = self.officers()?;
        Client::new(endpoints, ca.as_deref(), credentials, patience)
    }

    /// Like [`Self::officer`], but with a longer timeout per attempt, because a node needs time to process master data.
    pub fn officer_for_master_data(&self, patience: Duration) -> Result<Client, Failure> {
        let (endpoints, ca, credentials) = self.officers()?;
        Client::for_master_data(endpoints, ca.as_deref(), credentials, patience)
    }

    /// One client per node. Each client tries its own node first and fails over to the others.
    pub fn officer_at_each(&self, patience: Duration) -> Result<Vec<Client>, Failure> {
        let (endpoints, ca, credentials) = self.officers()?;
        let client = |place: usize| {
            let mut endpoints = endpoints.clone();
            endpoints.rotate_left(place);
            Client::new(endpoints, ca.as_deref(), credentials.clone(), patience)
        };
        (0..endpoints.len()).map(client).collect()
    }

    fn officers(&self) -> Result<Officers, Failure> {
        let Context { nodes, ca, admin, .. } = self.target.context(Listener::Officer)?;
        let endpoints = nodes.into_iter().map(|node| node.officer).collect();
        // Officer listeners always use TLS, so a CA certificate is required. Ops listeners on loopback need none.
        if ca.is_none() {
            return Err(Failure::usage(text!(
                "sebutkan --cluster FILE, atau --officer URL --ca FILE --username NAME",
                "name --cluster FILE, or --officer URL --ca FILE --username NAME"
            )));
        }
        // The password stored in the `Context` belongs to one account. Ignore it if the user names another account.
        let account = Some(admin)
            .filter(|admin| self.target.username.is_none() || self.target.username == admin.username);
        let account = account.unwrap_or_default();
        let Some(username) = self.target.username.clone().or(account.username) else {
            return Err(Failure::usage(text!("sebutkan --username NAME", "name --username NAME")));
        };
        if let Some(password) = account.password.filter(|_| self.target.password_file.is_none()) {
            return Ok((endpoints, ca, Some(Credentials { username, password, marked: false })));
        }
        let kept = account
            .password_file
            .filter(|file| file.exists() && std::env::var_os(password::VARIABLE).is_none());
        let file = self.target.password_file.clone().or(kept);
        let password = password::read(file.as_deref(), Some(password::VARIABLE))?;
        let marked = file.as_deref().is_some_and(password::is_marked);
        Ok((endpoints, ca, Some(Credentials { username, password, marked })))
    }
}
