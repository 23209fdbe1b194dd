//! One round of a witness: check the checkpoints, recount, compare the served totals, cosign.
//!
//! Invariant: the recount in memory is dropped after a fault in its input, so the next round starts from entry 0.

use std::time::Duration;

use api_contract::client::Client;
use node_setup::failure::{Exit, Failure};
use node_setup::text;
use tokio::time::Instant;
use transparency::keys::KeyList;

use super::cosign;
use super::heads::{self, Heads};
use super::report::{Outcome, RoundReport};
use super::state::State;
use crate::audit::ballots::Ballots;
use crate::audit::compare::{Comparison, is_outdated};
use crate::audit::finding::{AuditError, Finding, FindingKind};
use crate::audit::pages::{self, Page, Selection};
use crate::audit::replay::Replay;
use crate::audit::signed::{POLL_PAUSE, SignedCheckpoint};
use crate::audit::site::Site;
use crate::client_transport::HttpTransport;

/// Most differences in one report.
const DIFFERENCES_MAX: usize = 100;
/// How long later rounds wait for the same pages. A page may name an index that the log never reaches.
const UNCOVERED_MAX: Duration = Duration::from_mins(10);

/// The connections and limits of a witness.
pub(crate) struct WitnessSettings {
    pub(crate) sites: Vec<Site>,
    /// The URL and client of the officer listener.
    pub(crate) officer: Option<(String, Client<HttpTransport>)>,
    /// How long to wait for signed totals that cover the served pages.
    pub(crate) patience: Duration,
    /// Holds for the first round that passes.
    pub(crate) accept_new_log: bool,
}

/// A running witness.
pub(crate) struct Witness {
    settings: WitnessSettings,
    state: State,
    /// The contests of each site.
    ballots: Vec<Ballots>,
    memory: Memory,
}

/// The recount so far.
#[derive(Default)]
struct Memory {
    origin: String,
    replay: Replay,
    /// The top pages of the last round that passed. A cache may serve them again.
    verified: Vec<Page>,
    /// Pages that no signed totals covered in the last round, and when they were fetched. Newer pages would never be
    /// covered while totals are signed less often than the witness's patience.
    uncovered: Option<(Instant, Vec<Page>)>,
}

impl Witness {
    pub(crate) fn new(settings: WitnessSettings, state: State) -> Self {
        let ballots = settings.sites.iter().map(|_| Ballots::default()).collect();
        Self { settings, state, ballots, memory: Memory::default() }
    }

    /// Runs one round. An error means that the state file or the evidence cannot be written.
    pub(crate) async fn round(&mut self) -> Result<RoundReport, Failure> {
        let mut report = RoundReport::default();
        let result = match Box::pin(self.check(&mut report)).await {
            Ok(_) if !report.faults.is_empty() => Ok(Outcome::Fault),
            Ok((checkpoint, keys)) => {
                self.state.advance(&checkpoint, &keys)?;
                self.settings.accept_new_log = false;
                match &self.settings.officer {
                    Some(officer) => {
                        cosign::send(officer, self.state.key(), &checkpoint).await.map(|()| Outcome::Cosigned)
                    }
                    None => Ok(Outcome::Verified),
                }
            }
            Err(error) => Err(error),
        };
        report.outcome = match result {
            Ok(outcome) => outcome,
            Err(AuditError::Fault(finding)) => {
                report.faults.push(finding);
                Outcome::Fault
            }
            Err(AuditError::Incomplete(failure)) => {
                report.error = Some(failure.to_string());
                if failure.exit == Exit::Precondition { Outcome::Refused } else { Outcome::Unreachable }
            }
        };
        if report.outcome == Outcome::Fault {
            report.evidence = self.state.save_evidence(&report.faults)?;
        }
        Ok(report)
    }

    /// Makes every check. Returns the checkpoint to cosign and the key list to pin, unless the report has faults.
    async fn check(&mut self, report: &mut RoundReport) -> Result<(SignedCheckpoint, KeyList), AuditError> {
        let Self {
            settings: WitnessSettings { sites, patience, accept_new_log, .. },
            state,
            ballots,
            memory,
        } = self;
        let mut heads = heads::check(sites, state, *accept_new_log, report).await?;
        let (fetched, mut pages, silent) = match memory.take_uncovered(heads.best.origin()) {
            Some((fetched, pages)) => (fetched, pages, Vec::new()),
            None => served_pages(sites, ballots, &heads.positions).await?,
        };
        let newest = pages.iter().map(|page| page.index).max().unwrap_or(0);
        let (signed_before, began) = (heads.best.totals.statement.index, Instant::now());
        while heads.best.totals.statement.index < newest && began.elapsed() < *patience {
            tokio::time::sleep(POLL_PAUSE).await;
            heads = heads::check(sites, state, *accept_new_log, report).await?;
        }
        report.notices.extend(silent);
        let headlines: Vec<_> = ballots.iter().map(Ballots::headlines).collect();
        let is_top = |page: &Page| {
            headlines.get(page.site).is_some_and(|tops| tops.contains(&(page.contest, page.region)))
        };
        let repeated = memory.prepare(&heads, &mut pages, ballots, is_top);
        let mut comparison = Comparison::new(pages, ballots.iter().map(|of| &of.catalog).collect());
        let totals = &heads.best.totals;
        let mut reached = |index, replay: &mut Replay| comparison.reach(index, replay);
        if let Err(error) = memory.replay.advance(&heads.tiles, totals, &mut reached).await {
            if matches!(error, AuditError::Fault(_)) {
                *memory = Memory::default();
            }
            return Err(error);
        }
        record(&comparison, !repeated.is_empty(), &heads, sites, report);
        if report.faults.is_empty() {
            if let Some(page) = comparison.waiting().first() {
                let (url, index) = (name_of(sites, page.site), page.index);
                memory.uncovered = Some((fetched, comparison.waiting().to_vec()));
                return Err(Failure::unavailable(text!(
                    "{url}: menampilkan hasil indeks {index}, yang belum dicakup total bertanda tangan; ulangi nanti atau naikkan --patience",
                    "{url}: shows results of index {index}, which no signed totals cover yet; try again later or raise --patience"
                ))
                .into());
            }
            memory.verified = comparison.compared.into_iter().filter(is_top).chain(repeated).collect();
            report.notices.extend(memory.stale(signed_before, sites, ballots));
        }
        Ok((totals.clone(), heads.keys))
    }
}

fn name_of(sites: &[Site], position: usize) -> &str {
    sites.get(position).map_or("", Site::name)
}

/// Adds the results of the comparison to the report.
fn record(
    comparison: &Comparison<'_>,
    has_repeated: bool,
    heads: &Heads<'_>,
    sites: &[Site],
    report: &mut RoundReport,
) {
    let totals = &heads.best.totals;
    report.compared = comparison.compared.len();
    let has_pages = report.compared > 0 || has_repeated || !comparison.waiting().is_empty();
    if !has_pages && totals.statement.head.size > 0 {
        let text = text!(
            "tidak ada halaman hasil yang dibandingkan; hanya total bertanda tangan yang diperiksa",
            "no page of results was compared; only the signed totals were checked"
        );
        report.notices.push(Finding::new(FindingKind::NoResults, heads.tiles.site.name(), text));
    }
    for difference in comparison.differences.iter().take(DIFFERENCES_MAX) {
        let finding = Finding::new(FindingKind::Total, name_of(sites, difference.site), difference.line());
        report.faults.push(finding.with_note(&totals.note));
    }
}

impl Memory {
    fn take_uncovered(&mut self, origin: &str) -> Option<(Instant, Vec<Page>)> {
        self.uncovered
            .take()
            .filter(|(fetched, _)| self.origin == origin && fetched.elapsed() < UNCOVERED_MAX)
    }

    /// A notice for each URL with a top page that lacks entries, and is older than totals signed before it was fetched.
    fn stale(&self, signed_before: u64, sites: &[Site], ballots: &[Ballots]) -> Vec<Finding> {
        let notice = |(position, (site, ballots)): (usize, (&Site, &Ballots))| {
            let mut old =
                self.verified.iter().filter(|page| page.site == position && page.index < signed_before);
            let Page { contest, index, .. } =
                old.find(|page| is_outdated(page, &ballots.catalog, &self.replay))?;
            let text = text!(
                "hasil {contest} benar untuk indeks {index}, tetapi log punya entri yang lebih baru",
                "the results of {contest} are right for index {index}, but the log has newer entries"
            );
            Some(Finding::new(FindingKind::Stale, site.name(), text))
        };
        sites.iter().zip(ballots).enumerate().filter_map(notice).collect()
    }

    /// Deals with pages that are older than the recount, which cannot go back. A top page restarts the recount, unless
    /// it was verified before: those are returned. Old pages of the sample are dropped.
    fn prepare(
        &mut self,
        heads: &Heads<'_>,
        pages: &mut Vec<Page>,
        ballots: &[Ballots],
        is_top: impl Fn(&Page) -> bool,
    ) -> Vec<Page> {
        let totals = &heads.best.totals.statement;
        if self.origin != totals.origin || self.replay.size() > totals.head.size {
            *self = Self { origin: totals.origin.clone(), ..Self::default() };
        }
        let is_old = |page: &Page| {
            ballots.get(page.site).is_some_and(|of| is_outdated(page, &of.catalog, &self.replay))
        };
        if pages.iter().any(|page| is_top(page) && is_old(page) && !self.verified.contains(page)) {
            self.replay = Replay::default();
            return Vec::new();
        }
        pages.extract_if(.., |page| is_old(page)).filter(is_top).collect()
    }
}

/// The time, each URL's top pages with a sample of the others, and a notice for each URL that stopped answering.
async fn served_pages(
    sites: &[Site],
    ballots: &mut [Ballots],
    positions: &[usize],
) -> Result<(Instant, Vec<Page>, Vec<Finding>), AuditError> {
    let (mut pages, mut silent) = (Vec::new(), Vec::new());
    let serving = sites.iter().zip(ballots).enumerate().filter(|(position, _)| positions.contains(position));
    for (position, (site, ballots)) in serving {
        let collected = async {
            ballots.refresh(site).await?;
            pages::collect((position, site), ballots, Selection::Sample, || ()).await
        };
        match collected.await {
            Ok(more) => pages.extend(more),
            Err(AuditError::Incomplete(failure)) if silent.len().saturating_add(1) < positions.len() => {
                silent.push(Finding::new(FindingKind::Unreachable, site.name(), failure.to_string()));
            }
            Err(error) => return Err(error),
        }
    }
    Ok((Instant::now(), pages, silent))
}
