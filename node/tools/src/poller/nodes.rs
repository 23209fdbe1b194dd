//! Queries the status of all nodes of a cluster.
//!
//! Invariant: nodes are queried concurrently, so all unreachable nodes together cost one timeout.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api_contract::client::{Client, ClientError};
use api_contract::conditions::{self, Condition, Kind};
use api_contract::dto::cluster::{Cluster, Follower, Member, Signals};
use api_contract::dto::rollout::Rollout;
use clap::Args;
use node_client::operator::{Operator, OperatorClient, once, settings};
use node_client::translations;
use node_client::transport::HttpTransport;
use node_setup::failure::Failure;
use node_setup::text;
use serde::{Deserialize, Serialize};
use tally::ids::NodeId;

use super::check::current_conditions;
use super::survey::Survey;

/// A node that does not answer within this time is shown as silent.
const ANSWER_MAX: Duration = Duration::from_secs(2);
/// Timeout for sending the rollout's progress to a node. The next report replaces a lost one.
const NOTE_MAX: Duration = Duration::from_millis(300);
/// Timeout for a request that changes a node. The node may wait several seconds for a leader.
const CHANGE_MAX: Duration = Duration::from_secs(15);

#[derive(Clone, Debug, Default, Args)]
pub struct IgnoredConditions {
    /// Disregard a condition that you know of; may be repeated
    /// | Mengabaikan kondisi yang sudah diketahui; boleh diulang
    #[arg(long = "ignore", value_name = "CODE", value_parser = ["bucket", "scanner", "clock-step"])]
    codes: Vec<String>,
}

/// A client of the ops listeners of all nodes.
pub struct NodePoller {
    transport: Arc<HttpTransport>,
    endpoints: Vec<(Option<u64>, String)>,
    clients: Vec<OperatorClient>,
    notified: Vec<OperatorClient>,
    /// Each node's addresses, keyed by the id that the node last reported.
    found: BTreeMap<NodeId, NodeAddress>,
    ignored: IgnoredConditions,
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
    pub ignored: IgnoredConditions,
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
        Ok(Self {
            transport,
            endpoints,
            clients,
            notified,
            found: BTreeMap::new(),
            ignored: IgnoredConditions::default(),
        })
    }

    #[must_use]
    pub fn ignoring(self, ignored: &IgnoredConditions) -> Self {
        Self { ignored: ignored.clone(), ..self }
    }

    pub fn ignores(&self, kind: Kind) -> bool {
        self.ignored.codes.iter().any(|code| code == kind.declaration().code)
    }

    pub async fn poll(&mut self) -> Answers {
        let asked = self.clients.iter().map(status);
        let answered = futures_util::future::join_all(asked).await;
        let mut answers = Answers { ignored: self.ignored.clone(), ..Answers::default() };
        for ((known, url), answer) in self.endpoints.iter().zip(answered) {
            match answer {
                Ok(reported) => {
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
        self.find_members_ahead(&mut answers).await;
        answers.share_followers();
        answers
    }

    /// Records in the leader's answer which members have applied more than its log holds. A member that answered after
    /// the leader may just be newer, so the leader is asked again.
    async fn find_members_ahead(&self, answers: &mut Answers) -> Option<()> {
        let highest = answers.newest()?.index;
        let is_overtaken =
            |status: &&Cluster| status.leader == Some(status.node) && status.last_index < highest;
        let leader = NodeId(answers.nodes.values().find(is_overtaken)?.node);
        let url = &self.found.get(&leader)?.ops;
        let client = self.clients.get(self.endpoints.iter().position(|(_, known)| known == url)?)?;
        let mut again = status(client).await.ok().filter(|again| is_overtaken(&again))?;
        for member in &mut again.nodes {
            let own = answers.nodes.get(&NodeId(member.id)).filter(|own| own.term <= again.term);
            member.index = member.index.max(own.map(|own| own.index));
        }
        answers.nodes.insert(leader, again).map(drop)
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

    /// Sends the rollout's progress to all nodes; `None` clears it. Nodes display it, and meanwhile move leadership to
    /// no preferred site. A node that is still starting gets the next update instead.
    pub async fn note(&self, rollout: Option<&Rollout>) {
        // No later report repeats the end, so it gets more time.
        let clients = if rollout.is_some() { &self.notified } else { &self.clients };
        let reported = clients.iter().map(async |client| client.note_rollout(rollout).await);
        drop(futures_util::future::join_all(reported).await);
    }
}

impl Answers {
    /// Gives all nodes the best report of each follower that a current node has. The others have only missed one.
    fn share_followers(&mut self) {
        let newest = self.newest().map_or(0, |status| status.index);
        let is_current = |status: &&Cluster| {
            status.leader.is_some()
                && conditions::has_majority(status)
                && newest - status.index <= conditions::LAG_ENTRIES_MAX
        };
        let current = self.nodes.values().filter(is_current);
        let mut best: BTreeMap<String, Follower> = BTreeMap::new();
        // Without a report, the longest wait counts.
        let rank =
            |one: &Follower| (!one.reported, if one.reported { one.lag_ms } else { u64::MAX - one.lag_ms });
        for follower in current.filter_map(|status| status.signals.as_ref()).flat_map(Signals::all_followers)
        {
            if best.get(&follower.name).is_none_or(|known| rank(&follower) < rank(known)) {
                best.insert(follower.name.clone(), follower);
            }
        }
        // A node that does not know a follower's name means one of those that have a name.
        if best.len() > 1 {
            best.remove("");
        }
        if best.is_empty() {
            return;
        }
        for signals in self.nodes.values_mut().filter_map(|status| status.signals.as_mut()) {
            signals.followers = best.values().cloned().collect();
        }
    }

    /// The responses as input for the rollout planner.
    pub fn survey(&self) -> Survey {
        let known = self.silent.iter().filter_map(|(node, _, why)| Some(((*node)?, why.clone())));
        let answers: Vec<Cluster> = self.nodes.values().cloned().collect();
        Survey::new(&answers, &known.collect(), &self.unknown_address_error()).ignoring(&self.ignored.codes)
    }

    /// The leader that a majority agrees on. If the operator named only some nodes, their word is enough.
    pub fn leader(&self) -> Option<NodeId> {
        let newest =
            self.newest().filter(|newest| conditions::has_majority(newest) && !self.unasked().is_empty());
        self.survey().leader().or_else(|| newest?.leader.map(NodeId))
    }

    /// All conditions, the most severe first. A member that was not queried is judged by what a peer knows of it.
    pub fn conditions(&self) -> Vec<Condition> {
        let unasked = self.unasked();
        let is_unasked = |one: &Condition| one.node.is_some_and(|node| unasked.contains(&NodeId(node)));
        let mut found = current_conditions(&self.survey());
        found.retain(|one| !(one.kind == Kind::Silent && is_unasked(one)));
        found.retain(|one| one.kind != Kind::NoLeader || self.leader().is_none());
        for one in self.newest().map(conditions::of).unwrap_or_default() {
            if is_unasked(&one) && !one.node.is_some_and(|node| self.is_fenced(node)) && !found.contains(&one)
            {
                found.push(one);
            }
        }
        found.sort_by_key(Condition::severity);
        found
    }

    /// Only one node may know that a member is fenced. The others take it for unreachable, and advise accordingly.
    fn is_fenced(&self, node: u64) -> bool {
        let mut members = self.nodes.values().flat_map(|status| &status.nodes);
        members.any(|member| member.id == node && member.lost_index.is_some())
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
        let advice = (silent.filter(|(member, _)| !member.reachable && !self.is_fenced(member.id))).map(
            |(member, _)| conditions::unreachable(member, cluster).text(node_setup::messages::language()),
        );
        advice
            .chain(self.nodes.keys().filter_map(|node| super::messages::outsider(node.0, cluster)))
            .collect()
    }

    /// Lists each member with its response, if any, grouped by site. If a member did not respond, its details come from
    /// a peer.
    pub fn members(&self) -> Vec<(&Member, Option<&Cluster>)> {
        let known = self.newest().map(|reported| reported.nodes.as_slice()).unwrap_or_default();
        let mut members = Vec::new();
        for known in known {
            let answer = self.nodes.get(&NodeId(known.id));
            members.push((answer.and_then(Cluster::own).unwrap_or(known), answer));
        }
        members.sort_by_key(|(member, _)| (member.site.is_none(), member.site.clone()));
        members
    }
}

async fn status(client: &OperatorClient) -> Result<Cluster, ClientError> {
    Ok(client.cluster().await?.value)
}

fn describe_error(error: ClientError) -> String {
    match error {
        ClientError::Unavailable { last, problem, .. } => translations::unavailable(last, problem.as_deref()),
        ClientError::Refused(problem) => translations::detail(&problem),
        ClientError::Malformed(why) => why,
    }
}

/// The host of `host:port`. Also accepts an IPv6 address in brackets.
pub(crate) fn host_of(address: &str) -> &str {
    let host = address.split('/').next().unwrap_or(address);
    host.rsplit_once(':').map_or(host, |(host, _)| host).trim_matches(['[', ']'])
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
