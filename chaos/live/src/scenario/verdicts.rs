//! The verdict of each checker of a live scenario, and the checks of logs and memory.
//!
//! Invariant: a checker's verdict stays open (undecided) if it made too few checks for the length of the run.

use MinimumChecks::{Faults, Minute, Run};
use chaos_checkers::node_logs;

use crate::RunError;
use crate::checks::OPEN;
use crate::fleet::Fleet;
use crate::record::Record;
use crate::report::{FaultSpan, Verdict};

/// Checks each node's whole log file for panics, and for errors that no fault of the run explains.
pub(super) fn node_logs(fleet: &Fleet, record: &Record, faults: &[FaultSpan]) -> Result<(), RunError> {
    let names: Vec<&str> = faults.iter().map(|fault| fault.name.as_str()).collect();
    for place in fleet.members() {
        record.checked("words", node_logs::check(fleet.id(place), &fleet.log_text(place)?, &names));
    }
    Ok(())
}

/// Each node's peak memory, as text.
pub(super) fn memory(record: &Record) -> String {
    let most = record.most_memory();
    let of = |(node, kib): (&u64, &u64)| format!("node {node} {} MiB", kib / 1024);
    most.iter().map(of).collect::<Vec<_>>().join(", ")
}

/// Describes one checker. Fields: its name, the guarantee that it checks, the label printed with its number of checks,
/// and the minimum number of checks.
struct Row(&'static str, &'static str, &'static str, MinimumChecks);

#[derive(Clone, Copy)]
enum MinimumChecks {
    /// The minimum for the whole run, regardless of its length.
    Run(u64),
    Minute(u64),
    /// Minimum number of faults per minute. It is scaled down if a rollout restarts more than three nodes, because such
    /// a rollout takes longer.
    Faults(u64),
}

/// A rollout through more nodes than this takes longer, so the run's required number of faults is scaled down.
const IN_TURN: u64 = 3;

impl MinimumChecks {
    const fn of(self, seconds: u64, in_turn: u64) -> u64 {
        match self {
            Self::Run(least) => least,
            Self::Minute(least) => least.saturating_mul(seconds).div_ceil(60),
            Self::Faults(least) => {
                let in_turn = if in_turn > IN_TURN { in_turn } else { IN_TURN };
                seconds.saturating_mul(least * IN_TURN).div_ceil(in_turn * 60)
            }
        }
    }
}

const FAULTS: MinimumChecks = Faults(6);

/// The number of faults needed for a verdict. `seconds` is the run's length. `in_turn` is the number of nodes that one
/// fault visits in sequence, as a rollout does.
pub(super) const fn faults_min(seconds: u64, in_turn: u64) -> u64 {
    FAULTS.of(seconds, in_turn)
}

/// All checkers. Labels such as P1 refer to the guarantees in `docs/start/promises.md`.
const ROWS: [Row; 29] = [
    Row("acknowledged", "an acknowledged write is never lost (P1)", "nodes asked for everything", Run(1)),
    Row("exactly_once", "a request has one effect (P2)", "nodes and answers that came twice", Minute(1)),
    Row("linearizability", "writes and linearizable reads have an order (P3)", "stations", Run(100)),
    Row("session", "reads never go back in time (P4)", "reads with min_index", Minute(600)),
    Row("age", "no node understates the age of its data (P4)", "answers with an age", Minute(600)),
    Row("sums", "a region is the sum of its parts (P5)", "regions read under load", Minute(120)),
    Row(
        "pages",
        "one version has one set of numbers (P5)",
        "pages and data seen before elsewhere",
        Minute(60),
    ),
    Row("feed", "the feed tells every change once, in order (P4)", "answers of the feed", Minute(120)),
    Row("log", "the signed log is one history, and adds up", "checks of checkpoints and entries", Run(6)),
    Row("events", "events never go back, and have their numbers", "events and pages they meet", Minute(60)),
    Row("search", "what exists is found, and found first", "searches", Minute(150)),
    Row("files", "a file is whole and of one index", "checks of files, two each", Minute(60)),
    Row("walks", "a walk meets every flagged form once", "pages and walks", Minute(100)),
    Row("sirekap", "Sirekap's files have the numbers of the count", "checks of files, two each", Minute(120)),
    Row("survivor", "a node that is left alone answers, and says its age", "answers of survivors", Run(0)),
    Row("equality", "one index, one state (P6)", "samples of states", Minute(60)),
    Row("revocation", "a token serves everywhere until it is revoked", "uses of tokens", Minute(30)),
    Row("codes", "a code opens sessions for one attempt alone", "answers to codes", Minute(8)),
    Row("readings", "second readings and certifications are by the book", "steps and forms", Minute(80)),
    Row(
        "audit",
        "the audit log tells all that was done, once and in order",
        "pages and logs read",
        Minute(30),
    ),
    Row("photos", "a photo is where its form says, and a virus nowhere", "checks of photos", Minute(60)),
    Row("backup", "a backup that was taken can be restored", "backups during faults", Run(0)),
    Row("flood", "the public is answered under a flood (P8)", "floods during faults", Run(0)),
    Row("maintenance", "maintenance is invisible (P9)", "planned roll-outs", Run(0)),
    Row("rounds", "a roll-out goes on where it was, or leads back", "checks of its progress", Run(0)),
    Row("waits", "one node less changes little (P10)", "kinds of faults with a limit", Run(0)),
    Row("liveness", "after a fault all goes on (P10)", "faults", FAULTS),
    Row("memory", "memory is bounded", "samples of processes", Minute(100)),
    Row("words", "no panic, no error without a cause", "nodes' logs", Run(1)),
];

/// Returns the checkers' verdicts, in the order of `ROWS`. `seconds` is the run's length. `in_turn` is the number of
/// nodes that one fault, such as a rollout, visits in turn.
pub(super) fn all(record: &Record, seconds: u64, in_turn: u64) -> Vec<Verdict> {
    let least = |row: &Row| row.3.of(seconds, in_turn);
    // Checkers that cannot run on this machine were already reported as skipped.
    let applicable = ROWS.iter().filter(|row| !record.excused(row.0));
    let rows = applicable.map(|row| (row, least(row), record.checks(row.0)));
    // Omit checkers that made no checks and needed none.
    let rows = rows.filter(|(_, least, (count, _))| *count > 0 || *least > 0);
    rows.map(|(row, least, checks)| verdict(row, least, checks)).collect()
}

fn verdict(
    Row(checker, promise, what, _): &Row,
    least: u64,
    (count, violations): (u64, Vec<String>),
) -> Verdict {
    let (mut open, broken): (Vec<String>, Vec<String>) =
        violations.into_iter().partition(|violation| violation.starts_with(OPEN));
    if count < least {
        open.push(format!("a run of this length wants {least} {what}"));
    }
    let kept = if broken.is_empty() { open.is_empty().then_some(true) } else { Some(false) };
    let why = if broken.is_empty() { open } else { broken }.join("; ");
    let (checker, promise, coverage) =
        ((*checker).to_owned(), (*promise).to_owned(), format!("{count} {what}"));
    Verdict { checker, promise, coverage, kept, why }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A checker's verdict on a one-minute run, as one word.
    fn kept(record: &Record, checker: &str) -> &'static str {
        let all = all(record, 60, 1);
        match all.into_iter().find(|verdict| verdict.checker == checker).map(|verdict| verdict.kept) {
            None => "silent",
            Some(None) => "open",
            Some(Some(true)) => "kept",
            Some(Some(false)) => "broken",
        }
    }

    #[test]
    fn too_few_checks_leave_verdict_undecided() {
        let record = Record::new();
        assert_eq!(kept(&record, "revocation"), "open");
        (0..29).for_each(|_| record.checked("revocation", None));
        assert_eq!(kept(&record, "revocation"), "open");
        record.checked("revocation", None);
        assert_eq!(kept(&record, "revocation"), "kept");
        record.checked("revocation", Some("a token".to_owned()));
        assert_eq!(kept(&record, "revocation"), "broken");
    }

    #[test]
    fn larger_cluster_needs_fewer_rollouts_for_a_verdict() {
        let least = |in_turn| Faults(6).of(100, in_turn);
        assert_eq!([least(1), least(3), least(5)], [10, 10, 6]);
        assert_eq!(Minute(6).of(100, 5), 10);
    }

    #[test]
    fn one_undecided_check_leaves_verdict_undecided() {
        let record = Record::new();
        (0..200).for_each(|_| record.checked("linearizability", None));
        record.checked("linearizability", Some(format!("{OPEN} station 1")));
        assert_eq!(kept(&record, "linearizability"), "open");
    }
}
