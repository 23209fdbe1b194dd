//! `rakit cluster`: checks whether the cluster can lose a node.
//!
//! Invariant: read-only. Exits 3 if it is unsafe to take a node out.

use api_contract::conditions::Condition;
use clap::Subcommand;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use tally::ids::NodeId;

use crate::poller::{NodePoller, conditions_without, messages};

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Show what would break if a node were lost now
    /// | Mengatakan apa yang rusak bila sebuah simpul pergi sekarang
    Check {
        /// Number of that node; default: each node in turn
        /// | Nomor simpul itu; tanpa ini setiap simpul bergiliran
        #[arg(long, value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
        without: Option<u64>,
        #[command(flatten)]
        operator: Operator,
    },
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    let Verb::Check { without, operator } = verb;
    let survey = block_on(async { Ok(NodePoller::new(operator)?.poll().await.survey()) })?;
    if survey.is_empty() {
        return Err(Failure::unavailable(messages::no_response()));
    }
    let mut asked: Vec<NodeId> = survey.members().map(|(node, _)| node).collect();
    if let Some(id) = without {
        asked.retain(|node| node.0 == *id);
        if asked.is_empty() {
            return Err(Failure::precondition(text!(
                "simpul {id} bukan anggota",
                "node {id} is not a member"
            )));
        }
    }
    let found: Vec<(NodeId, Vec<Condition>)> =
        asked.into_iter().map(|node| (node, conditions_without(&survey, node))).collect();
    let shown = found.iter().map(|(node, found)| {
        json!({"id": node.0, "may_go": !found.iter().any(Condition::stops), "concerns": found.iter().map(messages::json).collect::<Vec<_>>()})
    });
    let shown: Vec<_> = shown.collect();
    output.answer(&json!({"leader": survey.leader().map(|node| node.0), "nodes": shown}), || {
        let mut lines = Vec::new();
        for (node, found) in &found {
            let id = node.0;
            lines.push(if found.iter().any(Condition::stops) {
                text!("simpul {id} tidak boleh pergi sekarang", "node {id} must not go now")
            } else {
                text!("simpul {id} boleh pergi", "node {id} may go")
            });
            lines.extend(found.iter().map(|one| format!("  - {}", messages::line(one))));
        }
        lines.join("\n")
    });
    let stuck = found.iter().filter(|(_, found)| found.iter().any(Condition::stops)).count();
    if stuck == 0 {
        return Ok(());
    }
    Err(Failure::unhealthy(text!(
        "simpul yang tidak boleh pergi sekarang: {stuck}",
        "nodes that must not go now: {stuck}"
    )))
}
