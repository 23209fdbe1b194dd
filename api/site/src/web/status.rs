//! The public cluster status page: members, leader and lag.
//!
//! It shows this node's view, labelled as such, and never waits for another node.

use api_contract::dto::cluster::{Cluster, Member};
use api_contract::dto::text::grouped;
use api_reads::ports::Freshness;
use askama::Template;

use super::frame::{Conditions, Frame};
use super::labels;

const POLL_MS: u32 = 5_000;
const UNKNOWN: &str = "\u{2013}";

#[derive(Template)]
#[template(path = "status.html")]
pub(super) struct StatusPage {
    frame: Frame,
    node: u64,
    index: String,
    leader_age: String,
    name: String,
    cluster: String,
    leader: String,
    term: u64,
    epoch: u64,
    level: u32,
    members: Vec<MemberLine>,
}

struct MemberLine {
    id: u64,
    here: bool,
    leader: bool,
    role: &'static str,
    reachable: bool,
    index: String,
    lag: String,
    release: String,
}

pub(super) fn page(status: Cluster, freshness: Freshness) -> StatusPage {
    let title = "Status server \u{2013} Rakit".to_owned();
    let mut frame = Frame::new(title, Conditions::of(freshness));
    frame.next_poll_ms = POLL_MS;
    frame.data_address = Some("/api/v1/status".to_owned());
    let leader = status.leader;
    let line = |member: Member| MemberLine {
        id: member.id,
        here: member.id == freshness.node.0,
        leader: Some(member.id) == leader,
        role: labels::member_role(member.role),
        reachable: member.reachable,
        index: known(member.index),
        lag: known(member.lag),
        release: member.release.unwrap_or_else(|| UNKNOWN.to_owned()),
    };
    StatusPage {
        frame,
        node: freshness.node.0,
        index: grouped(freshness.index),
        leader_age: age(freshness.leader_age_ms),
        name: status.name,
        cluster: status.cluster,
        leader: leader.map_or_else(|| "belum diketahui".to_owned(), |leader| format!("server {leader}")),
        term: status.term,
        epoch: status.epoch,
        level: status.level,
        members: status.nodes.into_iter().map(line).collect(),
    }
}

fn known(count: Option<u64>) -> String {
    count.map_or_else(|| UNKNOWN.to_owned(), grouped)
}

/// The time since the last leader contact, rounded so that the text rarely changes.
fn age(leader_age_ms: i64) -> String {
    match u64::try_from(leader_age_ms) {
        Err(_) => "belum pernah terdengar".to_owned(),
        Ok(age_ms) if age_ms < 1_000 => "kurang dari 1 detik lalu".to_owned(),
        Ok(age_ms) => format!("{} detik lalu", grouped(age_ms / 1_000)),
    }
}
