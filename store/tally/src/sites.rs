//! The site (data centre) of each node, and the sites that should lead.
//!
//! Invariant: sites never affect a quorum. They only choose among possible leaders, and explain risks to operators.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

use crate::ids::NodeId;

/// The feature level from which nodes have sites.
pub const SITES_LEVEL: u32 = 10;
/// As long as a Kubernetes label, so that the name of any zone fits.
pub const NAME_BYTES_MAX: usize = 63;
/// More than any cluster has members.
pub const NODES_MAX: usize = 256;
/// As many as a new cluster can have voters.
pub const PREFERRED_MAX: usize = 9;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Sites {
    /// Ordered by node. It may still list former members.
    pub nodes: Vec<(NodeId, String)>,
    /// The sites that should lead, the best first.
    pub preferred: Vec<String>,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct SitesChange {
    /// The new site of each of these nodes; `None` removes it. Other nodes keep theirs.
    pub nodes: Vec<(NodeId, Option<String>)>,
    /// Replaces the preferred sites; `None` keeps them.
    pub preferred: Option<Vec<String>>,
}

/// Whether `name` can name a site. Capitals are refused, because two spellings of one site would count as two sites.
pub fn name_allowed(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"._-".contains(&byte);
    (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_allowed)
}

impl Sites {
    pub fn of(&self, node: NodeId) -> Option<&str> {
        self.nodes.iter().find(|(id, _)| *id == node).map(|(_, site)| site.as_str())
    }

    /// The position of the node's site among the preferred ones; lower is better. All other nodes share the last rank.
    pub fn rank(&self, node: NodeId) -> usize {
        let site = self.of(node);
        self.preferred.iter().position(|name| Some(name.as_str()) == site).unwrap_or(self.preferred.len())
    }

    /// The sites after `change`. `None` if a name is not allowed, or a list is too long.
    pub fn changed(&self, change: &SitesChange) -> Option<Self> {
        let mut nodes: BTreeMap<NodeId, String> = self.nodes.iter().cloned().collect();
        for (node, site) in &change.nodes {
            match site {
                Some(site) => nodes.insert(*node, site.clone()),
                None => nodes.remove(node),
            };
        }
        let preferred = change.preferred.as_ref().unwrap_or(&self.preferred).clone();
        let is_valid = nodes.len() <= NODES_MAX
            && preferred.len() <= PREFERRED_MAX
            && nodes.values().chain(&preferred).all(|name| name_allowed(name));
        is_valid.then(|| Self { nodes: nodes.into_iter().collect(), preferred })
    }
}
