//! A card for each member, and the steps of a rollout.

use api_contract::dto::cluster::Member;
use api_contract::dto::roles::{DiskState, NodeRole};

use super::alarms::LAG_ENTRIES_MAX;
use super::situation::{Situation, Tone};
use super::standing::lag;
use super::words::say;

/// Placeholder for an unknown value.
pub(super) const UNKNOWN: &str = "\u{2013}";

/// One member.
pub(super) struct Card {
    pub(super) name: String,
    pub(super) is_here: bool,
    pub(super) is_leader: bool,
    pub(super) role: &'static str,
    pub(super) tone: Tone,
    pub(super) state: &'static str,
    pub(super) facts: Vec<(&'static str, String)>,
    /// The URL and label of another member's page.
    pub(super) link: Option<(String, String)>,
}

/// A rollout, running or ended.
pub(super) struct Progress {
    pub(super) heading: String,
    /// Each node's name, tone and step.
    pub(super) steps: Vec<(String, &'static str, &'static str)>,
    pub(super) note: String,
}

pub(super) fn card(member: &Member, situation: &Situation) -> Card {
    let Situation { words, cluster, .. } = situation;
    let (tone, state) = state(member, situation);
    let is_leader =
        cluster.leader == Some(member.id) && member.reachable && api_contract::advice::has_majority(cluster);
    let disk = match member.disk {
        _ if !member.reachable => UNKNOWN,
        DiskState::Plenty => words.pick("Cukup", "Enough space"),
        DiskState::NoUploads => words.pick("Tanpa foto baru", "No new photos"),
        DiskState::Scarce => words.pick("Hampir penuh", "Nearly full"),
        DiskState::Critical => words.pick("Penuh", "Full"),
    };
    let behind = lag(member, cluster).map(|entries| words.count(entries));
    Card {
        name: words.node(member.id),
        is_here: member.id == cluster.node,
        is_leader,
        role: match member.role {
            _ if is_leader => words.pick("Pemimpin", "Leader"),
            NodeRole::Voter => words.pick("Pemilik suara", "Voter"),
            NodeRole::Learner => words.pick("Calon anggota", "Learner"),
            NodeRole::Edge => words.pick("Simpul tepi", "Edge"),
        },
        tone,
        state,
        facts: vec![
            (words.pick("Alamat", "Address"), member.peer_address.clone()),
            (words.pick("Rilis", "Release"), member.release.clone().unwrap_or_else(|| UNKNOWN.to_owned())),
            (
                words.pick("Tertinggal", "Lag"),
                behind.map_or_else(
                    || UNKNOWN.to_owned(),
                    |count| say!(words, "{count} entri", "{count} entries"),
                ),
            ),
            (words.pick("Diska", "Disk"), disk.to_owned()),
        ],
        link: link(member, situation).filter(|_| member.id != cluster.node),
    }
}

fn state(member: &Member, Situation { words, now, cluster, memory, .. }: &Situation) -> (Tone, &'static str) {
    let (tone, indonesian, english) = match (memory.is_planned(member.id, *now), member.reachable) {
        (true, false) => (Tone::Planned, "Dinyalakan ulang, terencana", "Planned restart"),
        (true, true) => (Tone::Planned, "Sedang diganti", "In the rollout"),
        (false, false) => (Tone::Bad, "Tidak terjangkau", "Unreachable"),
        _ if cluster.equality.differing.contains(&member.id) => (Tone::Bad, "Data berbeda", "State differs"),
        _ if member.disk > DiskState::NoUploads => (Tone::Bad, "Kurang tempat", "Short of space"),
        _ if member.draining => (Tone::Warning, "Diistirahatkan", "Drained"),
        _ if member.id == cluster.node && !cluster.not_ready.is_empty() => {
            (Tone::Bad, "Belum siap", "Not ready")
        }
        _ if lag(member, cluster) > Some(LAG_ENTRIES_MAX) => (Tone::Warning, "Tertinggal", "Behind"),
        _ if member.disk > DiskState::Plenty => (Tone::Warning, "Kurang tempat", "Short of space"),
        _ => (Tone::Good, "Berjalan", "Running"),
    };
    (tone, words.pick(indonesian, english))
}

/// On separate machines all consoles have the same loopback address. The link then leads to the public status page.
fn link(member: &Member, Situation { words, summary, .. }: &Situation) -> Option<(String, String)> {
    let is_web = |url: &&String| url.starts_with("http://") || url.starts_with("https://");
    let own =
        summary.ops_urls.iter().find(|(node, _)| node.0 == member.id).map(|(_, url)| url).filter(is_web);
    let is_unique = |url: &&String| summary.ops_urls.iter().filter(|(_, other)| other == *url).count() == 1;
    let id = member.id;
    if let Some(url) = own.filter(is_unique) {
        return Some((
            format!("{}/", url.trim_end_matches('/')),
            say!(words, "Konsol simpul {id}", "Console of node {id}"),
        ));
    }
    let url = Some(&member.public_url).filter(is_web)?.trim_end_matches('/');
    Some((format!("{url}/status"), say!(words, "Status menurut simpul {id}", "Status as node {id} sees it")))
}

/// The report's own text is in the language of the command, so each step is worded here.
pub(super) fn progress(Situation { words, now, cluster, memory, .. }: &Situation) -> Option<Progress> {
    let rollout = memory.rollout.as_ref()?;
    let report = &rollout.report;
    let done = (Tone::Good.class(), words.pick("selesai", "done"));
    let current = |id: u64| match cluster.nodes.iter().find(|member| member.id == id) {
        _ if report.halted.is_some() => (Tone::Bad.class(), words.pick("berhenti di sini", "stopped here")),
        _ if !rollout.is_running(*now) => (Tone::Warning.class(), words.pick("tanpa kabar", "no news")),
        Some(member) if !member.reachable => {
            (Tone::Planned.class(), words.pick("dinyalakan ulang", "restarting"))
        }
        Some(member) if member.draining => (Tone::Planned.class(), words.pick("diistirahatkan", "drained")),
        _ => (Tone::Planned.class(), words.pick("diperiksa", "being checked")),
    };
    let steps = (report.done.iter().map(|id| (*id, done)))
        .chain(report.current.filter(|id| !report.done.contains(id)).map(|id| (id, current(id))))
        .chain(report.waiting.iter().map(|id| (*id, ("", words.pick("menunggu", "waiting")))))
        .map(|(id, step)| (id, if rollout.has_ended { done } else { step }));
    let goal = match report.goal.as_str() {
        "back" => words.pick("rilis sebelumnya", "the previous release").to_owned(),
        "settings" => words.pick("pengaturan baru", "new settings").to_owned(),
        "certificates" => words.pick("sertifikat baru", "new certificates").to_owned(),
        release => say!(words, "rilis {release}", "release {release}"),
    };
    let at = words.time(rollout.at, *now);
    Some(Progress {
        heading: say!(words, "Pergantian ke {goal}", "Rollout of {goal}"),
        steps: steps.map(|(id, (tone, step))| (words.node(id), tone, step)).collect(),
        note: if rollout.has_ended {
            say!(words, "Selesai pada {at}.", "Finished at {at}.")
        } else {
            say!(words, "Kabar terakhir pada {at}.", "Last report at {at}.")
        },
    })
}
