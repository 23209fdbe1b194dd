//! One publishing round: walks the regions until all pages are consistent, then publishes the changes.
//!
//! Invariant: a failed round leaves the current version unchanged, and the next round checks every page. A round
//! without changes writes nothing.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use api_contract::dto::results::{ResultChild, ResultsPage};
use api_contract::dto::status::Status;
use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;
use tally::region::RegionCode;
use tokio::time::Instant;

use super::SiteFiles;
use super::address::SitePath;
use super::ancestry::Ancestry;
use super::backlog::Backlog;
use super::basis::{self, Basis};
use super::contests::{CONTESTS, ContestList};
use super::depth::Depth;
use super::directory::Directory;
use super::draft::{Base, Draft, ResponseMetadata};
use super::links::{Links, Scope};
use super::log::LogCopy;
use super::manifest::{ContestState, Entry, State};
use super::media::Media;
use super::origin::Origin;
use super::source::Source;
use super::variants::Content;
use super::walk::{InconsistentRegions, Page, Plan, SiteContest, Walk, fetch_pages};

/// Maximum number of walks (passes over the site's pages) per round. A later walk fetches only pages that changed
/// during the previous one. If pages are still inconsistent at the end, the version is published with `whole: false`.
const WALKS_MAX: usize = 6;
/// Pause between two walks over the regions. Nodes refresh their pages at this interval.
const WALK_PAUSE: Duration = Duration::from_millis(250);
/// Pages that every site has.
const FIXED: [&str; 4] = ["/tentang", "/periksa", "/docs", "/openapi.json"];
/// Paths of the Sirekap lists that are not specific to a region.
const SIREKAP_LISTS: [&str; 2] = ["/pemilu/partai.json", "/wilayah/pemilu/pdpr/dapil_dpr.json"];
/// The page that file servers show for a 404.
const MISSING_PAGE: &str = "/404.html";

#[derive(Clone, Debug, Serialize)]
pub struct Report {
    pub dir: PathBuf,
    pub version: u64,
    /// Whether this round created the version. False if nothing changed.
    pub published: bool,
    /// The current version includes all changes up to this log index.
    pub index: u64,
    /// The leader's timestamp on the newest form in this version.
    pub at: Option<String>,
    /// Whether the version's pages are consistent with each other.
    pub whole: bool,
    pub depth: Depth,
    pub links: Links,
    /// Number of pages and files, without compressed variants.
    pub files: usize,
    /// Total bytes of the pages and files, including compressed variants.
    pub bytes: u64,
    /// Files written in this round. The others are linked from the previous version.
    pub written: usize,
    /// Number of attachments and downloads still missing or outdated. An outdated file keeps its previous copy.
    pub missing: usize,
    /// The last error from fetching a missing file.
    #[serde(skip)]
    pub why_missing: String,
    pub removed: Vec<String>,
    /// Number of files that this round uploaded to the bucket. `None` if the round changed no bucket.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uploaded: Option<usize>,
}

/// State carried from one round to the next.
#[derive(Default)]
struct Memory {
    /// Time of the last full check, which is a round that requests every page.
    full_check_at: Option<Instant>,
    releases: BTreeSet<String>,
    master_data_index: Option<u64>,
    unsettled: InconsistentRegions,
}

/// Publishes the site into one directory, round by round.
pub struct Publication {
    directory: Directory,
    source: Source,
    plan: Plan,
    site: SiteFiles,
    base: Option<Base>,
    memory: Memory,
    backlog: Backlog,
    contests: Option<ContestList>,
    /// The cluster that the operator has allowed to be replaced, by the first version only.
    take_over: Option<String>,
}

struct RoundInputs {
    status: Status,
    contests: ContestList,
    /// The releases that the nodes run.
    releases: BTreeSet<String>,
    floor: u64,
}

impl Publication {
    /// Opens and locks the publishing directory.
    pub fn open(root: &Path, source: Source, plan: Plan, site: SiteFiles) -> Result<Self, Failure> {
        let directory = Directory::open(root)?;
        let base = Base::load(&directory)?;
        Ok(Self {
            directory,
            source,
            plan,
            site,
            base,
            memory: Memory::default(),
            backlog: Backlog::default(),
            contests: None,
            take_over: None,
        })
    }

    /// Allows replacing the site of this cluster, although the nodes do not continue it.
    #[must_use]
    pub fn taking_over(self, take_over: Option<String>) -> Self {
        Self { take_over, ..self }
    }

    pub const fn current(&self) -> Option<&Base> {
        self.base.as_ref()
    }

    pub async fn round(&mut self) -> Result<Report, Failure> {
        let done = self.attempt(true).await;
        if done.is_err() {
            self.memory.full_check_at = None;
            // Remove the unfinished version. A failure is harmless: the next round tries again before it starts.
            drop(self.directory.discard());
        }
        done
    }

    /// Runs one round. If the list of contests changes during the round, the pages would contradict that list. In that
    /// case the round restarts once, provided that `may_repeat` is set.
    async fn attempt(&mut self, may_repeat: bool) -> Result<Report, Failure> {
        let now = Instant::now();
        let begin = self.begin().await?;
        let scope = self.adapt_plan(&begin).await?;
        let basis = Basis::of(&self.plan, &begin.releases, begin.status.master_data_index);
        self.recall_earlier_run(&begin, basis.as_ref()).await?;
        let is_full_check = self.checks_everything(&begin);
        let mut unsettled = if is_full_check {
            InconsistentRegions::new()
        } else {
            std::mem::take(&mut self.memory.unsettled)
        };
        let mut draft = Draft::new(&self.directory, self.base.as_ref(), !is_full_check)?;
        draft.scope = scope;
        self.fixed(&mut draft, &begin).await?;
        if is_full_check {
            // This round visits all forms and collects their attachments again.
            self.backlog.attachments.clear();
            super::organiser::fetch(&self.source, &mut draft, &begin.contests.held, begin.floor).await?;
        }
        for number in 0..WALKS_MAX {
            if number > 0 {
                tokio::time::sleep(WALK_PAUSE).await;
            }
            for held in begin.contests.held.iter() {
                let mut walk = Walk {
                    source: &self.source,
                    draft: &mut draft,
                    plan: &self.plan,
                    contests: &begin.contests.held,
                    unsettled: &mut unsettled,
                    attachments: &mut self.backlog.attachments,
                    floor: begin.floor,
                    is_full_check: is_full_check && number == 0,
                };
                walk.contest(*held).await?;
            }
            if unsettled.is_empty() {
                break;
            }
        }
        if may_repeat && !draft.unchanged() {
            let list =
                ContestList::read(&self.source, begin.contests.metadata.index, Some(&begin.contests)).await?;
            if self.contests.insert(list).content.plain != begin.contests.content.plain {
                drop(draft);
                return Box::pin(self.attempt(false)).await;
            }
        }
        self.backlog.fetch(&self.source, &mut draft, &self.plan, is_full_check).await?;
        let is_last = self.plan.files_max.is_none();
        LogCopy { site: &self.source.log, is_last }.write(&mut draft).await?;
        begin.contests.describe_unlisted(&self.source, &mut draft).await?;
        stand_ins(&mut draft, &begin, self.site)?;
        let state = self.state(&draft, &begin, &unsettled);
        let (base, report) = finish(&self.directory, draft, state, self.base.as_ref())?;
        (self.base, self.take_over) = (Some(base), None);
        let full_check_at = if is_full_check { Some(now) } else { self.memory.full_check_at };
        let (releases, master_data_index) = (begin.releases, begin.status.master_data_index);
        self.memory = Memory { full_check_at, releases, master_data_index, unsettled };
        let removed = self.directory.prune(self.plan.keep)?;
        let (missing, why) = self.backlog.missing();
        if let Some(basis) = basis.filter(|_| is_full_check && missing == 0) {
            basis.record(&self.directory, report.version);
        }
        Ok(Report { missing, why_missing: why.to_owned(), removed, ..report })
    }

    /// Reads the cluster's status and contests from a node that is not behind the published version.
    async fn begin(&mut self) -> Result<RoundInputs, Failure> {
        let status = self.source.status().await?;
        if status.private {
            return Err(Failure::precondition(text!(
                "hitungan ini belum dibuka; jalankan `rakit count open` dahulu",
                "this count is private; run `rakit count open` first"
            )));
        }
        let origin =
            Origin { cluster: &status.cluster, epoch: status.epoch, history: status.history.as_deref() };
        let ancestry = match self.base.as_ref().filter(|base| base.manifest.state.origin().is_same(origin)) {
            Some(base) => Ancestry::of(&self.source, base).await?,
            None => Ancestry::Continues,
        };
        ancestry.check(self.directory.root().display(), origin.name(), self.take_over.as_deref())?;
        let is_same_history =
            |shown: &State| ancestry == Ancestry::Continues && shown.origin().is_same(origin);
        if let Some(base) = self.base.as_mut().filter(|base| !is_same_history(&base.manifest.state)) {
            let root = self.directory.root().display();
            base.manifest.state.origin().check_succession(origin, root, self.take_over.as_deref())?;
            // Any old file may show forms that a restore or recovery lost, so none may serve as a fallback. Only
            // attachments are reused: they are named by their content, and published only if a form names them.
            base.manifest.entries.retain(|path, _| path.is_attachment());
            self.backlog = Backlog::default();
            self.contests = None;
        }
        // Log indexes from different epochs are not comparable, and the old ones may be higher.
        let shown =
            self.base.as_ref().map(|base| &base.manifest.state).filter(|shown| is_same_history(shown));
        let floor = shown.into_iter().flat_map(|shown| &shown.contests).map(|contest| contest.index).max();
        let floor = floor.max(status.master_data_index).unwrap_or(0);
        let releases: BTreeSet<_> = status.nodes.iter().filter_map(|node| node.release.clone()).collect();
        // Reread the contest list after a node upgrade, because a new release can add elections without changing any
        // contest.
        let upgraded = releases != self.memory.releases;
        let contests =
            ContestList::read(&self.source, floor, self.contests.as_ref().filter(|_| !upgraded)).await?;
        self.contests = Some(contests.clone());
        Ok(RoundInputs { status, contests, releases, floor })
    }

    /// Chooses the round's depth, and returns the paths that its pages may link to. `None` for all.
    async fn adapt_plan(&mut self, begin: &RoundInputs) -> Result<Option<Arc<Scope>>, Failure> {
        if self.plan.is_depth_by_size {
            let depth = Depth::for_forms(begin.contests.forms(&self.source).await?);
            // A site with nodes behind it has no need to grow deeper, and its operator has sized it.
            let former = self.base.as_ref().map(|base| &base.manifest.state);
            let former = former.filter(|state| state.links() == Links::All);
            self.plan.depth = former.map_or(depth, |state| depth.min(state.depth));
        }
        let former = self.base.as_ref().map_or(Links::Published, |base| base.manifest.state.links());
        let scope = (*self.plan.links.get_or_insert(former) == Links::Published).then(|| {
            let Plan { depth, downloads, attachments, .. } = self.plan;
            let held = &begin.contests.held;
            let has_home = begin.contests.home().is_none_or(|first| first.region.level() <= depth.level());
            let stand_ins = (self.site.stand_ins)(&[]).into_iter().map(|(path, _)| path);
            let fixed = FIXED.into_iter().chain([CONTESTS]).chain(has_home.then_some("/")).chain(stand_ins);
            let contests = held.iter().map(|held| (held.contest, held.seats_level())).collect();
            Arc::new(Scope { depth, downloads, attachments, contests, fixed: fixed.collect() })
        });
        let digest = scope.as_deref().map(Scope::digest);
        if let Some(base) = self.base.as_mut().filter(|base| base.manifest.state.link_scope != digest) {
            // A page that is unchanged on the nodes needs other links, so its copy must not be revalidated.
            for (_, entry) in base.manifest.entries.iter_mut().filter(|(path, _)| path.media() == Media::Html)
            {
                entry.etag = None;
            }
            self.memory.full_check_at = None;
        }
        Ok(scope)
    }

    /// In the first round, takes over an earlier run's full check if nothing has changed since.
    async fn recall_earlier_run(
        &mut self,
        begin: &RoundInputs,
        basis: Option<&Basis>,
    ) -> Result<(), Failure> {
        let basis = basis.filter(|_| self.memory.full_check_at.is_none());
        let full_check_at = basis.and_then(|basis| basis.checked_at(&self.directory));
        // A page of an earlier index may not show the latest form yet.
        let floor = begin.floor.max(begin.status.index);
        if let Some(base) = self.base.as_ref().filter(|_| full_check_at.is_some())
            && basis::is_unchanged(base, &self.source, (&begin.contests.held, &FIXED), floor).await?
        {
            let (releases, master_data_index) = (begin.releases.clone(), begin.status.master_data_index);
            self.memory = Memory { full_check_at, releases, master_data_index, ..Memory::default() };
        }
        Ok(())
    }

    /// Whether this round must request every page. True without an earlier full check, and periodically. Also true
    /// after names, templates or the staleness notice change, because they alter pages without raising any region's
    /// change count. A new epoch has dropped the list of contests, which has the same effect.
    fn checks_everything(&self, begin: &RoundInputs) -> bool {
        let Some((base, full_check_at)) = self.base.as_ref().zip(self.memory.full_check_at) else {
            return true;
        };
        let entries = &base.manifest.entries;
        let contests = SitePath::parse(CONTESTS).and_then(|path| entries.get(&path));
        full_check_at.elapsed() >= self.plan.recheck
            || begin.releases != self.memory.releases
            || begin.status.master_data_index != self.memory.master_data_index
            || contests.is_none_or(|known| known.etag != begin.contests.metadata.etag)
            || entries.values().any(|entry| entry.late)
    }

    /// Fetches the pages that do not depend on forms.
    async fn fixed(&self, draft: &mut Draft<'_>, begin: &RoundInputs) -> Result<(), Failure> {
        let home = begin.contests.home().is_none().then_some("/");
        let elections = self.plan.sirekap && begin.contests.held.iter().any(|held| held.election);
        let lists = SIREKAP_LISTS.into_iter().filter(|_| elections);
        let paths = FIXED
            .into_iter()
            .chain((self.site.asset_paths)())
            .chain(home)
            .chain(lists)
            .filter_map(SitePath::parse);
        let missing = paths.filter(|path| !draft.entries().contains_key(path));
        let pages = missing.map(|path| Page::new(draft, path)).collect();
        for answer in fetch_pages(&self.source, pages, begin.floor).await? {
            answer.store(draft)?;
        }
        if let Some(path) = SitePath::parse(CONTESTS) {
            draft.put(&path, &begin.contests.content, &begin.contests.metadata)?;
        }
        Ok(())
    }

    /// Builds the manifest's `State` from the draft: the log index, the time, and whether the pages are consistent.
    /// Each is given overall and per contest.
    fn state(&self, draft: &Draft<'_>, begin: &RoundInputs, unsettled: &InconsistentRegions) -> State {
        let mut newest = (0, None);
        let mut contests = Vec::new();
        for SiteContest { contest, .. } in begin.contests.held.iter() {
            let path = SitePath::results(*contest, RegionCode::NATION);
            let Some(Entry { index, results: Some(shown), .. }) = draft.entries().get(&path) else {
                continue;
            };
            let at = draft.body(&path).and_then(|body| serde_json::from_slice::<ResultsPage>(&body).ok());
            let at = at.and_then(|page| page.as_of.at);
            if shown.changed >= newest.0 {
                newest = (shown.changed, at.clone());
            }
            contests.push(ContestState {
                contest: contest.to_string(),
                index: *index,
                at,
                version: shown.version,
                whole: !unsettled.iter().any(|(other, _)| other == contest),
            });
        }
        let index = contests.iter().map(|contest| contest.index).min();
        State {
            cluster: begin.status.cluster.clone(),
            epoch: begin.status.epoch,
            history: begin.status.history.clone(),
            index: index.unwrap_or(begin.contests.metadata.index),
            at: newest.1,
            whole: contests.iter().all(|contest| contest.whole),
            depth: self.plan.depth,
            sirekap: self.plan.sirekap,
            link_scope: draft.scope.as_deref().map(Scope::digest),
            contests,
        }
    }
}

/// Publishes the draft, or discards it if nothing changed.
fn finish(
    directory: &Directory,
    draft: Draft<'_>,
    state: State,
    base: Option<&Base>,
) -> Result<(Base, Report), Failure> {
    let written = draft.fresh();
    let is_alike = |former: &State| former.whole == state.whole && former.link_scope == state.link_scope;
    let unchanged = base.filter(|base| draft.unchanged() && is_alike(&base.manifest.state));
    let (number, base) = match unchanged {
        Some(base) => {
            // Nothing changed, so discard the draft's folder. It may hold downloaded copies of unchanged files.
            directory.discard()?;
            let mut base = base.clone();
            base.manifest.entries = draft.into_entries();
            base.manifest.state = state;
            (directory.current()?.unwrap_or(0), base)
        }
        None => draft.finish(state)?,
    };
    let entries = &base.manifest.entries;
    let report = Report {
        dir: directory.root().to_owned(),
        version: number,
        published: unchanged.is_none(),
        index: base.manifest.state.index,
        at: base.manifest.state.at.clone(),
        whole: base.manifest.state.whole,
        depth: base.manifest.state.depth,
        links: base.manifest.state.links(),
        files: entries.len(),
        bytes: entries.values().flat_map(Entry::sizes).fold(0, u64::saturating_add),
        written,
        missing: 0,
        why_missing: String::new(),
        removed: Vec::new(),
        uploaded: None,
    };
    Ok((base, report))
}

/// Writes placeholders for the pages that only nodes can serve, and the 404 page.
fn stand_ins(draft: &mut Draft<'_>, begin: &RoundInputs, site: SiteFiles) -> Result<(), Failure> {
    let mut links = Vec::new();
    if let Some(SiteContest { contest, region, .. }) = begin.contests.held.first() {
        let body = draft.body(&SitePath::results(*contest, *region)).unwrap_or_default();
        let page = serde_json::from_slice::<ResultsPage>(&body).ok();
        for child in page.iter().flat_map(|page| &page.children) {
            let ResultChild::Region(line) = child else { continue };
            let address = RegionCode::parse(&line.code).map(|code| SitePath::page(*contest, code));
            let address = address.filter(|address| draft.entries().contains_key(address));
            links.extend(address.map(|address| (address.to_string(), line.name.clone())));
        }
    }
    let metadata = ResponseMetadata { index: begin.contests.metadata.index, late: false, etag: None };
    for (path, body) in (site.stand_ins)(&links).into_iter().chain([(MISSING_PAGE, (site.not_found)())]) {
        if let Some(path) = SitePath::parse(path) {
            draft.put(&path, &Content::pack(body), &metadata)?;
        }
    }
    Ok(())
}
