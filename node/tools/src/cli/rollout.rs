//! `rakit rollout`: applies a new release, settings or certificates to one node at a time.
//!
//! Invariant: nothing changes without `--apply` or `--back`. Repeating the command resumes the rollout.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use api_contract::conditions::{Condition, Kind, Severity};
use clap::{ArgGroup, Args, ValueEnum};
use futures_util::future::select_all;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use serde_json::{Value, json};
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::poller::{IgnoredConditions, NodePoller, SiteReport, Survey, current_conditions, messages};
use crate::rollout::levels::{OWN_RELEASE, floor_of, refuse_below_floor, refuse_below_level};
use crate::rollout::messages::halt_reason;
use crate::rollout::{
    self, Addresses, Goal, Lock, Remote, Restarter, Rollout, RolloutError, RolloutOutcome, RolloutTiming,
    StateFile,
};

const SETTLE_S: u64 = 5;
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// After a pause longer than this, a rollout of settings or certificates needs `--resume` to continue. The operator may
/// want to roll out a newer change instead, and resuming skips the finished nodes.
const FORGOTTEN_AFTER: Duration = Duration::from_hours(1);

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("mode").required(true).args(["plan", "apply", "back"]))]
#[expect(clippy::struct_excessive_bools, reason = "switches of a command line")]
pub struct Arguments {
    /// Show the order of the nodes and any obstacles; changes nothing
    /// | Menampilkan giliran setiap simpul dan apa yang menghalangi; tidak mengubah apa pun
    #[arg(long)]
    plan: bool,
    /// Start or resume the rollout
    /// | Menjalankannya, atau meneruskannya
    #[arg(long)]
    apply: bool,
    /// Return the nodes that were changed to the release they had before
    /// | Mengembalikan simpul yang sudah diganti ke rilis sebelumnya
    #[arg(long)]
    back: bool,
    /// The kind of change to roll out
    /// | Jenis perubahan yang diterapkan
    #[arg(long = "for", value_name = "WHAT", value_enum, default_value_t = RolloutKind::Release)]
    what: RolloutKind,
    /// The target release; default: this command's own
    /// | Rilis yang harus dijalankan setiap simpul; tanpa ini rilis perintah ini sendiri
    #[arg(long, value_name = "X.Y.Z")]
    release: Option<String>,
    #[arg(
        long,
        value_name = "COMMAND",
        required_unless_present = "plan",
        help = "Command for sh -c that restarts a node; it gets RAKIT_NODE, RAKIT_HOST, RAKIT_OPS and RAKIT_RELEASE \
            | Perintah bagi sh -c yang menyalakan ulang satu simpul; diberi RAKIT_NODE, RAKIT_HOST, RAKIT_OPS, dan \
            RAKIT_RELEASE"
    )]
    restart: Option<String>,
    /// File that stores the rollout's progress
    /// | Berkas yang menyimpan kemajuannya
    #[arg(long, value_name = "FILE", default_value = "rakit-rollout.json")]
    state: PathBuf,
    /// Continue a rollout of settings or certificates that was left more than an hour ago
    /// | Meneruskan pergantian pengaturan atau sertifikat yang ditinggalkan lebih dari satu jam
    #[arg(long, conflicts_with = "back")]
    resume: bool,
    /// Begin an unfinished rollout of settings or certificates again, with every node
    /// | Mengulang pergantian pengaturan atau sertifikat yang belum selesai, dengan semua simpul
    #[arg(long, conflicts_with_all = ["back", "resume"])]
    start_over: bool,
    /// Pause after this number of nodes, for a manual check
    /// | Berhenti setelah sekian simpul, untuk melihat sendiri
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pause_after: Option<u16>,
    /// Seconds between draining a node and restarting it, for load balancers to notice
    /// | Detik antara mengistirahatkan dan menyalakan ulang simpul, agar penyeimbang beban memperhatikan
    #[arg(long, value_name = "SECONDS", default_value_t = SETTLE_S, value_parser = clap::value_parser!(u64).range(0..=3_600))]
    settle: u64,
    /// Seconds to wait for a node to come back, or for the others to be healthy
    /// | Detik menunggu simpul kembali, atau yang lain sehat
    #[arg(long, value_name = "SECONDS", default_value_t = 120, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    patience: u64,
    #[command(flatten)]
    ignored: IgnoredConditions,
    #[command(flatten)]
    operator: Operator,
}

/// The kind of change that is rolled out.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
enum RolloutKind {
    Release,
    Settings,
    Certificates,
}

/// Exits 3 if the rollout halts, 4 if no node responds, 5 if the request is impossible.
pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let script = arguments.restart.clone().unwrap_or_default();
    let command = move |_: &str| {
        let mut shell = Command::new("sh");
        shell.args(["-c", &script]);
        shell
    };
    let restarter =
        Restarter { command: Box::new(command), patience: Duration::from_secs(arguments.patience) };
    let Some((outcome, rollout)) = roll_out(arguments, restarter, output)? else { return Ok(()) };
    let finished = outcome == RolloutOutcome::Finished;
    let done: Vec<u64> = rollout.done.iter().map(|node| node.0).collect();
    output.answer(&json!({"finished": finished, "done": done}), || {
        if finished {
            text!("selesai", "finished")
        } else {
            text!(
                "berhenti seperti diminta; perintah yang sama meneruskan",
                "stopped as asked; the same command goes on"
            )
        }
    });
    Ok(())
}

/// Starts or resumes the rollout of a release, or without one of settings. Prints only its progress.
pub(super) fn apply(
    operator: &Operator,
    release: Option<&str>,
    state: StateFile,
    restarter: Restarter,
    output: &Output,
) -> Result<(), Failure> {
    let arguments = Arguments {
        plan: false,
        apply: true,
        back: false,
        what: if release.is_some() { RolloutKind::Release } else { RolloutKind::Settings },
        release: release.map(str::to_owned),
        restart: None,
        state: state.0,
        resume: true,
        start_over: false,
        pause_after: None,
        settle: SETTLE_S,
        patience: restarter.patience.as_secs(),
        ignored: IgnoredConditions::default(),
        operator: operator.clone(),
    };
    roll_out(&arguments, restarter, output).map(drop)
}

/// Returns `None` after it has shown the plan.
fn roll_out(
    arguments: &Arguments,
    restarter: Restarter,
    output: &Output,
) -> Result<Option<(RolloutOutcome, Rollout)>, Failure> {
    block_on(async {
        let mut poller = NodePoller::new(&arguments.operator)?.ignoring(&arguments.ignored);
        let file = StateFile(arguments.state.clone());
        let patience = Duration::from_secs(arguments.patience);
        // Take the lock before reading anything: the process that holds it may still change the nodes and the state
        // file.
        let lock = if arguments.plan { None } else { Some(Lock::take(&file, patience, output).await?) };
        let answers = poller.poll().await;
        let survey = answers.survey();
        let Some(first) = survey.reports().next() else {
            return Err(Failure::unavailable(messages::no_response()));
        };
        let (rollout, addresses) = choose(arguments, &file, &first.cluster, survey.level())?;
        if let Goal::Release(release) = &rollout.goal
            && let Some(floor) = floor_of(release)
        {
            refuse_below_floor(&survey, release, floor)?;
        }
        poller.remember(addresses);
        let site_risk = SiteReport::of(&answers).restart_warning(&rollout.waiting(&survey));
        if let Some(warning) = site_risk.filter(|_| rollout.restarts()) {
            output.warn(&warning);
        }
        let Some(lock) = lock else {
            show(&rollout, &survey, output);
            return Ok(None);
        };
        let remote = Remote::new(poller, restarter, file.clone(), lock, output.clone());
        execute(arguments, remote, rollout, &file).await.map(Some)
    })
}

/// The rollout to resume, or a new one.
fn choose(
    arguments: &Arguments,
    file: &StateFile,
    cluster: &str,
    level: u32,
) -> Result<(Rollout, Addresses), Failure> {
    let (saved, addresses) =
        file.load()?.map_or((None, Addresses::new()), |(saved, known)| (Some(saved), known));
    let shown = file.0.display();
    if let Some(saved) = saved.as_ref().filter(|saved| saved.cluster != cluster) {
        let other = &saved.cluster;
        return Err(Failure::precondition(text!(
            "{shown} milik klaster lain ({other}); sebutkan berkas lain dengan --state",
            "{shown} belongs to another cluster ({other}); name another file with --state"
        )));
    }
    if arguments.back {
        let saved = saved.ok_or_else(|| {
            Failure::precondition(text!(
                "{shown}: tidak ada pergantian yang belum selesai; untuk rilis lama pakai --apply --release",
                "{shown}: no rollout is under way; for an older release use --apply --release"
            ))
        })?;
        return Ok((rollback(&saved, level)?, addresses));
    }
    let goal = match arguments.what {
        RolloutKind::Release => Goal::Release(target_release(arguments)),
        RolloutKind::Settings => Goal::Settings,
        RolloutKind::Certificates => Goal::Certificates,
    };
    if let Goal::Release(release) = &goal {
        refuse_below_level(release, file, level)?;
    }
    match saved {
        Some(saved) if saved.goal == goal => Ok((resume_or_restart(saved, arguments, file)?, addresses)),
        Some(_) => Err(Failure::precondition(text!(
            "{shown} menyimpan pergantian lain yang belum selesai; teruskan, kembali dengan --back, atau sebutkan berkas lain",
            "{shown} holds another rollout that is under way; go on with it, return with --back, or name another file"
        ))),
        None => Ok((Rollout::new(cluster.to_owned(), goal), addresses)),
    }
}

/// Resumes or restarts an unfinished rollout. Finished nodes are skipped, and are listed for the operator to confirm.
/// The command can verify a node's release, but it cannot verify that a node has the intended settings or certificates.
fn resume_or_restart(
    mut saved: Rollout,
    arguments: &Arguments,
    file: &StateFile,
) -> Result<Rollout, Failure> {
    let is_checked = matches!(saved.goal, Goal::Release(_));
    if arguments.start_over && !is_checked {
        // Keep `saved.current`: the interrupted rollout may have left that node drained.
        (saved.done, saved.restarting) = Default::default();
        saved.before.retain(|node, _| Some(*node) == saved.current && saved.goal == Goal::Settings);
    }
    if saved.done.is_empty() {
        return Ok(saved);
    }
    let age =
        file.0.metadata().ok().and_then(|found| found.modified().ok()?.elapsed().ok()).unwrap_or_default();
    let (shown, minutes) = (file.0.display(), age.as_secs() / 60);
    let nodes = saved.done.iter().map(|node| node.0.to_string()).collect::<Vec<_>>().join(", ");
    let finding = text!(
        "{shown} menyimpan pergantian yang berhenti {minutes} menit lalu; simpul yang sudah selesai: {nodes}",
        "{shown} holds a rollout that stopped {minutes} minutes ago; nodes that are done: {nodes}"
    );
    if is_checked {
        print_error(&finding);
    } else if age > FORGOTTEN_AFTER && !arguments.resume && !arguments.plan {
        return Err(Failure::precondition(text!(
            "{finding}; --resume melewati simpul itu, --start-over mengikutkannya",
            "{finding}; --resume skips them, and --start-over includes them"
        )));
    } else {
        print_error(&text!(
            "{finding}; simpul itu dilewati, jadi untuk perubahan yang lebih baru pakai --start-over",
            "{finding}; they are skipped, so use --start-over for a newer change"
        ));
    }
    Ok(saved)
}

fn target_release(arguments: &Arguments) -> String {
    arguments.release.clone().unwrap_or_else(|| OWN_RELEASE.to_owned())
}

fn rollback(saved: &Rollout, level: u32) -> Result<Rollout, Failure> {
    match saved.goal {
        // The saved rollout is itself a rollback. If it cannot continue, advise the operator to start a new rollout.
        Goal::Back => saved.back(level).map_err(|(level, release)| {
            Failure::precondition(text!(
                "tidak ada jalan kembali lagi: tingkat {level} berlaku dan rilis {release} tidak mengenalnya; maju dengan --apply dan --state lain",
                "there is no way back any more: level {level} is in force and release {release} does not know it; go forward with --apply and another --state"
            ))
        }),
        Goal::Release(_) => saved.back(level).map_err(|(level, release)| {
            Failure::precondition(text!(
                "tidak ada jalan kembali: tingkat {level} berlaku dan rilis {release} tidak mengenalnya; selesaikan dengan --apply",
                "there is no way back: level {level} is in force and release {release} does not know it; finish with --apply"
            ))
        }),
        Goal::Settings | Goal::Certificates => Err(Failure::precondition(text!(
            "--back hanya untuk rilis; kembalikan berkas lama lalu jalankan pergantian baru dengan --state lain",
            "--back is for releases; put the old files back and start a new rollout with another --state"
        ))),
    }
}

async fn execute(
    arguments: &Arguments,
    mut remote: Remote,
    mut rollout: Rollout,
    file: &StateFile,
) -> Result<(RolloutOutcome, Rollout), Failure> {
    let pace = RolloutTiming {
        settle: Duration::from_secs(arguments.settle),
        patience: Duration::from_secs(arguments.patience),
        poll_interval: POLL_INTERVAL,
        pause_after: arguments.pause_after.map(usize::from),
    };
    let mut signals = signals().map_err(|error| Failure::failed(error.to_string()))?;
    let asked = select_all(signals.iter_mut().map(|signal| Box::pin(signal.recv())));
    let ended = tokio::select! {
        ended = rollout::run(&mut remote, &mut rollout, &pace) => ended,
        _ = asked => Err(rollout::abort(&mut remote, &mut rollout).await),
    };
    let ended = ended.map_err(|error| failure(&error))?;
    if ended == RolloutOutcome::Finished {
        file.finish(&rollout)?;
    }
    Ok((ended, rollout))
}

/// The signals that stop the command: from the keyboard, a supervisor or a closed terminal.
fn signals() -> std::io::Result<Vec<Signal>> {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mut kinds = vec![SignalKind::interrupt(), SignalKind::terminate()];
    if !outlives_terminal(&status) {
        kinds.push(SignalKind::hangup());
    }
    kinds.into_iter().map(signal).collect()
}

/// Whether the process ignores SIGHUP (signal 1), as under `nohup`.
fn outlives_terminal(status: &str) -> bool {
    let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let ignored = ignored.and_then(|signals| u64::from_str_radix(signals.trim(), 16).ok());
    ignored.is_some_and(|signals| signals & 1 == 1)
}

fn failure(error: &RolloutError) -> Failure {
    let text = halt_reason(error);
    match error {
        RolloutError::NoResponse => Failure::unavailable(text),
        RolloutError::Save(_) => Failure::precondition(text),
        RolloutError::Aborted => Failure::failed(text),
        RolloutError::Unhealthy(..)
        | RolloutError::Silent(..)
        | RolloutError::Drain(..)
        | RolloutError::Restart(..)
        | RolloutError::Release(..)
        | RolloutError::Faulty(..)
        | RolloutError::StillDrained(..)
        | RolloutError::NotRecovered(..) => Failure::unhealthy(text),
    }
}

fn show(rollout: &Rollout, survey: &Survey, output: &Output) {
    let order: Vec<u64> = rollout.waiting(survey).iter().map(|node| node.0).collect();
    let mut found = current_conditions(survey);
    found.retain(|one| {
        one.severity() != Severity::Notice && !matches!(one.kind, Kind::Releases | Kind::RolloutHalted)
    });
    let shown = |one: &Condition| {
        let mut shown = messages::json(one);
        shown["stops"] = (one.stops() && !rollout.replaces_expired(survey)).into();
        shown
    };
    let shown: Vec<Value> = found.iter().map(shown).collect();
    let done: Vec<u64> = rollout.done.iter().map(|node| node.0).collect();
    let current = rollout.current.map(|node| node.0);
    let answer = json!({
        "order": order, "done": done, "current": current, "concerns": shown,
        "leader": survey.leader().map(|node| node.0),
    });
    output.answer(&answer, || {
        let numbers = order.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
        let mut text = if order.is_empty() {
            text!("semua simpul sudah memilikinya", "every node has it already")
        } else {
            text!("urutan: {numbers} (pemimpin terakhir)", "order: {numbers} (the leader last)")
        };
        for one in &found {
            text.extend(["\n- ", &messages::line(one)]);
        }
        text
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ignored_sighup_is_detected_from_process_status() {
        let status = |ignored: &str| format!("Name:\trakit\nSigBlk:\t0000000000000001\nSigIgn:\t{ignored}\n");
        assert!(outlives_terminal(&status("0000000000001001")));
        assert!(!outlives_terminal(&status("0000000000001000")) && !outlives_terminal(""));
    }
}
