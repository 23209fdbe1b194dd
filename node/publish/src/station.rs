//! Fetches a village's station pages and form pages while the publisher crawls the site.
//!
//! Invariant: each fetched form must match its row in the village's results. If it does not, the village is fetched
//! again.

use api_contract::dto::stations::TallyPage;
use futures_util::stream::{self, StreamExt as _};
use node_setup::failure::Failure;
use tally::ids::ContestId;
use tally::region::StationCode;

use super::address::SitePath;
use super::files::Attachment;
use super::walk::{Page, Requests, Responses, SiteContest, Walk, contract_violation};

/// A form to fetch. The fields come from the station's row in the village's results.
pub(super) struct FormVisit {
    pub(super) station: StationCode,
    pub(super) state: String,
    pub(super) revision: u32,
}

impl Walk<'_, '_> {
    pub(super) async fn forms(&mut self, held: SiteContest, forms: Vec<FormVisit>) -> Result<(), Failure> {
        let requests: Vec<_> =
            forms.into_iter().map(|visit| (self.form_requests(held, visit.station), visit)).collect();
        let (source, floor) = (self.source, self.floor);
        let fetches = requests
            .into_iter()
            .map(|(requests, visit)| async move { (visit, requests.fetch(source, floor).await) });
        let mut fetches = stream::iter(fetches).buffer_unordered(self.plan.in_flight);
        while let Some((visit, responses)) = fetches.next().await {
            self.take_form(held.contest, visit, responses?)?;
        }
        Ok(())
    }

    fn form_requests(
        &self,
        SiteContest { contest, kind, is_closed, .. }: SiteContest,
        station: StationCode,
    ) -> Requests {
        let mut register: Vec<Page> = self.register_page(SitePath::station(station)).into_iter().collect();
        if !self.is_full_check {
            // Refresh the station's pages for other contests too, because they also show the state of this form.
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
            // Beside a closed contest, that page may show another one.
            if is_closed { &mut register } else { &mut shown }
                .push(self.page(SitePath::station_page(station)));
        }
        if self.plan.sirekap && !is_closed {
            let election = kind.and_then(|kind| ContestId::parse(kind.id));
            let files = [contest].into_iter().chain(election).map(|id| SitePath::sirekap_form(id, station));
            shown.extend(files.map(|path| self.page(path)));
        }
        Requests { register, shown, numbers: self.page(SitePath::form(station, contest)) }
    }

    /// Whether the station has no form for any contest before `contest`. A station's page shows the first contest that
    /// has a form. Checking the draft is enough, because contests are added to the draft in order.
    fn is_first_at(&self, station: StationCode, contest: ContestId) -> bool {
        let before = self.contests.iter().map(|held| held.contest).take_while(|other| *other != contest);
        let has = |other: ContestId| self.draft.entries().contains_key(&SitePath::form(station, other));
        !before.into_iter().any(has)
    }

    fn take_form(
        &mut self,
        contest: ContestId,
        visit: FormVisit,
        responses: Option<Responses>,
    ) -> Result<(), Failure> {
        let village = (contest, visit.station.village());
        let Some(responses) = responses else {
            self.unsettled.insert(village);
            return Ok(());
        };
        responses.store(self.draft)?;
        let form = &responses.numbers;
        let page = self.draft.body(&form.path).and_then(|body| serde_json::from_slice(&body).ok());
        let page: TallyPage = page.ok_or_else(|| contract_violation(&form.path))?;
        let changed = page.history.last().map_or(0, |event| event.index);
        if !responses.are_consistent(changed) || (page.state, page.revision) != (visit.state, visit.revision)
        {
            self.unsettled.insert(village);
        }
        // The history links to replaced photos. Nodes of 0.5.0 name only the current ones, in `attachments`.
        let earlier = page.history.into_iter().flat_map(|event| event.attachments);
        let earlier = earlier.filter(|photo| photo.url.is_some()).map(|photo| photo.sha256);
        let named = page.attachments.into_iter().map(|attachment| attachment.sha256).chain(earlier);
        for sha256 in named.filter(|sha256| self.plan.attachments && !Attachment::is_in(self.draft, sha256)) {
            self.attachments.insert(sha256, form.metadata.index);
        }
        Ok(())
    }
}
