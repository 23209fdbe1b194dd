//! The layout data shared by all pages: title, asset URLs and the staleness warning.
//!
//! This module alone decides when a page is marked as stale.

use std::sync::Arc;

use api_contract::dto::organiser::logo_path;
use api_contract::limits::{LEADER_AGE_MS_MAX, NEXT_POLL_MS};
use api_contract::{demo, words};
use api_reads::notices::{NoticeKind, Notices};
use api_reads::ports::Freshness;
use api_reads::standing::Standing;
use tally::organiser::Organiser;

use super::assets;

/// Whether to show the staleness warning. A `leader_age_ms` of -1 means that the node has had no contact with a leader
/// yet.
const fn stale(leader_age_ms: i64) -> bool {
    leader_age_ms < 0 || leader_age_ms > LEADER_AGE_MS_MAX
}

/// The facts about the serving node that appear on a results page.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Conditions {
    pub stale: bool,
    pub next_poll_ms: u32,
    pub demo: bool,
    /// The number of voting nodes; 0 if it is unknown.
    pub voters: usize,
}

impl Conditions {
    /// Builds the `Conditions` for a node under low load. `leader_age_ms` is the time since its last contact with the
    /// leader.
    pub const fn quiet(leader_age_ms: i64) -> Self {
        Self { stale: stale(leader_age_ms), next_poll_ms: NEXT_POLL_MS, demo: false, voters: 0 }
    }

    /// Builds the `Conditions` from a node's `Freshness`, assuming low load.
    pub const fn of(freshness: Freshness) -> Self {
        Self { demo: freshness.demo, ..Self::quiet(freshness.leader_age_ms) }
    }
}

/// The link preview that messaging apps show with the title.
#[derive(Clone, Debug)]
pub(super) struct Preview {
    pub(super) description: String,
    /// The absolute URL of the preview picture.
    pub(super) picture: Option<String>,
}

#[derive(Clone, Debug)]
pub(super) struct Frame {
    pub(super) title: String,
    /// What the links of the menu and the footer begin with. Empty, unless the page is on another listener than the site.
    pub(super) site_url: String,
    pub(super) organiser: Arc<Organiser>,
    pub(super) stale: bool,
    /// The notice that marks the site as a demo.
    pub(super) demo: Option<&'static str>,
    /// The poll interval, in milliseconds; 0 for static pages.
    pub(super) next_poll_ms: u32,
    /// Log index of the last change to the page's data; 0 if it depends on no form.
    pub(super) index: u64,
    pub(super) notices: Notices,
    /// URL of the same data as JSON, if any.
    pub(super) data_address: Option<String>,
    pub(super) preview: Option<Preview>,
    /// URL of the style sheet for photos and charts.
    pub(super) detail_style: &'static str,
    pub(super) style: &'static str,
    pub(super) script: &'static str,
    pub(super) icon: &'static str,
}

impl Frame {
    /// All notices in one line, for results that appear outside their page, such as in a link preview.
    pub(super) fn caveat(&self) -> String {
        let late = if self.stale { "Data tertunda. " } else { "" };
        format!("{late}{}", self.notices.brief())
    }

    /// The frame of a page that shows a standing.
    pub(super) fn of(title: String, standing: &Standing, conditions: Conditions) -> Self {
        let notices = standing.notices().clone();
        let demo = notices.has(NoticeKind::Demo);
        Self { index: standing.index(), notices, ..Self::new(title, Conditions { demo, ..conditions }) }
            .by(Arc::clone(standing.organiser()))
    }

    /// Makes the page the organiser's. Its name replaces Rakit's at the end of the title.
    pub(super) fn by(self, organiser: Arc<Organiser>) -> Self {
        let topic = self.title.strip_suffix(" \u{2013} Rakit");
        let title = topic.zip(organiser.name()).map(|(topic, name)| format!("{topic} \u{2013} {name}"));
        Self { title: title.unwrap_or(self.title), organiser, ..self }
    }

    pub(super) fn site_name(&self) -> &str {
        self.organiser.name().unwrap_or("Rakit")
    }

    /// The path of the organiser's logo.
    pub(super) fn logo(&self) -> Option<String> {
        self.organiser.logo.as_ref().map(logo_path)
    }

    pub(super) fn imprint(&self) -> Option<String> {
        words::imprint(&self.organiser)
    }

    pub(super) fn new(title: String, conditions: Conditions) -> Self {
        Self {
            title,
            site_url: String::new(),
            organiser: Arc::default(),
            stale: conditions.stale,
            demo: conditions.demo.then_some(demo::NOTICE),
            next_poll_ms: 0,
            index: 0,
            notices: Notices::of_site(conditions.demo),
            data_address: None,
            preview: None,
            detail_style: &assets::DETAIL_STYLE.address,
            style: &assets::STYLE.address,
            script: &assets::SCRIPT.address,
            icon: &assets::ICON.address,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_is_stale_after_ten_seconds_without_a_leader() {
        assert!(stale(-1) && stale(10_001) && !stale(10_000) && !stale(0));
    }
}
