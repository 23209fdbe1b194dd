//! The cluster and node that a data directory belongs to.

use tally::ids::hex;

/// Identity of a data directory. Stored in a file and in both databases; never changes after creation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Identity {
    pub cluster: [u8; 16],
    /// Epoch of the cluster's history, from 1.
    pub epoch: u64,
    pub node: u64,
    /// A random value chosen when the data directory is created. It distinguishes a wiped node from its predecessor
    /// with the same node id.
    pub incarnation: [u8; 16],
    /// Whether the node serves reads only.
    pub edge: bool,
}

/// The identity that the caller expects a data directory to have. It comes from the node's certificate.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ExpectedIdentity {
    pub cluster: [u8; 16],
    pub node: u64,
}

impl Identity {
    /// The cluster's identifier as 32 hexadecimal digits.
    pub fn cluster_text(&self) -> String {
        hex(&self.cluster)
    }
}
