//! Fetches the station and form pages of a visited village.
//!
//! Invariant: a form matches its row in the village's results, or the village is fetched again.

use api_contract::dto::stations::TallyPage;
use futures_util::stream::{self, StreamExt as _};
use node_setup::failure::Failure;
use tally::ids::ContestId;
use tally::region::StationCode;

use super::address::SitePath;
use super::files::Attachment;
use super::source::Source;
use super::walk::{FetchedPage, Page, SiteContest, Walk, contract_violation, fetch_page, fetch_pages};

/// A form to fetch, with the values from its row in the village's results.
pub(super) struct FormVisit {
    pub(super) station: StationCode,
    pub(super) state: String,
    pub(super) revision: u32,
}

/// The pages to request for a form, the form itself last.
struct FormRequests {
    visit: FormVisit,
    register: Vec<Page>,
    shown: Vec<Page>,
    form: Page,
}

struct FormResponses {
    visit: FormVisit,
    register: Vec<FetchedPage>,
    shown: Vec<FetchedPage>,
    shown_count: usize,
    form: Option<FetchedPage>,
}

async fn fetch_changed(
    source: &Source,
    requests: FormRequests,
    floor: u64,
) -> Result<FormResponses, Failure> {
    let FormRequests { visit, register, shown, form } = requests;
    let shown_count = shown.len();
    let register = fetch_pages(source, register, floor).await?;
    let shown = fetch_pages(source, shown, floor).await?;
    let form = fetch_page(source, form, floor).await?;
    Ok(FormResponses { visit, register, shown, shown_count, form })
}

impl Walk<'_, '_> {
    pub(super) async fn forms(&mut self, held: SiteContest, forms: Vec<FormVisit>) -> Result<(), Failure> {
        let requests: Vec<FormRequests> =
            forms.into_iter().map(|visit| self.form_requests(held, visit)).collect();
        let (source, floor) = (self.source, self.floor);
        let fetches = requests.into_iter().map(|requests| fetch_changed(source, requests, floor));
        let mut fetches = stream::iter(fetches).buffer_unordered(self.plan.in_flight);
        while let Some(responses) = fetches.next().await {
            self.take_form(held.contest, responses?)?;
        }
        Ok(())
    }

    fn form_requests(
        &self,
        SiteContest { contest, kind, .. }: SiteContest,
        visit: FormVisit,
    ) -> FormRequests {
        let station = visit.station;
        let mut register: Vec<Page> = self.register_page(SitePath::station(station)).into_iter().collect();
        if !self.is_full_check {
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
        FormRequests { visit, register, shown, form: self.page(SitePath::form(station, contest)) }
    }

    /// Whether the station's page shows this contest. Contests are walked in order, so the pages of earlier ones
    /// already exist.
    fn is_first_at(&self, station: StationCode, contest: ContestId) -> bool {
        let before = self.contests.iter().map(|held| held.contest).take_while(|other| *other != contest);
        let has = |other: ContestId| self.draft.entries().contains_key(&SitePath::form(station, other));
        !before.into_iter().any(has)
    }

    fn take_form(&mut self, contest: ContestId, responses: FormResponses) -> Result<(), Failure> {
        let FormResponses { visit, register, shown, shown_count, form } = responses;
        let village = (contest, visit.station.village());
        let Some(form) = form else {
            self.unsettled.insert(village);
            return Ok(());
        };
        for answer in register.iter().chain(&shown).chain([&form]) {
            self.accept(answer)?;
        }
        let page = self.draft.body(&form.path).and_then(|body| serde_json::from_slice(&body).ok());
        let page: TallyPage = page.ok_or_else(|| contract_violation(&form.path))?;
        let changed = page.history.last().map_or(0, |event| event.index);
        let span = changed..=form.metadata.index;
        let settled = shown.len() == shown_count
            && shown.iter().all(|answer| span.contains(&answer.metadata.index))
            && (page.state, page.revision) == (visit.state, visit.revision);
        if !settled {
            self.unsettled.insert(village);
        }
        let named = page.attachments.into_iter().map(|attachment| attachment.sha256);
        for sha256 in named.filter(|sha256| self.plan.attachments && !Attachment::is_in(self.draft, sha256)) {
            self.attachments.insert(sha256, form.metadata.index);
        }
        Ok(())
    }
}
