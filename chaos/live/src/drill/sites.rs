//! The loss of a site: five voters as 2+2+1. Each site is destroyed and rebuilt, then cut off and reconnected.
//!
//! Invariant: officers write throughout, and every form must be accepted. After each fault, all nodes must hold every
//! acknowledged form once, and the preferred site must lead again without an operator.

use std::time::Duration;

use kit::links::{Distance, LinkCondition};
use kit::node::Guest;
use kit::wait::{PATIENCE, poll, poll_every};
use serde_json::Value;
use tokio::time::{Instant, sleep};

use crate::fleet::Fleet;
use crate::officers::OFFICERS;
use crate::runner::{Load, Stage};
use crate::window::{Window, progress};
use crate::{RunError, say, violation};

pub(super) const VOTERS: usize = 5;
/// The sites, the preferred one first.
const NAMES: [&str; 3] = ["a", "b", "c"];
/// The distance between the first two sites, and from either to the third.
const NEAR: Distance = Distance::of_ms(15);
const FAR: Distance = Distance::of_ms(60);
/// Shortest duration of a partition. It outlasts the nodes' connections.
const CUT_MIN: Duration = Duration::from_secs(5);
/// Deadline for the preferred site to lead. After many elections, the leader waits up to 320 s.
const RETURN_MAX: Duration = Duration::from_mins(6);

/// The positions of each site's voters in the fleet.
struct Sites([Vec<usize>; 3]);

#[derive(Clone, Copy)]
enum SiteFault {
    Destroyed,
    CutOff,
}

/// Puts the voters at their sites, and loses each site in both ways. The distances stay afterwards.
pub(super) async fn lose_each(stage: &mut Stage<'_>, writes: u64) -> Result<(), RunError> {
    let mut sites = Sites([vec![0, 1], vec![2, 3], vec![4]]);
    for (site, places) in sites.0.iter().enumerate() {
        for place in places {
            sites.set_distances(&stage.fleet, *place, site)?;
            set_site(&stage.fleet, *place, site).await?;
        }
    }
    stage.fleet.run_until_done(&["node", "prefer", NAMES[0], NAMES[1]]).await?;
    sites.preferred_leads(&stage.fleet, 0).await?;
    for (site, name) in NAMES.into_iter().enumerate() {
        for (fault, what) in [(SiteFault::Destroyed, "destroyed"), (SiteFault::CutOff, "cut off")] {
            expect_survival(&stage.fleet).await?;
            let script = async |stage: &mut Stage<'_>| sites.lose(stage, site, fault, writes).await;
            let (gap, returned) = stage.under_load(Load::Steady, 0, script).await?;
            stage.check().await?;
            say(&format!(
                "site {name} {what}: 0 of {} forms lost or doubled, {} ms without writes; site {} leads {} ms after \
                 the return",
                stage.record.writes(),
                gap.as_millis(),
                NAMES[0],
                returned.as_millis()
            ));
        }
    }
    Ok(())
}

impl Sites {
    /// Returns the longest gap in writes during the fault, and the time from the site's return until the preferred site
    /// leads.
    async fn lose(
        &mut self,
        stage: &mut Stage<'_>,
        site: usize,
        fault: SiteFault,
        writes: u64,
    ) -> Result<(Duration, Duration), RunError> {
        let (fleet, record) = (&mut stage.fleet, stage.record);
        let lost = self.0[site].clone();
        progress(record, writes).await?;
        let window = Window::open(record);
        match fault {
            SiteFault::Destroyed => lost.iter().try_for_each(|place| fleet.destroy(*place))?,
            SiteFault::CutOff => {
                let others = fleet.members().into_iter().filter(|place| !lost.contains(place));
                let pairs =
                    others.flat_map(|other| lost.iter().flat_map(move |own| [(*own, other), (other, *own)]));
                fleet.links()?.set(pairs, LinkCondition { cut: true, ..LinkCondition::default() });
                sleep(CUT_MIN).await;
            }
        }
        // Each officer can have one answer on its way, so `writes` alone would not prove that the cluster has recovered.
        progress(record, writes + OFFICERS).await?;
        let gap = window.close().gap;
        match fault {
            SiteFault::Destroyed => self.rebuild(fleet, site).await?,
            SiteFault::CutOff => fleet.links()?.heal(),
        }
        let returned = self.preferred_leads(fleet, site).await?;
        progress(record, writes).await?;
        Ok((gap, returned))
    }

    /// Follows `docs/operating/lost-node.md` for each voter of a destroyed site.
    async fn rebuild(&mut self, fleet: &mut Fleet, site: usize) -> Result<(), RunError> {
        for lost in std::mem::take(&mut self.0[site]) {
            let place = fleet.add_empty(&Guest::default())?;
            self.set_distances(fleet, place, site)?;
            let id = fleet.admit(place, &Guest::default(), false).await?;
            set_site(fleet, place, site).await?;
            fleet.start(&[place]).await?;
            fleet.run_until_done(&["node", "replace", &fleet.id(lost).to_string(), &id.to_string()]).await?;
            self.0[site].push(place);
        }
        Ok(())
    }

    /// Sets the distances from a node at `site` to the voters of the other sites.
    fn set_distances(&self, fleet: &Fleet, place: usize, site: usize) -> Result<(), RunError> {
        for (other_site, others) in self.0.iter().enumerate().filter(|(other_site, _)| *other_site != site) {
            let distance = if site.max(other_site) == 2 { FAR } else { NEAR };
            for other in others {
                fleet.links()?.set_distance((place, *other), distance);
            }
        }
        Ok(())
    }

    /// Waits until the preferred site leads, and returns the time taken. It asks a node outside the site `returned`,
    /// whose own view may be stale.
    async fn preferred_leads(&self, fleet: &Fleet, returned: usize) -> Result<Duration, RunError> {
        let began = Instant::now();
        let observer = fleet.public(self.0[(returned + 1) % NAMES.len()][0])?;
        let leads = async || {
            let leader = observer.status().await.ok()?.value.leader?;
            self.0[0].iter().any(|place| fleet.id(*place) == leader).then(|| began.elapsed())
        };
        let late = || violation(format!("the preferred site does not lead after {} s", RETURN_MAX.as_secs()));
        poll_every(Duration::from_millis(50), RETURN_MAX, leads).await.ok_or_else(late)
    }
}

async fn set_site(fleet: &Fleet, place: usize, site: usize) -> Result<(), RunError> {
    fleet.run_until_done(&["node", "site", &fleet.id(place).to_string(), NAMES[site]]).await
}

/// Waits until `rakit status` says that the count survives the loss of any one site.
async fn expect_survival(fleet: &Fleet) -> Result<(), RunError> {
    let mut sites = Value::Null;
    let survives = async || {
        let printed = fleet.run_command(&["--json", "status"]).await.ok()?.stdout;
        sites = serde_json::from_str::<Value>(&printed).ok()?.get("sites")?.clone();
        (sites["survives"] == true).then_some(())
    };
    poll(PATIENCE, survives)
        .await
        .ok_or_else(|| violation(format!("2+2+1 voters do not survive a site: {sites}")))
}
