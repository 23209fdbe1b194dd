//! `rakit recover plan`: compares the survivors, proposes the best, and shows which writes may be lost.

use std::path::PathBuf;

use cluster::recovery::RecoveryPlan;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use store::RocksDisk;
use store::restore::FenceKind;
use store::restore::{BadEntry, SurvivorReport};
use tally::ids::hex;

use super::assessment::{RecoveryAssessment, assess, known, shown};
use super::backups::{self, Backups, BestBackup};
use super::bad_entries::{self, EntryLimit};
use crate::cli::restore::lost_attachments_line;
use crate::data;

/// Exits 5 if no survivor is usable, or if a majority is alive and no recovery is needed.
pub(super) fn run(
    directories: &[PathBuf],
    limit: EntryLimit,
    backups: &Backups,
    output: &Output,
) -> Result<(), Failure> {
    let mut assessment = assess(directories)?;
    let bad = bad_entries::find(&assessment, limit)?;
    // A majority that stops at an entry is of no use.
    assessment.plan.majority_lives &= bad.is_empty();
    let disks: Vec<RocksDisk> = directories.iter().map(|directory| RocksDisk::new(directory)).collect();
    let attachments_lost = assessment.best().map(|best| best.lost_attachments(&disks)).transpose();
    let attachments_lost = attachments_lost.map_err(|error| data::refused(&error))?.flatten();
    let mut value = describe(directories, &assessment, &bad, attachments_lost)?;
    let mut lines = assessment_text(directories, &assessment, &bad, attachments_lost);
    if let Some(best) = assessment.best().filter(|_| !assessment.plan.majority_lives) {
        let backup =
            backups.best(best.report()).inspect_err(|failure| output.warn(&failure.text)).unwrap_or_default();
        value["backup"] = backup.as_ref().map(BestBackup::json).into();
        if assessment.plan.acknowledged_may_be_lost {
            lines = format!("{}\n{}", lines.trim_end(), backups::verdict(backup.as_ref()));
        }
    }
    output.answer(&value, || lines);
    if assessment.plan.majority_lives {
        return Err(majority_lives(&assessment));
    }
    if assessment.plan.best.is_none() {
        return Err(none_is_sound(&assessment));
    }
    Ok(())
}

pub(super) fn majority_lives(assessment: &RecoveryAssessment) -> Failure {
    let nodes = assessment.plan.startable.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    Failure::precondition(text!(
        "mayoritas masih ada: jalankan simpul-simpul ini: {nodes}; tidak ada yang perlu dipulihkan; jika alamatnya berubah, ikuti docs/operating/new-addresses.md",
        "a majority is here: start these nodes: {nodes}; nothing is to be recovered; if their addresses have changed, follow docs/operating/new-addresses.md"
    ))
}

pub(super) fn none_is_sound(assessment: &RecoveryAssessment) -> Failure {
    if assessment
        .reports()
        .any(|report| report.fence.as_ref().is_some_and(|fence| fence.kind == FenceKind::LostEntries))
    {
        return Failure::precondition(text!(
            "data ini kehilangan entri yang sudah diakuinya; pakai direktori simpul yang utuh, dan ikuti docs/operating/rolled-back.md",
            "this data lost entries that it had acknowledged; use the directory of an intact node, and follow docs/operating/rolled-back.md"
        ));
    }
    let faults: Vec<&str> =
        assessment.reports().flat_map(|report| &report.faults).map(String::as_str).collect();
    let faults = faults.join("; ");
    Failure::precondition(text!(
        "tidak ada data yang utuh ({faults}); pulihkan dari cadangan dengan rakit restore",
        "no data is sound ({faults}); restore a backup with rakit restore"
    ))
}

fn survivor(directory: &PathBuf, report: &SurvivorReport) -> Value {
    json!({
        "dir": directory,
        "node": report.identity.node,
        "edge": report.identity.edge,
        "term": report.vote.map_or(report.last.term, |vote| vote.term),
        "last": {"index": report.last.index, "term": report.last.term},
        "committed": report.committed.index,
        "applied": report.applied.index,
        "hash": hex(&report.hash.to_be_bytes()),
        "log_time": api_contract::dto::text::time(report.log_time),
        "faults": report.faults,
        "state_only": report.state_only,
        "fenced": report.fence.as_ref().map(|fence| &fence.reason),
    })
}

fn describe(
    directories: &[PathBuf],
    assessment: &RecoveryAssessment,
    bad: &[BadEntry],
    attachments_lost: Option<u64>,
) -> Result<Value, Failure> {
    let plan = &assessment.plan;
    let best = assessment.best().map(store::restore::Survivor::report);
    let voters = best.map(known).transpose()?.map(|known| known.voters());
    let survivors: Vec<Value> = directories
        .iter()
        .zip(assessment.reports())
        .map(|(directory, report)| survivor(directory, report))
        .collect();
    Ok(json!({
        "cluster": best.map(|report| hex(&report.identity.cluster)),
        "name": best.map(|report| &report.name),
        "epoch": best.map(|report| report.identity.epoch),
        "survivors": survivors,
        "voters": voters,
        "unreachable": plan.missing,
        "best": plan.best.and_then(|place| directories.get(place)),
        "majority_lives": plan.majority_lives,
        "bad_entries": bad.iter().map(bad_entries::describe).collect::<Vec<_>>(),
        "photos_lost": attachments_lost,
        "kept_through": plan.kept.index,
        "committed_through": plan.committed.index,
        "may_be_lost_after": may_be_lost_after(plan, bad.first().map(|entry| entry.index)),
        "histories_differ": plan.histories_differ,
    }))
}

/// The index above which receipts may be lost. Any entry after a skipped one may depend on it, as a form depends on the
/// move of its station.
pub(super) fn may_be_lost_after(plan: &RecoveryPlan, first_skipped: Option<u64>) -> Option<u64> {
    let before_skipped = first_skipped.map(|index| index.saturating_sub(1));
    before_skipped.or_else(|| plan.acknowledged_may_be_lost.then_some(plan.kept.index))
}

/// Describes what the recovery keeps and what it may lose.
pub(super) fn cost(plan: &RecoveryPlan, first_skipped: Option<u64>) -> String {
    let (kept, committed) = (plan.kept.index, plan.committed.index.min(plan.kept.index));
    let mut lines = text!(
        "disimpan: semua sampai indeks {kept}; sampai {committed} diketahui telah disepakati",
        "kept: everything up to index {kept}; up to {committed} it is known to have been agreed on"
    );
    if committed < kept {
        lines.push('\n');
        lines.push_str(&text!(
            "di antara keduanya mungkin ada yang belum pernah dijawab kepada pengirimnya; itu pun disimpan",
            "between the two there may be what was never answered to its sender; it is kept as well"
        ));
    }
    if plan.acknowledged_may_be_lost {
        lines += &text!(
            "\nHILANG: setiap tanda terima dengan indeks di atas {kept}",
            "\nLOST: every receipt with an index above {kept}"
        );
    }
    if plan.histories_differ {
        lines += &text!(
            "\nHILANG: setiap tanda terima yang diterbitkan salinan lama setelah dikembalikan, berapa pun indeksnya; lihat docs/operating/rolled-back.md",
            "\nLOST: every receipt that the old copies issued after the rollback, whatever its index; see docs/operating/rolled-back.md"
        );
    }
    if let Some(index) = first_skipped {
        let before = index.saturating_sub(1);
        lines += &text!(
            "\nMUNGKIN HILANG: setiap tanda terima dengan indeks di atas {before}; --skip membuang entri {index}, dan perintah sesudahnya yang bergantung padanya ditolak",
            "\nMAY BE LOST: every receipt with an index above {before}; --skip drops entry {index}, and later commands that depend on it are refused"
        );
    }
    if may_be_lost_after(plan, first_skipped).is_none() {
        lines += &text!(
            "\ntidak ada tanda terima yang hilang: setiap mayoritas memuat salah satu simpul ini",
            "\nno receipt is lost: every majority had one of these nodes"
        );
    }
    lines
}

fn assessment_text(
    directories: &[PathBuf],
    assessment: &RecoveryAssessment,
    bad: &[BadEntry],
    attachments_lost: Option<u64>,
) -> String {
    let mut lines = String::new();
    for (directory, report) in directories.iter().zip(assessment.reports()) {
        let (directory, node, last) = (shown(directory), report.identity.node, report.last);
        let (index, term, committed, applied) =
            (last.index, last.term, report.committed.index, report.applied.index);
        lines.push_str(&text!(
            "{directory}: simpul {node}, terakhir {index} (periode {term}), disepakati {committed}, diterapkan {applied}\n",
            "{directory}: node {node}, last {index} (term {term}), committed {committed}, applied {applied}\n"
        ));
        for fault in &report.faults {
            lines.extend(["  ", fault.as_str(), "\n"]);
        }
        if let Some(fence) = &report.fence {
            lines.extend(["  FENCED: ", fence.reason.as_str(), "\n"]);
        }
        if report.state_only {
            lines += &text!(
                "  keadaannya utuh sampai indeks {applied} dan dapat dipulihkan tanpa log\n",
                "  its state is sound up to index {applied}, and can be recovered without the log\n"
            );
        }
    }
    let Some(best) = assessment.plan.best.and_then(|place| directories.get(place)) else { return lines };
    let Some(report) = assessment.best().map(store::restore::Survivor::report) else { return lines };
    let (best, name) = (shown(best), &report.name);
    lines.push_str(&text!("terbaik: {best}\n", "best: {best}\n"));
    if assessment.plan.histories_differ {
        lines += &text!(
            "riwayat simpul-simpul berbeda: jangan jalankan satu pun, dan pastikan mesin {best} tidak pernah dikembalikan ke salinan lama; lihat docs/operating/rolled-back.md\n",
            "the nodes' histories differ: start none of them, and make sure that the machine of {best} was not put back to an older copy; see docs/operating/rolled-back.md\n"
        );
    }
    lines += &bad_entries::lines(bad, assessment);
    lines.push_str(&cost(&assessment.plan, bad.first().map(|entry| entry.index)));
    lines.extend([
        "\n",
        &lost_attachments_line(attachments_lost),
        "rakit recover apply --from ",
        best.as_str(),
    ]);
    for other in directories.iter().map(|directory| shown(directory)).filter(|other| *other != best) {
        lines.extend([" --survivor ", other.as_str()]);
    }
    for node in &assessment.plan.missing {
        lines.extend([" --unreachable ", node.to_string().as_str()]);
    }
    for entry in bad {
        lines.extend([" --skip ", entry.index.to_string().as_str()]);
    }
    lines.extend([" --name \"", name.as_str(), "\" --config FILE"]);
    lines
}

#[cfg(test)]
mod tests {
    use store::LogId;

    use super::*;

    fn plan_through(index: u64) -> RecoveryPlan {
        let kept = LogId { term: 1, index };
        RecoveryPlan {
            kept,
            committed: kept,
            acknowledged_may_be_lost: false,
            ..cluster::recovery::plan(&[]).unwrap()
        }
    }

    #[test]
    fn skipped_entry_puts_all_later_receipts_at_risk() {
        let plan = plan_through(90);
        assert_eq!((may_be_lost_after(&plan, None), may_be_lost_after(&plan, Some(42))), (None, Some(41)));
        let (whole, skipped) = (cost(&plan, None), cost(&plan, Some(42)));
        let no_loss = whole.lines().last().unwrap();
        assert!(skipped.contains(" 41;") && !skipped.contains(no_loss), "{skipped}");
        let lossy = RecoveryPlan { acknowledged_may_be_lost: true, ..plan };
        assert_eq!(
            (may_be_lost_after(&lossy, None), may_be_lost_after(&lossy, Some(42))),
            (Some(90), Some(41))
        );
    }

    #[test]
    fn cost_names_receipts_of_old_copies_if_histories_differ() {
        let lossy = RecoveryPlan { acknowledged_may_be_lost: true, ..plan_through(90) };
        assert!(!cost(&lossy, None).contains("rolled-back.md"));
        assert!(cost(&RecoveryPlan { histories_differ: true, ..lossy }, None).contains("rolled-back.md"));
    }
}
