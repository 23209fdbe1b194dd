//! Fetches the station and form pages of a visited village.
//!
//! Invariant: a form matches its row in the village's results, or the village is fetched again.

use api_contract::dto::stations::TallyPage;
use futures_util::stream::{self, StreamExt as _};
use node_setup::failure::Failure;
use tally::ids::ContestId;
use tally::region::StationCode;

use super::address::SitePath;
use super::files::Photo;
use super::source::Source;
use super::walk::{Answer, Page, SiteContest, Walk, ask, ask_all, senseless};

/// A form to fetch, with the values from its row in the village's results.
pub(super) struct FormVisit {
    pub(super) station: StationCode,
    pub(super) state: String,
    pub(super) revision: u32,
}

/// The pages to request for a form, the form itself last.
struct FormRequests {
    wanted: FormVisit,
    register: Vec<Page>,
    shown: Vec<Page>,
    form: Page,
}

struct FormResponses {
    wanted: FormVisit,
    register: Vec<Answer>,
    shown: Vec<Answer>,
    shown_wanted: usize,
    form: Option<Answer>,
}

async fn fetch_changed(source: &Source, asking: FormRequests, floor: u64) -> Result<FormResponses, Failure> {
    let FormRequests { wanted, register, shown, form } = asking;
    let shown_wanted = shown.len();
    let register = ask_all(source, register, floor).await?;
    let shown = ask_all(source, shown, floor).await?;
    let form = ask(source, form, floor).await?;
    Ok(FormResponses { wanted, register, shown, shown_wanted, form })
}

impl Walk<'_, '_> {
    /// Fetches the pages of these forms.
    pub(super) async fn forms(&mut self, held: SiteContest, forms: Vec<FormVisit>) -> Result<(), Failure> {
        let asking: Vec<FormRequests> =
            forms.into_iter().map(|wanted| self.asking_form(held, wanted)).collect();
        let (source, floor) = (self.source, self.floor);
        let fetches = asking.into_iter().map(|asking| fetch_changed(source, asking, floor));
        let mut fetches = stream::iter(fetches).buffer_unordered(self.plan.in_flight);
        while let Some(asked) = fetches.next().await {
            self.take_form(held.contest, asked?)?;
        }
        Ok(())
    }

    fn asking_form(&self, SiteContest { contest, kind, .. }: SiteContest, wanted: FormVisit) -> FormRequests {
        let station = wanted.station;
        let mut register: Vec<Page> = self.register_page(SitePath::station(station)).into_iter().collect();
        if !self.every {
            // The pages of the station's other ballots show the state of this form too.
            let others = self
                .contests
                .iter()
                .filter(|held| held.contest != contest && held.region.contains(station.village()));
            let pages = others.map(|held| SitePath::form_page(station, held.contest));
            let first = (!self.is_first_at(station, contest)).then(|| SitePath::station_page(station));
            let published = pages.chain(first).filter(|path| self.draft.entries().contains_key(path));
            register.extend(published.map(|path| self.page(path)));
        }
        let mut shown = vec![self.page(SitePath::form_page(station, contest))];
        if self.is_first_at(station, contest) {
            shown.push(self.page(SitePath::station_page(station)));
        }
        if self.plan.sirekap {
            let election = kind.and_then(|kind| ContestId::parse(kind.id));
            let files = [contest].into_iter().chain(election).map(|id| SitePath::sirekap_form(id, station));
            shown.extend(files.map(|path| self.page(path)));
        }
        FormRequests { wanted, register, shown, form: self.page(SitePath::form(station, contest)) }
    }

    /// Whether the station's page shows this contest. Contests are walked in order, so the pages of earlier ones
    /// already exist.
    fn is_first_at(&self, station: StationCode, contest: ContestId) -> bool {
        let before = self.contests.iter().map(|held| held.contest).take_while(|other| *other != contest);
        let has = |other: ContestId| self.draft.entries().contains_key(&SitePath::form(station, other));
        !before.into_iter().any(has)
    }

    fn take_form(&mut self, contest: ContestId, asked: FormResponses) -> Result<(), Failure> {
        let FormResponses { wanted, register, shown, shown_wanted, form } = asked;
        let village = (contest, wanted.station.village());
        let Some(form) = form else {
            self.unsettled.insert(village);
            return Ok(());
        };
        for answer in register.iter().chain(&shown).chain([&form]) {
            self.accept(answer)?;
        }
        let page = self.draft.body(&form.path).and_then(|body| serde_json::from_slice(&body).ok());
        let page: TallyPage = page.ok_or_else(|| senseless(&form.path))?;
        let changed = page.history.last().map_or(0, |event| event.index);
        let span = changed..=form.sight.index;
        let settled = shown.len() == shown_wanted
            && shown.iter().all(|answer| span.contains(&answer.sight.index))
            && (page.state, page.revision) == (wanted.state, wanted.revision);
        if !settled {
            self.unsettled.insert(village);
        }
        let named = page.attachments.into_iter().map(|photo| photo.sha256);
        for sha256 in named.filter(|sha256| self.plan.photos && !Photo::is_in(self.draft, sha256)) {
            self.photos.insert(sha256, form.sight.index);
        }
        Ok(())
    }
}
