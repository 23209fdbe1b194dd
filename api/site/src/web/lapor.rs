//! The public complaint page. The user selects the wrong field of a tally form and describes the problem.
//!
//! The page asks for no personal data and works without JavaScript. It must not be cached, because it has a CSRF token.

use api_contract::dto::text::station_name;
use api_reads::ports::{ReadError, StateView};
use askama::Template;
use tally::complaint::ComplaintKind;
use tally::contest::Contest;
use tally::region::StationCode;

use super::complaints::{BoxGroup, groups, kind_words};
use super::form::{Paper, paper};
use super::frame::{Conditions, Frame};
use super::{assets, navigation};

/// The submitted fields, unvalidated.
#[derive(Clone, Debug, Default)]
pub struct ComplaintInput {
    pub kind: String,
    /// The form's box that the complaint is about.
    pub field: String,
    /// The number that the complainant sees in the selected box on the photo of the form.
    pub read: String,
    pub text: String,
}

#[derive(Clone, Debug, Default)]
pub struct ComplaintPageState {
    /// What the links back to the public site begin with.
    pub site_url: String,
    /// The CSRF token.
    pub proof: String,
    /// The idempotency key, reused on a retry.
    pub key: String,
    /// The input, shown again after a refusal.
    pub filled: ComplaintInput,
    /// The number of the complaint just accepted.
    pub taken: Option<u32>,
    /// Why the complaint was refused.
    pub problem: Option<String>,
}

#[derive(Template)]
#[template(path = "lapor.html")]
struct LaporPage {
    frame: Frame,
    desk_style: &'static str,
    contest_name: String,
    place: String,
    name: String,
    code: String,
    revision: u32,
    station_address: String,
    action: String,
    form: Option<Paper>,
    /// The value and label of each kind of complaint.
    kinds: [(&'static str, &'static str); 4],
    groups: Vec<BoxGroup>,
    state: ComplaintPageState,
}

/// Renders the page. `None` if there is no such station, or the contest is not held there.
pub fn page(
    view: &dyn StateView,
    contest: &Contest,
    code: StationCode,
    state: ComplaintPageState,
    conditions: Conditions,
) -> Result<Option<String>, ReadError> {
    let Some(station) = view.station(code)?.filter(|_| contest.held_at(code)) else { return Ok(None) };
    let tally = view.tally(&contest.id, code)?;
    let steps = navigation::steps(view, contest, code.village())?;
    let above: Vec<&str> = steps.iter().skip(1).map(|step| step.name.as_str()).collect();
    let name = station_name(&station);
    let frame = Frame::new(format!("Laporkan kesalahan: {name} \u{2013} {}", contest.name), conditions);
    let page = LaporPage {
        frame: Frame { site_url: state.site_url.clone(), ..frame.by(view.organiser()?) },
        desk_style: &assets::DESK_STYLE.address,
        contest_name: contest.name.clone(),
        place: above.join(" \u{203a} "),
        name,
        code: code.to_string(),
        revision: tally.as_ref().map_or(0, |tally| tally.revision),
        station_address: format!("{}/tps/{code}/{}", state.site_url, contest.id),
        action: format!("/lapor/{code}/{}", contest.id),
        form: tally.as_ref().map(|tally| paper(&tally.form, contest)),
        kinds: ComplaintKind::ALL.map(|kind| (kind.name(), kind_words(kind))),
        groups: tally.map_or_else(Vec::new, |tally| groups(&tally.form, contest)),
        state,
    };
    page.render().map(Some).map_err(|error| ReadError::Store(format!("page not rendered: {error}")))
}
