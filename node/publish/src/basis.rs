//! Lets a new run go on from the last full check of an earlier run.
//!
//! Invariant: a check is recorded only if it requested every page and missed no file. It counts only while its basis,
//! its version, the files' sizes and the top page of each contest are unchanged. A page of results then changes only
//! with its region's version.

use std::collections::BTreeSet;
use std::fs;

use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use tally::region::RegionCode;
use tokio::time::Instant;

use super::address::SitePath;
use super::directory::Directory;
use super::draft::Base;
use super::source::Source;
use super::variants::sha256;
use super::walk::{Plan, SiteContest};

/// The record of the last full check. The time of this file is that of the check.
const CHECKED: &str = ".checked";

/// A hash of what the pages depend on beside the forms.
pub(super) struct Basis(String);

impl Basis {
    /// `None` if a page may change unseen from above: a complaint changes only its station's page.
    pub(super) fn of(
        plan: &Plan,
        releases: &BTreeSet<String>,
        master_data_index: Option<u64>,
    ) -> Option<Self> {
        let Plan { depth, links, sirekap, downloads, .. } = plan;
        let parts =
            (env!("CARGO_PKG_VERSION"), releases, master_data_index?, depth, links, sirekap, downloads);
        (!depth.stations()).then(|| Self(sha256(format!("{parts:?}").as_bytes())))
    }

    fn line(&self, version: u64) -> String {
        format!("{version} {}\n", self.0)
    }

    /// Records a full check of `version`. If that fails, the next run merely checks everything again.
    pub(super) fn record(&self, directory: &Directory, version: u64) {
        drop(durable::write(
            &directory.root().join(CHECKED),
            self.line(version).as_bytes(),
            Access::Everyone,
        ));
    }

    /// When the current version had a full check on this basis.
    pub(super) fn checked_at(&self, directory: &Directory) -> Option<Instant> {
        let path = directory.root().join(CHECKED);
        let age = fs::metadata(&path).ok()?.modified().ok()?.elapsed().ok()?;
        let is_current = fs::read_to_string(&path).ok()? == self.line(directory.current().ok()??);
        Instant::now().checked_sub(age).filter(|_| is_current)
    }
}

/// Whether `base` is complete, and the nodes still serve its top pages and the `fixed` ones at log index `floor`. These
/// pages also show the nodes' settings, such as their URL.
pub(super) async fn is_unchanged(
    base: &Base,
    source: &Source,
    (contests, fixed): (&[SiteContest], &[&str]),
    floor: u64,
) -> Result<bool, Failure> {
    let pages = contests.iter().map(|held| SitePath::page(held.contest, RegionCode::NATION));
    for path in pages.chain(fixed.iter().filter_map(|path| SitePath::parse(path))) {
        let tag = base.manifest.entries.get(&path).and_then(|entry| entry.etag.as_deref());
        let answer = source.fetch_changed(path.as_str(), path.media(), tag, floor).await?;
        if answer.is_none_or(|answer| answer.body.is_some()) {
            return Ok(false);
        }
    }
    Ok(base.manifest.state.whole && base.is_complete())
}
