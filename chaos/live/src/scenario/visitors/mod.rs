//! Public clients that request events, search results, export files, flagged forms and Sirekap-compatible paths, but no
//! HTML pages. When only one node is left running, an extra client sends it each of these kinds of request.
//!
//! Invariant: answers are checked at once where possible. The other answers are checked after writes stop, against the
//! vote count recomputed from the change feed.

mod collectors;
mod context;
mod listeners;
mod scrapers;
mod searchers;
mod survivor_check;
mod table;
mod walkers;

use api_contract::dto::changes::Changes;
use chaos_checkers::count_history::{CountHistory, FeedChange};
use chaos_checkers::pages::Pages;
use chaos_checkers::rng::Rng;
use chaos_checkers::{files, sirekap};
use futures_util::future::join_all;

pub(super) use self::context::VisitorContext;
use crate::country;
use crate::transport::HttpClient;

/// `CHANGES` is the page size for reading the change feed. `ATTEMPTS` is the maximum number of failovers to another
/// node.
const CHANGES: usize = 1_000;
const ATTEMPTS: usize = 12;

/// The data that the visitors received. It is checked against the final vote count.
#[derive(Default)]
pub(super) struct VisitorObservations {
    streams: Vec<listeners::EventListener>,
    files: Vec<files::File>,
    sirekap_files: Vec<sirekap::File>,
}

/// Runs all visitors until stopped.
pub(super) async fn attend(context: VisitorContext<'_>, mut rng: Rng) -> VisitorObservations {
    let mut own = || Rng::new(rng.next_u64());
    // Follow the results of the nation, a province and a village. The first change most often, and the last rarely.
    let followed = ["0", "31", "3201011001"].map(|region| listeners::follow(context, region, own()));
    let (streams, files, sirekap_files, (), (), ()) = tokio::join!(
        join_all(followed),
        collectors::collect(context, own()),
        scrapers::scrape(context, own()),
        searchers::search(context, own()),
        walkers::walk(context, own()),
        survivor_check::run(context, own()),
    );
    VisitorObservations { streams, files, sirekap_files }
}

/// Runs the final checks. Call after writes have stopped.
pub(super) async fn finish(
    context: VisitorContext<'_>,
    nodes: &[HttpClient],
    mut visits: VisitorObservations,
    pages: &Pages,
) {
    let record = context.record;
    let Some(history) = read_history(nodes).await else {
        record.checked("events", Some("no node serves the whole change feed at the end".to_owned()));
        return;
    };
    listeners::finish(context, &history, &mut visits.streams).await;
    for followed in &visits.streams {
        followed.check(record, &history, pages);
    }
    visits.files.iter().for_each(|file| record.checked("files", file.check(&history)));
    visits.sirekap_files.iter().for_each(|file| record.checked("sirekap", file.end(&history, false)));
    scrapers::finish(context, &history).await;
    searchers::finish(context).await;
}

/// Reads the whole change feed, switching between nodes.
async fn read_history(nodes: &[HttpClient]) -> Option<CountHistory> {
    let (mut history, mut after) = (CountHistory::default(), 0);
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
            return Some(history);
        }
        for change in page.value.changes {
            history.apply(&FeedChange {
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
