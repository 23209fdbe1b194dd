//! Gives the cluster its connections to other nodes. [`node_setup::tls::dial`] runs the handshakes.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use cluster::{BoxedIo, Dial, Purpose};
use futures_util::future::BoxFuture;
use node_setup::settings::Peer;
use node_setup::tls::dial;
use node_setup::tls::live::LiveTls;
use tally::ids::NodeId;

#[derive(Clone)]
pub(crate) struct PeerDialer {
    tls: Arc<LiveTls>,
    /// Addresses by node id that replace the stored ones. A wrong one is harmless: the handshake checks the peer's id.
    overrides: BTreeMap<u64, String>,
}

impl PeerDialer {
    /// A dialer that presents the most recently loaded certificate on each new connection.
    pub(crate) const fn new(tls: Arc<LiveTls>) -> Self {
        Self { tls, overrides: BTreeMap::new() }
    }

    pub(crate) fn with_overrides(self, settings: &Peer) -> Self {
        let overrides = settings.overridden().unwrap_or_default();
        if !overrides.is_empty() {
            tracing::warn!(
                overrides = settings.overrides,
                "listeners.peer.overrides replaces stored addresses; remove it after `rakit node move`"
            );
        }
        Self { overrides, ..self }
    }
}

impl Dial for PeerDialer {
    fn dial(
        &self,
        peer: NodeId,
        address: &str,
        _purpose: Purpose,
    ) -> BoxFuture<'static, io::Result<BoxedIo>> {
        let configuration = Arc::clone(&self.tls.now().peer_client);
        let is_overridden = self.overrides.contains_key(&peer.0);
        let address = self.overrides.get(&peer.0).map_or(address, String::as_str).to_owned();
        Box::pin(async move {
            let stream = dial::connect_peer(configuration, peer, &address).await.map_err(|error| {
                // The caller's log names only the stored address.
                if is_overridden {
                    io::Error::new(error.kind(), format!("{address} of listeners.peer.overrides: {error}"))
                } else {
                    error
                }
            })?;
            let stream: BoxedIo = Box::new(stream);
            Ok(stream)
        })
    }
}
