//! Clients that search for known regions and stations.
//!
//! Invariant: every search target exists before the first search. A wrong answer is a violation. An unanswered search
//! is not.

use std::cell::RefCell;
use std::time::Duration;

use api_contract::dto::search::SearchPage;
use api_contract::error::ProblemBody;
use chaos_checkers::rng::Rng;
use chaos_checkers::search::{Answer, Search};
use tokio::time::{Instant, sleep};

use super::context::{PATIENCE, VisitorContext};
use crate::country;
use crate::report::OperationOutcome;
use crate::scenario::bugs::{BugSet, ScenarioBug};
use crate::visitor::{Visit, Visitor};

const PAUSE: Duration = Duration::from_millis(60);
/// Deadline for idle nodes to answer the final searches. A restarted node must first build its search index.
const REST_MAX: Duration = Duration::from_secs(20);
/// Error code of a node that has not built its search index yet.
const NOT_YET: &str = "overloaded";

pub(super) fn path(text: &str) -> String {
    format!("/api/v1/search?q={}", text.replace(' ', "%20"))
}

pub(super) fn read(visit: &Visit) -> Answer {
    if visit.status == 200
        && let Ok(page) = serde_json::from_slice::<SearchPage>(&visit.body)
    {
        return Answer::Found(page.results.into_iter().map(|result| result.code).collect());
    }
    let problem = serde_json::from_slice::<ProblemBody>(&visit.body).ok();
    let not_yet = visit.status == 503 && problem.is_some_and(|problem| problem.code == NOT_YET);
    if not_yet { Answer::NotYet } else { Answer::Refused(visit.status) }
}

pub(super) async fn search(context: VisitorContext<'_>, mut rng: Rng) {
    let (searches, checker) = (country::searches(), RefCell::new(Search::default()));
    // Stations far outnumber regions, so half of the searches are picked from the region queries only. These queries
    // are at the start of `searches`.
    let names = searches.iter().take_while(|(_, code)| code.len() < 13).count();
    while !context.stop.get() {
        sleep(PAUSE).await;
        let count = if rng.coin() { names } else { searches.len() };
        let Some(search) = searches.get(rng.index(count)) else { break };
        let Some(visitor) = rng.pick(context.visitors) else { break };
        ask(context, visitor, search, &checker).await;
    }
}

/// Sends one search. Returns whether it was answered.
async fn ask(
    context: VisitorContext<'_>,
    visitor: &Visitor,
    (text, meant): &(String, String),
    checker: &RefCell<Search>,
) -> bool {
    let (process, called_us) = (visitor.process(), context.record.now_us());
    let visit = visitor.get(&path(text), &[], PATIENCE).await;
    let call = (format!("searcher at node {}", visitor.id), text.clone(), called_us);
    let Some(visit) = visit else {
        context.record.did(call, "read-search", OperationOutcome::Refused, 0, 0);
        return false;
    };
    let answer = inject_bug(read(&visit), context.injected);
    let found = matches!(answer, Answer::Found(_));
    let ended = if found { OperationOutcome::Done } else { OperationOutcome::Refused };
    context.record.did(call, "read-search", ended, 0, visit.index().unwrap_or_default());
    // Skip the check if the node restarted during the request, because either process may have answered.
    if visitor.process() == process {
        let violation = checker.borrow_mut().saw(visitor.id, process, text, meant, &answer);
        context.record.checked("search", violation);
    }
    found
}

fn inject_bug(answer: Answer, injected: BugSet<'_>) -> Answer {
    match answer {
        Answer::Found(mut codes) if injected.has(ScenarioBug::WrongFind) && codes.len() > 1 => {
            codes.swap(0, 1);
            Answer::Found(codes)
        }
        Answer::Found(_) | Answer::NotYet | Answer::Refused(_) => answer,
    }
}

/// Checks that every node finds every region. Call after all clients have stopped.
pub(super) async fn finish(context: VisitorContext<'_>) {
    let (searches, checker) = (country::searches(), RefCell::new(Search::default()));
    let began = Instant::now();
    for visitor in context.visitors {
        for search in searches.iter().filter(|(_, code)| code.len() < 13) {
            while !ask(context, visitor, search, &checker).await {
                if began.elapsed() > REST_MAX {
                    let detail = format!("node {} does not search although it is idle", visitor.id);
                    return context.record.checked("search", Some(detail));
                }
                sleep(PAUSE).await;
            }
        }
    }
}
