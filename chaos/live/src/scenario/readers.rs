//! Three kinds of readers: one sends linearizable reads, one reads with `min_index`, and one checks that totals add up.
//!
//! Invariant: a missing answer is not a violation. Every answer is checked at once.

use std::cell::Cell;
use std::time::Duration;

use api_contract::dto::results::{ResultChild, ResultsPage};
use api_contract::dto::stations::TallyPage;
use chaos_checkers::rng::Rng;
use chaos_checkers::session::Session;
use chaos_checkers::sum_reported;

use crate::officers::{RACED, STATIONS};
use crate::record::{Call, Record};
use crate::report::OperationOutcome;
use crate::transport::HttpClient;
use crate::{checks, country};

/// Pause between two reads of one reader.
const PAUSE: Duration = Duration::from_millis(4);
/// Pause between two reads of a region's results. It is longer than `PAUSE`, because results are large.
const PAUSE_SUMS: Duration = Duration::from_millis(20);
/// A reader with this timeout soon gives up on a paused or partitioned node, and keeps reading from the others.
pub(super) const SHORT_WAIT: Duration = Duration::from_millis(100);
/// A reader with this timeout keeps waiting while a node is paused, and gets the answer that the node sends when it
/// resumes.
pub(super) const LONG_WAIT: Duration = Duration::from_mins(1);

#[derive(Clone, Copy)]
pub(super) struct ReaderContext<'r> {
    pub(super) nodes: &'r [HttpClient],
    pub(super) record: &'r Record,
    pub(super) stop: &'r Cell<bool>,
}

fn some_station(rng: &mut Rng) -> u64 {
    if rng.percent(70) { rng.below(RACED) } else { rng.between(RACED, STATIONS - 1) }
}

/// Sends linearizable reads of stations to any node.
pub(super) async fn linearizable(context: ReaderContext<'_>, mut rng: Rng) {
    while !context.stop.get() {
        tokio::time::sleep(PAUSE).await;
        let station = some_station(&mut rng);
        let Some((place, node)) = rng.pick_indexed(context.nodes) else { return };
        checks::read_linearizably(place, node, context.record, station).await;
    }
}

/// Reads from any node, with the last seen index as `min_index`.
pub(super) async fn session(context: ReaderContext<'_>, mut rng: Rng, wait: Duration) {
    let mut session = Session::default();
    while !context.stop.get() {
        tokio::time::sleep(PAUSE).await;
        let station = some_station(&mut rng);
        let Some((place, node)) = rng.pick_indexed(context.nodes) else { return };
        let (code, min_index) = (country::station(station), session.min_index());
        let client = format!("session at node {place}");
        let call = Call { client, station, called_us: context.record.now_us() };
        let path = format!("/api/v1/stations/{code}/{}?min_index={min_index}", country::CONTEST);
        match tokio::time::timeout(wait, node.read::<TallyPage>(path)).await {
            Ok(Ok(page)) => {
                let (index, revision) = (page.index.unwrap_or_default(), page.value.revision);
                context.record.checked("session", session.saw(min_index, index, station, revision));
                context.record.other_read(&call, "read-session", (OperationOutcome::Done, revision, index));
            }
            Ok(Err(_)) | Err(_) => {
                context.record.other_read(&call, "read-session", (OperationOutcome::Refused, 0, 0));
            }
        }
    }
}

/// Reads the results of regions, and checks that in each answer the children add up to the region's total.
pub(super) async fn sums(context: ReaderContext<'_>, mut rng: Rng) {
    let regions = country::region_codes();
    while !context.stop.get() {
        tokio::time::sleep(PAUSE_SUMS).await;
        let Some(region) = rng.pick(&regions) else { return };
        let Some((place, node)) = rng.pick_indexed(context.nodes) else { return };
        if let Ok(page) = node.results(country::CONTEST, region).await {
            context.record.checked("sums", check_sums(place, &page.value));
        }
    }
}

fn check_sums(place: usize, page: &ResultsPage) -> Option<String> {
    let below = |option: &str| {
        let votes = page.children.iter().map(|child| match child {
            ResultChild::Region(line) => line.totals.votes.of(option),
            ResultChild::Station(line) => line.totals.as_ref().and_then(|totals| totals.votes.of(option)),
        });
        sum_reported(votes.flatten())
    };
    country::OPTIONS.into_iter().find_map(|option| {
        let (has, should) = (page.totals.votes.of(option).unwrap_or_default(), below(option));
        let region = &page.region.code;
        (has != should).then(|| {
            format!("node {place}, region {region}: {has} votes for {option}, its parts sum up to {should}")
        })
    })
}
