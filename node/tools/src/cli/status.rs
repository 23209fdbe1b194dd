//! `rakit status`: shows the cluster's status on one screen.
//!
//! Invariant: each node's line shows that node's own report. If a node does not respond, its line shows what its peers
//! last knew.

use std::io::{IsTerminal as _, Write as _};
use std::time::Duration;

use api_contract::conditions::{Condition, Kind, Severity};
use api_contract::dto::cluster::{Cluster, Member};
use api_contract::dto::roles::{DiskState, NodeRole};
use api_contract::dto::rollout::Rollout;
use clap::Args;
use comfy_table::{ContentArrangement, Table, presets};
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use tally::ids::NodeId;
use tally::units;

use crate::poller::{Answers, IgnoredConditions, NodePoller, SiteReport, messages};

/// Interval between the two samples that give the commit rate.
const PACE_INTERVAL: Duration = Duration::from_millis(500);
/// Refresh interval of `--watch`.
const WATCH_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Debug, Args)]
pub struct Arguments {
    /// Show it again every two seconds until Ctrl-C
    /// | Menampilkannya lagi setiap dua detik sampai Ctrl-C
    #[arg(long)]
    watch: bool,
    #[command(flatten)]
    ignored: IgnoredConditions,
    #[command(flatten)]
    operator: Operator,
}

/// Exits 3 on a fault that harms the cluster, 4 if no node answers.
pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    block_on(async {
        let mut poller = NodePoller::new(&arguments.operator)?.ignoring(&arguments.ignored);
        let mut screen = Screen::poll(&mut poller, PACE_INTERVAL).await;
        if !arguments.watch {
            output.answer(&screen.json(), || screen.text());
            return screen.verdict();
        }
        // One signal listener for the whole loop, so that a Ctrl-C during drawing is not lost.
        let mut ended = std::pin::pin!(tokio::signal::ctrl_c());
        loop {
            if std::io::stdout().is_terminal() && !output.json() {
                // Move the cursor home and clear downwards, which flickers less than a full clear.
                drop(write!(std::io::stdout(), "\x1b[H\x1b[J"));
            }
            output.answer(&screen.json(), || screen.text());
            tokio::select! {
                next = Screen::poll(&mut poller, WATCH_INTERVAL) => screen = next,
                _ = &mut ended => return Ok(()),
            }
        }
    })
}

struct Screen {
    answers: Answers,
    /// Members that were not queried, because the operator did not give their addresses.
    unasked: Vec<NodeId>,
    conditions: Vec<Condition>,
    leader: Option<NodeId>,
    /// Entries committed per second between the two samples.
    pace_per_second: u64,
}

/// A member's details (as reported by the member or by its peers), and its own status response if it answered.
type Line<'a> = (&'a Member, Option<&'a Cluster>);

impl Screen {
    async fn poll(poller: &mut NodePoller, interval: Duration) -> Self {
        let before = poller.poll().await.survey().committed();
        tokio::time::sleep(interval).await;
        let answers = poller.poll().await;
        let entries = if before == 0 { 0 } else { answers.survey().committed().saturating_sub(before) };
        Self::of(answers, entries.saturating_mul(1_000) / units::millis(interval).max(1))
    }

    fn of(answers: Answers, pace_per_second: u64) -> Self {
        Self {
            unasked: answers.unasked(),
            conditions: answers.conditions(),
            leader: answers.leader(),
            pace_per_second,
            answers,
        }
    }

    fn alarms(&self) -> impl Iterator<Item = &Condition> {
        self.conditions.iter().filter(|one| one.severity() != Severity::Notice)
    }

    fn verdict(&self) -> Result<(), Failure> {
        if self.answers.nodes.is_empty() {
            return Err(Failure::unavailable(messages::no_response()));
        }
        match self.alarms().find(|alarm| alarm.harms_cluster()) {
            Some(alarm) => Err(Failure::unhealthy(messages::line(alarm))),
            None => Ok(()),
        }
    }

    fn rollout(&self) -> Option<&Rollout> {
        self.answers
            .nodes
            .values()
            .filter_map(|reported| reported.rollout.as_ref())
            .max_by_key(|reported| reported.at.clone())
    }

    /// Number of committed entries that a member has not applied.
    fn lag(&self, member: &Member, own: Option<&Cluster>) -> Option<u64> {
        let committed =
            self.answers.nodes.values().map(|reported| reported.committed).max().unwrap_or_default();
        own.map(|own| committed.saturating_sub(own.index)).or(member.lag)
    }

    fn json(&self) -> Value {
        let node = |(member, own): Line<'_>| {
            json!({
                "id": member.id,
                "role": member.role,
                "site": member.site,
                "asked": !self.unasked.contains(&NodeId(member.id)),
                "answers": own.is_some(),
                "release": member.release,
                "levels": member.levels,
                "index": own.map(|own| own.index).or(member.index),
                "lag": self.lag(member, own),
                "disk": member.disk,
                "draining": member.draining,
                "not_ready": own.map(|own| own.not_ready.clone()),
                "certificate_days": own.and_then(soonest_days),
            })
        };
        json!({
            "leader": self.leader.map(|node| node.0),
            "term": self.answers.newest().map(|reported| reported.term),
            "level": self.answers.newest().map(|reported| reported.level),
            "level_available": super::level::available(&self.answers),
            "pace_per_second": self.pace_per_second,
            "nodes": self.answers.members().into_iter().map(node).collect::<Vec<_>>(),
            "silent": self.answers.silent.iter().map(|(_, url, why)| json!({"url": url, "why": why})).collect::<Vec<_>>(),
            "alarms": self.alarms().map(messages::json).collect::<Vec<_>>(),
            "conditions": self.conditions.iter().map(messages::json).collect::<Vec<_>>(),
            "rollout": self.rollout(),
            "sites": SiteReport::of(&self.answers).json(),
        })
    }

    fn text(&self) -> String {
        let name = self.answers.newest().map(|reported| reported.name.clone()).unwrap_or_default();
        let (level, term) = self.answers.newest().map_or((0, 0), |reported| (reported.level, reported.term));
        let leader = self.leader.map_or_else(|| "-".to_owned(), |node| node.0.to_string());
        let pace = self.pace_per_second;
        let mut lines = vec![text!(
            "{name}: pemimpin {leader}, periode {term}, tingkat {level}, {pace} entri per detik",
            "{name}: leader {leader}, term {term}, level {level}, {pace} entries a second"
        )];
        // The notice with the remedy follows below, but an operator who only glances must not miss this.
        if self.conditions.iter().any(|one| one.kind == Kind::Rehearsal) {
            lines.push(text!(
                "LATIHAN sedang berjalan: semua formulirnya akan dihapus",
                "A REHEARSAL is running: all its forms will be removed"
            ));
        }
        let mut table = Table::new();
        table.load_preset(presets::UTF8_BORDERS_ONLY).set_content_arrangement(ContentArrangement::Dynamic);
        let sites = SiteReport::of(&self.answers);
        table.set_header(sites.has_sites().then(|| text!("lokasi", "site")).into_iter().chain(header()));
        for line in self.answers.members() {
            let site = sites.has_sites().then(|| line.0.site.clone().unwrap_or_else(|| "-".to_owned()));
            table.add_row(site.into_iter().chain(self.row(line)));
        }
        lines.push(table.to_string());
        lines.extend(sites.lines(&self.conditions));
        let silent = self.answers.silent.iter().filter(|(known, ..)| known.is_none());
        lines.extend(silent.map(|(_, url, why)| format!("{url}: {why}")));
        if !self.unasked.is_empty() {
            lines.push(text!(
                "sebutkan --ops untuk setiap simpul, atau --cluster FILE, agar semua ditanya",
                "name --ops for each node, or --cluster FILE, to have all of them asked"
            ));
        }
        if let Some(rollout) = self.rollout() {
            let (goal, step) = (&rollout.goal, &rollout.step);
            lines.push(text!("pergantian ({goal}): {step}", "rollout ({goal}): {step}"));
        }
        let mut alarms: Vec<String> = self.alarms().map(messages::line).collect();
        let advice: Vec<String> =
            self.answers.advice().into_iter().filter(|one| !alarms.contains(one)).collect();
        alarms.extend(advice);
        if alarms.is_empty() {
            lines.push(text!("tidak ada alarm", "no alarms"));
        }
        lines.extend(alarms.iter().map(|alarm| format!("! {alarm}")));
        let notices = self.conditions.iter().filter(|one| one.severity() == Severity::Notice);
        lines.extend(notices.map(messages::line));
        lines.extend(super::level::available(&self.answers).map(super::level::notice));
        lines.join("\n")
    }

    fn row(&self, (member, own): Line<'_>) -> Vec<String> {
        let number = |number: Option<u64>| number.map_or_else(|| "-".to_owned(), |number| number.to_string());
        let known = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
        let role = if self.leader == Some(NodeId(member.id)) {
            text!("pemimpin", "leader")
        } else {
            match member.role {
                NodeRole::Voter => text!("anggota penuh", "voter"),
                NodeRole::Learner => text!("calon anggota", "learner"),
                NodeRole::Edge => text!("tepi", "edge"),
            }
        };
        let state = match own {
            None if self.unasked.contains(&NodeId(member.id)) => text!("tidak ditanya", "not asked"),
            None => text!("diam", "silent"),
            Some(_) if member.draining => text!("diistirahatkan", "draining"),
            Some(own) if own.not_ready.is_empty() => text!("siap", "ready"),
            Some(_) => text!("belum siap", "not ready"),
        };
        vec![
            member.id.to_string(),
            role,
            state,
            known(member.release.clone()),
            known(member.levels.map(|levels| format!("{}-{}", levels.oldest, levels.newest))),
            number(own.map(|own| own.index).or(member.index)),
            number(self.lag(member, own)),
            match member.disk {
                DiskState::Plenty => text!("cukup", "plenty"),
                DiskState::NoUploads => text!("tanpa foto baru", "no-uploads"),
                DiskState::Scarce => text!("hampir penuh", "scarce"),
                DiskState::Critical => text!("penuh", "critical"),
            },
            known(own.and_then(soonest_days).map(|days| text!("{days} hari", "{days} days"))),
        ]
    }
}

/// Days until the first of a node's certificates expires.
fn soonest_days(reported: &Cluster) -> Option<i64> {
    reported.certificates.iter().map(|life| life.days).min()
}

fn header() -> Vec<String> {
    vec![
        text!("simpul", "node"),
        text!("peran", "role"),
        text!("status", "state"),
        text!("rilis", "release"),
        text!("tingkat", "levels"),
        text!("indeks", "index"),
        text!("tertinggal", "lag"),
        text!("diska", "disk"),
        text!("sertifikat", "certificates"),
    ]
}

#[cfg(test)]
mod tests {
    use api_contract::conditions::{self, Gate};
    use node_setup::messages::language;

    use super::*;
    use crate::cli::health::Health;
    use crate::poller::gated;
    use crate::rollout::{Goal, Rollout, blockers};

    const SAMPLES: &str = include_str!("../../../../api/contract/src/conditions/samples.json");

    /// The status of node 1 with the changes of the sample `name`, and the sample itself.
    fn sample(name: &str) -> (Cluster, Value) {
        let file: Value = serde_json::from_str(SAMPLES).unwrap();
        let (mut status, sample) = (file["healthy"].clone(), file["samples"][name].clone());
        for (pointer, value) in sample["changes"].as_object().into_iter().flatten() {
            let (parent, key) = pointer.rsplit_once('/').unwrap();
            status.pointer_mut(parent).unwrap()[key] = value.clone();
        }
        (serde_json::from_value(status).unwrap(), sample)
    }

    fn from_first_node(first: &Cluster) -> Answers {
        Answers { nodes: [(NodeId(1), first.clone())].into(), ..Answers::default() }
    }

    /// The other nodes see the same members as node 1, except that they know of no fence.
    fn from_all_nodes(first: &Cluster) -> Answers {
        let mut answers = from_first_node(first);
        let nodes: Vec<_> =
            first.nodes.iter().map(|one| Member { lost_index: None, ..one.clone() }).collect();
        for member in &first.nodes[1..] {
            let own = Cluster { node: member.id, leader: first.leader, nodes: nodes.clone(), ..sample("").0 };
            if member.reachable {
                answers.nodes.insert(NodeId(member.id), own);
            } else {
                answers.silent.push((Some(NodeId(member.id)), "url".into(), "refused".into()));
            }
        }
        answers
    }

    fn assert_shown(answers: Answers, found: &Condition, expected: &Value) {
        let (kind, screen) = (found.kind, Screen::of(answers, 0));
        let health = Health::of(&screen.answers);
        for (verb, verdict, json, text) in [
            ("status", screen.verdict(), screen.json(), screen.text()),
            ("health", health.verdict(), health.json(), health.text()),
        ] {
            assert_eq!(expected[verb], if verdict.is_ok() { 0 } else { 3 }, "{kind:?}, {verb}: {text}");
            let mut listed = json["conditions"].as_array().unwrap().iter();
            assert!(listed.any(|one| one["code"] == found.code()), "{kind:?}, {verb}: {json}");
            let words = found.cause.as_deref().unwrap_or(found.message(language()));
            assert!(text.contains(words), "{kind:?}, {verb}: {text}");
        }
    }

    #[test]
    fn every_condition_appears_in_status_health_and_the_gate_of_a_rollout() {
        let of_commands = [Kind::Silent, Kind::NoMajority, Kind::NoSuccessor];
        for kind in Kind::ALL.iter().filter(|kind| !of_commands.contains(kind)) {
            let (first, expected) = sample(&format!("{kind:?}"));
            let found = conditions::of(&first).into_iter().find(|found| found.kind == *kind);
            let found = found.unwrap_or_else(|| panic!("{kind:?} is not detected"));
            assert_shown(from_first_node(&first), &found, &expected);
            // A drained node that is asked reports that it is not ready instead.
            if *kind != Kind::Drained {
                assert_shown(from_all_nodes(&first), &found, &expected);
            }
            let (survey, rollout) =
                (from_all_nodes(&first).survey(), Rollout::new("c".into(), Goal::Settings));
            let effect = if !blockers(&rollout, &survey, NodeId(4)).is_empty() {
                "waits"
            } else if gated(&survey, NodeId(1), Gate::Restarted).is_empty() {
                "goes on"
            } else {
                "halts"
            };
            assert_eq!(expected["rollout"], effect, "{kind:?}");
        }
    }

    #[test]
    fn fenced_node_gets_no_advice_for_unreachable_nodes() {
        let screen = Screen::of(from_all_nodes(&sample("Fenced").0), 0);
        for text in [screen.text(), Health::of(&screen.answers).text()] {
            assert!(text.contains("rolled-back.md") && !text.contains("rakit node replace"), "{text}");
        }
    }
}
