//! The `drill` scenario: every feature is in use while an operator follows each runbook under load.
//!
//! Invariant: users get no new credentials during the drill. After each runbook they continue with the same tokens,
//! printed codes, secrets and keys. When you add a feature to Rakit, add a client of that feature to `users`.

mod phone;
mod plan;
mod runbooks;
mod sites;
mod users;

use kit::clamd::Clamd;
use kit::seaweed::Seaweed;

pub use self::plan::Plan;
use self::runbooks::Runbook;
use self::users::Users;
use super::fleet::Blueprint;
use super::runner::{self, Stage};
use super::{RunError, harness, say, violation};

/// Runs the drill.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let plan = &Plan { nodes: if plan.sites { sites::VOTERS } else { plan.nodes }, ..plan.clone() };
    let parent = plan.common.parent_dir();
    let scanner = Clamd::start_in(&parent, &kit::clamd::eicar()).await.map_err(harness)?;
    let sms = ("RAKIT_SMS_NUMBERS".to_owned(), "+628110000001".to_owned());
    let store = if plan.bucket { Some(Seaweed::start(&parent).await.map_err(harness)?) } else { None };
    let blueprint = Blueprint {
        nodes: plan.nodes,
        level: plan.level,
        overrides: store.iter().flat_map(Seaweed::settings).chain([scanner.setting(), sms]).collect(),
        links: plan.sites,
        // An edge, an upload node, and a replacement for each voter.
        guests: if plan.sites { 2 + sites::VOTERS } else { 1 },
        stations: users::STATIONS,
        ..Blueprint::new(&plan.common)?
    };
    runner::run(&blueprint, async |stage| Box::pin(play(stage, plan, store)).await).await
}

async fn play(stage: &mut Stage<'_>, plan: &Plan, store: Option<Seaweed>) -> Result<(), RunError> {
    if let Some(store) = store {
        stage.fleet.use_bucket(store).await?;
    }
    let runbooks = if plan.sites { Runbook::AT_SITES } else { Runbook::IN_ONE_ROOM };
    let mut users = Users::prepare(stage, runbooks.len()).await?;
    users.decide(&stage.fleet).await?;
    say("the rehearsal is over, and the contest is amended");
    let mut violations = users.send_forms(stage).await?;
    for runbook in runbooks {
        runbook.follow(stage, &mut users, plan).await?;
        violations += users.send_forms(stage).await?;
        runbooks::fill_up(stage, &mut users, plan).await?;
        violations += users.check_public(stage).await?;
        stage.check().await?;
        say(&format!("{}: {} voters, {} forms", runbook.name(), plan.nodes, stage.record.writes()));
    }
    if violations > 0 { Err(violation(format!("users found {violations} violations"))) } else { Ok(()) }
}
