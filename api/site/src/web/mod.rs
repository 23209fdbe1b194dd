//! The public HTML pages, in Indonesian. They are rendered on the server and work without JavaScript.
//!
//! A page is rendered from one view and is identical on all nodes at the same log index. Templates escape all external
//! input. No page refers to another host.

mod about;
mod amendments;
mod anomalies;
mod assets;
mod axis;
mod branded;
mod canvas;
mod children;
mod closed;
mod comparison;
mod complaints;
pub mod console;
mod corrections;
mod datetime;
mod docs;
mod embedded;
pub mod entry;
mod errors;
mod form;
mod frame;
mod hemicycle;
mod kiosk;
mod labels;
pub mod lapor;
mod minify;
mod navigation;
mod notice;
mod number;
mod options;
mod pages;
pub mod paper;
mod picture;
mod places;
mod preview;
mod proof;
mod receipt;
mod region;
mod render;
mod seal;
mod search;
mod seats;
mod sharing;
mod specimen;
mod stand_in;
mod station_bars;
mod status;
mod summary;
mod swagger;
mod target;
mod tiles;
mod trend;
mod verify;

#[cfg(test)]
mod tests;

use tally::complaint::{ComplaintKind, ComplaintVerdict};
use tally::region::Level;
use tally::station::{EventKind, TallyState};

pub(crate) use assets::PublicFile;
pub(crate) use branded::BrandedPage;
pub use datetime::when;
pub(crate) use errors::refusal_status;
pub use errors::{fallback, not_found, private_count};
pub use frame::Conditions;
pub(crate) use labels::children as children_words;
pub use notice::static_not_found;
pub(crate) use notice::{NOT_FOUND, UNAVAILABLE};
pub use pages::{asset_routes, has_no_votes, public_pages};
pub use render::{PageOutput, Subject, render};
pub use specimen::specimen;
pub use stand_in::StandIn;
pub(crate) use target::AFTER;
pub use target::Target;

/// URLs of the back office's assets.
#[derive(Clone, Copy, Debug)]
pub struct DeskAssets {
    pub styles: [&'static str; 3],
    pub script: &'static str,
    pub icon: &'static str,
}

impl DeskAssets {
    pub fn current() -> Self {
        let styles =
            [&assets::STYLE, &assets::DESK_STYLE, &assets::DETAIL_STYLE].map(|asset| asset.address.as_str());
        Self { styles, script: &assets::DESK_SCRIPT.address, icon: &assets::ICON.address }
    }
}

pub fn asset_paths() -> Vec<&'static str> {
    assets::all().into_iter().map(|asset| asset.path).collect()
}

pub(crate) fn public_file(path: &str) -> Option<&'static PublicFile> {
    assets::PUBLIC_FILES.iter().find(|file| file.path == path)
}

/// Translates the API name of a complaint kind into its Indonesian label.
pub fn complaint_label(name: &str) -> &'static str {
    ComplaintKind::parse(name).map_or("", complaints::kind_words)
}

/// Translates the API name of a complaint verdict into its Indonesian label.
pub fn verdict_label(name: &str) -> &'static str {
    ComplaintVerdict::parse(name).map_or("", complaints::verdict_label)
}

/// Translates the API name of a form's state into its Indonesian label.
pub fn state_words(name: &str) -> &'static str {
    if name == "withdrawn" {
        return "Ditarik";
    }
    labels::state(TallyState::ALL.into_iter().find(|state| state.name() == name))
}

/// Translates the API name of a region level into its Indonesian label.
pub fn level_words(name: &str) -> &'static str {
    Level::ALL.into_iter().find(|level| level.name() == name).map_or("", labels::level)
}

/// Translates the API name of an event kind into its Indonesian label.
pub fn event_words(name: &str) -> &'static str {
    EventKind::ALL.into_iter().find(|kind| kind.name() == name).map_or("", labels::event)
}
