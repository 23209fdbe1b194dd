//! `rakit health`: one line for each member, and an exit code for monitors.
//!
//! Invariant: if the command did not query a member directly, that member counts as healthy only if a queried node
//! reports it as reachable.

use api_contract::dto::cluster::{Cluster, Member};
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_client::translations;
use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;
use serde_json::json;
use tally::ids::NodeId;

use super::level;
use crate::rollout::{Answers, NodePoller, messages};
use crate::upgrade::Concern;

#[derive(Serialize)]
struct NodeHealth {
    id: u64,
    address: String,
    asked: bool,
    healthy: bool,
    reasons: Vec<String>,
    /// The text of `reasons` in the operator's language.
    #[serde(skip)]
    shown: String,
}

impl NodeHealth {
    fn of(member: &Member, own: Option<&Cluster>, answers: &Answers) -> Self {
        let node = NodeId(member.id);
        let asked = !answers.unasked().contains(&node);
        let reasons: Vec<String> = match own {
            Some(own) => {
                let key = own.log_key_damaged.then(|| messages::concern(&Concern::LogKey { node }));
                own.not_ready.iter().cloned().chain(key).collect()
            }
            None if asked => {
                let silent =
                    answers.silent.iter().filter(|(known, ..)| known.is_none_or(|known| known == node));
                silent.map(|(_, _, why)| why.clone()).collect()
            }
            None if member.reachable => Vec::new(),
            None => vec![text!("tidak terjangkau", "unreachable")],
        };
        let mut shown = own.map(translations::not_ready).unwrap_or_default();
        shown.extend(reasons.iter().skip(shown.len()).cloned());
        Self {
            id: member.id,
            address: member.peer_address.clone(),
            asked,
            healthy: reasons.is_empty(),
            reasons,
            shown: shown.join("; "),
        }
    }

    fn line(&self) -> String {
        let (id, address, reasons) = (self.id, &self.address, &self.shown);
        match (self.healthy, self.asked) {
            (true, true) => text!("simpul {id} ({address}) sehat", "node {id} ({address}) is healthy"),
            (true, false) => text!(
                "simpul {id} ({address}) terjangkau; tidak ditanya",
                "node {id} ({address}) is reachable; not asked"
            ),
            (false, _) => text!(
                "simpul {id} ({address}) tidak sehat: {reasons}",
                "node {id} ({address}) is unhealthy: {reasons}"
            ),
        }
    }
}

/// Exits 3 when a member is unhealthy, 4 when no node answers.
pub fn run(operator: &Operator, output: &Output) -> Result<(), Failure> {
    let answers = block_on(async { Ok(NodePoller::new(operator)?.poll().await) })?;
    let Some(cluster) = answers.newest() else {
        let why = answers.silent.iter().map(|(_, _, why)| why.as_str()).collect::<Vec<_>>().join("; ");
        return Err(Failure::unavailable(text!(
            "tidak ada simpul yang menjawab ({why}); nyalakan simpulnya, buka terowongannya, atau periksa --ops",
            "no node answers ({why}); start the nodes, open their tunnels, or check --ops"
        )));
    };
    let nodes: Vec<_> =
        answers.members().into_iter().map(|(member, own)| NodeHealth::of(member, own, &answers)).collect();
    let (unhealthy, advice) = (nodes.iter().filter(|node| !node.healthy).count(), answers.advice());
    let leader = cluster.leader.filter(|_| api_contract::advice::has_majority(cluster));
    let healthy = unhealthy == 0 && leader.is_some();
    let available = level::available(&answers);
    let answer = json!({
        "healthy": healthy, "leader": leader, "nodes": nodes, "advice": advice, "level_available": available,
    });
    output.answer(&answer, || {
        let lines = nodes.iter().map(NodeHealth::line).chain(advice.iter().cloned());
        lines.chain(available.map(level::notice)).collect::<Vec<_>>().join("\n")
    });
    match leader {
        _ if healthy => Ok(()),
        Some(_) => Err(Failure::unhealthy(text!(
            "simpul yang tidak sehat: {unhealthy}",
            "unhealthy nodes: {unhealthy}"
        ))),
        None => Err(Failure::unhealthy(text!(
            "tidak ada pemimpin, jadi formulir tidak diterima; nyalakan mayoritas simpul",
            "there is no leader, so no forms are taken; start a majority of the nodes"
        ))),
    }
}
