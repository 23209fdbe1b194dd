//! The operators' console. It shows whether the cluster accepts forms. It also shows alarms, members, rollout progress,
//! charts and events.
//!
//! Invariant: the console is read-only. It shows only what this node knows, and as of what time. Each page is in one
//! language.

mod alarms;
mod cards;
mod events;
mod history;
mod locale;
mod situation;
mod standing;
mod timeline;

use alarms::Alarm;
use api_contract::conditions::{Kind, Survival};
use api_contract::dto::cluster::Cluster;
use api_http::Counts;
use api_reads::ports::{Freshness, NodeSummary};
use askama::Template;
use cards::{Card, Progress, UNKNOWN};
use history::Pause;
pub use history::{Counters, History};
use locale::Locale;
use situation::{Situation, Tone};
use standing::Standing;
use tally::ids::LogTime;
use tally::units;
use texts::text;
use timeline::Chart;

use super::assets;
use super::frame::{Conditions, Frame};

pub struct ConsoleInput<'a> {
    /// The request's `Accept-Language`.
    pub languages: &'a str,
    /// This node's clock.
    pub now: LogTime,
    pub cluster: Cluster,
    pub summary: NodeSummary,
    /// The age of this node's state.
    pub freshness: Freshness,
    pub history: &'a History,
    /// Name and counters of each listener.
    pub listeners: [(&'static str, Counts); 3],
    /// The number of cached pages, and their bytes.
    pub cache: (usize, usize),
    pub next_poll_ms: u32,
}

#[derive(Template)]
#[template(path = "console.html")]
struct Console {
    frame: Frame,
    locale: Locale,
    name: String,
    here: String,
    time: String,
    /// Whether a rollout is about to restart this node.
    is_planned: bool,
    is_rehearsal: bool,
    verdict: (Tone, String),
    /// The sentence that the count survives the loss of a site. If it does not, an alarm says so.
    survival: Option<String>,
    alarms: Vec<Alarm>,
    cards: Vec<Card>,
    rollout: Option<Progress>,
    charts: [Chart; 3],
    events: Vec<(String, Tone, String)>,
    facts: Vec<(String, String)>,
    listeners: Vec<(&'static str, [String; 5])>,
}

pub fn page(input: ConsoleInput<'_>) -> Result<String, askama::Error> {
    let ConsoleInput { languages, now, cluster, summary, freshness, history, listeners, .. } = input;
    let locale = Locale::from_accept_language(languages);
    let conditions = api_contract::conditions::of(&cluster);
    let (memory, standing) = (history.memory(), Standing::of(&cluster, freshness.leader_age_ms));
    let pause = memory.pause(standing, now);
    let situation = Situation { locale, now, cluster, conditions, summary, memory, pause };
    let Situation { cluster, memory, .. } = &situation;
    let listener = |(name, of): (&'static str, Counts)| {
        let counts = [of.open, of.requests, of.shed, of.handshakes_failed, of.requests_late];
        (name, counts.map(|count| locale.count(count)))
    };
    let (name, here) = (cluster.name.clone(), locale.node(cluster.node));
    let (alarms, (tone, sentence)) = (alarms::alarms(&situation), verdict(&situation, standing));
    // A green summary sentence would distract from a red alarm. So while such an alarm is shown, the sentence has at
    // least the tone of a warning.
    let tone =
        if alarms.iter().any(|alarm| alarm.tone == Tone::Bad) { tone.min(Tone::Warning) } else { tone };
    let title = text!(locale, "{here} \u{2013} konsol {name}", "{here} \u{2013} console of {name}");
    Console {
        frame: Frame::new(title, Conditions::of(freshness)),
        locale,
        time: locale.time(now, now),
        is_planned: memory.is_due(cluster.node, now),
        is_rehearsal: situation.conditions.iter().any(|one| one.kind == Kind::Rehearsal),
        verdict: (tone, sentence),
        survival: Some(Survival::of(cluster))
            .filter(|survival| *survival == Survival::Survives)
            .and_then(|survival| survival.summary(&cluster.nodes, &[cluster], locale.0))
            .map(|text| alarms::capitalised(&text) + "."),
        alarms,
        cards: cards::cards(&situation),
        rollout: cards::progress(&situation),
        charts: timeline::charts(&situation),
        events: timeline::events(&situation),
        facts: facts(&situation, input.cache, input.next_poll_ms),
        listeners: listeners.into_iter().map(listener).collect(),
        name,
        here,
    }
    .render()
}

/// Returns one sentence that states whether forms are accepted, and how many more nodes may fail.
fn verdict(
    Situation { locale, now, cluster, memory, pause, .. }: &Situation,
    standing: Standing,
) -> (Tone, String) {
    if let Some(pause) = pause {
        let text = match pause {
            Pause::Starting => text!(
                locale,
                "Simpul ini baru menyala dan sedang menghubungi simpul lain.",
                "This node has just started and is contacting the others."
            ),
            Pause::Transfer => text!(
                locale,
                "Pemimpin sedang berganti sesuai rencana; formulir menunggu sebentar.",
                "The leader is changing as planned; forms wait a moment."
            ),
        };
        return (Tone::Planned, text);
    }
    let refused = |why: String| {
        (Tone::Bad, text!(locale, "Formulir TIDAK diterima: {why}.", "Forms are NOT accepted: {why}."))
    };
    match standing {
        Standing::Accepting { spare: 0 } => {
            let mut missing = cluster.nodes.iter().filter(|member| !member.reachable).peekable();
            let is_planned =
                missing.peek().is_some() && missing.all(|member| memory.is_planned(member.id, *now));
            let text = text!(
                locale,
                "Formulir diterima, tetapi tidak boleh ada simpul lain yang gagal.",
                "Forms are accepted, but no more nodes may fail."
            );
            (if is_planned { Tone::Planned } else { Tone::Warning }, text)
        }
        Standing::Accepting { spare } => {
            let nodes = if spare == 1 { "node" } else { "nodes" };
            let text = text!(
                locale,
                "Formulir diterima, dan masih boleh {spare} simpul gagal.",
                "Forms are accepted, and {spare} more {nodes} may fail."
            );
            (Tone::Good, text)
        }
        Standing::NoMajority { reached, voters } => refused(text!(
            locale,
            "dari sini hanya {reached} dari {voters} anggota penuh yang terjangkau",
            "only {reached} of {voters} voters can be reached from here"
        )),
        Standing::NoLeader => refused(text!(
            locale,
            "simpul ini tidak mendapat kabar dari pemimpin",
            "this node hears no leader"
        )),
        Standing::DisksFull => {
            refused(text!(locale, "diska mayoritas simpul hampir penuh", "most disks are nearly full"))
        }
    }
}

fn facts(
    Situation { locale, cluster, summary, .. }: &Situation,
    (pages, bytes): (usize, usize),
    next_poll_ms: u32,
) -> Vec<(String, String)> {
    let (count, unknown) = (|number: usize| locale.count(units::to_u64(number)), || UNKNOWN.to_owned());
    let (level, newest) = (cluster.level, summary.level_newest);
    let level = if newest > level {
        text!(locale, "{level} dari {newest}", "{level} of {newest}")
    } else {
        level.to_string()
    };
    let free = match summary.free_bytes / 1_000_000 {
        megabytes @ ..10_000 => format!("{} MB", locale.count(megabytes)),
        megabytes => format!("{} GB", locale.count(megabytes / 1_000)),
    };
    let days = cluster.certificates.iter().map(|one| one.days).min();
    vec![
        (text!(locale, "Formulir seluruhnya", "Forms in all"), locale.count(summary.forms)),
        (text!(locale, "Indeks", "Index"), locale.count(cluster.index)),
        (text!(locale, "Periode", "Term"), locale.count(cluster.term)),
        (text!(locale, "Pergantian pemimpin", "Leader changes"), locale.count(summary.leader_changes)),
        (text!(locale, "Tingkat fitur", "Feature level"), level),
        (text!(locale, "Antrean tulis", "Writes in flight"), count(summary.proposals_in_flight)),
        (text!(locale, "Ditolak karena penuh", "Writes shed"), locale.count(summary.proposals_refused)),
        (text!(locale, "Ruang diska", "Free disk space"), free),
        (
            text!(locale, "Sekali simpan", "Mean flush"),
            summary.flush_mean_us.map_or_else(unknown, |us| format!("{} \u{b5}s", locale.count(us))),
        ),
        (
            text!(locale, "Selisih jam", "Clock offset"),
            summary.clock_deviation_ms.map_or_else(unknown, |ms| format!("{ms} ms")),
        ),
        (
            text!(locale, "Sisa masa sertifikat", "Certificates last"),
            days.map_or_else(unknown, |days| text!(locale, "{days} hari", "{days} days")),
        ),
        (
            text!(locale, "Foto belum tersalin", "Photos to fetch"),
            locale.count(summary.attachments_missing.saturating_sub(summary.attachments_lost)),
        ),
        (
            text!(locale, "Halaman siap kirim", "Cached pages"),
            format!("{} ({} KiB)", count(pages), count(bytes / 1024)),
        ),
        (
            text!(locale, "Jeda muat ulang publik", "Readers poll every"),
            format!("{} s", next_poll_ms / 1_000),
        ),
    ]
}
