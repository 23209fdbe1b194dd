//! `rakit verify results`: recounts the forms in the log and compares the published totals with the recount.
//!
//! Invariant: the command succeeds only if it has compared every fetched page with the recount. The recount must also
//! match a signed checkpoint. The checkpoint is fetched after the pages, so that it can cover all entries that the
//! pages show.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use node_client::operator::block_on;
use node_client::output::{Output, progress};
use node_client::web::is_url;
use node_publish::depth::Depth;
use node_setup::failure::Failure;
use node_setup::text;
use node_verify::ballots::Ballots;
use node_verify::check::{NOT_COMPARED, RECHECK_PAUSE, SiteCheck};
use node_verify::compare::{is_outdated, region_logs};
use node_verify::finding::{AuditError, FindingKind};
use node_verify::kept::KeptCheckpoint;
use node_verify::pages::Page;
use node_verify::replay::Replay;
use node_verify::signed::{LogView, POLL_PAUSE, read_keys};
use node_verify::site::Site;
use node_verify::tiles::Tiles;
use node_verify::walk::Selection;
use tally::ids::{ContestId, hex};
use tally::region::Level;
use tokio::time::Instant;
use transparency::keys::KeyList;

use super::verdict::Report;

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    /// A directory of rakit publish, or the URL of the result site
    /// | Direktori hasil rakit publish, atau URL situs hasil
    #[arg(value_name = "DIR|URL")]
    source: String,
    /// Trusted key list; without it the results are not verified
    /// | Daftar kunci tepercaya; tanpa ini hasilnya tidak terbukti
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// A checkpoint that you saved earlier; the log must continue it, and later changes are listed
    /// | Checkpoint yang Anda simpan dulu; log harus melanjutkannya, dan perubahan sesudahnya disebutkan
    #[arg(long, value_name = "FILE")]
    checkpoint: Option<PathBuf>,
    /// Certificates of the authorities to trust (PEM); default: those of the system
    /// | Sertifikat otoritas yang dipercaya (PEM); tanpa ini otoritas sistem
    #[arg(long, value_name = "FILE")]
    ca: Option<PathBuf>,
    /// Deepest pages to compare, each with the totals of the level below; default: the deepest that the site has
    /// | Halaman terdalam yang dibandingkan, beserta total tingkat di bawahnya; tanpa ini yang terdalam di situs
    #[arg(long, value_name = "nation|province|regency|district|village", value_parser = Depth::parse)]
    depth: Option<Depth>,
    /// Seconds to wait for an answer, or for a checkpoint that covers the published totals
    /// | Detik menunggu jawaban, atau checkpoint yang mencakup total yang diumumkan
    #[arg(long, value_name = "S", default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    patience: u32,
    /// Exit with 3 instead of 5 without --keys, or if a part of the results was not compared
    /// | Keluar dengan 3, bukan 5, tanpa --keys atau bila sebagian hasil tidak dibandingkan
    #[arg(long)]
    strict: bool,
    /// A contest that is rightly retired or left out of its election's sums; may be repeated
    /// | Kontes yang memang ditutup atau tidak dijumlahkan dalam pemilunya; boleh diulang
    #[arg(long, value_name = "CONTEST", value_parser = parse_contest)]
    excluded: Vec<ContestId>,
}

fn parse_contest(text: &str) -> Result<ContestId, String> {
    ContestId::parse(text).ok_or_else(|| text!("tulis seperti pdpr-3201", "write it like pdpr-3201"))
}

async fn verified_view(site: &Site, keys: Option<&KeyList>) -> Result<LogView, AuditError> {
    LogView::read(site, |view| view.verify(keys.unwrap_or(&view.keys), site.name()).map(|()| view)).await
}

/// Checks the site once and fills in `report`. Returns `true` if a second check is needed to confirm the findings.
async fn recount(
    site: &Site,
    arguments: &Arguments,
    depth: Option<Level>,
    keys: Option<&KeyList>,
    report: &mut Report,
) -> Result<bool, AuditError> {
    *report = Report { trusted_keys: keys.is_some(), not_compared: &NOT_COMPARED, ..Report::default() };
    // Fail early if the site has no log, because fetching all pages is slow.
    let first = verified_view(site, keys).await?;
    let read =
        |path| KeptCheckpoint::read(path, keys.unwrap_or(&first.keys), &first.checkpoint.statement.origin);
    let kept = arguments.checkpoint.as_deref().map(read).transpose()?;
    let (mut ballots, mut replay) = (Ballots::default(), Replay::default());
    (replay.deadline, replay.kept) = (site.deadline(), kept);
    let mut check = SiteCheck::new(site, &mut ballots, Selection::DownTo(depth.unwrap_or(Level::Village)));
    let bar = progress(Some(0));
    check.collect(&bar).await?;
    bar.finish_and_clear();
    let newest = check.awaited_index().unwrap_or(0);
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
    let bar = progress(Some(statement.head.size)).with_message(text!("entri", "entries"));
    let mut reached = |index, replay: &mut Replay| {
        bar.set_position(replay.size());
        check.reach(index, replay, statement);
    };
    for checkpoint in view.in_order() {
        replay.advance(&tiles, checkpoint, &mut reached).await?;
    }
    bar.finish_and_clear();
    let changes = replay.kept.as_ref().map(|kept| kept.changes(site.name())).transpose()?;
    // An unknown entry may have changed a form.
    report.since_checkpoint = changes.filter(|_| replay.unknown_entry().is_none());
    check.finish(&mut replay, statement, &arguments.excluded).await?;
    add_notices(&mut check, &replay, depth);
    let needs_recheck = check.needs_recheck();
    record(check, &replay, report);
    Ok(needs_recheck)
}

/// Adds a notice if any page lacks log entries that it should include. Adds another notice if the site has no page at
/// the region level that `--depth` requests.
fn add_notices(check: &mut SiteCheck<'_>, replay: &Replay, depth: Option<Level>) {
    let is_stale = |page: &&Page| {
        let logs = region_logs(replay, &check.ballots.catalog, (page.contest, page.region));
        logs.iter().any(|log| log.due_index > page.index)
    };
    let stale: Vec<_> = check.compared.iter().filter(is_stale).collect();
    if let Some(page) = stale.iter().min_by_key(|page| page.region) {
        let (count, path, index) = (stale.len(), page.path(), page.index);
        let text = text!(
            "{count} halaman belum memuat entri log, misalnya {path}, yang menampilkan indeks {index}; ulangi nanti",
            "{count} pages lack entries of the log, such as {path}, which shows index {index}; try again later"
        );
        check.findings.notice(FindingKind::Stale, text);
    }
    if let Some(depth) = depth.filter(|depth| check.collection.depth < Some(*depth)).map(Level::name) {
        let text = text!("tidak ada halaman tingkat {depth}", "there is no page of level {depth}");
        check.findings.notice(FindingKind::Depth, text);
    }
}

fn record(check: SiteCheck<'_>, replay: &Replay, report: &mut Report) {
    report.sirekap_undecided = check.sirekap_undecided;
    let SiteCheck { ballots, collection, compared, findings, retired, excluded, .. } = check;
    let (catalog, json) = (&ballots.catalog, || compared.iter().filter(|page| page.is_json()));
    let published: BTreeSet<_> = json().map(|page| page.contest).collect();
    let in_election = |id: &_| catalog.election_of(id).is_some_and(|of| published.contains(&of.summary().id));
    let unpublished = replay.contests().filter(|id| !published.contains(id) && !in_election(id));
    report.unpublished = unpublished.map(|id| id.to_string()).collect();
    [report.retired, report.excluded] =
        [retired, excluded].map(|ids| ids.iter().map(ToString::to_string).collect());
    for contest in ballots.listed.values() {
        let marked = contest.options.iter().filter(|option| contest.disqualification(&option.id).is_some());
        report
            .disqualified
            .extend(marked.map(|option| format!("{}/{}", contest.id, option.id.escape_default())));
    }
    report.outdated = json().filter(|page| is_outdated(page, catalog, replay)).count();
    (report.forms, report.compared) = (replay.forms(), json().count());
    (report.html_pages, report.sirekap_files) = (compared.len() - report.compared, collection.sirekap_files);
    (report.depth, report.uncovered) = (collection.depth.map(Level::name), collection.pages.len());
    report.unknown_entry = replay.unknown_entry();
    report.unsettled = findings.unsettled_failure();
    (report.difference_count, report.differences) = (findings.difference_count, findings.differences);
    (report.faults, report.notices) = (findings.faults, findings.notices);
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
    let mut report = Report::default();
    let depth = arguments.depth.map(Depth::level);
    let checks = async {
        // Checking all pages can take hours. So in text mode, a first pass recounts the log, checks only the national
        // pages, and prints an interim result.
        if !output.json() && depth != Some(Level::Nation) {
            Box::pin(recount(&site, arguments, Some(Level::Nation), keys.as_ref(), &mut report)).await?;
            output.note(&report.first_lines());
        }
        if Box::pin(recount(&site, arguments, depth, keys.as_ref(), &mut report)).await? {
            tokio::time::sleep(RECHECK_PAUSE).await;
            Box::pin(recount(&site, arguments, depth, keys.as_ref(), &mut report)).await?;
        }
        Ok::<_, AuditError>(())
    };
    match block_on(async { Ok(checks.await) })? {
        Ok(()) => {
            let result = report.result(arguments.strict);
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
