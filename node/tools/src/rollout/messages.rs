//! Messages about a rollout's progress, in the operator's language.
//!
//! Invariant: each message about a halted rollout says what to do next.

use api_contract::conditions::Kind;
use node_setup::text;
use tally::ids::NodeId;

use super::driver::{Event, RolloutError};
use super::plan::{Goal, Rollout};
use crate::poller::messages::{line, no_response};

fn goal(rollout: &Rollout) -> String {
    match &rollout.goal {
        Goal::Release(release) => text!("rilis {release}", "release {release}"),
        Goal::Back => text!("kembali ke rilis sebelumnya", "back to the release before"),
        Goal::Settings => text!("pengaturan baru", "new settings"),
        Goal::Certificates => text!("sertifikat baru", "new certificates"),
    }
}

pub fn event(rollout: &Rollout, event: Event<'_>) -> String {
    match event {
        Event::Checking(NodeId(id)) => {
            let goal = goal(rollout);
            text!("simpul {id}: diperiksa ({goal})", "node {id}: checking ({goal})")
        }
        Event::Holding(NodeId(id), blocking) => {
            let why = blocking.first().map(line).unwrap_or_default();
            text!("simpul {id}: menunggu, {why}", "node {id}: waiting, {why}")
        }
        Event::Draining(NodeId(id)) => text!("simpul {id}: diistirahatkan", "node {id}: draining"),
        Event::Settling(NodeId(id)) => text!(
            "simpul {id}: istirahat, memberi waktu penyeimbang beban",
            "node {id}: drained, load balancers notice"
        ),
        Event::Restarting(NodeId(id)) => text!("simpul {id}: dinyalakan ulang", "node {id}: restarting"),
        Event::Awaiting(NodeId(id)) => {
            text!("simpul {id}: ditunggu sampai siap", "node {id}: waiting until it is ready")
        }
        Event::Done(NodeId(id)) => {
            let done = rollout.done.len();
            text!("simpul {id}: selesai ({done} simpul)", "node {id}: done ({done} so far)")
        }
        Event::Halted(error) => halt_reason(error),
        Event::Finished => {
            let goal = goal(rollout);
            text!("semua simpul selesai: {goal}", "all nodes are done: {goal}")
        }
    }
}

/// Why a rollout stopped and what to do.
pub fn halt_reason(error: &RolloutError) -> String {
    match error {
        RolloutError::Unhealthy(NodeId(id), blocking) => {
            let why = blocking.iter().map(line).collect::<Vec<_>>().join("; ");
            // The other conditions that `--ignore` takes block no restart.
            let waiver = if blocking.iter().any(|one| one.kind == Kind::ClockStep) {
                text!(
                    "; bila waktu yang baru benar, tambahkan --ignore clock-step",
                    "; if the new time is right, add --ignore clock-step"
                )
            } else {
                String::new()
            };
            text!(
                "berhenti sebelum simpul {id}: {why}; setelah pulih jalankan perintah yang sama{waiver}",
                "stopped before node {id}: {why}; once that is fixed, run the same command again{waiver}"
            )
        }
        RolloutError::NoResponse => no_response(),
        RolloutError::Silent(NodeId(id), why) => text!(
            "simpul {id} tidak menjawab: {why}; baca lognya dan pulihkan, atau keluarkan simpul itu, lalu jalankan perintah yang sama",
            "node {id} does not answer: {why}; read its log and repair it, or remove it, then run the same command again"
        ),
        RolloutError::Drain(NodeId(id), why) => text!(
            "simpul {id} tidak dapat diistirahatkan: {why}; simpul itu tetap dipakai, jalankan perintah yang sama nanti",
            "node {id} could not be drained: {why}; it is in use, run the same command again later"
        ),
        RolloutError::Restart(NodeId(id), why, true) => text!(
            "perintah --restart untuk simpul {id} gagal: {why}; simpul itu tetap dipakai seperti semula, perbaiki lalu jalankan lagi",
            "the --restart command for node {id} failed: {why}; the node is in use as before, fix the command and run again"
        ),
        RolloutError::Restart(NodeId(id), why, false) => text!(
            "perintah --restart untuk simpul {id} gagal: {why}; lihat simpul itu, lalu jalankan lagi atau kembali dengan --back",
            "the --restart command for node {id} failed: {why}; look at that node, then run again or return with --back"
        ),
        RolloutError::Release(NodeId(id), found) => text!(
            "simpul {id} menyala dengan rilis {found}; periksa apa yang dijalankan --restart, lalu jalankan lagi atau kembali dengan --back",
            "node {id} came up with release {found}; check what --restart starts, then run again or return with --back"
        ),
        RolloutError::NotRecovered(NodeId(id), why) => text!(
            "simpul {id} tidak kembali: {why}; lihat catatannya (rilis yang tidak mengenal tingkat yang berlaku berakhir dengan 5), lalu jalankan lagi atau kembali dengan --back; simpul lain tidak disentuh",
            "node {id} did not come back: {why}; see its log (a release that does not know the level in force ends with 5), then run again or return with --back; no other node is touched"
        ),
        RolloutError::Faulty(NodeId(id), condition) => {
            let (why, code) = (line(condition), condition.code());
            text!(
                "berhenti setelah simpul {id}, simpul lain tidak disentuh: {why}; perbaiki pengaturannya, nyalakan ulang simpul {id}, lalu jalankan perintah yang sama, atau teruskan dengan --ignore {code}",
                "stopped after node {id}, no other node is touched: {why}; correct its settings, restart node {id}, then run the same command again, or go on with --ignore {code}"
            )
        }
        RolloutError::StillDrained(NodeId(id), why) => text!(
            "simpul {id} tidak dipakai: {why}; pakai lagi dengan rakit node resume {id}, atau jalankan perintah yang sama",
            "node {id} is still drained: {why}; resume it with rakit node resume {id}, or run the same command again"
        ),
        RolloutError::Save(why) => why.clone(),
        RolloutError::Aborted => text!(
            "dihentikan, tidak ada simpul yang masih diistirahatkan; perintah yang sama meneruskan, --back mengembalikan",
            "interrupted, no node is left drained; the same command goes on, --back returns"
        ),
    }
}

#[cfg(test)]
mod tests {
    use api_contract::conditions;

    use super::*;

    #[test]
    fn halt_reason_names_ignore_only_where_it_applies() {
        let before = |condition| halt_reason(&RolloutError::Unhealthy(NodeId(2), vec![condition]));
        assert!(before(conditions::clock_step(2, 3_600)).ends_with("--ignore clock-step"));
        assert!(!before(conditions::disk_full(2)).contains("--ignore"));
        let after = halt_reason(&RolloutError::Faulty(NodeId(2), Box::new(conditions::bucket(2))));
        assert!(after.ends_with("--ignore bucket"), "{after}");
        assert!(after.contains(&text!("nyalakan ulang simpul 2", "restart node 2")), "{after}");
    }
}
