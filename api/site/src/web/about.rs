//! The "about" page: what the site shows, where its data comes from and how to verify it.
//!
//! Invariant: each statement holds for this installation, with its number of nodes and its settings.

use api_reads::ports::{ReadError, StateView};
use askama::Template;

use super::closed;
use super::frame::{Conditions, Frame};

#[derive(Template)]
#[template(path = "about.html")]
pub(super) struct AboutPage {
    frame: Frame,
    /// The number of voting nodes; 0 if it is unknown.
    voters: usize,
    maps_leaders: bool,
    /// The address and name of each closed contest.
    closed: Vec<(String, String)>,
}

pub(super) fn page(view: &dyn StateView, conditions: Conditions) -> Result<AboutPage, ReadError> {
    Ok(AboutPage {
        frame: Frame::new("Tentang \u{2013} Rakit".to_owned(), conditions).by(view.organiser()?),
        voters: conditions.voters,
        maps_leaders: view.maps_leaders(),
        closed: closed::links(view)?,
    })
}
