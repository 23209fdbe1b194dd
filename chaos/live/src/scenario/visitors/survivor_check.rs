//! A client that requests every public resource from the last surviving node.
//!
//! Invariant: a request is checked only if all other nodes were dead for its whole duration. If such a request gets no
//! answer, that is a violation.

use std::time::Duration;

use chaos_checkers::files::File;
use chaos_checkers::rng::Rng;
use chaos_checkers::search::{Answer as Found, Search};
use chaos_checkers::survivor::{Answer, Survivor};
use tally::units::millis;
use tokio::time::{Instant, sleep, timeout};

use super::collectors::CollectorRequest;
use super::context::{VisitorContext, stations};
use super::{listeners, scrapers, searchers, walkers};
use crate::country;
use crate::report::OperationOutcome;
use crate::scenario::bugs::ScenarioBug;
use crate::scenario::watch::LoneNode;
use crate::visitor::{Visit, Visitor};

/// Interval for polling whether only one node is left running.
const PACE: Duration = Duration::from_millis(10);
/// Pause between requests to the only node that is still running.
const PAUSE: Duration = Duration::from_millis(5);
/// Longest wait for an answer.
const PATIENCE: Duration = Duration::from_secs(8);
const REGION: &str = "31";

/// Until stopped, waits for a fault that leaves only one node running, and checks that node.
pub(super) async fn run(context: VisitorContext<'_>, mut rng: Rng) {
    while !context.stop.get() {
        sleep(PACE).await;
        let Some(alone) = context.silence.alone() else { continue };
        let Some(visitor) = context.visitors.get(alone.place) else { return };
        let check = SurvivorCheck { context, alone, visitor };
        let mut survivor = Survivor::default();
        while !context.stop.get() && check.round(&mut survivor, &mut rng).await {
            context.silence.visited();
        }
    }
}

/// The checks on a node while it is the only running node.
struct SurvivorCheck<'r> {
    context: VisitorContext<'r>,
    alone: LoneNode,
    visitor: &'r Visitor,
}

impl SurvivorCheck<'_> {
    fn lasts(&self) -> bool {
        self.context.silence.alone() == Some(self.alone)
    }

    fn silent_ms(&self) -> u64 {
        millis(self.alone.since.elapsed())
    }

    /// Requests every public resource once. Returns whether all other nodes stayed down throughout.
    async fn round(&self, survivor: &mut Survivor, rng: &mut Rng) -> bool {
        let contest = country::CONTEST;
        let pages = ["/".to_owned(), format!("/{contest}/{REGION}"), "/cari?q=bogor".to_owned()];
        let data = [
            format!("/api/v1/results/{contest}/{REGION}"),
            format!("/janggal/{contest}/{REGION}"),
            walkers::path("0", 100, None),
        ];
        for address in pages.into_iter().chain(data) {
            self.ask(survivor, &address, &[]).await;
        }
        self.search(survivor, rng).await;
        for (json, packed) in [(false, false), (true, true)] {
            self.file(survivor, &CollectorRequest { region: REGION.to_owned(), json, packed }).await;
        }
        if let Some(visit) = self.ask(survivor, &scrapers::path(REGION), &[]).await {
            let detail = scrapers::read(REGION, &visit.body).err();
            self.checked(detail.map(|error| format!("no file as Sirekap had it: {error}")));
        }
        self.events(survivor).await;
        self.lasts()
    }

    async fn search(&self, survivor: &mut Survivor, rng: &mut Rng) {
        let searches = country::searches();
        let Some((text, meant)) = rng.pick(&searches) else { return };
        let Some(visit) = self.ask(survivor, &searchers::path(text), &[]).await else { return };
        let answer = searchers::read(&visit);
        let (node, process) = (self.visitor.id, self.visitor.process());
        let wrong = !matches!(answer, Found::Found(_));
        self.checked(wrong.then(|| format!("{text:?} is not found: {answer:?}")));
        self.checked(Search::default().saw(node, process, text, meant, &answer));
    }

    async fn file(&self, survivor: &mut Survivor, wanted: &CollectorRequest) {
        let address = wanted.path();
        let Some(visit) = self.ask(survivor, &address, &wanted.headers()).await else { return };
        self.checked(match wanted.read(&visit, self.context.injected) {
            Ok((index, rows)) => {
                File { source: address, region: REGION.to_owned(), index, rows }.whole(&stations())
            }
            Err(error) => Some(format!("{address}: {error}")),
        });
    }

    /// Checks that a new event stream starts with the newest state.
    async fn events(&self, survivor: &mut Survivor) {
        let (address, began) = (listeners::path(REGION), Instant::now());
        let (called_ms, listened) = loop {
            let called_ms = self.silent_ms();
            let listened = self.visitor.listen(&address, None, PATIENCE).await;
            if listened.is_some() || !self.lasts() || began.elapsed() >= PATIENCE {
                break (called_ms, listened);
            }
            sleep(PACE).await;
        };
        let Some((visit, mut heard)) = listened else {
            return self.check_answer(survivor, &address, called_ms, None);
        };
        self.check_answer(survivor, &address, called_ms, Some(&visit));
        let message = timeout(PATIENCE, heard.next()).await.ok().flatten();
        let read = message.as_ref().and_then(listeners::read);
        self.checked(read.is_none().then(|| format!("{address} sends {message:?} and no event")));
    }

    /// Sends one request. Retries after a lost connection, but not after a refusal.
    async fn ask(
        &self,
        survivor: &mut Survivor,
        address: &str,
        headers: &[(&'static str, String)],
    ) -> Option<Visit> {
        sleep(PAUSE).await;
        let (began, first_ms) = (Instant::now(), self.silent_ms());
        while self.lasts() {
            let called_ms = self.silent_ms();
            let visit = self.visitor.get(address, headers, PATIENCE).await;
            if visit.is_none() && began.elapsed() < PATIENCE {
                // Retry: the request may have failed only because its keep-alive connection was stale.
                sleep(PACE).await;
                continue;
            }
            let since_ms = if visit.is_some() { called_ms } else { first_ms };
            self.check_answer(survivor, address, since_ms, visit.as_ref());
            return visit.filter(|visit| visit.status == 200);
        }
        None
    }

    /// Passes an answer to the checker if all other nodes are still down.
    fn check_answer(&self, survivor: &mut Survivor, address: &str, called_ms: u64, visit: Option<&Visit>) {
        let mut answer = Answer {
            status: visit.map(|visit| visit.status),
            index: visit.and_then(Visit::index),
            age_ms: visit.and_then(Visit::age_ms),
            called_ms,
            ended_ms: self.silent_ms(),
        };
        if self.context.injected.has(ScenarioBug::YoungSurvivor) {
            answer.age_ms = answer.age_ms.map(|_| 0);
        }
        let record = self.context.record;
        let took_us = (self.silent_ms() - called_ms) * 1_000;
        let began_us = record.now_us() - took_us;
        let call = (format!("vigil at node {}", self.visitor.id), address.to_owned(), began_us);
        let ended =
            if answer.status == Some(200) { OperationOutcome::Done } else { OperationOutcome::Refused };
        record.did(call, "read-survivor", ended, 0, answer.index.unwrap_or_default());
        self.checked(survivor.saw(address, answer));
    }

    fn checked(&self, violation: Option<String>) {
        if self.lasts() {
            let detail = violation.map(|detail| format!("node {}, left alone: {detail}", self.visitor.id));
            self.context.record.checked("survivor", detail);
        }
    }
}
