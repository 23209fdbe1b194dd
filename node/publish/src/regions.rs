//! Walks down a contest's region tree once, and refetches every page that may have changed.
//!
//! Invariant: a region is skipped only if its row on the parent's page is unchanged since the last fetch, and all
//! related pages were consistent at that fetch. Inconsistent regions are recorded and fetched again in the next walk.
//!
//! Consistency is checked without requesting a specific log index. A response with results carries two indexes: `c`, at
//! which the results last changed, and `i`, at which the node served them. The results are therefore valid from `c` to
//! `i`. An HTML page fetched earlier, at index `h`, matches them if `c <= h <= i`. A child region's row matches that
//! region's own results if both have the same change count.

use api_contract::dto::results::{ResultChild, ResultRegionLine, ResultsPage};
use futures_util::stream::{self, StreamExt as _};
use node_setup::failure::Failure;
use node_setup::text;
use tally::ids::ContestId;
use tally::region::{RegionCode, StationCode};

use super::address::SitePath;
use super::manifest::ResultsVersion;
use super::station::FormVisit;
use super::sums;
use super::walk::{Page, Requests, Responses, SiteContest, Walk, contract_violation};

#[derive(Clone, Copy)]
struct RegionVisit {
    region: RegionCode,
    /// How often the region's results have changed, according to its row on the parent's page.
    version: Option<u64>,
}

impl Walk<'_, '_> {
    /// Fetches a contest's pages breadth first, from the nation down.
    pub(super) async fn contest(&mut self, held: SiteContest) -> Result<(), Failure> {
        let mut level = vec![RegionVisit { region: RegionCode::NATION, version: None }];
        while !level.is_empty() {
            let mut below = Vec::new();
            let mut forms = Vec::new();
            let requests: Vec<_> =
                level.into_iter().map(|visit| (visit, self.region_requests(held, visit.region))).collect();
            let (source, floor) = (self.source, self.floor);
            let fetches = requests.into_iter().map(|(visit, (requests, former))| async move {
                (visit, former, requests.fetch(source, floor).await)
            });
            let mut fetches = stream::iter(fetches).buffer_unordered(self.plan.in_flight);
            while let Some((visit, former, responses)) = fetches.next().await {
                if let Some(page) = self.take(held.contest, visit, responses?)? {
                    below.extend(self.descend(held, &page, former.as_ref())?);
                    forms.extend(self.forms_of(held, &page)?);
                }
            }
            drop(fetches);
            self.forms(held, forms).await?;
            level = below;
        }
        Ok(())
    }

    fn former(&self, contest: ContestId, region: RegionCode) -> Option<ResultsPage> {
        serde_json::from_slice(&self.draft.body(&SitePath::results(contest, region))?).ok()
    }

    /// Returns the pages to request for a region. Also returns its previously published results, except in a full
    /// check.
    fn region_requests(&self, held: SiteContest, region: RegionCode) -> (Requests, Option<ResultsPage>) {
        let contest = held.contest;
        let former = self.former(contest, region);
        let mut register: Vec<Page> = self.register_page(SitePath::region(region)).into_iter().collect();
        let mut shown = vec![self.page(SitePath::page(contest, region))];
        if self.contests.first() == Some(&held) && !held.is_closed && held.region == region {
            shown.push(self.page(SitePath::home()));
        }
        if former.as_ref().is_some_and(needs_check) {
            shown.push(self.page(SitePath::anomalies(contest, region)));
        }
        if held.seats_level().is_some_and(|lowest| region.level() <= lowest) {
            // Not among `shown`, because a region may have no estimate.
            register.push(self.page(SitePath::seats(contest, region)));
        }
        if self.plan.sirekap && !held.is_closed {
            register.extend(self.register_page(SitePath::sirekap_regions(contest, region)));
            if region == RegionCode::NATION {
                register.extend(self.register_page(SitePath::sirekap_options(contest)));
            }
            shown.push(self.page(SitePath::sirekap_sums(contest, region)));
            register.extend(held.sirekap_candidates(region).and_then(|path| self.register_page(path)));
            shown.extend(held.sirekap_council(region).map(|path| self.page(path)));
        }
        // Drop the previous results during a full check, which does not use them. This saves memory, because all
        // regions of a level are in memory at once.
        let former = former.filter(|_| !self.is_full_check);
        (Requests { register, shown, numbers: self.page(SitePath::results(contest, region)) }, former)
    }

    /// Stores a region's responses, and returns its new results.
    fn take(
        &mut self,
        contest: ContestId,
        visit: RegionVisit,
        responses: Option<Responses>,
    ) -> Result<Option<ResultsPage>, Failure> {
        let region = visit.region;
        let Some(responses) = responses else {
            // The national page may be missing if the contest has no known region. Any other missing page means that
            // the list of regions has changed, so the next walk must retry.
            if region != RegionCode::NATION {
                self.unsettled.insert((contest, region));
            }
            return Ok(None);
        };
        responses.store(self.draft)?;
        let Responses { shown, numbers: results, .. } = &responses;
        let page = self.former(contest, region).filter(|page| {
            page.contest == contest.as_str() && RegionCode::parse(&page.region.code) == Some(region)
        });
        let page = page.ok_or_else(|| contract_violation(&results.path))?;
        sums::check(&page).map_err(|what| wrong_sums(&results.path, what))?;
        let shows = ResultsVersion { version: page.as_of.version, changed: page.as_of.index };
        self.draft.mark(&results.path, Some(shows));
        let settled = responses.are_consistent(shows.changed)
            && visit.version.is_none_or(|version| version == shows.version)
            && (!needs_check(&page)
                || shown.iter().any(|answer| answer.path == SitePath::anomalies(contest, region)));
        if settled {
            self.unsettled.remove(&(contest, region));
        } else {
            self.unsettled.insert((contest, region));
        }
        Ok(Some(page))
    }

    /// The child regions that must be visited.
    fn descend(
        &self,
        held: SiteContest,
        page: &ResultsPage,
        former: Option<&ResultsPage>,
    ) -> Result<Vec<RegionVisit>, Failure> {
        let path = || SitePath::results(held.contest, RegionCode::NATION);
        let region = RegionCode::parse(&page.region.code).ok_or_else(|| contract_violation(&path()))?;
        if region.level() >= self.plan.depth.level() {
            return Ok(Vec::new());
        }
        let mut below = Vec::new();
        for child in &page.children {
            let ResultChild::Region(line) = child else { continue };
            let code = RegionCode::parse(&line.code).filter(|code| code.parent() == Some(region));
            let code = code.ok_or_else(|| contract_violation(&SitePath::results(held.contest, region)))?;
            if self.is_full_check || !self.is_unchanged(held.contest, code, line, former) {
                below.push(RegionVisit { region: code, version: Some(line.version) });
            }
        }
        Ok(below)
    }

    /// Whether a region and its subtree are unchanged since their last fetch.
    fn is_unchanged(
        &self,
        contest: ContestId,
        code: RegionCode,
        line: &ResultRegionLine,
        former: Option<&ResultsPage>,
    ) -> bool {
        let same = |child: &ResultChild| match child {
            ResultChild::Region(before) => before == line,
            ResultChild::Station(_) => false,
        };
        let kept = self.draft.entries().get(&SitePath::results(contest, code));
        let known = kept.and_then(|entry| entry.results).map(|shown| shown.version);
        known == Some(line.version)
            && former.is_some_and(|former| former.children.iter().any(same))
            && !self.unsettled.iter().any(|(other, region)| *other == contest && code.contains(*region))
    }

    /// The forms to fetch for a village.
    fn forms_of(
        &self,
        SiteContest { contest, election, .. }: SiteContest,
        page: &ResultsPage,
    ) -> Result<Vec<FormVisit>, Failure> {
        if election || !self.plan.depth.stations() {
            return Ok(Vec::new());
        }
        let mut forms = Vec::new();
        for child in &page.children {
            let ResultChild::Station(line) = child else { continue };
            let station = StationCode::parse(&line.code)
                .filter(|station| station.village().to_string() == page.region.code)
                .ok_or_else(|| contract_violation(&SitePath::results(contest, RegionCode::NATION)))?;
            forms.push(FormVisit { station, state: line.state.clone(), revision: line.revision });
        }
        Ok(forms)
    }
}

/// Whether a region's page links to an anomalies page.
fn needs_check(page: &ResultsPage) -> bool {
    page.progress.held > 0 || page.progress.flagged > 0
}

fn wrong_sums(path: &SitePath, what: &str) -> Failure {
    Failure::unhealthy(text!(
        "{path}: jumlahnya bukan jumlah baris-barisnya ({what}); tidak ada yang diterbitkan, periksa dengan `rakit state-hash --all`",
        "{path}: its sums are not those of its rows ({what}); nothing was published, look with `rakit state-hash --all`"
    ))
}
