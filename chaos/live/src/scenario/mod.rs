//! The scenarios of `live`. Each injects faults into a cluster under load, and gives a verdict per guarantee.
//!
//! Invariant: the seed determines the order, targets and durations of faults, but not the nodes' timing. Each fault is
//! undone and the cluster has recovered before the next begins.

mod accounts;
mod audience;
mod auditors;
mod bugs;
mod codes;
mod conductor;
mod disturbances;
mod faults;
mod flagged;
mod followers;
mod pages;
mod people;
mod photographers;
mod plan;
mod readers;
mod readings;
mod scenarios;
mod sessions;
mod verdicts;
mod visitors;
mod waits;
mod watch;

use std::cell::Cell;
use std::io::ErrorKind;

use futures_util::future::join_all;
use kit::clamd::Clamd;
use kit::node::ADMIN;
use kit::seaweed::Seaweed;
use tokio::time::Instant;

use self::audience::{AudienceClients, AudienceContext, AudienceObservations};
use self::bugs::BugSet;
use self::codes::CodesState;
use self::conductor::Conductor;
use self::faults::{Kind, Needs, Releases};
pub(super) use self::faults::{replace_authority, roll_out_settings};
pub(super) use self::photographers::photo;
pub use self::plan::Plan;
pub use self::plan::three_or_five;
use self::readers::ReaderContext;
use self::watch::Silence;
use super::bugs::InjectedBug;
use super::fleet::{Blueprint, Ports};
use super::hosts::Hosts;
use super::runner::{self, Load, Stage};
use super::{RunError, checks, country, harness, log_checks, print, say, violation};
use crate::report::{Operation, OperationOutcome, RunReport, Stretch};

pub use self::bugs::ScenarioBug;
pub use self::scenarios::Scenario;

/// With these settings, the scrub of the bucket removes uploads during a run, and a move takes some seconds.
const BUCKET_SETTINGS: [(&str, &str); 2] =
    [("RAKIT_BUCKET_KEEP_UNNAMED_S", "30"), ("RAKIT_ATTACHMENTS_PULL_BYTES_PER_SECOND", "400000")];

/// Runs the plan. Prints and saves the report even if the run fails.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let Plan { scenario, nodes, seconds, seed, .. } = plan;
    say(&format!("{}: {}", scenario.name(), scenario.description()));
    let mut report = RunReport {
        scenario: format!("{}, {nodes} nodes, {seconds} s, seed {seed}", scenario.name()),
        repeat: plan.command_line(),
        ..RunReport::default()
    };
    if *scenario == Scenario::Hosts {
        report.skipped = Hosts::new(1).err();
    } else if *scenario == Scenario::SideBySide && plan.other.is_none() {
        report.skipped = Some("no program of another release: name one with --other".to_owned());
    }
    let result = if report.skipped.is_none() { play(plan, &mut report).await } else { Ok(()) };
    let unwritten = |error| harness(format!("the report was not written: {error}"));
    print(&if plan.json { report.to_json().map_err(unwritten)? } else { report.to_text() });
    plan.report.iter().try_for_each(|directory| report.save(directory)).map_err(unwritten)?;
    result?;
    report.skipped.map_or(Ok(()), |why| Err(RunError::Skipped(why)))
}

/// Fails if a checker found a violation, or if the run had too few checks, faults or writes.
fn enough(plan: &Plan, report: &RunReport) -> Result<(), RunError> {
    let broken = report.verdicts.iter().find(|verdict| verdict.kept == Some(false));
    if let Some(verdict) = broken {
        return Err(violation(format!("{}: {}", verdict.promise, verdict.why)));
    }
    if let Some(verdict) = report.verdicts.iter().find(|verdict| verdict.kept.is_none()) {
        return Err(RunError::TooLittle(format!("{}: {}", verdict.promise, verdict.why)));
    }

    let (faults, writes) = plan.scenario.least(plan.seconds);
    let done = |operation: &&Operation| operation.is_write() && operation.ended == OperationOutcome::Done;
    let written = report.operations.iter().filter(done).count() as u64;
    if report.faults.len() >= faults && written >= writes {
        return Ok(());
    }
    let injected = report.faults.len();
    let why =
        format!("{injected} faults and {written} writes; a run of this length wants {faults} and {writes}");
    Err(RunError::TooLittle(why))
}

/// Selects the scenario's faults that the plan allows. Also returns the blueprint of a cluster that supports them.
fn prepare(plan: &Plan, scanner: Option<&Clamd>) -> Result<(Vec<Kind>, Blueprint), RunError> {
    let mut kinds = plan.scenario.kinds();
    let named = |kind: &Kind| plan.faults.is_empty() || plan.faults.iter().any(|name| name == kind.name());
    kinds.retain(named);
    if kinds.is_empty() {
        return Err(RunError::TooLittle(format!("{} has no such fault", plan.scenario.name())));
    }
    let needs = |needed: Needs| kinds.iter().any(|kind| kind.needs() == needed);
    let defaults = Blueprint::new(&plan.common)?;
    let founders = plan.scenario.founders(&defaults.rakit, plan.other.as_ref());
    let has_releases = !founders.is_empty() || (plan.other.is_some() && needs(Needs::Releases));
    let blueprint = Blueprint {
        nodes: plan.nodes,
        links: needs(Needs::Links) && plan.scenario != Scenario::Hosts,
        hosts: plan.scenario == Scenario::Hosts,
        power: needs(Needs::Disks),
        stations: country::STATIONS + flagged::FLAGGED,
        bug: needs(Needs::Library).then_some(InjectedBug::Machine),
        ports: if needs(Needs::Ports) { Ports::Held } else { Ports::Closed },
        founders,
        level: plan.level.unwrap_or(if has_releases { tally::LEVEL_FLOOR } else { tally::LEVEL_NEWEST }),
        overrides: scanner.into_iter().map(Clamd::setting).collect(),
        ..defaults
    };
    if plan.other.is_none() {
        kinds.retain(|kind| kind.needs() != Needs::Releases);
    }
    Ok((kinds, blueprint))
}

async fn play(plan: &Plan, report: &mut RunReport) -> Result<(), RunError> {
    // The scanner needs at least one virus signature to start. So the injected bug `BlindScanner` gives it a signature
    // that matches no upload.
    let virus =
        if plan.bugs.contains(&ScenarioBug::BlindScanner) { "in no upload" } else { photographers::VIRUS };
    let parent = plan.common.parent_dir();
    let is_required = kit::servers_are_required();
    let scanner = match Clamd::start_in(&parent, virus.as_bytes()).await {
        Err(error) if is_required || error.kind() != ErrorKind::NotFound => return Err(harness(error)),
        started => started.map_err(|missing| missing.to_string()),
    };
    let (mut kinds, mut blueprint) = prepare(plan, scanner.as_ref().ok())?;
    let mut store = None;
    if plan.scenario == Scenario::Bucket {
        let settings = store.insert(Seaweed::start(&parent).await.map_err(harness)?).settings();
        blueprint.overrides.extend(settings);
        blueprint.overrides.extend(BUCKET_SETTINGS.map(|(name, value)| (name.to_owned(), value.to_owned())));
    }
    runner::run(&blueprint, async |stage| {
        if let Some(store) = store {
            stage.fleet.use_bucket(store).await?;
        }
        // Record the start time in the format of the nodes' logs.
        report.numbers.push(("began".to_owned(), jiff::Timestamp::now().to_string()));
        if let Some(why) = &stage.skipped {
            kinds.retain(|kind| kind.needs() != Needs::Disks);
            report.skipped = Some(why.clone());
        }
        if let Err(why) = &scanner {
            say(&format!("SKIPPED photos: {why}"));
            stage.record.excuse("photos");
            report.skipped = Some(why.clone());
        }
        let result = Box::pin(inject_and_check(stage, plan, &kinds, report)).await;
        report.operations = stage.record.take_operations();
        report.waits = waits::of(report);
        if !plan.no_latency_limits {
            waits::check(&report.waits, stage.record);
        }
        report.verdicts = verdicts::all(stage.record, plan.seconds, plan.scenario.in_turn(plan.nodes));
        result.and_then(|()| enough(plan, report))
    })
    .await
}

/// Injects the faults while all clients work and the nodes are polled, then checks the final state.
async fn inject_and_check(
    stage: &mut Stage<'_>,
    plan: &Plan,
    kinds: &[Kind],
    report: &mut RunReport,
) -> Result<(), RunError> {
    let (record, silence) = (stage.record, Silence::default());
    let readers = stage.fleet.readers_without_retry();
    let clients = AudienceClients::of(&stage.fleet, &stage.officers, record).await?;
    let (stop_audience, stop_polling) = (Cell::new(false), Cell::new(false));
    // Record the administrator's sign-in, which happened while the cluster was set up.
    record.acted(accounts::signed_in(ADMIN, "password"), 0, true);
    let injected = BugSet(&plan.bugs);
    let audience = AudienceContext {
        public: ReaderContext { nodes: &readers, record, stop: &stop_audience },
        clients: &clients,
        photographs: !record.excused("photos"),
        injected,
        silence: &silence,
        codes: &CodesState::default(),
        seed: plan.seed,
    };
    let probes = clients.probes.iter().enumerate();
    let polling = join_all(
        probes.map(|(place, probe)| watch::watch(place, probe, record, injected, &silence, &stop_polling)),
    );
    let faults = async {
        let conducting = stage.under_load(Load::Contended, plan.seed, async |stage| {
            let releases =
                Releases::new(stage.fleet.rakit(), plan.other.as_deref(), injected, record).await?;
            let conductor = Conductor { plan, kinds, record, silence: &silence, releases };
            conductor.conduct(&mut stage.fleet, report).await
        });
        let result = conducting.await;
        stop_audience.set(true);
        result
    };
    let load = async {
        let (observations, result) = tokio::join!(audience.attend(), faults);
        stop_polling.set(true);
        result.and(observations)
    };
    let (observations, stretches): (_, Vec<Vec<Stretch>>) = tokio::join!(load, polling);
    report.took_us = record.now_us();
    report.nodes = (0..plan.nodes).map(|place| format!("node {}", stage.fleet.id(place))).collect();
    report.stretches = stretches.into_iter().flatten().collect();
    let observations = observations?;
    if injected.has(ScenarioBug::LostPhoto) {
        photographers::lose_one(&stage.fleet, &observations.photos)?;
    }
    check(stage, &audience, observations, report).await
}

/// Checks the nodes' final state. Call after writes have stopped.
async fn check(
    stage: &Stage<'_>,
    audience: &AudienceContext<'_>,
    observations: AudienceObservations,
    report: &mut RunReport,
) -> Result<(), RunError> {
    let (fleet, record) = (&stage.fleet, stage.record);
    checks::equal_states(fleet).await?;
    audience.finish(observations, &fleet.numbered()).await;
    verdicts::node_logs(fleet, record, &report.faults)?;
    checks::all_writes(fleet, record).await;
    let began = Instant::now();
    checks::order(record);
    let took_ms = began.elapsed().as_millis();
    let operations: usize = record.stations().values().map(Vec::len).sum();
    say(&format!("the order of {operations} operations was checked in {took_ms} ms"));
    report.numbers.push(("order judged".to_owned(), format!("{operations} operations in {took_ms} ms")));
    report.numbers.push(("most memory of each node".to_owned(), verdicts::memory(record)));
    log_checks::finish(fleet, record).await
}
