//! Fetches one site's pages and finds missing ones. Each page is compared with the recount when the recount reaches the
//! page's log index.
//!
//! Invariant: the log decides what must exist. A contest with a form must be in the site's list of contests, or marked
//! as retired. A region with a form must have its pages, unless the site has no page at all at that region level or a
//! deeper one.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use indicatif::ProgressBar;
use node_setup::text;
use tally::contest::Contest;
use tally::election::{KINDS, Kind};
use tally::ids::ContestId;
use tally::region::RegionCode;
use transparency::checkpoint::Statement;

use super::ballots::{Ballots, CONTESTS, election_in};
use super::compare::{compare, is_outdated, region_logs};
use super::finding::{AuditError, FindingKind, Findings};
use super::pages::Page;
use super::replay::{RegionLog, Replay};
use super::sirekap;
use super::site::{Presence, Site};
use super::walk::{Collection, Reason, Selection, SirekapMismatch, Visits, Walk};

/// Pause before a live site is checked again. Caches keep a page for two seconds.
pub const RECHECK_PAUSE: Duration = Duration::from_secs(3);
/// The kinds of published data that are never compared with the log. Scripts read these names, and
/// `docs/using/verify.md` explains them.
pub const NOT_COMPARED: [&str; 10] = [
    "names",
    "parties",
    "register",
    "flags",
    "times",
    "other-pages",
    "exports",
    "scripts",
    "disqualifications",
    "count-kinds",
];

pub struct SiteCheck<'c> {
    pub(crate) site: &'c Site,
    pub ballots: &'c mut Ballots,
    selection: Selection<'c>,
    /// The fetched pages that are not yet compared with the recount, sorted by descending log index.
    pub collection: Collection,
    pub compared: Vec<Page>,
    pub findings: Findings,
    /// Contests that have forms and are retired, according to the site.
    pub retired: Vec<ContestId>,
    /// Contests that have forms and are of the same kind as an election, but are left out of that election's sums.
    pub excluded: Vec<ContestId>,
    /// Number of Sirekap files that differ from their region's page, but possibly only because a newer form arrived.
    pub sirekap_undecided: usize,
}

impl<'c> SiteCheck<'c> {
    pub fn new(site: &'c Site, ballots: &'c mut Ballots, selection: Selection<'c>) -> Self {
        let (collection, findings) = (Collection::default(), Findings::new(site.name()));
        let (compared, retired, excluded) = (Vec::new(), Vec::new(), Vec::new());
        Self {
            site,
            ballots,
            selection,
            collection,
            compared,
            findings,
            retired,
            excluded,
            sirekap_undecided: 0,
        }
    }

    fn walk(&mut self) -> Walk<'_> {
        let Self { site, ballots, selection, collection, findings, .. } = self;
        Walk { site, ballots, selection: *selection, collection, findings }
    }

    /// Fetches the site's list of contests and the result pages to check.
    pub async fn collect(&mut self, progress: &ProgressBar) -> Result<(), AuditError> {
        self.ballots.refresh(self.site).await?;
        let mut visits = Visits::default();
        let elections =
            KINDS.iter().filter_map(|kind| Some((ContestId::parse(kind.id)?, RegionCode::NATION)));
        let mut guesses = BTreeSet::new();
        for place in elections.chain(self.site.stored_pages()) {
            guesses.insert(place.0);
            visits.add(place, Reason::Guess);
        }
        for contest in guesses {
            self.ballots.describe(self.site, contest, Presence::Optional).await?;
        }
        let mut constituencies = self.ballots.constituencies();
        self.selection.select(&mut constituencies);
        for (places, reason) in [(constituencies, Reason::List), (self.ballots.headlines(), Reason::Top)] {
            for (contest, region) in places {
                visits.add((contest, RegionCode::NATION), Reason::List);
                visits.add((contest, region), reason);
            }
        }
        self.walk().home().await?;
        self.walk().run(visits, progress).await?;
        self.collection.pages.sort_by_key(|page| Reverse(page.index));
        self.read_labels().await
    }

    /// Fetches the short names that the collected HTML pages show.
    async fn read_labels(&mut self) -> Result<(), AuditError> {
        let html = self
            .collection
            .pages
            .iter()
            .filter(|page| matches!(page.content, super::pages::Content::Html { .. }));
        for contest in html.map(|page| page.contest).collect::<BTreeSet<_>>() {
            self.ballots.read_labels(self.site, contest).await?;
        }
        Ok(())
    }

    /// The highest log index of any fetched page that has not been compared with the recount yet.
    pub fn awaited_index(&self) -> Option<u64> {
        self.collection.pages.first().map(|page| page.index)
    }

    /// Compares each fetched page whose log index is at most `index` with the recount. `replay` must already include
    /// every entry up to `index`.
    pub fn reach(&mut self, index: u64, replay: &mut Replay, log: &Statement) {
        while let Some(page) = self.collection.pages.pop_if(|page| page.index <= index) {
            compare(&page, self.ballots, replay, log.is_rehearsal(), &mut self.findings);
            self.compared.push(page);
        }
    }

    /// Runs the final checks after the recount has reached the checkpoint `log`. A contest gets a notice if it is
    /// retired or left out of its election's sums, unless the user has listed it in `accepted`.
    pub async fn finish(
        &mut self,
        replay: &mut Replay,
        log: &Statement,
        accepted: &[ContestId],
    ) -> Result<(), AuditError> {
        if let Some(text) = replay.unknown_entry() {
            // The recount reaches no remaining page, and it does not know which pages must exist.
            self.collection.pages.clear();
            self.findings.notice(FindingKind::UnknownEntry, text);
        } else {
            self.check_completeness(replay, log, accepted).await?;
        }
        let findings = &mut self.findings;
        if findings.has_faults() && !findings.is_certain {
            if self.site.is_live() && self.ballots.refresh(self.site).await? {
                findings.unsettled =
                    Some(text!("{CONTESTS} baru saja berubah", "{CONTESTS} has just changed"));
            }
            findings.withdraw_if_unsettled();
        }
        Ok(())
    }

    /// Checks that the site has the contests and the pages that the log calls for.
    async fn check_completeness(
        &mut self,
        replay: &mut Replay,
        log: &Statement,
        accepted: &[ContestId],
    ) -> Result<(), AuditError> {
        let mut unlisted = logged(replay);
        unlisted.retain(|id| {
            !self.ballots.listed.contains_key(id) && self.ballots.catalog.election(id).is_none()
        });
        self.compare_unlisted(&unlisted, replay, log).await?;
        // A mirror may serve only the log, without any pages.
        if self.ballots.listed.is_empty() && self.compared.is_empty() {
            return Ok(());
        }
        for id in logged(replay) {
            // A directory of release 0.3.0 has no description of a retired contest.
            if accepted.contains(&id) && self.ballots.contest(id).is_none() {
                self.excluded.push(id);
            } else {
                self.check_contest(id, replay);
            }
        }
        for id in self.excluded.iter().filter(|id| !accepted.contains(id)) {
            let text = text!(
                "formulir {id} tidak ikut dijumlahkan dalam pemilunya; log tidak membuktikan alasannya, jadi tanyakan kepada penyelenggara",
                "the forms of {id} are not in the sums of its election; the log does not prove why, so ask the organiser"
            );
            self.findings.notice(FindingKind::Excluded, text);
        }
        for id in self.retired.iter().filter(|id| !accepted.contains(id) && !self.excluded.contains(id)) {
            let text = text!(
                "situs menyatakan {id} ditutup; log tidak membuktikannya, jadi tanyakan kepada penyelenggara",
                "the site calls {id} retired; the log does not prove that, so ask the organiser"
            );
            self.findings.notice(FindingKind::Excluded, text);
        }
        self.check_files(replay, log);
        Ok(())
    }

    /// Whether the site must be checked again to confirm the faults. A second check is needed if every fault could be
    /// due to a cache, a lagging node or an amended contest.
    pub fn needs_recheck(&self) -> bool {
        let findings = &self.findings;
        self.site.is_live() && !findings.is_certain && (findings.has_faults() || findings.unsettled.is_some())
    }

    /// Compares the pages of contests that are in the log but that the site does not list. Such a contest may be
    /// retired: it then accepts no new forms, but still has pages.
    async fn compare_unlisted(
        &mut self,
        contests: &[ContestId],
        replay: &mut Replay,
        log: &Statement,
    ) -> Result<(), AuditError> {
        let visited: BTreeSet<_> =
            self.compared.iter().chain(&self.collection.pages).map(|of| of.contest).collect();
        let mut visits = Visits::default();
        let presence = if self.ballots.listed.is_empty() { Presence::Optional } else { Presence::Expected };
        for id in contests {
            self.ballots.describe(self.site, *id, presence).await?;
            if !visited.contains(id) {
                visits.add((*id, RegionCode::NATION), Reason::Guess);
            }
        }
        self.walk().run(visits, &ProgressBar::hidden()).await?;
        self.read_labels().await?;
        let Self { collection: Collection { pages, .. }, ballots, findings, .. } = self;
        for page in pages.extract_if(.., |page| is_outdated(page, &ballots.catalog, replay)) {
            let path = page.path();
            findings.unsettled =
                Some(text!("{path} belum memuat entri terbaru", "{path} lacks the newest entries"));
        }
        pages.sort_by_key(|page| Reverse(page.index));
        self.reach(log.index, replay, log);
        Ok(())
    }

    /// Checks what the site says about a contest that has forms.
    fn check_contest(&mut self, id: ContestId, replay: &Replay) {
        let (catalog, findings) = (&self.ballots.catalog, &mut self.findings);
        // Skip a retired contest whose identifier an election has reused: its URLs serve the election's pages.
        if catalog.election(&id).is_some() {
            self.excluded.push(id);
            return;
        }
        let Some(contest) = self.ballots.contest(id) else {
            let text = text!(
                "{id} punya formulir dalam log, tetapi tidak terdaftar dan tidak dinyatakan ditutup",
                "{id} has forms in the log, but is neither listed nor described as retired"
            );
            findings.fault(CONTESTS, (FindingKind::Missing, text));
            return;
        };
        if contest.status.retired {
            self.retired.push(id);
        } else if !self.ballots.listed.contains_key(&id) {
            findings.unsettled =
                Some(text!("{CONTESTS} belum memuat {id}", "{CONTESTS} does not list {id} yet"));
        }
        let is_held = |kind: &&Kind| catalog.elections().any(|election| election.kind() == *kind);
        if !fits_log(contest, replay)
            || election_in(id).filter(is_held).is_some_and(|kind| kind.id != contest.kind)
        {
            let text = text!(
                "pilihan, wilayah, atau jenis {id} tidak cocok dengan log",
                "the options, the regions or the kind of {id} do not match the log"
            );
            findings.fault(CONTESTS, (FindingKind::Ambiguous, text));
        }
        if Kind::of(&contest.kind).as_ref().is_some_and(is_held) && catalog.election_of(&id).is_none() {
            self.excluded.push(id);
        }
    }

    /// Reports missing pages of regions that have forms. Also reports Sirekap files that do not match the recount,
    /// unless a newer log entry could explain the difference.
    fn check_files(&mut self, replay: &Replay, log: &Statement) {
        let Collection { absent, depth, sirekap_mismatches, .. } = &self.collection;
        let logs = |place| region_logs(replay, &self.ballots.catalog, place);
        for (place, path) in absent {
            if Some(place.1.level()) <= *depth && logs(*place).iter().any(|region| region.forms > 0) {
                let text = text!(
                    "tidak ada, padahal wilayahnya punya formulir",
                    "it is missing, but its region has forms"
                );
                self.findings.fault(path, (FindingKind::Missing, text));
            }
        }
        for SirekapMismatch { place, index, mismatch } in sirekap_mismatches {
            let has_moved = |region: &RegionLog| region.index > *index || region.at > replay.deadline;
            if *index > log.index || logs(*place).iter().any(has_moved) {
                self.sirekap_undecided += 1;
                continue;
            }
            let (path, text) = (sirekap::path(place.0, place.1), &mismatch.text);
            if mismatch.is_older {
                self.findings.notice(FindingKind::Stale, format!("{path}: {text}"));
            } else {
                self.findings.fault(&path, (FindingKind::Total, text.clone()));
            }
        }
    }
}

/// The contests that have a form.
fn logged(replay: &Replay) -> Vec<ContestId> {
    replay.contests().filter(|id| replay.region(*id, RegionCode::NATION).forms > 0).collect()
}

/// Whether the site's description of a contest matches the log: the same options, and no form outside its regions.
fn fits_log(contest: &Contest, replay: &Replay) -> bool {
    let forms = |region| replay.region(contest.id, region).forms;
    contest.options.iter().map(|option| &option.id).eq(replay.options(contest.id))
        && contest.areas().into_iter().map(forms).sum::<u64>() == forms(RegionCode::NATION)
}
