//! `rakit health`: one line for each member, and an exit code for monitors.
//!
//! Invariant: if the command did not query a member directly, that member counts as healthy only if a queried node
//! reports it as reachable.

use api_contract::conditions::{self, Condition, Kind, Severity};
use api_contract::dto::cluster::Member;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::{Language, language};
use node_setup::text;
use serde_json::{Value, json};
use tally::ids::NodeId;

use super::level;
use crate::poller::{Answers, NodePoller, SiteReport, messages};

/// Exits 3 on any fault, 4 when no node answers.
pub fn run(operator: &Operator, output: &Output) -> Result<(), Failure> {
    let answers = block_on(async { Ok(NodePoller::new(operator)?.poll().await) })?;
    if answers.nodes.is_empty() {
        let why = answers.silent.iter().map(|(_, _, why)| why.as_str()).collect::<Vec<_>>().join("; ");
        return Err(Failure::unavailable(text!(
            "tidak ada simpul yang menjawab ({why}); periksa --ops, terowongannya, dan log simpulnya",
            "no node answers ({why}); check --ops, the tunnels, and the nodes' logs"
        )));
    }
    let health = Health::of(&answers);
    output.answer(&health.json(), || health.text());
    health.verdict()
}

pub(super) struct Health<'a> {
    answers: &'a Answers,
    conditions: Vec<Condition>,
}

impl<'a> Health<'a> {
    pub(super) fn of(answers: &'a Answers) -> Self {
        Self { answers, conditions: answers.conditions() }
    }

    fn faults(&self) -> impl Iterator<Item = &Condition> {
        self.conditions.iter().filter(|one| one.severity() == Severity::Fault)
    }

    pub(super) fn verdict(&self) -> Result<(), Failure> {
        if let Some(fault) = self.faults().find(|fault| fault.node.is_none()) {
            return Err(Failure::unhealthy(fault.text(language())));
        }
        let members = self.answers.members();
        match members.iter().filter(|(member, _)| !self.reasons(member, language()).is_empty()).count() {
            0 => Ok(()),
            count => {
                Err(Failure::unhealthy(text!("simpul yang tidak sehat: {count}", "unhealthy nodes: {count}")))
            }
        }
    }

    /// The member's faults. Its line already says "unhealthy", so the cause alone stands for an outage.
    fn reasons(&self, member: &Member, language: Language) -> Vec<String> {
        let reason = |fault: &Condition| {
            let cause =
                fault.cause_in(language).filter(|_| matches!(fault.kind, Kind::Silent | Kind::NotReady));
            cause.unwrap_or_else(|| fault.text(language))
        };
        self.faults().filter(|fault| fault.node == Some(member.id)).map(reason).collect()
    }

    /// The advice, and all conditions that are not on a member's line.
    fn advice(&self) -> Vec<String> {
        let rest =
            self.conditions.iter().filter(|one| one.node.is_none() || one.severity() != Severity::Fault);
        self.answers.advice().into_iter().chain(rest.map(messages::line)).collect()
    }

    fn is_asked(&self, member: &Member) -> bool {
        !self.answers.unasked().contains(&NodeId(member.id))
    }

    pub(super) fn json(&self) -> Value {
        let node = |member: &Member| {
            let reasons = self.reasons(member, Language::English);
            json!({
                "id": member.id, "address": member.peer_address, "asked": self.is_asked(member),
                "healthy": reasons.is_empty(), "reasons": reasons, "site": member.site,
            })
        };
        let cluster = self.answers.newest().filter(|cluster| conditions::has_majority(cluster));
        json!({
            "healthy": self.verdict().is_ok(),
            "leader": cluster.and_then(|cluster| cluster.leader),
            "nodes": self.answers.members().into_iter().map(|(member, _)| node(member)).collect::<Vec<_>>(),
            "advice": self.advice(),
            "conditions": self.conditions.iter().map(messages::json).collect::<Vec<_>>(),
            "level_available": level::available(self.answers),
            "sites": SiteReport::of(self.answers).json(),
        })
    }

    pub(super) fn text(&self) -> String {
        let mut lines: Vec<String> =
            self.answers.members().into_iter().map(|(member, _)| self.line(member)).collect();
        lines.extend(SiteReport::of(self.answers).lines(&self.conditions));
        for advice in self.advice() {
            if !lines.iter().any(|line| line.contains(&advice)) {
                lines.push(advice);
            }
        }
        lines.extend(level::available(self.answers).map(level::notice));
        lines.join("\n")
    }

    fn line(&self, member: &Member) -> String {
        let id = member.id;
        let address = match &member.site {
            Some(site) => format!("{site}, {}", member.peer_address),
            None => member.peer_address.clone(),
        };
        let reasons = self.reasons(member, language()).join("; ");
        match (reasons.is_empty(), self.is_asked(member)) {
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
