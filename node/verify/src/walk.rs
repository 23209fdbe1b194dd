//! Fetches a site's pages of results, level by level.
//!
//! Invariant: the walk only descends to a region's own children, so it ends. If the list of contests or a parent page
//! refers to a missing page, the walk records that page. The log decides later whether the page must exist.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, Hash, RandomState};
use std::sync::Arc;

use api_contract::dto::results::ResultsPage;
use api_contract::layout::PAGE_LAYOUT;
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use indicatif::ProgressBar;
use node_setup::text;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};

use super::ballots::Ballots;
use super::encoding::Encoding;
use super::finding::{AuditError, Finding, FindingKind, Findings, excerpt};
use super::markup::{self, PageText};
use super::pages::{Content, Page, Rows, check_page, json_path};
use super::site::{IN_FLIGHT_MAX, Presence, Site};
use super::{json, sirekap};

/// Limit for the pages of one walk. A general election has less than a million.
const PAGES_MAX: usize = 4_000_000;
/// Number of pages that a random sample includes at each region level.
const SAMPLE_PAGES: usize = 48;

/// A contest or an election, and one of its regions.
pub(crate) type Place = (ContestId, RegionCode);

#[derive(Clone, Copy, Debug)]
pub enum Selection<'s> {
    DownTo(Level),
    /// A random sample of pages. The top page of each election and of each standalone contest is always included. The
    /// same `RandomState` draws the same sample.
    Sample(&'s RandomState),
}

impl Selection<'_> {
    pub(crate) fn select<T: Hash>(self, items: &mut Vec<T>) {
        if let Self::Sample(state) = self {
            items.sort_by_cached_key(|item| state.hash_one(item));
            items.truncate(SAMPLE_PAGES);
        }
    }

    fn reaches(self, level: Level) -> bool {
        !matches!(self, Self::DownTo(deepest) if level > deepest)
    }
}

/// Why a region is visited. The variants are ordered from the weakest reason to the strongest.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Reason {
    /// The site does not refer to the region's page, but a visitor may guess its URL.
    Guess,
    /// The region has a row on its parent's page.
    Row,
    /// The site's list of contests refers to the region. The nation is visited for at least this reason.
    List,
    /// The region's page is the top page of an election or of a standalone contest.
    Top,
}

#[derive(Default)]
pub(crate) struct Visits(BTreeMap<Place, Reason>);

impl Visits {
    pub(crate) fn add(&mut self, place: Place, reason: Reason) {
        self.0.entry(place).and_modify(|known| *known = reason.max(*known)).or_insert(reason);
    }
}

pub(crate) struct SirekapMismatch {
    pub(crate) place: Place,
    /// The log index of the region's results page.
    pub(crate) index: u64,
    pub(crate) mismatch: sirekap::Mismatch,
}

#[derive(Default)]
pub struct Collection {
    pub pages: Vec<Page>,
    /// The deepest level with a page.
    pub depth: Option<Level>,
    /// The paths of pages that the site refers to but does not serve.
    pub(crate) absent: Vec<(Place, String)>,
    /// The number of Sirekap-format files whose totals match their region's results page.
    pub sirekap_files: usize,
    pub(crate) sirekap_mismatches: Vec<SirekapMismatch>,
    /// The most recent option list of each contest. The contest's pages share this one copy, to save memory.
    options: BTreeMap<ContestId, Arc<[String]>>,
}

/// The files fetched for one region. A file may be fetched in several content encodings, so each field lists the
/// distinct decoded bodies of one file.
struct RegionFiles {
    sirekap: Vec<Bytes>,
    json: Vec<Bytes>,
    /// The bodies of the region's HTML page; `None` if that page is not checked.
    html: Option<Vec<Bytes>>,
}

/// Fetches a page in all content encodings, and returns the distinct decoded bodies. On a live site, fetches only one
/// random encoding unless `is_top` is set.
async fn bodies(site: &Site, path: &str, is_top: bool, presence: Presence) -> Result<Vec<Bytes>, AuditError> {
    let (mut bodies, only) = (Vec::new(), (site.is_live() && !is_top).then(Encoding::random));
    for encoding in Encoding::ALL.into_iter().filter(|encoding| only.is_none_or(|only| only == *encoding)) {
        let body = site.page(path, encoding, presence).await?.filter(|body| !bodies.contains(body));
        bodies.extend(body);
    }
    Ok(bodies)
}

async fn fetch(
    site: &Site,
    ballots: &Ballots,
    place: Place,
    reason: Reason,
) -> Result<RegionFiles, AuditError> {
    let (contest, region) = place;
    let is_top = reason == Reason::Top;
    let presence = if reason == Reason::Guess { Presence::Optional } else { Presence::Expected };
    let is_first = region.level() <= Level::Province
        || region.level() < Level::Village
            && ballots.contest(contest).is_some_and(|of| of.region() == region);
    // Fetch the Sirekap file first, so that it is not newer than the page. Skip the file if the region's HTML page
    // shows a constituency instead of the election: only the constituency's page has the candidates.
    let sirekap = if is_first && ballots.shown_at(contest, region) == contest {
        bodies(site, &sirekap::path(contest, region), is_top, Presence::Optional).await?
    } else {
        Vec::new()
    };
    let json = bodies(site, &json_path(contest, region), is_top, presence).await?;
    let path = format!("/{contest}/{region}");
    let html = if is_first { Some(bodies(site, &path, is_top, presence).await?) } else { None };
    Ok(RegionFiles { sirekap, json, html })
}

pub(crate) struct Walk<'w> {
    pub(crate) site: &'w Site,
    pub(crate) ballots: &'w Ballots,
    pub(crate) selection: Selection<'w>,
    pub(crate) collection: &'w mut Collection,
    pub(crate) findings: &'w mut Findings,
}

impl Walk<'_> {
    /// Fetches the pages of these regions and of those below them.
    pub(crate) async fn run(&mut self, mut visits: Visits, progress: &ProgressBar) -> Result<(), AuditError> {
        let (site, ballots, selection) = (self.site, self.ballots, self.selection);
        let levels = Level::ALL.into_iter().filter(|level| selection.reaches(*level));
        let last = levels.clone().count();
        for level in levels {
            let wave: Vec<_> = visits.0.extract_if(.., |(_, region), _| region.level() == level).collect();
            // The progress bar covers one level of the region tree at a time, because the next level's pages are
            // unknown until this level has been fetched.
            progress.reset();
            progress.set_length(tally::units::to_u64(wave.len()));
            let step = level.number() + 1;
            progress
                .set_message(text!("halaman tingkat {step} dari {last}", "pages of level {step} of {last}"));
            let visit = async |(place, reason)| (place, reason, fetch(site, ballots, place, reason).await);
            let mut responses = stream::iter(wave).map(visit).buffered(IN_FLIGHT_MAX);
            let mut below = Vec::new();
            while let Some((place, reason, files)) = responses.next().await {
                below
                    .extend(self.add_region(place, reason, files?).into_iter().map(|child| (place.0, child)));
                if self.collection.pages.len() + below.len() > PAGES_MAX {
                    let text = text!(
                        "lebih dari {PAGES_MAX} halaman hasil",
                        "more than {PAGES_MAX} pages of results"
                    );
                    return Err(Finding::new(FindingKind::Total, site.name(), text).into());
                }
                progress.inc(1);
            }
            selection.select(&mut below);
            for place in below {
                visits.add(place, Reason::Row);
            }
        }
        Ok(())
    }

    /// Fetches the home page, if there is one. A static copy of the site may stop at some level of the region tree. It
    /// has no home page if that page's region lies below this level.
    pub(crate) async fn home(&mut self) -> Result<(), AuditError> {
        let home = self.ballots.home().filter(|(_, region)| region.level() < Level::Village);
        let Some((contest, top)) = home else { return Ok(()) };
        for body in bodies(self.site, "/", true, Presence::Optional).await? {
            self.add_html("/", (contest, top), true, &body);
        }
        Ok(())
    }

    /// Stores a region's pages, and returns the child regions listed in their rows.
    fn add_region(&mut self, place: Place, reason: Reason, files: RegionFiles) -> Vec<RegionCode> {
        let (contest, region) = place;
        let (is_top, html_path) = (reason == Reason::Top, format!("/{contest}/{region}"));
        if reason != Reason::Guess {
            let absent = &mut self.collection.absent;
            absent.extend(files.json.is_empty().then(|| (place, json_path(contest, region))));
            absent.extend(files.html.as_ref().is_some_and(Vec::is_empty).then(|| (place, html_path.clone())));
        }
        for body in files.html.unwrap_or_default() {
            self.add_html(&html_path, (self.ballots.shown_at(contest, region), region), is_top, &body);
        }
        let pages: Vec<_> = files.json.iter().filter_map(|body| self.add_json(place, is_top, body)).collect();
        let Some((page, children)) = pages.into_iter().next() else { return Vec::new() };
        let (is_election, index) = (self.ballots.catalog.election(&contest).is_some(), page.as_of.index);
        for body in files.sirekap {
            match sirekap::compare(&body, &page, is_election) {
                Some(mismatch) => {
                    self.collection.sirekap_mismatches.push(SirekapMismatch { place, index, mismatch });
                }
                None => self.collection.sirekap_files += 1,
            }
        }
        children
    }

    fn add_html(&mut self, path: &str, (contest, region): Place, is_top: bool, body: &[u8]) {
        let html = String::from_utf8_lossy(body);
        if let Some(layout) = markup::layout(&html).filter(|layout| *layout != PAGE_LAYOUT) {
            return self.skip_html(path, layout);
        }
        match PageText::parse(&html) {
            Ok(text) => {
                let is_rehearsal = text.block("pita").iter().any(|notice| notice.starts_with("LATIHAN."));
                let (index, shown) =
                    (text.index, Content::Html { path: path.to_owned(), text: Box::new(text) });
                self.collection.pages.push(Page {
                    contest,
                    region,
                    index,
                    is_top,
                    is_rehearsal,
                    content: shown,
                });
            }
            Err(piece) => {
                let piece = excerpt(piece);
                let text = text!(
                    "memuat {piece}, yang tidak ada dalam tata letak {PAGE_LAYOUT}",
                    "it has {piece}, which the pages of layout {PAGE_LAYOUT} do not have"
                );
                self.findings.fault(path, (FindingKind::Ambiguous, text));
            }
        }
    }

    /// Gives a notice for the first page that has another layout than this verifier's.
    fn skip_html(&mut self, path: &str, layout: u32) {
        if self.findings.notices.iter().any(|notice| notice.kind == FindingKind::UnknownLayout) {
            return;
        }
        let text = if layout > PAGE_LAYOUT {
            text!(
                "halaman HTML dengan tata letak {layout}, misalnya {path}, tidak dibandingkan; pakai rakit yang lebih baru",
                "HTML pages of layout {layout}, such as {path}, were not compared; use a newer rakit"
            )
        } else {
            text!(
                "halaman HTML dari rilis lama, misalnya {path}, tidak dibandingkan; terbitkan lagi, atau pakai rakit dari rilis itu",
                "HTML pages of an older release, such as {path}, were not compared; publish again, or use the rakit of that release"
            )
        };
        self.findings.notice(FindingKind::UnknownLayout, text);
    }

    fn add_json(
        &mut self,
        place: Place,
        is_top: bool,
        body: &[u8],
    ) -> Option<(ResultsPage, Vec<RegionCode>)> {
        let ((contest, region), path) = (place, json_path(place.0, place.1));
        self.collection.depth = self.collection.depth.max(Some(region.level()));
        let Some((page, rows, children)) = self.parse(place, body) else {
            let text = text!("bukan halaman hasil wilayah ini", "it is not this region's results");
            self.findings.fault(&path, (FindingKind::Total, text));
            return None;
        };
        match json::unknown_keys(body, &page).as_deref() {
            Some([]) => {}
            Some([key, ..]) => {
                let key = excerpt(key);
                let text = text!(
                    "kolom {key} tidak dibandingkan; pakai rakit yang lebih baru",
                    "the field {key} was not compared; use a newer rakit"
                );
                self.findings.notice(FindingKind::UnknownField, text);
            }
            None => {
                let text = text!(
                    "JSON-nya bisa dibaca lain oleh program lain",
                    "another parser can read other values"
                );
                self.findings.fault(&path, (FindingKind::Ambiguous, text));
            }
        }
        if let Err(flaw) = check_page(&page, region) {
            self.findings.fault(&path, flaw);
        }
        let (index, is_rehearsal, shown) = (page.as_of.index, page.as_of.rehearsal, Content::Json(rows));
        self.collection.pages.push(Page { contest, region, index, is_top, is_rehearsal, content: shown });
        Some((page, children))
    }

    fn parse(
        &mut self,
        (contest, region): Place,
        body: &[u8],
    ) -> Option<(ResultsPage, Rows, Vec<RegionCode>)> {
        let page: ResultsPage = serde_json::from_slice(body).ok()?;
        (page.contest == contest.as_str() && page.region.code == region.to_string()).then_some(())?;
        let names = || page.totals.votes.0.iter().map(|(option, _)| option);
        let options = self.collection.options.entry(contest).or_default();
        if !options.iter().eq(names()) {
            *options = names().cloned().collect();
        }
        let (rows, children) = Rows::of(&page, region, Arc::clone(options))?;
        Some((page, rows, children))
    }
}
