//! The `sms` scenario: forms travel through a faulty mobile network and two gateways, which are killed during the run
//! (P12).
//!
//! Invariant: the seed determines the forms, the network's faults and the kills. Only the secrets and the timing of the
//! processes differ between runs.

mod bugs;
pub(super) mod channels;
pub(super) mod encoder;
pub(super) mod gateway;
mod nemesis;
mod network;
mod outcome;
mod paper;
pub(super) mod register;
mod rounds;
mod traffic;
mod typing;

use std::cell::{Cell, RefCell};
use std::time::Duration;

use chaos_checkers::node_logs;
use chaos_checkers::rng::Rng;
use chaos_checkers::sms::{self, SmsHistory};
use clap::builder::RangedU64ValueParser;
use futures_util::future::{Either, select, try_join};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

pub use self::bugs::SmsBug;
use self::channels::{Provider, Spool};
use self::gateway::Gateway;
use self::nemesis::Nemesis;
use self::network::NetworkFaults;
use self::register::{GATEWAYS, Register};
use self::rounds::Courier;
use self::traffic::{Event, Traffic};
use super::fleet::{Blueprint, Fleet};
use super::runner::{self, Stage};
use super::{CommonArguments, RunError, print, say, violation};

/// The pause of the modem between two scans of its directories.
const MODEM_PAUSE: Duration = Duration::from_millis(20);

/// The arguments of `sms`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Minimum number of messages that reach the gateways
    #[arg(long, value_name = "N", default_value_t = 100_000)]
    #[arg(value_parser = RangedU64ValueParser::<usize>::new().range(500..=1_000_000))]
    pub messages: usize,
    /// Decides the forms, the network's faults and the kills
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Inject this bug; repeatable. The run must then exit with 1
    #[arg(long = "inject", value_name = "BUG", value_enum)]
    pub bugs: Vec<SmsBug>,
    #[command(flatten)]
    pub common: CommonArguments,
}

/// Runs the plan.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let overrides = vec![("RAKIT_SMS_NUMBERS".to_owned(), "+628110000001,+628110000002".to_owned())];
    let blueprint = Blueprint { overrides, ..Blueprint::new(&plan.common)? };
    runner::run(&blueprint, async |stage| Box::pin(play(stage, plan)).await).await
}

async fn play(stage: &mut Stage<'_>, plan: &Plan) -> Result<(), RunError> {
    let (Stage { fleet, officers: admin, .. }, began) = (stage, Instant::now());
    // On average, 3 stations send more than 5 messages. So this many stations can send all planned messages.
    let stations = plan.messages / 5 * 3 + 100;
    let register = Register::load(fleet, admin, stations).await?;
    let mut traffic = Traffic::draw(&register, plan.messages, plan.seed, &plan.bugs)?;
    let events = traffic.first_round();
    let nemesis = Nemesis::plan(events.len(), Rng::of(plan.seed, 1));
    say(&format!("seed {}: {stations} stations are ready after {} s", plan.seed, began.elapsed().as_secs()));

    let courier = Courier {
        register: &register,
        traffic: &traffic,
        admin,
        spool: Spool::create(fleet.folder())?,
        provider: Provider::create(fleet, fleet.second_cluster_port())?,
        history: RefCell::new(SmsHistory { forms: traffic.sent.clone(), ..SmsHistory::default() }),
        progress: Cell::new(0),
        progress_max: Cell::new(0),
        backlog: Cell::new(0),
        unanswered: RefCell::default(),
    };
    let [with_modem, with_provider] = GATEWAYS;
    let mut gateways = [
        Gateway::start(fleet, with_modem, &courier.spool.flags())?,
        Gateway::start(fleet, with_provider, &courier.provider.flags())?,
    ];
    let sending = Instant::now();
    let kills = nemesis.run(fleet, &mut gateways, &courier, plan.bugs.contains(&SmsBug::WipedDirectory));
    let rounds = Box::pin(async {
        try_join(courier.round(events), kills).await?;
        say(&format!("the first round is answered after {} s", sending.elapsed().as_secs()));
        later_rounds(&courier, plan).await
    });
    let modem = Box::pin(run_modem(&courier, plan.bugs.contains(&SmsBug::KeptOutbox)));
    match select(rounds, modem).await {
        Either::Left((result, _)) | Either::Right((result, _)) => result?,
    }
    let sending = sending.elapsed();

    let mut history = courier.history.take();
    outcome::read(fleet, &mut history).await?;
    print(&figures(&traffic, &history, &nemesis, sending, began.elapsed()));
    let violations = [sms::check(&history), check_logs(fleet, &mut gateways)?].concat();
    if !violations.is_empty() {
        return Err(violation(format!("one form by SMS counts once (P12):\n  {}", violations.join("\n  "))));
    }
    print("kept   one form by SMS counts once (P12)");
    Ok(())
}

/// Officers resend each correction for which they got no receipt. Then some phones also send their forms over HTTP.
async fn later_rounds(courier: &Courier<'_>, plan: &Plan) -> Result<(), RunError> {
    let corrections = courier.traffic.second_round(&courier.history.borrow());
    courier.round(corrections).await?;
    let online = &courier.traffic.online_later;
    courier.deliver_all(online.iter().copied().map(Event::Online).collect()).await?;
    if plan.bugs.contains(&SmsBug::NewKey) {
        for position in online {
            courier.write_online(*position, Some(Uuid::new_v4())).await?;
        }
    }
    Ok(())
}

/// Runs the modem. Returns only on an error.
async fn run_modem(courier: &Courier<'_>, mut keep_files: bool) -> Result<(), RunError> {
    // With the `KeptOutbox` bug, repeat about 500 answers. The checker could miss a smaller number: it allows one
    // answer per message sent, and answers lost to another injected bug could offset the repeats.
    let mut kept = 0_usize;
    loop {
        kept += courier.run_modem(keep_files)?;
        keep_files &= kept < 500;
        sleep(MODEM_PAUSE).await;
    }
}

fn check_logs(fleet: &Fleet, gateways: &mut [Gateway]) -> Result<Vec<String>, RunError> {
    let mut violations = Vec::new();
    for place in fleet.members() {
        violations.extend(node_logs::check(fleet.id(place), &fleet.log_text(place)?, &[]));
    }
    for gateway in gateways {
        gateway.check_alive()?;
        violations.extend(gateway.check_log()?);
    }
    Ok(violations)
}

fn figures(
    traffic: &Traffic,
    history: &SmsHistory,
    nemesis: &Nemesis,
    sending: Duration,
    whole: Duration,
) -> String {
    let SmsHistory { forms, deliveries, online, answers, stored, .. } = history;
    let NetworkFaults { lost, repeated, delayed, damaged } = traffic.faults;
    let resent = deliveries.iter().filter(|delivery| delivery.resent).count();
    let kinds =
        traffic.kinds.iter().map(|(kind, count)| (*kind, *count)).chain([("corrections sent again", resent)]);
    let forged = forms.iter().filter(|form| form.forged).count();
    let corrections = stored.iter().filter(|form| form.id.revision > 1).count();
    let receipts = answers.iter().filter_map(sms::SmsAnswer::receipt_code).count();
    let mut lines = vec![format!("{} messages arrived", deliveries.len())];
    lines.extend(kinds.map(|(kind, count)| format!("  {count:7} {kind}")));
    lines.extend([
        format!("network: {lost} lost, {repeated} repeated, {delayed} delayed by hours, {damaged} damaged"),
        format!("forms: {} sent, {forged} of them forged; {} online writes", forms.len(), online.len()),
        format!("stored: {} revisions, {corrections} of them corrections", stored.len()),
        format!("answers: {}, {receipts} of them receipts", answers.len()),
        format!("kills: {} of gateways, 1 of a node", nemesis.gateway_kills()),
        format!(
            "time: {} s for the messages, {} s with loading and reading",
            sending.as_secs(),
            whole.as_secs()
        ),
    ]);
    lines.join("\n")
}
