//! One round of a witness: check the checkpoints, recount, compare the served totals, cosign.
//!
//! Invariant: if the recount finds a fault in the log, the recount is discarded and the next round starts at entry 0.
//! Totals that follow an unknown entry were not recounted, so they are never cosigned.

use std::collections::BTreeMap;
use std::hash::RandomState;
use std::time::Duration;

use api_contract::client::Client;
use node_client::transport::HttpTransport;
use node_setup::failure::{Exit, Failure};
use node_setup::text;
use tokio::time::Instant;
use transparency::keys::KeyList;

use super::cosign;
use super::heads::{self, Heads};
use super::report::{Outcome, RoundReport};
use super::state::State;
use crate::ballots::Ballots;
use crate::check::{NOT_COMPARED, RECHECK_PAUSE, SiteCheck};
use crate::compare::is_outdated;
use crate::finding::{AuditError, Finding, FindingKind};
use crate::pages::Page;
use crate::replay::Replay;
use crate::signed::{POLL_PAUSE, SignedCheckpoint};
use crate::site::Site;
use crate::walk::Selection;

/// A report lists at most this many differences and this many faults for each URL.
const DIFFERENCES_MAX: usize = 100;
/// How long a page that is newer than the signed totals is kept for later rounds. The limit is needed because a page
/// may claim an index that the log never reaches.
const UNCOVERED_MAX: Duration = Duration::from_mins(10);
/// Minimum interval between restarts of the recount, if the cause is an outdated page in the random sample.
const RESTART_PAUSE: Duration = Duration::from_mins(10);

pub struct WitnessSettings {
    pub sites: Vec<Site>,
    /// The URL and client of the officer listener.
    pub officer: Option<(String, Client<HttpTransport>)>,
    /// How long to wait for signed totals that cover the served pages.
    pub patience: Duration,
    /// Whether to accept a log with a new origin. Cleared after the first round that passes.
    pub accept_new_log: bool,
    /// The log origin named in the key list that was given with `--keys`.
    pub trusted_origin: Option<String>,
}

pub struct Witness {
    settings: WitnessSettings,
    state: State,
    /// The contests of each site.
    ballots: Vec<Ballots>,
    memory: Memory,
    /// The seed of a random sample of pages that had faults. The next check reuses the seed, so that it draws the same
    /// pages and can confirm the faults.
    recheck: Option<RandomState>,
}

/// What the witness keeps between rounds: the recount so far, and the pages that the next round needs.
#[derive(Default)]
struct Memory {
    origin: String,
    replay: Replay,
    /// The top-level pages (`Page::is_top`) from the last successful round. An HTTP cache may serve them again.
    verified: Vec<Page>,
    /// Pages that were newer than the last round's signed totals, their fetch time, and the notices about what was
    /// fetched but not compared. The next round checks these pages instead of fetching new ones. New pages would always
    /// be too new to check if totals are signed at intervals longer than `patience`.
    uncovered: Option<(Instant, PagesByUrl, Vec<Finding>)>,
    /// When the recount last had to start over because a page was outdated.
    restarted: Option<Instant>,
}

type PagesByUrl = BTreeMap<String, Vec<Page>>;

impl Witness {
    pub fn new(settings: WitnessSettings, state: State) -> Self {
        let ballots = settings.sites.iter().map(|_| Ballots::default()).collect();
        Self { settings, state, ballots, memory: Memory::default(), recheck: None }
    }

    /// Runs one round. An error means that the state file or the evidence cannot be written.
    pub async fn round(&mut self) -> Result<RoundReport, Failure> {
        let (mut report, is_recheck) = (RoundReport::default(), self.recheck.is_some());
        let mut checked = Box::pin(self.check(&mut report)).await;
        if !is_recheck && self.recheck.is_some() {
            tokio::time::sleep(RECHECK_PAUSE).await;
            checked = Box::pin(self.check(&mut report)).await;
        }
        let result = match checked {
            Ok(_) if !report.faults.is_empty() => Ok(Outcome::Fault),
            Ok((checkpoint, keys)) => {
                self.state.advance(&checkpoint, &keys)?;
                self.settings.accept_new_log = false;
                match &self.settings.officer {
                    Some((url, client)) => cosign::send(url, client, self.state.key(), &checkpoint)
                        .await
                        .map(|()| Outcome::Cosigned),
                    None if report.notices.iter().any(|notice| notice.kind == FindingKind::UnknownLayout) => {
                        Err(AuditError::Incomplete(Failure::precondition(text!(
                            "halaman HTML tidak diperiksa; pakai rilis yang dijalankan situs itu",
                            "the HTML pages were not checked; use the release that the site runs"
                        ))))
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

    /// Runs all checks of a round. Returns the checkpoint to cosign and the key list to pin. The caller must not use
    /// them if `report` has faults.
    async fn check(&mut self, report: &mut RoundReport) -> Result<(SignedCheckpoint, KeyList), AuditError> {
        let Self { settings, state, ballots, memory, recheck } = self;
        let WitnessSettings { sites, patience, accept_new_log, trusted_origin, .. } = &*settings;
        report.not_compared = &NOT_COMPARED;
        let mut heads = heads::check(sites, state, *accept_new_log, report).await?;
        let (sample, deadline) = (recheck.clone().unwrap_or_default(), heads.tiles.site.deadline());
        let serving = sites.iter().zip(ballots).enumerate().filter(|(at, _)| heads.positions.contains(at));
        let selection = Selection::Sample(&sample);
        let mut checks: Vec<_> = serving.map(|(_, (site, of))| SiteCheck::new(site, of, selection)).collect();
        let (fetched, notices) = match memory.resume(heads.best.origin(), &mut checks) {
            Some(resumed) => resumed,
            None => collect(&mut checks).await?,
        };
        let newest = checks.iter().filter_map(SiteCheck::awaited_index).max().unwrap_or(0);
        let (signed_before, began) = (heads.best.totals.statement.index, Instant::now());
        while heads.best.totals.statement.index < newest && began.elapsed() < *patience {
            tokio::time::sleep(POLL_PAUSE).await;
            heads = heads::check(sites, state, *accept_new_log, report).await?;
        }
        report.notices.extend(notices);
        report.trusted_keys = trusted_origin.as_deref() == Some(heads.best.origin());
        let repeated = memory.prepare(&heads, &mut checks);
        memory.replay.deadline = deadline;
        memory.compare(&heads, &mut checks).await?;
        let totals = &heads.best.totals;
        let is_certain = checks.iter().any(|check| check.findings.is_certain);
        if recheck.is_none() && !is_certain && checks.iter().any(SiteCheck::needs_recheck) {
            *recheck = Some(sample.clone());
            return Err(Failure::unavailable(text!(
                "halaman diperiksa ulang",
                "the pages are checked again"
            ))
            .into());
        }
        let unknown_entry = memory.replay.unknown_entry();
        record(&checks, repeated.is_empty() && unknown_entry.is_none(), &heads, report);
        if report.faults.is_empty() {
            memory.keep_uncovered(fetched, &checks, &report.notices)?;
        }
        *recheck = None;
        if report.faults.is_empty() {
            if let Some(text) = unknown_entry {
                return Err(Failure::precondition(text).into());
            }
            if let Some(failure) = checks.iter().find_map(|check| check.findings.unsettled_failure()) {
                return Err(failure.into());
            }
            report.notices.extend(memory.keep_verified(&checks, &repeated, signed_before));
        }
        Ok((totals.clone(), heads.keys))
    }
}

fn record(checks: &[SiteCheck<'_>], expects_pages: bool, heads: &Heads<'_>, report: &mut RoundReport) {
    let totals = &heads.best.totals;
    for SiteCheck { site, collection, compared, findings, .. } in checks {
        let json = compared.iter().filter(|page| page.is_json()).count();
        report.compared += json;
        report.html_pages += compared.len() - json;
        report.sirekap_files += collection.sirekap_files;
        let differences = findings.differences.iter().take(DIFFERENCES_MAX);
        let differences = differences.map(|one| Finding::new(FindingKind::Total, site.name(), one.line()));
        let faults = differences.chain(findings.faults.iter().take(DIFFERENCES_MAX).cloned());
        report.faults.extend(faults.map(|finding| finding.with_note(&totals.note)));
        report.notices.extend(findings.notices.iter().cloned());
    }
    let is_waiting = checks.iter().any(|check| check.awaited_index().is_some());
    if report.compared == 0 && expects_pages && !is_waiting && totals.statement.head.size > 0 {
        let text = text!(
            "tidak ada halaman hasil yang dibandingkan; hanya total bertanda tangan yang diperiksa",
            "no page of results was compared; only the signed totals were checked"
        );
        report.notices.push(Finding::new(FindingKind::NoResults, heads.tiles.site.name(), text));
    }
}

impl Memory {
    /// Puts the pages that the last round saved back into `checks`, and returns their fetch time and notices. A round
    /// saves pages that are newer than the signed totals.
    fn resume(&mut self, origin: &str, checks: &mut Vec<SiteCheck<'_>>) -> Option<(Instant, Vec<Finding>)> {
        let is_recent =
            |(fetched, ..): &(Instant, _, _)| self.origin == origin && fetched.elapsed() < UNCOVERED_MAX;
        let (fetched, mut pages, notices) = self.uncovered.take().filter(is_recent)?;
        checks.retain(|check| pages.contains_key(check.site.name()));
        for check in checks {
            check.collection.pages = pages.remove(check.site.name()).unwrap_or_default();
        }
        Some((fetched, notices))
    }

    /// Fails if any page is newer than the signed totals. Saves those pages so that the next round can check them.
    fn keep_uncovered(
        &mut self,
        fetched: Instant,
        checks: &[SiteCheck<'_>],
        notices: &[Finding],
    ) -> Result<(), Failure> {
        let waiting = || checks.iter().filter_map(|check| Some((check, check.awaited_index()?)));
        let Some((url, index)) = waiting().next().map(|(check, index)| (check.site.name(), index)) else {
            return Ok(());
        };
        let pages =
            waiting().map(|(check, _)| (check.site.name().to_owned(), check.collection.pages.clone()));
        let is_kept =
            |notice: &&Finding| matches!(notice.kind, FindingKind::UnknownLayout | FindingKind::UnknownField);
        self.uncovered = Some((fetched, pages.collect(), notices.iter().filter(is_kept).cloned().collect()));
        Err(Failure::unavailable(text!(
            "{url}: menampilkan hasil indeks {index}, yang belum dicakup total bertanda tangan; ulangi nanti atau naikkan --patience",
            "{url}: shows results of index {index}, which no signed totals cover yet; try again later or raise --patience"
        )))
    }

    /// After a successful round, saves the home page and each contest's top-region page (`Page::is_top`). Returns a
    /// notice for each site where one of these pages is stale. A page is stale if its log index is below
    /// `signed_before` and the log has newer entries for its region.
    fn keep_verified(
        &mut self,
        checks: &[SiteCheck<'_>],
        repeated: &PagesByUrl,
        signed_before: u64,
    ) -> Vec<Finding> {
        let mut notices = Vec::new();
        self.verified.clear();
        for SiteCheck { site, ballots, compared, .. } in checks {
            let repeated = repeated.get(site.name()).into_iter().flatten();
            let tops: Vec<_> = compared.iter().filter(|page| page.is_top).chain(repeated).cloned().collect();
            let is_stale = |page: &&Page| {
                page.index < signed_before && is_outdated(page, &ballots.catalog, &self.replay)
            };
            if let Some(Page { contest, index, .. }) = tops.iter().find(is_stale) {
                let text = text!(
                    "hasil {contest} benar untuk indeks {index}, tetapi log punya entri yang lebih baru",
                    "the results of {contest} are right for index {index}, but the log has newer entries"
                );
                notices.push(Finding::new(FindingKind::Stale, site.name(), text));
            }
            self.verified.extend(tops);
        }
        notices
    }

    /// Handles outdated pages, which are older than the recount. The recount cannot rewind, so it restarts if an
    /// outdated page has not been verified yet. A top page (`is_top`) always causes that restart. A randomly sampled
    /// page causes it only if `RESTART_PAUSE` has passed since the last restart.
    ///
    /// Without a restart, removes all outdated pages from `checks` and returns the top pages among them.
    fn prepare(&mut self, heads: &Heads<'_>, checks: &mut [SiteCheck<'_>]) -> PagesByUrl {
        let totals = &heads.best.totals.statement;
        if self.origin != totals.origin || self.replay.size() > totals.head.size {
            *self = Self { origin: totals.origin.clone(), ..Self::default() };
        }
        let is_due = self.restarted.is_none_or(|restarted| restarted.elapsed() >= RESTART_PAUSE);
        let needs_restart = |check: &SiteCheck<'_>| {
            let mut old = check
                .collection
                .pages
                .iter()
                .filter(|page| is_outdated(page, &check.ballots.catalog, &self.replay));
            old.any(|page| (page.is_top || is_due) && !self.verified.contains(page))
        };
        let mut repeated = PagesByUrl::new();
        if checks.iter().any(needs_restart) {
            (self.replay, self.restarted) = (Replay::default(), Some(Instant::now()));
            return repeated;
        }
        for SiteCheck { site, ballots, collection, findings, .. } in checks {
            let old =
                collection.pages.extract_if(.., |page| is_outdated(page, &ballots.catalog, &self.replay));
            let (tops, dropped): (Vec<_>, Vec<_>) = old.partition(|page| page.is_top);
            if let Some(path) = dropped.first().map(Page::path) {
                let text = text!(
                    "{path} sudah usang dan tidak dibandingkan",
                    "{path} is outdated and was not compared"
                );
                findings.notice(FindingKind::Stale, text);
            }
            repeated.extend((!tops.is_empty()).then(|| (site.name().to_owned(), tops)));
        }
        repeated
    }

    /// Recounts up to the signed totals. Each page is compared with the recount at that page's log index.
    async fn compare(&mut self, heads: &Heads<'_>, checks: &mut [SiteCheck<'_>]) -> Result<(), AuditError> {
        let totals = &heads.best.totals;
        let mut reached = |index, replay: &mut Replay| {
            for check in &mut *checks {
                check.reach(index, replay, &totals.statement);
            }
        };
        if let Err(error) = self.replay.advance(&heads.tiles, totals, &mut reached).await {
            if matches!(error, AuditError::Fault(_)) {
                *self = Self::default();
            }
            return Err(error);
        }
        for check in checks {
            check.finish(&mut self.replay, &totals.statement, &[]).await?;
        }
        Ok(())
    }
}

/// Fetches the pages of each URL, and drops the URLs that stop responding. Returns the fetch time, and a notice for
/// each dropped URL.
async fn collect(checks: &mut Vec<SiteCheck<'_>>) -> Result<(Instant, Vec<Finding>), AuditError> {
    let (count, mut unreachable) = (checks.len(), Vec::new());
    for mut check in std::mem::take(checks) {
        match check.collect(&indicatif::ProgressBar::hidden()).await {
            Ok(()) => checks.push(check),
            Err(AuditError::Incomplete(failure)) if unreachable.len() + 1 < count => {
                unreachable.push(Finding::new(
                    FindingKind::Unreachable,
                    check.site.name(),
                    failure.to_string(),
                ));
            }
            Err(error) => return Err(error),
        }
    }
    Ok((Instant::now(), unreachable))
}
