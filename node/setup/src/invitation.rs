//! The invitation file for a new node: the URL to contact, the authority to trust and the secret to present.
//!
//! Invariant: the file is readable only by its owner, and it never contains a key. Any user who has the file can add
//! one node to the cluster, once, until the invitation expires.

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::durable::{self, Access};
use crate::failure::{Failure, write_error};
use crate::text;
use crate::tls::identity::cluster_from_hex;

const FORMAT: u32 = 1;
const SECRET_BYTES: usize = 32;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct InvitationFile {
    pub format: u32,
    pub cluster: String,
    /// Whether the invitation is for an edge (read-only) node.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub edge: bool,
    /// Officer URL of the node that accepts the join request.
    pub officer_url: String,
    pub secret: String,
    /// Certificate of the cluster's authority (PEM).
    pub authority: String,
}

impl InvitationFile {
    /// Creates an invitation with a new secret.
    pub fn new(cluster: String, edge: bool, officer_url: String, authority: String) -> Result<Self, Failure> {
        let mut secret = [0; SECRET_BYTES];
        getrandom::fill(&mut secret).map_err(|error| Failure::failed(error.to_string()))?;
        Ok(Self { format: FORMAT, cluster, edge, officer_url, secret: tally::ids::hex(&secret), authority })
    }

    /// Writes the file, readable by its owner only.
    pub fn save(&self, path: &Path) -> Result<(), Failure> {
        let bytes = serde_json::to_vec_pretty(self).map_err(|error| Failure::failed(error.to_string()))?;
        durable::write(path, &bytes, Access::Owner).map_err(|error| write_error(path, &error))
    }

    pub fn load(path: &Path) -> Result<Self, Failure> {
        let shown = path.display();
        let wrong = |fault: String| {
            Failure::usage(text!(
                "{shown}: bukan undangan ({fault}); buat dengan `rakit node invite`",
                "{shown}: not an invitation ({fault}); make one with `rakit node invite`"
            ))
        };
        let bytes = std::fs::read(path).map_err(|error| wrong(error.to_string()))?;
        let file: Self = serde_json::from_slice(&bytes).map_err(|error| wrong(error.to_string()))?;
        if file.format != FORMAT {
            return Err(wrong(format!("format {}", file.format)));
        }
        // Validate the cluster identifier now, before the join uses up a node id.
        file.cluster().ok_or_else(|| wrong(format!("cluster {:?}", file.cluster)))?;
        Ok(file)
    }

    pub fn cluster(&self) -> Option<[u8; 16]> {
        cluster_from_hex(&self.cluster)
    }
}
