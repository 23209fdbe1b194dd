//! Queries the status of all nodes of a cluster.
//!
//! Invariant: nodes are queried concurrently, so all unreachable nodes together cost one timeout.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api_contract::client::{Client, ClientError};
use api_contract::dto::cluster::{Cluster, Member};
use api_contract::dto::roles::DiskState;
use api_contract::dto::rollout::Rollout;
use node_client::operator::{Operator, OperatorClient, once, settings};
use node_client::translations;
use node_client::transport::HttpTransport;
use node_setup::failure::Failure;
use node_setup::text;
use serde::{Deserialize, Serialize};
use tally::Levels;
use tally::ids::NodeId;

use crate::upgrade::{Certificate, NodeReport, Peer, Survey};

/// A node that does not answer within this time is shown as silent.
const ANSWER_MAX: Duration = Duration::from_secs(2);
/// Timeout for sending the rollout's progress to a node. The node uses it only for display.
const NOTE_MAX: Duration = Duration::from_millis(300);
/// Timeout for a request that changes a node. The node may wait several seconds for a leader.
const CHANGE_MAX: Duration = Duration::from_secs(15);

/// A client of the ops listeners of all nodes.
pub struct NodePoller {
    transport: Arc<HttpTransport>,
    endpoints: Vec<(Option<u64>, String)>,
    clients: Vec<OperatorClient>,
    notified: Vec<OperatorClient>,
    /// Each node's addresses, keyed by the id that the node last reported.
    found: BTreeMap<NodeId, NodeAddress>,
}

/// A node's ops URL and host. Part of the format of a rollout's state file.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct NodeAddress {
    pub ops: String,
    /// The host at which peers reach the node.
    pub host: String,
}

/// The responses from polling every node once.
#[derive(Debug, Default)]
pub struct Answers {
    /// Each node's response, by id.
    pub nodes: BTreeMap<NodeId, Cluster>,
    /// Addresses that did not answer, with the reason.
    pub silent: Vec<(Option<NodeId>, String, String)>,
}

impl NodePoller {
    pub fn new(operator: &Operator) -> Result<Self, Failure> {
        let transport = operator.transport()?;
        let endpoints = operator.endpoints()?;
        let clients = |within: Duration| {
            let client = |(_, url): &(Option<u64>, String)| {
                Client::new(Arc::clone(&transport), once(url.clone(), within))
            };
            endpoints.iter().map(client).collect::<Vec<_>>()
        };
        let (clients, notified) = (clients(ANSWER_MAX), clients(NOTE_MAX));
        Ok(Self { transport, endpoints, clients, notified, found: BTreeMap::new() })
    }

    pub async fn poll(&mut self) -> Answers {
        let asked = self.clients.iter().map(async |client| client.cluster().await);
        let answered = futures_util::future::join_all(asked).await;
        let mut answers = Answers::default();
        for ((known, url), answer) in self.endpoints.iter().zip(answered) {
            match answer {
                Ok(answer) => {
                    let reported = answer.value;
                    let node = NodeId(reported.node);
                    let host =
                        reported.own().map(|own| host_of(&own.peer_address).to_owned()).unwrap_or_default();
                    self.found.insert(node, NodeAddress { ops: url.clone(), host });
                    answers.nodes.insert(node, reported);
                }
                Err(error) => {
                    let known = known.map(NodeId).or_else(|| self.number_of(url));
                    answers.silent.push((known, url.clone(), describe_error(error)));
                }
            }
        }
        answers
    }

    fn number_of(&self, url: &str) -> Option<NodeId> {
        self.found.iter().find(|(_, found)| found.ops == url).map(|(node, _)| *node)
    }

    /// Adds addresses known from an earlier run, for nodes that do not respond now.
    pub fn remember(&mut self, addresses: BTreeMap<NodeId, NodeAddress>) {
        for (node, found) in addresses {
            self.found.entry(node).or_insert(found);
        }
    }

    /// The addresses of all nodes that have responded so far.
    pub const fn addresses(&self) -> &BTreeMap<NodeId, NodeAddress> {
        &self.found
    }

    /// A node's addresses. `None` unless the node has responded before or is listed in `cluster.json`.
    pub fn address_of(&self, node: NodeId) -> Option<NodeAddress> {
        let named = || {
            let (_, url) = self.endpoints.iter().find(|(known, _)| *known == Some(node.0))?;
            Some(NodeAddress { ops: url.clone(), host: host_of(url.split("//").nth(1)?).to_owned() })
        };
        self.found.get(&node).cloned().or_else(named)
    }

    /// A client for requests that change one node, such as a drain.
    pub fn one(&self, node: NodeId) -> Result<OperatorClient, String> {
        let found = self.address_of(node).ok_or_else(|| format!("node {}: no address is known", node.0))?;
        Ok(self.client(found.ops))
    }

    fn client(&self, url: String) -> OperatorClient {
        Client::new(Arc::clone(&self.transport), settings(vec![url], CHANGE_MAX))
    }

    /// A client for requests that change node `id`. Without an id, the operator must have given exactly one address.
    pub async fn pick(&mut self, id: Option<u64>) -> Result<OperatorClient, Failure> {
        if let Some(id) = id {
            let answers = self.poll().await;
            return self.one(NodeId(id)).map_err(|_| answers.missing_node(id));
        }
        match self.endpoints.as_slice() {
            [(_, url)] => Ok(self.client(url.clone())),
            _ => Err(Failure::usage(text!(
                "sebutkan nomor simpul itu, atau hanya satu --ops URL",
                "name the node's number, or only one --ops URL"
            ))),
        }
    }

    /// Sends the rollout's progress to all nodes; `None` clears it. Nodes use it only for display. A node that is still
    /// starting gets the next update instead.
    pub async fn note(&self, rollout: Option<&Rollout>) {
        let reported = self.notified.iter().map(async |client| client.note_rollout(rollout).await);
        drop(futures_util::future::join_all(reported).await);
    }
}

impl Answers {
    /// The responses as input for the rollout planner.
    pub fn survey(&self) -> Survey {
        let known = self.silent.iter().filter_map(|(node, _, why)| Some(((*node)?, why.clone())));
        Survey::new(
            self.nodes.values().map(node_report).collect(),
            &known.collect(),
            &self.unknown_address_error(),
        )
    }

    /// Members that were not queried because the operator gave no address for them. Returns an empty list if an address
    /// with an unknown node id did not answer, because that address could belong to any member.
    pub fn unasked(&self) -> Vec<NodeId> {
        if self.silent.iter().any(|(node, ..)| node.is_none()) {
            return Vec::new();
        }
        let silent = |id: u64| self.silent.iter().any(|(node, ..)| *node == Some(NodeId(id)));
        let members = self.members().into_iter().filter(|(_, own)| own.is_none());
        members.map(|(member, _)| member.id).filter(|id| !silent(*id)).map(NodeId).collect()
    }

    /// The error for a node that was not reached: either it does not respond, or the operator did not give its address.
    fn missing_node(&self, id: u64) -> Failure {
        if self.silent.iter().any(|(node, ..)| node.is_none()) {
            let why = self.unknown_address_error();
            return Failure::unavailable(text!(
                "simpul {id} tidak menjawab: {why}",
                "node {id} does not answer: {why}"
            ));
        }
        let named = self.nodes.keys().map(|node| node.0.to_string()).collect::<Vec<_>>().join(", ");
        Failure::precondition(text!(
            "simpul {id} tidak termasuk yang disebut ({named}); sebutkan listener operatornya dengan --ops",
            "node {id} is not among those that are named ({named}); name its own ops listener with --ops"
        ))
    }

    fn unknown_address_error(&self) -> String {
        let silent = self.silent.iter().filter(|(node, ..)| node.is_none());
        let silent: Vec<(&str, &str)> = silent.map(|(_, url, why)| (url.as_str(), why.as_str())).collect();
        match silent.as_slice() {
            [] => text!(
                "alamat listener operatornya tidak disebut",
                "the address of its ops listener was not named"
            ),
            [(url, why)] => format!("{url}: {why}"),
            [(_, why), ..] => {
                let urls = silent.iter().map(|(url, _)| *url).collect::<Vec<_>>().join(", ");
                text!("salah satu dari {urls}: {why}", "one of {urls}: {why}")
            }
        }
    }

    /// The response with the highest applied index. It is the source for membership and cluster-wide state.
    pub fn newest(&self) -> Option<&Cluster> {
        self.nodes.values().max_by_key(|reported| reported.index)
    }

    /// Advice for the operator on two kinds of node: members that neither this command nor their peers can reach, and
    /// nodes that are not members.
    pub fn advice(&self) -> Vec<String> {
        let Some(cluster) = self.newest() else { return Vec::new() };
        let silent = self.members().into_iter().filter(|(_, own)| own.is_none());
        let advice = (silent.filter(|(member, _)| !member.reachable)).map(|(member, _)| {
            api_contract::advice::unreachable(member, cluster).text(node_setup::messages::language())
        });
        advice
            .chain(self.nodes.keys().filter_map(|node| super::messages::outsider(node.0, cluster)))
            .collect()
    }

    /// Lists each member with its response, if any. If a member did not respond, its details come from a peer.
    pub fn members(&self) -> Vec<(&Member, Option<&Cluster>)> {
        let known = self.newest().map(|reported| reported.nodes.as_slice()).unwrap_or_default();
        let mut members = Vec::new();
        for known in known {
            let answer = self.nodes.get(&NodeId(known.id));
            members.push((answer.and_then(Cluster::own).unwrap_or(known), answer));
        }
        members
    }
}

fn describe_error(error: ClientError) -> String {
    match error {
        ClientError::Unavailable { last, problem, .. } => translations::unavailable(last, problem.as_deref()),
        ClientError::Refused(problem) => translations::detail(&problem),
        ClientError::Malformed(why) => why,
    }
}

/// The host of `host:port`. Also accepts an IPv6 address in brackets.
fn host_of(address: &str) -> &str {
    let host = address.split('/').next().unwrap_or(address);
    host.rsplit_once(':').map_or(host, |(host, _)| host).trim_matches(['[', ']'])
}

fn node_report(reported: &Cluster) -> NodeReport {
    let own = reported.own();
    let levels = own.and_then(|own| own.levels);
    NodeReport {
        node: NodeId(reported.node),
        cluster: reported.cluster.clone(),
        run: reported.run.clone(),
        release: own.and_then(|own| own.release.clone()).unwrap_or_default(),
        levels: levels
            .map_or(Levels::KNOWN, |levels| Levels { oldest: levels.oldest, newest: levels.newest }),
        level: reported.level,
        term: reported.term,
        leader: reported.leader.map(NodeId),
        applied: reported.index,
        committed: reported.committed,
        draining: own.is_some_and(|own| own.draining),
        not_ready: translations::not_ready(reported),
        log_key_damaged: reported.log_key_damaged,
        disk: own.map_or(DiskState::Plenty, |own| own.disk),
        certificates: reported
            .certificates
            .iter()
            .map(|life| Certificate { name: life.name.clone(), sha256: life.sha256.clone(), days: life.days })
            .collect(),
        members: reported
            .nodes
            .iter()
            .map(|member| Peer { node: NodeId(member.id), role: member.role, reachable: member.reachable })
            .collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_of_strips_port_and_brackets() {
        assert_eq!(host_of("10.0.0.1:8082"), "10.0.0.1");
        assert_eq!(host_of("[::1]:8082"), "::1");
        assert_eq!(host_of("simpul-1.kpu:8083/x"), "simpul-1.kpu");
    }
}
