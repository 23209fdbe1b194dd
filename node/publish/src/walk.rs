//! The state of one walk over the site, and the fetching of single pages.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use node_setup::failure::Failure;
use node_setup::text;
use tally::election::Kind;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};

use super::address::SitePath;
use super::depth::Depth;
use super::draft::{Draft, ResponseMetadata};
use super::links::{Links, Scope};
use super::media::Media;
use super::source::Source;
use super::variants::Content;

#[derive(Clone, Copy, Debug)]
pub struct Plan {
    pub depth: Depth,
    /// Whether each round chooses `depth` from the size of the count.
    pub is_depth_by_size: bool,
    /// `None` continues as the directory's current version does. A new directory gets [`Links::Published`].
    pub links: Option<Links>,
    pub sirekap: bool,
    /// Whether to publish the attachments of the published forms.
    pub attachments: bool,
    /// The deepest region level for which download files are published.
    pub downloads: Option<Level>,
    pub keep: usize,
    /// Concurrent page requests.
    pub in_flight: usize,
    /// Every page is requested again at this interval, even if its region reports no change.
    pub recheck: Duration,
    /// How long a round may spend fetching attachments and downloads before it publishes its pages. `None` (no limit)
    /// if this is the last round.
    pub files_max: Option<Duration>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct SiteContest {
    pub(super) contest: ContestId,
    /// The smallest region that contains the contest.
    pub(super) region: RegionCode,
    /// Whether this entry is a whole election rather than one contest. An election has only sums; the forms belong to
    /// its contests.
    pub(super) election: bool,
    /// The kind of this election, or of the election that this contest belongs to.
    pub(super) kind: Option<&'static Kind>,
    /// A closed contest has no files in Sirekap's format, and is never the one that the home page shows.
    pub(super) is_closed: bool,
}

impl SiteContest {
    /// The lowest level that may have a seat estimate. `None` unless this is an election with seats.
    pub(super) fn seats_level(&self) -> Option<Level> {
        let kind = self.kind.filter(|_| self.election)?;
        kind.council.or((kind.id == "pdpd").then_some(Level::Province))
    }

    /// The constituency's code: `3201` for the contest `pdpr-3201`, and `3201-psu` for `pdpr-3201-psu`. `None` for an
    /// identifier with another pattern, which Sirekap's files cannot express.
    fn code(&self) -> Option<&str> {
        let code = self.contest.as_str().strip_prefix(self.kind?.id)?.strip_prefix('-')?;
        let digits = code.split('-').next()?;
        digits.parse::<u64>().is_ok_and(|number| number.to_string() == digits).then_some(code)
    }

    pub(super) fn sirekap_candidates(&self, region: RegionCode) -> Option<SitePath> {
        let list = if self.kind?.council.is_some() { "partai" } else { "dpd" };
        self.code()
            .filter(|_| region == RegionCode::NATION)
            .map(|code| SitePath::sirekap_candidates(list, code))
    }

    /// The path of the Sirekap file that lists a council's vote totals by constituency. The file changes whenever the
    /// totals of `region` change. Returns `None` if this election is not for a council at the level of `region`.
    pub(super) fn sirekap_council(&self, region: RegionCode) -> Option<SitePath> {
        let kind = self.kind.filter(|kind| kind.council == Some(region.level()))?;
        let code = if self.election { None } else { Some(self.code()?) };
        Some(SitePath::sirekap_council(kind.id, region, code))
    }
}

pub(super) type InconsistentRegions = BTreeSet<(ContestId, RegionCode)>;

pub(super) struct Walk<'w, 'd> {
    pub(super) source: &'w Source,
    pub(super) draft: &'w mut Draft<'d>,
    pub(super) plan: &'w Plan,
    /// All contests, the default one first.
    pub(super) contests: &'w [SiteContest],
    pub(super) unsettled: &'w mut InconsistentRegions,
    /// Referenced attachments that are missing from the draft. Each maps to the log index of the reference.
    pub(super) attachments: &'w mut BTreeMap<String, u64>,
    /// A node must have reached this log index before it responds to a request.
    pub(super) floor: u64,
    /// Whether to fetch every page, changed or not.
    pub(super) is_full_check: bool,
}

/// A page or file to request, and the `ETag` of the local copy.
pub(super) struct Page {
    pub(super) path: SitePath,
    pub(super) tag: Option<String>,
    /// For an HTML page, the paths that it may link to; `None` for all.
    scope: Option<Arc<Scope>>,
}

impl Page {
    pub(super) fn new(draft: &Draft<'_>, path: SitePath) -> Self {
        let scope = draft.scope.clone().filter(|_| path.media() == Media::Html);
        Self { tag: draft.tag(&path), path, scope }
    }
}

pub(super) struct FetchedPage {
    pub(super) path: SitePath,
    pub(super) metadata: ResponseMetadata,
    content: Option<Content>,
}

impl FetchedPage {
    pub(super) fn store(&self, draft: &mut Draft<'_>) -> Result<(), Failure> {
        if let Some(content) = &self.content {
            return draft.put(&self.path, content, &self.metadata);
        }
        draft.keep(&self.path, &self.metadata);
        Ok(())
    }
}

/// The pages to request for one region or form.
pub(super) struct Requests {
    /// Pages such as the lists of regions and stations. Unlike `shown`, they are not checked against `numbers`.
    pub(super) register: Vec<Page>,
    /// Pages that display the same data as the JSON page in `numbers`. They must match that page.
    pub(super) shown: Vec<Page>,
    /// The JSON page with the region's results, or with the form.
    pub(super) numbers: Page,
}

/// The responses to [`Requests`]. Pages that do not exist are omitted.
pub(super) struct Responses {
    register: Vec<FetchedPage>,
    pub(super) shown: Vec<FetchedPage>,
    has_all_shown: bool,
    pub(super) numbers: FetchedPage,
}

impl Requests {
    /// Fetches all pages. Returns `None` if the JSON page (`self.numbers`) does not exist.
    pub(super) async fn fetch(self, source: &Source, floor: u64) -> Result<Option<Responses>, Failure> {
        let shown_count = self.shown.len();
        let register = fetch_pages(source, self.register, floor).await?;
        let shown = fetch_pages(source, self.shown, floor).await?;
        let has_all_shown = shown.len() == shown_count;
        // Fetch the JSON page last, so that it is not older than the pages that display its counts.
        let numbers = fetch_page(source, self.numbers, floor).await?;
        Ok(numbers.map(|numbers| Responses { register, shown, has_all_shown, numbers }))
    }
}

impl Responses {
    pub(super) fn store(&self, draft: &mut Draft<'_>) -> Result<(), Failure> {
        self.register.iter().chain(&self.shown).chain([&self.numbers]).try_for_each(|page| page.store(draft))
    }

    /// Whether all `shown` pages exist and show the same data as the JSON page `numbers`. `changed` is the log index at
    /// which that data last changed.
    pub(super) fn are_consistent(&self, changed: u64) -> bool {
        let span = changed..=self.numbers.metadata.index;
        self.has_all_shown && self.shown.iter().all(|page| span.contains(&page.metadata.index))
    }
}

/// Fetches a page and compresses it if it is new.
async fn fetch_page(source: &Source, page: Page, floor: u64) -> Result<Option<FetchedPage>, Failure> {
    let Page { path, tag, scope } = page;
    let seen = source.fetch_changed(path.as_str(), path.media(), tag.as_deref(), floor).await?;
    let Some(seen) = seen else { return Ok(None) };
    let content = match seen.body {
        None => None,
        Some(body) => {
            let pack = move || Content::pack(if let Some(scope) = scope { scope.limit(body) } else { body });
            let packed = tokio::task::spawn_blocking(pack).await;
            Some(packed.map_err(|error| Failure::failed(error.to_string()))?)
        }
    };
    Ok(Some(FetchedPage { path, metadata: seen.metadata, content }))
}

/// Fetches pages in order, and omits those that do not exist.
pub(super) async fn fetch_pages(
    source: &Source,
    pages: Vec<Page>,
    floor: u64,
) -> Result<Vec<FetchedPage>, Failure> {
    let mut answers = Vec::new();
    for page in pages {
        answers.extend(fetch_page(source, page, floor).await?);
    }
    Ok(answers)
}

impl Walk<'_, '_> {
    pub(super) fn page(&self, path: SitePath) -> Page {
        Page::new(self.draft, path)
    }

    /// Returns the `Page` to fetch, or `None` if the draft already has it. Use this only for pages that do not depend
    /// on forms.
    pub(super) fn register_page(&self, path: SitePath) -> Option<Page> {
        (!self.draft.entries().contains_key(&path)).then(|| self.page(path))
    }
}

pub(super) fn contract_violation(path: &dyn Display) -> Failure {
    Failure::failed(text!(
        "{path}: isinya tidak sesuai kontrak; tidak ada yang diterbitkan",
        "{path}: not what the contract says; nothing was published"
    ))
}
