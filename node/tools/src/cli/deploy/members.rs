//! The cluster's members, and their addresses in the context file.

use std::path::Path;

use api_contract::dto::cluster::Member;
use api_contract::dto::roles::NodeRole;
use node_client::operator::{Operator, block_on};
use node_setup::context::{CONTEXT_FILE, Context, ContextNode};
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::text;

use crate::poller::{Answers, NodePoller, host_of};

/// Keeps a context with tunnels, which a rollback to 0.5.0 needs.
const TUNNELS_FILE: &str = "context-tunnels.json";

pub(super) fn poll(operator: &Operator) -> Result<Answers, Failure> {
    block_on(async { Ok(NodePoller::new(operator)?.poll().await) })
}

/// All members, by id. Fails without a leader, because one node's list may be old.
pub(super) fn list(operator: &Operator) -> Result<Vec<Member>, Failure> {
    let answers = poll(operator)?;
    if answers.leader().is_none() {
        let silent = answers.silent.iter().map(|(.., why)| format!("; {why}"));
        let silent = silent.collect::<Vec<_>>().concat();
        return Err(Failure::unavailable(text!(
            "klaster tidak punya pemimpin{silent}; pastikan semua mesin saling menjangkau di porta 8082, lalu ulangi",
            "the cluster has no leader{silent}; make sure that all machines reach each other on port 8082, and repeat"
        )));
    }
    let mut members: Vec<Member> = answers.members().into_iter().map(|(member, _)| member.clone()).collect();
    members.sort_by_key(|member| member.id);
    Ok(members)
}

pub(super) fn host(member: &Member) -> &str {
    host_of(&member.peer_address)
}

/// Whether a member is left over from an interrupted join.
pub(super) fn has_never_answered(member: &Member) -> bool {
    member.role != NodeRole::Voter && !member.reachable && member.release.is_none()
}

/// Makes the context file name these members, and an operator's certificate that is valid.
pub(super) fn save_context(directory: &Path, members: &[Member]) -> Result<(), Failure> {
    let file = directory.join(CONTEXT_FILE);
    let old = Context::read_as_written(&file)?;
    let mut new =
        Context { nodes: members.iter().map(|member| entry(member, &old)).collect(), ..old.clone() };
    new.use_operator_certificate(directory)?;
    if old.certificate.is_none() {
        let copy = |bytes: Vec<u8>| durable::write(&directory.join(TUNNELS_FILE), &bytes, Access::Everyone);
        std::fs::read(&file)
            .and_then(copy)
            .map_err(|error| Failure::failed(format!("{TUNNELS_FILE}: {error}")))?;
    }
    if new != old {
        new.save(directory)?;
    }
    Ok(())
}

/// A member's entry. Addresses that the operator has chosen stay.
fn entry(member: &Member, old: &Context) -> ContextNode {
    let known = old.nodes.iter().find(|node| node.id == Some(member.id));
    if let Some(known) =
        known.filter(|known| known.officer == member.officer_url && known.ops.starts_with("https:"))
    {
        return known.clone();
    }
    let host = member.peer_address.rsplit_once(':').map_or("", |(host, _)| host);
    let public = match member.role {
        NodeRole::Edge => member.public_url.clone(),
        _ if member.officer_url == format!("https://{host}") => member.officer_url.clone(),
        NodeRole::Voter | NodeRole::Learner => format!("http://{host}:8080"),
    };
    let ops = format!("https://{}", member.peer_address);
    ContextNode { id: Some(member.id), public, officer: member.officer_url.clone(), ops }
}
