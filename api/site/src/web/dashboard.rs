//! The operators' dashboard: leader, replication lag, form rate, refused requests and rollout progress.
//!
//! It names the node whose view it shows, and lists alerts first.

use api_contract::dto::cluster::{Cluster, Equality, Member};
use api_contract::dto::roles::DiskState;
use api_contract::dto::rollout::Rollout;
use api_contract::dto::text::{grouped, parse_time};
use api_http::Counts;
use api_reads::ports::{Freshness, NodeSummary};
use askama::Template;
use tally::calendar::Zone;
use tally::units;

use super::frame::{Conditions, Frame};
use super::{moment, words};

/// Refresh interval, in milliseconds.
const POLL_MS: u32 = 2_000;
/// Height of the form rate chart, in SVG units.
const DRAWN_HEIGHT: u64 = 40;
/// Number of bars in the chart.
const DRAWN_INTERVALS: usize = 60;
/// A certificate with fewer days left raises an alert.
const CERTIFICATE_DAYS_MIN: i64 = 14;
/// Placeholder for an unknown value.
const UNKNOWN: &str = "\u{2013}";

/// The dashboard's input data.
pub struct DashboardInput {
    /// The members and the leader.
    pub status: Cluster,
    /// This node's own figures.
    pub summary: NodeSummary,
    /// The age of this node's state.
    pub freshness: Freshness,
    /// Name and counters of each listener.
    pub listeners: [(&'static str, Counts); 3],
    /// Pages in the cache.
    pub kept_pages: usize,
    /// Size of the cache.
    pub kept_bytes: usize,
    /// The poll interval that clients are given.
    pub next_poll_ms: u32,
}

#[derive(Template)]
#[template(path = "board.html")]
struct Board {
    frame: Frame,
    name: String,
    node: u64,
    release: String,
    alarms: Vec<String>,
    leader: String,
    leader_age: String,
    term: u64,
    level: String,
    index: String,
    forms: String,
    pace: String,
    bars: Vec<Bar>,
    minutes: u64,
    in_flight: usize,
    refused: String,
    members: Vec<Line>,
    rollout: Option<Progress>,
    listeners: Vec<ListenerLine>,
    facts: Vec<(&'static str, String)>,
    certificates: Vec<(&'static str, String, bool)>,
    leaderships: Vec<(u64, u64, String)>,
    leader_changes: String,
}

/// One interval in the form rate chart.
struct Bar {
    x: usize,
    y: u64,
    height: u64,
}

struct Line {
    id: u64,
    marks: String,
    role: &'static str,
    reachable: bool,
    draining: bool,
    index: String,
    lag: String,
    release: String,
    levels: String,
    disk: &'static str,
    disk_is_full: bool,
}

struct Progress {
    goal: String,
    done: String,
    current: String,
    step: String,
    waiting: String,
    halted: Option<String>,
    at: String,
}

struct ListenerLine {
    name: &'static str,
    open: String,
    requests: String,
    shed: String,
    handshakes_failed: String,
    late: String,
}

/// Renders the page.
pub fn page(known: DashboardInput) -> Result<String, askama::Error> {
    let DashboardInput { status, summary, freshness, listeners, kept_pages, kept_bytes, next_poll_ms } =
        known;
    let mut frame = Frame::new(
        format!("{} \u{2013} operator Rakit", status.name),
        Conditions::quiet(freshness.leader_age_ms),
    );
    frame.next_poll_ms = POLL_MS;
    let (bars, pace) = drawn(&summary);
    let alarms = alarms(&status, &summary);
    let leader = status.leader;
    let facts = facts(&summary, (kept_pages, kept_bytes, next_poll_ms));
    let board = Board {
        frame,
        name: status.name,
        node: status.node,
        release: summary.release,
        alarms,
        leader: leader.map_or_else(|| "belum diketahui".to_owned(), |leader| format!("simpul {leader}")),
        leader_age: age(freshness.leader_age_ms),
        term: status.term,
        level: levels(status.level, summary.level_newest),
        index: grouped(status.index),
        forms: grouped(summary.forms),
        pace,
        bars,
        minutes: minutes(summary.recent_forms.len(), summary.interval_s),
        in_flight: summary.proposals_in_flight,
        refused: grouped(summary.proposals_refused),
        members: status.nodes.into_iter().map(|member| line(member, (status.node, leader))).collect(),
        rollout: status.rollout.map(progress),
        listeners: listeners.into_iter().map(listener_line).collect(),
        facts,
        certificates: status
            .certificates
            .iter()
            .map(|one| (certificate(&one.name), days(one.days), one.days < CERTIFICATE_DAYS_MIN))
            .collect(),
        leaderships: summary
            .leaderships
            .iter()
            .rev()
            .map(|one| (one.term, one.leader.0, moment::written(one.at, Zone::West)))
            .collect(),
        leader_changes: grouped(summary.leader_changes),
    };
    board.render()
}

/// The alerts for the operator, most severe first.
fn alarms(status: &Cluster, summary: &NodeSummary) -> Vec<String> {
    let Equality { quarantine, differing, split, .. } = &status.equality;
    let mut alarms = Vec::new();
    if let Some(index) = split {
        alarms.push(format!(
            "Keadaan simpul berbeda pada indeks {} dan tidak ada yang mayoritas.",
            grouped(*index)
        ));
    }
    if let Some(why) = quarantine {
        alarms.push(format!("Keadaan simpul ini disisihkan: {why}"));
    }
    let numbers = |ids: &[u64]| ids.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
    if !differing.is_empty() {
        alarms.push(format!("Keadaan berbeda dari mayoritas di simpul {}.", numbers(differing)));
    }
    if status.leader.is_none() {
        alarms.push("Tidak ada pemimpin yang terdengar; formulir belum dapat diterima di sini.".to_owned());
    }
    let silent: Vec<_> =
        status.nodes.iter().filter(|member| !member.reachable).map(|member| member.id).collect();
    if !silent.is_empty() {
        alarms.push(format!("Tidak terjangkau dari simpul ini: {}.", numbers(&silent)));
    }
    alarms.extend(status.not_ready.iter().map(|why| format!("Belum siap: {why}")));
    for one in status.certificates.iter().filter(|one| one.days < CERTIFICATE_DAYS_MIN) {
        alarms.push(format!("Sertifikat {} berakhir dalam {} hari.", certificate(&one.name), one.days));
    }
    if let Some(halted) = status.rollout.as_ref().and_then(|rollout| rollout.halted.as_ref()) {
        alarms.push(format!("Peluncuran berhenti: {halted}"));
    }
    if let Some(cause) = &summary.scanner_failure {
        alarms.push(format!("Pemeriksa virus tidak menjawab; foto tertahan di HP petugas ({cause})."));
    }
    let awaited = summary.attachments_missing.saturating_sub(summary.attachments_lost);
    let photos =
        [(awaited, "belum ada di simpul ini"), (summary.attachments_lost, "hilang dari semua simpul")];
    alarms.extend(
        photos
            .iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, what)| format!("{} foto {what}.", grouped(*count))),
    );
    alarms
}

/// The bars of the form rate chart, and the last minute's rate as text.
fn drawn(summary: &NodeSummary) -> (Vec<Bar>, String) {
    let recent = &summary.recent_forms;
    let highest = recent.iter().copied().max().unwrap_or_default().max(1);
    // Right-align the bars, so that the newest is always at the edge.
    let missing = DRAWN_INTERVALS.saturating_sub(recent.len());
    let bars = (missing..).zip(recent).map(|(place, forms)| {
        // Round up, so that even one form gives a visible bar.
        let height = forms.saturating_mul(DRAWN_HEIGHT).div_ceil(highest);
        Bar { x: place.saturating_mul(5), y: DRAWN_HEIGHT.saturating_sub(height), height }
    });
    let interval_s = summary.interval_s.max(1);
    let per_minute = usize::try_from(60_u64.div_ceil(interval_s)).unwrap_or(usize::MAX);
    let last: Vec<u64> = recent.iter().rev().take(per_minute).copied().collect();
    let span_s = interval_s.saturating_mul(units::to_u64(last.len()));
    let forms = last.iter().fold(0_u64, |sum, forms| sum.saturating_add(*forms));
    let pace = forms
        .saturating_mul(60)
        .checked_div(span_s)
        .map_or_else(|| UNKNOWN.to_owned(), |pace| format!("{} per menit", grouped(pace)));
    (bars.collect(), pace)
}

fn minutes(samples: usize, interval_s: u64) -> u64 {
    interval_s.saturating_mul(u64::try_from(samples).unwrap_or_default()).div_ceil(60)
}

fn days(days: i64) -> String {
    u64::try_from(days).map_or_else(
        |_| format!("berakhir {} hari lalu", days.unsigned_abs()),
        |days| format!("{} hari", grouped(days)),
    )
}

fn levels(level: u32, newest: u32) -> String {
    if newest > level { format!("{level} (rilis ini mengenal {newest})") } else { level.to_string() }
}

fn line(member: Member, (own, leader): (u64, Option<u64>)) -> Line {
    let marks = [(member.id == own, "simpul ini"), (Some(member.id) == leader, "pemimpin")];
    let marks = marks.into_iter().filter(|(is, _)| *is).map(|(_, mark)| mark);
    Line {
        id: member.id,
        marks: marks.collect::<Vec<_>>().join(", "),
        role: words::member_role(member.role),
        reachable: member.reachable,
        draining: member.draining,
        index: known(member.index),
        lag: known(member.lag),
        release: member.release.unwrap_or_else(|| UNKNOWN.to_owned()),
        levels: member.levels.map_or_else(
            || UNKNOWN.to_owned(),
            |levels| format!("{}\u{2013}{}", levels.oldest, levels.newest),
        ),
        disk: disk(member.disk),
        disk_is_full: member.disk != DiskState::Plenty,
    }
}

const fn disk(state: DiskState) -> &'static str {
    match state {
        DiskState::Plenty => "Lapang",
        DiskState::NoUploads => "Tanpa foto baru",
        DiskState::Scarce => "Hampir penuh",
        DiskState::Critical => "Penuh",
    }
}

fn certificate(name: &str) -> &'static str {
    match name {
        "authority" => "otoritas",
        "peer" => "antarsimpul",
        _ => "server",
    }
}

fn progress(note: Rollout) -> Progress {
    let numbers = |nodes: &[u64]| match nodes {
        [] => UNKNOWN.to_owned(),
        nodes => nodes.iter().map(u64::to_string).collect::<Vec<_>>().join(", "),
    };
    Progress {
        goal: match note.goal.as_str() {
            "back" => "rilis sebelumnya".to_owned(),
            "settings" => "pengaturan".to_owned(),
            "certificates" => "sertifikat".to_owned(),
            release => format!("rilis {release}"),
        },
        done: numbers(&note.done),
        current: note.current.map_or_else(|| UNKNOWN.to_owned(), |node| node.to_string()),
        step: note.step,
        waiting: numbers(&note.waiting),
        halted: note.halted,
        at: note
            .at
            .as_deref()
            .and_then(parse_time)
            .map_or_else(|| UNKNOWN.to_owned(), |at| moment::written(at, Zone::West)),
    }
}

fn listener_line((name, counts): (&'static str, Counts)) -> ListenerLine {
    ListenerLine {
        name: match name {
            "public" => "Publik",
            "officer" => "Petugas",
            _ => "Operator",
        },
        open: grouped(counts.open),
        requests: grouped(counts.requests),
        shed: grouped(counts.shed),
        handshakes_failed: grouped(counts.handshakes_failed),
        late: grouped(counts.requests_late),
    }
}

fn facts(
    summary: &NodeSummary,
    (pages, bytes, next_poll_ms): (usize, usize, u32),
) -> Vec<(&'static str, String)> {
    let count = |number: usize| grouped(u64::try_from(number).unwrap_or(u64::MAX));
    vec![
        ("Ruang diska", size(summary.free_bytes)),
        (
            "Sekali simpan ke diska",
            summary.flush_mean_us.map_or_else(|| UNKNOWN.to_owned(), |us| format!("{} \u{b5}s", grouped(us))),
        ),
        (
            "Selisih jam",
            summary.clock_deviation_ms.map_or_else(|| "belum pasti".to_owned(), |ms| format!("{ms} ms")),
        ),
        ("Halaman siap kirim", format!("{}, {} KiB", count(pages), count(bytes / 1024))),
        ("Jeda muat ulang publik", format!("{} detik", next_poll_ms / 1_000)),
    ]
}

fn size(bytes: u64) -> String {
    const MEGABYTE: u64 = 1_000_000;
    match bytes / MEGABYTE {
        megabytes @ ..10_000 => format!("{} MB", grouped(megabytes)),
        megabytes => format!("{} GB", grouped(megabytes / 1_000)),
    }
}

fn known(count: Option<u64>) -> String {
    count.map_or_else(|| UNKNOWN.to_owned(), grouped)
}

fn age(leader_age_ms: i64) -> String {
    match u64::try_from(leader_age_ms) {
        Err(_) => "belum pernah terdengar".to_owned(),
        Ok(age_ms) if age_ms < 1_000 => "terdengar kurang dari 1 detik lalu".to_owned(),
        Ok(age_ms) => format!("terdengar {} detik lalu", grouped(age_ms / 1_000)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pace_is_that_of_the_last_minute_and_every_form_is_seen() {
        let recent: Vec<u64> = [vec![0; 48], vec![100; 11], vec![1]].concat();
        let summary = NodeSummary { recent_forms: recent, interval_s: 5, ..NodeSummary::default() };
        let (bars, pace) = drawn(&summary);
        assert_eq!(pace, "1.101 per menit");
        let heights: Vec<u64> = bars.iter().map(|bar| bar.height).collect();
        assert_eq!((heights[0], heights[50], heights[59]), (0, DRAWN_HEIGHT, 1));
        assert_eq!(minutes(60, 5), 5);
        let (bars, pace) = drawn(&NodeSummary { interval_s: 5, ..NodeSummary::default() });
        assert!(bars.is_empty() && pace == UNKNOWN);
    }

    #[test]
    fn sizes_are_told_in_what_people_count_disks_in() {
        assert_eq!((size(83_400_000_000), size(9_400_000)), ("83 GB".to_owned(), "9 MB".to_owned()));
    }
}
