//! The console's alarms, each with advice.

use api_contract::advice::{self, CERTIFICATE_DAYS_MIN};
use api_contract::dto::roles::DiskState;

use super::locale::say;
use super::situation::{Situation, Tone};
use super::standing::lag;

/// An alarm is raised if a member lags by more than this many log entries, as in `rakit status`.
pub(super) const LAG_ENTRIES_MAX: u64 = 1_000;

pub(super) struct Alarm {
    pub(super) tone: Tone,
    /// The message, split at backticks. The parts alternate between plain text and commands for the operator.
    pub(super) parts: Vec<String>,
    /// A message from another program, shown untranslated.
    pub(super) quoted: Option<String>,
}

impl Alarm {
    fn new(tone: Tone, text: &str) -> Self {
        let mut letters = text.chars();
        let sentence: String =
            letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect();
        Self { tone, parts: (sentence + ".").split('`').map(str::to_owned).collect(), quoted: None }
    }
}

/// All alarms, the most severe first.
pub(super) fn alarms(situation: &Situation) -> Vec<Alarm> {
    let mut alarms: Vec<Alarm> =
        [of_members, of_state, of_this_node].iter().flat_map(|part| part(situation)).collect();
    alarms.sort_by_key(|alarm| alarm.tone);
    alarms
}

fn of_members(Situation { locale, now, cluster, memory, .. }: &Situation) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    for member in &cluster.nodes {
        let is_planned = memory.is_planned(member.id, *now);
        let (id, mut raise) = (member.id, |tone, text: String| alarms.push(Alarm::new(tone, &text)));
        if !member.reachable {
            if !is_planned {
                raise(Tone::Bad, advice::unreachable(member, cluster).text(locale.0));
            }
            continue;
        }
        if member.disk > DiskState::Plenty {
            let tone = if member.disk > DiskState::NoUploads { Tone::Bad } else { Tone::Warning };
            raise(tone, advice::disk(id, member.disk).text(locale.0));
        }
        if let Some(entries) =
            lag(member, cluster).filter(|entries| *entries > LAG_ENTRIES_MAX && !is_planned)
        {
            raise(Tone::Warning, texts::node_behind(id, locale.count(entries)).text(locale.0));
        }
        if member.draining && !is_planned {
            let text = say!(
                locale,
                "simpul {id} diistirahatkan; pakai lagi dengan `rakit node resume {id}`",
                "node {id} is drained; use it again with `rakit node resume {id}`"
            );
            raise(Tone::Warning, text);
        }
    }
    alarms
}

fn of_state(Situation { locale, cluster, memory, .. }: &Situation) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    if let Some(index) = cluster.equality.split.map(|index| locale.count(index)) {
        let text = say!(
            locale,
            "data simpul berbeda pada indeks {index}, tanpa mayoritas; bandingkan dengan `rakit state-hash`",
            "the states differ at index {index}, and none has a majority; compare them with `rakit state-hash`"
        );
        alarms.push(Alarm::new(Tone::Bad, &text));
    }
    for id in &cluster.equality.differing {
        let text = say!(
            locale,
            "data simpul {id} berbeda dari mayoritas; periksa dengan `rakit state-hash`, lalu ganti simpul itu",
            "the state of node {id} differs from the majority; check with `rakit state-hash`, then replace the node"
        );
        alarms.push(Alarm::new(Tone::Bad, &text));
    }
    let open = memory.rollout.as_ref().filter(|rollout| !rollout.has_ended);
    if let Some(reason) = open.and_then(|rollout| rollout.report.halted.clone()) {
        let text = locale.pick(
            "pergantian berhenti; atasi sebabnya, lalu jalankan `rakit rollout` yang sama, atau kembali dengan `--back`",
            "the rollout has stopped; remove the cause, then run the same `rakit rollout`, or return with `--back`",
        );
        alarms.push(Alarm { quoted: Some(reason), ..Alarm::new(Tone::Bad, text) });
    }
    alarms
}

fn of_this_node(Situation { locale, now, cluster, summary, memory }: &Situation) -> Vec<Alarm> {
    let (id, mut alarms) = (cluster.node, Vec::new());
    let causes =
        cluster.not_ready_causes.iter().map(|cause| cause.as_ref()?.message()).chain(std::iter::repeat(None));
    for (line, cause) in cluster.not_ready.iter().zip(causes).filter(|_| !memory.is_planned(id, *now)) {
        // Skip failed readiness checks that the console already shows. They appear either as an alarm from `of_members`
        // or in the summary at the top of the page.
        if ["draining:", "disk:"].iter().any(|check| line.starts_with(check))
            || line.starts_with("leader:") && !advice::has_majority(cluster)
        {
            continue;
        }
        let why = cause.as_ref().map_or_else(
            || locale.pick("lihat lognya", "see its log").to_owned(),
            |cause| cause.text(locale.0),
        );
        let text = say!(locale, "simpul {id} belum siap: {why}", "node {id} is not ready: {why}");
        alarms.push(Alarm { quoted: cause.is_none().then(|| line.clone()), ..Alarm::new(Tone::Bad, &text) });
    }
    for one in cluster.certificates.iter().filter(|one| one.days < CERTIFICATE_DAYS_MIN) {
        let tone = if one.days < 0 { Tone::Bad } else { Tone::Warning };
        let text = advice::certificate(id, &format!("`{}`", one.name), one.days).text(locale.0);
        alarms.push(Alarm::new(tone, &text));
    }
    alarms.extend(
        cluster.log_key_damaged.then(|| Alarm::new(Tone::Bad, &texts::log_key_damaged(id).text(locale.0))),
    );
    if let Some(cause) = &summary.scanner_failure {
        let text = locale.pick(
            "pemeriksa virus tidak menjawab, jadi foto tertahan di HP petugas; periksa `clamd` dan `scanner.address`",
            "the virus scanner does not answer, so photos wait on the phones; check `clamd` and `scanner.address`",
        );
        alarms.push(Alarm { quoted: Some(cause.clone()), ..Alarm::new(Tone::Bad, text) });
    }
    if let Some(cause) = &summary.bucket_failure {
        let text = locale.pick(
            "bucket foto bermasalah, jadi foto dapat tertahan di HP petugas; lihat `rakit attachments status`",
            "the bucket of photos has a fault, so photos may wait on the phones; see `rakit attachments status`",
        );
        alarms.push(Alarm { quoted: Some(cause.clone()), ..Alarm::new(Tone::Bad, text) });
    }
    if summary.attachments_lost > 0 {
        let lost = locale.count(summary.attachments_lost);
        let text = say!(
            locale,
            "{lost} foto hilang dari semua simpul; lihat dengan `rakit attachments lost`",
            "{lost} photos are lost on all nodes; list them with `rakit attachments lost`"
        );
        alarms.push(Alarm::new(Tone::Warning, &text));
    }
    alarms
}
