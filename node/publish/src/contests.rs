//! The contests and elections to publish.
//!
//! Invariant: the list of contests is downloaded and compressed only when it has changed.

use std::collections::BTreeSet;
use std::sync::Arc;

use api_contract::dto::catalog::{BallotChoices, CatalogEntry, CatalogPage, default_rank};
use api_contract::dto::regions::RegionPage;
use node_setup::failure::Failure;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tally::election::Kind;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::units;

use super::address::SitePath;
use super::draft::{Draft, ResponseMetadata};
use super::log::OPTION_LISTS;
use super::media::Media;
use super::source::Source;
use super::variants::Content;
use super::walk::{SiteContest, contract_violation};

pub(super) const CONTESTS: &str = "/api/v1/contests";
/// The ballots of a station in a general election.
const BALLOTS_PER_STATION: usize = 5;

/// The response of `/contests`, and the contests whose pages are to be published.
#[derive(Clone)]
pub(super) struct ContestList {
    pub(super) metadata: ResponseMetadata,
    pub(super) content: Arc<Content>,
    /// All contests and elections, starting with the one that the home page shows. The closed contests come last.
    pub(super) held: Arc<[SiteContest]>,
}

#[derive(Deserialize)]
struct Outlines {
    contests: Vec<Outline>,
}

/// A contest without its options.
#[derive(Deserialize)]
struct Outline {
    id: String,
    kind: String,
    region: String,
}

impl ContestList {
    pub(super) async fn read(source: &Source, floor: u64, before: Option<&Self>) -> Result<Self, Failure> {
        let invalid = || contract_violation(&CONTESTS);
        let tag = before.and_then(|before| before.metadata.etag.as_deref());
        let answer =
            source.fetch_changed(&format!("{CONTESTS}?min_index={floor}"), Media::Json, tag, floor).await?;
        let answer = answer.ok_or_else(|| Failure::failed(format!("{CONTESTS}: 404")))?;
        let Some(body) = answer.body else {
            return before
                .map(|before| Self { metadata: answer.metadata, ..before.clone() })
                .ok_or_else(invalid);
        };
        let ballots: BallotChoices = read_json(source, "/api/v1/ballots/0", answer.metadata.index).await?;
        let open = catalog(source, "", answer.metadata.index).await?.into_iter();
        let members = open.filter(|entry| entry.election.is_some()).map(|entry| entry.id).collect();
        let mut held = in_order(&body, ballots, &members).ok_or_else(invalid)?;
        // An election may have taken the identifier of a closed contest, and with it its addresses.
        let taken: BTreeSet<ContestId> = held.iter().map(|held| held.contest).collect();
        for entry in catalog(source, "&retired=true", answer.metadata.index).await? {
            let codes = ContestId::parse(&entry.id).zip(RegionCode::parse(&entry.region));
            let (contest, region) = codes.ok_or_else(invalid)?;
            if !taken.contains(&contest) {
                held.push(SiteContest { contest, region, election: false, kind: None, is_closed: true });
            }
        }
        Ok(Self { metadata: answer.metadata, content: Arc::new(Content::pack(body)), held: held.into() })
    }

    /// The contest or election that the home page shows. `None` if none is open.
    pub(super) fn home(&self) -> Option<&SiteContest> {
        self.held.first().filter(|first| !first.is_closed)
    }

    /// Estimates the number of forms, from the stations and their ballots.
    pub(super) async fn forms(&self, source: &Source) -> Result<u64, Failure> {
        let path = SitePath::region(RegionCode::NATION);
        let answer = source.fetch_changed(path.as_str(), Media::Json, None, self.metadata.index).await?;
        let Some(body) = answer.and_then(|answer| answer.body) else { return Ok(0) };
        let nation: RegionPage = serde_json::from_slice(&body).map_err(|_| contract_violation(&path))?;
        let ballots = self.held.iter().filter(|held| !held.election).count().min(BALLOTS_PER_STATION);
        Ok(nation.stations.saturating_mul(units::to_u64(ballots)))
    }

    /// Adds a description to the draft for each closed contest, and for each other one that is in the transparency log
    /// but not open. A verifier can then see that the contest is retired, not hidden.
    pub(super) async fn describe_unlisted(
        &self,
        source: &Source,
        draft: &mut Draft<'_>,
    ) -> Result<(), Failure> {
        let open = self.held.iter().filter(|held| !held.is_closed);
        let listed: BTreeSet<&str> = open.map(|held| held.contest.as_str()).collect();
        let logged = draft.entries().keys().filter_map(|path| path.as_str().strip_prefix(OPTION_LISTS));
        let closed = self.held.iter().filter(|held| held.is_closed).map(|held| held.contest.as_str());
        let unlisted: BTreeSet<&str> = logged.filter(|id| !listed.contains(id)).chain(closed).collect();
        let paths = unlisted.into_iter().filter_map(|id| SitePath::parse(&format!("{CONTESTS}/{id}")));
        for path in paths.filter(|path| !draft.entries().contains_key(path)).collect::<Vec<_>>() {
            let answer = source.fetch_changed(path.as_str(), Media::Json, None, self.metadata.index).await?;
            if let Some((body, metadata)) = answer.and_then(|answer| Some((answer.body?, answer.metadata))) {
                draft.put(&path, &Content::pack(body), &metadata)?;
            }
        }
        Ok(())
    }
}

async fn read_json<T: DeserializeOwned>(source: &Source, address: &str, floor: u64) -> Result<T, Failure> {
    let answer = source.fetch_changed(address, Media::Json, None, floor).await?;
    let parsed = answer.and_then(|answer| serde_json::from_slice(&answer.body?).ok());
    parsed.ok_or_else(|| contract_violation(&address))
}

/// All pages of `/catalog/0`, with more parameters in `query`.
async fn catalog(source: &Source, query: &str, floor: u64) -> Result<Vec<CatalogEntry>, Failure> {
    let (mut entries, mut next) = (Vec::new(), String::new());
    loop {
        let address = format!("/api/v1/catalog/0?limit=1000&min_index={floor}{query}{next}");
        let page: CatalogPage = read_json(source, &address, floor).await?;
        entries.extend(page.contests);
        let Some(after) = page.next else { return Ok(entries) };
        next = format!("&next={after}");
    }
}

fn in_order(contests: &[u8], choices: BallotChoices, members: &BTreeSet<String>) -> Option<Vec<SiteContest>> {
    let mut contests = serde_json::from_slice::<Outlines>(contests).ok()?.contests;
    contests.sort_by_key(|contest| {
        RegionCode::parse(&contest.region).map(|region| default_rank(region, &contest.kind))
    });
    let mut ballots = choices.ballots;
    let mut held = Vec::new();
    for Outline { id, kind, region } in contests {
        let position = held.len();
        held.push(SiteContest {
            contest: ContestId::parse(&id)?,
            region: RegionCode::parse(&region)?,
            election: false,
            kind: Kind::of(&kind).filter(|_| members.contains(&id)),
            is_closed: false,
        });
        for ballot in ballots.extract_if(.., |ballot| ballot.election.as_ref() == Some(&kind)) {
            // If an election has several contests, the pages show the election as a whole instead of its contests. Such
            // an election is listed before its contests.
            let position = if ballot.id == kind { position } else { held.len() };
            held.insert(
                position,
                SiteContest {
                    contest: ContestId::parse(&kind)?,
                    region: RegionCode::NATION,
                    election: true,
                    kind: Kind::of(&kind),
                    is_closed: false,
                },
            );
        }
    }
    Some(held)
}
