//! Merges the conditions that the members report, and predicts what would break if one node stopped.
//!
//! Invariant: a node may stop only if all other voters are healthy and form a majority.

use api_contract::conditions::{self, Condition, Gate, Kind, Severity};
use api_contract::dto::roles::NodeRole;
use tally::ids::NodeId;

use super::survey::Survey;

/// The conditions of the cluster and of all members.
pub fn current_conditions(survey: &Survey) -> Vec<Condition> {
    let mut found = of_cluster(survey);
    found.extend(survey.members().flat_map(|(node, _)| of_member(survey, node)));
    found
}

/// Lists what would break if the node `gone` stopped now. Also lists the problems that the other members already have.
pub fn conditions_without(survey: &Survey, gone: NodeId) -> Vec<Condition> {
    let mut found = of_cluster(survey);
    found.retain(Condition::stops);
    let voters: Vec<NodeId> =
        survey.members().filter(|(_, role)| *role == NodeRole::Voter).map(|(node, _)| node).collect();
    let mut sound: usize = 0;
    let mut leaders: usize = 0;
    for (node, role) in survey.members().filter(|(node, _)| *node != gone) {
        let own = of_member(survey, node);
        if role == NodeRole::Voter && !own.iter().any(Condition::stops) {
            sound += 1;
            leaders += usize::from(!own.iter().any(|one| matches!(one.kind, Kind::DiskLow | Kind::ClockOff)));
        }
        found.extend(own.into_iter().filter(|one| one.severity() != Severity::Notice));
    }
    let needed = voters.len() / 2 + 1;
    if voters.contains(&gone) && sound < needed {
        found.push(conditions::no_majority(sound, needed));
    } else if survey.leader() == Some(gone) && leaders == 0 {
        found.push(conditions::no_successor());
    }
    found
}

/// The conditions of `node` that have this gate.
pub(crate) fn gated(survey: &Survey, node: NodeId, gate: Gate) -> Vec<Condition> {
    of_member(survey, node).into_iter().filter(|one| one.gate() == gate).collect()
}

fn of_cluster(survey: &Survey) -> Vec<Condition> {
    // One node's lack of a leader is not the cluster's.
    let mut found = Vec::from_iter(survey.leader().is_none().then(conditions::no_leader));
    add_reported(&mut found, survey, |one| one.node.is_none() && one.kind != Kind::NoLeader);
    found
}

/// The member's own report, and what only its peers can know about it.
pub(crate) fn of_member(survey: &Survey, node: NodeId) -> Vec<Condition> {
    let is_about = |one: &Condition| one.node == Some(node.0);
    let role = survey.members().find(|(member, _)| *member == node).map(|(_, role)| role);
    let mut found = match survey.node(node).zip(role) {
        Some((Ok(report), _)) => report.conditions.iter().filter(|one| is_about(one)).cloned().collect(),
        Some((Err(why), role)) => vec![conditions::silent(node.0).on(node.0, role).because(why)],
        None => Vec::new(),
    };
    add_reported(&mut found, survey, |one| {
        is_about(one) && matches!(one.kind, Kind::Fenced | Kind::Ahead | Kind::StateDiffers)
    });
    found
}

/// Adds the wanted conditions that any member reports, each kind once.
fn add_reported(found: &mut Vec<Condition>, survey: &Survey, is_wanted: impl Fn(&Condition) -> bool) {
    // The leader's report comes first: behind a broken link, a follower takes a running node for lost.
    let leader = survey.leader().and_then(|leader| survey.report_of(leader));
    for one in leader.into_iter().chain(survey.reports()).flat_map(|report| &report.conditions) {
        if is_wanted(one) && found.iter().all(|known| known.kind != one.kind) {
            found.push(one.clone());
        }
    }
}
