//! How an operator's command finds the ops listeners of a cluster.
//!
//! Invariant: plain HTTP is used only for an `http` URL (loopback). TLS uses a certificate of this cluster.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use api_contract::client::{Client, ClientSettings};
use clap::Args;
use futures_util::future::LocalBoxFuture;
use node_setup::failure::Failure;
use node_setup::text;
use tally::units;

use crate::target::{Listener, Target};
use crate::transport::HttpTransport;

/// Options that select the cluster, for operator commands.
#[derive(Clone, Debug, Args)]
pub struct Operator {
    #[command(flatten)]
    target: Target,
}

pub type OperatorClient = Client<HttpTransport>;

impl Operator {
    /// Selects the cluster of a context file. Each call reads the file again.
    pub fn of_context(file: PathBuf) -> Self {
        Self { target: Target::of_context(file) }
    }

    /// URLs of the ops listeners, with the node's number where it is known.
    pub fn endpoints(&self) -> Result<Vec<(Option<u64>, String)>, Failure> {
        Ok(self.target.context(Listener::Ops)?.nodes.into_iter().map(|node| (node.id, node.ops)).collect())
    }

    pub fn urls(&self) -> Result<Vec<String>, Failure> {
        Ok(self.endpoints()?.into_iter().map(|(_, url)| url).collect())
    }

    pub fn transport(&self) -> Result<Arc<HttpTransport>, Failure> {
        let context = self.target.context(Listener::Ops)?;
        let identity = context.certificate.as_deref().zip(context.key.as_deref());
        // Without a client certificate, use only `--ca` and ignore `context.ca`. This user may be unable to read the
        // file in `context.ca`, and plain HTTP does not need it.
        let ca = if identity.is_some() { context.ca.as_deref() } else { self.target.named_authority() };
        if identity.is_some() && ca.is_none() {
            return Err(Failure::usage(text!(
                "--certificate perlu --ca FILE",
                "--certificate needs --ca FILE"
            )));
        }
        Ok(Arc::new(HttpTransport::with_identity(ca, identity)?))
    }

    /// A client that fails over to another node when one does not respond.
    pub fn any(&self, attempt: Duration) -> Result<OperatorClient, Failure> {
        Ok(Client::new(self.transport()?, settings(self.urls()?, attempt)))
    }

    /// Returns one client per node, paired with that node's URL.
    pub fn each(&self, attempt: Duration) -> Result<Vec<(String, OperatorClient)>, Failure> {
        let transport = self.transport()?;
        let client = |url: String| {
            let client = Client::new(Arc::clone(&transport), settings(vec![url.clone()], attempt));
            (url, client)
        };
        Ok(self.urls()?.into_iter().map(client).collect())
    }
}

/// Client settings with a timeout of `attempt` per attempt and twice that in total.
pub fn settings(endpoints: Vec<String>, attempt: Duration) -> ClientSettings {
    let attempt_ms = units::millis(attempt);
    ClientSettings { attempt_ms, deadline_ms: attempt_ms * 2, ..ClientSettings::new(endpoints) }
}

/// Client settings for a single attempt at one node, with a timeout of `within`.
pub fn once(endpoint: String, within: Duration) -> ClientSettings {
    let within_ms = units::millis(within);
    ClientSettings {
        attempt_ms: within_ms,
        deadline_ms: within_ms,
        attempts_max: 1,
        ..ClientSettings::new(vec![endpoint])
    }
}

/// Runs a command's asynchronous part.
pub fn block_on<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| Failure::failed(error.to_string()))?;
    // Boxing erases the future's type, so the compiler generates tokio's scheduler loop only once for all commands.
    let work: LocalBoxFuture<'_, _> = Box::pin(work);
    runtime.block_on(work)
}
