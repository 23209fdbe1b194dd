//! A card for each member, and the steps of a rollout.

use api_contract::conditions::{Kind, Severity, has_majority, lag};
use api_contract::dto::cluster::Member;
use api_contract::dto::roles::{DiskState, NodeRole};
use texts::text;

use super::history::Pause;
use super::situation::{Situation, Tone};

pub(super) const UNKNOWN: &str = "\u{2013}";

pub(super) struct Card {
    /// The heading of a site, on the first card of that site.
    pub(super) site: Option<String>,
    pub(super) name: String,
    pub(super) is_here: bool,
    pub(super) is_leader: bool,
    pub(super) role: String,
    pub(super) tone: Tone,
    pub(super) state: String,
    pub(super) facts: Vec<(String, String)>,
    /// The URL and label of another member's page.
    pub(super) link: Option<(String, String)>,
}

/// A rollout, running or ended.
pub(super) struct Progress {
    pub(super) heading: String,
    /// For each node: its name, the CSS class of its `Tone`, and its status in the rollout, such as "restarting".
    pub(super) steps: Vec<(String, &'static str, String)>,
    pub(super) note: String,
}

/// The cards of all members, grouped by site.
pub(super) fn cards(situation: &Situation) -> Vec<Card> {
    let Situation { locale, cluster, .. } = situation;
    let mut members: Vec<&Member> = cluster.nodes.iter().collect();
    members.sort_by_key(|member| (member.site.is_none(), member.site.clone()));
    let heading = |site: Option<&String>| match site {
        Some(site) if cluster.preferred_sites.contains(site) => {
            text!(locale, "Lokasi {site}, pilihan untuk pemimpin", "Site {site}, preferred to lead")
        }
        Some(site) => text!(locale, "Lokasi {site}", "Site {site}"),
        None => text!(locale, "Tanpa lokasi", "No site"),
    };
    let mut cards = Vec::new();
    let mut previous = None;
    for member in members {
        let site = member.site.as_ref();
        cards.push(Card { site: (site != previous).then(|| heading(site)), ..card(member, situation) });
        previous = site;
    }
    cards
}

fn card(member: &Member, situation: &Situation) -> Card {
    let Situation { locale, cluster, .. } = situation;
    let (tone, state) = state(member, situation);
    let is_leader = cluster.leader == Some(member.id) && member.reachable && has_majority(cluster);
    let disk = match member.disk {
        _ if !member.reachable => UNKNOWN.to_owned(),
        DiskState::Plenty => text!(locale, "Cukup", "Enough space"),
        DiskState::NoUploads => text!(locale, "Tanpa foto baru", "No new photos"),
        DiskState::Scarce => text!(locale, "Hampir penuh", "Nearly full"),
        DiskState::Critical => text!(locale, "Penuh", "Full"),
    };
    let behind = lag(member, cluster).map(|entries| locale.count(entries));
    let behind = behind.map(|count| text!(locale, "{count} entri", "{count} entries"));
    let round_trip = member
        .round_trip_us
        .map(|us| format!("{}{}{} ms", us / 1_000, text!(locale, ",", "."), us / 100 % 10));
    Card {
        site: None,
        name: locale.node(member.id),
        is_here: member.id == cluster.node,
        is_leader,
        role: match member.role {
            _ if is_leader => text!(locale, "Pemimpin", "Leader"),
            NodeRole::Voter => text!(locale, "Anggota penuh", "Voter"),
            NodeRole::Learner => text!(locale, "Calon anggota", "Learner"),
            NodeRole::Edge => text!(locale, "Simpul tepi", "Edge"),
        },
        tone,
        state,
        facts: vec![
            (text!(locale, "Alamat", "Address"), member.peer_address.clone()),
            (text!(locale, "Rilis", "Release"), member.release.clone().unwrap_or_else(|| UNKNOWN.to_owned())),
            (text!(locale, "Tertinggal", "Lag"), behind.unwrap_or_else(|| UNKNOWN.to_owned())),
            (
                text!(locale, "Waktu pulang pergi", "Round trip"),
                round_trip.unwrap_or_else(|| UNKNOWN.to_owned()),
            ),
            (text!(locale, "Diska", "Disk"), disk),
        ],
        link: link(member, situation).filter(|_| member.id != cluster.node),
    }
}

fn state(
    member: &Member,
    Situation { locale, now, conditions, memory, pause, .. }: &Situation,
) -> (Tone, String) {
    let worst =
        conditions.iter().find(|one| one.node == Some(member.id) && one.severity() != Severity::Notice);
    let tone = worst.map_or(Tone::Good, |one| one.severity().into());
    let is_planned = memory.is_planned(member.id, *now);
    let is_connecting = !member.reachable && *pause == Some(Pause::Starting);
    let state = match worst.map(|one| one.kind) {
        _ if is_planned && member.reachable => text!(locale, "Sedang diganti", "In the rollout"),
        _ if is_planned => text!(locale, "Dinyalakan ulang, terencana", "Planned restart"),
        _ if is_connecting => text!(locale, "Sedang dihubungi", "Connecting"),
        _ if !member.reachable => text!(locale, "Tidak terjangkau", "Unreachable"),
        Some(Kind::StateDiffers) => text!(locale, "Data berbeda", "State differs"),
        Some(Kind::DiskFull | Kind::DiskLow) => text!(locale, "Kurang tempat", "Short of space"),
        _ if member.draining => text!(locale, "Diistirahatkan", "Drained"),
        Some(Kind::NotReady) => text!(locale, "Belum siap", "Not ready"),
        Some(Kind::Behind) => text!(locale, "Tertinggal", "Behind"),
        Some(_) => text!(locale, "Perlu diperiksa", "Needs attention"),
        None => text!(locale, "Berjalan", "Running"),
    };
    (if is_planned || is_connecting { Tone::Planned } else { tone }, state)
}

/// Returns a link to a member's console, or to its public status page if the console URL is not unique. Members on
/// separate machines can have the same console URL, because it is a loopback URL.
fn link(member: &Member, Situation { locale, summary, .. }: &Situation) -> Option<(String, String)> {
    let is_web = |url: &&String| url.starts_with("http://") || url.starts_with("https://");
    let own =
        summary.ops_urls.iter().find(|(node, _)| node.0 == member.id).map(|(_, url)| url).filter(is_web);
    let is_unique = |url: &&String| summary.ops_urls.iter().filter(|(_, other)| other == *url).count() == 1;
    let id = member.id;
    if let Some(url) = own.filter(is_unique) {
        let label = text!(locale, "Konsol simpul {id}", "Console of node {id}");
        return Some((format!("{}/", url.trim_end_matches('/')), label));
    }
    let url = Some(&member.public_url).filter(is_web)?.trim_end_matches('/');
    Some((
        format!("{url}/status"),
        text!(locale, "Status menurut simpul {id}", "Status as node {id} sees it"),
    ))
}

/// Describes each node's progress in the last rollout. Does not use the text of the rollout's report, which may be in a
/// different language than the console.
pub(super) fn progress(Situation { locale, now, cluster, memory, .. }: &Situation) -> Option<Progress> {
    let rollout = memory.rollout.as_ref()?;
    let report = &rollout.report;
    let done = (Tone::Good.class(), text!(locale, "selesai", "done"));
    let current = |id: u64| match cluster.nodes.iter().find(|member| member.id == id) {
        _ if report.halted.is_some() => {
            (Tone::Bad.class(), text!(locale, "berhenti di sini", "stopped here"))
        }
        _ if !rollout.is_running(*now) => (Tone::Warning.class(), text!(locale, "tanpa kabar", "no news")),
        Some(member) if !member.reachable => {
            (Tone::Planned.class(), text!(locale, "dinyalakan ulang", "restarting"))
        }
        Some(member) if member.draining => {
            (Tone::Planned.class(), text!(locale, "diistirahatkan", "drained"))
        }
        _ => (Tone::Planned.class(), text!(locale, "diperiksa", "being checked")),
    };
    let steps = (report.done.iter().map(|id| (*id, done.clone())))
        .chain(report.current.filter(|id| !report.done.contains(id)).map(|id| (id, current(id))))
        .chain(report.waiting.iter().map(|id| (*id, ("", text!(locale, "menunggu", "waiting")))))
        .map(|(id, step)| (id, if rollout.has_ended { done.clone() } else { step }));
    let goal = match report.goal.as_str() {
        "back" => text!(locale, "rilis sebelumnya", "the previous release"),
        "settings" => text!(locale, "pengaturan baru", "new settings"),
        "certificates" => text!(locale, "sertifikat baru", "new certificates"),
        release => text!(locale, "rilis {release}", "release {release}"),
    };
    let at = locale.time(rollout.at, *now);
    Some(Progress {
        heading: text!(locale, "Pergantian ke {goal}", "Rollout of {goal}"),
        steps: steps.map(|(id, (tone, step))| (locale.node(id), tone, step)).collect(),
        note: if rollout.has_ended {
            text!(locale, "Selesai pada {at}.", "Finished at {at}.")
        } else {
            text!(locale, "Kabar terakhir pada {at}.", "Last report at {at}.")
        },
    })
}
