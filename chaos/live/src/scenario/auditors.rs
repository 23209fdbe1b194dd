//! An auditor who follows the audit log, asking a random node for each page. At the end it reads each node's whole log.
//!
//! Invariant: the lines that were read earlier must be a prefix of every later read. Only lines about this run's
//! accounts and sessions are checked.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api_contract::client::ClientError;
use api_contract::dto::audit::{AuditLine, AuditPage};
use chaos_checkers::audit::{self, Line, LineContent};
use chaos_checkers::rng::Rng;
use chaos_checkers::sum_reported;
use kit::wait::poll_every;
use tokio::time::sleep;
use uuid::Uuid;

use super::accounts::{self, content};
use super::bugs::{BugSet, ScenarioBug};
use crate::record::Record;
use crate::transport::HttpClient;

/// Pause between pages.
const PACE: Duration = Duration::from_millis(300);
/// Range of page sizes, in lines.
const LIMIT: (u64, u64) = (1, 80);
/// Maximum page size, in lines, when the auditor reads the whole audit log at the end of the run.
const LIMIT_MAX: u64 = 1_000;
/// Number of failed sign-ins that each node receives after the last fault. The audit log must count every one.
const WRONG: u64 = 2;
/// Deadline for the failed sign-ins of `STRANGER` to appear in the audit log.
const COUNTED_MAX: Duration = Duration::from_secs(10);
/// A user name without an account.
const STRANGER: &str = "orang-asing";
const SIGHTING: &str = "sign_in_failed";

#[derive(Clone, Copy)]
pub(super) struct AuditorContext<'r> {
    /// A signed-in officer client for each node.
    pub(super) nodes: &'r [HttpClient],
    pub(super) record: &'r Record,
    pub(super) injected: BugSet<'r>,
}

/// The audit log lines that the auditor has read so far.
#[derive(Default)]
pub(super) struct AuditProgress {
    lines: Vec<Line>,
    next: Option<String>,
    /// The lines of the last page, which had no `next` cursor. The cursor has not advanced, so the next request returns
    /// these lines again.
    tail: Vec<Line>,
}

/// Follows the audit log until stopped.
pub(super) async fn read(
    context: AuditorContext<'_>,
    mut rng: Rng,
    stop: &std::cell::Cell<bool>,
) -> AuditProgress {
    let mut read = AuditProgress::default();
    while !stop.get() {
        sleep(PACE).await;
        let Some(node) = rng.pick(context.nodes) else { break };
        let limit = rng.between(LIMIT.0, LIMIT.1);
        if let Ok((lines, next)) = page(node, limit, read.next.as_deref()).await {
            context.record.checked("audit", read.saw(lines, next));
        }
    }
    read
}

impl AuditProgress {
    fn saw(&mut self, lines: Vec<Line>, next: Option<String>) -> Option<String> {
        let again = self.tail.len().min(lines.len());
        let violation = audit::begins_with(&lines, self.tail.get(..again).unwrap_or_default())
            .or_else(|| audit::goes_back(&lines));
        if next.is_some() {
            self.lines.extend(lines);
            self.next = next;
            self.tail = self.tail.split_off(again);
        } else if lines.len() >= self.tail.len() {
            self.tail = lines;
        }
        violation
    }

    fn all(&self) -> Vec<Line> {
        self.lines.iter().chain(&self.tail).cloned().collect()
    }
}

/// Sends failed sign-ins that the audit log must count. Call after all faults have ended.
pub(super) async fn send_failed_sign_ins(nodes: &[HttpClient], record: &Record) {
    for node in nodes {
        for _ in 0..WRONG {
            let code = "0000-0000-0000-0000";
            drop(accounts::sign_in(node, record, STRANGER, code, Uuid::new_v4()).await);
        }
    }
}

/// Reads and checks each node's whole log. Call after all clients have stopped.
pub(super) async fn finish(context: AuditorContext<'_>, read: &AuditProgress, mut rng: Rng) {
    let (record, acts) = (context.record, context.record.acts());
    let names: BTreeSet<&str> = acts.iter().map(|act| owner(&act.content)).collect();
    wait_for_failed_sign_ins(context).await;
    let read = read.all();
    for (place, node) in context.nodes.iter().enumerate() {
        let limit = if place == 0 { LIMIT_MAX } else { rng.between(LIMIT.1, LIMIT_MAX) };
        let mut lines = match whole(node, limit).await {
            Ok(lines) => lines,
            Err(error) => {
                record.checked("audit", Some(format!("node {place} does not show its audit log: {error}")));
                continue;
            }
        };
        inject_bug(context.injected, place, &names, &mut lines);
        let ours: Vec<Line> = lines.iter().filter(|line| is_ours(line, &names)).cloned().collect();
        let sightings = record.refusals().into_iter().map(|(name, (least, most))| {
            // A killed node loses its last few seconds of failed sign-ins, so the audit log may count too few. Require
            // a minimum count only for `STRANGER`, the only user with failed sign-ins after the last fault.
            let least = if name == STRANGER { least } else { 0 };
            let seen: Vec<Line> =
                lines.iter().filter(|line| line.content.event == SIGHTING).cloned().collect();
            audit::sightings(&name, (least, most), &seen)
        });
        let violations =
            [audit::goes_back(&lines), audit::begins_with(&lines, &read), audit::check(&acts, &ours)];
        for violation in violations.into_iter().chain(sightings) {
            record.checked(
                "audit",
                violation.map(|violation| format!("audit log of node {place}: {violation}")),
            );
        }
    }
}

/// Injects a bug: removes or duplicates a line in the first node's log.
fn inject_bug(injected: BugSet<'_>, place: usize, names: &BTreeSet<&str>, lines: &mut Vec<Line>) {
    let Some(at) = lines.iter().rposition(|line| is_ours(line, names)).filter(|_| place == 0) else { return };
    if injected.has(ScenarioBug::LostLine) {
        lines.remove(at);
    } else if injected.has(ScenarioBug::DoubleLine) {
        lines.extend(lines.get(at).cloned());
    }
}

/// Waits until the audit log has counted all failed sign-ins. Nodes batch these sign-ins for a few seconds before
/// logging them.
async fn wait_for_failed_sign_ins(context: AuditorContext<'_>) {
    let (least, _) = context.record.refusals().get(STRANGER).copied().unwrap_or_default();
    let counted = async || {
        let lines = whole(context.nodes.first()?, LIMIT_MAX).await.ok()?;
        let strangers = lines.iter().filter(|line| line.content.subject == STRANGER);
        (sum_reported(strangers.map(|line| line.count)) >= least).then_some(())
    };
    poll_every(PACE, COUNTED_MAX, counted).await;
}

/// The account that an audit log line is about: the line's subject, or its actor if there is no subject.
fn owner(content: &LineContent) -> &str {
    if content.subject.is_empty() { &content.actor } else { &content.subject }
}

/// Whether an audit log line records a checked event for one of the accounts in `names`.
fn is_ours(line: &Line, names: &BTreeSet<&str>) -> bool {
    let event = line.content.event.as_str();
    let founding = line.content.actor == "system" && event == "account_created";
    let checked_events = ["account_created", "account_changed", "signed_in", "signed_out", "sessions_ended"];
    checked_events.contains(&event) && !founding && names.contains(owner(&line.content))
}

async fn whole(node: &HttpClient, limit: u64) -> Result<Vec<Line>, ClientError> {
    let (mut all, mut after) = (Vec::new(), None);
    loop {
        let (lines, next) = page(node, limit, after.as_deref()).await?;
        all.extend(lines);
        after = next;
        if after.is_none() {
            return Ok(all);
        }
    }
}

async fn page(
    node: &HttpClient,
    limit: u64,
    after: Option<&str>,
) -> Result<(Vec<Line>, Option<String>), ClientError> {
    let after = after.map_or_else(String::new, |after| format!("&next={after}"));
    let page = node.read::<AuditPage>(format!("/api/v1/audit?limit={limit}{after}")).await?.value;
    Ok((page.records.iter().map(line).collect(), page.next))
}

fn line(line: &AuditLine) -> Line {
    let join_details = |details: &BTreeMap<String, String>, names: &[&str]| {
        let words: Vec<&str> =
            names.iter().filter_map(|name| details.get(*name)).map(String::as_str).collect();
        words.join(" ")
    };
    let detail = match line.event.as_str() {
        "signed_in" => join_details(&line.details, &["by"]),
        "account_created" | "account_changed" => {
            join_details(&line.details, &["role", "scope", "active", "credential"])
        }
        _ => String::new(),
    };
    let subject = line.subject.as_deref().unwrap_or_default();
    let count = line.details.get("count").and_then(|count| count.parse().ok()).unwrap_or_default();
    Line { index: line.index, content: content(&line.actor, &line.event, subject, &detail), count }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(indexes: &[u64]) -> Vec<Line> {
        indexes.iter().map(|index| Line { index: *index, ..Line::default() }).collect()
    }

    #[test]
    fn audit_reader_resumes_at_cursor() {
        let mut read = AuditProgress::default();
        assert_eq!(read.saw(lines(&[1, 2]), Some("2".to_owned())), None);
        assert_eq!(read.saw(lines(&[3]), None), None);
        assert_eq!(read.saw(lines(&[3, 4, 5]), None), None);
        assert_eq!(read.saw(lines(&[3, 4]), Some("4".to_owned())), None);
        assert_eq!(read.all(), lines(&[1, 2, 3, 4, 5]));
        assert_eq!(read.saw(lines(&[5, 6]), Some("6".to_owned())), None);
        assert_eq!(read.all(), lines(&[1, 2, 3, 4, 5, 6]));
    }

    #[test]
    fn changed_or_reordered_audit_line_is_detected() {
        let mut read = AuditProgress::default();
        assert_eq!(read.saw(lines(&[3, 4]), None), None);
        assert!(read.saw(lines(&[3, 5]), None).is_some());
        assert!(AuditProgress::default().saw(lines(&[5, 4]), None).is_some());
    }
}
