//! `rakit verify results`: recounts the log's forms and compares the published totals.
//!
//! Invariant: it succeeds only if every page that it fetched was compared with a recount that matches a signed
//! checkpoint. Pages are fetched first, so that the checkpoint can cover them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;
use tally::ids::hex;
use tokio::time::Instant;
use transparency::keys::KeyList;

use crate::audit::ballots::Ballots;
use crate::audit::compare::{Comparison, Difference, is_outdated};
use crate::audit::finding::{AuditError, Finding};
use crate::audit::pages::{self, Selection};
use crate::audit::replay::Replay;
use crate::audit::signed::{LogView, POLL_PAUSE, read_keys};
use crate::audit::site::{Site, is_url};
use crate::audit::tiles::Tiles;
use crate::operator::block_on;
use crate::output::{Output, progress};
use crate::publish::depth::Depth;

/// Differences that the text lists.
const LINES_MAX: usize = 200;

/// Arguments of `rakit verify results`.
#[derive(Debug, Args)]
pub(super) struct Arguments {
    /// A directory of rakit publish, or the URL of the result site
    #[arg(value_name = "DIR|URL")]
    source: String,
    /// Trusted key list; default: the site's own
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// Certificates of the authorities to trust (PEM); default: those of the system
    #[arg(long, value_name = "FILE")]
    ca: Option<PathBuf>,
    /// Deepest pages to compare; each page also has the totals of the level below
    #[arg(
        long,
        value_name = "nation|province|regency|district|village",
        default_value = "village",
        value_parser = Depth::parse,
    )]
    depth: Depth,
    /// Seconds to wait for an answer, or for a checkpoint that covers the published totals
    #[arg(long, value_name = "S", default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    patience: u32,
}

#[derive(Default, Serialize)]
struct Report {
    verified: bool,
    /// Whether the signatures were checked against `--keys`.
    trusted_keys: bool,
    /// The SHA-256 of the served key list.
    keys: String,
    origin: String,
    rehearsal: bool,
    size: u64,
    index: u64,
    time: String,
    forms: usize,
    /// Pages that were compared.
    compared: usize,
    /// Of these, pages of a region that has later entries.
    outdated: usize,
    /// Pages of a log index beyond the checkpoint.
    uncovered: usize,
    /// Contests in the log without any compared page.
    unpublished: Vec<String>,
    difference_count: u64,
    differences: Vec<Difference>,
    faults: Vec<Finding>,
}

impl Report {
    fn text(&self) -> String {
        let Self { origin, size, time, forms, compared, outdated, keys, difference_count, .. } = self;
        let mut lines = vec![text!(
            "log {origin}: {size} entri sampai {time}; {forms} formulir dihitung ulang; akar, ubin, dan total bertanda tangan cocok",
            "log {origin}: {size} entries up to {time}; {forms} forms recounted; root, tiles and signed totals match"
        )];
        lines.push(if self.trusted_keys {
            text!("ditandatangani mayoritas kunci dari --keys", "signed by a majority of the keys of --keys")
        } else {
            text!(
                "tanda tangan hanya diperiksa dengan daftar kunci situs itu sendiri (SHA-256 {keys}); berikan daftar tepercaya dengan --keys",
                "signatures were checked only against the site's own key list (SHA-256 {keys}); pass a trusted one with --keys"
            )
        });
        if self.rehearsal {
            lines.push(text!("GLADI: ini bukan penghitungan resmi", "REHEARSAL: this is not the real count"));
        }
        lines.extend(self.differences.iter().take(LINES_MAX).map(Difference::line));
        if self.differences.len() > LINES_MAX {
            lines.push(text!("--json memuat selisih lainnya", "--json lists more differences"));
        }
        lines.push(text!(
            "{compared} halaman hasil dibandingkan, masing-masing pada indeks lognya: {difference_count} selisih",
            "{compared} pages of results compared, each at its own log index: {difference_count} differences"
        ));
        if *outdated > 0 {
            lines.push(text!(
                "{outdated} di antaranya belum memuat entri terbaru wilayahnya",
                "{outdated} of them do not include the newest entries of their region"
            ));
        }
        if !self.unpublished.is_empty() {
            let contests = self.unpublished.join(", ");
            lines.push(text!(
                "tidak ada halaman yang dibandingkan untuk: {contests}",
                "no page was compared for: {contests}"
            ));
        }
        lines.join("\n")
    }

    fn result(&self) -> Result<(), Failure> {
        let Self { difference_count, uncovered, .. } = self;
        if *difference_count > 0 {
            return Err(Failure::unhealthy(text!(
                "{difference_count} angka yang diumumkan berbeda dari hitung ulang",
                "{difference_count} published numbers differ from the recount"
            )));
        }
        if *uncovered > 0 {
            return Err(Failure::unavailable(text!(
                "{uncovered} halaman lebih baru daripada checkpoint dan belum diperiksa; ulangi nanti",
                "{uncovered} pages are newer than the checkpoint and were not checked; try again later"
            )));
        }
        if self.compared == 0 && self.forms > 0 {
            return Err(Failure::unavailable(text!(
                "tidak ada halaman hasil di /api/v1/results, jadi tidak ada total yang dibandingkan",
                "there is no page of results below /api/v1/results, so no total was compared"
            )));
        }
        Ok(())
    }
}

async fn verified_view(site: &Site, keys: Option<&KeyList>) -> Result<LogView, AuditError> {
    LogView::read(site, |view| view.verify(keys.unwrap_or(&view.keys), site.name()).map(|()| view)).await
}

async fn recount(
    site: &Site,
    arguments: &Arguments,
    keys: Option<&KeyList>,
    report: &mut Report,
) -> Result<(), AuditError> {
    // Fails before the long walk if the site has no log.
    verified_view(site, keys).await?;
    let mut ballots = Ballots::default();
    ballots.refresh(site).await?;
    let bar = progress(None).with_message(text!("halaman", "pages"));
    let selection = Selection::DownTo(arguments.depth.level());
    let pages = pages::collect((0, site), &ballots, selection, || bar.inc(1)).await?;
    bar.finish_and_clear();
    let newest = pages.iter().map(|page| page.index).max().unwrap_or(0);
    let (mut view, began) = (verified_view(site, keys).await?, Instant::now());
    while site.is_live() && view.newest().statement.index < newest && began.elapsed() < arguments.patience() {
        tokio::time::sleep(POLL_PAUSE).await;
        view = verified_view(site, keys).await?;
    }
    let statement = &view.newest().statement;
    (report.origin, report.time) = (statement.origin.clone(), view.newest().time());
    (report.size, report.index) = (statement.head.size, statement.index);
    (report.keys, report.rehearsal) = (hex(&view.keys.hash()), statement.is_rehearsal());
    let tiles = Tiles::open(site, statement.head).await?;
    let (mut replay, mut comparison) = (Replay::default(), Comparison::new(pages, vec![&ballots.catalog]));
    let bar = progress(Some(statement.head.size)).with_message(text!("entri", "entries"));
    let mut reached = |index, replay: &mut Replay| {
        bar.set_position(replay.size());
        comparison.reach(index, replay);
    };
    for checkpoint in view.in_order() {
        replay.advance(&tiles, checkpoint, &mut reached).await?;
    }
    bar.finish_and_clear();
    let (compared, catalog) = (&comparison.compared, &ballots.catalog);
    let published: BTreeSet<_> = compared.iter().map(|page| page.contest).collect();
    let in_election = |id: &_| catalog.election_of(id).is_some_and(|of| published.contains(&of.summary().id));
    let unpublished = replay.contests().filter(|id| !published.contains(id) && !in_election(id));
    report.unpublished = unpublished.map(|id| id.to_string()).collect();
    report.outdated = compared.iter().filter(|page| is_outdated(page, catalog, &replay)).count();
    (report.forms, report.compared) = (replay.forms(), compared.len());
    report.uncovered = comparison.waiting().len();
    (report.difference_count, report.differences) = (comparison.difference_count, comparison.differences);
    Ok(())
}

impl Arguments {
    fn patience(&self) -> Duration {
        Duration::from_secs(self.patience.into())
    }
}

pub(super) fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let source = &arguments.source;
    let site = if is_url(source) {
        Site::at(source, arguments.ca.as_deref(), arguments.patience())?
    } else {
        Site::directory(Path::new(source))?
    };
    let keys = arguments.keys.as_deref().map(read_keys).transpose()?;
    let mut report = Report { trusted_keys: keys.is_some(), ..Report::default() };
    match block_on(async { Ok(Box::pin(recount(&site, arguments, keys.as_ref(), &mut report)).await) })? {
        Ok(()) => {
            let result = report.result();
            report.verified = result.is_ok();
            output.answer(&report, || report.text());
            result
        }
        Err(AuditError::Fault(finding)) => {
            let failure = Failure::unhealthy(finding.line());
            report.faults.push(finding);
            output.answer(&report, || text!("hasil TIDAK terbukti", "the results are NOT verified"));
            Err(failure)
        }
        Err(AuditError::Incomplete(failure)) => Err(failure),
    }
}
