//! Public clients for everything except pages: events, search, export files, flagged forms and Sirekap-compatible
//! paths. One more client requests all of these from a surviving node.
//!
//! Invariant: answers are judged at once where possible. The rest are judged after writes stop, against the count
//! recomputed from the change feed.

mod collectors;
mod context;
mod listeners;
mod scrapers;
mod searchers;
mod survivor_check;
mod table;
mod walkers;

use api_contract::client::Client;
use api_contract::dto::changes::Changes;
use futures_util::future::join_all;

pub(super) use self::context::VisitorContext;
use crate::chance::Chance;
use crate::count_history::{CountHistory, FeedChange};
use crate::judges::pages::Pages;
use crate::judges::{files, sirekap};
use crate::live::country;
use crate::live::transport::HttpTransport;

/// Changes per request, and the number of failovers to another node.
const CHANGES: usize = 1_000;
const ATTEMPTS: usize = 12;

/// The observations that are checked against the final count.
#[derive(Default)]
pub(super) struct VisitorObservations {
    streams: Vec<listeners::EventListener>,
    files: Vec<files::File>,
    sheets: Vec<sirekap::File>,
}

/// Runs all visitors until stopped.
pub(super) async fn attend(square: VisitorContext<'_>, mut chance: Chance) -> VisitorObservations {
    let mut own = || Chance::new(chance.next());
    // The nation changes most, a village changes seldom.
    let followed = ["0", "31", "3201011001"].map(|region| listeners::follow(square, region, own()));
    let (streams, files, sheets, (), (), ()) = tokio::join!(
        join_all(followed),
        collectors::collect(square, own()),
        scrapers::scrape(square, own()),
        searchers::search(square, own()),
        walkers::walk(square, own()),
        survivor_check::keep(square, own()),
    );
    VisitorObservations { streams, files, sheets }
}

/// Runs the final checks. Call after writes have stopped.
pub(super) async fn finish(
    square: VisitorContext<'_>,
    nodes: &[Client<HttpTransport>],
    mut sights: VisitorObservations,
    pages: &Pages,
) {
    let record = square.record;
    let Some(course) = course(nodes).await else {
        record.judged("events", Some("no node serves the whole change feed at the end".to_owned()));
        return;
    };
    listeners::finish(square, &course, &mut sights.streams).await;
    for followed in &sights.streams {
        followed.judge(record, &course, pages);
    }
    sights.files.iter().for_each(|file| record.judged("files", file.judge(&course)));
    sights.sheets.iter().for_each(|sheet| record.judged("sirekap", sheet.end(&course, false)));
    scrapers::finish(square, &course).await;
    searchers::finish(square).await;
}

/// Reads the whole change feed, switching between nodes.
async fn course(nodes: &[Client<HttpTransport>]) -> Option<CountHistory> {
    let (mut course, mut after) = (CountHistory::default(), 0);
    let mut failures: usize = 0;
    loop {
        let node = nodes.get(failures.checked_rem(nodes.len())?)?;
        let path = format!("/api/v1/changes?after={after}&limit={CHANGES}");
        let Ok(page) = node.read::<Changes>(path).await else {
            failures += 1;
            if failures > ATTEMPTS {
                return None;
            }
            continue;
        };
        if page.value.changes.is_empty() {
            return Some(course);
        }
        for change in page.value.changes {
            course.tell(&FeedChange {
                index: change.index,
                votes: country::votes_of(&change.form).into(),
                station: change.station,
                revision: change.revision,
                kind: change.kind,
            });
        }
        after = page.value.next_after;
    }
}
